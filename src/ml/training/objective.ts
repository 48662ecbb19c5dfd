/** What local training and evaluation need of a model: losses and gradients over batches of one data set. */
import type { Stream } from '../streams.ts';
import { floatBytes, KernelMemory } from './kernel-memory.ts';

/** Sums over the samples of a batch. */
export interface BatchLoss {
  readonly lossSum: number;
  /** The number of correctly classified samples; 0 for regression. */
  readonly correct: number;
  /** Sum of the squared losses. Without it, every sample counts with the mean loss of its batch. */
  readonly lossSquares?: number;
  /** For regression: the sum of (prediction − target)². Accuracy is then R². */
  readonly squaredError?: number;
}

/** A model over one data set, in plain arrays. `samples` are indices into that data set. */
export interface Objective {
  /**
   * Writes the gradient of the batch's mean loss into `into`, which holds zeros. It may change weights that are not
   * trainable.
   */
  gradient(weights: Float32Array, samples: Uint32Array, into: Float32Array, random: Stream): BatchLoss;
  evaluate(weights: Float32Array, samples: Uint32Array): BatchLoss;
}

/** A model whose parameters and gradients are in the memory of the kernels, where an optimiser updates them. */
export interface LoadedModel {
  readonly memory: KernelMemory;
  readonly parameters: number;
  readonly gradients: number;
  /** Writes the gradient of the batch's mean loss to `gradients`. */
  gradient(samples: Uint32Array, random: Stream): BatchLoss;
}

export function loadObjective(objective: Objective, weights: Float32Array): LoadedModel {
  const memory = new KernelMemory();
  const parameters = memory.copyOf(weights);
  const gradients = memory.allocate(weights.length * floatBytes);
  const vector = (at: number): Float32Array => memory.floatsAt(at, weights.length);
  return {
    memory,
    parameters,
    gradients,
    gradient: (samples, random) => objective.gradient(vector(parameters), samples, vector(gradients).fill(0), random),
  };
}
