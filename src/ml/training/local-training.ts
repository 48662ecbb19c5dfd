/** Trains and evaluates any model: it chooses how the model is computed. */
import { present } from '../../kernel/assert.ts';
import type { Dataset } from '../data/dataset.ts';
import { tensorsOf, type DataModel, type Model } from '../models/models.ts';
import { networkOf } from '../models/network.ts';
import { ownObjective } from '../models/own-model.ts';
import { evaluateQuadratic, quadraticGradient } from '../models/quadratic.ts';
import { evaluateBatches, evaluateNetwork, type Evaluation } from './evaluation.ts';
import { KernelMemory } from './kernel-memory.ts';
import { evaluationBatch, loadLayers } from './layer-network.ts';
import { loadObjective } from './objective.ts';
import { optimizerOf } from './optimizer.ts';
import { evaluateByProcess, trainByProcess } from './trainer-calls.ts';
import { trainLoaded, trainNetwork, type TrainingOptions, type TrainingResult } from './training.ts';

/** Trains from `weights`, which are not modified. The shard must not be empty; a trainer may read its own. */
export function trainLocally(
  model: Model,
  weights: Float32Array,
  shard: Dataset | null,
  options: TrainingOptions,
): TrainingResult {
  if (model.name === 'bowl') return optimizeQuadratic(weights, options);
  if (model.name === 'process') return trainByProcess(model, weights, shard ?? {}, options);
  const data = present(shard, `the shard of model ${model.name}`);
  if (model.name === 'layers') {
    return trainLoaded(loadLayers(model, weights, data, options.batch), tensorsOf(model), weights, data, options);
  }
  if (!('tensors' in model)) return trainNetwork(networkOf(model), weights, data, options);
  return trainLoaded(loadObjective(ownObjective(model, data), weights), tensorsOf(model), weights, data, options);
}

/** Accuracy and mean loss of `weights`. The data must not be empty. */
export function evaluateLocally(model: DataModel, weights: Float32Array, data: Dataset, seed?: number): Evaluation {
  if (model.name === 'process') return evaluateByProcess(model, weights, data, seed);
  if (model.name === 'layers') {
    const { memory, evaluate } = loadLayers(model, weights, data, evaluationBatch);
    try {
      return evaluateBatches(data, evaluate, evaluationBatch);
    } finally {
      memory.free();
    }
  }
  if (!('tensors' in model)) return evaluateNetwork(networkOf(model), weights, data);
  const objective = ownObjective(model, data);
  const copy = weights.slice(); // The user's code must not reach the bytes of a blob.
  return evaluateBatches(data, (samples) => objective.evaluate(copy, samples));
}

/** One full-gradient step per epoch. */
function optimizeQuadratic(start: Float32Array, options: TrainingOptions): TrainingResult {
  const memory = new KernelMemory();
  try {
    const [parameters, gradients] = [memory.copyOf(start), memory.allocate(start.byteLength)];
    const move = optimizerOf({ memory, parameters, gradients }, [], start, options);
    const position = memory.floatsAt(parameters, start.length);
    let loss = 0;
    for (let epoch = 0; epoch < options.epochs; epoch += 1) {
      loss = quadraticGradient(position, options, memory.floatsAt(gradients, start.length));
      move();
    }
    const { accuracy } = evaluateQuadratic(position, options.seed);
    return { weights: position.slice(), loss, lossRms: loss, accuracy, steps: options.epochs, ...move.carried() };
  } finally {
    memory.free();
  }
}
