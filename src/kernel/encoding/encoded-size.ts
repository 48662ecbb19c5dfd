/** Measures the canonical bytes of a value (codec.ts) without writing them, so that a limit can refuse it first. */
import { InvariantViolation } from '../assert.ts';
import type { Value, ValueMap } from '../codec.ts';
import { limits } from '../limits.ts';
import { knownConstant } from '../values/constant-values.ts';

const binary64Bytes = 9;
/** A loop reads a text of this length faster than a pattern does. */
const loopedLengthMax = 16;
const beyondAscii = /[^\p{ASCII}]/u;

const isList = (value: readonly Value[] | ValueMap): value is readonly Value[] => Array.isArray(value);

/** The length of `encode(value)`. Throws `InvariantViolation` for a value that nests too deep. */
export function encodedSize(value: Value, depth: number = 0): number {
  if (typeof value === 'string') return stringSize(utf8Length(value));
  if (typeof value === 'number') return numberSize(value);
  if (typeof value !== 'object' || value === null) return 1;
  if (value instanceof Uint8Array) return stringSize(value.length);
  if (depth >= limits.valueDepthMax) {
    throw new InvariantViolation(`a value nests deeper than ${limits.valueDepthMax} levels`);
  }
  const known = knownConstant(value);
  if (known === undefined || depth + known.height > limits.valueDepthMax) return containerSize(value, depth);
  return (known.sizeBytes ??= containerSize(value, depth));
}

function containerSize(value: readonly Value[] | ValueMap, depth: number): number {
  let bytes = 0;
  if (isList(value)) {
    for (const item of value) bytes += encodedSize(item, depth + 1);
    return headSize(value.length) + bytes;
  }
  let fields = 0;
  for (const key in value) {
    fields += 1;
    bytes += encodedSize(key) + encodedSize(value[key]!, depth + 1);
  }
  return headSize(fields) + bytes;
}

const stringSize = (bytes: number): number => headSize(bytes) + bytes;

function headSize(argument: number): number {
  if (argument < 24) return 1;
  if (argument < 0x100) return 2;
  return argument < 0x1_0000 ? 3 : 5;
}

function numberSize(value: number): number {
  if (!Number.isInteger(value) || value < -0x1_0000_0000 || value >= 0x1_0000_0000) return binary64Bytes;
  return headSize(value < 0 ? -1 - value : value);
}

const utf8 = new TextEncoder();
const sliceLength = 8_192;
let scratch: Uint8Array | undefined;

/** The platform's encoder is about ten times as fast as a pattern. */
function longUtf8Length(text: string): number {
  scratch ??= new Uint8Array(3 * sliceLength);
  let bytes = 0;
  for (let at = 0; at < text.length;) {
    const splitsPair = (text.codePointAt(at + sliceLength - 1) ?? 0) > 0xffff;
    const end = at + sliceLength - Number(splitsPair);
    bytes += utf8.encodeInto(text.slice(at, end), scratch).written;
    at = end;
  }
  return bytes;
}

/** The bytes of a well-formed text in UTF-8. */
export function utf8Length(text: string): number {
  if (text.length > 1_024) return longUtf8Length(text);
  let bytes = text.length;
  if (bytes > loopedLengthMax && !beyondAscii.test(text)) return bytes;
  for (let index = 0; index < text.length; index += 1) {
    const unit = text.charCodeAt(index);
    const isSurrogate = (unit & 0xf800) === 0xd800;
    if (unit >= 0x80) bytes += unit < 0x800 || isSurrogate ? 1 : 2;
  }
  return bytes;
}
