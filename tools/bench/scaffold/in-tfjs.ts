/** SCAFFOLD as a strategy of two functions whose loss is written in TensorFlow.js, for tools/bench/plain-loop.ts. */
import * as tf from '@tensorflow/tfjs-core';
import type { JobRows, Named } from 'orrery/ml';
import { tfjsStrategies } from 'orrery/tfjs';

const defineStrategy = await tfjsStrategies();

const dense = (weights: Named<tf.Tensor>, layer: string, x: tf.Tensor): tf.Tensor =>
  x.reshape([x.shape[0]!, -1]).matMul(weights[`${layer}.weight`]!, false, true).add(weights[`${layer}.bias`]!);

const computeLoss = (weights: Named<tf.Tensor>, { x, y }: JobRows<tf.Tensor>): tf.Tensor =>
  tf.losses.softmaxCrossEntropy(tf.oneHot(y, 10), dense(weights, 'layer2', dense(weights, 'layer1', x).relu()));

export default defineStrategy({
  broadcast: ['c'],
  workerState: ['ci'],
  sums: ['update', 'change'],
  weighs: 'equally',
  local({ weights: x, c, ci }, { minimize, weightedSum, batchCount, settings }) {
    const { weights: y, loss } = minimize(x, computeLoss, { correction: weightedSum([0, x], c, [-1, ci]) });
    const update = weightedSum(y, [-1, x]);
    const change = weightedSum([-1 / (batchCount * settings.rate), update], [-1, c]);
    return { update, change, loss, ci: weightedSum(change, ci) };
  },
  combine: ({ weights: x, c, mean, share }, { weightedSum }) => ({
    weights: weightedSum(x, mean.update),
    c: weightedSum([share, mean.change], c),
  }),
});
