/** Shortens the long texts and bytes of a value that people will read. */
import { encode, type Value } from '../codec.ts';
import { isList } from '../collections/sparse-tree.ts';
import { toHex } from '../encoding/bytes.ts';
import { murmur128 } from '../hashing/murmur.ts';
import { groupDigits, truncated } from './plain-words.ts';

const wholeLengthMax = 4_096;
const keptLength = 64;

/** Tells apart values that begin alike. */
const hashOf = (bytes: Uint8Array): string => toHex(murmur128(bytes).subarray(0, 8));

function abridgedText(text: string): string {
  if (text.length <= wholeLengthMax) return text;
  const hash = hashOf(encode(text.toWellFormed()));
  return `${truncated(text, keptLength)}… (${groupDigits(text.length)} characters, hash ${hash})`;
}

/** Each long text or byte string becomes a text with its beginning, its length and a hash. */
export function abridgedValue(value: Value): Value {
  if (typeof value === 'string') return abridgedText(value);
  if (typeof value !== 'object' || value === null) return value;
  if (isList(value)) return value.map(abridgedValue);
  if (value instanceof Uint8Array) {
    if (value.length <= wholeLengthMax) return value;
    return `${toHex(value.subarray(0, keptLength / 2))}… (${groupDigits(value.length)} bytes, hash ${hashOf(value)})`;
  }
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [abridgedText(key), abridgedValue(part)]));
}
