/**
 * What `learning/train` does before and after the gradient steps: the worker's side of a strategy, personal layers,
 * held-out data.
 *
 * Both halves are pure, and independent of the trainer that runs between them. So every strategy works with a trainer
 * process too.
 */
import { childKey, seedKey } from '../../kernel/draws.ts';
import { limits } from '../../kernel/limits.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { allocateReusable } from '../../kernel/storage/reused-buffers.ts';
import { printable } from '../../kernel/text/plain-words.ts';
import { poisonRows, scaleChange } from '../attacks/backdoor.ts';
import { flipLabels } from '../attacks/flipped-labels.ts';
import { greatestMagnitudeOf, subtractInto } from '../compression/workspace.ts';
import { encodeDataset, featuresPerSample, selectSamples, type Dataset, type Labels } from '../data/dataset.ts';
import { groupRowsByPerson, rowsOfGroups, type Split } from '../data/splits.ts';
import { bytesOfFloats, floatsOfBytes } from '../floats.ts';
import { coordinateMax, firstUnmergeable, isLostInSum, isMergeable, wideMax } from '../merging/merge.ts';
import { tensorsOf, type Model } from '../models/models.ts';
import { quadraticSamplesPerWorker } from '../models/quadratic.ts';
import {
  clearRanges,
  encodeDifference,
  isUndeclared,
  untrainedTensorsOf,
  wideTensorsOf,
} from '../models/tensor-kinds.ts';
import { withoutRanges } from '../rules/untrained-tensors.ts';
import { Answer } from '../strategies/answer.ts';
import type { BeforeTraining } from '../strategies/definition.ts';
import type { Hyperparameters } from '../strategies/schedules.ts';
import {
  definitionOf,
  exemptTensorsOf,
  isolateVector,
  namedState,
  personalTensorsOf,
  strategyTensorsOf,
  withPersonalValues,
  type Strategy,
} from '../strategies/strategy.ts';
import { permutation, streamOf } from '../streams.ts';
import { withNote } from '../training/attachments.ts';
import { kernelsRunHere } from '../training/kernel-memory.ts';
import { momentsOf, type OptimizerOptions } from '../training/optimizer.ts';
import type { PersonalScore } from '../training/personal-scores.ts';
import { divergedWords, vanishingUpdate } from '../training/public-failures.ts';
import type { TrainerReport } from '../training/trainer-reports.ts';
import {
  sampleOrder,
  samplesOfSteps,
  type LocalTrainingOptions,
  type LocalTrainingResult,
} from '../training/training.ts';
import { cancelDecayOfBiases, computeAdaptiveDecay } from '../training/weight-decay.ts';
import { readDataset, readVector } from './task-blobs.ts';
import type { TrainInput } from './task-inputs.ts';
import { readVectors, writeVectors } from './vector-blobs.ts';
import { applyMomentum } from './worker-momentum.ts';

type Input = typeof TrainInput.Type;
type Objective = { readonly proximal?: number; readonly correction?: Float32Array };

export interface BegunTraining {
  /** The initial weights; must not be modified. */
  readonly weights: Float32Array;
  /** The training data; null for the quadratic model, and where a trainer reads them. */
  readonly data: Dataset | null;
  readonly heldOut: Dataset | null;
  /** The update's weight in a merge: the size of the whole shard, including held-out samples. */
  readonly samples: number;
  readonly options: Hyperparameters &
    Objective &
    Pick<LocalTrainingOptions, 'carried' | 'attached' | 'localSteps'> &
    Pick<Input, 'seed' | 'worker' | 'round' | 'tag'>;
}

/**
 * What a worker carries from one of its rounds to the next: the vectors of its strategy, the values of its personal
 * tensors, its momentum, and the state of its trainer.
 */
export type Kept = NonNullable<Input['kept']> & {
  /** The score of an algorithm's personal model, which belongs to the same round as that model. */
  readonly score?: PersonalScore;
};

/** The result of `learning/train`. */
export type TrainResult = {
  readonly update: BlobRef;
  readonly samples: number;
  readonly loss: number;
  readonly kept?: Kept;
  /** Where the input has `addsWeights`. */
  readonly weights?: BlobRef;
  /** The numerics tag of a node with an accelerator, where the same input may give another update the next time. */
  readonly numerics?: string;
  /** Where the input has it; null from a trainer that cannot carry it. */
  readonly optimizerState?: NonNullable<Input['optimizerState']> | null;
  /** Where the input has `isReported`: what the training measured, with a trainer's own metrics. */
  readonly report?: TrainerReport;
  /** Where the input has `measure`. */
  readonly metrics?: {
    readonly steps?: number;
    readonly lossRms: number;
    readonly accuracy?: number;
    /** The rows of `own.test`, if they were held out of the training. */
    readonly heldOutSamples?: number;
  };
  /** With `measure: 'models'`: the data to evaluate models on, and the worker's own model unless it is scored already. */
  readonly own?: { readonly weights?: BlobRef; readonly test: BlobRef | null };
};

export function beginTraining(input: Input, context: TaskContext): BegunTraining {
  const { model, strategy, seed, worker, round, epochs, batch, rate, momentum, optimizer, gradientNormMax } = input;
  const shared = readVector(model, input.weights, 'weights', context);
  const weights = strategy === undefined ? shared : withPersonalTensors(strategy, input, shared, context);
  const rows = readTrainingRows(input, context);
  const options = {
    seed,
    worker,
    round,
    epochs,
    batch,
    rate,
    momentum,
    ...(input.tag !== undefined && { tag: input.tag }),
    ...(optimizer && { optimizer }),
    ...decayOf(input, rows.samples),
    ...(gradientNormMax !== undefined && { gradientNormMax }),
    ...(strategy && objectiveOf(strategy, input, weights, context)),
    ...pullOf(input, weights, context),
    ...carriedOf(input, context),
    ...attachedOf(input, context),
  };
  const begun = adaptDecay(input, { weights, options, ...rows });
  return input.steps === undefined ? begun : inSteps(begun, input.steps, model, { keepsOrder: input.keepsOrder });
}

/**
 * A merge weighs each worker by its rows. The decays of all workers therefore act as one of the sum of their penalties,
 * divided by all rows, although no node knows that count.
 */
function decayOf({ weightDecay, l2Penalty }: Input, rows: number): { readonly weightDecay?: number } {
  if (l2Penalty !== undefined && rows > 0) return { weightDecay: (weightDecay ?? 0) + l2Penalty / rows };
  return weightDecay === undefined ? {} : { weightDecay };
}

/** Raises the mlp's decay to that of `adaptivePenalty`, if that is higher. No decay then applies to its biases. */
function adaptDecay({ model, adaptivePenalty }: Input, begun: BegunTraining): BegunTraining {
  const { weights, data, options } = begun;
  if (adaptivePenalty === undefined || model.name !== 'mlp' || data === null) return begun;

  const weightDecay = Math.max(options.weightDecay ?? 0, computeAdaptiveDecay(adaptivePenalty, model, weights, data));
  const correction = cancelDecayOfBiases(model, weights, weightDecay, options.correction);
  return { ...begun, options: { ...options, weightDecay, correction } };
}

/**
 * The objective for `near`. Optimisers and trainers know a proximal term around the weights w₀ that they begin with, and
 * a constant correction of the gradient. Together these give a term around any point: λ(w − p) = λ(w − w₀) + λ(w₀ − p).
 */
function pullOf({ model, near }: Input, weights: Float32Array, context: TaskContext): Objective {
  if (near === undefined || near.strength === 0) return {};
  const point = readVector(model, near.weights, 'near.weights', context);
  const correction = weights.map((weight, index) => near.strength * (weight - point[index]!));
  const isAroundStart = correction.every((value) => value === 0);
  return {
    proximal: near.strength,
    ...(!isAroundStart && { correction: clearRanges(correction, untrainedTensorsOf(model)) }),
  };
}

function attachedOf(
  { model, kept, strategy, broadcast }: Input,
  context: TaskContext,
): Pick<LocalTrainingOptions, 'attached'> {
  if (model.name !== 'process') return {};
  const attached = {
    ...(kept?.trainer && { kept: context.read(kept.trainer) }),
    ...(strategy?.process && broadcast && { broadcast: context.read(broadcast) }),
  };
  return { attached };
}

function carriedOf(input: Input, context: TaskContext): Pick<OptimizerOptions, 'carried'> {
  const { model, optimizerState: state } = input;
  if (state === undefined) return {};
  const moments = readVectors(model, state?.moments ?? null, momentsOf(input), 'state of the optimiser', context);
  return { carried: { moments, steps: state?.steps ?? 0 } };
}

/** Why the samples of a round do not fit into memory; undefined if they do. */
export function faultOfSteps(data: Dataset, steps: number, batch: number): string | undefined {
  const samplesMax = Math.floor(limits.blobBytesMax / (featuresPerSample(data) * ('values' in data ? 4 : 1) + 4));
  if (steps * batch <= samplesMax) return undefined;
  return `${steps} steps of ${batch} samples are more than the ${samplesMax} samples that a round can hold: take fewer local steps`;
}

/**
 * The fields of a training's input for a given number of steps. Shuffling several passes together would put a row twice
 * into a batch.
 */
export function makeStepsInput(steps: number, batch: number, rows: number): Pick<Input, 'steps' | 'keepsOrder'> {
  const takesRowsTwice = rows > 0 && steps * Math.min(batch, rows) > rows;
  return takesRowsTwice ? { steps, keepsOrder: true } : { steps };
}

/** Arranges samples so that the shuffle of an epoch visits them in their present order. */
function undoShuffle(samples: Uint32Array, options: LocalTrainingOptions): Uint32Array {
  const arranged = new Uint32Array(samples.length);
  for (const [visit, place] of sampleOrder(samples.length, options, 0).entries()) arranged[place] = samples[visit]!;
  return arranged;
}

/**
 * The steps become one epoch over exactly their samples, which every kind of trainer can run. A trainer that reads its
 * own data must choose the samples itself.
 */
export function inSteps<Begun extends Pick<BegunTraining, 'data' | 'options'>>(
  begun: Begun,
  steps: number,
  model: Input['model'],
  { keepsOrder = false } = {},
): Begun {
  const { data, options } = begun;
  if (model.name === 'bowl') return { ...begun, options: { ...options, epochs: steps } };
  if (data === null) return { ...begun, options: { ...options, localSteps: steps } };
  const batch = Math.min(options.batch, data.labels.length);
  const fault = faultOfSteps(data, steps, batch);
  if (fault !== undefined) throw new TaskRefused(fault);
  const inOrder = samplesOfSteps(data.labels.length, batch, steps, options);
  const samples = keepsOrder ? undoShuffle(inOrder, options) : inOrder;
  return { ...begun, data: selectSamples(data, samples), options: { ...options, epochs: 1, batch } };
}

/** The rows of a training, as an attack may have poisoned them. */
export function readTrainingRows(
  input: Input,
  context: TaskContext,
): Pick<BegunTraining, 'data' | 'heldOut' | 'samples'> {
  const { model, labels, backdoor } = input;
  if (backdoor !== undefined && input.shard === null) throw new TaskRefused('backdoor: there is no shard to poison');
  if (model.name === 'bowl') {
    if (labels === 'flipped') throw new TaskRefused('labels: the bowl has none that could be flipped');
    return { data: null, heldOut: null, samples: quadraticSamplesPerWorker };
  }
  if (model.name === 'process' && input.shard === null) {
    if (labels === 'flipped') throw new TaskRefused('labels: the trainer reads them itself, so none can be flipped');
    return { data: null, heldOut: null, samples: 0 };
  }
  const given = readDataset(model, input.shard, 'shard', context);
  const data = labels === 'flipped' ? flipLabels(given) : given;
  const parts = holdOut(data, input.heldOut ?? 0, input.seed);
  const poisoned = backdoor && { data: poisonRows(parts.data, backdoor, input.seed) };
  return { ...parts, ...poisoned, samples: data.labels.length };
}

/**
 * Draws the rows that are held out; undefined if none is. At least one row is left to train on. If the rows have persons,
 * it draws whole persons.
 */
export function chooseHeldOut({ labels, persons }: Labels, share: number, seed: number): Split | undefined {
  if (share <= 0) return undefined;
  const groups = persons && groupRowsByPerson(persons);
  const count = (groups ?? labels).length;
  const tested = Math.min(count - 1, Math.max(1, Math.round(share * count)));
  if (tested <= 0) return undefined;
  const order = [...permutation(count, streamOf(childKey(seedKey(seed, 0), 'held out')))];
  const rowsOf = (drawn: number[]): number[] => (groups === undefined ? drawn : rowsOfGroups(groups, drawn));
  return { train: rowsOf(order.slice(tested)), test: rowsOf(order.slice(0, tested)) };
}

/** Splits a data set into the rows to train on, and those that `chooseHeldOut` draws. */
export function holdOut(
  rows: Dataset,
  share: number,
  seed: number,
): { readonly data: Dataset; readonly heldOut: Dataset | null } {
  const parts = chooseHeldOut(rows, share, seed);
  if (parts === undefined) return { data: rows, heldOut: null };
  return { data: selectSamples(rows, parts.train), heldOut: selectSamples(rows, parts.test) };
}

/** The shared model with the personal tensors that the worker kept. */
function withPersonalTensors(
  strategy: Strategy,
  { model, kept }: Input,
  shared: Float32Array,
  context: TaskContext,
): Float32Array {
  if (kept?.personal === undefined || strategy.personal.length === 0) return shared;
  const tensors = personalTensorsOf(strategy, model);
  const expected = tensors.reduce((sum, { length }) => sum + 4 * length, 0);
  if (kept.personal.bytes !== expected) {
    throw new TaskRefused(
      `personal layers: ${kept.personal.bytes} bytes were kept, but ${strategy.personal.join(', ')} have ${expected}`,
    );
  }
  return withPersonalValues(strategy, model, shared, floatsOfBytes(context.read(kept.personal)));
}

/** The input common to `beforeTraining` and `afterTraining`. */
function workerView(
  strategy: Strategy,
  names: readonly string[],
  input: Input,
  weights: Float32Array,
  context: TaskContext,
): BeforeTraining {
  const { model, round, rate, worker, kept, broadcast = null } = input;
  const state =
    names.length === 0 ? [] : readVectors(model, kept?.state ?? null, names.length, 'state of the worker', context);
  return {
    round,
    rate,
    worker,
    options: { ...strategy.options },
    tensors: strategyTensorsOf(model),
    weights: isolateVector(strategy, weights),
    state: namedState(strategy, names, state),
    broadcast: isolateVector(strategy, readVectors(model, broadcast, 1, 'broadcast', context)[0]!),
  };
}

function objectiveOf(strategy: Strategy, input: Input, weights: Float32Array, context: TaskContext): Objective {
  const definition = definitionOf(strategy);
  if (definition.beforeTraining === undefined) return {};
  const view = workerView(strategy, definition.workerState ?? [], input, weights, context);
  const answer = new Answer(strategy, 'beforeTraining', input.model, ['proximal', 'correction'], () =>
    definition.beforeTraining!(view),
  );
  return {
    ...(answer.has('proximal') && { proximal: answer.numberFromZero('proximal') }),
    ...(answer.has('correction') && {
      correction: clearRanges(answer.vector('correction'), exemptTensorsOf(strategy, input.model)),
    }),
  };
}

/** The result of the task, in which an attacker's update is scaled. */
export function finishTraining(
  input: Input,
  begun: BegunTraining,
  trained: LocalTrainingResult & TrainerReport,
  context: TaskContext,
): TrainResult {
  const factor = input.backdoor?.factor ?? 1;
  if (factor === 1) return makeResult(input, begun, trained, context);

  const weights = scaleChange(input.model, begun.weights, trained.weights, factor);
  const { update: _, ...unscaled } = trained;
  return makeResult(input, begun, { ...unscaled, weights }, context);
}

function makeResult(
  input: Input,
  given: BegunTraining,
  trained: LocalTrainingResult & TrainerReport,
  context: TaskContext,
): TrainResult {
  const begun = { ...given, samples: given.data === null ? (trained.samples ?? given.samples) : given.samples };
  const { strategy, measure } = input;
  const { loss, steps, accuracy, lossRms, carried } = trained;
  const keptByTrainer = trained.attached?.['kept'];
  const change = (): Float32Array => trained.update ?? changeSince(input, begun.weights, trained.weights);
  if (input.samplesUnit !== undefined) refuseVanishing(input, change(), begun.samples);
  const sent: Pick<TrainResult, 'update' | 'kept'> =
    strategy === undefined
      ? writeUpdate(input, change(), context)
      : updateByStrategy(strategy, input, begun, trained, context);
  const optimizerState =
    carried === undefined ? null : { moments: writeVectors(carried.moments, context), steps: carried.steps };
  const tokens = trained.scoredTokens === undefined ? {} : { scoredTokens: trained.scoredTokens };
  const result = {
    samples: begun.samples,
    loss,
    ...sent,
    ...(input.addsWeights === true && { weights: writeVectors([trained.weights], context) }),
    ...(keptByTrainer && { kept: { ...sent.kept, trainer: context.write(keptByTrainer) } }),
    ...(input.isReported === true && {
      report: { loss, accuracy, metrics: trained.metrics ?? {}, unmeasured: trained.unmeasured ?? [], ...tokens },
    }),
    ...(input.optimizerState !== undefined && { optimizerState }),
  };
  if (measure === undefined) return result;
  const metrics = { steps, lossRms, accuracy };
  // A shard of one sample has none to hold out, and training data must not be reported as test data.
  if (measure === 'training' || (input.heldOut && begun.heldOut === null)) return { ...result, metrics };
  const test = begun.heldOut === null ? input.shard : context.write(encodeDataset(begun.heldOut));
  const counted = begun.heldOut === null ? metrics : { ...metrics, heldOutSamples: begun.heldOut.labels.length };
  return { ...result, metrics: counted, own: { weights: writeVectors([trained.weights], context), test } };
}

function refuseVanishing({ model, samplesUnit }: Input, update: Float32Array, samples: number): void {
  const delta = withoutRanges(update, untrainedTensorsOf(model));
  if (samplesUnit !== undefined && isLostInSum({ delta, samples }, samplesUnit)) throw new TaskRefused(vanishingUpdate);
}

/** A difference of two models as an update; refused where a merge would refuse it, or lose it. */
export function encodeUpdate(input: Input, difference: Float32Array, samples: number): Float32Array {
  const update = changeSince(input, new Float32Array(difference.length), difference);
  refuseVanishing(input, update, samples);
  return update;
}

/** The context that writes an update. An update is short-lived, so the world `direct` keeps it without hashing it. */
export function forUpdate(context: TaskContext): TaskContext {
  return context.writeTransient === undefined ? context : { ...context, write: context.writeTransient };
}

/** Writes a change of the weights as an update of one vector. `pack` adds what travels with it. */
function writeUpdate(
  input: Input,
  change: Float32Array,
  context: TaskContext,
  pack: (bytes: Uint8Array) => Uint8Array = (bytes) => bytes,
): Pick<TrainResult, 'update' | 'kept'> {
  const kept = applyMomentum(input, change, context);
  return { update: forUpdate(context).write(pack(bytesOfFloats(change))), ...(kept && { kept }) };
}

/** The quadratic model also trains on machines without SIMD. */
const hasSimd = kernelsRunHere();

/** after − before as an update, in float32; refused where a merge would refuse it. */
function changeSince({ model }: Input, before: Float32Array, after: Float32Array): Float32Array {
  const update = hasSimd
    ? floatsOfBytes(allocateReusable(after.byteLength))
    : after.map((value, index) => value - before[index]!);
  // Encoding makes no coordinate larger.
  const isSmall = hasSimd && isMergeable(subtractInto(update, after, before));
  const untrained = untrainedTensorsOf(model);
  encodeDifference(untrained, update);
  for (const { name, kind, offset, length } of untrained) {
    if (kind !== 'counter' || after.subarray(offset, offset + length).every(isExactCount)) continue;
    const remedy = 'give it the kind statistic if it may be rounded, or count in larger units';
    throw new TaskRefused(
      `the counter ${printable(name)} has reached 2^24, from where float32 skips counts: ${remedy}`,
    );
  }

  if (isSmall || (hasSimd && isMergeable(greatestMagnitudeOf(update)))) return update;
  const index = firstUnmergeable(update, wideTensorsOf(model));
  if (index < 0) return update;
  throw new TaskRefused(`${divergedWords}: ${describeExcess(model, index, after[index]! - before[index]!)}`);
}

const isExactCount = (count: number): boolean => !(Math.abs(count) >= 16_777_216);

/** Says which tensor has the coordinate `index`, whose change no merge accepts, and what to do. */
function describeExcess(model: Model, index: number, change: number): string {
  const tensor = tensorsOf(model).findLast(({ offset }) => offset <= index)!;
  const moved = `${printable(tensor.name)} moved by ${Number(change.toPrecision(3))} in one round`;
  const remedy = 'lower the learning rate, or scale the data';
  if (!Number.isFinite(change)) return `${moved}; ${remedy}`;
  if (Math.abs(change) >= wideMax) return `${moved}, and no sum holds 2^64 or more; ${remedy}`;
  const excess = `${moved}, and a weight must move by less than ${coordinateMax}`;
  return `${excess}; ${isUndeclared(tensor) ? 'if it is a statistic, give it the kind statistic' : remedy}`;
}

function updateByStrategy(
  strategy: Strategy,
  input: Input,
  begun: BegunTraining,
  trained: LocalTrainingResult,
  context: TaskContext,
): Pick<TrainResult, 'update' | 'kept'> {
  if (strategy.process !== undefined) {
    const change = changeSince(input, begun.weights, trained.weights);
    if (strategy.process !== 'notes') return writeUpdate(input, change, context);
    return writeUpdate(input, change, context, (bytes) => withNote(bytes, trained.attached?.['note']));
  }
  const personal = personalTensorsOf(strategy, input.model);
  // The server adds the update to the shared values, from which a worker's personal ones have moved away.
  const shared = readVector(input.model, input.weights, 'weights', context);
  const withheld = strategy.averagePersonal ? [] : personal;
  const after = withheld.length === 0 ? trained.weights : trained.weights.slice();
  for (const { offset, length } of withheld) after.set(shared.subarray(offset, offset + length), offset);
  const { sent, state } = afterTraining(
    strategy,
    input,
    begun,
    { ...trained, change: changeSince(input, shared, after) },
    context,
  );
  const own = personal.map(({ offset, length }) => trained.weights.subarray(offset, offset + length));
  if (!own.every((values) => values.every(Number.isFinite))) {
    throw new TaskRefused(
      `${divergedWords}: personal layers hold numbers that are not finite; lower the learning rate`,
    );
  }
  const kept = {
    ...(state.length > 0 && { state: writeVectors(state, context) }),
    ...(own.length > 0 && { personal: writeVectors(own, context) }),
    ...applyMomentum(input, sent[0]!, context),
  };
  return { update: writeVectors(sent, forUpdate(context)), ...(Object.keys(kept).length > 0 && { kept }) };
}

function afterTraining(
  strategy: Strategy,
  input: Input,
  begun: BegunTraining,
  { change, steps, loss }: LocalTrainingResult & { change: Float32Array },
  context: TaskContext,
): { sent: Float32Array[]; state: Float32Array[] } {
  const definition = definitionOf(strategy);
  if (definition.afterTraining === undefined) return { sent: [change], state: [] };
  const { workerState: names = [], reports = false } = definition;
  const exempt = exemptTensorsOf(strategy, input.model);
  const view = workerView(strategy, names, input, begun.weights, context);
  const given = exempt.length === 0 ? isolateVector(strategy, change) : clearRanges(change.slice(), exempt);
  const keys = reports ? ['update', 'report', 'state'] : ['update', 'state'];
  const answer = new Answer(strategy, 'afterTraining', input.model, keys, () =>
    definition.afterTraining!({
      ...view,
      update: given,
      steps,
      loss,
      momentum: input.momentum,
      samples: begun.samples,
    }),
  );
  const update = answer.vector('update', given, coordinateMax);
  for (const { offset, length } of exempt) update.set(change.subarray(offset, offset + length), offset);
  const sent = reports ? [update, clearRanges(answer.vector('report', undefined, coordinateMax), exempt)] : [update];
  return { sent, state: answer.state(names, view.state) };
}
