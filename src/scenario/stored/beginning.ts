/**
 * Finds the defaults with which a stored run, a resumed training or a deployed network began, and adds them to its
 * scenario as the key `resolved` (kept-defaults.ts). No file changes.
 */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { SectionDefinition } from '../../authoring/protocols/define.ts';
import { checkpointScenarioFile } from '../../authoring/protocols/results/checkpoints.ts';
import { encode, type ValueMap } from '../../kernel/codec.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { parseJson } from '../../kernel/values/plain-values.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { youngerKey, type Registry } from '../registry.ts';
import { resolveScenario, type ResolveOptions } from '../resolve.ts';
import { resolvedFileName } from '../resolved-mark.ts';
import { withDefaults } from '../text/overrides.ts';
import { nodeAt, parseSource, plainValue, withoutKey, type SourceNode } from '../text/source.ts';
import { findEditionKey, firstEdition, lastEdition, readEdition } from './edition.ts';
import { digestSettings, encodeSection, listUnwritten, type KeptDefaults } from './kept-defaults.ts';
import { rewriteStored } from './rewrite.ts';

/** What the caller knows of a training that may be under way at a node. */
export interface UnderWay {
  /** The edition of a scenario that has neither a mark nor `resolved`. If left out, such a scenario is new. */
  readonly unmarkedEdition?: number | undefined;
  /** The defaults of the node's last start. They count before the file's, as long as the settings are the same. */
  readonly lastStart?: KeptDefaults | undefined;
}

export interface BeginningRequest extends ResolveOptions {
  readonly file: string;
  readonly underWay?: UnderWay | undefined;
  /** The folder of the checkpoint that the scenario resumes, if that is not where the scenario says. */
  readonly resumedFolder?: string | undefined;
}

/** Who wrote a scenario file: a run, a hunt or `orrery shrink`, or a user. */
export type Origin = 'run' | 'find' | 'user';

/** The scenario with the defaults that it began with, if it has begun. */
export function withBeginning(
  root: SourceNode,
  origin: Origin,
  registry: Registry,
  request: BeginningRequest,
): SourceNode {
  if (origin === 'run') return withKept(root, registry, findOfRun(root, registry));
  // The finds of early versions have no mark, but have keys that only the migration reads.
  const read = origin === 'find' ? rewriteStored(root, registry, { isStored: true }).root : root;
  const kept = findOfNode(read, registry, request.underWay) ?? findOfResumed(read, registry, request);
  if (kept !== undefined) return withKept(read, registry, kept);
  // The scenario of a node whose folder is empty, as before a restore, may be an early one without a mark.
  return request.underWay === undefined ? read : withDefaults(read, { [youngerKey('resolved', registry)]: {} });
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
  const unchanged = [...registry.sections.keys()].filter((key) => {
    const node = nodeAt(root, [key]);
    return node !== undefined && !isChanged(node);
  });
  return { values: Object.fromEntries(unchanged.map((key) => [key, {}])) };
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

/** A resumed training keeps the values of the earlier run, unless the scenario has changed more than its length. */
function findOfResumed(root: SourceNode, registry: Registry, request: BeginningRequest): KeptDefaults | undefined {
  for (const { section, outcome } of registry.protocols.values()) {
    const resumeKey = outcome?.checkpoints?.key;
    const named = section && resumeKey !== undefined ? nodeAt(root, [section.key, resumeKey]) : undefined;
    if (named?.kind !== 'scalar') continue;

    const folder = request.resumedFolder ?? locate(String(named.value), root, registry, request);
    const earlier = readEarlierScenario(folder);
    if (earlier === undefined) return undefined;
    const edition = readEdition(earlier, registry) ?? firstEdition;
    if (edition < lastEdition) return { edition };
    const resumed = { root, earlier, definition: section!, resumeKey: resumeKey!, isFinished: hasPassed(folder) };
    const values = takeEarlierValues(resumed, registry, request);
    return values && { values: { [section!.key]: values } };
  }
  return undefined;
}

function locate(folder: string, root: SourceNode, registry: Registry, { file }: BeginningRequest): string {
  const dataFolder = nodeAt(root, [youngerKey('dataFolder', registry)]);
  const named = resolve(dirname(file), dataFolder?.kind === 'scalar' ? String(dataFolder.value) : '.', folder);
  return existsSync(named) ? named : resolve(dirname(file), folder);
}

/** The folder of the run that a checkpoint belongs to. */
export const runOfCheckpoint = (folder: string): string => folder.replace(/[/\\]checkpoints[/\\]\d+$/u, '');

/** Whether the checkpoint is that of a run which has reached its end. */
function hasPassed(folder: string): boolean {
  const file = join(folder, 'verdict.json');
  const content = existsSync(file) ? parseJson(readFileSync(file, 'utf8')) : undefined;
  return isRecord(content) && content['verdict'] === 'pass';
}

/** The scenario of the run that wrote a checkpoint. Up to 0.5.0, the folder of a single round had no copy of it. */
function readEarlierScenario(folder: string): SourceNode | undefined {
  const file = [join(folder, checkpointScenarioFile), join(runOfCheckpoint(folder), resolvedFileName)].find(existsSync);
  const parsed = file === undefined ? undefined : parseSource(readFileSync(file, 'utf8'), file);
  return parsed?.kind === 'parsed' ? parsed.root : undefined;
}

interface Resumed {
  readonly root: SourceNode;
  readonly earlier: SourceNode;
  readonly definition: SectionDefinition;
  readonly resumeKey: string;
  readonly isFinished: boolean;
}

/** The earlier run's values for the keys that get a default; undefined if a written key differs from that run's. */
function takeEarlierValues(
  { root, earlier, definition, resumeKey, isFinished }: Resumed,
  registry: Registry,
  options: ResolveOptions,
): ValueMap | undefined {
  const { key, sizes = [] } = definition;
  const resolution = resolveScenario(root, registry, options);
  const earlierNode = nodeAt(earlier, [key]);
  if (resolution.kind === 'refused' || earlierNode?.kind !== 'map') return undefined;

  const written = plainValue(nodeAt(resolution.root, [key])!) as ValueMap;
  const today = encodeSection(definition, resolution.scenario.sections[key]!);
  const before = plainValue(earlierNode) as ValueMap;
  const differs = (name: string): boolean => !equalBytes(encode(today[name] ?? null), encode(before[name] ?? null));
  if (Object.keys(written).some((name) => ![...sizes, resumeKey].includes(name) && differs(name))) return undefined;

  // The size of a finished run, such as `rounds: 3`, would leave nothing to train.
  const isTaken = (name: string): boolean => name in today && !(isFinished && sizes.includes(name));
  return listUnwritten(Object.fromEntries(Object.entries(before).filter(([name]) => isTaken(name))), written);
}

/** The line for a scenario with the mark or the defaults of an earlier edition. `root` comes from `withBeginning`. */
export function describeEdition(root: SourceNode, registry: Registry, file: string): string[] {
  const kept = nodeAt(root, [youngerKey('resolved', registry)]);
  const { edition: keptEdition }: KeptDefaults = kept?.kind === 'map' ? (plainValue(kept) as KeptDefaults) : {};
  if (keptEdition !== undefined && keptEdition < lastEdition) {
    const remedy = `A new training in a new folder, without an edition, gets today's defaults.`;
    return [`The training of ${file} keeps the defaults of edition ${keptEdition}, with which it began. ${remedy}`];
  }

  const edition = readEdition(root, registry) ?? lastEdition;
  if (kept !== undefined || edition === lastEdition) return [];
  const mark = `"${findEditionKey(root, registry)}: ${edition}"`;
  return [
    `${file} has ${mark}, but gets today's behaviour, because Orrery has no editions any more. Remove that key, unless deployed nodes read this very file.`,
  ];
}
