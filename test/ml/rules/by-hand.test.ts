/** Robust rules on so few numbers that their papers' definitions can be followed by hand. */
import { expect, test } from 'vitest';
import { seedKey } from '../../../src/kernel/draws.ts';
import { bulyan, bulyanSelection } from '../../../src/ml/rules/bulyan.ts';
import { flTrust, trustScores } from '../../../src/ml/rules/fltrust.ts';
import { averageBySamples, distanceRows, findPrincipalAxis, lowestScores } from '../../../src/ml/rules/geometry.ts';
import { meanAroundMedian } from '../../../src/ml/rules/meamed.ts';
import { leastDiameterSubset } from '../../../src/ml/rules/minimum-diameter.ts';
import { monna } from '../../../src/ml/rules/monna.ts';
import { bucketMeans, clipAdaptively, clipToNorm, mixNeighbours } from '../../../src/ml/rules/pre-aggregation.ts';
import {
  averageLeastVarying,
  countSubsets,
  divideAndConquer,
  droppedBy,
  filterByCovariance,
} from '../../../src/ml/rules/spectral-rules.ts';
import { aggregateBeside, unmovedRanges, usesNorms } from '../../../src/ml/rules/untrained-tensors.ts';
import { streamOf } from '../../../src/ml/streams.ts';

const vectors = (...rows) => rows.map((row) => Float32Array.from([row].flat()));
const numbersOf = (updates) => updates.flatMap((update) => [...update]);
const near = (...values) => values.map((value) => expect.closeTo(value, 5));

test('MDA keeps the n − f updates of least diameter, and the lower places on a tie', () => {
  expect(leastDiameterSubset(vectors(0, 10, 11, 13, 4), 2)).toEqual([1, 2, 3]);
  expect(leastDiameterSubset(vectors(0, 10, 11, 13, 4), 1)).toEqual([1, 2, 3, 4]);
  expect(leastDiameterSubset(vectors(0, 1, 2), 1)).toEqual([0, 1]);
  expect(leastDiameterSubset(vectors(0, 1, 9), 0)).toEqual([0, 1, 2]);
});

test('Bulyan selects by Krum among the remaining updates, and averages n − 4f of them', () => {
  const updates = vectors(0, 1, 3, 7, 15, 31, 100);
  // The winning scores are 165 for the 7, 157 for the 3, 197 for the 1, 225 for the 0, and 256 for the 15.
  expect(bulyanSelection(updates, 1)).toEqual([3, 2, 1, 0, 4]);
  expect([...bulyan(updates, 1)]).toEqual(near(4 / 3));
});

test('the mean around the median takes the nearest values, and the lower one of two equally near', () => {
  expect([...meanAroundMedian(vectors(0, 8, 9, 12, 13), 3)]).toEqual(near(29 / 3));
  expect([...meanAroundMedian(vectors(1, 2, 3), 2)]).toEqual([1.5]);
  expect([...meanAroundMedian(vectors(0, 9, 10), 2)]).toEqual([9.5]);
});

test('FLTrust weighs by the positive cosines, and gives each update the length of the root', () => {
  const [root, ...updates] = vectors([2, 0], [10, 0], [3, 4], [-1, 1], [0, 0]);
  expect([...trustScores(updates, root)]).toEqual(near(1, 0.6, 0, 0));
  expect([...flTrust(updates, root)]).toEqual(near((2 + 0.6 * 1.2) / 1.6, (0.6 * 1.6) / 1.6));
  expect([...flTrust(updates.slice(2), root)]).toEqual(near(0, 0));
});

test('MoNNA averages around the trusted update, or else around the one nearest to the median', () => {
  const updates = vectors(0, 3, 9, 10, 11);
  expect(numbersOf([monna(updates, 2, 0), monna(updates, 2)])).toEqual([4, 10]);
});

test('mixing gives each update the mean of its n − f nearest ones', () => {
  expect(numbersOf(mixNeighbours(vectors(0, 3, 9, 15), 1))).toEqual([4, 4, 9, 9]);
});

test('bucketing uses each update once, and its last bucket may be smaller', () => {
  const [first, second, last, ...rest] = numbersOf(bucketMeans(vectors(1, 2, 4, 8, 16), 2, streamOf(seedKey(1, 0))));
  expect([2 * first + 2 * second + last, rest]).toEqual([31, []]);
});

test('clipping shortens only the updates beyond its limit, which ARC takes from the next longest', () => {
  const updates = vectors(1, -16, 4, 2, 8);
  expect(numbersOf(clipAdaptively(updates, 1))).toEqual([1, -8, 4, 2, 8]);
  expect(numbersOf(clipAdaptively(updates, 2))).toEqual([1, -4, 4, 2, 4]);
  expect(numbersOf(clipToNorm(updates, 3))).toEqual([1, -3, 3, 2, 3]);
});

test('a rule that uses norms sees no untrained tensor, which gets the median', () => {
  const updates = vectors([1, 100, 5], [2, 7, 5], [3, 9, 5]);
  const addAll = (seen) =>
    Float32Array.of(
      numbersOf(seen).reduce((sum, value) => sum + value),
      0,
      0,
    );
  expect([...aggregateBeside([{ offset: 1, length: 1 }], updates, addAll)]).toEqual([21, 9, 0]);
  expect(updates[0][1]).toBe(100);
  const after = (...names) => usesNorms({ name: 'median', preAggregate: names.map((name) => ({ name })) });
  expect([usesNorms({ name: 'krum' }), after(), after('bucketing'), after('bucketing', 'nnm')]).toEqual([
    true,
    false,
    false,
    true,
  ]);
});

test('a tensor may be frozen if at most f updates, and fewer than half, have moved it', () => {
  const ranges = [0, 2, 3].map((offset) => ({ offset, length: offset === 0 ? 2 : 1 }));
  const updates = vectors([0, -1, 1, 0], [0, 0, 1, 0], [0, 0, 0, 0], [0, 0, 0, 0]);
  const offsetsFor = (byzantine) => unmovedRanges(ranges, updates, byzantine).map(({ offset }) => offset);
  expect([0, 1, 2].map(offsetsFor)).toEqual([[3], [0, 3], [0, 3]]);
});

test('ranks, weighted means and the principal axis follow their definitions', () => {
  expect(lowestScores([5, 1, 5, 0], 3)).toEqual([0, 1, 3]);
  const [one, five] = vectors(1, 5);
  expect([
    ...averageBySamples([
      { delta: one, samples: 3 },
      { delta: five, samples: 1 },
    ]),
  ]).toEqual([2]);
  const distances = distanceRows(vectors([2, 0], [-2, 0], [0, 1], [0, -1], [6, 0]));
  const { variance, scores } = findPrincipalAxis(distances, Float64Array.of(3, 3, 1, 1, 0));
  expect([variance, ...scores.map((score) => score / scores[0])]).toEqual(near(3, 1, 1, 0, 0, 9));
});

test('DnC drops the outlier along the main axis, and also an update far from the median', () => {
  const filtering = { byzantine: 2, dncFilter: 0.5, dncCoordinates: 2, dncIterations: 1 };
  const reduce = (last) => [
    ...divideAndConquer(vectors([-1, 0], [0, 0], [1, 0], [900, 0], last), filtering, streamOf(seedKey(1, 0))),
  ];
  // The three nearest updates lie within 1 of the median, so the reach is 2.
  expect(reduce([0, 2])).toEqual(near(0, 0.5));
  expect(reduce([0, 2.1])).toEqual(near(0, 0));
  expect(droppedBy({ dncFilter: 0.58, byzantine: 50 })).toBe(29);
});

test('SMEA averages the n − f updates of least variance', () => {
  expect([...averageLeastVarying(vectors(0, 10, 11, 15, 40), 2)]).toEqual([12]);
  expect([...averageLeastVarying(vectors(40, 0, 10, 11, 15), 1)]).toEqual([9]);
  expect([countSubsets(10, 3), countSubsets(10, 0)]).toEqual([120, 1]);
});

test('CAF gives the weighted mean of its step of least variance, until a weight of 2f is gone', () => {
  const values = [0, 1, 2, 9];
  const addUp = (numbers) => numbers.reduce((sum, number) => sum + number);
  const steps = [];
  for (let weights = [1, 1, 1, 1]; addUp(weights) > 2;) {
    const average = (numbers) => addUp(numbers.map((number, at) => number * weights[at])) / addUp(weights);
    const mean = average(values);
    const squares = values.map((value) => (value - mean) ** 2);
    steps.push({ mean, variance: average(squares) });
    weights = weights.map((weight, at) => weight * (1 - squares[at] / Math.max(...squares)));
  }
  const [best] = steps.toSorted((a, b) => a.variance - b.variance);
  expect([...filterByCovariance(vectors(...values), 1)]).toEqual(near(best.mean));
});
