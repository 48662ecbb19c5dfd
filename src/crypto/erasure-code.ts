/**
 * A systematic Reed–Solomon erasure code (I. Reed and G. Solomon, "Polynomial Codes over Certain Finite Fields", 1960).
 *
 * Share i is the value at the point i of the polynomial whose first values are the parts of the data. The field is
 * GF(256) modulo x^8 + x^4 + x^3 + x^2 + 1, so the shares equal those of Backblaze's JavaReedSolomon. Unlike
 * crypto/shamir it keeps no secret, so it may use tables.
 */
import { assert } from '../kernel/assert.ts';

export const erasureSharesMax = 256;

const powers = new Uint8Array(255);
const logarithms = new Uint8Array(256);
for (let [exponent, power] = [0, 1]; exponent < 255; exponent += 1) {
  powers[exponent] = power;
  logarithms[power] = exponent;
  power = (power << 1) ^ (power < 128 ? 0 : 0x11d);
}

/**
 * A table of the product of each byte with the Lagrange weight of `point`, evaluated at `at`, which is not in `points`.
 */
function productsOf(points: readonly number[], point: number, at: number): Uint8Array {
  let logarithm = 0;
  for (const other of points) {
    if (other !== point) logarithm += 255 + logarithms[at ^ other]! - logarithms[point ^ other]!;
  }
  const products = new Uint8Array(256);
  for (let byte = 1; byte < 256; byte += 1) products[byte] = powers[(logarithm + logarithms[byte]!) % 255]!;
  return products;
}

function addProducts(sum: Int32Array, words: Int32Array, products: Uint8Array): void {
  for (let at = 0; at < sum.length; at += 1) {
    const word = words[at]!;
    const low = products[word & 255]! | (products[(word >>> 8) & 255]! << 8);
    sum[at]! ^= low | (products[(word >>> 16) & 255]! << 16) | (products[word >>> 24]! << 24);
  }
}

/** An aligned copy, padded with zeros to hold `length` bytes. */
function wordsOf(bytes: Uint8Array, length: number): Int32Array {
  const words = new Int32Array(Math.ceil(length / 4));
  new Uint8Array(words.buffer).set(bytes);
  return words;
}

function shareAt(knownShares: ReadonlyMap<number, Int32Array>, at: number, length: number): Uint8Array {
  const knownShare = knownShares.get(at);
  if (knownShare !== undefined) return new Uint8Array(knownShare.buffer, 0, length);
  const sum = new Int32Array(Math.ceil(length / 4));
  const points = [...knownShares.keys()];
  for (const [point, words] of knownShares) addProducts(sum, words, productsOf(points, point, at));
  return new Uint8Array(sum.buffer, 0, length);
}

export const shareBytesOf = (dataBytes: number, needed: number): number => Math.ceil(dataBytes / needed);

/**
 * Encodes data as `count` shares, of which any `needed` restore the data. The first `needed` shares are the data
 * itself, padded with zeros.
 */
export function encodeShares(data: Uint8Array, count: number, needed: number): Uint8Array[] {
  assert(
    needed >= 1 && needed <= count && count <= erasureSharesMax,
    `${needed} of ${count} shares are outside 1 to ${erasureSharesMax}`,
  );
  const length = shareBytesOf(data.length, needed);
  const parts = new Map<number, Int32Array>();
  for (let part = 0; part < needed; part += 1) {
    parts.set(part, wordsOf(data.subarray(part * length, (part + 1) * length), length));
  }
  return Array.from({ length: count }, (_, index) => shareAt(parts, index, length));
}

/**
 * Restores the data from exactly as many shares as are needed, given by their index. A wrong share gives wrong data, so
 * check digests first.
 */
export function decodeShares(shares: ReadonlyMap<number, Uint8Array>, dataBytes: number): Uint8Array {
  const length = shareBytesOf(dataBytes, shares.size);
  const knownShares = new Map<number, Int32Array>();
  for (const [index, share] of shares) {
    assert(share.length === length, () => `share ${index} has ${share.length} bytes instead of ${length}`);
    knownShares.set(index, wordsOf(share, length));
  }
  const data = new Uint8Array(shares.size * length);
  for (let part = 0; part < shares.size; part += 1) data.set(shareAt(knownShares, part, length), part * length);
  return data.subarray(0, dataBytes);
}
