/** Noised scores are near the exact ones, state their noise, and hide a person with many rows. */
import { expect, test } from 'vitest';
import { primitivesPure } from '../../../../src/crypto/primitives-pure.ts';
import { estimateScores, scorePrivately } from '../../../../src/protocols/learning/learner/noised-scores.ts';
import { expandSeed } from '../../../../src/protocols/learning/private-training/entropy.ts';

const openPolicy = { personsMin: 1, groupMin: 1 };

const empty = { channels: 1, height: 1, width: 1, values: new Float32Array() };
const protection = (seed: number, charge = { samplingRate: 0.2, noiseMultiplier: 3, steps: 50 }) => ({
  charge,
  policy: openPolicy,
  entropy: expandSeed(primitivesPure, new Uint8Array(32).fill(seed)),
});

/** The model always predicts class 0. */
function scoreLabels(persons: readonly number[][], under: Parameters<typeof scorePrivately>[2]) {
  const labels = Uint8Array.from(persons.flat());
  const rowsOfPersons = persons.map(({ length }) => length);
  const data = { ...empty, labels, classes: 2 };
  return scorePrivately({ data, rowsOfPersons }, new Float32Array(2 * labels.length), under);
}

const persons = Array.from({ length: 200 }, (_, place) => (place < 60 ? [0] : [1, 1, 1]));

test('the accuracy is the mean over persons, and scatters as its margin says', () => {
  const all = Array.from({ length: 60 }, (_, seed) =>
    estimateScores([scoreLabels(persons, protection(seed))], ['a', 'b'])!,
  );
  const errors = all.map(({ scores }) => scores.accuracy! - 0.3);
  expect(Math.hypot(...errors) / Math.sqrt(all.length) / all[0]!.margin).toBeCloseTo(0.5, 0.6);
  expect(all[0]!.scores.trivial).toMatchObject({ class: 'b', accuracy: expect.closeTo(0.7, 0.7) });
});

test.each([
  ['a common class', 2, (place: number) => Number(place % 10 < 7), 0.7],
  ['ten equal classes', 10, (place: number) => place % 10, 0.1],
])('the trivial score of %s has a margin of its own, which holds', (_title, classes, labelOf, exact) => {
  const labels = Uint8Array.from({ length: 200 }, (_, place) => labelOf(place));
  const rows = { data: { ...empty, labels, classes }, rowsOfPersons: Array(200).fill(1) };
  const charge = { samplingRate: 1, noiseMultiplier: 3, steps: 1 };
  const names = [...'abcdefghij'];
  const all = Array.from({ length: 200 }, (_, seed) => {
    const noised = scorePrivately(rows, new Float32Array(200 * classes), protection(seed, charge));
    return estimateScores([noised], names)!.scores;
  });
  const coverageOf = (margin: number): number =>
    all.filter(({ trivial }) => Math.abs(trivial!.accuracy - exact) <= margin).length / all.length;
  expect(coverageOf(all[0]!.trivial!.margin!)).toBeGreaterThan(0.92);
  expect(coverageOf(all[0]!.accuracyMargin!)).toBeLessThan(0.7);
});

test('persons without a usable row do not bias the accuracy, and only a noised count tells of them', () => {
  const withUnscored = [...Array.from({ length: 100 }, (): number[] => []), ...persons];
  const charge = { samplingRate: 1, noiseMultiplier: 3, steps: 1 };
  const all = Array.from({ length: 60 }, (_, seed) =>
    estimateScores([scoreLabels(withUnscored, { ...protection(seed, charge), countsUnscored: true })], ['a', 'b'])!,
  );
  const covered = all.filter(({ scores, margin }) => Math.abs(scores.accuracy! - 0.3) <= margin);
  expect(covered.length).toBeGreaterThanOrEqual(55);
  expect(new Set(all.map(({ scores }) => scores.samples)).size).toBeGreaterThan(5);
});

test('one person with 50 rows moves the sums by at most the clip, which the noise is scaled to', () => {
  const charge = { samplingRate: 1, noiseMultiplier: 4, steps: 1 };
  const sumsOf = (seed: number, label: number) => scoreLabels([Array(50).fill(label)], protection(seed, charge)).sums;
  expect(sumsOf(1, 0).map((sum, at) => sum - sumsOf(1, 1)[at]!)).toEqual(
    [2, 0.75, -0.75].map((x) => expect.closeTo(x)),
  );
  const noise = Array.from({ length: 200 }, (_, seed) => sumsOf(seed, 0)[2]!);
  expect(Math.hypot(...noise) / Math.sqrt(noise.length)).toBeCloseTo(4 * 1.25, 0);
});

test('the scores do not show how many rows a person has', () => {
  const scoreWith = (rows: number) => scoreLabels([...persons, Array(rows).fill(1)], protection(1));
  expect(scoreWith(16)).toEqual(scoreWith(1));
  expect(estimateScores([scoreWith(16)], [])!.scores).toMatchObject({ samples: 201, unit: 'person' });
});

test('a policy without the metric trivial keeps the classes and the targets', () => {
  const policy = { ...openPolicy, metrics: ['accuracy'] };
  expect(scoreLabels(persons, { ...protection(1), policy }).sums).toHaveLength(1);
  const data = { ...empty, targets: Float32Array.of(3), labels: new Uint8Array(1), classes: 1 };
  const scores = scorePrivately({ data, rowsOfPersons: [1] }, data.targets, { ...protection(1), policy });
  expect([scores.sums.length, estimateScores([scores], [])]).toEqual([1, undefined]);
});

test.each([
  [2_000, 0.5, expect.closeTo(0.75, 1)],
  [2_000, Number.NaN, undefined],
  [4, 0.5, undefined],
])('R² of %i persons whose outputs are %f times the target', (length, factor, wanted) => {
  const targets = Float32Array.from({ length }, (_, row) => 2 * (row % 2) - 1);
  const data = { ...empty, targets, labels: new Uint8Array(length), classes: 1 };
  const outputs = targets.map((target) => factor * target);
  const scores = scorePrivately({ data, rowsOfPersons: Array(length).fill(1) }, outputs, protection(1));
  expect(estimateScores([scores], [])?.scores.accuracy).toEqual(wanted);
});
