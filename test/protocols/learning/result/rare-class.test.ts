/** The figures of a rare class, from counts that can be followed by hand. */
import { expect, test } from 'vitest';
import { scoreOfLogOdds } from '../../../../src/ml/training/score-groups.ts';
import {
  computePrecision,
  computeTrivialLoss,
  hasRareOutcome,
  measureRareClass,
} from '../../../../src/protocols/learning/result/rare-outcome.ts';

const makeGroups = (...pairs) => pairs.map(([logOdds, rows]) => [scoreOfLogOdds(logOdds), rows, 0]);
const measure = (negatives, positives) => measureRareClass({ negatives, positives }, String);

test('an outcome is rare only if the common class has more than four fifths of the rows', () => {
  expect([0.8, 0.81].map((accuracy) => hasRareOutcome({ trivial: { accuracy } }))).toEqual([false, true]);
  const shareOf = (rare) => measure(makeGroups([0, 100 - rare]), makeGroups([0, rare]))?.share;
  expect([0, 19, 20].map(shareOf)).toEqual([undefined, 0.19, undefined]);
});

test('rows are flagged from the share of the rare class on, whichever class that is', () => {
  // A share of a tenth has the log-odds −2.2.
  const figures = { share: 0.1, precision: 6 / 24, recall: 0.6 };
  expect(measure(makeGroups([-3, 72], [-2, 18]), makeGroups([-3, 4], [-1, 6]))).toEqual({ class: '1', ...figures });
  expect(measure(makeGroups([1, 6], [3, 4]), makeGroups([2, 18], [3, 72]))).toEqual({ class: '0', ...figures });
  expect(measure(makeGroups([-3, 90]), makeGroups([-3, 10]))).toEqual({ class: '1', share: 0.1, recall: 0 });
});

test('precision counts the misses of the other class, and needs two classes and a prediction', () => {
  const counts = { rows: [90, 10], correct: [80, 6] };
  expect([0, 1].map((label) => computePrecision(counts, label))).toEqual([80 / 84, 6 / 16]);
  expect(computePrecision({ rows: [90, 10], correct: [90, 0] }, 1)).toBeUndefined();
  expect(computePrecision({ rows: [9, 9, 9], correct: [5, 5, 5] }, 1)).toBeUndefined();
});

test('the trivial loss is the entropy of the classes that have rows', () => {
  expect(computeTrivialLoss([2, 0, 1, 1])).toBeCloseTo(1.5 * Math.LN2, 12);
});
