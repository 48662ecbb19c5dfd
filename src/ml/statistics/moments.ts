/**
 * Means and deviations of any magnitude, from sums that sites can add.
 *
 * The sum of a column counts in units of 2^−1074, the smallest binary64, and that of its squares in units of 2^−2148.
 * Whole numbers add and subtract exactly, so a large mean does not cancel a small deviation.
 */
import type { Tally } from './tallies.ts';

const unitExponent = -1_074;

/** A site rounds its sums to this many bits below its deviation. Further bits would tell more of single values. */
const keptBits = 44;

const bits = new DataView(new ArrayBuffer(8));

/** A finite number in units of 2^−1074. */
function unitsOf(value: number): bigint {
  bits.setFloat64(0, Math.abs(value));
  const word = bits.getBigUint64(0);
  const exponent = word >> 52n;
  const fraction = BigInt.asUintN(52, word);
  const units = exponent === 0n ? fraction : (fraction + (1n << 52n)) << (exponent - 1n);
  return value < 0 ? -units : units;
}

const bitLength = (whole: bigint): number => (whole < 0n ? -whole : whole).toString(2).length;

const shiftLeft = (whole: bigint, exponent: number): bigint => whole << BigInt(exponent);

/** value · 2^exponent, also where that power is no binary64. */
function timesPowerOfTwo(value: number, exponent: number): number {
  const step = Math.max(-1_000, Math.min(1_000, exponent));
  const power = Number(shiftLeft(1n, Math.abs(step)));
  const next = step < 0 ? value / power : value * power;
  return step === exponent ? next : timesPowerOfTwo(next, exponent - step);
}

const exponentOf = (value: number): number => bitLength(unitsOf(value)) - 1 + unitExponent;

/** The largest power of two up to a finite number; 2^−1074 for 0. */
export const powerOfTwoBelow = (value: number): number => timesPowerOfTwo(1, exponentOf(value));

function roundOffBits(whole: bigint, droppedBits: number): bigint {
  if (droppedBits <= 0) return whole;
  return shiftLeft(shiftLeft(whole + shiftLeft(1n, droppedBits - 1), -droppedBits), droppedBits);
}

export type Moments = Pick<Tally, 'count' | 'sum' | 'squares'>;

/** The values are finite, and there is at least one. */
export function momentsOf(values: Float64Array): Moments {
  const count = BigInt(values.length);

  // Squares of the values themselves could overflow.
  const exponent = exponentOf(values.reduce((largest, value) => Math.max(largest, Math.abs(value)), 0));
  const power = timesPowerOfTwo(1, exponent);
  const first = values[0]! / power;
  const centre = first + values.reduce((sum, value) => sum + (value / power - first), 0) / values.length;

  let distances = 0;
  let squaredDistances = 0;
  for (const value of values) {
    const distance = value / power - centre;
    distances += distance;
    squaredDistances += distance * distance;
  }
  const scatter = Math.max(0, squaredDistances - (distances * distances) / values.length);

  const deviationBits = bitLength(shiftLeft(unitsOf(Math.sqrt(scatter / values.length)), exponent));
  const sum = roundOffBits(shiftLeft(count * unitsOf(centre) + unitsOf(distances), exponent), deviationBits - keptBits);
  const squares = shiftLeft(unitsOf(scatter), 2 * exponent - unitExponent) + (sum * sum) / count;
  return { count, sum, squares: roundOffBits(squares, 2 * deviationBits - keptBits) };
}

/** The quotient as fraction · 2^exponent, with an even exponent. */
function quotientOf(dividend: bigint, divisor: bigint): { fraction: number; exponent: number } {
  const exponent = 2 * Math.floor((bitLength(dividend) - bitLength(divisor)) / 2) - 128;
  return { fraction: Number(shiftLeft(dividend, -exponent) / divisor), exponent };
}

const finite = (value: number): number => Math.max(-Number.MAX_VALUE, Math.min(Number.MAX_VALUE, value));

/** Computes the mean from exact moments. Returns null if there are no values. */
export function meanOf({ count, sum }: Moments): number | null {
  if (count < 1n) return null;
  const { fraction, exponent } = quotientOf(sum, count);
  return finite(timesPowerOfTwo(fraction, exponent + unitExponent));
}

/**
 * Computes the standard deviation with the divisor count − 1, as pandas does. Returns null for fewer than two values.
 */
export function deviationOf({ count, sum, squares }: Moments): number | null {
  if (count < 2n) return null;
  const scatter = count * squares - sum * sum;
  if (scatter <= 0n) return 0;

  const { fraction, exponent } = quotientOf(scatter, count * (count - 1n));
  return finite(timesPowerOfTwo(Math.sqrt(fraction), exponent / 2 + unitExponent));
}
