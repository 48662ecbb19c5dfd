/**
 * `learning/combine`: the merge of a user's own roles. It does the arithmetic of `learning/merge`, and differs in three
 * ways. It takes whole models as well as updates, each plain or as a `Packed`. It leaves out what cannot be merged, so
 * that one liar cannot stop a round. And it gives the aggregate too, which a node can pass on as its own update.
 */
import * as Schema from 'effect/Schema';
import { compareNodeIds } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { Compression } from '../compression/compression.ts';
import { bytesOfFloats } from '../floats.ts';
import { faultOfDelta, samplesUnitFor, type DeltaFault, type WeightedUpdate } from '../merging/merge.ts';
import { meanUpdateOf, sumWhole } from '../merging/wide-sums.ts';
import { Model, parameterCount } from '../models/models.ts';
import { applyUpdate, computeUpdate, wideTensorsOf } from '../models/tensor-kinds.ts';
import { unpackOrFindFault } from '../own-jobs/packed.ts';
import { AggregationRule, refusalOf } from '../rules/aggregation-rule.ts';
import { excessOf } from '../rules/rule-work.ts';
import { addUp } from '../training/held-out-sums.ts';
import { operationsOfCoding } from './compressed-updates.ts';
import { applyMean } from './merging-tasks.ts';
import { aggregateByRule, workOfRule } from './rule-merging.ts';
import { joinState, splitState } from './stored-memory.ts';
import { layoutOf, readVector } from './task-blobs.ts';
import { defineLearningTask } from './task-definition.ts';
import { Blob, Round } from './task-inputs.ts';

const Part = Schema.Struct({
  from: Schema.String,
  vector: Blob,
  /** Present if `vector` has the bytes of a `Packed`. It says what that was made of. */
  packs: Schema.optionalKey(Schema.Literals(['vector', 'tensors'])),
  isModel: Schema.Boolean,
  samples: Schema.Number,
});

const CombineInput = Schema.Struct({
  model: Model,
  compression: Schema.optionalKey(Compression),
  weights: Blob,
  /** The weights of the merge before this one, from which centered clipping derives its centre; null at first. */
  before: Schema.NullOr(Blob),
  rule: AggregationRule,
  /** The memory of a user's rule, as an earlier merge gave it. */
  memory: Schema.optionalKey(Blob),
  round: Round,
  parts: Schema.Array(Part).check(Schema.isMaxLength(limits.nodesMax)),
});
/** The input of `learning/combine`. */
export type CombineInput = typeof CombineInput.Type;

/** Why a part was left out of a merge. */
type Rejection = DeltaFault | 'wrongSize' | 'wrongSamples' | 'malformed';

/** The result of `learning/combine`. `counted` and `rejected` name parts by their index in the input. */
export type Combined = {
  readonly update: BlobRef;
  readonly weights: BlobRef;
  /** Present if a user's rule remembers something. */
  readonly memory?: BlobRef;
  readonly samples: number;
  readonly counted: readonly number[];
  readonly rejected: readonly { readonly index: number; readonly reason: Rejection }[];
};

/** The samples of `limits.nodesMax` parts of this size still add up to a safe integer. */
const samplesMax = 4_294_967_296;

function readNumbers(
  input: CombineInput,
  { from, vector, packs }: typeof Part.Type,
  context: TaskContext,
): Float32Array | Rejection {
  if (packs === 'tensors') return 'malformed';
  if (packs === 'vector') {
    const numbers = unpackOrFindFault(input, { packedValues: vector }, context);
    return typeof numbers === 'string' ? 'malformed' : numbers;
  }
  if (vector.bytes !== input.weights.bytes) return 'wrongSize';
  return readVector(input.model, vector, `the vector of ${from}`, context);
}

/** The update that a part stands for, or why the part is left out. */
export function readPart(input: CombineInput, part: typeof Part.Type, context: TaskContext): Float32Array | Rejection {
  const { model, weights } = input;
  const { isModel, samples } = part;
  const values = readNumbers(input, part, context);
  if (typeof values === 'string') return values;
  if (!(samples > 0 && samples <= samplesMax)) return 'wrongSamples';
  const delta = isModel ? computeUpdate(model, readVector(model, weights, 'weights', context), values) : values;
  return faultOfDelta(delta, wideTensorsOf(model)) ?? delta;
}

/** The mean weighs by whole numbers. Fractions, such as the mixing weights of gossip, are scaled to 30 bits. */
function withWholeSamples(updates: readonly WeightedUpdate[]): readonly WeightedUpdate[] {
  if (updates.every(({ samples }) => Number.isInteger(samples))) return updates;
  const largest = updates.reduce((most, { samples }) => Math.max(most, samples), 0);
  const scale = (samples: number): number => Math.max(1, Math.round((samples / largest) * 1_073_741_824));
  return updates.map((update) => ({ ...update, samples: scale(update.samples) }));
}

/** Applies the rule to updates that are in id order, and writes the aggregate and the new weights. */
function aggregate(
  input: CombineInput,
  updates: readonly WeightedUpdate[],
  context: TaskContext,
): Pick<Combined, 'update' | 'weights' | 'memory'> {
  const { model, rule } = input;
  const write = (vector: Float32Array): BlobRef => context.write(bytesOfFloats(vector));
  if (rule.name === 'mean') {
    const unit = samplesUnitFor(addUp(updates.map(({ samples }) => samples)));
    const layout = layoutOf({ model, samplesUnit: unit === 1 ? undefined : unit });
    const sum = sumWhole(updates, layout);
    return {
      update: write(new Float32Array(meanUpdateOf(sum, layout))),
      weights: applyMean(input, sum, context).weights,
    };
  }
  const { memory } = splitState(input.memory ?? null, context);
  const change = aggregateByRule(rule, { ...input, memory }, updates, context);
  const weights = applyUpdate(model, readVector(model, input.weights, 'weights', context), change);
  const stored = joinState(undefined, memory, context);
  return { update: write(change), weights: write(weights), ...(stored && { memory: stored }) };
}

function combine(input: CombineInput, context: TaskContext): Combined {
  const updates: (WeightedUpdate & { readonly index: number })[] = [];
  const rejected: Combined['rejected'][number][] = [];
  for (const [index, part] of input.parts.entries()) {
    // A learner without rows has nothing to add, and is not at fault.
    if (part.samples === 0) continue;
    const delta = readPart(input, part, context);
    if (typeof delta === 'string') rejected.push({ index, reason: delta });
    else updates.push({ index, worker: part.from, samples: part.samples, delta });
  }
  updates.sort((a, b) => compareNodeIds(a.worker, b.worker));

  const refusal = updates.length === 0 ? 'there is no update to merge' : refusalOf(input.rule, updates.length);
  if (refusal !== undefined) {
    const reasons = [...new Set(rejected.map(({ reason }) => reason))].join(', ');
    throw new TaskRefused(
      rejected.length === 0 ? refusal : `${refusal}; ${rejected.length} were left out (${reasons})`,
    );
  }
  const excess =
    input.rule.name === 'mean' ? undefined : excessOf(input.rule, updates.length, parameterCount(input.model));
  if (excess !== undefined) throw new TaskRefused(excess);
  return {
    ...aggregate(input, withWholeSamples(updates), context),
    samples: addUp(updates.map(({ samples }) => samples)),
    counted: updates.map(({ index }) => index),
    rejected,
  };
}

/** Gives a `Combined`. It is refused if too few parts remain for the rule, or too many for the limit on its work. */
export const combineTask = defineLearningTask({
  name: 'combine',
  version: 1,
  input: CombineInput,
  work({ model, compression, rule, parts }) {
    // The mean scales, weighs and adds each coordinate of each part.
    const merging =
      rule.name === 'mean' ? 3 * parts.length * parameterCount(model) : workOfRule(rule, { model }, parts.length);
    const expansions = compression === undefined ? 0 : parts.filter(({ packs }) => packs !== undefined).length;
    return merging + (2 + operationsOfCoding.decompress * expansions) * parameterCount(model);
  },
  run: combine,
});
