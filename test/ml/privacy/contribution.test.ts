/** The clipping, the noise and the decoding of a worker's contribution, against values from the papers' formulas. */
import { expect, test } from 'vitest';
import { mergedSamplesMax, scale } from '../../../src/ml/merging/merge.ts';
import { countShareOf, nextClip } from '../../../src/ml/privacy/adaptive-clipping.ts';
import {
  decodeClipped,
  decodeWeighted,
  encodeClipped,
  isWeightedTotal,
  noiseDeviation,
} from '../../../src/ml/privacy/contribution.ts';

const sensitivity = 2 ** 24;
const encode = (values, clipping) => [...encodeClipped(Float32Array.from(values), clipping)];

test('an update counts in fractions of the clipping norm, and is rounded towards zero', () => {
  // 2^24 / 10 is 1,677,721.6.
  expect(encode([1, -1], { clip: 10 }).slice(0, 2)).toEqual([1_677_721, -1_677_721]);
});

test.each([
  [undefined, 1],
  [0.6, 0.8],
])('with a count share of %s, a long update is scaled to %s of the sensitivity', (countShare, share) => {
  const contribution = encode([30, -40], { clip: 2, countShare });
  expect(contribution[0] / sensitivity).toBeCloseTo(0.6 * share, 6);
  expect(contribution[1] / sensitivity).toBeCloseTo(-0.8 * share, 6);
  expect(Math.hypot(...contribution)).toBeLessThanOrEqual(sensitivity);
});

test('an update of exactly the clipping norm counts as not clipped', () => {
  const votes = [5, 4.999].map((clip) => encode([3, 4], { clip, countShare: 0.25 }).at(-1));
  expect(votes).toEqual([sensitivity / 4, -sensitivity / 4]);
});

test.each([NaN, Infinity])('an update with one coordinate of %s is refused', (value) => {
  expect(() => encode([1, value], { clip: 1 })).toThrow('not finite');
});

test('a total is divided by the expected number of updates, and not by the actual one', () => {
  const clipping = { clip: 2, countShare: 0.25 };
  const parts = [1, 0.5, 8].map((value) => encode([value], clipping));
  const total = Float64Array.from([0, 1], (at) => parts.reduce((sum, part) => sum + part[at], 0));
  const { sum, unclipped } = decodeClipped(total, clipping, 4);
  expect([sum.sums.length, sum.samples]).toEqual([1, 1]);
  expect(sum.sums[0] / scale).toBeCloseTo((1 + 0.5 + 2) / 4, 5);
  expect(unclipped).toBe(0.5 + (0.5 + 0.5 - 0.5) / 4);
  expect(decodeClipped(total, { clip: 2 }, 4).unclipped).toBeNull();
});

test.each([
  [1, 1],
  [1.1, 3],
  [0.7, 10],
])('for a multiplier of %s, %s honest workers add the least whole noise that reaches it', (multiplier, honest) => {
  const deviation = noiseDeviation(multiplier, honest);
  expect(deviation * Math.sqrt(honest)).toBeGreaterThanOrEqual(multiplier * sensitivity);
  expect((deviation - 1) * Math.sqrt(honest)).toBeLessThan(multiplier * sensitivity);
});

test('a weighted total needs a number of samples that honest workers can have', () => {
  const counts = [0, 1, mergedSamplesMax - 1, mergedSamplesMax];
  expect(counts.map((samples) => isWeightedTotal(Float64Array.of(0, samples)))).toEqual([false, true, true, false]);
  expect(isWeightedTotal(Float64Array.of(0, mergedSamplesMax), 2)).toBe(true);
  expect(decodeWeighted(Float64Array.of(7, -8, 3), 2)).toEqual({
    sums: Float64Array.of(7, -8),
    samples: 3,
    samplesUnit: 2,
  });
  expect(() => decodeWeighted(Float64Array.of(2 ** 52, 1))).toThrow('no sum of updates');
});

test('the noise of the count is a twentieth of the updates, but at least the noise multiplier', () => {
  expect([countShareOf(1, 100), countShareOf(2, 10), countShareOf(1, 100, 2)]).toEqual([0.1, 0.5, 0.25]);
});

test.each([
  [0.7, 0],
  [1, -0.06],
  [0, 0.14],
  [1.5, -0.16],
  [9, -0.2],
  [-9, 0.2],
])('with %s of the updates unclipped, the clipping norm changes by the factor exp(%s)', (unclipped, exponent) => {
  expect(nextClip(3, unclipped, { quantile: 0.7, rate: 0.2 })).toBeCloseTo(3 * Math.exp(exponent), 12);
});

test('the clipping norm stays within its range', () => {
  const adaptation = { quantile: 0.5, rate: 1 };
  expect([nextClip(1e-9, 1, adaptation), nextClip(1e6, 0, adaptation)]).toEqual([1e-9, 1e6]);
});
