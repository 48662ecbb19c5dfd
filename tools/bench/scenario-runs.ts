/**
 * Runs a scenario in this process, as the command line would, but without folder and threads.
 *
 * Everything that costs time in a run is on: statecharts, schemas, faults, properties, built-in
 * invariants, causes and both hash chains. Files are not written, because a disk says nothing about
 * a loop; tasks run on the loop's own thread, as small ones do anyhow.
 */
import { systems } from '../../src/actors/systems.ts';
import { InlineRunner } from '../../src/compute/inline-runner.ts';
import type { Observation } from '../../src/kernel/properties.ts';
import { ed25519Node } from '../../src/platform/ed25519.ts';
import { gunzipData } from '../../src/platform/gunzip.ts';
import { primitivesNode } from '../../src/platform/primitives.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { execute, type Execution } from '../../src/run/execute.ts';
import type { RunRecorder } from '../../src/run/recorder.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { problemText } from '../../src/scenario/problems.ts';
import type { Registry } from '../../src/scenario/registry.ts';
import type { ResolvedScenario } from '../../src/scenario/resolved.ts';

/** What one run came to. */
export interface RunSample {
  /** Inputs given to actors, or what else a workload counts. */
  readonly events: number;
  readonly virtualSeconds: number;
  /** Most events that waited in the queue at the end of a batch of events. */
  readonly pending: number;
  readonly trace: string;
}

export type RepeatableRun = () => Promise<RunSample>;

/** What was seen in one run. */
export interface ObservedRun {
  readonly scenario: ResolvedScenario;
  readonly observations: readonly Observation[];
  /** Bytes that links were charged for frames of each kind. */
  readonly bytesByKind: Execution['bytesByKind'];
}

/** Loads a scenario once, to be run again and again. Throws when it is wrong. */
export async function scenarioRun(file: URL, overrides: readonly string[]): Promise<RepeatableRun> {
  const { scenario, registry } = await load(file, overrides);
  return async () => {
    const { events, virtualUs, pendingPeak: pending, hashes } = await passingRun(scenario, registry);
    return { events, virtualSeconds: virtualUs / 1_000_000, pending, trace: hashes.trace };
  };
}

/** Runs a scenario once and keeps what was observed. Throws when the scenario is wrong or does not pass. */
export async function observedRun(file: URL, overrides: readonly string[]): Promise<ObservedRun> {
  const { scenario, registry } = await load(file, overrides);
  const observations: Observation[] = [];
  const { bytesByKind } = await passingRun(scenario, registry, recorderInto(observations));
  return { scenario, observations, bytesByKind };
}

export type TimedObservation = { readonly kind: string; readonly seconds: number };

/** Runs a scenario once, and notes the wall time at which each observation was made. */
export async function timedObservations(file: URL, overrides: readonly string[]): Promise<readonly TimedObservation[]> {
  const { scenario, registry } = await load(file, overrides);
  const timed: TimedObservation[] = [];
  const observe: RunRecorder['observe'] = ({ kind }) => void timed.push({ kind, seconds: performance.now() / 1_000 });
  await passingRun(scenario, registry, { ...recorderInto([]), observe });
  return timed;
}

/** Runs a scenario once, and counts its inputs by their type. */
export async function inputCounts(file: URL, overrides: readonly string[] = []): Promise<ReadonlyMap<string, number>> {
  const { scenario, registry } = await load(file, overrides);
  const counts = new Map<string, number>();
  const appendInput: RunRecorder['appendInput'] = ({ event: { type } }) =>
    void counts.set(type, (counts.get(type) ?? 0) + 1);
  await passingRun(scenario, registry, { ...recorderInto([]), appendInput });
  return counts;
}

async function load(
  file: URL,
  overrides: readonly string[],
): Promise<{ scenario: ResolvedScenario; registry: Registry }> {
  const loaded = await loadScenario({ file: file.pathname, overrides, systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(problemText).join('\n'));
  return loaded;
}

async function passingRun(scenario: ResolvedScenario, registry: Registry, recorder?: RunRecorder): Promise<Execution> {
  const execution = await execute(scenario, registry, {
    files: new Map(),
    gunzip: gunzipData,
    sha256: sha256Node,
    signatures: ed25519Node,
    primitives: primitivesNode,
    runnerFor: (blobs) => new InlineRunner(blobs),
    wallSeconds: () => performance.now() / 1_000,
    yieldTurn: () => new Promise((resolve) => setImmediate(resolve)),
    signal: new AbortController().signal,
    onProgress: () => {},
    ...(recorder === undefined ? {} : { recorder }),
    pure: false,
  });
  const [broken] = [...execution.findings, ...execution.summary.findings];
  if (broken !== undefined) {
    throw new Error(`${scenario.name} does not pass, so its figures mean nothing: ${broken.message}`);
  }
  return execution;
}

/** A recorder that keeps observations and nothing else. */
function recorderInto(observations: Observation[]): RunRecorder {
  const drop = (): void => {};
  return {
    openTrace: drop,
    appendSegment: drop,
    appendInput: drop,
    observe: (observation) => void observations.push(observation),
    writeScenario: drop,
    writeModel: drop,
    finish: drop,
    abandon: drop,
  };
}
