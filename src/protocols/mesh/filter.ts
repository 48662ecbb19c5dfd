/**
 * Golomb–Rice coded sets, coded as in BIP 158: the sorted hashes as differences, each a unary quotient and a remainder
 * of fixed width. A filter of n keys takes about n × (width + 1.6) bits, holds each of them, and any other with a
 * probability of 2^−width.
 */
import { ShortHash } from '../../kernel/hashing/short-hash.ts';

/** One false positive in 1,024. */
const filterWidthBits = 10;

export function encodeGolombRice(sorted: ArrayLike<number>, widthBits: number): Uint8Array {
  const divisor = 1 << widthBits;
  const bytes = new Uint8Array(
    Math.ceil((sorted.length * (widthBits + 1) + (sorted[sorted.length - 1] ?? 0) / divisor) / 8),
  );
  let at = 0;
  const put = (bit: number): void => {
    bytes[at >> 3]! |= bit << (7 - (at & 7));
    at += 1;
  };
  for (let index = 0; index < sorted.length; index += 1) {
    let rest = sorted[index]! - (index === 0 ? 0 : sorted[index - 1]!);
    for (; rest >= divisor; rest -= divisor) put(1);
    for (let bit = widthBits; bit >= 0; bit -= 1) put((rest >> bit) & 1); // The first bit is the 0 that ends the quotient.
  }
  return bytes.slice(0, Math.ceil(at / 8));
}

/** Decodes `count` ascending values from their Golomb-Rice coded differences; undefined if the bytes end too early. */
export function decodeGolombRice(bytes: Uint8Array, count: number, widthBits: number): number[] | undefined {
  const values: number[] = [];
  let at = 0;
  let value = 0;
  const take = (): number => ((bytes[at >> 3] ?? 0) >> (7 - (at++ & 7))) & 1;
  while (values.length < count) {
    while (take() === 1) value += 1 << widthBits;
    for (let bit = widthBits - 1; bit >= 0; bit -= 1) value += take() << bit;
    if (at > bytes.length * 8) return undefined;
    values.push(value);
  }
  return values;
}

const hash = new ShortHash();

/** Each filter has another salt, so that a false positive does not repeat. */
const placeOf = (key: number, salt: number, count: number): number =>
  Math.floor(
    (hash
      .begin()
      .word(salt)
      .word(key)
      .word(key / 0x1_0000_0000)
      .end() /
      0x20_0000_0000_0000) *
      (count << filterWidthBits),
  );

/** The key of a digest in filters: its first 52 bits. */
export const filterKey = (digest: string): number => Number.parseInt(digest.slice(0, 13), 16);

/** The number of keys in two bytes, and their code. */
export function buildFilter(keys: readonly number[], salt: number): Uint8Array {
  const code = encodeGolombRice(
    new Int32Array(keys.map((key) => placeOf(key, salt, keys.length))).sort(),
    filterWidthBits,
  );
  const filter = new Uint8Array(2 + code.length);
  filter.set([keys.length >> 8, keys.length]);
  filter.set(code, 2);
  return filter;
}

/** A test for the keys of a filter; undefined for bytes that are no filter. */
export function readFilter(filter: Uint8Array, salt: number): ((key: number) => boolean) | undefined {
  const count = filter[0]! * 256 + filter[1]!;
  const places = filter.length < 2 ? undefined : decodeGolombRice(filter.subarray(2), count, filterWidthBits);
  return places && ((key) => includesSorted(places, placeOf(key, salt, count)));
}

function includesSorted(sorted: readonly number[], wanted: number): boolean {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle]! < wanted) low = middle + 1;
    else high = middle;
  }
  return low < sorted.length && sorted[low] === wanted;
}
