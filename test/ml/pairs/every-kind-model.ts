/**
 * A model file with a tensor of each kind. Some tensors record what each worker saw, so that a test can read their
 * weights.
 */
import type { Batch, FirstTensor, Gradients, Trainable, Weights } from '../../../src/ml/models/own-model.ts';

/** More than any worker has samples. */
const sizesMax = 16;

export const frozenValues = Float32Array.of(1, 0.1, -0, 1e-20, -3e9);
/** What every worker sets the statistic `level` to, and what each step adds to the first counter. */
export const [level, countPerStep] = [5, 1_000];

const zeros = (length: number): FirstTensor => ({ shape: [length], values: new Float32Array(length) });
const marking = (size: number, value: number): Float32Array => new Float32Array(sizesMax).with(size % sizesMax, value);

/** A linear head with a squared loss. A further term raises `pull` at the index of the batch's size. */
function pass({ base, head, pull }: Weights, { size, inputs, outputs, x, y }: Batch): Gradients {
  const [predictions, slopes] = [new Float32Array(size * outputs), new Float32Array(outputs * inputs)];
  let loss = 10 - pull![size % sizesMax]!;
  for (let row = 0; row < size; row += 1) {
    const features = x.slice(row * inputs, (row + 1) * inputs).map((value, input) => value * base![input]!);
    for (let output = 0; output < outputs; output += 1) {
      const score = features.reduce((sum, value, input) => sum + value * head![output * inputs + input]!, 0);
      const error = score - Number(y[row] === output);
      predictions[row * outputs + output] = score;
      loss += (error * error) / size;
      for (const [input, value] of features.entries()) slopes[output * inputs + input]! += (2 * error * value) / size;
    }
  }
  return { loss, predictions, gradients: { head: slopes, pull: marking(size, -1) } };
}

const statistics: Readonly<Record<string, FirstTensor>> = {
  level: { ...zeros(1), kind: 'statistic' },
  sizes: { ...zeros(sizesMax), kind: 'statistic' },
  'norm.variance': { shape: [8], values: [1, 1, 1, 0.5, 0.1, 0.01, 0.01, 0.01], kind: 'variance', normalisation: true },
};

/** With `declares: false`, tensors say only that they are not trainable. */
export function everyKindModel({ hasStatistics = true, declares = true } = {}): Trainable {
  const withoutKind = ({ kind, ...tensor }: FirstTensor): FirstTensor => ({ ...tensor, trainable: kind === undefined });
  return {
    firstWeights({ inputs, outputs }) {
      const tensors: Record<string, FirstTensor> = {
        base: { shape: [frozenValues.length], values: frozenValues, kind: 'frozen' },
        head: { ...zeros(outputs * inputs), normalisation: true },
        pull: zeros(sizesMax),
        ...(declares && { counts: { ...zeros(2), kind: 'counter' } }),
        ...(hasStatistics && statistics),
      };
      return Object.fromEntries(
        Object.entries(tensors).map(([name, tensor]) => [name, declares ? tensor : withoutKind(tensor)]),
      );
    },
    gradients: (weights, batch) => ({
      ...pass(weights, batch),
      statistics: {
        ...(declares && { counts: [weights['counts']![0]! + countPerStep, weights['counts']![1]! + batch.size] }),
        ...(hasStatistics && {
          level: [level],
          sizes: marking(batch.size, 1).with(0, 0.5),
          'norm.variance': weights['norm.variance']!.map((variance) => variance / batch.size + 1e-4),
        }),
      },
    }),
    evaluate: pass,
  };
}
