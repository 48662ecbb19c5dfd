/** Accuracy beside the bytes that were sent for it. */
import { expect, it } from 'vitest';
import { learnerMeasures } from '../../../src/protocols/learning/learner/observations.ts';
import { qualityCostOf } from '../../../src/report/run-tables/quality-cost.ts';
import { Traffic } from '../../../src/report/run-tables/traffic.ts';

const traffic = new Traffic(5_000_000);
for (const second of [0, 1, 2, 3, 4]) traffic.sent('Update', second * 1_000_000, () => 2_000_000);
const rows = [
  [1, 0.5, 'a', 0.25],
  [2, 1.5, 'a', 0.75],
  [2, 2, 'b', 1],
  [3, 3.5, 'a', 0.92],
];
const quality = { measure: learnerMeasures[0]!, table: { columns: ['round', 'time_s', 'node', 'value'], rows } };

it('has a point for each round, the first round at each level that was reached, and the totals', () => {
  const { curve, totals } = qualityCostOf(quality, traffic, 5_000_000, undefined);
  expect(curve.rows).toEqual([
    [1, 0.5, 2, 0.25],
    [2, 2, 6, 0.875],
    [3, 3.5, 8, 0.92],
  ]);
  expect(totals.rows).toEqual([
    ['first at 0.8 or more', 0.875, 2, 2, 6],
    ['first at 0.9 or more', 0.92, 3, 3.5, 8],
    ['at the end', 0.92, 3, 5, 10],
  ]);
});

it('ends where a long trace was no longer read, and says so', () => {
  const { curve, totals } = qualityCostOf(quality, traffic, 5_000_000, 1_000_000);
  expect(curve.rows).toHaveLength(1);
  expect(totals.rows).toEqual([['as far as the trace was read', 0.25, 1, 1, 4]]);
});
