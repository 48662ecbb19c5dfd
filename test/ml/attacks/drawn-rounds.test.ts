/** The synthetic honest updates on which the worst case of a rule is searched. */
import { expect, test } from 'vitest';
import { drawRounds } from '../../../src/ml/attacks/worst-case/drawn-rounds.ts';

const draw = (shape, others = {}) =>
  drawRounds({ shape, workers: 11, attackers: 2, rounds: 2, tightness: 1, ...others });
const measureDistance = (a, b) => Math.hypot(...a.delta.map((value, at) => value - b.delta[at]));

test.each([
  ['camps', [0, 2]],
  ['halves', [0, 2, 4, 6]],
])('in %s, the workers %j stand apart from the others', (shape, minority) => {
  const [updates] = draw(shape);
  expect([...updates.keys()].filter((place) => measureDistance(updates[place], updates[1]) > 0.002)).toEqual(minority);
});

test('tightness multiplies the distances between updates, and each round has its own noise', () => {
  const [[first, second], [tight]] = [draw('cloud'), draw('cloud', { tightness: 0.25 })];
  expect(measureDistance(tight[0], tight[1]) / measureDistance(first[0], first[1])).toBeCloseTo(0.25, 4);
  expect(measureDistance(first[0], second[0])).toBeGreaterThan(0);
  expect(draw('cloud')).toEqual([first, second]);
});

test('only uneven workers differ in their rows, and only wide updates have many coordinates', () => {
  const [uneven, cloud, wide] = ['uneven', 'cloud', 'wide'].map((shape) => draw(shape)[0]);
  expect([uneven, cloud].map((updates) => new Set(updates.map(({ samples }) => samples)).size > 1)).toEqual([
    true,
    false,
  ]);
  expect([cloud[0].delta.length, wide[0].delta.length]).toEqual([8, 256]);
});
