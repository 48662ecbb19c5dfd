/** What a site releases of a column stands for enough persons, and one row has a bounded effect under noise. */
import { expect, test } from 'vitest';
import { boundedTally, gridOf, histogramTally, summarize } from '../../../src/ml/statistics/columns.ts';
import { groupsOf } from '../../../src/ml/statistics/groups.ts';
import { deviationOf, meanOf, momentsOf } from '../../../src/ml/statistics/moments.ts';

const makeRows = (values, persons = values.keys()) => ({
  values: Float64Array.from(values),
  persons: Uint32Array.from(persons),
});
const tallyOf = (rows, personsMin, groupMin) => summarize({}, rows, { personsMin, groupMin }).tally;

test('a column is released only if enough different persons have a value in it', () => {
  const rows = makeRows([1, 2, 3, 6, NaN], [0, 1, 2, 2, 3]);
  const tally = tallyOf(rows, 3, 3);
  expect(tally).toMatchObject({ sites: 1n, count: 4n, gaps: 1n });
  expect([meanOf(tally), deviationOf(tally)]).toEqual([3, expect.closeTo(Math.sqrt(14 / 3), 9)]);
  for (const withheld of [tallyOf(rows, 4, 3), tallyOf(rows, 3, 4)]) {
    expect(withheld).toMatchObject({ sites: 0n, count: 0n, gaps: 0n, sum: 0n });
  }
});

test('the rare values of too few persons count as the most frequent value', () => {
  const common = [2, 2, 2, 1, 1, 1, 1];
  expect(meanOf(tallyOf(makeRows([...common, 50, 60]), 1, 3))).toBeCloseTo(12 / 9, 9);
  expect(meanOf(tallyOf(makeRows([...common, 50, 60, 70]), 1, 3))).toBeCloseTo(19, 9);
});

test('a category of too few persons is counted with the undeclared ones, however many rows it has', () => {
  const rows = { ...makeRows([0, 0, 0, 1, 1, 1, 2], [0, 1, 2, 3, 3, 4, 5]), cellOf: [2, 0, 1] };
  const { tally } = summarize({ categories: ['a', 'b', 'c'] }, rows, { personsMin: 1, groupMin: 3 });
  expect(tally.cells).toEqual([0n, 0n, 3n, 4n]);
});

test('values of too few persons join their neighbours', () => {
  const values = [1.1, 1.2, 1.3, 5.1, 5.2, 5.3];
  expect(groupsOf(makeRows(values), 3, 1)).toEqual([
    { at: 1.5, rows: 3 },
    { at: 5.5, rows: 3 },
  ]);
  expect(groupsOf(makeRows(values, [0, 1, 2, 3, 4, 4]), 3, 1)).toEqual([{ at: 1.5, rows: 6 }]);
});

test('a histogram has 50 bins around the pooled mean, and the outer bins take all beyond them', () => {
  const pooled = momentsOf(Float64Array.of(95, 101, 107));
  expect(gridOf(pooled)).toEqual({ first: 25, width: 2 });
  const groups = [
    { at: -1, rows: 3 },
    { at: 101.5, rows: 4 },
    { at: 999, rows: 5 },
  ];
  expect(histogramTally(groups, pooled).cells).toEqual(Array(50).fill(0n).with(0, 3n).with(25, 4n).with(49, 5n));
});

test('under noise a value counts with its share, and as at most four deviations from the declared mean', () => {
  const column = { scale: { mean: 10, deviation: 2 } };
  expect(boundedTally(column, makeRows([14, 1e9, -1e9, NaN]), Float64Array.of(100, 20, 3, 7))).toEqual({
    count: 123,
    gaps: 7,
    sum: 50 + 20 - 3,
    squares: 25 + 20 + 3,
    cells: Array(16).fill(0).with(12, 100).with(15, 20).with(0, 3),
    squaredNormMax: 4,
  });
  const categories = { ...makeRows([0, 1]), cellOf: [2, 0] };
  const tally = boundedTally({ categories: ['a', 'b'] }, categories, Float64Array.of(5, 6));
  expect(tally).toEqual({ count: 11, gaps: 0, sum: 0, squares: 0, cells: [6, 0, 5], squaredNormMax: 2 });
});
