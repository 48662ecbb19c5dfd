/**
 * Reads canonical bytes in one pass: it checks each item while it builds the value (see codec.ts for the rules).
 *
 * The bytes may be hostile. No memory is reserved for a length that they only announce, and nesting is limited.
 * Every method returns undefined for bytes that it refuses, and the whole value is then refused.
 */
import type { Value } from '../codec.ts';
import { limits } from '../limits.ts';

/** Major types, from the upper three bits of a head (RFC 8949 §3.1). */
const major = { unsigned: 0, negative: 1, bytes: 2, text: 3, array: 4, map: 5, simple: 7 } as const;

const simple = { false: 0xf4, true: 0xf5, null: 0xf6, binary64: 0xfb } as const;

/** The upper half of the one NaN that is written; the lower half is 0. */
const nanBits = 0x7ff8_0000;

/** An array of up to this length is allocated whole; a longer one grows with the elements that are really there. */
const reservedElementsMax = 16;

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function textOf(bytes: Uint8Array, start: number, end: number): string | undefined {
  try {
    return utf8.decode(bytes.subarray(start, end));
  } catch {
    return undefined; // The bytes are not UTF-8.
  }
}

/**
 * Recent short texts, by a hash of their bytes. Keys, kinds and node ids repeat in every message, and comparing
 * their bytes costs less than making a new string. A collision replaces the entry, so it costs only a decoding.
 */
const slotBits = 12;
const wordsPerSlot = 24;
const cachedTextBytesMax = (wordsPerSlot - 1) * 4;
const cachedTexts: string[] = Array.from({ length: 1 << slotBits }, () => '');
/** For each slot: the length of the text in bytes, then its bytes in words. A new slot holds the empty text. */
const cachedWords = new Int32Array(wordsPerSlot << slotBits);
const soughtWords = new Int32Array(wordsPerSlot);

/** 2^32 divided by the golden ratio: multiplying by it mixes all bits into the upper ones. */
const hashFactor = 0x9e37_79b1 | 0;

export class CanonicalReader {
  readonly #checksSpelling: boolean;
  #bytes: Uint8Array = new Uint8Array(0);
  #numbers: DataView = new DataView(this.#bytes.buffer);
  /**
   * The previous buffer and its `DataView`, kept because a new view is slow to make. Reports alternate between two
   * buffers when they read a run's trace and its observations side by side.
   */
  #otherBytes = this.#bytes;
  #otherNumbers = this.#numbers;
  #at = 0;
  #end = 0;

  /** Without `checksSpelling`, keys may be in any order and any number may be a binary64. */
  constructor(checksSpelling: boolean) {
    this.#checksSpelling = checksSpelling;
  }

  /** The one value that fills [start, end). Its byte strings are views of `bytes`. */
  read(bytes: Uint8Array, start: number, end: number): Value | undefined {
    if (!(start >= 0 && start < end && end <= bytes.length)) return undefined;
    if (bytes !== this.#bytes) this.#turnTo(bytes);
    this.#at = start;
    this.#end = end;
    const value = this.#value(0);
    return this.#at === end ? value : undefined;
  }

  #turnTo(bytes: Uint8Array): void {
    // The view reaches to the end of the buffer, so that it grows with a resizable one.
    const numbers = bytes === this.#otherBytes ? this.#otherNumbers : new DataView(bytes.buffer, bytes.byteOffset);
    this.#otherBytes = this.#bytes;
    this.#otherNumbers = this.#numbers;
    this.#bytes = bytes;
    this.#numbers = numbers;
  }

  #value(depth: number): Value | undefined {
    if (this.#at >= this.#end) return undefined;
    const head = this.#bytes[this.#at]!;
    this.#at += 1;
    const type = head >>> 5;
    if (type === major.simple) return this.#simple(head);
    const argument = (head & 31) < 24 ? head & 31 : this.#longArgument(head & 31);
    if (argument < 0) return undefined;
    if (type === major.unsigned) return argument;
    if (type === major.negative) return -1 - argument;
    // Each byte, element or entry takes at least one byte.
    if (argument > this.#end - this.#at) return undefined;
    if (type === major.text) return this.#text(argument);
    if (type === major.bytes) return this.#byteString(argument);
    if (depth >= limits.valueDepthMax) return undefined;
    if (type === major.array) return this.#array(argument, depth + 1);
    return type === major.map ? this.#map(argument, depth + 1) : undefined;
  }

  /** An argument of 1, 2 or 4 bytes; −1 when it is cut off, longer than it need be, indefinite or reserved. */
  #longArgument(additional: number): number {
    const at = this.#at;
    this.#at = at + (1 << (additional - 24));
    if (additional > 26 || this.#at > this.#end) return -1;
    if (additional === 24) return atLeast(24, this.#bytes[at]!);
    return additional === 25
      ? atLeast(0x100, this.#numbers.getUint16(at))
      : atLeast(0x1_0000, this.#numbers.getUint32(at));
  }

  #simple(head: number): Value | undefined {
    if (head === simple.null) return null;
    if (head === simple.true || head === simple.false) return head === simple.true;
    const at = this.#at;
    if (head !== simple.binary64 || at + 8 > this.#end) return undefined;
    this.#at = at + 8;
    const value = this.#numbers.getFloat64(at);
    if (!this.#checksSpelling) return value;
    if (Number.isNaN(value)) {
      return this.#numbers.getUint32(at) === nanBits && this.#numbers.getUint32(at + 4) === 0 ? NaN : undefined;
    }
    return Number.isInteger(value) && value >= -0x1_0000_0000 && value < 0x1_0000_0000 ? undefined : value;
  }

  /** Always a plain Uint8Array: the `slice` of Node's Buffer shares memory, and its JSON has another form. */
  #byteString(length: number): Uint8Array {
    const view = new Uint8Array(this.#bytes.buffer, this.#bytes.byteOffset + this.#at, length);
    this.#at += length;
    return view;
  }

  #text(length: number): string | undefined {
    const bytes = this.#bytes;
    const numbers = this.#numbers;
    const start = this.#at;
    const end = start + length;
    this.#at = end;
    if (length > cachedTextBytesMax) return textOf(bytes, start, end);
    let hash = length;
    let words = 1;
    soughtWords[0] = length;
    for (let at = start; at < end; at += 4) {
      // The last word may overlap the one before it, so that no read passes the end of the text. A text of one to three
      // bytes is packed from its first, middle and last byte, which cover all of it.
      const word =
        length >= 4
          ? numbers.getInt32(Math.min(at, end - 4), true)
          : bytes[start]! | (bytes[start + (length >> 1)]! << 8) | (bytes[end - 1]! << 16);
      soughtWords[words] = word;
      words += 1;
      hash = Math.imul(hash ^ (hash >>> 15) ^ word, hashFactor);
    }
    const slot = hash >>> (32 - slotBits);
    const first = slot * wordsPerSlot;
    let equal = 0;
    while (equal < words && cachedWords[first + equal] === soughtWords[equal]) equal += 1;
    if (equal === words) return cachedTexts[slot];
    const text = textOf(bytes, start, end);
    if (text === undefined) return undefined;
    cachedWords.set(soughtWords, first);
    cachedTexts[slot] = text;
    return text;
  }

  #array(length: number, depth: number): Value | undefined {
    const elements: Value[] = Array(Math.min(length, reservedElementsMax));
    for (let index = 0; index < length; index += 1) {
      const element = this.#value(depth);
      if (element === undefined) return undefined;
      elements[index] = element;
    }
    return elements;
  }

  #map(entries: number, depth: number): Value | undefined {
    const map: Record<string, Value> = {};
    let previous = -1;
    for (let index = 0; index < entries; index += 1) {
      const start = this.#at;
      const key = this.#value(depth);
      if (typeof key !== 'string' || key === '__proto__') return undefined;
      if (this.#checksSpelling && previous >= 0 && !this.#follows(previous, start)) return undefined;
      previous = start;
      const value = this.#value(depth);
      if (value === undefined) return undefined;
      map[key] = value;
    }
    return map;
  }

  /**
   * Whether the key just read, from `start`, sorts after the one at `previous`. Keys of different lengths differ in
   * their heads.
   */
  #follows(previous: number, start: number): boolean {
    for (let offset = 0; start + offset < this.#at; offset += 1) {
      const difference = this.#bytes[start + offset]! - this.#bytes[previous + offset]!;
      if (difference !== 0) return difference > 0;
    }
    return false;
  }
}

const atLeast = (least: number, argument: number): number => (argument < least ? -1 : argument);
