/** Parts that tests of queues share: some work, results of runs that nobody made, and a worker's surroundings. */
import { fileURLToPath } from 'node:url';
import { systems } from '../../../src/actors/systems.ts';
import type { HuntPlan, RunSink, WorkSource } from '../../../src/analysis/hunt/work.ts';
import { lostFigures } from '../../../src/analysis/processes/lost.ts';
import type { QueuedWork } from '../../../src/analysis/queue/batch.ts';
import type { ServingOptions } from '../../../src/analysis/queue/served-work.ts';
import type { LedgerEntry } from '../../../src/analysis/results/entry.ts';

export const code = 'c'.repeat(64);

export const work: QueuedWork = {
  code,
  scenario: '5'.repeat(64),
  name: 'a-story',
  file: 'a-story.yaml',
  text: 'name: a-story',
  overrides: [],
  roleFiles: [],
  data: {},
};

/** The repository, in which workers of these tests stand. */
export const folder = fileURLToPath(new URL('../../..', import.meta.url)).replace(/\/$/u, '');

export const serving: ServingOptions = { folder, systems, dataFolder: undefined };

/** What a run of a seed came to; `trace` is a hexadecimal digit that its hash is made of. */
export const entryOf = (scenario: string, seed: number, trace = 'a'): LedgerEntry => ({
  ...lostEntryOf(scenario, seed),
  verdict: 'pass',
  trace: trace.repeat(64),
  events: 10 + seed,
  virtualUs: 1_000 * seed,
  findings: [],
  shape: null,
});

/** A run that came to nothing. */
export const lostEntryOf = (scenario: string, seed: number): LedgerEntry => ({
  code,
  scenario,
  seed,
  id: '0123456789ab',
  attempts: 1,
  ...lostFigures({ lost: 'died', wallSeconds: 0.5 }),
});

/** Makes runs without running anything; `made` hears of each. */
export function pretendToMake(made: (seed: number) => void, trace = 'a') {
  return async (plan: HuntPlan, source: WorkSource, sink: RunSink, signal: AbortSignal): Promise<void> => {
    for (let piece = await source.take(); piece !== undefined && !signal.aborted; piece = await source.take()) {
      for (const seed of piece.seeds) {
        made(seed);
        await sink.ended(entryOf(plan.scenarios[piece.scenario]!.digest, seed, trace));
      }
    }
  };
}

/** A source of the seeds of one scenario. */
export function sourceOf(seeds: readonly number[]): WorkSource {
  const pieces = seeds.map((seed) => ({ scenario: 0, seeds: [seed] }));
  return { take: async () => pieces.shift() };
}
