/**
 * A model in a user's TypeScript file: what the file exports, and how Orrery calls it.
 *
 * Every return value is checked, and a wrong one or an exception becomes `ModelRefused` with the names of the file and
 * the function.
 */
import * as Schema from 'effect/Schema';
import { encode } from '../../kernel/codec.ts';
import { childKey, seedKey } from '../../kernel/draws.ts';
import { toHex } from '../../kernel/encoding/bytes.ts';
import type { Sha256 } from '../../kernel/storage/blobs.ts';
import { groupDigits, printable, truncated } from '../../kernel/text/plain-words.ts';
import { moduleOf, pathOfModule } from '../../kernel/user-code/modules.ts';
import { normalisedPixels, type Dataset } from '../data/dataset.ts';
import { bytesOfFloats } from '../floats.ts';
import { streamOf } from '../streams.ts';
import type { BatchLoss, Objective } from '../training/objective.ts';
import { Base, baseWords } from './base.ts';
import { parametersMax, sizeOf } from './layers.ts';
import { ModelRefused } from './model-refused.ts';
import { FileModel, ListedTensor, parameterCount, TensorKind, tensorsOf } from './models.ts';
import { faultOfTensors, type Range } from './tensor-kinds.ts';

/** The description of the data that a model receives. */
export interface DataShape {
  /** The shape of one sample: [values], [channels, length] or [channels, height, width]. */
  readonly shape: readonly number[];
  /** The number of values per sample. */
  readonly inputs: number;
  /** The number of classes or regression targets. */
  readonly outputs: number;
  /** Where the inputs are token ids: how many tokens there are. */
  readonly vocabulary?: number | undefined;
}

/** The samples of one step of training or evaluation. */
export interface Batch extends DataShape {
  /** How many samples it has. */
  readonly size: number;
  /** size × inputs values, sample after sample. */
  readonly x: Float32Array;
  /** The class of each sample, or size × outputs numbers to predict. */
  readonly y: Float32Array;
}

/** A tensor of a model before training. */
export interface FirstTensor extends Omit<ListedTensor, 'name' | 'sameAs' | 'optional' | 'drawn'> {
  /** Row-major. */
  readonly values: ArrayLike<number>;
}

/** The values of a model's tensors, by name. */
export type Weights<Name extends string = string> = Readonly<Record<Name, Float32Array>>;

/** What a model makes of a batch. */
export interface Prediction {
  /** The mean over the batch. */
  readonly loss: number;
  /** size × outputs scores of classes, or predicted numbers. */
  readonly predictions: ArrayLike<number>;
}

/** What a model returns for one step of training. */
export interface Gradients<Name extends string = string> extends Prediction {
  /** The gradient of `loss` with respect to each trainable tensor. */
  readonly gradients: Readonly<Partial<Record<Name, ArrayLike<number>>>>;
  /** New values of statistics and counters. */
  readonly statistics?: Readonly<Partial<Record<Name, ArrayLike<number>>>>;
}

/** Three pure functions. `random` gives seeded uniforms in [0, 1). */
export interface Trainable<Name extends string = string> {
  /** A name for the frozen tensors. With it, each node makes them by `firstWeights`, and only drawn ones travel. */
  readonly base?: string;
  firstWeights(data: DataShape, random: () => number): Readonly<Record<Name, FirstTensor>>;
  gradients(weights: Weights<Name>, batch: Batch, random: () => number): Gradients<NoInfer<Name>>;
  evaluate(weights: Weights<Name>, batch: Batch): Prediction;
  /** Whether a library derives the gradients, so that they need no comparison with finite differences. */
  readonly hasAutomaticGradients?: boolean;
}

/**
 * Defines a model, as the default export of the file that `training.model` names.
 *
 * @example
 * ```ts
 * import { defineTrainable, type Batch, type Weights } from 'orrery/ml';
 *
 * // Predicts one learned number for all samples, under the squared error.
 * function fit({ level }: Weights<'level'>, { y, size }: Batch) {
 *   const errors = Array.from(y, (target) => level[0]! - target);
 *   return {
 *     loss: errors.reduce((sum, error) => sum + (error * error) / size, 0),
 *     predictions: y.map(() => level[0]!),
 *     gradients: { level: [errors.reduce((sum, error) => sum + (2 * error) / size, 0)] },
 *   };
 * }
 *
 * export default defineTrainable({
 *   firstWeights: () => ({ level: { shape: [1], values: [0] } }),
 *   gradients: fit,
 *   evaluate: fit,
 * });
 * ```
 */
export function defineTrainable<Name extends string>(model: Trainable<Name>): Trainable<Name> {
  return model;
}

/** A file model whose tensors are not known yet. */
type Source = Omit<FileModel, 'tensors'>;
type Fields = Readonly<Record<string, unknown>>;

export function refuseFile({ module }: Source, reason: string): never {
  throw new ModelRefused(printable(`${pathOfModule(module)}: ${reason}`));
}

const fieldsOf = (value: unknown): Fields => (typeof value === 'object' && value !== null ? (value as Fields) : {});
const dataShapeOf = ({ shape, inputs, classes, vocabulary }: Source): DataShape => ({
  shape: [...shape],
  inputs,
  outputs: classes,
  vocabulary,
});

/** The fields of a model file's default export, or else its named exports. */
export function exportOf(model: Source): Fields {
  const exported = moduleOf(model.module);
  return fieldsOf(exported['default'] ?? exported);
}

function call<Name extends 'firstWeights' | 'gradients' | 'evaluate'>(
  model: Source,
  name: Name,
  ...given: Parameters<Trainable[Name]>
): Fields {
  const owner = exportOf(model);
  if (typeof owner['catch'] === 'function') refuseFile(model, 'it exports a promise; write export default await …');
  const own = owner[name];
  if (typeof own !== 'function') {
    refuseFile(
      model,
      `it exports no function ${name}; write export default defineTrainable({ firstWeights, gradients, evaluate })`,
    );
  }
  let answer: unknown;
  try {
    answer = own.apply(owner, given);
  } catch (error) {
    refuseFile(model, `${name} throws ${truncated(String(error), 500)}`);
  }
  const onRejection = fieldsOf(answer)['catch'];
  if (typeof onRejection === 'function') {
    onRejection.call(answer, () => undefined); // Its rejection would end the process before the message is shown.
    refuseFile(model, `${name} returns a promise; it must not be async`);
  }
  return fieldsOf(answer);
}

function numbersOf(model: Source, value: unknown, length: number, what: string): ArrayLike<number> {
  if (!Array.isArray(value) && !ArrayBuffer.isView(value)) {
    refuseFile(model, `${what} must be an array of ${length} numbers, and there is none`);
  }
  const numbers = value as ArrayLike<number>;
  if (numbers.length !== length) {
    refuseFile(model, `${what} must be ${length} numbers in one flat array, and there are ${numbers.length}`);
  }
  for (let at = 0; at < length; at += 1) {
    if (!Number.isFinite(numbers[at])) {
      refuseFile(model, `${what} must be finite numbers, and that at index ${at} is ${String(numbers[at])}`);
    }
  }
  return numbers;
}

function firstTensors(model: Source, seed: number): Fields {
  return call(model, 'firstWeights', dataShapeOf(model), streamOf(childKey(seedKey(seed, 0), 'first-weights')));
}

/** The frozen tensors that `firstWeights` gives, except for those that are among the model's weights. */
function makeBase(source: Source, seed: number, amongWeights: readonly ListedTensor[]): Weights {
  const skipped = new Set(amongWeights.map(({ name }) => name));
  const frozen = Object.entries(firstTensors(source, seed)).flatMap(([name, given]) => {
    const { kind, shape, values } = given as FirstTensor;
    if (kind !== 'frozen' || skipped.has(name)) return [];
    const numbers = numbersOf(source, values, sizeOf(shape), `firstWeights: the values of "${name}"`);
    return [[name, Float32Array.from(numbers)] as const];
  });
  return Object.fromEntries(frozen);
}

/** FNV-1a, which shows a base that differs by accident. */
function checksumOf(weights: Weights): number {
  let checksum = 0x811c_9dc5;
  for (const values of Object.values(weights)) {
    for (const byte of bytesOfFloats(values)) checksum = Math.imul(checksum ^ byte, 0x0100_0193);
  }
  return checksum;
}

/** The last base that this thread made, and the description from which it follows. */
let lastBase: { readonly key: string; readonly weights: Weights } | undefined;

/** The frozen tensors that are not among a model's weights. The user's code may get only copies of them. */
function baseWeightsOf(model: FileModel): Weights {
  const { base, module } = model;
  if (base === undefined) return {};
  const key = JSON.stringify([module, base]);
  if (lastBase?.key === key) return lastBase.weights;
  const weights = makeBase(model, base.seed, model.tensors);
  if (checksumOf(weights) !== base.checksum) {
    refuseFile(model, `firstWeights gives other frozen tensors here than those of ${baseWords(base)}`);
  }
  lastBase = { key, weights };
  return weights;
}

/** The names of the frozen tensors outside of `amongWeights` whose values depend on the seed. */
function findDrawnNames(model: FileModel, seed: number, amongWeights: readonly ListedTensor[]): string[] {
  const own = makeBase(model, seed, amongWeights);
  const other = makeBase(model, seed === 1 ? 2 : 1, amongWeights);
  return Object.keys(own).filter((name) => own[name]!.some((value, at) => value !== other[name]?.[at]));
}

/** The drawn tensors in a model's base. Its file lacks them, and only a training with the same seed can make them. */
export function listLostTensors(model: FileModel): string[] {
  return model.base === undefined ? [] : findDrawnNames(model, model.base.seed, model.tensors);
}

/** Takes the frozen tensors out of a model whose file names a `base`. With `savesDrawn`, the drawn ones stay in it. */
export function withBase(model: FileModel, seed: number, sha256: Sha256, savesDrawn = false): FileModel {
  const { base: name } = exportOf(model);
  if (name === undefined) return model;
  if (!Schema.is(Base.fields.name)(name)) refuseFile(model, 'base must be a name of 1 to 200 characters');
  const unfrozen = model.tensors.filter(({ kind }) => kind !== 'frozen');
  if (unfrozen.length === 0 || unfrozen.length === model.tensors.length) {
    refuseFile(model, 'a model with a base needs tensors of the kind frozen, and others');
  }
  const drawnNames = new Set(savesDrawn ? findDrawnNames(model, seed, unfrozen) : []);
  const drawn = model.tensors.filter((tensor) => drawnNames.has(tensor.name));
  const tensors = [...unfrozen, ...drawn.map((tensor) => ({ ...tensor, drawn: true }))];

  const digestOf = (weights: Weights): string => {
    const listed = tensorsOf(model).filter((tensor) => Object.hasOwn(weights, tensor.name));
    const digests = listed.map((tensor) => [tensor.name, tensor.shape, sha256(bytesOfFloats(weights[tensor.name]!))]);
    return toHex(sha256(encode(digests)));
  };
  const weights = makeBase(model, seed, tensors);
  const withDrawn = drawn.length > 0 && { sha256WithDrawn: digestOf(makeBase(model, seed, unfrozen)) };
  const base = { name, sha256: digestOf(weights), ...withDrawn, seed, checksum: checksumOf(weights) };
  return { ...model, tensors, base };
}

/** Calls the file's `firstWeights` to find the model's tensors for these data. */
export function fileModelOf(source: Source, seed: number): FileModel {
  const form = 'such as { weight: { shape: [10, 784], values } }';
  const tensors = Object.entries(firstTensors(source, seed)).map(([name, given]) => {
    const { shape, kind, trainable = (kind ?? 'trained') === 'trained', normalisation = false } = fieldsOf(given);
    if (kind !== undefined && !Schema.is(TensorKind)(kind)) {
      refuseFile(source, `firstWeights: the kind of "${name}" must be one of ${TensorKind.literals.join(', ')}`);
    }
    const tensor: unknown = { name, shape, trainable, normalisation, ...(kind !== undefined && { kind }) };
    return Schema.is(ListedTensor)(tensor)
      ? tensor
      : refuseFile(source, `firstWeights must return tensors, ${form}; "${name}" is none`);
  });
  if (!Schema.is(FileModel.fields.tensors)(tensors)) {
    refuseFile(source, `firstWeights must return 1 to 4,096 tensors, ${form}`);
  }
  const fault = faultOfTensors(tensors);
  if (fault !== undefined) refuseFile(source, `firstWeights: ${fault}`);
  const parameters = tensors.reduce((sum, { shape }) => sum + sizeOf(shape), 0);
  if (parameters > parametersMax) {
    refuseFile(
      source,
      `it has ${groupDigits(parameters)} parameters; at most ${groupDigits(parametersMax)} are possible`,
    );
  }
  return { ...source, tensors };
}

/** Gets the initial tensors of a user's model, checks them, and joins them into one vector of weights. */
export function ownFirstWeights(model: FileModel, seed: number): Float32Array {
  const given = firstTensors(model, seed);
  const weights = new Float32Array(parameterCount(model));
  for (const { name, offset, length } of tensorsOf(model)) {
    weights.set(
      numbersOf(model, fieldsOf(given[name])['values'], length, `firstWeights: the values of "${name}"`),
      offset,
    );
  }
  return weights;
}

function batchOf(model: FileModel, data: Dataset, samples: Uint32Array): Batch {
  const { inputs } = model;
  const width = data.targets === undefined ? 1 : model.classes;
  const x = new Float32Array(samples.length * inputs);
  const y = new Float32Array(samples.length * width);
  for (const [row, sample] of samples.entries()) {
    x.set(
      ('values' in data ? data.values : data.pixels).subarray(sample * inputs, (sample + 1) * inputs),
      row * inputs,
    );
    y.set((data.targets ?? data.labels).subarray(sample * width, (sample + 1) * width), row * width);
  }
  if ('pixels' in data) {
    const seen = normalisedPixels(data);
    for (let at = 0; at < x.length; at += 1) x[at] = seen[x[at]!]!;
  }
  return { ...dataShapeOf(model), size: samples.length, x, y };
}

function lossOf(
  model: FileModel,
  name: string,
  answer: Fields,
  { labels, targets, classes }: Dataset,
  samples: Uint32Array,
): BatchLoss {
  const { loss } = answer;
  if (typeof loss !== 'number' || !Number.isFinite(loss)) {
    refuseFile(model, `${name}: the loss must be a finite number, and is ${String(loss)}`);
  }
  const predictions = numbersOf(model, answer['predictions'], samples.length * classes, `${name}: the predictions`);
  let correct = 0;
  let squaredError = 0;
  for (const [row, sample] of samples.entries()) {
    let best = 0;
    for (let output = 0; output < classes; output += 1) {
      const predicted = predictions[row * classes + output]!;
      const error = predicted - (targets?.[sample * classes + output] ?? 0);
      squaredError += error * error;
      if (predicted > predictions[row * classes + best]!) best = output;
    }
    if (best === labels[sample]) correct += 1;
  }
  return { lossSum: loss * samples.length, ...(targets === undefined ? { correct } : { correct: 0, squaredError }) };
}

function differ(before: Float32Array, after: Float32Array, { offset, length }: Range): boolean {
  for (let at = offset; at < offset + length; at += 1) {
    if (before[at] !== after[at] && !Number.isNaN(before[at])) return true;
  }
  return false;
}

export interface OwnObjective extends Objective {
  /** The model's outputs for one sample; undefined if it fails on that sample. */
  outputsOf(weights: Float32Array, sample: number): ArrayLike<number> | undefined;
}

export function ownObjective(model: FileModel, data: Dataset): OwnObjective {
  const tensors = tensorsOf(model);
  // Statistics may be updated in place.
  const guarded = {
    evaluate: tensors,
    gradients: tensors.filter(({ trainable, kind }) => trainable !== false || kind === 'frozen'),
  };
  const base = Object.entries(baseWeightsOf(model));
  const lent = Object.fromEntries(base.map(([name, values]) => [name, values.slice()]));
  const splitIntoTensors = (weights: Float32Array): Weights =>
    Object.fromEntries(tensors.map(({ name, offset, length }) => [name, weights.subarray(offset, offset + length)]));
  const callWith = (
    name: 'gradients' | 'evaluate',
    weights: Float32Array,
    batch: Batch,
    ...random: [] | [() => number]
  ): Fields => {
    const before = weights.slice();
    const answer = call(model, name, { ...lent, ...splitIntoTensors(weights) }, batch, ...random);
    const changed =
      guarded[name].find((tensor) => differ(before, weights, tensor))?.name ??
      base.find(([key, values]) => differ(values, lent[key]!, { offset: 0, length: values.length }))?.[0];
    if (changed !== undefined) {
      refuseFile(model, `${name} changes the weights "${changed}"; only the optimiser may move them`);
    }
    return answer;
  };
  return {
    evaluate: (weights, samples) =>
      lossOf(model, 'evaluate', callWith('evaluate', weights, batchOf(model, data, samples)), data, samples),
    outputsOf(weights, sample) {
      try {
        const { predictions } = callWith('evaluate', weights, batchOf(model, data, Uint32Array.of(sample)));
        return numbersOf(model, predictions, data.classes, 'evaluate: the predictions');
      } catch (error) {
        if (error instanceof ModelRefused) return undefined;
        throw error;
      }
    },
    gradient(weights, samples, into, random) {
      const answer = callWith('gradients', weights, batchOf(model, data, samples), random);
      const loss = lossOf(model, 'gradients', answer, data, samples);
      const gradients = fieldsOf(answer['gradients']);
      const statistics = fieldsOf(answer['statistics']);
      for (const { name, offset, length, trainable, kind } of tensors) {
        if (kind === 'frozen' && Object.hasOwn(statistics, name)) {
          refuseFile(model, `gradients returns statistics of "${name}", which is frozen; give it the kind statistic`);
        }
        if (trainable !== false) {
          into.set(numbersOf(model, gradients[name], length, `the gradients of "${name}"`), offset);
        } else if (name in statistics) {
          weights.set(numbersOf(model, statistics[name], length, `the statistics of "${name}"`), offset);
        }
      }
      return loss;
    },
  };
}
