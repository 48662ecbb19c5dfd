import type { BlobRef } from '../../kernel/blobs.ts';
/**
 * The sums of a large model, one chunk of coordinates at a time.
 *
 * A whole sum takes eight bytes a weight, and each pass over it misses the processor's cache. Here each chunk is added,
 * fingerprinted, packed and applied before the next. The results are those of whole sums, bit for bit.
 */
import { allocateBlob } from '../../kernel/shared-bytes.ts';
import { TaskRefused, type TaskContext } from '../../kernel/tasks.ts';
import { bytesOfFloats, floatsOfBytes } from '../floats.ts';
import { combineFingerprints, fingerprintOf } from '../merging/fingerprint.ts';
import { addInPlace, applySum, meanOf, sumUpdates, type PartialSum, type WeightedUpdate } from '../merging/merge.ts';
import { packChunks, packedSumBytesMax, PackedSumRefused, unpackChunks } from '../merging/packed-sums.ts';
import { parameterCount, tensorsOf, type Model } from '../models/models.ts';
import { settleChunk, tieTensors, untrainedTensorsOf } from '../models/tensor-kinds.ts';
import { checkedSum, readVector } from './task-blobs.ts';

/** The sums of a chunk take 256 KiB. */
export const chunkCoordinates = 32_768;

/** Whether a sum of this length is made in chunks. */
export const isChunked = (dimensions: number): boolean => dimensions > 4 * chunkCoordinates;

interface Round {
  readonly seed: number;
  readonly round: number;
  readonly samplesUnit?: number;
}

/** A packed sum as an input names it. `what` names it in a refusal. */
export interface NamedSum {
  readonly sum: BlobRef;
  readonly samples: number;
  readonly what: string;
}

export type WrittenSum = { readonly sum: BlobRef; readonly samples: number; readonly fingerprint: number };

const samplesOf = (parts: readonly { readonly samples: number }[]): number =>
  parts.reduce((sum, { samples }) => sum + samples, 0);

/** Adds at least one update. Throws `UpdateRefused`. */
export function writeSumOfUpdates(updates: readonly WeightedUpdate[], input: Round, context: TaskContext): WrittenSum {
  const { length } = updates[0]!.delta;
  const room = new Float64Array(chunkCoordinates);
  const fingerprints: number[] = [];
  function* chunks(): Generator<Float64Array> {
    for (let first = 0; first < length; first += chunkCoordinates) {
      const count = Math.min(chunkCoordinates, length - first);
      const cut = updates.map((update) => ({ ...update, delta: update.delta.subarray(first, first + count) }));
      const { sums } = sumUpdates(cut, count, input.samplesUnit, room.subarray(0, count));
      fingerprints[first / chunkCoordinates] ??= fingerprintOf(sums, input.seed, input.round, first);
      yield sums;
    }
  }
  const sum = writeChunks(chunks, length, input, context, updates);
  return { sum, samples: samplesOf(updates), fingerprint: combineFingerprints(fingerprints) };
}

/** Adds at least one packed sum, and applies the mean to the model. */
export function applySums(
  parts: readonly NamedSum[],
  input: Round & { readonly model: Model; readonly weights: BlobRef },
  context: TaskContext,
): WrittenSum & { readonly weights: BlobRef } {
  const { model } = input;
  const length = parameterCount(model);
  const untrained = untrainedTensorsOf(model);
  const before = readVector(model, input.weights, 'weights', context);
  const after = floatsOfBytes(allocateBlob(before.byteLength));
  const fingerprints: number[] = [];
  function* chunks(): Generator<Float64Array> {
    const readers = parts.map((part) => readChunks(part, length, input, context));
    for (let first = 0; first < length; first += chunkCoordinates) {
      const total = readers.map((reader) => reader.next().value!).reduce(addInPlace);
      const earlier = before.subarray(first, first + chunkCoordinates);
      const merged = applySum(earlier, total, after.subarray(first, first + chunkCoordinates));
      settleChunk(untrained, first, earlier, merged, () => meanOf(total));
      fingerprints[first / chunkCoordinates] ??= fingerprintOf(total.sums, input.seed, input.round, first);
      yield total.sums;
    }
  }
  // A sum has one encoding, so a single part is the total.
  if (parts.length === 1) Array.from(chunks());
  const sum = parts.length === 1 ? parts[0]!.sum : writeChunks(chunks, length, input, context, parts);
  if (untrained.length > 0) tieTensors(tensorsOf(model), after);
  const weights = context.write(bytesOfFloats(after));
  return { weights, sum, samples: samplesOf(parts), fingerprint: combineFingerprints(fingerprints) };
}

/** Each chunk overwrites the one before. */
function* readChunks(
  { sum, samples, what }: NamedSum,
  dimensions: number,
  { samplesUnit }: Round,
  context: TaskContext,
): Generator<PartialSum, undefined> {
  try {
    for (const chunk of unpackChunks(context.read(sum), dimensions, new Float64Array(chunkCoordinates))) {
      yield checkedSum(chunk, samples, what, samplesUnit);
    }
  } catch (error) {
    throw error instanceof PackedSumRefused ? new TaskRefused(`${what}: ${error.message}`) : error;
  }
}

/** As `writeSum`. The pages of the room that the sum does not reach take no memory. */
function writeChunks(
  chunks: () => Iterable<Float64Array>,
  dimensions: number,
  { samplesUnit }: Round,
  context: TaskContext,
  parts: readonly { readonly samples: number }[],
): BlobRef {
  const room = allocateBlob(packedSumBytesMax(dimensions));
  return context.write(packChunks(chunks, dimensions, samplesUnit === undefined ? samplesOf(parts) : 1, room));
}
