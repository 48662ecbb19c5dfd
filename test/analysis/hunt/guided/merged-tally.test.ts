/** The tally of several lanes, against one search that makes all of their runs. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { MergedTally } from '../../../../src/analysis/hunt/guided/merged-tally.ts';

const empty = new MergedTally().tally();

/** The counts of runs that each met one situation. The fault hits, and the property holds, in situation 0. */
const countsOf = (met: readonly number[]) => ({
  runs: met.length,
  situations: new Set(met).size,
  sometimes: { constructor: met.filter((situation) => situation === 0).length },
  inputs: { server: { Ask: met.length } },
  idleFaults: met.includes(0) ? [] : ['cut'],
});

const metOnce = (met: readonly number[]): number =>
  met.filter((one) => met.indexOf(one) === met.lastIndexOf(one)).length;

function reportOf(met: readonly number[]) {
  const tally = { ...empty, ...countsOf(met), situationsMetOnce: metOnce(met) };
  return { tally, situations: met.slice(-1), processorSeconds: 0 };
}

test('lanes add up, even if their reports come again', async () => {
  const lanes = fc.array(fc.array(fc.nat(12), { minLength: 1 }), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(lanes, (runsByLane) => {
      const merged = new MergedTally();
      for (const [lane, met] of runsByLane.entries()) {
        for (const index of [...met.keys(), 0]) merged.add(lane, reportOf(met.slice(0, index + 1)));
      }
      expect(merged.tally()).toMatchObject(countsOf(runsByLane.flat()));
      expect(merged.tally().situationsMetOnce).toBeGreaterThanOrEqual(metOnce(runsByLane.flat()));
    }),
  );
});

test('the curve of a long search stays short, and spans all of it', () => {
  const merged = new MergedTally();
  for (let runs = 1; runs <= 2_000; runs += 1) {
    for (const lane of [0, 1]) merged.add(lane, { tally: { ...empty, runs }, situations: [runs], processorSeconds: 0 });
  }
  const { curve } = merged.tally();
  expect(curve.length).toBeLessThanOrEqual(200);
  expect(curve.filter(({ runs }) => runs < 2_000).length).toBeGreaterThan(40);
  expect(curve.at(-1)).toEqual({ runs: 4_000, situations: 2_000 });
});
