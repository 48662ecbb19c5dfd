/** What a guided hunt without a find admits: whether new situations still appear, and what it could not judge. */
import { expect, it } from 'vitest';
import { MergedTally } from '../../../src/analysis/hunt/guided/merged-tally.ts';
import type { SearchOutcome } from '../../../src/analysis/hunt/guided/outcome.ts';
import { ciProblems } from '../../../src/report/hunt/ci-problems.ts';
import { digestLines } from '../../../src/report/hunt/digest-text.ts';
import { growthOf, guidedDigest } from '../../../src/report/hunt/guided-digest.ts';
import { guidedLastLine } from '../../../src/report/hunt/guided-results.ts';
import { scenarioOf } from '../../../src/testing/run-scenario.ts';

it.each<[string, number, (runs: number) => number]>([
  ['still appear: 500 (25 % of all) in the last 250 runs', 0, (runs) => 2 * runs],
  ['have become rare: 5 (0.5 % of all) in the last 250 runs', 0, (runs) => 980 + runs / 50],
  ['no new situation in the last 250 runs', 0, (runs) => Math.min(runs, 750)],
  ['no new situation in the last 50 runs', 800, (runs) => Math.min(runs, 800)],
  ['too few new runs', 900, () => 7],
  ['more situations than a hunt can count', 0, () => 4_000_000],
])('says "%s" after %i runs of a corpus', (words, resumedRuns, situationsAfter) => {
  const curve = Array.from({ length: 21 }, (_, index) => ({
    runs: 50 * index,
    situations: situationsAfter(50 * index),
  }));
  expect(growthOf({ ...curve.at(-1)!, resumedRuns, curve }).words).toContain(words);
});

async function outcomeWith(counts: Partial<SearchOutcome['tally']>): Promise<SearchOutcome> {
  const file = 'scenarios/calm.yaml';
  return {
    name: 'calm',
    file,
    overrides: [],
    subject: { ...(await scenarioOf(file)), files: new Map() },
    folder: 'out',
    seed: 1,
    lanes: 1,
    tally: { ...new MergedTally().tally(), runs: 9, wholeRuns: 1, ...counts },
    finds: [],
    lost: [],
    spent: { wallSeconds: 1, processorSeconds: 1 },
    untilFirstFailure: null,
    ended: 'runs',
  };
}

it('fails as nondeterministic if a failure of any lane did not repeat', async () => {
  const merged = new MergedTally();
  for (const [lane, counts] of [{}, { unconfirmed: 2, firstUnconfirmed: 'two leaders' }].entries()) {
    merged.add(lane, { tally: (await outcomeWith(counts)).tally, situations: [], processorSeconds: 1 });
  }
  const outcomes = [await outcomeWith(merged.tally())];
  const digests = guidedDigest(outcomes);
  expect(guidedLastLine(outcomes)).toMatch(/^hunt=nondeterministic .* failed=2 distinct=1 /u);
  expect(digestLines(digests).join('\n')).toMatch(/2 runs failed, but passed.*two leaders.*calm\.yaml --pure/su);
  expect(ciProblems(digests[0]!, '.')).toMatchObject([{ verdict: 'nondeterministic', file: 'scenarios/calm.yaml' }]);
});

it.each([true, false])('prints the bounds beside a failure only if they are assumed (%s)', async (areBoundsAssumed) => {
  const outcome = await outcomeWith({ areBoundsAssumed, bounds: '{ until: 3s }', unconfirmed: 1 });
  expect(
    digestLines(guidedDigest([outcome]))
      .join()
      .includes('chaos: { until: 3s }'),
  ).toBe(areBoundsAssumed);
});
