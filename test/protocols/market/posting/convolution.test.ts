/** Contracts with convolution and pooling, against the layers in floats that a training uses. */
import { expect, test } from 'vitest';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { compareText } from '../../../../src/kernel/ids.ts';
import type { Dataset } from '../../../../src/ml/data/dataset.ts';
import { fittedTo } from '../../../../src/ml/models/models.ts';
import { streamOf } from '../../../../src/ml/streams.ts';
import { loadLayers } from '../../../../src/ml/training/layer-network.ts';
import { defaultLoss } from '../../../../src/ml/training/losses.ts';
import { marketParameterRules } from '../../../../src/protocols/market/parameters.ts';
import { layerJob, featuresOf, type LayerJob } from '../../../../src/protocols/market/posting/layer-job.ts';
import { accuracyOn, weightsIn } from '../../../../src/protocols/market/posting/layer-model.ts';
import { triedStepGas } from '../../../../src/protocols/market/posting/trial.ts';
import { decodeTensors, encodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { stateAfter } from '../../../../src/protocols/market/work-proof/training.ts';
import { randomInt } from '../../../support/random.ts';
import { formOf, noiseImages, stacks, stepFrom } from './images.ts';

const normOf = (values: Float32Array): number => Math.sqrt(values.reduce((sum, value) => sum + value * value, 0));

function clippedGradient(layers: readonly string[], weights: Float32Array, data: Dataset): Float32Array {
  const model = { name: 'layers', layers, loss: defaultLoss(data), ...fittedTo(data) } as const;
  const network = loadLayers(model, weights, data, data.labels.length);
  network.gradient(Uint32Array.from(data.labels.keys()), streamOf(seedKey(1, 0)));
  const gradient = network.memory.floatsAt(network.gradients, weights.length).slice();
  network.memory.free();
  const divisor = Math.max(1, normOf(gradient));
  return gradient.map((slope) => slope / divisor);
}

/** The largest relative error of a tensor's change in one step at the rate 1, against `layers` in floats. */
function stepError(job: LayerJob, data: Dataset, layers: readonly string[] = job.layers): number {
  const sortedWeights = (state: Uint8Array) =>
    weightsIn(state, formOf(job))!.toSorted((a, b) => compareText(a.name, b.name));
  const before = sortedWeights(job.state);
  const after = sortedWeights(stepFrom(job, job.state).state);
  let rest = clippedGradient(layers, Float32Array.from(before.flatMap(({ values }) => [...values])), data);
  const errors = before.map(({ values }, tensor) => {
    const wanted = rest.subarray(0, values.length);
    rest = rest.subarray(values.length);
    return normOf(wanted.map((slope, at) => values[at]! - after[tensor]!.values[at]! - slope)) / normOf(wanted);
  });
  return Math.max(...errors);
}

const jobOf = (data: Dataset, stack: string): LayerJob =>
  layerJob(data, { layers: stack.split(', '), rate: 1, steps: 1 });

test.each(stacks)('on %s, a step of %s follows the gradient in floats', (shape, stack) => {
  for (const count of [1, 7]) {
    const images = noiseImages(count, shape);
    const { pixels: _, ...sizes } = images;
    const numbers = { ...sizes, values: featuresOf(images), targets: new Float32Array(3 * count).fill(2) };
    for (const data of [images, numbers]) expect(stepError(jobOf(data, stack), data)).toBeLessThan(0.03);
  }
});

test('the comparison tells one pooling from another', () => {
  const images = noiseImages(7, '1x8x8');
  const job = jobOf(images, 'conv 2 3, maxpool 2, dense 3');
  expect(stepError(job, images, job.layers.with(1, 'avgpool 2'))).toBeGreaterThan(0.3);
});

test('of equal values in a window, only one gets the error', () => {
  const images = noiseImages(1, '1x6x6');
  images.pixels.fill(200);
  expect(stepError(jobOf(images, 'conv 2 1, maxpool 3 stride=1 padding=1, dense 3'), images)).toBeLessThan(0.03);
});

test.each([
  ['conv 4 5, tanh, avgpool 2, dense 3', Int32Array],
  ['conv 4 5, tanh, avgpool 2, dense 120, dense 3', Int16Array],
])('%s keeps its precision over the 18,432 windows of a batch', (stack, weightArray) => {
  const images = noiseImages(32, '1x28x28');
  const job = jobOf(images, stack);
  expect(decodeTensors(job.state)![0]!.values).toBeInstanceOf(weightArray);
  expect(stepError(job, images)).toBeLessThan(0.05);
});

test('a job learns the colour of a line at any height', () => {
  const [train, heldOut] = [90, 50].map((count) => {
    const images = noiseImages(count, '3x6x6');
    for (const [sample, channel] of images.labels.entries()) {
      const start = ((3 * sample + channel) * 6 + (sample % 5)) * 6;
      images.pixels.fill(255, start, start + 6);
    }
    return images;
  });
  const job = layerJob(train!, { layers: ['conv 6 1x6', 'relu', 'maxpool all', 'dense 3'], steps: 150 });
  const state = stateAfter({ ...job, stepGas: triedStepGas(job, 1, undefined) }, job.state, { first: 0, steps: 150 });
  expect(accuracyOn(heldOut!, job.state, formOf(job))).toBeLessThan(0.6);
  expect(accuracyOn(heldOut!, state, formOf(job))).toBeGreaterThan(0.9);
});

test.each([
  `${'conv 3 3 padding=1, '.repeat(12)}flatten, ${'dense 3, '.repeat(26)}dense 3`,
  `${'conv 3 3 padding=1, '.repeat(12)}flatten, tanh, sigmoid, ${'dense 3, '.repeat(24)}dense 3`,
  `conv 3 1, ${'maxpool 5 stride=1 padding=2, '.repeat(11)}dense 8, dense 8, dense 3`,
  `conv 3 1, ${'avgpool 3 stride=1 padding=1, '.repeat(11)}dense 8, dense 8, dense 3`,
])('deep stack %# does not trap, and takes the same gas, whatever its weights', (stack) => {
  const job = jobOf({ ...noiseImages(randomInt(1, 33), '2x5x5'), deviation: 0.0003 }, stack);
  const gas = triedStepGas(job, 1, undefined);
  for (const weight of [() => 0, () => 2 ** 24, () => -(2 ** 24), () => randomInt(0, 2 ** 25) - 2 ** 24]) {
    const tensors = decodeTensors(job.state)!.map(({ shape, values }) => ({ shape, values: values.map(weight) }));
    expect(stepFrom(job, encodeTensors(tensors))).toEqual({ state: expect.any(Uint8Array), gas });
  }
});

test.each([
  ['3x32x32', 'conv 16 3 padding=1, relu, maxpool 2, conv 32 3 padding=1, relu, maxpool 2, dense 3'],
  ['3x128x128', 'conv 8 4 stride=4, relu, maxpool 4, dense 3'],
])('on %s, the batch shrinks until a usual market takes %s', (shape, stack) => {
  const job = layerJob(noiseImages(31, shape), { layers: stack.split(', ') });
  const gas = triedStepGas(job, 1, undefined);
  expect(job.batches.length).toBeGreaterThan(1);
  expect(gas).toBeLessThan(marketParameterRules.stepGasMax.usual);
  expect(triedStepGas(job, job.batches.length, gas)).toBe(gas);
});

test.each([
  ['1x1x9', 'conv 2 3, dense 3', 'layer 1, "conv 2 3": it needs an image or a sequence'],
  ['1x4x4', 'conv 2 3, maxpool 3, dense 3', 'layer 2, "maxpool 3": its kernel of 3 × 3 is larger than the 2 × 2'],
  ['1x4x4', 'conv 2 3, batchnorm, dense 3', 'a job takes dense, conv, maxpool, avgpool'],
  ['1x4x4', 'conv 3 3', 'end with "dense 3"'],
  ['3x4x4', 'avgpool all', 'end with "dense 3"'],
  ['1x4x4', 'maxpool 2, tanh, dense 3', 'an activation comes before'],
  ['1x4x4', `${'conv 1 1, '.repeat(13)}dense 3`, 'a job takes 12'],
  ['1x4x4', 'conv 1 1 padding=1000000, avgpool all, dense 3', 'use smaller images, kernels or padding'],
  ['1x64x64', 'conv 16 3, dense 3', 'more pooling, smaller images (--image-size'],
  ['3x96x96', 'conv 4 5, maxpool 8, dense 3', 'too large for the virtual machine: choose a batch of 1, fewer filters'],
])('on %s, %s is refused with its remedy', (shape, stack, words) => {
  expect(() => jobOf(noiseImages(4, shape), stack)).toThrow(words);
});
