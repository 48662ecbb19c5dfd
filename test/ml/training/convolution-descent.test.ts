/**
 * The convolution kernels against the same network in tensors. Their sums have another order, so they agree up to
 * rounding.
 */
import { beforeAll, expect, test } from 'vitest';
import type { NumberDataset } from '../../../src/ml/data/dataset.ts';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import type { CnnModel } from '../../../src/ml/models/models.ts';
import { networkOf } from '../../../src/ml/models/network.ts';
import { KernelDescent } from '../../../src/ml/training/kernel-descent.ts';
import { TensorDescent } from '../reference/tensor-descent.ts';
import { startTensorLibrary } from '../reference/tensor-library.ts';

beforeAll(startTensorLibrary);

type Cnn = typeof CnnModel.Type;
const cnn = (channels: number, height: number, width: number, classes: number): Cnn => ({
  name: 'cnn',
  channels,
  height,
  width,
  classes,
});

interface Training {
  readonly model: Cnn;
  /** Samples of each step. */
  readonly sizes: readonly number[];
  readonly weights?: Float32Array;
  readonly rate?: number;
  /** How many different values the pixels have. */
  readonly levels?: number;
}

function imagesFor({ channels, height, width, classes }: Cnn, count: number, levels: number): NumberDataset {
  let state = 1;
  const values = Float32Array.from({ length: count * channels * height * width }, () => {
    state = (state * 48_271) % 2_147_483_647;
    return (2 * (state % levels)) / (levels - 1) - 1;
  });
  return {
    channels,
    height,
    width,
    classes,
    values,
    labels: Uint8Array.from({ length: count }, (_, index) => index % classes),
  };
}

function trained(
  Way: typeof KernelDescent | typeof TensorDescent,
  { model, sizes, weights = firstWeights(model, 1), rate = 0.05, levels = 1_001 }: Training,
): { losses: number[]; weights: Float32Array } {
  const batch = Math.max(...sizes);
  const descent = new Way(networkOf(model), weights, imagesFor(model, batch, levels), { batch, rate, momentum: 0.9 });
  try {
    const losses = sizes.map(
      (size, turn) => descent.step(Uint32Array.from({ length: size }, (_, index) => (index + turn) % batch)) / size,
    );
    return { losses, weights: descent.weights() };
  } finally {
    descent.free();
  }
}

/** Every tensor has moved, and differs from the reference by less than a thousandth of that. */
function expectAgreement(training: Training): void {
  const before = training.weights ?? firstWeights(training.model, 1);
  const [ours, reference] = [trained(KernelDescent, training), trained(TensorDescent, training)];
  expect(ours.losses).toEqual(reference.losses.map((loss) => expect.closeTo(loss, 4)));
  for (const { name, offset, length } of networkOf(training.model).tensors) {
    const expected = reference.weights.subarray(offset, offset + length);
    const distance = (other: Float32Array): number =>
      expected.reduce((largest, value, index) => Math.max(largest, Math.abs(value - other[offset + index]!)), 0);
    expect(distance(ours.weights), name).toBeLessThan(distance(before) / 1_000);
  }
}

test.each<Training>([
  { model: cnn(1, 28, 28, 10), sizes: [32, 7, 33, 1] },
  { model: cnn(1, 16, 16, 2), sizes: [1, 1] },
  { model: cnn(3, 17, 30, 5), sizes: [9, 3, 8] },
  { model: cnn(2, 35, 18, 3), sizes: [5, 13] },
  { model: cnn(16, 19, 21, 7), sizes: [3, 2] },
  { model: cnn(1, 128, 128, 4), sizes: [2] },
])('steps of $sizes images of $model.channels × $model.height × $model.width agree', (training) =>
  expectAgreement(training),
);

test('of equal values in a square the first by rows gets the gradient', () => {
  // Pixels of ±1 and weights of ±1/8 have exact sums in any order, and different patches often have the same.
  const model = cnn(1, 28, 28, 3);
  expectAgreement({
    model,
    sizes: [5],
    levels: 2,
    weights: firstWeights(model, 1).map((weight) => Math.sign(weight) / 8),
  });
});

test('a training that diverges shows it in the loss and in the weights', () => {
  const { losses, weights } = trained(KernelDescent, { model: cnn(1, 16, 16, 3), sizes: [8, 8, 8], rate: 1e30 });
  expect(losses.at(-1)).toBeNaN();
  expect(weights.every(Number.isFinite)).toBe(false);
});

test('what another network left in the memory changes no bit', () => {
  const training = { model: cnn(2, 17, 19, 3), sizes: [5, 3] };
  const first = trained(KernelDescent, training);
  trained(KernelDescent, { model: cnn(1, 28, 28, 10), sizes: [16, 16, 16], rate: 1e30 });
  expect(trained(KernelDescent, training)).toEqual(first);
});
