/**
 * Lets a file of canonical values hold a large part once: a value of a megabyte is sent, received and saved many times.
 *
 * A part is an item of at least 4 KiB that holds no other such item: a text, bytes, or a collection of small values. A
 * repeated part is written as a reference, `0xdc ‖ offset f64 ‖ length u32`, big-endian. No CBOR item begins with that
 * byte, so a reader looks for references only in bytes that it cannot decode.
 */
import { murmur128 } from '../hashing/murmur.ts';
import { toHex } from './bytes.ts';

export const partBytesMin = 4_096;

const referenceHead = 0xdc;
const referenceBytes = 13;
const bytesMajor = 2;
const textMajor = 3;
const arrayMajor = 4;
const mapMajor = 5;
const rememberedPartsMax = 65_536;

/** The bytes of the file at an offset; fewer than `length` where it has none that a reference may name. */
export type ReadEarlier = (offset: number, length: number) => Uint8Array;

/** Walks the heads of CBOR items. In malformed bytes it still moves forward. */
class Heads {
  readonly #bytes: Uint8Array;
  at = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Passes a head and the content of a string. Returns how many items the item holds. */
  pass(): number {
    const head = this.#bytes[this.at]!;
    const major = head >>> 5;
    const additional = head & 31;
    const width = additional < 24 ? 0 : 1 << (additional - 24);
    let argument = width === 0 ? additional : 0;
    for (let index = 1; index <= width; index += 1) argument = argument * 256 + (this.#bytes[this.at + index] ?? 0);
    this.at += 1 + width + (major === bytesMajor || major === textMajor ? argument : 0);
    if (major === mapMajor) return 2 * argument;
    return major === arrayMajor ? argument : 0;
  }
}

/** Whether canonical bytes hold more than `itemsMax` values and keys. Each takes far more memory once it is decoded. */
export function hasMoreItems(bytes: Uint8Array, itemsMax: number): boolean {
  if (bytes.length <= itemsMax) return false;
  const heads = new Heads(bytes);
  for (let items = 0; items < itemsMax && heads.at < bytes.length; items += 1) heads.pass();
  return heads.at < bytes.length;
}

function addParts(heads: Heads, parts: [start: number, end: number][]): void {
  const start = heads.at;
  const partsBefore = parts.length;
  for (let items = heads.pass(); items > 0; items -= 1) addParts(heads, parts);
  if (heads.at - start >= partBytesMin && parts.length === partsBefore) parts.push([start, heads.at]);
}

const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);

/** Compares four bytes at a time. */
function isSamePart(left: Uint8Array, right: Uint8Array): boolean {
  if (left.length !== right.length) return false;
  const a = viewOf(left);
  const b = viewOf(right);
  const last = left.length - 4;
  for (let at = 0; at < last; at += 4) if (a.getInt32(at, true) !== b.getInt32(at, true)) return false;
  return a.getInt32(last) === b.getInt32(last);
}

/**
 * Replaces the repeated parts of a canonical value in place, and returns its new length. The value will lie at `offset`
 * of its file. `offsets` has the parts so far by their hashes, and gets the new ones. A platform may have a faster
 * `isSame`.
 */
export function shareParts(
  bytes: Uint8Array,
  offset: number,
  offsets: Map<string, number>,
  read: ReadEarlier,
  isSame: typeof isSamePart = isSamePart,
): number {
  const parts: [number, number][] = [];
  addParts(new Heads(bytes), parts);
  let keptFrom = 0;
  let savedBytes = 0;
  for (const [start, end] of parts) {
    const part = bytes.subarray(start, end);
    const hash = toHex(murmur128(part));
    const earlier = offsets.get(hash) ?? Infinity;
    if (earlier + part.length > offset || !isSame(read(earlier, part.length), part)) {
      if (offsets.size === rememberedPartsMax) offsets.clear();
      offsets.set(hash, offset + start - savedBytes);
      continue;
    }
    bytes.copyWithin(keptFrom - savedBytes, keptFrom, start);
    const reference = viewOf(bytes.subarray(start - savedBytes));
    reference.setUint8(0, referenceHead);
    reference.setFloat64(1, earlier);
    reference.setUint32(9, part.length);
    savedBytes += part.length - referenceBytes;
    keptFrom = end;
  }
  if (savedBytes > 0) bytes.copyWithin(keptFrom - savedBytes, keptFrom);
  return bytes.length - savedBytes;
}

/** The value at `offset` of a file with its parts in place of their references; no bytes if one of these is wrong. */
export function withSharedParts(bytes: Uint8Array, offset: number, bytesMax: number, read: ReadEarlier): Uint8Array {
  const heads = new Heads(bytes);
  const view = viewOf(bytes);
  const refused = new Uint8Array(0);
  const references: { at: number; earlier: number; length: number }[] = [];
  let wholeBytes = bytes.length;
  while (heads.at + referenceBytes <= bytes.length) {
    const { at } = heads;
    if (bytes[at] !== referenceHead) {
      heads.pass();
      continue;
    }
    const earlier = view.getFloat64(at + 1);
    const length = view.getUint32(at + 9);
    if (!Number.isInteger(earlier) || earlier < 0 || length < partBytesMin || earlier + length > offset) return refused;
    wholeBytes += length - referenceBytes;
    if (wholeBytes > bytesMax) return refused;
    references.push({ at, earlier, length });
    heads.at += referenceBytes;
  }
  const whole = new Uint8Array(wholeBytes);
  let from = 0;
  let to = 0;
  for (const { at, earlier, length } of references) {
    whole.set(bytes.subarray(from, at), to);
    whole.set(read(earlier, length), to + at - from);
    to += at - from + length;
    from = at + referenceBytes;
  }
  whole.set(bytes.subarray(from), to);
  return whole;
}
