/**
 * The buffer into which exports and journals are written: bytes, texts, numbers and JSON, without strings in between.
 *
 * Both take several hundred bytes for each event, most of them the same names and punctuation again.
 * Those are encoded once, as a `Literal`, and copied eight bytes at a time.
 */
import type { Value, ValueMap } from '../kernel/codec.ts';
import { printableJson } from '../kernel/text/plain-words.ts';

/** A text as UTF-8, in groups of eight bytes. No eight bytes of UTF-8 are a NaN, so floats carry them unchanged. */
export interface Literal {
  readonly length: number;
  readonly groups: readonly number[];
}

export function literal(text: string): Literal {
  const length = Buffer.byteLength(text);
  const bytes = Buffer.from(`${text}        `);
  const groups: number[] = [];
  for (let at = 0; at < length; at += 8) groups.push(bytes.readDoubleLE(at));
  return { length, groups };
}

/** Several literals by name. */
export function literals<Name extends string>(texts: Readonly<Record<Name, string>>): Readonly<Record<Name, Literal>> {
  return Object.fromEntries(Object.entries<string>(texts).map(([name, text]) => [name, literal(text)])) as Record<
    Name,
    Literal
  >;
}

const cachedNamesMax = 16_384;
const cachedNameLengthMax = 200;
/** A lower limit, because many texts in values never repeat. */
const quotedNamesMax = 4_096;
/** A name of this length is spelled faster than it is found among the ids of a large network. */
const spelledLengthMax = 12;

/** Caches the literal of `form(name)`, for names that repeat: keys, kinds, node ids. */
export function literalCache(form: (name: string) => string): (name: string) => Literal {
  const cache = new Map<string, Literal>();
  return (name) => {
    let found = cache.get(name);
    if (found !== undefined) return found;
    found = literal(form(name));
    if (cache.size === cachedNamesMax) cache.clear();
    if (name.length <= cachedNameLengthMax) cache.set(name, found);
    return found;
  };
}

/** Codes of ASCII. */
export const ascii = {
  newline: 0x0a,
  space: 0x20,
  quote: 0x22,
  comma: 0x2c,
  point: 0x2e,
  zero: 0x30,
  openList: 0x5b,
  backslash: 0x5c,
  closeList: 0x5d,
  openMap: 0x7b,
  closeMap: 0x7d,
  tilde: 0x7e,
} as const;

/** Whether a letter stands for itself in a string of JSON. */
const isPlain = (code: number): boolean =>
  code >= ascii.space && code <= ascii.tilde && code !== ascii.quote && code !== ascii.backslash;

const hexDigits = Buffer.from('0123456789abcdef');
/** The two hexadecimal digits of each byte, little-endian. */
const hexPairs = Uint16Array.from({ length: 256 }, (_, byte) => hexDigits[byte >> 4]! | (hexDigits[byte & 15]! << 8));

const json = literals({ null: 'null', true: 'true', false: 'false', bytes: '{"$bytes":"' });

/** Longer than any text, and still a small integer to the engine. */
const anyLength = 0x3fff_ffff;
const billion = 1_000_000_000;

export class Output {
  #bytes = Buffer.alloc(65_536);
  #numbers = new DataView(this.#bytes.buffer);
  #length = 0;
  readonly #quote: (text: string) => string;
  readonly #keyOf: (key: string) => Literal;
  readonly #quoted = new Map<string, Literal>();

  /** `quote` turns a text into a string of JSON, and decides what becomes of unprintable characters. */
  constructor(quote: (text: string) => string = printableJson) {
    this.#quote = quote;
    this.#keyOf = literalCache((key) => `${quote(key.startsWith('$') ? `$${key}` : key)}:`);
  }

  /** Bytes written since the last `take`. */
  get length(): number {
    return this.#length;
  }

  /** Returns a copy of what was written, and empties the buffer. */
  take(): Uint8Array {
    const taken = Buffer.allocUnsafe(this.#length);
    this.#bytes.copy(taken);
    this.#length = 0;
    return taken;
  }

  /** As `take`, without the copy: the next write changes the returned bytes. */
  takeView(): Uint8Array {
    const taken = new Uint8Array(this.#numbers.buffer, 0, this.#length);
    this.#length = 0;
    return taken;
  }

  /** Removes the text that was written from `start` on, and returns it. */
  takeText(start: number): string {
    const text = this.#bytes.toString('utf8', start, this.#length);
    this.#length = start;
    return text;
  }

  /** Adds room for `count` bytes and returns their position. Eight more may be overwritten. */
  advance(count: number): number {
    const at = this.#length;
    if (at + count + 8 > this.#bytes.length) this.#grow(at + count + 8);
    this.#length = at + count;
    return at;
  }

  #grow(needed: number): void {
    const larger = Buffer.alloc(needed * 2);
    this.#bytes.copy(larger);
    this.#bytes = larger;
    this.#numbers = new DataView(larger.buffer);
  }

  /** Moves the bytes from `start` on by a distance, forward or back. */
  shift(start: number, distance: number): void {
    const end = this.advance(distance);
    this.#bytes.copyWithin(start + distance, start, end);
  }

  byteAt(position: number, byte: number): void {
    this.#bytes[position] = byte;
  }

  byte(byte: number): this {
    this.byteAt(this.advance(1), byte);
    return this;
  }

  /** Little-endian. */
  float32(value: number): this {
    const at = this.advance(4);
    this.#numbers.setFloat32(at, value, true);
    return this;
  }

  /** Little-endian. */
  float64(value: number): this {
    const at = this.advance(8);
    this.#numbers.setFloat64(at, value, true);
    return this;
  }

  /** Little-endian. */
  uint64(value: number): this {
    const at = this.advance(8);
    this.#numbers.setUint32(at, value >>> 0, true);
    this.#numbers.setUint32(at + 4, Math.floor(value / 0x1_0000_0000), true);
    return this;
  }

  literal({ length, groups }: Literal): this {
    const at = this.advance(length);
    const numbers = this.#numbers;
    for (let index = 0; index < groups.length; index += 1) numbers.setFloat64(at + index * 8, groups[index]!, true);
    return this;
  }

  /** Any text, as UTF-8, in which no code unit takes more than three bytes. */
  text(text: string): this {
    const at = this.advance(text.length * 3);
    this.#length = at + this.#bytes.write(text, at);
    return this;
  }

  /** A number as `String` writes it. */
  number(value: number): this {
    if (value >= 0 && (value | 0) === value) return this.digits(value, digitCount(value));
    if (value < 0 || !Number.isSafeInteger(value)) return this.text(String(value));
    const billions = Math.floor(value / billion);
    return this.digits(billions, digitCount(billions)).digits(value - billions * billion, 9);
  }

  /** The last `count` decimal digits of a natural number below 2^31. */
  digits(value: number, count: number): this {
    const at = this.advance(count);
    const bytes = this.#bytes;
    let rest = value | 0;
    for (let place = at + count - 1; place >= at; place -= 1) {
      const tens = (rest / 10) | 0;
      bytes[place] = ascii.zero + rest - tens * 10;
      rest = tens;
    }
    return this;
  }

  /** The eight hexadecimal digits of the lower 32 bits of a number. */
  hex32(value: number): this {
    const at = this.advance(8);
    for (let index = 0; index < 4; index += 1) {
      this.#numbers.setUint16(at + index * 2, hexPairs[(value >>> (24 - index * 8)) & 255]!, true);
    }
    return this;
  }

  /** A string of JSON, for a text that rarely repeats. */
  jsonText(text: string): this {
    const start = this.#length;
    this.byte(ascii.quote).text(text);
    const bytes = this.#bytes;
    for (let at = start + 1; at < this.#length; at += 1) {
      if (isPlain(bytes[at]!)) continue;
      this.#length = start;
      return this.text(this.#quote(text));
    }
    return this.byte(ascii.quote);
  }

  /**
   * A string of JSON, for a text that may repeat. A full cache stays as it is, so that digests do not keep replacing
   * names.
   */
  jsonName(name: string): this {
    if (name.length <= spelledLengthMax && this.#spell(name)) return this;
    let quoted = this.#quoted.get(name);
    if (quoted === undefined) {
      if (this.#quoted.size === quotedNamesMax || name.length > cachedNameLengthMax) return this.jsonText(name);
      this.#quoted.set(name, (quoted = literal(this.#quote(name))));
    }
    return this.literal(quoted);
  }

  /** Writes a string of JSON letter by letter. Returns false, and writes nothing, if a letter may need escaping. */
  #spell(text: string): boolean {
    const { length } = text;
    const at = this.advance(length + 2);
    const bytes = this.#bytes;
    bytes[at] = ascii.quote;
    for (let index = 0; index < length; index += 1) {
      const code = text.charCodeAt(index);
      if (!isPlain(code)) {
        this.#length = at;
        return false;
      }
      bytes[at + 1 + index] = code;
    }
    bytes[at + 1 + length] = ascii.quote;
    return true;
  }

  /**
   * A value in the JSON of journals (json-value.ts). Texts, bytes and lists above `lengthMax` show only their length.
   */
  json(value: Value, lengthMax: number = anyLength): this {
    if (typeof value === 'string') return value.length > lengthMax ? this.#omitted(value) : this.jsonName(value);
    if (typeof value === 'number') {
      return Number.isFinite(value) ? this.number(value) : this.text(`{"$number":"${value}"}`);
    }
    if (typeof value === 'boolean') return this.literal(value ? json.true : json.false);
    if (value === null) return this.literal(json.null);
    if (Array.isArray(value)) return value.length > lengthMax ? this.#omitted(value) : this.#jsonList(value, lengthMax);
    if (value instanceof Uint8Array) return value.length > lengthMax ? this.#omitted(value) : this.#jsonBytes(value);
    return this.#jsonMap(value as ValueMap, lengthMax);
  }

  #omitted({ length }: ArrayLike<unknown>): this {
    return this.text(`{"$omitted":${length}}`);
  }

  /** The comma before each element of a list but the first. */
  commaBefore(index: number): this {
    return index === 0 ? this : this.byte(ascii.comma);
  }

  #jsonList(list: readonly Value[], lengthMax: number): this {
    this.byte(ascii.openList);
    for (let index = 0; index < list.length; index += 1) this.commaBefore(index).json(list[index]!, lengthMax);
    return this.byte(ascii.closeList);
  }

  #jsonMap(map: ValueMap, lengthMax: number): this {
    this.byte(ascii.openMap);
    let index = 0;
    for (const key in map) {
      this.commaBefore(index).literal(this.#keyOf(key)).json(map[key]!, lengthMax);
      index += 1;
    }
    return this.byte(ascii.closeMap);
  }

  #jsonBytes(bytes: Uint8Array): this {
    const { length } = bytes;
    const at = this.literal(json.bytes).advance(length * 2);
    const numbers = this.#numbers;
    for (let index = 0; index < length; index += 1) numbers.setUint16(at + index * 2, hexPairs[bytes[index]!]!, true);
    return this.byte(ascii.quote).byte(ascii.closeMap);
  }
}

function digitCount(value: number): number {
  let count = 1;
  for (let bound = 10; value >= bound; bound *= 10) count += 1;
  return count;
}
