/** The windows of a soak, and the test for growth among them. */
import { expect, test } from 'vitest';
import { trendOf, windowOf, windowsOf } from '../../../src/run/soak/trend.ts';

const halfHourUs = 30 * 60e6;

test('the windows cut the last three quarters of a soak into eight, and each gives its median', () => {
  expect([7, 8, 10, 11, 29, 32].map((at) => windowOf(at, 32))).toEqual([-1, 0, 0, 1, 7, 7]);
  const points = Array.from({ length: 32 }, (_, at) => [at, at % 3 === 1 ? 1_000 : at]);
  expect(windowsOf(points, 32, 3)).toEqual([9, 12, 15, 18, 21, 24, 27, 30]);
  expect(windowsOf(points.slice(0, -1), 32, 3)).toBeUndefined();
});

test.each([
  [{ share: 0, amount: 8 }, halfHourUs, 'flat'],
  [{ share: 0, amount: 7.9 }, halfHourUs, 'grows'],
  [{ share: 0.5, amount: 1 }, halfHourUs, 'flat'],
  [{ share: 0.49, amount: 1 }, halfHourUs, 'grows'],
  [{ share: 0, amount: 1.6 }, halfHourUs - 1, 'flat'],
  [{ share: 0, amount: 1.5 }, halfHourUs - 1, 'grows'],
])(
  'a rise by 1 a window from 16, with the tolerance %j over %i µs, is judged as %s',
  (tolerance, durationUs, outcome) => {
    expect(trendOf([16, 17, 18, 19, 20, 21, 22, 23], tolerance, durationUs)).toMatchObject({ growth: 8, outcome });
  },
);

// Of the 28 pairs of windows, six may fall: 22 - 6 is the significant score of 16.
test.each([
  [[4, 3, 2, 1, 5, 6, 7, 8], 'grows'],
  [[4, 3, 2, 1, 6, 5, 7, 8], 'unclear'],
  [[1, 1, 1, 1, 1, 1, 1, 9], 'unclear'],
  [[8, 7, 6, 5, 4, 3, 2, 1], 'flat'],
])('the windows %j are judged as %s', (windows, outcome) => {
  expect(trendOf(windows, { share: 0, amount: 1 }, halfHourUs).outcome).toBe(outcome);
});
