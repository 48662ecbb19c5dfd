/** Evaluation of a network on a test set: the share of right answers, and the mean loss in nats. */
import { assertInteger } from '../../kernel/assert.ts';
import { crossEntropy } from './cross-entropy.ts';
import { columnsFor, KernelNetwork } from './kernel-network.ts';
import type { Dataset } from '../data/dataset.ts';
import type { Network } from '../models/network.ts';

/** Samples of one forward pass: large enough for the kernels, small enough for the caches. */
const batchSize = 200;

export interface Evaluation {
  /** Share of right answers in [0, 1]. */
  readonly accuracy: number;
  readonly loss: number;
}

/** Evaluates a parameter vector. The test set must not be empty. */
export function evaluateNetwork(network: Network, weights: Float32Array, test: Dataset): Evaluation {
  const samples = assertInteger(test.labels.length, 'samples of a test set', 1, 0xffff_ffff);
  const order = Uint32Array.from({ length: samples }, (_, index) => index);
  const loaded = new KernelNetwork(network, weights, test, Math.min(batchSize, samples));
  let lossSum = 0;
  let correct = 0;
  try {
    for (let first = 0; first < samples; first += batchSize) {
      const batch = order.subarray(first, first + batchSize);
      const [scores, line] = [loaded.scoresOf(batch), columnsFor(batch.length)];
      const result = crossEntropy(scores, test.labels.subarray(first, first + batchSize), network.model.classes, undefined, 1, line);
      lossSum += result.lossSum;
      correct += result.correct;
    }
  } finally {
    loaded.free();
  }
  return { accuracy: correct / samples, loss: lossSum / samples };
}
