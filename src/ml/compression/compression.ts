/**
 * Compression of vectors, for every way of training. The method `null` is plain float32.
 *
 * The size of the bytes follows from the method and the length alone, so they have no header, and a wrong length is
 * refused before anything is read. The same vector and seed give the same bytes on every machine.
 *
 * Numbers are little-endian. Each quantiser cuts the vector into blocks, of which the last may be shorter. A block is a
 * float32 scale, and then one digit for each coordinate. A byte holds several digits as one number in their base, with
 * the first digit lowest.
 *
 * - `int8`: 1,024 coordinates a block. Scale: greatest magnitude / 127. Digit: a signed byte, times the scale. Digits
 *   in a byte: 1.
 * - `qsgd`: 512 coordinates a block. Scale: Euclidean norm. Digit: d stands for (d − `levels`) / `levels`, in base 2 ×
 *   `levels` + 1. Digits in a byte: as many as fit: 2 for 7 levels.
 * - `ternary`: 1,280 coordinates a block. Scale: mean magnitude. Digit: 0, 1 and 2 stand for 0, 1 and −1. Digits in a
 *   byte: 5.
 * - `sign`: 1,024 coordinates a block. Scale: mean magnitude. Digit: 0 and 1 stand for 1 and −1. Digits in a byte: 8.
 *
 * No decoded value is NaN or has a magnitude of 2^64 or more. A receiver refuses such a value, and a scale that is
 * negative, NaN or at least 2^64 (2^57 for `int8`). It also refuses a byte that stands for no digits, and indices that
 * are too many, too few, out of range or not ascending.
 */
import * as Schema from 'effect/Schema';
import { assert } from '../../kernel/assert.ts';
import { bytesOfFloats } from '../floats.ts';
import { qsgd, sign, ternary } from './few-bits.ts';
import { int8 } from './int8.ts';
import { topK } from './top-k.ts';
import { CompressionRefused, counterOf, refuseUnfit, type Codec } from './vectors.ts';
import { sumOf } from './workspace.ts';

export { CompressionRefused };

/** The steps of QSGD between 0 and the norm. Up to 7 a coordinate takes at most half a byte, and beyond a whole one. */
export const QsgdLevels = Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 127 }));

/** A method with all of its options, as tasks get it. */
export const Compression = Schema.Union([
  Schema.Struct({
    name: Schema.Literal('top-k'),
    keep: Schema.Finite.check(Schema.isGreaterThan(0), Schema.isLessThanOrEqualTo(1)),
    errorFeedback: Schema.Boolean,
  }),
  Schema.Struct({ name: Schema.Literal('qsgd'), levels: QsgdLevels, errorFeedback: Schema.Boolean }),
  Schema.Struct({ name: Schema.Literals(['sign', 'int8', 'ternary']), errorFeedback: Schema.Boolean }),
]);
export type Compression = typeof Compression.Type;

function codecOf(method: Compression): Codec {
  if (method.name === 'top-k') return topK(method.keep);
  if (method.name === 'qsgd') return qsgd(method.levels, method.errorFeedback);
  return { sign, int8, ternary }[method.name];
}

/** The method in a few words, such as `top-k of 1%`. */
export function compressionName(method: Compression | null): string {
  if (method?.name === 'top-k') return `top-k of ${Number((100 * method.keep).toPrecision(6))}%`;
  if (method?.name === 'qsgd') return `qsgd with ${method.levels} ${method.levels === 1 ? 'level' : 'levels'}`;
  return method?.name ?? 'float32';
}

/** The size of a vector of `length` coordinates after compression. */
export function compressedBytes(method: Compression | null, length: number): number {
  return method === null ? 4 * length : codecOf(method).bytesOf(length);
}

/**
 * `seed` is a safe integer for stochastic rounding; give each sender and step its own. Throws `CompressionRefused` for
 * NaN or infinity.
 */
export function compress(method: Compression | null, vector: Float32Array, seed: number): Uint8Array {
  assert(Number.isSafeInteger(seed), () => `the seed of a compression is ${seed}, which is no safe integer`);
  if (method === null) {
    refuseUnfit(vector);
    return bytesOfFloats(vector.slice());
  }
  const bytes = new Uint8Array(compressedBytes(method, vector.length));
  codecOf(method).encode(vector, counterOf(seed), bytes);
  return bytes;
}

/** A new vector of magnitudes below 2^64, under every method. The bytes may be hostile: throws `CompressionRefused`. */
export function decompress(method: Compression | null, bytes: Uint8Array, length: number): Float32Array {
  const expected = compressedBytes(method, length);
  if (bytes.length !== expected) {
    throw new CompressionRefused(
      `${bytes.length} bytes, but ${length} coordinates in ${compressionName(method)} have ${expected}`,
    );
  }
  const vector = new Float32Array(length);
  if (method === null) {
    bytesOfFloats(vector).set(bytes);
    refuseUnfit(vector);
  } else codecOf(method).addDecoded(bytes, 1, vector);
  return vector;
}

export interface CompressedWithFeedback {
  readonly bytes: Uint8Array;
  /** What the bytes leave out, for the next call; null where the method has no error feedback. */
  readonly residual: Float32Array | null;
}

/**
 * Error feedback (Seide et al. 2014; Stich et al. 2018): compresses vector + residual, and keeps the error. Changes
 * neither argument.
 */
export function compressWithFeedback(
  method: Compression | null,
  vector: Float32Array,
  residual: Float32Array | null,
  seed: number,
): CompressedWithFeedback {
  if (!method?.errorFeedback) return { bytes: compress(method, vector, seed), residual: null };
  if (residual !== null && residual.length !== vector.length) {
    throw new CompressionRefused(
      `the residual has ${residual.length} coordinates, but the vector has ${vector.length}`,
    );
  }
  const due = residual === null ? vector.slice() : sumOf(vector, residual);
  const bytes = compress(method, due, seed);
  codecOf(method).addDecoded(bytes, -1, due);
  return { bytes, residual: due };
}
