/**
 * Heads, numbers and short texts in canonical bytes (RFC 8949 §3).
 *
 * Each `put` function writes at an offset for which its caller has made room, and returns the offset behind the item.
 * The offset thus stays in a register while a whole record is written.
 */

/** Major types in the upper three bits of a head (§3.1). */
export const major = { unsigned: 0x00, negative: 0x20, bytes: 0x40, text: 0x60, array: 0x80, map: 0xa0 } as const;

export const numberBytesMax = 9;

/** A type and its argument in the shortest form. */
export function putHead(view: DataView, at: number, type: number, argument: number): number {
  if (argument < 24) {
    view.setUint8(at, type + argument);
    return at + 1;
  }
  if (argument < 0x100) {
    view.setUint16(at, ((type + 24) << 8) | argument);
    return at + 2;
  }
  if (argument < 0x1_0000) {
    view.setInt32(at, ((type + 25) << 24) | (argument << 8));
    return at + 3;
  }
  view.setUint8(at, type + 26);
  view.setUint32(at + 1, argument);
  return at + 5;
}

/** An integer of up to 32 bits in its shortest form, any other number as binary64; one NaN, and −0 as 0. */
export function putNumber(view: DataView, at: number, value: number): number {
  const small = value & 0x7fff_ffff;
  return small === value ? putHead(view, at, 0, small) : putUncommonNumber(view, at, value);
}

function putUncommonNumber(view: DataView, at: number, value: number): number {
  if (value < 0x1_0000_0000 && value >= -0x1_0000_0000 && Math.floor(value) === value) {
    if ((value | 0) === value) return putHead(view, at, major.negative, ~value);
    view.setUint8(at, (value < 0 ? major.negative : major.unsigned) + 26);
    view.setUint32(at + 1, value < 0 ? -1 - value : value);
    return at + 5;
  }
  view.setUint8(at, 0xfb);
  if (value === value) view.setFloat64(at + 1, value);
  else view.setBigUint64(at + 1, 0x7ff8_0000_0000_0000n);
  return at + numberBytesMax;
}

/** A text, letter by letter; −1 if it is not ASCII. */
export function putAscii(view: DataView, at: number, text: string): number {
  const { length } = text;
  const from = putHead(view, at, major.text, length);
  let all = 0;
  for (let index = 0; index < length; index += 1) {
    const code = text.charCodeAt(index);
    all |= code;
    view.setUint8(from + index, code);
  }
  return all < 0x80 ? from + length : -1;
}

/**
 * The number of canonical bytes of a text, and then those bytes as binary64 numbers, which are copied eight at a time.
 * No eight bytes of ASCII are a NaN, whose bits a copy might change.
 */
export type EncodedText = readonly number[];

/** Eight bytes of 0x40 fill the last number, so that it is not subnormal. */
export const padding = 32.501960784313724;

export const encodedLengthMax = 96;
const scratch = new DataView(new ArrayBuffer(encodedLengthMax + 16));

/**
 * Encodes a text in advance, as its length in bytes followed by words of 8 bytes. Returns undefined if the text is too
 * long or not ASCII.
 */
export function encodedText(text: string): EncodedText | undefined {
  const bytes = text.length > encodedLengthMax ? -1 : putAscii(scratch, 0, text);
  if (bytes < 0) return undefined;
  scratch.setFloat64(bytes, padding);
  const encoded = [bytes, scratch.getFloat64(0, true)];
  for (let at = 8; at < bytes; at += 8) encoded.push(scratch.getFloat64(at, true));
  return encoded;
}

/** Writes an encoded text, and returns the offset after it. Up to seven bytes beyond the text are overwritten too. */
export function putEncoded(view: DataView, at: number, encoded: EncodedText): number {
  for (let index = 1; index < encoded.length; index += 1) view.setFloat64(at + 8 * index - 8, encoded[index]!, true);
  return at + (encoded[0]! | 0);
}
