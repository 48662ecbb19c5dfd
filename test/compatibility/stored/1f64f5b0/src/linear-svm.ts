/** A model of one's own: a linear support vector machine, one class against the rest, with the squared hinge loss. */
import { defineTrainable } from 'orrery/ml';
import type { Batch, Prediction, Weights } from 'orrery/ml';

/** `slopes` is the gradient of the loss by the predictions. */
function forward({ weight, bias }: Weights<'weight' | 'bias'>, batch: Batch): Prediction & { readonly slopes: readonly number[] } {
  const { size, inputs, outputs, x, y } = batch;
  const predictions: number[] = [];
  const slopes: number[] = [];
  let loss = 0;
  for (let sample = 0; sample < size; sample += 1) {
    for (let output = 0; output < outputs; output += 1) {
      let score = bias[output]!;
      for (let input = 0; input < inputs; input += 1) score += weight[output * inputs + input]! * x[sample * inputs + input]!;
      const sign = y[sample] === output ? 1 : -1;
      const missing = Math.max(0, 1 - sign * score);
      loss += (missing * missing) / size;
      predictions.push(score);
      slopes.push((-2 * sign * missing) / size);
    }
  }
  return { loss, predictions, slopes };
}

export default defineTrainable({
  firstWeights: ({ inputs, outputs }, random) => ({
    weight: { shape: [outputs, inputs], values: Array.from({ length: outputs * inputs }, () => (random() - 0.5) / inputs) },
    bias: { shape: [outputs], values: new Float32Array(outputs) },
  }),

  gradients(weights, batch) {
    const { inputs, outputs, x } = batch;
    const { loss, predictions, slopes } = forward(weights, batch);
    const [weight, bias] = [new Float32Array(outputs * inputs), new Float32Array(outputs)];
    for (const [at, slope] of slopes.entries()) {
      if (slope === 0) continue;
      const [sample, output] = [Math.floor(at / outputs), at % outputs];
      bias[output]! += slope;
      for (let input = 0; input < inputs; input += 1) weight[output * inputs + input]! += slope * x[sample * inputs + input]!;
    }
    return { loss, predictions, gradients: { weight, bias } };
  },

  evaluate: forward,
});
