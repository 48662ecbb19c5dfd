/** The arithmetic of keys that OpenSSL would make from its own generator. None of it takes constant time. */
import { checkPrimeSync } from 'node:crypto';

/** Returns `count` random bytes. */
export type Draw = (count: number) => Uint8Array;

export const numberOf = (bytes: Uint8Array): bigint => BigInt(`0x0${Buffer.from(bytes).toString('hex')}`);

export const bitsOf = (number: bigint): number => number.toString(2).length;

/** Big-endian, with zeros in front. */
export function bytesOf(number: bigint, length: number = Math.ceil(bitsOf(number) / 8)): Buffer {
  return Buffer.from(number.toString(16).padStart(2 * length, '0'), 'hex');
}

/** The inverse of a number that has no divisor in common with the modulus. */
export function inverse(number: bigint, modulus: bigint): bigint {
  let rest = modulus;
  let nextRest = number % modulus;
  let factor = 0n;
  let nextFactor = 1n;
  while (nextRest !== 0n) {
    const quotient = rest / nextRest;
    [rest, nextRest] = [nextRest, rest - quotient * nextRest];
    [factor, nextFactor] = [nextFactor, factor - quotient * nextFactor];
  }
  return (factor + modulus) % modulus;
}

/** From 1 to below the limit. */
export function drawBelow(draw: Draw, limit: bigint): bigint {
  return (numberOf(draw(Math.ceil(bitsOf(limit) / 8) + 8)) % (limit - 1n)) + 1n;
}

export interface PrimeWish {
  readonly bits: number;
  readonly isSafe?: boolean;
  /** The prime leaves the remainder when it is divided by the divisor. */
  readonly divisor?: bigint | undefined;
  readonly remainder?: bigint | undefined;
}

const candidatesPerBitMax = 20_000;

/** Undefined if there seems to be none. Without a divisor, the two highest bits are set, as in OpenSSL. */
export function drawPrime(draw: Draw, { bits, isSafe = false, divisor, remainder }: PrimeWish): bigint | undefined {
  const highBits = divisor === undefined ? 3n << BigInt(bits - 2) : 1n << BigInt(bits - 1);
  const rest = (divisor === undefined ? undefined : remainder) ?? (isSafe ? 3n : 1n);
  for (let tried = 0; tried < candidatesPerBitMax * bits; tried += 1) {
    const drawn = BigInt.asUintN(bits, numberOf(draw(Math.ceil(bits / 8)))) | highBits;
    const candidate = drawn - (drawn % (divisor ?? (isSafe ? 4n : 2n))) + rest;
    if (bitsOf(candidate) !== bits || !checkPrimeSync(candidate)) continue;
    if (!isSafe || checkPrimeSync(candidate >> 1n)) return candidate;
  }
  return undefined;
}
