/**
 * Writes canonical bytes: one value, one encoding (see codec.ts for the rules).
 *
 * CBOR (RFC 8949 §3) needs a head of one to five bytes before each item, and Orrery writes only one
 * form of each value, so a library has little to add: a general one needs a sorted copy of each
 * map, and takes twice as long. test/kernel/encoding/canonical-writer.test.ts holds the bytes
 * to those of cbor-x.
 *
 * Bytes are written into a chunk, one value behind the other. `take` hands them out permanently, `view` until the next
 * `begin`.
 */
import { assert, InvariantViolation } from '../assert.ts';
import type { Value, ValueMap } from '../codec.ts';
import type { ShortHash } from '../hashing/short-hash.ts';
import { limits } from '../limits.ts';
import {
  encodedLengthMax,
  encodedText,
  major,
  putAscii,
  putEncoded,
  putHead,
  putNumber,
  type EncodedText,
} from './canonical-items.ts';
import { utf8Length } from './encoded-size.ts';
import { KeyOrders } from './key-orders.ts';
import { MapEncoders, slackBytes, type EncoderTarget } from './map-encoders.ts';

const simple = { false: 0xf4, true: 0xf5, null: 0xf6 } as const;

/** A chunk holds many small values; what is larger gets a chunk of its own. */
const chunkBytes = 32_768;

/** Longer texts are left to the platform's own encoder, which has a per-call overhead. */
const loopedTextMax = 160;

/**
 * What is always free behind the end: enough for the fields of a map or record, and then for a looped text with its
 * head.
 */
const freeBytes = slackBytes + loopedTextMax + 16;

const { valueDepthMax } = limits;
const utf8 = new TextEncoder();
const mapEncoders = new MapEncoders();
const keyOrders = new KeyOrders(encodedText);

/**
 * Methods that return the writer append at `end`. The `put` methods instead write at a given offset of the chunk
 * `numbers`, and return the next offset; their caller sets `end`. That offset may lie at most `slackBytes` past one
 * that the writer returned. A `put` may move the value to a new chunk, so the caller must read `numbers` again.
 */
export class CanonicalWriter implements EncoderTarget {
  #buffer = new ArrayBuffer(chunkBytes);
  #bytes = new Uint8Array(this.#buffer);
  /** The last offset behind which `freeBytes` are free. */
  #limit = chunkBytes - freeBytes;
  #start = 0;
  /** The chunk that is being written. */
  numbers = new DataView(this.#buffer);
  end = 0;
  /** False where no value since `begin` names a blob, so that none has to be searched. */
  mayNameBlobs = false;

  /** Starts a new value after the last one that was taken. */
  begin(): this {
    this.end = this.#start;
    this.mayNameBlobs = false;
    return this;
  }

  /** The bytes written since `begin`; they stay valid. */
  take(): Uint8Array {
    const taken = this.view();
    this.#start = this.end;
    // Neither the writer nor a later small value should keep a large chunk alive.
    if (taken.length > 8 * chunkBytes) this.#move(this.end, 0);
    return taken;
  }

  /** What was written since `begin`; valid until the next `begin`. */
  view(): Uint8Array {
    return new Uint8Array(this.#buffer, this.#start, this.end - this.#start);
  }

  /** Bytes written since `begin`. */
  get length(): number {
    return this.end - this.#start;
  }

  /** Truncates to the first `length` bytes since `begin`. */
  cutTo(length: number): this {
    this.end = this.#start + length;
    return this;
  }

  /** Makes an offset the end, after items were put before it. */
  endAt(at: number): this {
    this.end = this.#withRoom(at);
    return this;
  }

  /** A number of 32 bits, little-endian, for formats that frame canonical values. */
  uint32(value: number): this {
    this.numbers.setUint32(this.end, value, true);
    return this.endAt(this.end + 4);
  }

  /** Gives a hash what was written behind the first `position` bytes since `begin`. */
  feed(hash: ShortHash, position: number): ShortHash {
    return hash.bytes(this.numbers, this.#start + position, this.end);
  }

  /** Bytes that are in their final form already. */
  written(bytes: Uint8Array): this {
    this.end = this.putBytes(this.end, bytes);
    return this;
  }

  /** Writes any Value. Throws `InvariantViolation` for anything else. */
  value(value: Value, depth = 0): this {
    this.end = this.putValue(this.end, value, depth);
    return this;
  }

  /** The head of an array, whose elements follow. */
  array(elements: number): this {
    return this.endAt(putHead(this.numbers, this.end, major.array, elements));
  }

  number(value: number): this {
    return this.endAt(putNumber(this.numbers, this.end, value));
  }

  text(text: string): this {
    this.end = this.putText(this.end, text);
    return this;
  }

  /** A text that is unlikely to come again. */
  spelledOut(text: string): this {
    this.end = this.#putLetters(this.end, text);
    return this;
  }

  /** One byte: a simple value, or part of a format that frames canonical values. */
  byte(byte: number): this {
    this.numbers.setUint8(this.end, byte);
    return this.endAt(this.end + 1);
  }

  putValue(at: number, value: Value, depth: number): number {
    if (typeof value === 'string') return this.putText(at, value);
    if (typeof value === 'number') return this.#withRoom(putNumber(this.numbers, at, value));
    if (value === null || typeof value === 'boolean') {
      this.numbers.setUint8(at, value === null ? simple.null : value ? simple.true : simple.false);
      return this.#withRoom(at + 1);
    }
    if (typeof value !== 'object') throw new InvariantViolation(`a ${typeof value} has no canonical encoding`);
    if (ArrayBuffer.isView(value) && value instanceof Uint8Array) return this.#putString(at, major.bytes, value);
    if (depth >= valueDepthMax) throw new InvariantViolation(`a value nests deeper than ${valueDepthMax} levels`);
    const from = this.#withRoom(at);
    if (Array.isArray(value)) return this.#putArray(from, value, depth + 1);
    const end = mapEncoders.put(this, from, value as ValueMap, depth + 1);
    return this.#withRoom(end < 0 ? this.#putAnyMap(from, value as ValueMap, depth + 1) : end);
  }

  putText(at: number, text: string): number {
    const known =
      text.length < knownLengthMin || text.length > encodedLengthMax
        ? undefined
        : (knownTexts.get(text) ?? learnText(text));
    return known === undefined ? this.#putLetters(at, text) : this.#withRoom(putEncoded(this.numbers, at, known));
  }

  putBytes(at: number, bytes: Uint8Array): number {
    const { length } = bytes;
    const from = at + length > this.#limit ? this.#move(at, length) : at;
    this.#bytes.set(bytes, from);
    return from + length;
  }

  #putLetters(at: number, text: string): number {
    const end = text.length > loopedTextMax ? -1 : putAscii(this.numbers, at, text);
    if (end >= 0) return this.#withRoom(end);
    // Half a surrogate pair has no UTF-8 form, so encoders would each write something else.
    assert(text.isWellFormed(), 'text with half a surrogate pair has no canonical encoding');
    return text.length > chunkBytes ? this.#putLongText(at, text) : this.#putString(at, major.text, utf8.encode(text));
  }

  /** Saves the copy that `encode` would make. */
  #putLongText(at: number, text: string): number {
    const length = utf8Length(text);
    const headEnd = putHead(this.numbers, at, major.text, length);
    const from = headEnd + length > this.#limit ? this.#move(headEnd, length) : headEnd;
    return from + utf8.encodeInto(text, this.#bytes.subarray(from, from + length + freeBytes)).written;
  }

  #putString(at: number, type: number, bytes: Uint8Array): number {
    return this.putBytes(putHead(this.numbers, at, type, bytes.length), bytes);
  }

  #putArray(from: number, items: readonly Value[], depth: number): number {
    const { length } = items;
    let at = putHead(this.numbers, from, major.array, length);
    for (let index = 0; index < length; index += 1) at = this.putValue(at, items[index]!, depth);
    return this.#withRoom(at);
  }

  #putAnyMap(from: number, map: ValueMap, depth: number): number {
    const prototype: unknown = Object.getPrototypeOf(map);
    assert(prototype === Object.prototype || prototype === null, 'only plain objects have a canonical encoding');
    const { keys, encoded } = keyOrders.of(map);
    if ('blob' in map) this.mayNameBlobs = true;
    let at = putHead(this.numbers, from, major.map, keys.length);
    for (let index = 0; index < keys.length; index += 1) {
      const key = keys[index]!;
      const known = encoded?.[index];
      at = this.putValue(
        known === undefined ? this.#putLetters(at, key) : putEncoded(this.numbers, at, known),
        map[key]!,
        depth,
      );
    }
    return at;
  }

  #withRoom(at: number): number {
    return at > this.#limit ? this.#move(at, 0) : at;
  }

  /**
   * Moves the unfinished value, which ends at `at`, to a chunk with room for `more` bytes. Returns where it ends there.
   */
  #move(at: number, more: number): number {
    const begun = this.#bytes.subarray(this.#start, at);
    this.#buffer = new ArrayBuffer(Math.max(chunkBytes, begun.length * 2 + more + 4_096 + freeBytes));
    this.#limit = this.#buffer.byteLength - freeBytes;
    this.#bytes = new Uint8Array(this.#buffer);
    this.#bytes.set(begun);
    this.numbers = new DataView(this.#buffer);
    this.end -= this.#start;
    this.#start = 0;
    return begun.length;
  }
}

/** Ids, digests and names of timers recur. Shorter texts are spelled out as fast as they are found. */
const knownTexts = new Map<string, EncodedText>();
const knownTextsMax = 1_024;
const knownLengthMin = 8;

/**
 * A short text enters the cache only at every seventh miss. A text that recurs often still gets in, while the many ids
 * of a large network mostly stay out.
 */
const missesPerText = 7;
let misses = 0;

function learnText(text: string): EncodedText | undefined {
  misses = (misses + 1) % missesPerText;
  if (misses > 0 && text.length < 32) return undefined;
  const encoded = encodedText(text);
  if (encoded === undefined) return undefined;
  if (knownTexts.size === knownTextsMax) knownTexts.clear();
  knownTexts.set(text, encoded);
  return encoded;
}
