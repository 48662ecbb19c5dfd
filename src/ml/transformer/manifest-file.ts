/**
 * The manifest of a model and its tokenizer as one small file: all that a node needs which starts without the weights.
 *
 * The file is canonical CBOR. A scenario's model reaches its section in this form too, with the weights attached.
 */
import * as Schema from 'effect/Schema';
import { decode, encode } from '../../kernel/codec.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import { attachBlobs, type AttachedBlob } from '../../kernel/storage/attached-blobs.ts';
import type { BlobRef, Sha256 } from '../../kernel/storage/blobs.ts';
import type { TokenizerFiles } from '../language/tokenizer.ts';
import { ModelRefused } from '../models/model-refused.ts';
import { blobOfPiece, type Manifest, type WeightPiece } from './manifest.ts';
import { layerCount, pieceLengths, precisions, shapeProblem, type Precision, type TransformerShape } from './shape.ts';

export interface ModelParts {
  readonly shape: TransformerShape;
  readonly precision: Precision;
  readonly endTokens: readonly number[];
  readonly tokenizer: TokenizerFiles;
  readonly piecesOf: (layer: number) => readonly Uint8Array[];
}

const format = 'orrery-model-manifest';

/** The first version that has all keys of a shape. An earlier reader would overlook some, and compute other numbers. */
function chooseFormatVersion(shape: TransformerShape): number {
  const hasAny = (...keys: readonly (keyof TransformerShape)[]): boolean =>
    keys.some((key) => shape[key] !== undefined);
  if (hasAny('hasSubNorms', 'hasSquaredRelu', 'hasTernaryBlocks')) return 3;
  return hasAny('normalisesHeads', 'unrotatedLayers') ? 2 : 1;
}

/** The manifest file of a model. Unless the weights are attached, only one layer is in memory at a time. */
export function modelFile(parts: ModelParts, sha256: Sha256, attachesWeights = true): Uint8Array {
  const { shape, precision, endTokens, tokenizer, piecesOf } = parts;
  const blobs = new Map<string, AttachedBlob>();
  const layers = Array.from({ length: layerCount(shape) }, (_, layer) =>
    piecesOf(layer).map((bytes): WeightPiece => {
      const piece = { sha256: toHex(sha256(bytes)), bytes: bytes.length };
      if (attachesWeights && !blobs.has(piece.sha256)) blobs.set(piece.sha256, [blobOfPiece(piece), bytes]);
      return piece;
    }),
  );
  const file = encode({ format, version: chooseFormatVersion(shape), shape, precision, layers, endTokens, tokenizer });
  attachBlobs(file, [...blobs.values()]);
  return file;
}

const { Int, Finite } = Schema;
const Tokenizer = Schema.Struct({
  tokenizer: Schema.String,
  settings: Schema.String,
  chatTemplate: Schema.NullOr(Schema.String),
});
const Content = Schema.Struct({
  format: Schema.Literal(format),
  version: Schema.Literals([1, 2, 3]),
  shape: Schema.Struct({
    family: Schema.Literals(['gpt2', 'llama']),
    blocks: Int,
    width: Int,
    heads: Int,
    keyValueHeads: Int,
    headWidth: Int,
    hiddenWidth: Int,
    vocabulary: Int,
    contextTokens: Int,
    normEpsilon: Finite,
    rotaryFrequencies: Schema.Array(Finite),
    isHeadTied: Schema.Boolean,
    normalisesHeads: Schema.optionalKey(Schema.Boolean),
    unrotatedLayers: Schema.optionalKey(Schema.Array(Int)),
    hasSubNorms: Schema.optionalKey(Schema.Boolean),
    hasSquaredRelu: Schema.optionalKey(Schema.Boolean),
    hasTernaryBlocks: Schema.optionalKey(Schema.Boolean),
  }),
  precision: Schema.Literals(precisions),
  layers: Schema.Array(
    Schema.Array(Schema.Struct({ sha256: Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/u)), bytes: Int })),
  ),
  endTokens: Schema.Array(Int),
  tokenizer: Tokenizer,
});

const Later = Schema.Struct({ format: Schema.Literal(format), version: Int.check(Schema.isGreaterThan(3)) });

/** The content of the tokenizer's blob. */
export const TokenizerBlob = Schema.Struct({ files: Tokenizer, vocabulary: Int });

export const encodeTokenizer = (files: TokenizerFiles, { vocabulary }: { readonly vocabulary: number }): Uint8Array =>
  encode({ files, vocabulary });

interface Parsed {
  readonly fields: Omit<Manifest, 'digest'>;
  readonly tokenizer: Uint8Array;
}

/** Every run of a hunt is given the same bytes. */
const parsed = new WeakMap<Uint8Array, Parsed>();

function parse(file: Uint8Array): Parsed {
  const content: unknown = decode(file);
  if (Schema.is(Later)(content)) {
    throw new ModelRefused(`it has format ${content.version}, and this version of Orrery reads formats 1 to 3`);
  }
  if (!Schema.is(Content)(content)) throw new ModelRefused('it is damaged, or no manifest of a model');
  const { shape, precision, layers, endTokens, tokenizer } = content;
  const problem = shapeProblem(shape, precision);
  if (problem !== null) throw new ModelRefused(`its model cannot be computed: ${problem}`);
  const fits = (pieces: readonly WeightPiece[], layer: number): boolean =>
    String(pieces.map(({ bytes }) => bytes)) === String(pieceLengths(shape, precision, layer));
  if (layers.length !== layerCount(shape) || !layers.every(fits)) {
    throw new ModelRefused('its weights do not fit its shape');
  }
  return {
    fields: { shape, precision, layers, endTokens },
    tokenizer: encodeTokenizer(tokenizer, shape),
  };
}

/** Reads a manifest file, and writes its tokenizer as a blob. Throws `ModelRefused`. */
export function readManifestFile(
  file: Uint8Array,
  write: (bytes: Uint8Array) => BlobRef,
): { manifest: Manifest; tokenizer: BlobRef } {
  let content = parsed.get(file);
  if (content === undefined) parsed.set(file, (content = parse(file)));
  const tokenizer = write(content.tokenizer);
  return { manifest: { digest: write(encode([content.fields, tokenizer])).blob, ...content.fields }, tokenizer };
}
