/** Finds the values that a resumed training began with, in the scenario of the run that wrote its checkpoint. */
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
import { nodeAt, parseSource, plainValue, type SourceNode } from '../text/source.ts';
import { firstEdition, lastEdition, readEdition } from './edition.ts';
import { encodeSection, listUnwritten, type KeptDefaults } from './kept-defaults.ts';

export interface ResumeRequest extends ResolveOptions {
  /** The path of the scenario file, as the user wrote it. */
  readonly file: string;
  /** The folder of the checkpoint that the scenario resumes, if that is not where the scenario says. */
  readonly resumedFolder?: string | undefined;
}

/** A scenario that resumes a training, with the run that it continues. */
export interface Resumed {
  readonly root: SourceNode;
  /** The section that resumes, and its key that names the checkpoint. */
  readonly definition: SectionDefinition;
  readonly resumeKey: string;
  /** The resolved scenario of the earlier run. */
  readonly earlier: SourceNode;
  /** Whether the checkpoint is the last of a run that has reached its end. */
  readonly isFinished: boolean;
}

/** The folder of the run that a checkpoint belongs to. */
export const runOfCheckpoint = (folder: string): string => folder.replace(/[/\\]checkpoints[/\\]\d+$/u, '');

/** Undefined if the scenario resumes nothing, or if the checkpoint's folder has no scenario. */
export function findResumed(root: SourceNode, registry: Registry, request: ResumeRequest): Resumed | undefined {
  for (const { section: definition, outcome } of registry.protocols.values()) {
    const resumeKey = outcome?.checkpoints?.key;
    if (definition === undefined || resumeKey === undefined) continue;
    const named = nodeAt(root, [definition.key, resumeKey]);
    if (named?.kind !== 'scalar') continue;

    const folder = request.resumedFolder ?? locate(String(named.value), root, registry, request.file);
    const earlier = readEarlierScenario(folder);
    return earlier && { root, definition, resumeKey, earlier, isFinished: hasPassed(folder) };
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
  const parsed = file === undefined ? undefined : parseSource(readFileSync(file, 'utf8'), file);
  return parsed?.kind === 'parsed' ? parsed.root : undefined;
}

function hasPassed(folder: string): boolean {
  const file = join(folder, 'verdict.json');
  const content = existsSync(file) ? parseJson(readFileSync(file, 'utf8')) : undefined;
  return isRecord(content) && content['verdict'] === 'pass';
}

/** The defaults of the earlier run; undefined if the scenario has changed more than the length of the training. */
export function findOfResumed(resumed: Resumed, registry: Registry, options: ResolveOptions): KeptDefaults | undefined {
  const { root, earlier, definition, resumeKey, isFinished } = resumed;
  const edition = readEdition(earlier, registry) ?? firstEdition;
  if (edition < lastEdition) return { edition };

  const { key, sizes = [] } = definition;
  const resolution = resolveScenario(root, registry, options);
  const earlierNode = nodeAt(earlier, [key]);
  if (resolution.kind === 'refused' || earlierNode?.kind !== 'map') return undefined;

  const written = plainValue(nodeAt(resolution.root, [key])!) as ValueMap;
  const today = encodeSection(definition, resolution.scenario.sections[key]!);
  const before = plainValue(earlierNode) as ValueMap;
  const differs = (name: string): boolean => !equalBytes(encode(today[name] ?? null), encode(before[name] ?? null));
  if (Object.keys(written).some((name) => ![...sizes, resumeKey].includes(name) && differs(name))) return undefined;

  // A key without a default is one that the user has removed. The size of a finished run would leave nothing to train.
  const isTaken = (name: string): boolean => name in today && !(isFinished && sizes.includes(name));
  const taken = Object.fromEntries(Object.entries(before).filter(([name]) => isTaken(name)));
  return { values: { [key]: listUnwritten(taken, written) } };
}

/** Up to 0.5.0, simulated sites could follow no policy. Their policy now applies, and chooses other held-out rows. */
export function warnOfOtherSplit(earlier: SourceNode, registry: Registry): string[] {
  const rules = nodeAt(earlier, [youngerKey('siteRules', registry)]);
  if (rules === undefined || plainValue(rules) === 'protected') return [];
  return [
    'warning: the sites of the earlier run followed no policy, and held out other rows than they do now. The scores of ' +
      'this run may therefore count rows that the model has trained on. For scores to rely on, train without resuming.',
  ];
}
