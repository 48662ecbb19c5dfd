import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import { layerKinds } from '../../../src/ml/models/layer-words.ts';
import { layersOf } from '../../../src/ml/models/layers.ts';
import { tensorsOf } from '../../../src/ml/models/models.ts';
import { trainQuadratic } from '../../../src/ml/models/quadratic.ts';
import { wrongGradient } from '../../../src/ml/training/gradient-check.ts';
import { KernelMemory } from '../../../src/ml/training/kernel-memory.ts';
import { loadLayers } from '../../../src/ml/training/layer-network.ts';
import { evaluateLocally, trainLocally } from '../../../src/ml/training/local-training.ts';
import { explainedShare } from '../../../src/ml/training/losses.ts';
import type { Objective } from '../../../src/ml/training/objective.ts';
import { caseOf, randomCase, vectors, type Case } from './random-layers.ts';

const options = { seed: 1, worker: 'worker-1', round: 1, epochs: 2, batch: 17, rate: 0.02, momentum: 0.9 };
const cases = Array.from({ length: 60 }, (_, seed) => randomCase(seed, 0.3));
const distance = (one: Float32Array, other: Float32Array): number =>
  Math.max(...one.map((value, at) => Math.abs(value - other[at]!)));

/** What finite differences say of the gradients, multiplied by `factor`. */
function checked({ model, data }: Case, factor: number): string | undefined {
  const start = firstWeights(model, 1);
  const network = loadLayers(model, start, data, 8);
  const gradient: Objective['gradient'] = (weights, samples, into, random) => {
    network.memory.floatsAt(network.parameters, start.length).set(weights);
    const loss = network.gradient(samples, random);
    into.set(network.memory.floatsAt(network.gradients, start.length));
    return { ...loss, lossSum: loss.lossSum / factor };
  };
  try {
    return wrongGradient({ gradient }, tensorsOf(model), start, data.labels.length);
  } finally {
    network.memory.free();
  }
}

test('gradients agree with finite differences over random architectures with every layer and loss; 5 % more would not', () => {
  expect(new Set(cases.flatMap(({ model }) => layersOf(model).map(({ kind }) => kind)))).toEqual(new Set(layerKinds));
  expect(new Set(cases.map(({ model }) => model.loss)).size).toBe(4);
  for (const one of cases) expect(checked(one, 1), one.model.layers.join(', ')).toBeUndefined();
  for (const one of cases.slice(0, 10)) expect(checked(one, 1.05)).toContain('is wrong');
});

test('training has the same bits on every machine', () => {
  const hash = createHash('sha256');
  for (const [index, { model, data }] of cases.entries()) {
    hash.update(
      trainLocally(model, firstWeights(model, 1), data, { ...options, optimizer: index % 2 === 0 ? 'sgd' : 'adam' })
        .weights,
    );
  }
  expect(hash.digest('hex').slice(0, 16)).toMatchInlineSnapshot(`"40399810f1cb1ae9"`);
});

test.each([{}, { optimizer: 'adam', weightDecay: 0.1, proximal: 0.5 }] as const)(
  'layers learn as the mlp does with %o',
  (more) => {
    for (const loss of ['cross-entropy', 'mse'] as const) {
      const { model, data } = caseOf(['dense 9', 'relu', 'dense 3'], vectors, loss);
      const [start, given] = [firstWeights(model, 1), { ...options, ...more }];
      const own = trainLocally(model, start, data, given);
      const builtIn = trainLocally({ name: 'mlp', inputs: 12, hidden: 9, classes: 3 }, start, data, given);
      expect(distance(own.weights, builtIn.weights)).toBeLessThan(1e-6);
      expect(own.steps).toBe(4);
      expect(own.lossRms).toBeGreaterThan(own.loss);
    }
  },
);

test('a step follows the gradient, the weight decay, the proximal term and the correction', () => {
  const model = { name: 'bowl', dimensions: 7 } as const;
  const start = firstWeights(model, 1);
  const correction = start.map((_, at) => at / 10);
  const plain = { ...options, epochs: 1, momentum: 0, rate: 0.5 };
  const step = (from: Float32Array): Float32Array => {
    const { update } = trainQuadratic(from, plain);
    return from.map(
      (value, at) => value + update[at]! - 0.5 * (0.1 * value + 0.3 * (value - start[at]!) + correction[at]!),
    );
  };
  const { weights } = trainLocally(model, start, null, {
    ...plain,
    epochs: 2,
    weightDecay: 0.1,
    proximal: 0.3,
    correction,
  });
  expect(distance(weights, step(step(start)))).toBeLessThan(1e-6);
});

test('dropout drops its share, scales the rest, and is off in evaluation', () => {
  const memory = new KernelMemory();
  const at = memory.allocate(160_000);
  memory.kernels.drawMask(at, 160_000, 4_000_000_000, 0.75);
  const mask = memory.floatsAt(at, 40_000).slice();
  memory.free();
  expect(new Set(mask)).toEqual(new Set([0, 4]));
  expect(mask.filter((value) => value === 0).length / mask.length).toBeCloseTo(0.75, 2);
  const { model, data } = caseOf(['dropout 0.75', 'dense 3']);
  const weights = firstWeights(model, 1);
  const { loss } = evaluateLocally(caseOf(['dense 3']).model, weights, data);
  expect(evaluateLocally(model, weights, data).loss).toBe(loss);
  expect(trainLocally(model, weights, data, { ...options, rate: 0 }).loss).not.toBeCloseTo(loss, 2);
});

test('batch normalisation bears a last batch of one sample, a vast variance and a forged negative one', () => {
  const { model, data } = caseOf(['batchnorm', 'dense 3']);
  const { offset } = tensorsOf(model).find(({ name }) => name === '0.running_var')!;
  const vast = { ...data, values: data.values.map((value) => 1_000 * value) };
  const { weights } = trainLocally(model, firstWeights(model, 1), vast, { ...options, batch: 28 });
  expect(weights.every(Number.isFinite)).toBe(true);
  expect(weights[offset]).toBeGreaterThan(100_000);
  expect(evaluateLocally(model, weights.with(offset, -1), data).loss).toBeLessThan(Infinity);
});

test('R² measures each output from its own mean, and is at least 0', () => {
  expect([0, 1, 9, NaN].map((error) => explainedShare(Float32Array.of(1, 10, 3, 12), 2, error))).toEqual([
    1, 0.75, 0, 0,
  ]);
});
