/**
 * MOON: Q. Li, B. He and D. Song, "Model-Contrastive Federated Learning", CVPR 2021. A worker adds a contrastive term to
 * its loss. That term pulls the features of its model towards those of the shared model, and away from those of the
 * worker's own previous model. The server averages as in FedAvg.
 *
 * Unlike in the paper, the features are the hidden layer of `mlp`, without a projection head.
 */
import * as tf from '@tensorflow/tfjs-core';
import type { Named } from 'orrery/ml';
import { tfjsStrategies } from 'orrery/tfjs';

const defineStrategy = await tfjsStrategies();

function applyLayer(weights: Named<tf.Tensor>, name: string, x: tf.Tensor): tf.Tensor {
  const rows = tf.reshape(x, [x.shape[0]!, -1]);
  return tf.add(tf.matMul(rows, weights[`${name}.weight`]!, false, true), weights[`${name}.bias`]!);
}

const embed = (weights: Named<tf.Tensor>, x: tf.Tensor) => tf.relu(applyLayer(weights, 'layer1', x));

/** Scales each row to the length 1. The small constant keeps a row of zeros finite. */
const normalise = (z: tf.Tensor) => tf.mul(z, tf.rsqrt(tf.add(tf.sum(tf.square(z), 1, true), 1e-12)));

export default defineStrategy({
  options: { mu: 1, temperature: { default: 0.5, min: 1e-6 } },
  workerState: ['previous'],
  local({ weights: shared, previous, options: { mu, temperature } }, { minimize, outputs }) {
    const trained = minimize(shared, (weights, { x, y }) => {
      const z = embed(weights, x);
      const compareWith = (other: Named<tf.Tensor>) =>
        tf.div(tf.sum(tf.mul(normalise(z), normalise(embed(other, x))), 1), temperature);
      // This is equation 3 of the paper. Without a previous model, both comparisons are equal, and it has no gradient.
      const contrastive = tf.mean(tf.softplus(tf.sub(compareWith(previous ?? shared), compareWith(shared))));
      const supervised = tf.losses.softmaxCrossEntropy(tf.oneHot(y, outputs), applyLayer(weights, 'layer2', z));
      return tf.add(supervised, tf.mul(contrastive, mu));
    });
    return { ...trained, previous: trained.weights };
  },
});
