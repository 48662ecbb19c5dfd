/**
 * Runs a scenario inside a test: in this process, without threads, and without writing files.
 *
 * A scenario is the path of a file, the text of one, or the parsed object. Role definitions can be passed in
 * and replace role files and built-in roles, so that a test can run a role that it has just changed. The
 * result is that of `orrery run`.
 */
import { join } from 'node:path';
import type { RoleDefinition } from '../authoring/actors/define.ts';
import { SectionRefused } from '../authoring/protocols/define.ts';
import type { FailureShape } from '../judge/failure-shape.ts';
import type { Finding, VerdictClass } from '../judge/verdict.ts';
import { assert } from '../kernel/assert.ts';
import type { Observation } from '../kernel/properties.ts';
import { warnOnce } from '../kernel/user-code/user-calls.ts';
import { richAs } from '../kernel/values/rich-values.ts';
import { judgeNotePrefix } from '../kernel/verdicts/notes.ts';
import { installNodeTripwires } from '../platform/tripwires.ts';
import type { OperationCounts } from '../run/call-outcomes.ts';
import type { Execution } from '../run/execute.ts';
import { trialEnd, TrialRunner } from '../run/trial.ts';
import { readDataFiles } from '../scenario/data/data-files.ts';
import { dataFoldersOf } from '../scenario/data/data-folders.ts';
import { loadScenario, readScenarioText, type Loaded } from '../scenario/load.ts';
import { problemText } from '../scenario/problems.ts';
import { openScenario } from '../scenario/resolve.ts';
import { systemsOnDemand as systems } from '../scenario/systems-on-demand.ts';
import type { Change } from '../scenario/text/overrides.ts';
import { nodeAt, parseSource, plainValue } from '../scenario/text/source.ts';
import { noteCall, type RunCall } from './call-history.ts';
import type { FaultInWords } from './fault-arbitrary.ts';
import { startLearning } from './learning.ts';

/** The path of a scenario file, its text (which has line breaks), or the parsed object. */
export type ScenarioSource = string | Readonly<Record<string, unknown>>;

/** Changes that a test makes to a scenario. */
export interface ScenarioOptions {
  /** Replaces the seed of the scenario. */
  readonly seed?: number;
  /** Values put into the scenario by their paths, as `--set` does: `{ 'network.loss': '1%' }`. */
  readonly set?: Readonly<Record<string, unknown>>;
  /** Faults in addition to those of the scenario. */
  readonly faults?: readonly FaultInWords[];
  /** Roles that replace built-in roles and role files with the same names. */
  readonly roles?: readonly RoleDefinition[];
  /**
   * The folder of a scenario that has no file, for the role files that it names; the working folder where it
   * is left out.
   */
  readonly folder?: string;
}

/** The options of `runScenario`. */
export interface RunOptions extends ScenarioOptions {
  /** Kinds of observations to return; all where it is left out. */
  readonly records?: readonly string[];
  readonly signal?: AbortSignal;
}

/** A scenario that was read and resolved without errors. */
export type LoadedScenario = Extract<Loaded, { kind: 'loaded' }> & {
  /** The path of its file, or the path that a scenario without a file would have. */
  readonly file: string;
};

/** The result of `runScenario`. */
export interface ScenarioRun extends Pick<LoadedScenario, 'scenario' | 'registry' | 'file'> {
  readonly verdict: VerdictClass;
  /** Most severe first; empty when the run passed. */
  readonly findings: readonly Finding[];
  /** The part of a failure that stays the same when it happens elsewhere; null when nothing was found. */
  readonly shape: FailureShape | null;
  readonly observations: readonly Observation[];
  /** The calls of `operate` and `workload` with their outcomes, in the order in which they were made. */
  readonly calls: readonly RunCall[];
  /** How these calls ended before, during and after the faults, as in `operations['put'].after.answered`. */
  readonly operations: OperationCounts;
  /** SHA-256 of the trace; equal runs have equal hashes. */
  readonly trace: string;
  /** How often each fault hit, and each `sometimes` held. */
  readonly faultHits: Readonly<Record<string, number>>;
  readonly sometimes: Readonly<Record<string, number>>;
  /** The last value of each measure. */
  readonly measures: Readonly<Record<string, number>>;
  /** Bytes of the data files that the scenario needs. */
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly execution: Execution;
}

/**
 * A scenario that is not valid, or whose data is missing; the message lists every problem.
 *
 * @example
 * ```ts
 * import assert from 'node:assert/strict';
 * import { scenarioOf, ScenarioRefused } from 'orrery/testing';
 *
 * await assert.rejects(scenarioOf('ping.yaml', { set: { 'nodes.ponger': 'many' } }), ScenarioRefused);
 * ```
 */
export class ScenarioRefused extends Error {
  static override readonly name = 'ScenarioRefused';
  override readonly name = 'ScenarioRefused';
}

const trials = new TrialRunner();

/**
 * Runs a scenario to its end. Throws `ScenarioRefused`; findings are returned, not thrown.
 *
 * @example
 * ```ts
 * import { runScenario } from 'orrery/testing';
 *
 * const run = await runScenario('ping.yaml', { seed: 1 });
 * run.verdict; // => 'pass'
 * ```
 */
export async function runScenario(source: ScenarioSource, options: RunOptions = {}): Promise<ScenarioRun> {
  const loaded = await scenarioOf(source, options);
  return runLoaded(loaded, await prepareRuns(loaded, { isHunt: false }), options);
}

/**
 * Makes this process ready to run a scenario, and gives its data files. As in a hunt, a trainer then changes no file of
 * the user's, unless `opening` says otherwise. Throws `ScenarioRefused`.
 */
export async function prepareRuns(
  { scenario, registry, place }: LoadedScenario,
  opening = { isHunt: true },
): Promise<ScenarioRun['files']> {
  assert(scenario.world === 'sim', 'a test runs in the simulator: the scenario names another world');
  const data = await readDataFiles(scenario, registry, place, dataFoldersOf(process.env), opening);
  if (data.kind === 'refused') throw new ScenarioRefused(data.problems.map(problemText).join('\n'));
  installNodeTripwires();
  await startLearning(scenario, registry);
  return data.files;
}

/** Runs a scenario that was prepared. Throws `ScenarioRefused`. */
export async function runLoaded(
  loaded: LoadedScenario,
  files: ScenarioRun['files'],
  options: RunOptions,
): Promise<ScenarioRun> {
  const { scenario, registry, file, place } = loaded;
  const wanted = options.records === undefined ? undefined : new Set(options.records);
  const observations: Observation[] = [];
  const calls = new Map<string, RunCall>();
  const observe = (observation: Observation): void => {
    noteCall(calls, observation);
    if (wanted?.has(observation.kind) ?? !observation.kind.startsWith(judgeNotePrefix)) observations.push(observation);
  };
  const { signal } = options;
  const execution = await trials
    .execute(scenario, { registry, files, watch: { observe }, ...(signal === undefined ? {} : { signal }) })
    .catch((error: unknown) => {
      if (!(error instanceof SectionRefused)) throw error;
      throw new ScenarioRefused(problemText({ ...place(error.path), message: error.message }), { cause: error });
    });
  const { faultHits, sometimes } = execution.summary;
  const { measures } = execution.outcome;
  const { trace } = execution.hashes;
  return {
    ...trialEnd(execution),
    scenario,
    registry,
    file,
    files,
    observations: observations.map(richAs),
    calls: [...calls.values()],
    operations: execution.evidence.operations,
    trace,
    faultHits,
    sometimes,
    measures,
    execution,
  };
}

/**
 * Reads and resolves a scenario without running it. Throws `ScenarioRefused`.
 *
 * @example
 * ```ts
 * import { scenarioOf } from 'orrery/testing';
 *
 * const { scenario } = await scenarioOf('ping.yaml', { set: { 'nodes.ponger': 5 } });
 * scenario.nodes['ponger']?.length; // => 5
 * ```
 */
export async function scenarioOf(source: ScenarioSource, options: ScenarioOptions = {}): Promise<LoadedScenario> {
  const { file, text } = await textOf(source, options.folder ?? '.');
  const settings = { ...options.set, ...(options.seed === undefined ? {} : { seed: options.seed }) };
  const overrides = Object.entries(settings).map(([path, value]) => `${path}=${JSON.stringify(value)}`);
  const changes = withFaults(text, file, overrides, options.faults ?? []);
  const loaded = await loadScenario({ file, text, overrides, changes, systems, givenRoles: options.roles ?? [] });
  if (loaded.kind === 'refused') throw new ScenarioRefused(loaded.problems.map(problemText).join('\n'));
  for (const note of loaded.notes) if (note.startsWith('warning: ')) warnOnce(note.slice('warning: '.length));
  return { ...loaded, file };
}

/** The text of a scenario and the path of its file. An object is written as JSON, which is YAML too. */
async function textOf(
  source: ScenarioSource,
  folder: string,
): Promise<{ readonly file: string; readonly text: string }> {
  if (typeof source !== 'string') return { file: join(folder, 'scenario.yaml'), text: JSON.stringify(source, null, 1) };
  if (source.includes('\n')) return { file: join(folder, 'scenario.yaml'), text: source };
  const read = await readScenarioText(source);
  if (read.kind === 'refused') throw new ScenarioRefused(read.problems.map(problemText).join('\n'));
  return { file: source, text: read.text };
}

/**
 * The override that appends faults to those of the scenario; none where there are none, or where the text is
 * not valid.
 */
function withFaults(
  text: string,
  file: string,
  overrides: readonly string[],
  faults: readonly FaultInWords[],
): readonly Change[] {
  const opened = openScenario(text, file, overrides);
  if (faults.length === 0 || opened.kind === 'refused') return [];
  const own = nodeAt(opened.root, ['faults']);
  const all = [...(own === undefined ? [] : [plainValue(own)].flat()), ...faults];
  const parsed = parseSource(JSON.stringify(all, null, 1), 'drawn faults');
  assert(parsed.kind === 'parsed', 'a list written as JSON is YAML');
  return [{ path: ['faults'], value: parsed.root }];
}
