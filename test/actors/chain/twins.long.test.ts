/** The validators withstand twins in every case of two views, and in random cases of four. */
import { expect, test } from 'vitest';
import { childKey, drawWord, purposes, seedKey } from '../../../src/kernel/draws.ts';
import { runTwinCase, twinCases, twinCaseText, twinViews, type TwinCase } from '../../support/chain/twin-cases.ts';
import { randomInt } from '../../support/random.ts';

const seed = randomInt(1, 1_000_000);

async function failuresOf(cases: readonly TwinCase[], twinStake?: number): Promise<string[]> {
  const failures: string[] = [];
  for (const views of cases) {
    const { findings } = await runTwinCase(views, seed, twinStake);
    failures.push(...findings.map(({ property }) => `${twinCaseText(views)}: ${property}`));
  }
  return failures;
}

test(`all cases of two views are safe and live (seed ${seed})`, async () => {
  const cases = twinCases(2);
  expect(cases).toHaveLength(510);
  expect(await failuresOf(cases)).toEqual([]);
});

test(`random cases of four views are safe and live (seed ${seed})`, async () => {
  const draw = (name: string) =>
    twinViews[drawWord(childKey(seedKey(seed, 0), name), purposes.rank) % twinViews.length]!;
  const cases = Array.from({ length: 30 }, (_, index) =>
    [1, 2, 3, 4].map((view) => draw(`case ${index} view ${view}`)),
  );
  expect(await failuresOf(cases)).toEqual([]);
});

test(`the cases of one view find a fork when the twin has more than a third of the power (seed ${seed})`, async () => {
  expect(await failuresOf(twinCases(1), 40_000)).toContain('3:00101: a view notarizes one block at most');
});
