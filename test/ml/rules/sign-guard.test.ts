/** The two filters of SignGuard, on updates whose ten coordinates are all equal. */
import { expect, it } from 'vitest';
import { signGuard } from '../../../src/ml/rules/sign-guard.ts';

// The median length is that of 10, and a longer update is clipped to it.
it.each([
  ['leaves out an update below a tenth of the median length', [0.9, 4, 10, 10, 10], 34 / 4],
  ['keeps an update above a tenth of the median length', [1.1, 4, 10, 10, 10], 35.1 / 5],
  ['clips an update below three times the median length', [2, 4, 10, 10, 29], 36 / 5],
  ['leaves out an update above three times the median length', [2, 4, 10, 10, 31], 26 / 4],
  ['leaves out the minority that has other signs', [-10, -10, 4, 10, 10], 24 / 3],
  ['leaves out a positive minority too', [10, 10, -4, -10, -10], -24 / 3],
])('%s', (_, values, mean) => {
  const updates = values.map((value) => new Float32Array(10).fill(value));
  expect(signGuard(updates, () => 0.999)[0]).toBeCloseTo(mean, 5);
});
