/** Values as short texts that are equal exactly if the values are, apart from collisions of a 128-bit hash. */
import { toHex } from '../../kernel/encoding/bytes.ts';
import { murmur128 } from '../../kernel/hashing/murmur.ts';
import { truncated } from '../../kernel/text/plain-words.ts';
import { isObject } from '../../kernel/user-code/user-calls.ts';

/** A longer text is replaced by its beginning and its hash. */
const tokenLettersMax = 64;
const keptLetters = 20;
const utf8 = new TextEncoder();

/** Replaces the end of a long text by a hash of the whole text. */
export function shortened(text: string): string {
  if (text.length <= tokenLettersMax) return text;
  // A slice would keep the whole text in memory.
  const beginning = Array.from(truncated(text, keptLetters)).join('');
  return `${beginning}…#${toHex(murmur128(utf8.encode(text)))}`;
}

/** The token of a value. The order of the entries of a Map or a Set does not count. */
export const tokenOf = (value: unknown): string => shortened(textOf(value, 'sorted'));

/** A token for people, with just enough of each hash to tell values apart. */
export const tokenWords = (token: string): string => token.replaceAll(/(…#[0-9a-f]{4})[0-9a-f]{28}/gu, '$1');

/** A value as text, in which only long texts and arrays of bytes are shortened. */
export function textOf(value: unknown, entries: 'sorted' | 'in order'): string {
  if (typeof value === 'string') return shortened(JSON.stringify(value));
  if (typeof value === 'bigint') return `${value}n`;
  if (!isObject(value)) return String(value ?? null);
  if (ArrayBuffer.isView(value)) {
    const bytes = new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
    const rest = bytes.length > 8 ? `…#${toHex(murmur128(bytes))}` : '';
    return `${value instanceof Uint8Array ? '' : `${value.constructor.name} `}0x${toHex(bytes.subarray(0, 8))}${rest}`;
  }
  const inner = (part: unknown): string => textOf(part, entries);
  const joinEntries = (parts: string[]): string => (entries === 'sorted' ? parts.sort() : parts).join(', ');
  if (Array.isArray(value)) return `[${value.map(inner).join(', ')}]`;
  if (value instanceof Set) return `Set {${joinEntries([...value].map(inner))}}`;
  if (value instanceof Map) {
    return `Map {${joinEntries([...value].map(([key, part]) => `${inner(key)}: ${inner(part)}`))}}`;
  }
  const fields = Object.entries(value).filter(([, part]) => part !== undefined);
  return `{${joinEntries(fields.map(([key, part]) => `${/^\w+$/u.test(key) ? key : inner(key)}: ${inner(part)}`))}}`;
}
