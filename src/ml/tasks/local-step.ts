/** `learning/train` under a strategy with the function `local`: what it is given, and what becomes of its result. */
import * as Schema from 'effect/Schema';
import type { TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { scaleChange } from '../attacks/backdoor.ts';
import { isBounded } from '../compression/workspace.ts';
import { encodeDataset, type Dataset } from '../data/dataset.ts';
import { wideMax } from '../merging/merge.ts';
import { type Model, type DataModel } from '../models/models.ts';
import { readStored } from '../own-jobs/job-values.ts';
import {
  checkTensor,
  formatShape,
  isPlainTensor,
  joinTensors,
  listShapesOfModel,
  requireSoundValues,
  ResultRefused,
  splitTensors,
  type Named,
} from '../own-jobs/tensors.ts';
import {
  hasPersonalModels,
  placeSums,
  predictsPersonally,
  sendsReplies,
  type Algorithm,
  type PlacedSum,
} from '../strategies/algorithm.ts';
import { copyValues, pickValues, readValues, writeValues, type Values } from '../strategies/values.ts';
import { evaluateLocally } from '../training/local-training.ts';
import { PersonalScore } from '../training/personal-scores.ts';
import { evaluateByProcess } from '../training/trainer-calls.ts';
import type { TrainerReport } from '../training/trainer-reports.ts';
import { addScaledVectors } from '../vector-arithmetic.ts';
import { encodeUpdate, forUpdate, readTrainingRows, type Kept, type TrainResult } from './local-training.ts';
import {
  callStart,
  callStrategy,
  readFields,
  readModelShaped,
  readShaped,
  scorePredictor,
  writeStrategyPredictor,
  type CallBasis,
} from './strategy-calls.ts';
import { readDataset, readVector } from './task-blobs.ts';
import type { TrainInput } from './task-inputs.ts';
import { writeVectors } from './vector-blobs.ts';
import { applyMomentum } from './worker-momentum.ts';

type Input = typeof TrainInput.Type & CallBasis;

/**
 * Gives a reader of what the worker has before its training: from the server, and from its last counted round. Each call
 * of the reader makes new copies, because `local` may change what it is given.
 */
function makeGivenReader(input: Input, context: TaskContext): () => Values {
  const { broadcast, addressed, workerState } = input.strategy.algorithm;
  let started: Values | undefined;
  return () => {
    const sent = readValues(input.broadcast, 'the broadcast', context);
    const kept = readValues(input.kept?.state, 'the state of the worker', context);
    const isNew = (sent === undefined && broadcast.length > 0) || (kept === undefined && workerState.length > 0);
    const first = isNew ? copyValues((started ??= callStart(input, context))) : {};
    const needsPersonal = kept === undefined && workerState.includes('personal');
    const shared = needsPersonal ? { personal: readStored(input.weights, [], input, context) } : {};
    return {
      ...pickValues(broadcast, sent, first),
      ...pickValues(addressed, readValues(input.addressed, 'what the server has for this worker', context)),
      ...pickValues(workerState, kept, first, shared),
    };
  };
}

/** The change of the model, from `update` or from the trained `weights`. An attack may scale it. */
function readUpdate(fields: Values, input: Input, context: TaskContext): Float32Array {
  const { model, backdoor } = input;
  const before = readVector(model, input.weights, 'weights', context);
  const update =
    fields['update'] === undefined
      ? addScaledVectors([
          [1, readModelShaped(fields['weights'], 'weights', model, before)],
          [-1, before],
        ])
      : readModelShaped(fields['update'], 'update', model);
  return backdoor === undefined ? update : scaleChange(model, new Float32Array(update.length), update, backdoor.factor);
}

function readSum({ name, shape, shapes }: PlacedSum, value: unknown, model: Model): Float32Array {
  if (shape === 'model') return readModelShaped(value, name, model);
  if (!Array.isArray(shape)) return readShaped(value, name, shapes, 'its declaration under sums');
  const isList = ArrayBuffer.isView(value) || Array.isArray(value);
  const tensor = checkTensor(isList ? { shape: [(value as unknown[]).length], values: value } : value, name);
  requireSoundValues(tensor, name);
  if (tensor.shape.join() === shape.join()) return tensor.values;
  throw new ResultRefused(`${name} in the shape ${formatShape(tensor.shape)}, and sums declares ${formatShape(shape)}`);
}

/** The worker's vector: all sums, one after the other. */
function writeSums(
  fields: Values,
  input: Input,
  samples: number,
  context: TaskContext,
): Pick<TrainResult, 'update' | 'kept'> {
  const { model } = input;
  const vectors = placeSums(input.strategy.algorithm, model).map((sum) => {
    if (sum.name === 'update') return encodeUpdate(input, readUpdate(fields, input, context), samples);
    const values = readSum(sum, fields[sum.name], model);
    if (isBounded(values, wideMax)) return values;
    throw new ResultRefused(`a number from 2^64 on in ${sum.name}, which no sum holds`);
  });
  const kept = applyMomentum(input, vectors[0]!, context);
  return { update: writeVectors(vectors, forUpdate(context)), ...(kept && { kept }) };
}

function writeReply(fields: Values, input: Input, context: TaskContext): Pick<TrainResult, 'update' | 'kept'> {
  const { replies } = input.strategy.algorithm;
  const update = replies.includes('update') && (fields['update'] === undefined || input.backdoor !== undefined);
  const derived = update
    ? { update: splitTensors(readUpdate(fields, input, context), listShapesOfModel(input.model)) }
    : {};
  return { update: writeValues(pickValues(replies, derived, fields), context) };
}

/** Throws `ResultRefused` unless the result has all that a worker sends, and nothing that the strategy does not declare. */
function readResult(result: unknown, { sums, replies, workerState }: Algorithm): Values {
  const sent = [...sums.map(({ name }) => name), ...replies];
  const takesWeights = sent.includes('update') ? ['weights'] : [];
  const fields = readFields(result, [...sent, ...takesWeights, ...workerState, 'loss', 'samples']);
  const isMissing = (name: string): boolean =>
    fields[name] === undefined && (name !== 'update' || fields['weights'] === undefined);
  const missing = sent.find(isMissing);
  if (missing !== undefined) throw new ResultRefused(`no ${missing}, which the strategy declares`);
  return fields;
}

/** A number that a library may have given as a tensor; undefined for anything else. */
function readNumber(value: unknown): number | undefined {
  const number = isPlainTensor(value) && value.values.length === 1 ? value.values[0] : value;
  return typeof number === 'number' ? number : undefined;
}

/** Only a trainer that reads its own rows knows their number. */
function countSamples(fields: Values, dealt: number): number {
  const stated = readNumber(fields['samples']);
  if (dealt > 0 && stated !== undefined) {
    throw new ResultRefused('samples, but Orrery counts the rows that it has read');
  }
  if (dealt > 0) return dealt;
  if (stated !== undefined && Number.isSafeInteger(stated) && stated >= 0) return stated;
  throw new ResultRefused("no count of samples, which is needed where the trainer reads the site's rows");
}

/** The content of the file of the worker's own model, and its score on the held-out rows. */
function assessPersonal(input: Input, values: Values, heldOut: Dataset | null, context: TaskContext): Kept {
  const { strategy, model, seed, worker, round } = input;
  const rows = input.test ? readDataset(model as DataModel, input.test, 'test set', context) : heldOut;
  const keepWithScore = (personal: BlobRef, report: TrainerReport | null): Kept => {
    const score = report && {
      samples: report.samples ?? rows?.labels.length,
      loss: report.loss,
      accuracy: report.accuracy,
    };
    return { personal, ...(Schema.is(PersonalScore)(score) && { score }) };
  };
  if (predictsPersonally(strategy)) {
    const file = writeStrategyPredictor(input, values, context);
    return keepWithScore(file, rows && scorePredictor(input, values, rows, context));
  }
  const weights = joinTensors(values['personal'] as Named);
  const file = writeVectors([weights], context);
  if (model.name === 'process' && input.shard === null) {
    return keepWithScore(file, evaluateByProcess(model, weights, {}, seed, { worker, round }));
  }
  return keepWithScore(file, rows && evaluateLocally(model as DataModel, weights, rows, seed));
}

/** The worker's next state. A value that `local` has not returned stays, and a personal model has all tensors. */
function readState(fields: Values, readGiven: () => Values, input: Input, context: TaskContext): Values {
  const { model, strategy } = input;
  const { workerState } = strategy.algorithm;
  const isWhole = workerState.every((name) => fields[name] !== undefined);
  const state = pickValues(workerState, fields, isWhole ? {} : readGiven());
  if (!('personal' in state)) return state;
  const personal = readModelShaped(
    state['personal'],
    'personal',
    model,
    readVector(model, input.weights, 'weights', context),
  );
  return { ...state, personal: splitTensors(personal, listShapesOfModel(model)) };
}

/** Calls `local`, and scores the worker's own model. Throws `TaskRefused`. */
export function runLocal(input: Input, context: TaskContext): TrainResult {
  const { strategy, worker, epochs, batch, rate, momentum, optimizer, weightDecay, steps, isStateLost = false } = input;
  const { algorithm } = strategy;
  const { data, heldOut, samples: dealt } = readTrainingRows(input, context);
  const readGiven = makeGivenReader(input, context);
  const settings = {
    epochs,
    batch,
    rate,
    momentum,
    ...(optimizer && { optimizer }),
    ...(weightDecay && { weightDecay }),
    ...(steps && { steps }),
  };
  const values = { ...readGiven(), worker, isStateLost };

  const { shard, labels = null, backdoor = null, heldOut: share = 0, seed } = input;
  const rowsOrigin = shard === null ? undefined : [shard.blob, labels, backdoor, share, seed];
  const done = callStrategy('local', input, { values, rows: data, rowsOrigin, worker, settings }, context, (result) => {
    const fields = readResult(result, algorithm);
    const samples = countSamples(fields, dealt);
    const sent = sendsReplies(strategy)
      ? writeReply(fields, input, context)
      : writeSums(fields, input, samples, context);
    const state =
      algorithm.workerState.length > 0 ? writeValues(readState(fields, readGiven, input, context), context) : undefined;
    return { ...sent, samples, state, loss: readNumber(fields['loss']) };
  });

  const { update, samples, state, loss } = done;
  const current = (): Values => ({ ...readGiven(), ...readValues(state, 'the state of the worker', context) });
  const personal = hasPersonalModels(strategy) && assessPersonal(input, current(), heldOut, context);
  const kept = { ...done.kept, ...(state && { state }), ...personal };
  const isMeasured = loss !== undefined && Number.isFinite(loss);
  const unmeasured = isMeasured ? (['accuracy'] as const) : (['loss', 'accuracy'] as const);
  const stated = isMeasured ? loss : 0;
  return {
    update,
    samples,
    loss: stated,
    ...(Object.keys(kept).length > 0 && { kept }),
    ...(input.isReported === true && { report: { loss: stated, accuracy: 0, metrics: {}, unmeasured } }),
    ...(input.measure !== undefined && { metrics: { lossRms: Math.abs(stated) } }),
    ...(input.measure === 'models' && heldOut !== null && { own: { test: context.write(encodeDataset(heldOut)) } }),
  };
}
