/** Secret sharing (A. Shamir, "How to Share a Secret", 1979) of each byte, in the field GF(256) of AES. */
import { assert } from '../kernel/assert.ts';

/** Without tables or branches, so that its time does not depend on a secret. */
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

export const sharesMax = 255;

/** Share i is the value at the point i + 1. Any `needed` shares give the secret, and fewer say nothing about it. */
export function splitSecret(secret: Uint8Array, count: number, needed: number, random: (bytes: number) => Uint8Array): Uint8Array[] {
  assert(needed >= 1 && needed <= count && count <= sharesMax, `${needed} of ${count} shares are outside 1 to ${sharesMax}`);
  const coefficients = random((needed - 1) * secret.length);
  return Array.from({ length: count }, (_, index) => secret.map((byte, place) => {
    let value = 0;
    for (let at = place; at < coefficients.length; at += secret.length) value = multiply(value ^ coefficients[at]!, index + 1);
    return value ^ byte;
  }));
}

/** Interpolates at 0. `shares` are by their index; wrong or too few ones give a wrong secret. */
export function joinShares(shares: ReadonlyMap<number, Uint8Array>): Uint8Array {
  const secret = new Uint8Array([...shares.values()][0]?.length ?? 0);
  for (const [index, share] of shares) {
    let [numerator, denominator] = [1, 1];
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
