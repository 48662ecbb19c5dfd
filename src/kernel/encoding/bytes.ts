/** Bytes as text, and bytes compared. */
import { assert } from '../assert.ts';

const digitCodes = new TextEncoder().encode('0123456789abcdef');
const ascii = new TextDecoder();

/** A reusable buffer for the digits of a digest; longer inputs allocate their own. */
const digestDigits = new Uint8Array(64);

/**
 * Bytes in lower-case hexadecimal.
 *
 * @example
 * ```ts
 * import { toHex } from 'orrery';
 *
 * toHex(Uint8Array.of(1, 255)); // => '01ff'
 * ```
 */
export function toHex(bytes: Uint8Array): string {
  // The digits are decoded in one call, because a concatenated string stays a rope inside the engine, which makes later
  // reads ten times as slow.
  const length = bytes.length * 2;
  const buffer = length <= digestDigits.length ? digestDigits : new Uint8Array(length);
  for (let index = 0; index < bytes.length; index += 1) {
    buffer[index * 2] = digitCodes[bytes[index]! >>> 4]!;
    buffer[index * 2 + 1] = digitCodes[bytes[index]! & 15]!;
  }
  return ascii.decode(buffer.length === length ? buffer : buffer.subarray(0, length));
}

/** Bytes of lower-case hexadecimal text. */
export function fromHex(text: string): Uint8Array {
  assert(text.length % 2 === 0 && !/[^0-9a-f]/u.test(text), 'hexadecimal text with an even number of digits expected');
  const bytes = new Uint8Array(text.length / 2);
  for (let index = 0; index < bytes.length; index += 1) {
    bytes[index] = digitOf(text.charCodeAt(index * 2)) * 16 + digitOf(text.charCodeAt(index * 2 + 1));
  }
  return bytes;
}

/** 0–9 begin at 48, and a–f at 97. */
const digitOf = (code: number): number => (code < 58 ? code - 48 : code - 87);

/** Order of two byte strings: first differing byte, then length. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length);
  for (let index = 0; index < shared; index += 1) {
    const difference = a[index]! - b[index]!;
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

/**
 * Whether two byte strings are the same. Not for secrets: its time depends on the contents.
 *
 * @example
 * ```ts
 * import { equalBytes } from 'orrery';
 *
 * equalBytes(Uint8Array.of(1, 2), Uint8Array.of(1, 2)); // => true
 * ```
 */
export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

/**
 * Concatenates the parts.
 *
 * @example
 * ```ts
 * import { concatBytes } from 'orrery';
 *
 * concatBytes(Uint8Array.of(1), Uint8Array.of(2, 3)); // => Uint8Array.of(1, 2, 3)
 * ```
 */
export function concatBytes(...parts: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(parts.reduce((sum, part) => sum + part.length, 0));
  let offset = 0;
  for (const part of parts) {
    whole.set(part, offset);
    offset += part.length;
  }
  return whole;
}
