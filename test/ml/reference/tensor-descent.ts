/**
 * Descent of any network, in tensors that tfjs makes anew at each step.
 *
 * It is the reference for what a step is. src/ml/training/kernel-descent.ts is compared with it.
 */
import * as tf from '@tensorflow/tfjs-core';
import type { Tensor } from '@tensorflow/tfjs-core';
import type { Dataset } from '../../../src/ml/data/dataset.ts';
import { inputsOf } from '../../../src/ml/models/models.ts';
import type { Network } from '../../../src/ml/models/network.ts';
import { crossEntropy } from '../../../src/ml/training/cross-entropy.ts';
import type { Descent, DescentOptions } from '../../../src/ml/training/descent.ts';
import { BatchReader } from './batches.ts';
import type { TensorsByName } from './layers.ts';
import { backward, forward, loadParameters, readParameters } from './tensor-network.ts';

export class TensorDescent implements Descent {
  readonly #network: Network;
  readonly #reader: BatchReader;
  readonly #rate: number;
  readonly #momentum: Tensor;
  #parameters: TensorsByName;
  #velocities: TensorsByName;

  constructor(network: Network, weights: Float32Array, shard: Dataset, { batch, rate, momentum }: DescentOptions) {
    this.#network = network;
    this.#reader = new BatchReader(shard, Math.min(batch, shard.labels.length));
    this.#rate = rate;
    this.#momentum = tf.scalar(momentum);
    this.#parameters = loadParameters(network, weights);
    this.#velocities = tf.tidy(() => mapTensors(this.#parameters, (tensor) => tf.zerosLike(tensor)));
  }

  step(samples: Uint32Array): number {
    const { model } = this.#network;
    const batch = this.#reader.read(samples);
    let lossSum = 0;
    const [parameters, velocities] = tf.tidy(() => {
      const input = tf.tensor2d(batch.columns, [inputsOf(model), batch.size]);
      const activations = forward(this.#network, this.#parameters, input);
      const scores = activations.at(-1)!.dataSync<'float32'>();
      const scoreGradient = new Float32Array(scores.length);
      lossSum = crossEntropy(scores, batch.labels, model.classes, scoreGradient, this.#rate).lossSum;
      const scaled = backward(
        this.#network,
        this.#parameters,
        activations,
        tf.tensor2d(scoreGradient, [model.classes, batch.size]),
      );
      const faster = mapTensors(scaled, (gradient, name) =>
        tf.add(tf.mul(this.#velocities[name]!, this.#momentum), gradient),
      );
      const moved = mapTensors(faster, (velocity, name) => tf.sub(this.#parameters[name]!, velocity));
      return [moved, faster];
    }) as [TensorsByName, TensorsByName];
    this.#freeState();
    [this.#parameters, this.#velocities] = [parameters, velocities];
    return lossSum;
  }

  weights(): Float32Array {
    return readParameters(this.#network, this.#parameters);
  }

  free(): void {
    this.#freeState();
    this.#momentum.dispose();
  }

  #freeState(): void {
    for (const tensors of [this.#parameters, this.#velocities]) {
      for (const tensor of Object.values(tensors)) tensor.dispose();
    }
  }
}

function mapTensors(tensors: TensorsByName, change: (tensor: Tensor, name: string) => Tensor): Record<string, Tensor> {
  const changed: Record<string, Tensor> = {};
  for (const [name, tensor] of Object.entries(tensors)) changed[name] = change(tensor, name);
  return changed;
}
