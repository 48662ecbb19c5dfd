/**
 * Checked unsigned integers for state that nodes agree on: no fractions, no rounding, no silent overflow.
 *
 * A value has one form, so equal integers have equal canonical bytes: a number up to 2^53 − 1, and beyond that 32
 * big-endian bytes. An operation whose result is negative or has more than 256 bits gives undefined.
 */
import { assert } from '../assert.ts';
import { fromHex, toHex } from '../encoding/bytes.ts';

export type Unsigned = number | Uint8Array;

const wideBytes = 32;
const wideMax = (1n << 256n) - 1n;
const safeMax = BigInt(Number.MAX_SAFE_INTEGER);

const bigIntOfBytes = (bytes: Uint8Array): bigint => BigInt(`0x${toHex(bytes)}`);

export function isUnsigned(value: unknown): value is Unsigned {
  if (typeof value === 'number') return Number.isSafeInteger(value) && value >= 0;
  return value instanceof Uint8Array && value.length === wideBytes && bigIntOfBytes(value) > safeMax;
}

export function toBigInt(value: Unsigned): bigint {
  assert(isUnsigned(value), 'an unsigned integer expected: check values from outside with isUnsigned');
  return typeof value === 'number' ? BigInt(value) : bigIntOfBytes(value);
}

/** Undefined if the value is negative, or too large for an `Unsigned`. */
export function fromBigInt(value: bigint): Unsigned | undefined {
  if (value < 0n || value > wideMax) return undefined;
  return value <= safeMax ? Number(value) : fromHex(value.toString(16).padStart(wideBytes * 2, '0'));
}

/** Undefined on overflow. */
export const checkedAdd = (a: Unsigned, b: Unsigned): Unsigned | undefined => fromBigInt(toBigInt(a) + toBigInt(b));

/** Undefined if the result would be negative. */
export const checkedSubtract = (a: Unsigned, b: Unsigned): Unsigned | undefined =>
  fromBigInt(toBigInt(a) - toBigInt(b));

/** ⌊value × numerator / denominator⌋, which replaces fractions. Only the result has to fit. */
export function checkedScale(value: Unsigned, numerator: Unsigned, denominator: Unsigned = 1): Unsigned | undefined {
  return denominator === 0 ? undefined : fromBigInt((toBigInt(value) * toBigInt(numerator)) / toBigInt(denominator));
}

/** −1, 0 or 1. */
export const compareUnsigned = (a: Unsigned, b: Unsigned): number => Math.sign(Number(toBigInt(a) - toBigInt(b)));
