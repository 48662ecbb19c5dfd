/**
 * Finds the defaults with which a stored run, a resumed training or a deployed network began, and adds them to its
 * scenario as the key `resolved` (kept-defaults.ts). No file changes.
 */
import type { Registry } from '../registry.ts';
import { withDefaults } from '../text/overrides.ts';
import { nodeAt, plainValue, withoutKey, type SourceNode } from '../text/source.ts';
import { youngerKey } from '../top-level-keys.ts';
import { findEditionKey, firstEdition, lastEdition, readEdition } from './edition.ts';
import { digestSettings, type KeptDefaults } from './kept-defaults.ts';
import { findOfResumed, findResumed, type Resumed, type ResumeRequest } from './resumed.ts';
import { rewriteStored } from './rewrite.ts';

/** What the caller knows of a training that may be under way at a node. */
export interface UnderWay {
  /** The edition of a scenario that has neither a mark nor `resolved`. If left out, such a scenario is new. */
  readonly unmarkedEdition?: number | undefined;
  /** The defaults of the node's last start. They count before the file's, as long as the settings are the same. */
  readonly lastStart?: KeptDefaults | undefined;
}

export interface BeginningRequest extends ResumeRequest {
  readonly underWay?: UnderWay | undefined;
}

/** Who wrote a scenario file: a run, another command of Orrery, or a user. */
export type Origin = 'run' | 'command' | 'user';

export interface Begun {
  readonly root: SourceNode;
  /** Sentences for the user about the scenario's mark, and about the defaults that it keeps. */
  readonly notes: readonly string[];
  /** Set if the scenario begins to continue an earlier run. A replay or the restart of a node does not. */
  readonly resumed?: Resumed | undefined;
}

/** The scenario with the defaults that it began with, if it has begun. */
export function withBeginning(root: SourceNode, origin: Origin, registry: Registry, request: BeginningRequest): Begun {
  if (origin === 'run') {
    const resumed = request.resumedFolder === undefined ? undefined : findResumed(root, registry, request);
    return { root: withKept(root, registry, findOfRun(root, registry)), notes: [], resumed };
  }

  // A find or a chain.yaml may have no mark, and yet have keys that only the migration reads.
  const isUnmarkedStored = origin === 'command' && request.underWay === undefined;
  const read = isUnmarkedStored ? rewriteStored(root, registry, { isStored: true }).root : root;
  const resumed = findResumed(read, registry, request);
  const ofNode = findOfNode(read, registry, request.underWay);
  const continued = ofNode === undefined && resumed !== undefined ? findOfResumed(resumed, registry, request) : {};
  // With the key `resolved`, even an empty one, deleted keys are read. A node's scenario may have those and no mark.
  const lacksKey = request.underWay !== undefined && nodeAt(read, [youngerKey('resolved', registry)]) === undefined;
  const kept = ofNode ?? continued.kept ?? (lacksKey ? {} : undefined);
  const begun = kept === undefined ? read : withKept(read, registry, kept);
  const notes = [
    ...describeEdition(begun, registry, request),
    ...(continued.note === undefined ? [] : [continued.note]),
  ];
  return { root: begun, notes, resumed: ofNode === undefined ? resumed : undefined };
}

function withKept(root: SourceNode, registry: Registry, kept: KeptDefaults): SourceNode {
  const key = youngerKey('resolved', registry);
  return withDefaults(withoutKey(root, key), { [key]: kept });
}

/** The file of a run has all of its values, and so needs no default until a flag changes one of its sections. */
function findOfRun(root: SourceNode, registry: Registry): KeptDefaults {
  const edition = readEdition(root, registry) ?? firstEdition;
  if (edition < lastEdition) return { edition };
  const isChanged = (node: SourceNode): boolean =>
    node.at.file !== root.at.file ||
    (node.kind === 'map' && [...node.entries.values()].some((entry) => isChanged(entry.node)));
  const unchanged = [...registry.sections.keys()].flatMap((key) => {
    const node = nodeAt(root, [key]);
    return node?.kind === 'map' && !isChanged(node) ? [[key, plainValue(node)]] : [];
  });
  return { values: Object.fromEntries(unchanged) };
}

function findOfNode(root: SourceNode, registry: Registry, underWay: UnderWay | undefined): KeptDefaults | undefined {
  if (underWay === undefined) return undefined;
  const { unmarkedEdition, lastStart } = underWay;
  const hasOwn = nodeAt(root, [youngerKey('resolved', registry)]) !== undefined;
  const markedEdition = hasOwn ? undefined : readEdition(root, registry);
  if (markedEdition !== undefined) return { edition: markedEdition };
  if (lastStart?.settings === digestSettings(root, registry)) return lastStart;

  const edition = hasOwn ? undefined : (lastStart?.edition ?? unmarkedEdition);
  return edition === undefined ? undefined : { edition };
}

/** The line for a scenario with the mark or the defaults of an earlier edition. */
function describeEdition(root: SourceNode, registry: Registry, { file, underWay }: BeginningRequest): string[] {
  const kept = nodeAt(root, [youngerKey('resolved', registry)]);
  const { edition: keptEdition }: KeptDefaults = kept?.kind === 'map' ? (plainValue(kept) as KeptDefaults) : {};
  if (keptEdition !== undefined && keptEdition < lastEdition) {
    const remedy =
      underWay !== undefined && readEdition(root, registry) === undefined
        ? `Write "edition: ${keptEdition}" into that file, so that a node with an empty folder has the same defaults.`
        : `A new training in a new folder, without an edition, gets today's defaults.`;
    return [`${file}: The training keeps the defaults of edition ${keptEdition}, with which it began. ${remedy}`];
  }

  const edition = readEdition(root, registry) ?? lastEdition;
  if (kept !== undefined || edition === lastEdition) return [];
  const mark = `"${findEditionKey(root, registry)}: ${edition}"`;
  return [
    `${file} has ${mark}, but gets today's behaviour, because Orrery has no editions any more. Remove that key, unless deployed nodes read this very file.`,
  ];
}
