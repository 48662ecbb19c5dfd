/** Scores the outputs of a user's predictor, and stores all that the predictor needs. */
import { log } from '../../kernel/arithmetic.ts';
import type { TaskContext } from '../../kernel/node/tasks.ts';
import { isBlobRef, type BlobRef } from '../../kernel/storage/blobs.ts';
import type { Dataset } from '../data/dataset.ts';
import { packPredictor, predictorTensorPrefix } from '../models/predictor-file.ts';
import type { NamedTensor } from '../models/safetensors.ts';
import { evaluateBatches, type Evaluation } from '../training/evaluation.ts';
import { scoreHeldOut, type HeldOutScores, type WantedScores } from '../training/held-out-scores.ts';
import { batchLoss, defaultLoss } from '../training/losses.ts';
import type { OwnJobInput } from './job-input.ts';
import { readStored, replaceStored, type Path } from './job-values.ts';
import {
  checkTensor,
  formatShape,
  mapNamed,
  mapTensors,
  requireSoundValues,
  ResultRefused,
  type PlainTensor,
} from './tensors.ts';

/** A float32 sum of many probabilities may miss 1 by this much. */
const probabilitySumGapMax = 0.001;

/** Lower probabilities are raised to this one, because a 0 for the right class would make the loss infinite. */
const probabilityMin = 1e-12;

/** The outputs row after row, with one number for each class or target. Throws `ResultRefused`. */
function readOutputs(result: unknown, { labels, classes, targets }: Dataset): Float32Array {
  const tensor = checkTensor(result, 'its outputs');
  requireSoundValues(tensor, 'its outputs');
  const rows = labels.length;
  const { shape, values } = tensor;
  if (shape.join() === [rows, classes].join()) return values;

  const hasOneColumn = shape[0] === rows && values.length === rows;
  if (hasOneColumn && classes === 1) return values;
  const wanted = targets === undefined ? 'a logit or a probability for each class' : 'a number for each target';
  throw new ResultRefused(
    `outputs in the shape ${formatShape(shape)}, and ${rows} rows need ${formatShape([rows, classes])}: ${wanted}`,
  );
}

/** Outputs for classes are logits, unless those of every row are probabilities that add up to 1. */
function toLogits(outputs: Float32Array, classes: number): Float32Array {
  for (let first = 0; first < outputs.length; first += classes) {
    const row = outputs.subarray(first, first + classes);
    const sum = row.reduce((total, value) => total + value, 0);
    if (Math.abs(sum - 1) > probabilitySumGapMax || row.some((value) => value < 0)) return outputs;
  }
  return outputs.map((probability) => log(Math.max(probability, probabilityMin)));
}

/** Computes the metrics of a predictor's outputs for these rows. Throws `ResultRefused`. */
export function scorePredictions(
  result: unknown,
  data: Dataset,
  wanted: WantedScores = { wantsAllFigures: true, groupMin: 1 },
): Evaluation & HeldOutScores {
  const { classes } = data;
  const given = readOutputs(result, data);
  const outputs = data.targets === undefined ? toLogits(given, classes) : given;
  const evaluation = evaluateBatches(data, (samples) => {
    // The losses take a row for each output, and a column for each sample.
    const columns = new Float32Array(classes * samples.length);
    for (const [column, sample] of samples.entries()) {
      for (let output = 0; output < classes; output += 1) {
        columns[output * samples.length + column] = outputs[sample * classes + output]!;
      }
    }
    return batchLoss(defaultLoss(data), data, samples, columns);
  });
  return { ...evaluation, ...scoreHeldOut(data, evaluation, () => outputs, wanted) };
}

/**
 * Stores a predictor's inputs beside the delivered weights, if there are any. The blob becomes the model's file. `further`
 * are further inputs, with plain tensors.
 */
export function writePredictor(
  name: string,
  input: Pick<OwnJobInput, 'model' | 'compression' | 'given' | 'delivers'>,
  context: TaskContext,
  further: object = {},
): BlobRef {
  const weights = input.delivers?.weights ?? null;
  const modelTensors = weights === null ? {} : readStored(weights, ['weights'], input, context);
  const tensors: NamedTensor[] = Object.entries(modelTensors).map(([own, { shape, values }]) => ({
    name: own,
    shape,
    values,
  }));

  const add = (tensor: PlainTensor, path: Path): object => {
    const nameInFile = predictorTensorPrefix + path.map(encodeURIComponent).join('/');
    tensors.push({ name: nameInFile, shape: tensor.shape, values: tensor.values });
    return { $tensor: nameInFile, ...(tensor.isInteger === true && { isInteger: true }) };
  };
  const fields = replaceStored(input.given, (stored, path) => {
    if (isBlobRef(stored) && stored.blob === weights?.blob) {
      return mapNamed(modelTensors, (_, own) => ({ $tensor: own }));
    }
    return mapTensors(readStored(stored, path, input, context), add, path);
  });
  const given = { ...(fields as object), ...(mapTensors(further, add) as object) };
  return context.write(packPredictor(tensors, { name, given }));
}
