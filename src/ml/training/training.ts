/**
 * Local training: epochs of stochastic gradient descent with momentum over one shard.
 *
 * velocity ← momentum · velocity + rate · gradient; weight ← weight − velocity. With a constant rate
 * this is PyTorch's SGD, whose velocity lacks the factor rate. The rate is folded into the gradient
 * by the scores, because everything behind it is linear. The velocity starts at 0 at each call. The
 * order of samples is keyed by (seed, worker, round, epoch), and the last batch of an epoch holds
 * the rest.
 */
import { assertInteger } from '../../kernel/assert.ts';
import { childKey, numberedKey, seedKey } from '../../kernel/draws.ts';
import type { DescentOptions } from './descent.ts';
import { KernelDescent } from './kernel-descent.ts';
import type { Dataset } from '../data/dataset.ts';
import type { Network } from '../models/network.ts';
import { permutation, streamOf } from '../streams.ts';

export interface TrainingOptions extends DescentOptions {
  readonly seed: number;
  readonly worker: string;
  readonly round: number;
  /** Passes over the shard. */
  readonly epochs: number;
}

export interface TrainingResult {
  readonly weights: Float32Array;
  /** Mean loss of the last epoch's samples, each measured before its own step, in nats. */
  readonly loss: number;
}

/** Trains from `weights`, which are left alone. The shard must not be empty. */
export function trainNetwork(
  network: Network,
  weights: Float32Array,
  shard: Dataset,
  options: TrainingOptions,
): TrainingResult {
  const samples = assertInteger(shard.labels.length, 'samples of a shard', 1, 0xffff_ffff);
  const descent = new KernelDescent(network, weights, shard, options);
  try {
    let lossSum = 0;
    for (let epoch = 0; epoch < options.epochs; epoch += 1) {
      const order = sampleOrder(samples, options, epoch);
      lossSum = 0;
      for (let first = 0; first < samples; first += options.batch) {
        lossSum += descent.step(order.subarray(first, first + options.batch));
      }
    }
    return { weights: descent.weights(), loss: lossSum / samples };
  } finally {
    descent.free();
  }
}

/** The order in which one epoch visits the samples. */
export function sampleOrder(samples: number, options: TrainingOptions, epoch: number): Uint32Array {
  const worker = childKey(childKey(seedKey(options.seed, 0), 'shuffle'), options.worker);
  return permutation(samples, streamOf(numberedKey(worker, options.round, epoch)));
}
