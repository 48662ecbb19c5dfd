/**
 * `learning/gossip-difference`: what a node's public model lacks of its model, ready to be compressed.
 *
 * Sign and ternary give all coordinates of a block one magnitude. What they leave out gathers in a few large
 * coordinates, which then barely move, and the models never meet. So each difference is first turned by a new random
 * rotation, which spreads those over their block (Vargaftik et al., "DRIVE", NeurIPS 2021). The receiver derives the
 * rotation from the round.
 */
import * as Schema from 'effect/Schema';
import { childKey, numberedKey, seedKey } from '../../../kernel/draws.ts';
import { TaskRefused, type TaskContext } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { Compression } from '../../../ml/compression/compression.ts';
import { bytesOfFloats } from '../../../ml/floats.ts';
import { wideMax } from '../../../ml/merging/merge.ts';
import { Model, parameterCount, tensorsOf } from '../../../ml/models/models.ts';
import { settleModel, wideTensorsOf } from '../../../ml/models/tensor-kinds.ts';
import { strategyTensorsOf } from '../../../ml/strategies/strategy.ts';
import { streamOf } from '../../../ml/streams.ts';
import { readVector } from '../../../ml/tasks/task-blobs.ts';
import { defineLearningTask } from '../../../ml/tasks/task-definition.ts';
import { Blob, Round } from '../../../ml/tasks/task-inputs.ts';
import { weightedSum } from '../../../ml/vector-arithmetic.ts';

/** No model that works has a larger weight, and squares and sums of these stay finite. */
const weightMax = 1e12;
/** The difference of two statistics of this size can still be sent. */
const statisticMax = wideMax / 4;
const blockLengthMax = 1_024;
const rootOfHalf = Math.sqrt(0.5);

/** Refuses the task if a number of a model is NaN, or too large. */
export function refuseOutsized(model: Model, vector: Float32Array, what: string): void {
  const wideNames = new Set(wideTensorsOf(model).map(({ name }) => name));
  for (const { name, offset, length } of tensorsOf(model)) {
    const limit = wideNames.has(name) ? statisticMax : weightMax;
    const unfit = vector.subarray(offset, offset + length).find((value) => !(Math.abs(value) <= limit));
    if (unfit === undefined) continue;
    const remedy = 'lower the learning rate, or scale the data';
    throw new TaskRefused(`${name} of ${what} holds ${unfit}, and must lie within ±${limit.toPrecision(2)}: ${remedy}`);
  }
}

/** The orthonormal Walsh–Hadamard transform, which is its own inverse. The length is a power of two. */
function hadamard(block: Float32Array): void {
  for (let half = 1; half < block.length; half *= 2) {
    for (let first = 0; first < block.length; first += 2 * half) {
      for (let index = first; index < first + half; index += 1) {
        const low = block[index]!;
        const high = block[index + half]!;
        block[index] = (low + high) * rootOfHalf;
        block[index + half] = (low - high) * rootOfHalf;
      }
    }
  }
}

interface Form {
  readonly model: Model;
  readonly compression?: Compression;
}

/**
 * Blocks that cover each run of trainable tensors. The last one overlaps the one before, since a short block would
 * spread little.
 */
function blocksOf(model: Model, vector: Float32Array): Float32Array[] {
  const runs: { first: number; end: number }[] = [];
  for (const { offset, length } of strategyTensorsOf(model).filter(({ trainable }) => trainable)) {
    const last = runs.at(-1);
    if (last?.end === offset) last.end += length;
    else runs.push({ first: offset, end: offset + length });
  }
  return runs.flatMap(({ first, end }) => {
    const size = Math.min(blockLengthMax, 1 << (31 - Math.clz32(end - first)));
    const starts = Array.from({ length: Math.ceil((end - first) / size) }, (_, index) =>
      Math.min(first + index * size, end - size),
    );
    return starts.map((start) => vector.subarray(start, start + size));
  });
}

/** Rotates a vector in place, where the method needs it: each block gets random signs, and then the transform. */
export function rotate(
  { model, compression }: Form,
  vector: Float32Array,
  round: number,
  way: 'forth' | 'back',
): Float32Array {
  if (compression?.name !== 'sign' && compression?.name !== 'ternary') return vector;
  const key = childKey(seedKey(0, 0), 'rotation');
  const blocks = [...blocksOf(model, vector).entries()];
  for (const [place, block] of way === 'forth' ? blocks : blocks.toReversed()) {
    const stream = streamOf(numberedKey(key, round, place));
    if (way === 'back') hadamard(block);
    for (let index = 0, signs = 0; index < block.length; index += 1, signs >>>= 1) {
      if (index % 32 === 0) signs = Math.floor(stream() * 0x1_0000_0000);
      block[index] = block[index]! * (1 - 2 * (signs & 1));
    }
    if (way === 'forth') hadamard(block);
  }
  return vector;
}

/** A node's model from its terms: the weights, and the update of a training since. */
export function modelOfTerms(model: Model, terms: readonly BlobRef[], context: TaskContext): Float32Array {
  const vectors = terms.map((term) => readVector(model, term, 'weights', context));
  const sum = new Float32Array(
    weightedSum(
      vectors,
      vectors.map(() => 1),
    ),
  );
  const [weights = sum, update] = vectors;
  return settleModel(model, weights, sum, update && (() => update));
}

/** Gives `{ vector }`. Without compression there is no `copy` to subtract, and that is the model itself. */
export const gossipDifferenceTask = defineLearningTask({
  name: 'gossip-difference',
  version: 1,
  input: Schema.Struct({
    model: Model,
    compression: Schema.optionalKey(Compression),
    round: Round,
    terms: Schema.Array(Blob),
    copy: Schema.optionalKey(Blob),
  }),
  work: ({ model, compression }) => (compression === undefined ? 4 : 26) * parameterCount(model),
  run(input, context) {
    const { model, terms, copy, round } = input;
    const vector = modelOfTerms(model, terms, context);
    refuseOutsized(model, vector, 'the model after training');
    const known = copy === undefined ? undefined : readVector(model, copy, 'the public model', context);
    const difference = known === undefined ? vector : new Float32Array(weightedSum([vector, known], [1, -1]));
    return { vector: context.write(bytesOfFloats(rotate(input, difference, round, 'forth'))) };
  },
});
