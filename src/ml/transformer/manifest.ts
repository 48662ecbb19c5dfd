/**
 * The manifest of a language model: what a node must know to fetch, check and run any of its layers.
 *
 * It names pieces of weights by digest, but not as blob references. A value that holds a reference carries its bytes in
 * a message and keeps them in memory, whereas every node has the manifest.
 */
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import type { Precision, TransformerShape } from './shape.ts';

export type WeightPiece = { readonly sha256: string; readonly bytes: number };

export type Manifest = {
  /** The SHA-256 of the other fields and of the tokenizer, which names the model. */
  readonly digest: string;
  readonly shape: TransformerShape;
  readonly precision: Precision;
  /** The pieces of each layer. A tied head shares pieces with the embedding. */
  readonly layers: readonly (readonly WeightPiece[])[];
  /** Tokens that end a text. */
  readonly endTokens: readonly number[];
};

/**
 * The layers `[from, to)` of a model with their weights. It keeps these blobs in the store of a node whose state holds
 * it.
 */
export type SpanWeights = {
  readonly shape: TransformerShape;
  readonly precision: Precision;
  readonly from: number;
  /** The pieces of the layers `from`, `from + 1` and so on. */
  readonly layers: readonly (readonly BlobRef[])[];
};

export const blobOfPiece = ({ sha256, bytes }: WeightPiece): BlobRef => ({ blob: sha256, bytes });

/** Names the blobs of the layers from `from` up to, but not including, `to`. */
export function spanWeights({ shape, precision, layers }: Manifest, from: number, to: number): SpanWeights {
  return { shape, precision, from, layers: layers.slice(from, to).map((pieces) => pieces.map(blobOfPiece)) };
}

/** The blobs of the layers `[from, to)`, each once. */
export function weightBlobs({ layers }: Manifest, from: number, to: number): BlobRef[] {
  return [
    ...new Map(
      layers
        .slice(from, to)
        .flat()
        .map((piece) => [piece.sha256, blobOfPiece(piece)]),
    ).values(),
  ];
}
