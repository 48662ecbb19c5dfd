/** Secret sharing (A. Shamir, "How to Share a Secret", 1979) of each byte, in the field GF(256) of AES. */
import { assert } from '../kernel/assert.ts';

/** Multiplies in GF(2⁸). It uses no tables or branches, so that its time does not depend on a secret. */
function multiply(a: number, b: number): number {
  let product = 0;
  for (let bit = 7; bit >= 0; bit -= 1) product = (product << 1) ^ (-(product >> 7) & 0x11b) ^ (-((b >> bit) & 1) & a);
  return product;
}

/** a^254. */
function invert(a: number): number {
  let power = a;
  for (let step = 0; step < 6; step += 1) power = multiply(multiply(power, power), a);
  return multiply(power, power);
}

/** Horner's rule on rows of `words` words, four bytes at a time. Only the point decides a branch, and it is public. */
function evaluate(rows: Int32Array, words: number, point: number): Int32Array {
  const values = new Int32Array(words);
  for (let word = 0; word < words; word += 1) {
    let value = 0;
    for (let at = word; at < rows.length; at += words) {
      let next = rows[at]!;
      for (let bits = point; bits !== 0; bits >>= 1) {
        next ^= -(bits & 1) & value;
        value = ((value & 0x7f7f_7f7f) << 1) ^ Math.imul((value >>> 7) & 0x0101_0101, 0x1b);
      }
      value = next;
    }
    values[word] = value;
  }
  return values;
}

export const sharesMax = 255;

/** Share i is the value at the point i + 1. Any `needed` shares give the secret, and fewer say nothing about it. */
export function splitSecret(
  secret: Uint8Array,
  count: number,
  needed: number,
  random: (bytes: number) => Uint8Array,
): Uint8Array[] {
  assert(
    needed >= 1 && needed <= count && count <= sharesMax,
    `${needed} of ${count} shares are outside 1 to ${sharesMax}`,
  );
  const coefficients = random((needed - 1) * secret.length);
  const words = Math.ceil(secret.length / 4);
  // The coefficients from the highest degree down to the secret, each padded to whole words.
  const rows = new Uint8Array(4 * words * needed);
  for (let row = 0; row < needed - 1; row += 1) {
    rows.set(coefficients.subarray(row * secret.length, (row + 1) * secret.length), 4 * words * row);
  }
  rows.set(secret, 4 * words * (needed - 1));
  const packed = new Int32Array(rows.buffer);
  return Array.from(
    { length: count },
    (_, index) => new Uint8Array(evaluate(packed, words, index + 1).buffer, 0, secret.length),
  );
}

/** Interpolates at 0. `shares` are by their index; wrong or too few ones give a wrong secret. */
export function joinShares(shares: ReadonlyMap<number, Uint8Array>): Uint8Array {
  const secret = new Uint8Array([...shares.values()][0]?.length ?? 0);
  for (const [index, share] of shares) {
    let numerator = 1;
    let denominator = 1;
    for (const other of shares.keys()) {
      if (other === index) continue;
      numerator = multiply(numerator, other + 1);
      denominator = multiply(denominator, (other + 1) ^ (index + 1));
    }
    const weight = multiply(numerator, invert(denominator));
    for (let place = 0; place < secret.length; place += 1) secret[place]! ^= multiply(share[place]!, weight);
  }
  return secret;
}
