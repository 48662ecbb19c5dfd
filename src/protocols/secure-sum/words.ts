/** Vectors of integers modulo 2^64, as little-endian bytes. Sums of updates reach 2^53, so 32 bits would not hold them. */
import { assert } from '../../kernel/assert.ts';
import { assertLittleEndian } from '../../ml/floats.ts';

export const wordBytes = 8;
const halfWord = 4_294_967_296;

/** A view, unless the bytes are not aligned. */
export function wordsOf(bytes: Uint8Array): BigUint64Array {
  assertLittleEndian();
  assert(bytes.length % wordBytes === 0, 'a vector consists of whole words');
  const aligned = bytes.byteOffset % wordBytes === 0 ? bytes : new Uint8Array(bytes);
  return new BigUint64Array(aligned.buffer, aligned.byteOffset, aligned.length / wordBytes);
}

export const bytesOfWords = (words: BigUint64Array): Uint8Array => new Uint8Array(words.buffer, words.byteOffset, words.byteLength);

/** V8 compiles these loops to machine arithmetic; `asUintN` tells it that no BigInt needs to be allocated. */
export function addWords(target: BigUint64Array, source: BigUint64Array): void {
  for (let index = 0; index < source.length; index += 1) target[index] = BigInt.asUintN(64, target[index]! + source[index]!);
}

export function subtractWords(target: BigUint64Array, source: BigUint64Array): void {
  for (let index = 0; index < source.length; index += 1) target[index] = BigInt.asUintN(64, target[index]! - source[index]!);
}

/** Safe integers in two's complement. */
export function wordsOfIntegers(integers: Float64Array): BigUint64Array {
  const halves = new Int32Array(2 * integers.length);
  for (let index = 0; index < integers.length; index += 1) {
    halves[2 * index] = integers[index]!;
    halves[2 * index + 1] = Math.floor(integers[index]! / halfWord);
  }
  return new BigUint64Array(halves.buffer);
}

/** Undefined if a word is no safe integer, as nearly all are while a mask is left on them. */
export function integersOfWords(words: BigUint64Array): Float64Array | undefined {
  const halves = new Int32Array(words.buffer, words.byteOffset, 2 * words.length);
  const integers = new Float64Array(words.length);
  for (let index = 0; index < integers.length; index += 1) {
    integers[index] = halves[2 * index + 1]! * halfWord + (halves[2 * index]! >>> 0);
    if (Math.abs(integers[index]!) > Number.MAX_SAFE_INTEGER) return undefined;
  }
  return integers;
}
