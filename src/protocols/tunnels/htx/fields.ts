/** The integers of HTX on the wire. */

/** Encodes an unsigned integer in this many bytes, big-endian. */
export function unsigned(value: number, bytes: number): number[] {
  const digits: number[] = [];
  for (let rest = value; digits.length < bytes; rest = Math.floor(rest / 256)) digits.push(rest % 256);
  return digits.toReversed();
}

/** The caller checks that the bytes are there. Above 2⁵³ the result is rounded, and so exceeds every limit. */
export function unsignedAt(source: Uint8Array, at: number, bytes: number): number {
  let value = 0;
  for (let index = at; index < at + bytes; index += 1) value = value * 256 + source[index]!;
  return value;
}

/** A number and the index after it. */
export type Varint = { readonly value: number; readonly end: number };

/** RFC 9000 §16: the first two bits give the length. */
export function quicVarint(value: number): number[] {
  const size = [0x40, 0x4000, 0x4000_0000, Infinity].findIndex((end) => value < end);
  const digits = unsigned(value, 1 << size);
  digits[0]! |= size << 6;
  return digits;
}

/** Reads a variable-length integer of QUIC; undefined if the source ends first. */
export function quicVarintAt(source: Uint8Array, at: number): Varint | undefined {
  const first = source[at];
  if (first === undefined) return undefined;
  const end = at + (1 << (first >> 6));
  if (end > source.length) return undefined;
  return { value: source.subarray(at + 1, end).reduce((value, byte) => value * 256 + byte, first & 0x3f), end };
}

/** Seven bits a byte, lowest first, for values below 2²⁸. */
export const leb128 = (value: number): number[] =>
  value < 0x80 ? [value] : [0x80 | (value & 0x7f), ...leb128(value >>> 7)];

/**
 * Reads an unsigned LEB128 integer; undefined if the source ends first. A number that goes on after four bytes is read
 * as infinite.
 */
export function leb128At(source: Uint8Array, at: number): Varint | undefined {
  let value = 0;
  for (let index = 0; index < 4; index += 1) {
    const byte = source[at + index];
    if (byte === undefined) return undefined;
    value |= (byte & 0x7f) << (7 * index);
    if (byte < 0x80) return { value, end: at + index + 1 };
  }
  return { value: Infinity, end: at + 4 };
}
