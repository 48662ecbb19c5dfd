/**
 * Samplers for differential privacy. They use integer arithmetic only, because the gaps between floating-point numbers
 * can reveal the value under the noise (Mironov, CCS 2012). Their running time depends on what they draw.
 */
import { assert } from '../../kernel/assert.ts';

/** Gives fresh secret random bytes on each call. */
export type Entropy = (bytes: number) => Uint8Array;

/** 2^40. Samples and intermediate values then stay below 2^53. */
export const deviationMax = 1_099_511_627_776;

/** The magnitudes below about 20σ, in strips of equal width. Those beyond weigh less than 2^−256. */
interface Strips {
  /** 2^bits; at most σ/32, unless it is 1. */
  readonly width: number;
  readonly bits: number;
  /** The cumulative distribution of the strips, each weighted by its first magnitude, in units of 2^−256. */
  readonly bounds: readonly bigint[];
  /** `bounds` in units of 2^−24, rounded down. */
  readonly heads: Int32Array;
  /** By the first 10 bits of a uniform number: the strip at which the search begins. */
  readonly guide: Uint16Array;
}

function makeStrips(deviation: number): Strips {
  const bits = Math.max(0, deviation.toString(2).length - 6);
  const width = 1n << BigInt(bits);
  const sigma = BigInt(deviation);
  const one = 1n << 384n;
  let ratio = 0n; // e^(−width²/2σ²), by its series; strip k weighs ratio^(k²)
  for (let term = one, index = 1n; term !== 0n; index += 1n) {
    ratio += term;
    term = (term * width * width) / (-2n * sigma * sigma * index);
  }
  const sums: bigint[] = [];
  let total = 0n;
  for (let end = width, weight = one, factor = ratio; end <= 20n * sigma; end += width) {
    total += weight;
    sums.push(total);
    weight = (weight * factor) >> 384n;
    factor = (factor * ratio * ratio) >> 768n;
  }
  const bounds = sums.map((sum) => (sum << 256n) / total);
  const heads = Int32Array.from(bounds, (bound) => Number(bound >> 232n));
  const guide = Uint16Array.from({ length: 1_024 }, (_, first) => heads.findIndex((head) => head >= first << 14));
  return { width: Number(width), bits, bounds, heads, guide };
}

const knownStrips = new Map<number, Strips>();

function stripsOf(deviation: number): Strips {
  if (knownStrips.size > 32) knownStrips.clear();
  if (!knownStrips.has(deviation)) knownStrips.set(deviation, makeStrips(deviation));
  return knownStrips.get(deviation)!;
}

/** Compares uniform numbers with probabilities digit by digit, so most decisions take one byte. */
class SecretDraws {
  readonly #entropy: Entropy;
  readonly #chunkBytes: number;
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

  /** True with probability numerator / denominator, exactly if the denominator has at most 45 significant bits. */
  chance(numerator: number, denominator: number): boolean {
    let rest = numerator;
    while (rest > 0 && rest < denominator) rest = rest * 256 - this.byte() * denominator;
    return rest > 0;
  }

  /** Uniform in [0, 2^bits). */
  uniform(bits: number): number {
    let value = this.byte() >> (8 - (bits & 7));
    for (let left = bits >> 3; left > 0; left -= 1) value = value * 256 + this.byte();
    return value;
  }

  /** The first strip whose bound exceeds a uniform number. Its first 24 bits nearly always decide. */
  strip({ bounds, heads, guide }: Strips): number {
    const head = (this.byte() << 16) | (this.byte() << 8) | this.byte();
    let index = guide[head >> 14]!;
    while (heads[index]! < head) index += 1;
    return heads[index] === head ? this.#stripByAllBits(bounds, head) : index;
  }

  #stripByAllBits(bounds: readonly bigint[], head: number): number {
    let number = BigInt(head);
    for (let place = 3; place < 32; place += 1) number = (number << 8n) | BigInt(this.byte());
    return bounds.findIndex((bound) => bound > number);
  }
}

/**
 * Adds to each element an integer i, drawn with a probability proportional to e^(−i²/2σ²), within a statistical
 * distance of 2^−240. Always |i| < 20σ. As in algorithm D of Karney (ACM TOMS 2016), it draws a strip that begins at b,
 * and accepts a uniform offset j in it with probability e^(−γ), γ = j(2b + j)/2σ². Narrow strips make rejections rare.
 */
export function addDiscreteGaussian(target: Float64Array, deviation: number, entropy: Entropy): void {
  const isValid = Number.isInteger(deviation) && deviation >= 1 && deviation <= deviationMax;
  assert(isValid, `the deviation of integer noise must be a whole number from 1 to 2^40, and is ${deviation}`);
  const strips = stripsOf(deviation);
  const draws = new SecretDraws(entropy, 10 * target.length);
  for (let index = 0; index < target.length;) {
    const begin = draws.strip(strips) * strips.width;
    const offset = draws.uniform(strips.bits);
    // Algorithm 1 of Canonne, Kamath and Steinke (NeurIPS 2020), with γ as a product of two probabilities.
    let count = 1;
    while (
      draws.chance(2 * begin + offset, 64 * deviation) &&
      draws.chance(32 * offset, deviation) &&
      draws.chance(1, count)
    ) {
      count += 1;
    }
    if (count % 2 === 0) continue;
    const sign = (draws.byte() & 2) - 1;
    const magnitude = begin + offset;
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
