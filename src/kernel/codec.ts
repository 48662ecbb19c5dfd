/**
 * Canonical bytes: one value, one encoding.
 *
 * CBOR (RFC 8949) in one form: definite lengths, shortest integers up to 32 bits, every other number as
 * binary64, and map keys in the bytewise order of their encoded form (§4.2.1). NaN is written with one bit
 * pattern and −0 as 0. Decoding accepts only what is written here, so a value has no second spelling
 * on the wire.
 */
import { CanonicalReader } from './encoding/canonical-reader.ts';
import { CanonicalWriter } from './encoding/canonical-writer.ts';

/** What messages, snapshots, records and task inputs are made of. */
export type Value =
  | null
  | boolean
  | number
  | string
  | Uint8Array
  | readonly Value[]
  | { readonly [key: string]: Value };

/** An object of values. */
export type ValueMap = { readonly [key: string]: Value };

/**
 * One for each encoding that is under way: a field that is computed late (late-fields.ts) may encode something itself.
 */
const writers = [new CanonicalWriter()];
let underWay = 0;

/**
 * Canonical bytes of a value. Throws `InvariantViolation` for what is not a Value.
 *
 * @example
 * ```ts
 * import { encode, equalBytes } from 'orrery';
 *
 * equalBytes(encode({ a: 1, b: 2 }), encode({ b: 2, a: 1 })); // => true
 * ```
 */
export function encode(value: Value): Uint8Array {
  const writer = (writers[underWay] ??= new CanonicalWriter());
  underWay += 1;
  try {
    return writer.begin().value(value).take();
  } finally {
    underWay -= 1;
  }
}

const strictReader = new CanonicalReader(true);
const lenientReader = new CanonicalReader(false);

/**
 * The value of the canonical bytes, or of those in [start, end); undefined when they are malformed or not canonical.
 */
export function decode(bytes: Uint8Array, start: number, end: number): Value | undefined;
export function decode(bytes: Uint8Array): Value | undefined;
export function decode(bytes: Uint8Array, start = 0, end?: number): Value | undefined {
  return readWith(strictReader, bytes, start, end);
}

/**
 * The same without checking the order of keys and the spelling of floats, for a value that is only shown to people and
 * decides nothing. Undefined when the bytes are malformed.
 */
export function decodeToShow(bytes: Uint8Array, start: number, end: number): Value | undefined;
export function decodeToShow(bytes: Uint8Array): Value | undefined;
export function decodeToShow(bytes: Uint8Array, start = 0, end?: number): Value | undefined {
  return readWith(lenientReader, bytes, start, end);
}

/** `list.map(decode)` passes an index and the list, which are not a range. */
function readWith(reader: CanonicalReader, bytes: Uint8Array, start: number, end: unknown): Value | undefined {
  return typeof end === 'number' ? reader.read(bytes, start, end) : reader.read(bytes, 0, bytes.length);
}
