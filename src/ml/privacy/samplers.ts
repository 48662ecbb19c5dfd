/**
 * Samplers for differential privacy. They use integer arithmetic only, because the gaps between floating-point numbers can reveal the
 * value under the noise (Mironov, CCS 2012). Their running time depends on what they draw.
 */
import { assert } from '../../kernel/assert.ts';

/** Gives fresh secret random bytes on each call. */
export type Entropy = (bytes: number) => Uint8Array;

/** 2^40. Samples and intermediate values then stay below 2^53. */
export const deviationMax = 1_099_511_627_776;

const digitsPerBound = 32;

/** Base-256 digits of the cumulative distribution of k ≥ 0 with weights e^(−k²/2). What lies beyond k = 19 weighs less than 2^−256. */
function cumulativeDigits(): readonly Uint8Array[] {
  const one = 1n << 384n;
  let ratio = 0n; // e^(−1/2), by its series
  for (let term = one, index = 1n; term !== 0n; term /= -2n * index, index += 1n) ratio += term;
  const sums: bigint[] = [];
  let total = 0n;
  for (let k = 0, weight = one; k < 20; k += 1) {
    total += weight;
    sums.push(total);
    for (let power = 0; power <= 2 * k; power += 1) weight = (weight * ratio) / one;
  }
  const digit = (sum: bigint, place: number): number => Number(((sum << BigInt(8 * place + 8)) / total) & 255n);
  return sums.slice(0, -1).map((sum) => Uint8Array.from({ length: digitsPerBound }, (_, place) => digit(sum, place)));
}

let bounds: readonly Uint8Array[] | undefined;

/** Compares uniform numbers with probabilities digit by digit, so most decisions take one byte. */
class SecretDraws {
  readonly #entropy: Entropy;
  readonly #chunkBytes: number;
  readonly #digits = new Uint8Array(digitsPerBound);
  #bytes: Uint8Array = new Uint8Array(0);
  #next = 0;

  constructor(entropy: Entropy, expectedBytes: number) {
    this.#entropy = entropy;
    this.#chunkBytes = Math.min(16_384, expectedBytes + 32);
  }

  byte(): number {
    if (this.#next === this.#bytes.length) this.#refill();
    this.#next += 1;
    return this.#bytes[this.#next - 1]!;
  }

  #refill(): void {
    this.#bytes = this.#entropy(this.#chunkBytes);
    assert(this.#bytes.length === this.#chunkBytes, 'the source of entropy gave a wrong number of bytes');
    this.#next = 0;
  }

  /** True with probability numerator / denominator, for integers below 2^45, or for any fraction over 1. */
  chance(numerator: number, denominator: number): boolean {
    let rest = numerator;
    while (rest > 0 && rest < denominator) rest = rest * 256 - this.byte() * denominator;
    return rest > 0;
  }

  /** True with probability e^(−x), or e^(−x²/2), for x = numerator / denominator ≤ 1 (Canonne, Kamath and Steinke 2020, algorithm 1). */
  decay(numerator: number, denominator: number, isSquared: boolean): boolean {
    for (let count = 1; ; count += 1) {
      const goesOn = this.chance(numerator, isSquared ? 2 * denominator : denominator)
        && (!isSquared || this.chance(numerator, denominator)) && this.chance(1, count);
      if (!goesOn) return count % 2 === 1;
    }
  }

  /** Uniform in [0, limit), where limit ≤ 2^bits. */
  below(limit: number, bits: number): number {
    for (;;) {
      let value = this.byte() >> (-bits & 7);
      for (let left = bits - 8; left > 0; left -= 8) value = value * 256 + this.byte();
      if (value < limit) return value;
    }
  }

  /** The index of the first of the ascending bounds that exceeds a uniform number. */
  rank(ascending: readonly Uint8Array[]): number {
    const digits = this.#digits;
    let known = 0;
    for (let index = 0; index < ascending.length; index += 1) {
      const bound = ascending[index]!;
      for (let place = 0; place < digitsPerBound; place += 1) {
        if (place === known) {
          digits[place] = this.byte();
          known += 1;
        }
        if (digits[place]! < bound[place]!) return index;
        if (digits[place]! > bound[place]!) break;
      }
    }
    return ascending.length;
  }
}

/**
 * Adds to each element an integer i, drawn with a probability proportional to e^(−i²/2σ²), within a statistical distance of 2^−250.
 * This is algorithm D of Karney (ACM TOMS 2016), with a table for its first two steps: |i| = kσ + j is accepted with probability
 * e^(−kx − x²/2), where x = j/σ. Always |i| < 20σ.
 */
export function addDiscreteGaussian(target: Float64Array, deviation: number, entropy: Entropy): void {
  const isValid = Number.isInteger(deviation) && deviation >= 1 && deviation <= deviationMax;
  assert(isValid, `the deviation of integer noise must be a whole number from 1 to 2^40, and is ${deviation}`);
  const table = (bounds ??= cumulativeDigits());
  const draws = new SecretDraws(entropy, 16 * target.length);
  const bits = (deviation - 1).toString(2).length;
  for (let index = 0; index < target.length;) {
    const k = draws.rank(table);
    const j = draws.below(deviation, bits);
    let passed = 0;
    while (passed < k && draws.decay(j, deviation, false)) passed += 1;
    if (passed < k || !draws.decay(j, deviation, true)) continue;
    const sign = (draws.byte() & 2) - 1;
    const magnitude = k * deviation + j;
    // Zero would otherwise count once for each sign.
    if (magnitude === 0 && sign < 0) continue;
    target[index]! += sign * magnitude;
    index += 1;
  }
}

/** The indices below `count`, ascending, each taken independently with exactly the probability `rate`. */
export function poissonSample(count: number, rate: number, entropy: Entropy): number[] {
  assert(rate >= 0 && rate <= 1, `a sampling rate must be from 0 to 1, and is ${rate}`);
  const draws = new SecretDraws(entropy, count);
  const taken: number[] = [];
  for (let index = 0; index < count; index += 1) if (draws.chance(rate, 1)) taken.push(index);
  return taken;
}
