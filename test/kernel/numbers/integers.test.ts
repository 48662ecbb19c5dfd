import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  checkedAdd,
  checkedScale,
  checkedSubtract,
  compareUnsigned,
  fromBigInt,
  isUnsigned,
  toBigInt,
} from '../../../src/kernel/numbers/integers.ts';

const top = 2n ** 256n - 1n;
const integers = fc.oneof(
  fc.bigInt(0n, 3n),
  fc.bigInt(2n ** 53n - 3n, 2n ** 53n + 3n),
  fc.bigInt(0n, top),
  fc.bigInt(top - 3n, top),
);
const read = (value: number | Uint8Array | undefined) => (value === undefined ? 'refused' : toBigInt(value));
const exact = (value: bigint) => (value < 0n || value > top ? 'refused' : value);

test('a result is exact or refused', async () => {
  await fc.assert(
    fc.property(integers, integers, integers, (a, b, c) => {
      const [x, y, z] = [fromBigInt(a)!, fromBigInt(b)!, fromBigInt(c)!];
      expect(read(checkedAdd(x, y))).toBe(exact(a + b));
      expect(read(checkedSubtract(x, y))).toBe(exact(a - b));
      expect(read(checkedScale(x, y))).toBe(exact(a * b));
      expect(read(checkedScale(x, y, z))).toBe(c === 0n ? 'refused' : exact((a * b) / c));
      expect(compareUnsigned(x, y)).toBe(Number(a > b) - Number(a < b));
    }),
  );
});

test('the form changes at 2^53, to big-endian bytes', () => {
  const wide = checkedAdd(Number.MAX_SAFE_INTEGER, 1);
  expect(wide).toEqual(new Uint8Array(32).with(25, 0x20));
  expect(checkedSubtract(wide!, 1)).toBe(Number.MAX_SAFE_INTEGER);
});

test('other values, and the wide form of a small one, are refused', () => {
  for (const value of [
    -1,
    0.5,
    2 ** 53,
    Number.NaN,
    '1',
    null,
    new Uint8Array(32).with(31, 1),
    new Uint8Array(31).fill(1),
  ]) {
    expect(isUnsigned(value)).toBe(false);
    expect(() => checkedAdd(value as number, 1)).toThrow('unsigned integer');
  }
});
