/** The sums in strips equal plain loops, also where a vector ends within a strip or within four numbers. */
import { expect, test } from 'vitest';
import { addQuotients, sumRounded, sumScaled } from '../../../src/ml/merging/merging-workspace.ts';

const makeVector = (length, period) => new Float32Array(length).map((_, at) => (at % period) - 3);
const findDifference = (vector, expectedAt) => vector.findIndex((value, at) => value !== expectedAt(at));

test.each([257, 8_192, 8_195])('vectors of %d numbers are summed in every coordinate', (length) => {
  const [a, b] = [makeVector(length, 7), makeVector(length, 11)];
  const floats = new Float32Array(length);
  const doubles = new Float64Array(length);
  sumScaled(floats, [
    [2, a],
    [-0.5, b],
  ]);
  expect(findDifference(floats, (at) => 2 * a[at] - b[at] / 2)).toBe(-1);
  const terms = [
    { delta: a, factor: 1 / 3, weight: 5 },
    { delta: b, factor: 2, weight: 3 },
  ];
  expect(sumRounded(doubles, terms, 64)).toBe(true);
  expect(findDifference(doubles, (at) => 5 * Math.round(a[at] / 3) + 6 * b[at])).toBe(-1);
  addQuotients(floats, a, doubles, 4);
  expect(findDifference(floats, (at) => a[at] + doubles[at] / 4)).toBe(-1);
});

test.each([0, 258, 8_194])('a coordinate beyond the limit at %d spoils its own sum, and not the next', (place) => {
  const makeTerm = (length) => ({ delta: makeVector(length, 7), factor: 1, weight: 1 });
  const terms = [makeTerm(8_195), makeTerm(8_195)];
  terms[0].delta[place] = 100;
  expect(sumRounded(new Float64Array(8_195), terms, 64)).toBe(false);
  sumScaled(new Float32Array(260), [[1, new Float32Array(260).fill(100)]]);
  expect(sumRounded(new Float64Array(257), [makeTerm(257)], 64)).toBe(true);
});
