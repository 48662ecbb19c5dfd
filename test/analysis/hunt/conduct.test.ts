/**
 * Conducting hunts in real processes: going on, repeating, and the same runs as `orrery run` makes. More in
 * conduct.long.test.ts.
 */
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { planHunt } from '../../../src/analysis/hunt/plan.ts';
import { repeatedSeeds } from '../../../src/analysis/hunt/seeds.ts';
import { simulateScenario } from '../../../src/run/simulate.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { huntIn, mischief, planOf, writeScenario } from './hunts.ts';

/** A run as `orrery run FILE --seed N` makes it. */
async function runOf(file: string, seed: number) {
  const loaded = await loadScenario({ file, overrides: [], systems, seed });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const { verdict } = await simulateScenario(loaded.scenario, loaded.registry, {
    scenarioFile: file,
    files: new Map(),
    signal: new AbortController().signal,
    onProgress: () => {},
    twice: false,
    replayLine: '-',
  });
  return verdict;
}

describe('a hunt in processes', () => {
  it('makes each seed once, goes on where it was stopped, and makes the runs that `orrery run` makes', async () => {
    const folder = temporaryFolder();
    const file = writeScenario(folder);
    const plan = await planOf(file, '1..6');
    const stop = new AbortController();
    const first = await huntIn(folder, plan, {
      signal: stop.signal,
      onProgress: ({ done }) => done >= 2 && stop.abort(),
    });
    expect(first).toMatchObject({ interrupted: true, repeated: 0 });
    expect(first.entries.length).toBeGreaterThanOrEqual(2);
    expect(first.entries.length).toBeLessThan(6);
    const rest = await huntIn(folder, plan);
    expect(rest).toMatchObject({ interrupted: false, known: first.made, made: 6 - first.made, repeated: 1 });
    expect(rest.entries.map(({ seed, verdict }) => [seed, verdict])).toEqual(
      [1, 2, 3, 4, 5, 6].map((seed) => [seed, 'pass']),
    );
    expect(rest.entries.map(({ attempts }) => attempts).sort()).toEqual([1, 1, 1, 1, 1, 2]);
    const { events, id, faultHits } = await runOf(file, 4);
    expect(rest.entries[3]).toMatchObject({ events, id, faultHits, trace: expect.stringMatching(/^[0-9a-f]{32}$/u) });
    expect((await huntIn(folder, plan)).made).toBe(0);
  });

  it('makes a warm seed that fails again in full, which gives the trace of `orrery run`, or an alarm', async () => {
    const folder = temporaryFolder();
    const file = writeScenario(folder, {
      ...mischief,
      mischief: { deed: 'throw' },
      warm: { until: '1ms', starts: 1, cold: '0%' },
    });
    const once = writeScenario(folder, { ...mischief, mischief: { deed: 'throw-once' } }, 'once.yaml');
    const { entries } = await huntIn(folder, await planOf([file, once], '1..2'));
    const { trace, id } = await runOf(file, 2);
    expect(entries.slice(0, 3)).toMatchObject([
      { verdict: 'crash' },
      { verdict: 'crash', trace, id },
      { verdict: 'nondeterministic' },
    ]);
    expect(entries[2]!.findings[0]!.message).toMatch(/: the run ended as crash .* its full rerun ended as pass /u);
  });
});

describe('a plan', () => {
  it('is refused in words for what is wrong with a scenario, or for one that is listed twice', async () => {
    const folder = temporaryFolder();
    const file = writeScenario(folder);
    const wrong = writeScenario(
      folder,
      { ...mischief, chaos: { ...mischief.chaos, until: '2 parsecs' } },
      'wrong.yaml',
    );
    const request = { overrides: [], seeds: [1], systems, dataFolder: undefined };
    const messages = async (...files: string[]) => {
      const planned = await planHunt({ ...request, files });
      return planned.kind === 'refused' ? planned.messages : [];
    };
    expect(await messages(wrong)).toEqual([
      expect.stringMatching(/wrong\.yaml:\d+:\d+: chaos\.until: expected a duration/u),
    ]);
    expect(await messages(file, file)).toEqual([
      expect.stringMatching(/are the same scenario, whose seeds would run twice$/u),
    ]);
    expect(await messages(join(folder, 'none.yaml'))).toEqual([expect.stringMatching(/none\.yaml: does not exist$/u)]);
  });

  it('repeats one run in a hundred, at least one, and the same ones whatever the order', () => {
    const seeds = Array.from({ length: 10_000 }, (_, index) => index + 1);
    const chosen = repeatedSeeds(seeds);
    expect(chosen.length).toBeGreaterThan(60);
    expect(chosen.length).toBeLessThan(140);
    expect(repeatedSeeds(seeds.toReversed()).toReversed()).toEqual(chosen);
    expect(repeatedSeeds([3, 4])).toHaveLength(1);
    expect(repeatedSeeds([])).toEqual([]);
  });
});
