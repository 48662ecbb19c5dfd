/** Evaluation of a model on a data set: its accuracy and its mean loss. */
import { assertInteger } from '../../kernel/assert.ts';
import type { Dataset } from '../data/dataset.ts';
import type { Network } from '../models/network.ts';
import { KernelNetwork } from './kernel-network.ts';
import { batchLoss, defaultLoss, explainedShare } from './losses.ts';
import type { BatchLoss } from './objective.ts';

/** Samples of one forward pass: large enough for the kernels, small enough for the caches. */
const batchSize = 200;

export interface Evaluation {
  /** In [0, 1]: the fraction of correct predictions, or R² for regression. */
  readonly accuracy: number;
  readonly loss: number;
}

export interface PassResult extends Evaluation {
  /** Root of the mean squared loss of the samples: Oort's statistical utility of one sample. */
  readonly lossRms: number;
}

/** One pass over all samples in the given order. The last batch holds the rest. */
export function passOver(
  data: Dataset,
  order: Uint32Array,
  batch: number,
  lossOf: (samples: Uint32Array) => BatchLoss,
): PassResult {
  const count = data.labels.length;
  let lossSum = 0;
  let lossSquares = 0;
  let correct = 0;
  let squaredError: number | undefined;
  for (let first = 0; first < count; first += batch) {
    const samples = order.subarray(first, first + batch);
    const result = lossOf(samples);
    lossSum += result.lossSum;
    lossSquares += result.lossSquares ?? (result.lossSum * result.lossSum) / samples.length;
    correct += result.correct;
    if (result.squaredError !== undefined) squaredError = (squaredError ?? 0) + result.squaredError;
  }
  const { targets, classes } = data;
  const accuracy =
    targets === undefined || squaredError === undefined
      ? correct / count
      : explainedShare(targets, classes, squaredError);
  return { accuracy, loss: lossSum / count, lossRms: Math.sqrt(lossSquares / count) };
}

/** The test set must not be empty. */
export function evaluateBatches(
  test: Dataset,
  lossOf: (samples: Uint32Array) => BatchLoss,
  batch: number = batchSize,
): Evaluation {
  const length = assertInteger(test.labels.length, 'samples of a test set', 1, 0xffff_ffff);
  const { accuracy, loss } = passOver(
    test,
    Uint32Array.from({ length }, (_, index) => index),
    batch,
    lossOf,
  );
  return { accuracy, loss };
}

/** Evaluates a parameter vector of a built-in network. */
export function evaluateNetwork(network: Network, weights: Float32Array, test: Dataset): Evaluation {
  const loaded = new KernelNetwork(network, weights, test, Math.min(batchSize, test.labels.length));
  try {
    return evaluateBatches(test, (samples) => batchLoss(defaultLoss(test), test, samples, loaded.scoresOf(samples)));
  } finally {
    loaded.free();
  }
}
