/** The public functions for jobs and strategies in TensorFlow.js, which is loaded only when one of them is called. */
import type { TfjsJobMaker, TfjsStrategyMaker } from './job-types.ts';

/**
 * Starts TensorFlow.js, and gives a `job` whose functions and tools take and return its tensors. Orrery frees those
 * tensors, seeds what the library draws, and adds the tool `gradients`.
 *
 * @example
 * ```ts
 * import * as tf from '@tensorflow/tfjs-core';
 * import { Schema } from 'orrery';
 * import { Vector } from 'orrery/ml';
 * import { tfjsJobs } from 'orrery/tfjs';
 *
 * const job = await tfjsJobs();
 *
 * export const descend = job('descended', {
 *   on: 'train',
 *   takes: { weights: Vector },
 *   gives: { weights: Vector, loss: Schema.Finite },
 *   run: ({ weights }, { minimize, outputs }) =>
 *     minimize(weights, (at, { x, y }) => {
 *       const logits = x.matMul(at['layer1.weight']!, false, true).add(at['layer1.bias']!);
 *       return tf.losses.softmaxCrossEntropy(tf.oneHot(y, outputs), logits);
 *     }),
 * });
 * ```
 */
export async function tfjsJobs(): Promise<TfjsJobMaker> {
  const [{ startTfjs }, { tfjsJob }] = await Promise.all([import('./backend.ts'), import('./jobs.ts')]);
  await startTfjs();
  return tfjsJob;
}

/**
 * Starts TensorFlow.js, and gives a `defineStrategy` whose functions and tools take and return its tensors.
 *
 * @example
 * ```ts
 * import * as tf from '@tensorflow/tfjs-core';
 * import { tfjsStrategies } from 'orrery/tfjs';
 *
 * const defineStrategy = await tfjsStrategies();
 *
 * export default defineStrategy({
 *   local: ({ weights }, { minimize, outputs }) =>
 *     minimize(weights, (at, { x, y }) => {
 *       const logits = x.matMul(at['layer1.weight']!, false, true).add(at['layer1.bias']!);
 *       return tf.losses.softmaxCrossEntropy(tf.oneHot(y, outputs), logits, undefined, 0.1);
 *     }),
 * });
 * ```
 */
export async function tfjsStrategies(): Promise<TfjsStrategyMaker> {
  await tfjsJobs();
  return (await import('./jobs.ts')).tfjsStrategy;
}
