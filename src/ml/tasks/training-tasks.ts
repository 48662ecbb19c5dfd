/**
 * The tasks of training: first weights, shards, local training, evaluation.
 *
 * Networks are computed by the WebAssembly kernels of ml/training; the quadratic model
 * needs plain arithmetic only. What happens to updates afterwards is merging-tasks.ts.
 */
import type { BlobRef } from '../../kernel/blobs.ts';
import { limits } from '../../kernel/limits.ts';
import { TaskRefused } from '../../kernel/tasks.ts';
import type { TaskContext } from '../../kernel/tasks.ts';
import { flipLabels } from '../attacks/flipped-labels.ts';
import { quadraticSamplesPerWorker, evaluateQuadratic, trainQuadratic } from '../models/quadratic.ts';
import { encodeDataset, samplesInBytes, selectSamples } from '../data/dataset.ts';
import { evaluateNetwork } from '../training/evaluation.ts';
import { firstWeights } from '../models/first-weights.ts';
import { bytesOfFloats } from '../floats.ts';
import { isMergeable } from '../merging/merge.ts';
import { forwardOperations, inputsOf, parameterCount } from '../models/models.ts';
import type { Model } from '../models/models.ts';
import { networkOf } from '../models/network.ts';
import { samplesOfShares } from '../data/partitions.ts';
import { readDataset, readVector } from './task-blobs.ts';
import { defineLearningTask } from './task-definition.ts';
import { CutShardInput, CutShardsInput, EvaluateInput, FirstWeightsInput, TrainInput } from './task-inputs.ts';
import { trainNetwork } from '../training/training.ts';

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

export const cutShardTask = defineLearningTask({
  name: 'cut-shard',
  version: 2,
  input: CutShardInput,
  work: ({ train }) => train?.bytes ?? 1, // It copies bytes; one a floating-point operation is near enough.
  run: (input, context) => sharesOf(input, [input.worker], context)[0]!,
});

export const cutShardsTask = defineLearningTask({
  name: 'cut-shards',
  version: 1,
  input: CutShardsInput,
  work: ({ train, owners }) => (train?.bytes ?? 0) + owners.length,
  run: (input, context) =>
    ({ shares: sharesOf(input, input.owners, context).map((share, place) => ({ worker: input.owners[place]!, ...share })) }),
});

function sharesOf(
  { model, train, seed, partition, workers }: Omit<typeof CutShardInput.Type, 'worker'>, owners: readonly string[], context: TaskContext,
): readonly { shard: BlobRef | null; samples: number }[] {
  const named = new Set(workers);
  const unfit = owners.find((owner) => !named.has(owner) || named.size !== workers.length);
  if (unfit !== undefined) throw new TaskRefused(`workers: each is named once, and ${unfit} is among them`);
  if (model.name === 'bowl') return owners.map(() => ({ shard: null, samples: quadraticSamplesPerWorker }));
  const dataset = readDataset(model, train, 'training set', context);
  const shares = samplesOfShares({ partition, seed, workers, data: train?.blob ?? '' }, dataset);
  return owners.map((owner) => {
    const indices = shares.get(owner)!;
    return { shard: indices.length === 0 ? null : context.write(encodeDataset(selectSamples(dataset, indices))), samples: indices.length };
  });
}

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
    const trained = trainNetwork(networkOf(model), weights, data, input);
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
    return { ...evaluateNetwork(networkOf(model), parameters, readDataset(model, test, 'test set', context)) };
  },
});
