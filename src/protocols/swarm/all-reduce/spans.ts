/** The coordinates of a part, and their bytes. Only trained tensors are compressed: the others travel as float32. */
import { compress, compressedBytes, decompress, type Compression } from '../../../ml/compression/compression.ts';
import {
  bytesOfPieces,
  compressPieces,
  decompressPieces,
  pieceOf,
  type Piece,
} from '../../../ml/compression/pieces.ts';
import { clearRanges, type Range } from '../../../ml/models/tensor-kinds.ts';

type Method = Compression | null;

/** The coordinates of an untrained tensor. A tensor that is not sent is 0 in every update. */
export type UntrainedRange = Range & { readonly isSent: boolean };

/** The coordinates of a part. Its length is 0 where a member's share rounds to nothing. */
export type Span = Range & {
  /** Ascending, and counted from the start of the part. Left out where there are none. */
  readonly untrained?: readonly UntrainedRange[];
};

/** A part with its share of the whole vector's untrained ranges. */
export function spanOf(part: Range, ranges: readonly UntrainedRange[] = []): Span {
  const untrained = ranges.flatMap(({ offset, length, isSent }) => {
    const first = Math.max(0, offset - part.offset);
    const end = Math.min(part.length, offset + length - part.offset);
    return first < end ? [{ offset: first, length: end - first, isSent }] : [];
  });
  return untrained.length === 0 ? part : { ...part, untrained };
}

/**
 * What the cross-check judges apart: a part's trained coordinates, and its untrained ones if it has any. The spread of a
 * large statistic would otherwise excuse any lie about the weights beside it.
 */
export function splitSides({ untrained }: Span, values: Float32Array): Float32Array[] {
  if (untrained === undefined) return [values];
  const trained = clearRanges(values.slice(), untrained);
  return [trained, values.map((value, index) => value - trained[index]!)];
}

/** How many vectors `splitSides` gives for all these parts. */
export const countSides = (spans: readonly Span[]): number =>
  spans.length + spans.filter(({ untrained }) => untrained !== undefined).length;

function piecesOf(method: Method, { length, untrained = [] }: Span): readonly Piece[] {
  const starts = [0, ...untrained.map((range) => range.offset + range.length)];
  const trained = starts.map((offset, index) => ({ offset, length: (untrained[index]?.offset ?? length) - offset }));
  const pieces = [
    pieceOf(method, trained),
    pieceOf(
      null,
      untrained.filter(({ isSent }) => isSent),
    ),
  ];
  return pieces.filter((piece) => piece.length > 0);
}

export function partBytes(method: Method, span: Span): number {
  return span.untrained === undefined ? compressedBytes(method, span.length) : bytesOfPieces(piecesOf(method, span));
}

/** Throws `CompressionRefused`. */
export function compressPart(method: Method, span: Span, values: Float32Array, seed: number): Uint8Array {
  if (span.untrained === undefined) return compress(method, values, seed);
  return compressPieces(piecesOf(method, span), values, seed);
}

/** Throws `CompressionRefused`. */
export function decompressPart(method: Method, span: Span, bytes: Uint8Array): Float32Array {
  if (span.untrained === undefined) return decompress(method, bytes, span.length);
  return decompressPieces(piecesOf(method, span), bytes, new Float32Array(span.length));
}
