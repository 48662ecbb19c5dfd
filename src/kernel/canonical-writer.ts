/**
 * Writes canonical bytes: one value, one encoding (see codec.ts for the rules).
 *
 * CBOR (RFC 8949 §3) needs a head of one to five bytes before each item, and Orrery writes only one
 * form of each value, so a library has little to add: a general one needs a sorted copy of each
 * map, and takes twice as long (docs/PERFORMANCE.md). test/kernel/canonical-writer.test.ts holds the bytes
 * to those of cbor-x.
 *
 * Bytes are written into a chunk, one value behind the other. `take` hands them out permanently, `view` until the next `begin`.
 */
import { assert, InvariantViolation } from './assert.ts';
import type { Value, ValueMap } from './codec.ts';
import { KeyOrders } from './key-orders.ts';
import type { OrderedKeys } from './key-orders.ts';
import { limits } from './limits.ts';
import type { ShortHash } from './short-hash.ts';

/** Major types in the upper three bits of a head (RFC 8949 §3.1). */
const major = { unsigned: 0x00, negative: 0x20, bytes: 0x40, text: 0x60, array: 0x80, map: 0xa0 } as const;

const simple = { false: 0xf4, true: 0xf5, null: 0xf6, binary64: 0xfb } as const;

/** A chunk holds many small values; what is larger gets a chunk of its own. */
const chunkBytes = 32_768;

/** Longer texts are left to the platform's own encoder, which has a per-call overhead. */
const loopedTextMax = 160;

/** Longer bytes are copied by the platform, which has a per-call overhead as well. */
const loopedCopyMax = 12;

const headBytesMax = 5;

const tooDeep = `a value nests deeper than ${limits.valueDepthMax} levels`;

const utf8 = new TextEncoder();

/** Canonical bytes of a text as words of 32 bits, which are copied several times as fast as its letters are read. */
export interface EncodedText {
  readonly bytes: number;
  readonly words: readonly number[];
}

/** Maps with the same keys, written down in the same order. */
interface Shape {
  readonly written: readonly string[];
  /**
   * For each key in canonical order: its place in `written`, the number of its bytes, and those as words. One flat list touches few
   * cache lines: a run of a hunt takes 0.89 of the time that it does with an object a key.
   */
  readonly script: readonly number[];
  readonly hasBlob: boolean;
}

/** Maps with more keys are mostly tables, whose keys seldom come again. */
const shapeKeysMax = 12;
/** The latest shapes, two for each hash of their keys. */
const shapeSlots = 2_048;
const shapes = Array.from({ length: shapeSlots }, (): Shape => ({ written: [], script: [], hasBlob: false }));

export class CanonicalWriter {
  #buffer = new ArrayBuffer(chunkBytes);
  #bytes = new Uint8Array(this.#buffer);
  #numbers = new DataView(this.#buffer);
  #capacity = chunkBytes;
  #start = 0;
  #length = 0;
  #mayNameBlobs = false;
  /** For each depth the keys and values of the map that is being written, in turns. */
  readonly #entries: Value[] = [null];

  /** Starts a new value after the last one that was taken. */
  begin(): this {
    this.#length = this.#start;
    this.#mayNameBlobs = false;
    return this;
  }

  /** False where no value since `begin` names a blob, so that none has to be searched. */
  get mayNameBlobs(): boolean {
    return this.#mayNameBlobs;
  }

  /** The bytes written since `begin`; they stay valid. */
  take(): Uint8Array {
    const taken = this.view();
    this.#start = this.#length;
    return taken;
  }

  /** What was written since `begin`; valid until the next `begin`. */
  view(): Uint8Array {
    return new Uint8Array(this.#buffer, this.#start, this.#length - this.#start);
  }

  /** Bytes written since `begin`. */
  get length(): number {
    return this.#length - this.#start;
  }

  /** Truncates to the first `length` bytes since `begin`. */
  cutTo(length: number): this {
    this.#length = this.#start + length;
    return this;
  }

  /** A number of 32 bits, little-endian, for formats that frame canonical values. */
  uint32(value: number): this {
    this.#reserve(4);
    this.#numbers.setUint32(this.#length, value, true);
    this.#length += 4;
    return this;
  }

  /** Reserves bytes that the caller fills through `numbers`, and returns their offset. */
  room(bytes: number): number {
    this.#reserve(bytes);
    this.#length += bytes;
    return this.#length - bytes;
  }

  /** The chunk that is being written; valid until more is added. */
  get numbers(): DataView {
    return this.#numbers;
  }

  /** Gives a hash what was written behind the first `position` bytes since `begin`. */
  feed(hash: ShortHash, position: number): ShortHash {
    const end = this.#length;
    let at = this.#start + position;
    for (; at + 4 <= end; at += 4) hash.word(this.#numbers.getInt32(at, true));
    for (; at < end; at += 1) hash.word(this.#bytes[at]!);
    return hash;
  }

  /** A number of 32 bits in place of four bytes that were written before, the first of them at `position` since `begin`. */
  uint32At(position: number, value: number): void {
    this.#numbers.setUint32(this.#start + position, value, true);
  }

  /** Bytes that are in their final form already. */
  written(bytes: Uint8Array): this {
    this.#reserve(bytes.length);
    this.#copy(bytes);
    return this;
  }

  /** Writes any Value. Throws `InvariantViolation` for anything else. */
  value(value: Value, depth = 0): this {
    if (typeof value === 'number') return this.number(value);
    if (typeof value === 'string') return this.text(value);
    if (value === null) return this.byte(simple.null);
    if (typeof value === 'boolean') return this.byte(value ? simple.true : simple.false);
    if (typeof value !== 'object') throw new InvariantViolation(`a ${typeof value} has no canonical encoding`);
    if (value instanceof Uint8Array) return this.#byteString(value);
    assert(depth < limits.valueDepthMax, tooDeep);
    if (!Array.isArray(value)) return this.#map(value as ValueMap, depth);
    this.array(value.length);
    for (let index = 0; index < value.length; index += 1) this.value(value[index] as Value, depth + 1);
    return this;
  }

  /** The head of an array, whose elements follow. */
  array(elements: number): this {
    this.#reserve(headBytesMax);
    this.#head(major.array, elements);
    return this;
  }

  /** An integer of up to 32 bits in its shortest form, any other number as binary64; one NaN, and −0 as 0. */
  number(value: number): this {
    this.#reserve(9);
    if (value >>> 0 === value) this.#head(major.unsigned, value);
    else if (value < 0 && value >= -0x1_0000_0000 && Math.floor(value) === value) this.#head(major.negative, -1 - value);
    else {
      this.#bytes[this.#length] = simple.binary64;
      // A NaN may carry any payload in its bits; the constant has the one that is written.
      this.#numbers.setFloat64(this.#length + 1, value === value ? value : NaN);
      this.#length += 9;
    }
    return this;
  }

  /** A text that was encoded before. */
  encoded({ bytes, words }: EncodedText): this {
    this.#reserve(bytes + 3);
    const numbers = this.#numbers;
    const at = this.#length;
    for (let index = 0; index < words.length; index += 1) numbers.setInt32(at + 4 * index, words[index]!, true);
    this.#length = at + bytes;
    return this;
  }

  text(text: string): this {
    const known = knownText(text);
    return known === undefined ? this.spelledOut(text) : this.encoded(known);
  }

  /** A text, letter by letter. */
  spelledOut(text: string): this {
    const { length } = text;
    if (length > loopedTextMax) return this.#anyText(text);
    this.#reserve(headBytesMax + length);
    const before = this.#length;
    this.#head(major.text, length);
    const bytes = this.#bytes;
    const at = this.#length;
    for (let index = 0; index < length; index += 1) {
      const code = text.charCodeAt(index);
      if (code > 127) {
        this.#length = before;
        return this.#anyText(text);
      }
      bytes[at + index] = code;
    }
    this.#length = at + length;
    return this;
  }

  #anyText(text: string): this {
    // Half a surrogate pair has no UTF-8 form, so encoders would each write something else.
    assert(text.isWellFormed(), 'text with half a surrogate pair has no canonical encoding');
    return this.#string(major.text, utf8.encode(text));
  }

  #byteString(bytes: Uint8Array): this {
    return this.#string(major.bytes, bytes);
  }

  #string(type: number, bytes: Uint8Array): this {
    this.#reserve(headBytesMax + bytes.length);
    this.#head(type, bytes.length);
    this.#copy(bytes);
    return this;
  }

  #map(map: ValueMap, depth: number): this {
    const entries = this.#entries;
    const base = 2 * shapeKeysMax * depth;
    while (entries.length < base + 2 * shapeKeysMax) entries.push(null);
    let count = 0;
    let hash = 0;
    // Within this loop the engine reads a value by its place, where elsewhere it would look the key up.
    for (const key in map) {
      if (count === shapeKeysMax || key === '' || !Object.prototype.hasOwnProperty.call(map, key)) return this.#table(map, depth);
      entries[base + 2 * count] = key;
      entries[base + 2 * count + 1] = map[key]!;
      hash = (hash * 37 + key.length * 29 + key.charCodeAt(key.length - 1)) & 0xfffff;
      count += 1;
    }
    // Reading the prototype is a slow call, so an object that inherits only non-enumerable fields is accepted.
    const shape = map.constructor === Object ? shapeOf(map, (2 * hash) & (shapeSlots - 1), entries, base, count) : undefined;
    if (shape === undefined) return this.#table(map, depth);
    if (shape.hasBlob) this.#mayNameBlobs = true;
    this.byte(major.map + count);
    const { script } = shape;
    for (let next = 0; next < script.length;) {
      const value = entries[base + 2 * script[next]! + 1]!;
      const bytes = script[next + 1]!;
      this.#reserve(bytes + 3);
      const numbers = this.#numbers;
      const end = this.#length + bytes;
      next += 2;
      for (let at = this.#length; at < end; at += 4, next += 1) numbers.setInt32(at, script[next]!, true);
      this.#length = end;
      if (typeof value === 'number') this.number(value);
      else if (typeof value === 'string') this.text(value);
      else this.value(value, depth + 1);
    }
    return this;
  }

  /** Any map, without a shape. */
  #table(map: ValueMap, depth: number): this {
    const prototype: unknown = Object.getPrototypeOf(map);
    assert(prototype === Object.prototype || prototype === null, 'only plain objects have a canonical encoding');
    const { keys } = keyOrders.of(map);
    if ('blob' in map) this.#mayNameBlobs = true;
    this.#reserve(headBytesMax);
    this.#head(major.map, keys.length);
    for (const key of keys) this.text(key).value(map[key]!, depth + 1);
    return this;
  }

  /** One byte: a simple value, or part of a format that frames canonical values. */
  byte(byte: number): this {
    this.#reserve(1);
    this.#bytes[this.#length] = byte;
    this.#length += 1;
    return this;
  }

  /** Copies bytes for which there is room. */
  #copy(bytes: Uint8Array): void {
    const into = this.#bytes;
    const at = this.#length;
    const { length } = bytes;
    if (length > loopedCopyMax) into.set(bytes, at);
    else for (let index = 0; index < length; index += 1) into[at + index] = bytes[index]!;
    this.#length = at + length;
  }

  /** A type and its argument in the shortest form, for which there is room. */
  #head(type: number, argument: number): void {
    const at = this.#length;
    if (argument < 24) {
      this.#bytes[at] = type + argument;
      this.#length = at + 1;
    } else if (argument < 0x100) {
      this.#bytes[at] = type + 24;
      this.#bytes[at + 1] = argument;
      this.#length = at + 2;
    } else if (argument < 0x1_0000) {
      this.#bytes[at] = type + 25;
      this.#numbers.setUint16(at + 1, argument);
      this.#length = at + 3;
    } else {
      this.#bytes[at] = type + 26;
      this.#numbers.setUint32(at + 1, argument);
      this.#length = at + 5;
    }
  }

  #reserve(more: number): void {
    if (this.#length + more > this.#capacity) this.#move(more);
  }

  /** The unfinished value moves to a new chunk. */
  #move(more: number): void {
    const begun = this.#bytes.subarray(this.#start, this.#length);
    this.#capacity = Math.max(chunkBytes, (begun.length + more) * 2);
    this.#buffer = new ArrayBuffer(this.#capacity);
    this.#bytes = new Uint8Array(this.#buffer);
    this.#bytes.set(begun);
    this.#numbers = new DataView(this.#buffer);
    this.#start = 0;
    this.#length = begun.length;
  }
}

function fits({ written }: Shape, entries: readonly Value[], base: number, count: number): boolean {
  if (written.length !== count) return false;
  for (let place = 0; place < count; place += 1) if (written[place] !== entries[base + 2 * place]) return false;
  return true;
}

/** The shape of a map whose keys are in `entries`; undefined where such keys are not remembered. */
function shapeOf(map: ValueMap, slot: number, entries: readonly Value[], base: number, count: number): Shape | undefined {
  for (let at = slot; at <= slot + 1; at += 1) if (fits(shapes[at]!, entries, base, count)) return shapes[at];
  return missedShape(map, slot);
}

const shapesByOrder = new WeakMap<OrderedKeys<EncodedText>, Shape>();

function missedShape(map: ValueMap, slot: number): Shape | undefined {
  const order = keyOrders.of(map);
  const { keys, encoded } = order;
  if (encoded === undefined) return undefined;
  let shape = shapesByOrder.get(order);
  if (shape === undefined) {
    const written = Object.keys(map);
    const script: number[] = [];
    for (const [index, { bytes, words }] of encoded.entries()) script.push(written.indexOf(keys[index]!), bytes, ...words);
    shapesByOrder.set(order, (shape = { written, script, hasBlob: keys.includes('blob') }));
  }
  shapes[slot + 1] = shapes[slot]!;
  return (shapes[slot] = shape);
}

const textWriter = new CanonicalWriter();

/** Encodes a text that will be written often. */
export function encodedText(text: string): EncodedText {
  const { length: bytes } = textWriter.begin().spelledOut(text);
  const { numbers } = textWriter.uint32(0);
  const words: number[] = [];
  for (let at = 0; at < bytes; at += 4) words.push(numbers.getInt32(at, true));
  return { bytes, words };
}

/** Texts whose bytes are remembered, and their lengths. Shorter ones are spelled out as fast as they are found. */
const knownTexts = new Map<string, EncodedText>();
const knownTextsMax = 512;
const [knownLengthMin, knownLengthMax] = [24, 96];

function knownText(text: string): EncodedText | undefined {
  if (text.length < knownLengthMin || text.length > knownLengthMax) return undefined;
  let known = knownTexts.get(text);
  if (known === undefined) {
    if (knownTexts.size === knownTextsMax) knownTexts.clear();
    knownTexts.set(text, (known = encodedText(text)));
  }
  return known;
}

const keyOrders = new KeyOrders(encodedText);
