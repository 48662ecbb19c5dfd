/**
 * The tasks of training: first weights, local training, evaluation.
 *
 * Networks are computed by the WebAssembly kernels of ml/training; the quadratic model
 * needs plain arithmetic only. What happens to updates afterwards is merging-tasks.ts.
 */
import type { BlobRef } from '../../kernel/blobs.ts';
import { limits } from '../../kernel/limits.ts';
import { TaskRefused } from '../../kernel/tasks.ts';
import { flipLabels } from '../attacks/flipped-labels.ts';
import { quadraticSamplesPerWorker, evaluateQuadratic, trainQuadratic } from '../models/quadratic.ts';
import { samplesInBytes } from '../data/dataset.ts';
import { firstWeights } from '../models/first-weights.ts';
import { bytesOfFloats } from '../floats.ts';
import { isMergeable } from '../merging/merge.ts';
import { forwardOperations, inputsOf, parameterCount } from '../models/models.ts';
import type { Model } from '../models/models.ts';
import { readDataset, readVector } from './task-blobs.ts';
import { defineLearningTask } from './task-definition.ts';
import { EvaluateInput, FirstWeightsInput, TrainInput } from './task-inputs.ts';
import { evaluateLocally, trainLocally } from '../training/local-training.ts';

/** Samples of an encoded dataset by its length; the quadratic model counts as its usual number. */
function samplesOf(model: Model, ref: BlobRef | null): number {
  return model.name === 'bowl' ? quadraticSamplesPerWorker : samplesInBytes(ref?.bytes ?? 0, inputsOf(model));
}

/** Turns `after` into after − before, in float32; refused where a merge would refuse it. */
function changeSince(before: Float32Array, after: Float32Array): Float32Array {
  for (let index = 0; index < after.length; index += 1) {
    const change = Math.fround(after[index]! - before[index]!);
    if (!isMergeable(change)) {
      throw new TaskRefused(`training diverged: coordinate ${index} of the update is ${change}; lower the learning rate`);
    }
    after[index] = change;
  }
  return after;
}

export const firstWeightsTask = defineLearningTask({
  name: 'first-weights',
  version: 1,
  input: FirstWeightsInput,
  work: ({ model }) => 4 * parameterCount(model),
  run({ model, seed, start }, context) {
    const parameters = parameterCount(model);
    if (4 * parameters > limits.blobBytesMax) {
      throw new TaskRefused(`${parameters} parameters are larger than a blob of ${limits.blobBytesMax} bytes`);
    }
    const weights = start === null ? firstWeights(model, seed) : readVector(model, start, 'weights to start from', context);
    return { weights: context.write(bytesOfFloats(weights)) };
  },
});

export const trainTask = defineLearningTask({
  name: 'train',
  version: 1,
  input: TrainInput,
  // Backward there are two products for each one forward: by the weights and by the inputs.
  work: ({ model, shard, epochs }) => 3 * forwardOperations(model) * samplesOf(model, shard) * epochs,
  run(input, context) {
    const { model, shard } = input;
    const weights = readVector(model, input.weights, 'weights', context);
    if (model.name === 'bowl') {
      if (input.labels === 'flipped') throw new TaskRefused('labels: the bowl has none that could be flipped');
      const { update, loss } = trainQuadratic(weights, input);
      return { update: context.write(bytesOfFloats(update)), samples: quadraticSamplesPerWorker, loss };
    }
    const given = readDataset(model, shard, 'shard', context);
    const data = input.labels === 'flipped' ? flipLabels(given) : given;
    const trained = trainLocally(model, weights, data, input);
    const update = changeSince(weights, trained.weights);
    return { update: context.write(bytesOfFloats(update)), samples: data.labels.length, loss: trained.loss };
  },
});

export const evaluateTask = defineLearningTask({
  name: 'evaluate',
  version: 1,
  input: EvaluateInput,
  work: ({ model, test }) => forwardOperations(model) * samplesOf(model, test),
  run({ model, weights, test, seed }, context) {
    const parameters = readVector(model, weights, 'weights', context);
    if (model.name === 'bowl') return { ...evaluateQuadratic(parameters, seed) };
    return { ...evaluateLocally(model, parameters, readDataset(model, test, 'test set', context)) };
  },
});
