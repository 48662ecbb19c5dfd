/**
 * The blobs that learning tasks read and write, checked against the model of the task.
 *
 * Blobs are untrusted: one that does not match causes a `TaskRefused` that names it.
 */
import { limits } from '../../kernel/limits.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { decodeDataset, featuresPerSample, samplesInBytes, type Dataset } from '../data/dataset.ts';
import { floatsOfBytes } from '../floats.ts';
import { isReachable, type PartialSum } from '../merging/merge.ts';
import { packSum, PackedSumRefused, unpackSum } from '../merging/packed-sums.ts';
import type { SumLayout } from '../merging/wide-sums.ts';
import {
  inputsOf,
  parameterCount,
  type DataModel,
  type Model,
  type PlacedTensor,
  type StatisticsModel,
} from '../models/models.ts';
import { quadraticSamplesPerWorker } from '../models/quadratic.ts';
import { unreleasedRangesOf, wideTensorsOf, type Range } from '../models/tensor-kinds.ts';
import { countOtherNumbers, sendsUpdate } from '../strategies/algorithm.ts';
import type { Strategy } from '../strategies/strategy.ts';

/** The float32 vector of a blob, which must have one number for each parameter of the model. */
export function readVector(model: Model, ref: BlobRef, what: string, context: TaskContext): Float32Array {
  const expectedBytes = 4 * parameterCount(model);
  if (ref.bytes !== expectedBytes) {
    throw new TaskRefused(`${what}: ${ref.bytes} bytes, but model ${model.name} has ${expectedBytes}`);
  }
  return floatsOfBytes(context.read(ref));
}

/** The dataset of a blob, which must have the inputs and classes of the model, and at least one sample. */
export function readDataset(
  model: DataModel | StatisticsModel,
  ref: BlobRef | null,
  what: string,
  context: TaskContext,
): Dataset {
  if (model.name === 'statistics') throw new TaskRefused(`${what}: statistics take no data set`);
  if (ref === null) throw new TaskRefused(`${what}: model ${model.name} needs data, and there is none`);
  const dataset = decodeDataset(context.read(ref), what, ref.blob);
  const features = featuresPerSample(dataset);
  if (features !== inputsOf(model) || dataset.classes !== model.classes) {
    const found = `${features} inputs and ${dataset.classes} classes`;
    throw new TaskRefused(`${what}: ${found}, but the model has ${inputsOf(model)} and ${model.classes}`);
  }
  if (model.name === 'cnn' && (dataset.height !== model.height || dataset.width !== model.width)) {
    const found = `images of ${dataset.height} × ${dataset.width}`;
    throw new TaskRefused(`${what}: ${found}, but the model has ${model.height} × ${model.width}`);
  }
  if (dataset.labels.length === 0) throw new TaskRefused(`${what}: there is no sample in it`);
  return dataset;
}

/** The fields of a task's input that decide the layout of its sums. */
export interface SumShape {
  readonly model: Model;
  readonly strategy?: Pick<Strategy, 'updateVectors' | 'algorithm'> | undefined;
  readonly samplesUnit?: number | undefined;
}

interface ModelLayout extends SumLayout {
  readonly wide: readonly PlacedTensor[];
}

/** The length of an update. */
export const lengthOf = ({ model, strategy }: SumShape): number =>
  parameterCount(model) * (strategy?.updateVectors ?? 1) + countOtherNumbers(strategy, model);

/** All sums of an algorithm but `update` are wide, so that nobody has to know their magnitude. */
export function layoutOf(shape: SumShape): ModelLayout {
  const { model, strategy, samplesUnit } = shape;
  const length = lengthOf(shape);
  const ofModel = sendsUpdate(strategy) ? wideTensorsOf(model) : [];
  const offset = sendsUpdate(strategy) ? parameterCount(model) : 0;
  if (strategy?.algorithm === undefined || offset === length) return { length, wide: ofModel, samplesUnit };
  return {
    length,
    wide: [...ofModel, { name: 'sums', fanIn: 1, shape: [length - offset], offset, length: length - offset }],
    samplesUnit,
  };
}

/** The coordinates of an update that DP-FedAvg does not release. */
export const listUnreleased = ({ model, strategy }: SumShape): readonly Range[] =>
  sendsUpdate(strategy) ? unreleasedRangesOf(model) : [];

/** Reads a packed sum, and checks that it has the claimed sample count and that valid updates could add up to it. */
export function readSum(
  model: Model,
  ref: BlobRef,
  samples: number,
  what: string,
  context: TaskContext,
  room?: Float64Array,
  samplesUnit?: number,
): PartialSum {
  return checkedSum(unpackOnce(context.read(ref), parameterCount(model), what, room), samples, what, samplesUnit);
}

/** The checks of `readSum`, for an unpacked sum or a chunk of one. */
export function checkedSum(packed: PartialSum, samples: number, what: string, samplesUnit?: number): PartialSum {
  const sum = samplesUnit === undefined ? packed : { sums: packed.sums, samples, samplesUnit };
  if (sum.samples !== samples) throw new TaskRefused(`${what}: it is of ${sum.samples} samples, not of ${samples}`);
  if (!isReachable(sum)) throw new TaskRefused(`${what}: no updates of ${samples} samples add up to it`);
  return sum;
}

/**
 * Small sums that this thread packed lately, by their bytes. In a simulation other members read the very same bytes a
 * moment later, and unpacking them was 1.5 % of a run with the quadratic model.
 */
const packedHere = new Map<Uint8Array, PartialSum>();
const packedHereMax = 32;
const smallSumMax = 16_384;

function unpackOnce(bytes: Uint8Array, dimensions: number, what: string, room?: Float64Array): PartialSum {
  const known = packedHere.get(bytes);
  if (known?.sums.length === dimensions) return known;
  try {
    return unpackSum(bytes, dimensions, room);
  } catch (error) {
    if (error instanceof PackedSumRefused) throw new TaskRefused(`${what}: ${error.message}`);
    throw error;
  }
}

/** Packs a sum and writes it as a blob. The samples of a sum with a unit do not fit there, and travel beside it. */
export function writeSum(sum: PartialSum, context: TaskContext): BlobRef {
  const bytes = packSum(sum.samplesUnit === undefined ? sum : { sums: sum.sums, samples: 1 });
  if (bytes.length > limits.modelBlobBytesMax) {
    throw new TaskRefused(`a sum of ${bytes.length} bytes is larger than a blob of ${limits.modelBlobBytesMax} bytes`);
  }
  if (packedHere.size >= packedHereMax) packedHere.delete(packedHere.keys().next().value!);
  if (sum.sums.length <= smallSumMax) packedHere.set(bytes, sum);
  return context.write(bytes);
}

/** A token of a usual tokeniser has about this many bytes. */
const tokenBytes = 4;

/** Estimates a dataset's samples, or its tokens of text, from its encoded length; the quadratic model has a fixed count. */
export function samplesOf(model: Model, ref: BlobRef | null): number {
  // A site has summed its columns when it read them.
  if (model.name === 'statistics') return model.of === 'auc' ? samplesOf(model.scored, ref) : 1;
  // The count of a trainer that reads its own data is known only afterwards.
  if (model.name === 'process' && ref === null) return quadraticSamplesPerWorker;
  if (model.name === 'process' && model.readsText === true) return Math.ceil(ref!.bytes / tokenBytes);
  // The index of a sample has four bytes.
  if (model.name === 'process' && model.dataset !== undefined) return samplesInBytes(ref!.bytes, 4);
  return model.name === 'bowl' ? quadraticSamplesPerWorker : samplesInBytes(ref?.bytes ?? 0, inputsOf(model));
}
