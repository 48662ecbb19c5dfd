/** The kernels and the records for WebGPU train a model as the processor does, whose code they do not share. */
import { expect, test } from 'vitest';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import { trainLocally } from '../../../src/ml/training/local-training.ts';
import { stepCounts, stepFactors } from '../../../src/ml/webgpu/kernel.ts';
import { planStep } from '../../../src/ml/webgpu/step-plan.ts';
import { recordWordsOf, stepRecords } from '../../../src/ml/webgpu/step-records.ts';
import { compileKernel } from './run-kernel.ts';

function trainByKernels(model, start, data, options) {
  const plan = planStep(model, model.loss ?? 'cross-entropy', options.batch, options);
  const kernels = plan.kernels.map(compileKernel);
  const buffers = {
    weights: start.slice(),
    gradients: new Float32Array(start.length),
    moments: new Float32Array(2 * start.length),
    terms: Float32Array.of(...start, ...(options.correction ?? [])),
    batch: new Float32Array(plan.batchFloats),
    losses: new Float32Array(2 * data.labels.length),
  };
  const length = recordWordsOf(plan);
  const records = new Uint32Array(2 * length);
  for (const sizes of stepRecords(plan, data, options, records)) {
    for (const step of sizes.keys()) {
      const record = records.slice(step * length, (step + 1) * length);
      const [words, floats] = [Array.from(record, BigInt), new Float32Array(record.buffer)];
      const now = Object.fromEntries([
        ...stepCounts.map((name, at) => [name, words[at]]),
        ...stepFactors.map((name, at) => [name, floats[stepCounts.length + at]]),
        ['words', words.slice(stepCounts.length + stepFactors.length)],
      ]);
      for (const kernel of kernels) kernel({ ...buffers, now });
    }
  }
  const lossSum = buffers.losses.reduce((sum, value, at) => (at % 2 === 0 ? sum + value : sum), 0);
  return { weights: buffers.weights, loss: lossSum / data.labels.length };
}

const rows = 5;
const makeNumbers = (length) => new Float32Array(length).map((_, at) => 2 * Math.sin(1 + at * at));

function expectAgreement(model, shape, others = {}, ofData = {}) {
  const [width, height = 1, channels = 1] = shape.length === 2 ? [shape[1], 1, shape[0]] : shape.toReversed();
  const isRegression = (model.loss ?? 'cross-entropy') !== 'cross-entropy';
  const labels = isRegression ? new Uint8Array(rows) : Uint8Array.of(0, 1, 1, 0, 1);
  const inputs = 'pixels' in ofData ? {} : { values: makeNumbers(rows * model.inputs) };
  const data = {
    channels,
    height,
    width,
    classes: 2,
    labels,
    ...inputs,
    ...(isRegression && { targets: makeNumbers(2 * rows) }),
    ...ofData,
  };
  const options = { seed: 1, worker: 'worker-00', round: 1, epochs: 1, batch: 2, rate: 0.1, momentum: 0.5, ...others };
  const start = firstWeights(model, 1);
  const expected = trainLocally(model, start.slice(), data, options);
  const found = trainByKernels(model, start, data, options);
  expect(expected.weights).not.toEqual(start);
  expect(Math.max(...found.weights.map((weight, at) => Math.abs(weight - expected.weights[at])))).toBeLessThan(1e-4);
  expect(found.loss).toBeCloseTo(expected.loss, 3);
}

function makeModel(layers, shape, others = {}) {
  const inputs = shape.reduce((size, side) => size * side);
  return {
    name: 'layers',
    layers: [...layers.split(', '), 'dense 2'],
    loss: 'cross-entropy',
    shape,
    inputs,
    classes: 2,
    ...others,
  };
}

test.each([
  ['dense 3, gelu, dense 3, elu, dense 3, silu', [2]],
  ['dense 3, tanh, dense 3, sigmoid, dense 3, leakyrelu', [2]],
  ['dense 4, dropout 0.25, dense 3, dropout 0.5', [2]],
  ['dense 3, batchnorm, tanh, dense 3, layernorm', [2]],
  ['conv 2 2, maxpool 2, flatten', [1, 5, 5]],
  ['conv 2 1, batchnorm, conv 2 3 stride=2 padding=1, flatten', [2, 3, 4]],
  ['conv 4 2, groupnorm 2, avgpool 2, transpose, flatten', [2, 5]],
])('the layers %s learn the same weights', (layers, shape) => {
  expectAgreement(makeModel(layers, shape), shape, layers.includes('batchnorm') ? { batch: 4 } : {});
});

test.each(['embedding 2, flatten', 'embeddingbag 2'])(
  'the layers %s add up the gradients of repeated tokens',
  (layers) => {
    const values = new Float32Array(3 * rows).map((_, at) => ((at * at) % 4) + (at % 5 === 0 ? 2 : 0));
    expectAgreement(makeModel(layers, [3], { vocabulary: 4 }), [3], {}, { values, vocabulary: 4 });
  },
);

test.each(['mse', 'mae', 'huber'])('the loss %s has the same value and gradient', (loss) => {
  expectAgreement(makeModel('dense 2', [2], { loss }), [2]);
});

test.each([
  { weightDecay: 0.3, epochs: 2 },
  { optimizer: 'adam', weightDecay: 0.3 },
  { optimizer: 'adamw', weightDecay: 0.3 },
  { proximal: 0.5, correction: makeNumbers(12) },
  { gradientNormMax: 0.1 },
  { gradientNormMax: 100 },
])('the optimiser takes the same steps on pixels under settings %#', (options) => {
  const pixels = new Uint8Array(2 * rows).map((_, at) => 77 * at);
  expectAgreement({ name: 'mlp', inputs: 2, hidden: 2, classes: 2 }, [2], options, {
    pixels,
    mean: 0.5,
    deviation: 0.25,
  });
});
