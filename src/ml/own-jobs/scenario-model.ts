/** Computes the scenario's own model for a user's job, at the speed of the built-in training. */
import type { Dataset } from '../data/dataset.ts';
import { firstWeights, seedOfFurtherWeights } from '../models/first-weights.ts';
import { sizeOf } from '../models/layers.ts';
import { tensorsOf, type DataModel } from '../models/models.ts';
import { untrainedTensorsOf } from '../models/tensor-kinds.ts';
import type { Stream } from '../streams.ts';
import { loadModel, outputsOf } from '../training/local-training.ts';
import { optimizerOf } from '../training/optimizer.ts';
import type { DataDescription } from '../training/trainer-calls.ts';
import type { CheckedTerms } from './gradient-terms.ts';
import type { OwnJobInput } from './job-input.ts';
import { makeUnlabelledDataset, type JobRows } from './job-rows.ts';
import { requireFiniteGradient, type OptimizerSettings } from './named-optimizer.ts';
import {
  checkTensor,
  checkTensors,
  findShapeDifference,
  formatShape,
  joinTensors,
  listShapesOfModel,
  mapNamed,
  splitTensors,
  type Named,
  type PlainTensor,
} from './tensors.ts';

/** A loss, and its gradient by each tensor. */
export interface LossAndGradients<Tensor = PlainTensor> {
  readonly loss: number;
  readonly gradients: Named<Tensor>;
}

/** Checks the weights that the user's function has given, and joins them as the built-in training takes them. */
function readWeights({ model, data }: OwnJobInput, given: Named): Float32Array {
  if (model.name === 'process') throw new Error('the model is that of a trainer: write this job as a function of it');
  if (data === null) throw new Error('the quadratic model takes no rows: choose another model');

  const named = checkTensors(given, 'the weights');
  const shapes = mapNamed(named, ({ shape }) => shape);
  const difference = findShapeDifference(shapes, listShapesOfModel(model), 'the model');
  if (difference !== undefined) throw new Error(`the weights have ${difference}`);
  return joinTensors(named);
}

/** Checks what the user's function has given, and converts it to the arguments of the built-in training. */
function readArguments(
  input: OwnJobInput,
  givenWeights: Named,
  givenX: PlainTensor,
): { readonly model: DataModel; readonly weights: Float32Array; readonly rows: Dataset } {
  const weights = readWeights(input, givenWeights);
  const { model, data } = input as OwnJobInput & { readonly data: DataDescription };
  const x = checkTensor(givenX, 'x');
  if (x.shape.length < 2 || sizeOf(x.shape.slice(1)) !== sizeOf(data.shape)) {
    throw new Error(`x has the shape ${formatShape(x.shape)}, and the model takes rows of ${formatShape(data.shape)}`);
  }
  return { model: model as DataModel, weights, rows: makeUnlabelledDataset(data, x.values) };
}

function copyLabels({ values }: PlainTensor, { labels, targets, classes }: Dataset): void {
  const into = targets ?? labels;
  if (values.length !== into.length) throw new Error(`y has ${values.length} numbers, and x needs ${into.length}`);
  if (targets === undefined && !values.every((label) => Number.isInteger(label) && label >= 0 && label < classes)) {
    throw new Error(`y must hold classes from 0 to ${classes - 1}`);
  }
  into.set(values);
}

/** The model's outputs for some inputs, in the shape `[rows, outputs]`. */
export function computeModelOutputs(input: OwnJobInput, givenWeights: Named, x: PlainTensor): PlainTensor {
  const { model, weights, rows } = readArguments(input, givenWeights, x);
  const values = rows.labels.length === 0 ? new Float32Array() : outputsOf(model, weights, rows, input.seed);
  return { shape: [rows.labels.length, rows.classes], values };
}

/**
 * The mean of the model's own loss over a batch, with its gradients. `statistics` are the model's untrained tensors after
 * that batch, such as the running means of batch normalisation. `random` decides the dropout.
 */
export function computeModelGradients(
  input: OwnJobInput,
  givenWeights: Named,
  { x, y }: Pick<JobRows, 'x' | 'y'>,
  random: Stream,
): LossAndGradients & { readonly statistics: Named } {
  const { model, weights, rows } = readArguments(input, givenWeights, x);
  copyLabels(checkTensor(y, 'y'), rows);
  const shapes = listShapesOfModel(model);
  const count = rows.labels.length;
  if (count === 0) return { loss: 0, gradients: splitTensors(weights.fill(0), shapes), statistics: {} };

  const loaded = loadModel(model, weights, rows, count);
  try {
    const { lossSum } = loaded.gradient(Uint32Array.from(rows.labels.keys()), random);
    const gradients = splitTensors(loaded.memory.floatsAt(loaded.gradients, weights.length), shapes);
    const after = loaded.memory.floatsAt(loaded.parameters, weights.length);
    const statistics = untrainedTensorsOf(model).map(({ name, shape, offset, length }) => [
      name,
      { shape, values: after.slice(offset, offset + length) },
    ]);
    return { loss: lossSum / count, gradients, statistics: Object.fromEntries(statistics) };
  } finally {
    loaded.memory.free();
  }
}

/** The batches of a job, and the generator of its dropout. */
export type Batches = { readonly data: Dataset; readonly batches: readonly Uint32Array[]; readonly random: Stream };

/**
 * Takes one step on the model's own loss for each batch, as the built-in training does. The model stays in the kernels'
 * memory for all steps. There must be a batch.
 */
export function minimizeModelLoss(
  input: OwnJobInput,
  from: Named,
  { correction, ...settings }: OptimizerSettings & CheckedTerms,
  { data, batches, random }: Batches,
): { readonly weights: Named; readonly loss: number } {
  const start = readWeights(input, from);
  const model = input.model as DataModel;
  const loaded = loadModel(model, start, data, batches[0]!.length);
  try {
    const options = { ...settings, correction: correction && joinTensors(correction) };
    const move = optimizerOf(loaded, tensorsOf(model), start, options);
    let lossSum = 0;
    for (const samples of batches) {
      lossSum += loaded.gradient(samples, random).lossSum / samples.length;
      move();
    }
    const weights = splitTensors(loaded.memory.floatsAt(loaded.parameters, start.length), listShapesOfModel(model));
    for (const [name, { values }] of Object.entries(weights)) requireFiniteGradient(name, values);
    return { weights, loss: lossSum / batches.length };
  } finally {
    loaded.memory.free();
  }
}

/** Index 0 gives the weights that a training draws by itself. */
export function drawModelWeights({ model, seed }: OwnJobInput, index: number): Named {
  if (model.name === 'process') throw new Error('the model is that of a trainer: draw its weights there');
  if (!Number.isSafeInteger(index) || index < 0) throw new Error('drawWeights takes a whole number from 0');
  return splitTensors(
    firstWeights(model, index === 0 ? seed : seedOfFurtherWeights(seed, index)),
    listShapesOfModel(model),
  );
}
