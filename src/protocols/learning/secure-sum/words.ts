/**
 * Vectors of integers modulo 2^64, as little-endian bytes. Sums of updates reach 2^53, so 32 bits would not hold them.
 */
import type { Primitives } from '../../../crypto/primitives.ts';
import { assert } from '../../../kernel/assert.ts';
import { loadWasm } from '../../../kernel/compiling/web-assembly.ts';
import { assertLittleEndian } from '../../../ml/floats.ts';
import { wordKernels } from './word-kernels.ts';

export const wordBytes = 8;
const halfWord = 4_294_967_296;

/** A view, unless the bytes are not aligned. */
export function viewAsWords(bytes: Uint8Array): BigUint64Array {
  assertLittleEndian();
  assert(bytes.length % wordBytes === 0, 'a vector consists of whole words');
  const aligned = bytes.byteOffset % wordBytes === 0 ? bytes : new Uint8Array(bytes);
  return new BigUint64Array(aligned.buffer, aligned.byteOffset, aligned.length / wordBytes);
}

export const bytesOfWords = (words: BigUint64Array): Uint8Array =>
  new Uint8Array(words.buffer, words.byteOffset, words.byteLength);

type Kernels = Readonly<Record<'add' | 'subtract', (source: number, bytes: number) => void>>;

/** Target and source pass through the kernels' memory in pieces that fit the processor's cache. */
const pieceWords = 2_048;
const memory = new WebAssembly.Memory({ initial: 1, maximum: 1 });
const pieces = new BigUint64Array(memory.buffer);
let kernels: Kernels | undefined;

/**
 * Not in JavaScript, where a loop allocates a BigInt for each word unless the engine's best compiler happens to take
 * it.
 */
function combine(kernel: keyof Kernels, target: BigUint64Array, source: BigUint64Array): void {
  assert(source.length <= target.length, 'a vector is no longer than the sum that it enters');
  kernels ??= loadWasm<Kernels>(wordKernels, memory);
  for (let from = 0; from < source.length; from += pieceWords) {
    const count = Math.min(pieceWords, source.length - from);
    pieces.set(target.subarray(from, from + count));
    pieces.set(source.subarray(from, from + count), pieceWords);
    kernels[kernel](pieceWords * wordBytes, count * wordBytes);
    target.set(pieces.subarray(0, count), from);
  }
}

export const addWords = (target: BigUint64Array, source: BigUint64Array): void => combine('add', target, source);
export const subtractWords = (target: BigUint64Array, source: BigUint64Array): void =>
  combine('subtract', target, source);

/**
 * Adds or subtracts the stream of a seed. It is freed at once: left to the collector, the streams of one round cause
 * dozens of passes.
 */
export function applyMask(
  primitives: Primitives,
  seed: Uint8Array,
  kernel: keyof Kernels,
  vector: BigUint64Array,
): void {
  const stream = primitives.keystream(seed, vector.byteLength);
  combine(kernel, vector, viewAsWords(stream));
  (stream.buffer as ArrayBuffer).transfer(0);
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

/**
 * Reads 64-bit words as signed integers. Undefined if a word is no safe integer, which holds for nearly all words that
 * are still masked.
 */
export function integersOfWords(words: BigUint64Array): Float64Array | undefined {
  const halves = new Int32Array(words.buffer, words.byteOffset, 2 * words.length);
  const integers = new Float64Array(words.length);
  for (let index = 0; index < integers.length; index += 1) {
    integers[index] = halves[2 * index + 1]! * halfWord + (halves[2 * index]! >>> 0);
    if (Math.abs(integers[index]!) > Number.MAX_SAFE_INTEGER) return undefined;
  }
  return integers;
}
