import { expect, test } from 'vitest';
import { nextBaseFee } from '../../../../src/protocols/market/pricing/base-fee.ts';

const target = 10_000_000;

test.each([
  [10_000_000, 1_000_000_000n],
  [9_000_000, 987_500_000n],
  [11_000_000, 1_012_500_000n],
  [20_000_000, 1_125_000_000n],
  [0, 875_000_000n],
])('the vector of go-ethereum for %d used', (used, next) => {
  expect(nextBaseFee(1_000_000_000n, used, target)).toBe(next);
});

test('a small fee rises by at least 1, and does not fall below 7', () => {
  expect(nextBaseFee(7n, target + 1, target)).toBe(8n);
  expect(nextBaseFee(7n, 0, target)).toBe(7n);
  expect(nextBaseFee(0n, target + 1, target)).toBe(1n);
});

test('ten full blocks compound with their rounding', () => {
  let fee = 1_000_000_000n;
  for (let block = 0; block < 10; block += 1) fee = nextBaseFee(fee, 2 * target, target);
  expect(fee).toBe(3_247_321_023n);
});
