/**
 * The file of a training's checkpoint.
 *
 * It has the line "orrery checkpoint 1", the length of the header in four bytes (little-endian), the header's SHA-256,
 * the header in canonical bytes, the model as a safetensors file, and then the blobs that the header names, in the
 * order of their names.
 */
import * as Schema from 'effect/Schema';
import { BlobRefSchema, CountSchema } from '../../../authoring/protocols/message-definitions.ts';
import type { BlobsByName } from '../../../authoring/protocols/results/checkpoints.ts';
import { makeValidator } from '../../../authoring/protocols/schemas/acceptance.ts';
import { sha256Pure } from '../../../crypto/digest.ts';
import { decode, encode, type Value, type ValueMap } from '../../../kernel/codec.ts';
import { equalBytes, toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { forEachBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { CarriedSchema } from '../round-commit/carried.ts';
import type { Resumed } from './resumed.ts';

const format = 1;
const magicLine = new TextEncoder().encode(`orrery checkpoint ${format}\n`);
const digestStart = magicLine.length + 4;
const headerStart = digestStart + 32;

/** What the workers of a private training have paid in one run. */
const PaidRounds = Schema.Struct({
  /** The most rounds that one worker paid for. */
  rounds: CountSchema,
  /** Whether every site protected whole persons. */
  isByPerson: Schema.Boolean,
  /** The scenario's keys that say which of the dealt rows belong to one person. */
  rowsPerPerson: Schema.optionalKey(CountSchema),
  person: Schema.optionalKey(Schema.String),
});

/** Which rows the run and those before it have held out and trained on (resumed-split.ts). */
const RecordedSplit = Schema.Struct({
  /** By site, a digest of its held-out rows. */
  heldOut: Schema.Record(Schema.String, Schema.String),
  /** Of a dealt data set: the digests of some training rows. */
  trainedRows: Schema.Array(Schema.String),
  /** Set if a run may already have trained on rows that a later one held out. */
  isMixed: Schema.optionalKey(Schema.Boolean),
});

export type PaidRounds = typeof PaidRounds.Type;
export type RecordedSplit = typeof RecordedSplit.Type;

export type TrainingCheckpoint = Resumed & {
  /** The name of the model's blob. */
  readonly weights: string;
  readonly workers: Readonly<Record<NodeId, ValueMap>>;
  /** A text form of the settings needed to interpret the states. */
  readonly strategy: string;
  /** With early stopping, the weights of the best round. */
  readonly bestModel?: BlobRef;
  /** Checkpoints of 0.5.0 and earlier lack both of these, and only a training with `privacy` has `paid`. */
  readonly paid?: PaidRounds;
  readonly split?: RecordedSplit;
};

export interface ReadCheckpoint {
  readonly checkpoint: TrainingCheckpoint;
  readonly modelFile: Uint8Array;
  /** Not yet verified against their names (hashes), which a blob store computes anyway. */
  readonly blobs: readonly { readonly name: string; readonly bytes: Uint8Array }[];
}

const Fields = Schema.Record(Schema.String, Schema.Unknown);
const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(1));
const Header = Schema.Struct({
  checkpoint: Schema.Struct({
    round: Count,
    weights: Schema.String,
    modelBefore: Schema.NullOr(BlobRefSchema),
    carried: Fields,
    workers: Schema.Record(Schema.String, Fields),
    strategy: Schema.String,
    bestModel: Schema.optionalKey(BlobRefSchema),
    paid: Schema.optionalKey(PaidRounds),
    split: Schema.optionalKey(RecordedSplit),
  }),
  modelBytes: Count,
  /** Checkpoints of 0.5.0 and earlier lack it. */
  modelHeaderDigest: Schema.optionalKey(Schema.String),
});

/**
 * The SHA-256 of all that precedes the numbers in a safetensors file: a length in eight bytes, and a header of that
 * length. `weights` covers only the numbers, but a resumed training also trusts the metadata, such as the earlier noise.
 */
function digestOfModelHeader(modelFile: Uint8Array): string {
  const headerBytes = modelFile.subarray(0, 8).reduceRight((length, byte) => 256 * length + byte, 0);
  return toHex(sha256Pure(modelFile.subarray(0, 8 + headerBytes)));
}

/** The blobs that a value names, each once, by name. */
export function blobsIn(value: Value): BlobRef[] {
  const refs = new Map<string, BlobRef>();
  forEachBlobRef(value, (ref) => refs.set(`${ref.blob} ${ref.bytes}`, ref));
  return [...refs.keys()].sort().map((key) => refs.get(key)!);
}

/** The file in chunks; undefined where a blob is gone. */
export function encodeCheckpointFile(
  checkpoint: TrainingCheckpoint,
  modelFile: Uint8Array,
  named: BlobsByName,
): Uint8Array[] | undefined {
  const blobs = blobsIn(checkpoint).map(({ blob }) => named(blob));
  if (!blobs.every((bytes) => bytes !== undefined)) return undefined;
  const header = encode({
    checkpoint,
    modelBytes: modelFile.length,
    modelHeaderDigest: digestOfModelHeader(modelFile),
  });
  const length = new Uint8Array(4);
  new DataView(length.buffer).setUint32(0, header.length, true);
  return [magicLine, length, sha256Pure(header), header, modelFile, ...blobs];
}

/** Parses a checkpoint file. On failure, returns the error as text to follow the file's name. */
export function parseCheckpointFile(file: Uint8Array): ReadCheckpoint | string {
  const found = /^orrery checkpoint (\d+)\n/u.exec(new TextDecoder().decode(file.subarray(0, 32)))?.[1];
  if (found === undefined) return 'is not an Orrery checkpoint';
  if (found !== String(format)) return `has format ${found}, and this version of Orrery reads format ${format}`;
  if (file.length < headerStart) return 'is damaged: it ends before its header';
  let at = headerStart;
  const take = (count: number): Uint8Array => file.subarray(at, (at += count));
  const bytes = take(new DataView(file.buffer, file.byteOffset).getUint32(magicLine.length, true));
  const header: unknown = equalBytes(sha256Pure(bytes), file.subarray(digestStart, headerStart))
    ? decode(bytes)
    : undefined;
  if (!Schema.is(Header)(header) || !makeValidator(CarriedSchema)(header.checkpoint.carried)) {
    return 'is damaged: its header cannot be read';
  }
  const checkpoint = header.checkpoint as TrainingCheckpoint;
  const refs = blobsIn(checkpoint);
  if (refs.some((ref) => !Number.isInteger(ref.bytes) || ref.bytes < 0 || ref.bytes > limits.modelBlobBytesMax)) {
    return 'is damaged: its header gives a state an impossible size';
  }
  const modelFile = take(header.modelBytes);
  const blobs = refs.map((ref) => ({ name: ref.blob, bytes: take(ref.bytes) }));
  if (at !== file.length) return `is damaged: it has ${file.length} bytes, and its header says ${at}`;
  if (header.modelHeaderDigest !== undefined && header.modelHeaderDigest !== digestOfModelHeader(modelFile)) {
    return "is damaged: its model's metadata do not match their checksum";
  }
  return { checkpoint, modelFile, blobs };
}
