/** Finds the values that a resumed training began with, in the scenario of the run that wrote its checkpoint. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { SectionDefinition } from '../../authoring/protocols/define.ts';
import { checkpointScenarioFile, type CheckpointDefinition } from '../../authoring/protocols/results/checkpoints.ts';
import { encode, type Value, type ValueMap } from '../../kernel/codec.ts';
import { omitKeys, pickKeys } from '../../kernel/collections/maps.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { decodeText } from '../../kernel/text/text-encoding.ts';
import { parseJson } from '../../kernel/values/plain-values.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import type { Registry } from '../registry.ts';
import { resolveScenario, type ResolveOptions } from '../resolve.ts';
import { resolvedFileName } from '../resolved-mark.ts';
import { withDefaults } from '../text/overrides.ts';
import { nodeAt, parseSource, plainValue, withoutKey, type SourceNode } from '../text/source.ts';
import { youngerKey } from '../top-level-keys.ts';
import { firstEdition, lastEdition, readEdition } from './edition.ts';
import { encodeSection, keepKeysOf, listUnwritten, type KeptDefaults } from './kept-defaults.ts';
import { rewriteStored } from './rewrite.ts';

export interface ResumeRequest extends ResolveOptions {
  /** The path of the scenario file, as the user wrote it. */
  readonly file: string;
  /** The folder of the checkpoint that the scenario resumes, if that is not where the scenario says. */
  readonly resumedFolder?: string | undefined;
  /** Set for a text from another machine, whose paths must not be read. */
  readonly refuseModule?: unknown;
}

/** A scenario that resumes a training, with the run that it continues. */
export interface Resumed {
  readonly root: SourceNode;
  /** The section that resumes, and its key that names the checkpoint. */
  readonly definition: SectionDefinition;
  readonly resumeKey: string;
  /** @internal */
  readonly listProtections: CheckpointDefinition['listProtections'];
  /** The resolved scenario of the earlier run. */
  readonly earlier: SourceNode;
  /** Whether the checkpoint is the last of a run that has reached its end. */
  readonly isFinished: boolean;
}

/** The folder of the run that a checkpoint belongs to. */
export const runOfCheckpoint = (folder: string): string => folder.replace(/[/\\]checkpoints[/\\]\d+$/u, '');

/** Undefined if the scenario resumes nothing, or if the checkpoint's folder has no scenario. */
export function findResumed(root: SourceNode, registry: Registry, request: ResumeRequest): Resumed | undefined {
  if (request.refuseModule !== undefined) return undefined;
  for (const { section: definition, outcome } of registry.protocols.values()) {
    const { key: resumeKey, listProtections } = outcome?.checkpoints ?? {};
    if (definition === undefined || resumeKey === undefined) continue;
    const named = nodeAt(root, [definition.key, resumeKey]);
    if (named?.kind !== 'scalar') continue;

    const folder = request.resumedFolder ?? locate(String(named.value), root, registry, request.file);
    const earlier = readEarlierScenario(folder);
    return earlier && { root, definition, resumeKey, listProtections, earlier, isFinished: hasPassed(folder) };
  }
  return undefined;
}

function locate(folder: string, root: SourceNode, registry: Registry, file: string): string {
  const dataFolder = nodeAt(root, [youngerKey('dataFolder', registry)]);
  const named = resolve(dirname(file), dataFolder?.kind === 'scalar' ? String(dataFolder.value) : '.', folder);
  return existsSync(named) ? named : resolve(dirname(file), folder);
}

/** Up to 0.5.0, the folder of a single round had no copy of the run's scenario. */
function readEarlierScenario(folder: string): SourceNode | undefined {
  const file = [join(folder, checkpointScenarioFile), join(runOfCheckpoint(folder), resolvedFileName)].find(existsSync);
  const parsed = file === undefined ? undefined : parseSource(decodeText(readFileSync(file)).text, file);
  return parsed?.kind === 'parsed' ? parsed.root : undefined;
}

function hasPassed(folder: string): boolean {
  const file = join(folder, 'verdict.json');
  const content = existsSync(file) ? parseJson(decodeText(readFileSync(file)).text) : undefined;
  return isRecord(content) && content['verdict'] === 'pass';
}

export const isSame = (a: Value | undefined, b: Value | undefined): boolean =>
  equalBytes(encode(a ?? null), encode(b ?? null));

/** The keys that a scenario writes under a section, in today's spelling. */
export function readSection(scenario: SourceNode, key: string, registry: Registry): ValueMap {
  const node = nodeAt(rewriteStored(scenario, registry, { isStored: true }).root, [key]);
  return node?.kind === 'map' ? (plainValue(node) as ValueMap) : {};
}

/** The section with today's defaults, if its written keys were `written`; undefined if that scenario is refused. */
function completeToday(
  { root, definition }: Resumed,
  written: ValueMap,
  registry: Registry,
  options: ResolveOptions,
): ValueMap | undefined {
  const changed = withDefaults(withoutKey(root, definition.key), { [definition.key]: written });
  const resolution = resolveScenario(changed, registry, options);
  if (resolution.kind === 'refused') return undefined;
  return encodeSection(definition, resolution.scenario.sections[definition.key]!);
}

/** What a resumed training keeps. `note` tells the user why it keeps nothing. */
export interface Continued {
  readonly kept?: KeptDefaults;
  readonly note?: string;
}

/**
 * The defaults of the earlier run. They are chosen anew only if the scenario has changed a key on which they depend, as
 * by adding `privacy`. Making the training longer is no such change.
 */
export function findOfResumed(resumed: Resumed, registry: Registry, options: ResolveOptions): Continued {
  const { root, earlier, definition, resumeKey, isFinished } = resumed;
  const { key, sizes = [], migration } = definition;
  const [written, before] = [readSection(root, key, registry), readSection(earlier, key, registry)];
  const edition = readEdition(earlier, registry) ?? firstEdition;
  const today = completeToday(resumed, written, registry, options);
  if (today === undefined) return edition < lastEdition ? { kept: { edition } } : {};

  // The earlier file has each value as Orrery writes it, which may be the written one or the completed one.
  const [writtenBefore, writtenToday] = [keepKeysOf(written, before), keepKeysOf(written, today)];
  const changedKeys = Object.keys(written)
    .filter((name) => ![...sizes, resumeKey].includes(name))
    .filter((name) => ![written, writtenToday].some((words) => isSame(words[name], writtenBefore[name])));
  if (changedKeys.length > 0) {
    const unchanged = {
      ...omitKeys(written, changedKeys),
      ...writtenBefore,
      ...pickKeys(written, [...sizes, resumeKey]),
    };
    const unchangedToday = completeToday(resumed, unchanged, registry, options);
    if (unchangedToday === undefined || !isSame(omitKeys(today, changedKeys), omitKeys(unchangedToday, changedKeys))) {
      const paths = changedKeys.map((name) => `${key}.${name}`).join(', ');
      return { note: `The earlier run had other values of ${paths}, so the defaults of ${key} are chosen anew.` };
    }
  }
  if (edition < lastEdition) return { kept: { edition } };

  // A key without a default is one that the user has removed, which protections.ts may refuse.
  // The size of a finished run would leave nothing to train.
  const keysWithDefaults = [...Object.keys(today), ...(migration?.ownKeys ?? [])];
  const taken = omitKeys(pickKeys(before, keysWithDefaults), isFinished ? sizes : []);
  return { kept: { values: { [key]: listUnwritten(taken, written) } } };
}
