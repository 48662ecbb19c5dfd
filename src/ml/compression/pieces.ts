/** A vector whose coordinates travel in several forms, such as compressed weights and exact statistics. */
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import type { Range } from '../models/tensor-kinds.ts';
import { compress, compressedBytes, CompressionRefused, decompress, type Compression } from './compression.ts';

/** Some ranges of a vector, which travel together. */
export interface Piece {
  readonly method: Compression | null;
  readonly ranges: readonly Range[];
  readonly length: number;
  readonly bytes: number;
}

/** Describes the ranges of a vector that are compressed together by one method. */
export function pieceOf(method: Compression | null, ranges: readonly Range[]): Piece {
  const length = ranges.reduce((sum, range) => sum + range.length, 0);
  return { method, ranges, length, bytes: compressedBytes(method, length) };
}

export const bytesOfPieces = (pieces: readonly Piece[]): number => pieces.reduce((sum, { bytes }) => sum + bytes, 0);

/** Copies the ranges of `vector` that belong to a piece into one contiguous array. */
export function gather(piece: Piece, vector: Float32Array): Float32Array {
  const values = new Float32Array(piece.length);
  let at = 0;
  for (const { offset, length } of piece.ranges) {
    values.set(vector.subarray(offset, offset + length), at);
    at += length;
  }
  return values;
}

/** Copies a piece's consecutive values to its ranges of `into`, and returns `into`. */
export function scatter({ ranges }: Piece, values: Float32Array, into: Float32Array): Float32Array {
  let at = 0;
  for (const { offset, length } of ranges) into.set(values.subarray(at, (at += length)), offset);
  return into;
}

/** Throws `CompressionRefused`. */
export const compressPieces = (pieces: readonly Piece[], vector: Float32Array, seed: number): Uint8Array =>
  concatBytes(...pieces.map((piece) => compress(piece.method, gather(piece, vector), seed)));

/** Overwrites the coordinates of the pieces. The bytes may be hostile: throws `CompressionRefused`. */
export function decompressPieces(pieces: readonly Piece[], bytes: Uint8Array, into: Float32Array): Float32Array {
  const expected = bytesOfPieces(pieces);
  if (bytes.length !== expected) {
    throw new CompressionRefused(`${bytes.length} bytes, but these coordinates have ${expected}`);
  }
  let at = 0;
  for (const piece of pieces) {
    scatter(piece, decompress(piece.method, bytes.subarray(at, (at += piece.bytes)), piece.length), into);
  }
  return into;
}
