/**
 * A weight decay for the built-in `mlp` that is strong on a noisy table, and fades where the rows show a pattern.
 *
 * No fixed decay suits both: one that keeps the network from fitting noise also suppresses real interactions.
 * A strong decay keeps the weights small as long as only noise pulls at them, whereas a real pattern makes them grow
 * nevertheless. So the decay rises with the loss, which estimates the noise, and falls as the weights grow. It reads no
 * held-out row. docs/reference/topics/sites.md has the measurements behind the constants.
 */
import type { Dataset } from '../data/dataset.ts';
import { tensorsOf, type DataModel } from '../models/models.ts';
import { evaluateLocally } from './local-training.ts';

/** Up to this sum of the output layer's squared weights, the penalty has its full strength. */
const outputSquaresOfFullStrength = 4;

/** Predicting the mean of a standardised target has this loss. A higher one shows a bad model, and not more noise. */
const lossMax = 1;

/** The hidden layer is not counted, because its first weights are large, and take many rounds to decay. */
function sumOutputSquares(model: DataModel, weights: Float32Array): number {
  const { offset, length } = tensorsOf(model).findLast(({ shape }) => shape.length === 2)!;
  return weights.subarray(offset, offset + length).reduce((sum, weight) => sum + weight * weight, 0);
}

/** The decay that `penalty` gives for a round which begins at `weights`, on a worker's training `rows`. */
export function computeAdaptiveDecay(penalty: number, model: DataModel, weights: Float32Array, rows: Dataset): number {
  const { loss } = evaluateLocally(model, weights, rows);
  const noise = loss < lossMax ? loss : lossMax;
  const fading = Math.min(1, outputSquaresOfFullStrength / sumOutputSquares(model, weights));
  return (penalty * noise * fading * fading) / rows.labels.length;
}

/**
 * Adds to `correction` a term of the gradient that cancels the decay of biases, which would pull a rare class towards
 * an even share. It returns a new vector.
 */
export function cancelDecayOfBiases(
  model: DataModel,
  weights: Float32Array,
  weightDecay: number,
  correction?: Float32Array,
): Float32Array {
  const sum = correction?.slice() ?? new Float32Array(weights.length);
  for (const { offset, length } of tensorsOf(model).filter(({ shape }) => shape.length === 1)) {
    for (let at = offset; at < offset + length; at += 1) sum[at]! -= weightDecay * weights[at]!;
  }
  return sum;
}
