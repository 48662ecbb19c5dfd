/** Computes the scenario's own model for a user's job, at the speed of the built-in training. */
import type { Dataset } from '../data/dataset.ts';
import { firstWeights, seedOfFurtherWeights } from '../models/first-weights.ts';
import { sizeOf } from '../models/layers.ts';
import type { DataModel } from '../models/models.ts';
import { untrainedTensorsOf } from '../models/tensor-kinds.ts';
import type { Stream } from '../streams.ts';
import { loadModel, outputsOf } from '../training/local-training.ts';
import type { OwnJobInput } from './job-input.ts';
import { makeUnlabelledDataset, type JobRows } from './job-rows.ts';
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

/** Checks what the user's function has given, and converts it to the arguments of the built-in training. */
function readArguments(
  { model, data }: OwnJobInput,
  givenWeights: Named,
  givenX: PlainTensor,
): { readonly model: DataModel; readonly weights: Float32Array; readonly rows: Dataset } {
  if (model.name === 'process') throw new Error('the model is that of a trainer: write this job as a function of it');
  if (data === null) throw new Error('the quadratic model takes no rows: choose another model');

  const named = checkTensors(givenWeights, 'the weights');
  const shapes = mapNamed(named, ({ shape }) => shape);
  const difference = findShapeDifference(shapes, listShapesOfModel(model), 'the model');
  if (difference !== undefined) throw new Error(`the weights have ${difference}`);

  const x = checkTensor(givenX, 'x');
  if (x.shape.length < 2 || sizeOf(x.shape.slice(1)) !== sizeOf(data.shape)) {
    throw new Error(`x has the shape ${formatShape(x.shape)}, and the model takes rows of ${formatShape(data.shape)}`);
  }
  return { model: model as DataModel, weights: joinTensors(named), rows: makeUnlabelledDataset(data, x.values) };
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

/** Index 0 gives the weights that a training draws by itself. */
export function drawModelWeights({ model, seed }: OwnJobInput, index: number): Named {
  if (model.name === 'process') throw new Error('the model is that of a trainer: draw its weights there');
  if (!Number.isSafeInteger(index) || index < 0) throw new Error('drawWeights takes a whole number from 0');
  return splitTensors(
    firstWeights(model, index === 0 ? seed : seedOfFurtherWeights(seed, index)),
    listShapesOfModel(model),
  );
}
