import { createCipheriv } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { seedKey } from '../../../src/kernel/draws.ts';
import { TaskRefused } from '../../../src/kernel/node/tasks.ts';
import { registerModule } from '../../../src/kernel/user-code/modules.ts';
import { selectSamples, type Dataset, type NumberDataset } from '../../../src/ml/data/dataset.ts';
import { drawDigits } from '../../../src/ml/data/digits.ts';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import { fittedTo, type Model } from '../../../src/ml/models/models.ts';
import { networkOf } from '../../../src/ml/models/network.ts';
import { defineTrainable, fileModelOf } from '../../../src/ml/models/own-model.ts';
import { noiseFor } from '../../../src/ml/privacy/accountant.ts';
import { clipUnits, loadClippedSum } from '../../../src/ml/privacy/clipped-sum.ts';
import { sensitivity } from '../../../src/ml/privacy/contribution.ts';
import { trainPrivately, whyNotPrivate, type DpSgdOptions } from '../../../src/ml/privacy/dp-sgd.ts';
import { streamOf } from '../../../src/ml/streams.ts';
import { KernelDescent } from '../../../src/ml/training/kernel-descent.ts';
import { evaluateLocally, trainLocally } from '../../../src/ml/training/local-training.ts';
import { randomFraction } from '../../support/random.ts';

function entropyOf(secret: number) {
  const cipher = createCipheriv('aes-256-ctr', new Uint8Array(32).fill(secret), new Uint8Array(16));
  return (bytes: number) => cipher.update(new Uint8Array(bytes));
}

/** Images of 18 × 18: their 324 values fill no whole number of the kernels' strips. */
function dataOf(rows: number, seed = 1): NumberDataset {
  const random = streamOf(seedKey(seed, 0));
  const values = Float32Array.from({ length: rows * 324 }, () => 2 * random() - 1);
  return {
    channels: 1,
    height: 18,
    width: 18,
    classes: 3,
    values,
    labels: Uint8Array.from({ length: rows }, () => 3 * random()),
  };
}

const layered = (text: string): Model => ({
  name: 'layers',
  layers: text.split(', '),
  loss: 'cross-entropy',
  ...fittedTo(dataOf(1)),
});
const softmax = { name: 'softmax', inputs: 324, classes: 3 } as const;
const mlp = { name: 'mlp', inputs: 324, hidden: 21, classes: 3 } as const;
const cnn = { name: 'cnn', channels: 1, height: 18, width: 18, classes: 3 } as const;
const layers = layered('conv 2 3, groupnorm 1, maxpool 4, tanh, dense 3');
const dropping = layered('dense 6, dropout 0.5, dense 3');
const bowl = { name: 'bowl', dimensions: 33 } as const;

/** Pulls its five weights towards the mean of the first five features. */
const centre = defineTrainable({
  firstWeights: () => ({ centre: { shape: [5], values: [1, 1, 1, 1, 1] } }),
  evaluate: (_, { size }) => ({ loss: 0, predictions: new Float32Array(3 * size) }),
  gradients(weights, { x, size, inputs }) {
    const gradient = weights.centre.map((weight, at) => weight - mean(x.filter((_, place) => place % inputs === at)));
    return { loss: 0, predictions: new Float32Array(3 * size), gradients: { centre: gradient } };
  },
});
const file = fileModelOf(
  { name: 'file', module: registerModule('centre.ts', '0', { default: centre }).id, ...fittedTo(dataOf(1)) },
  1,
);

const options = { seed: 1, worker: 'worker-1', round: 1, epochs: 1, batch: 32, rate: 1, momentum: 0 };
const singles = (rows: number) => Array<number>(rows).fill(1);
const privacyOf = (rows: number, more: Partial<DpSgdOptions> = {}): DpSgdOptions => ({
  clip: 1,
  noiseMultiplier: 0,
  samplingRate: 1,
  steps: 1,
  rowsOfPersons: singles(rows),
  entropy: entropyOf(1),
  ...more,
});
const norm = (vector: Float32Array | Float64Array) =>
  Math.sqrt(Float64Array.from(vector).reduce((sum, value) => sum + value * value, 0));
const minus = (a: ArrayLike<number>, b: ArrayLike<number>) => Float64Array.from(a, (value, at) => value - b[at]!);
const mean = (values: Iterable<number>) => [...values].reduce((sum, value) => sum + value, 0) / [...values].length;

function integerSum(
  model: Model,
  data: Dataset,
  clip: number,
  rowsOfPersons: number[],
  persons = [...rowsOfPersons.keys()],
) {
  const loaded = loadClippedSum(model, firstWeights(model, 1), data, options, { clip, rowsOfPersons });
  try {
    return loaded.sumOf(persons, seedKey(1, 0)).slice();
  } finally {
    loaded.memory.free();
  }
}

describe('the clipped sum', () => {
  const regression = { ...dataOf(150), labels: new Uint8Array(150), targets: dataOf(2, 2).values.slice(0, 450) };

  test.each([
    ['softmax', softmax, dataOf(150)],
    ['mlp', mlp, dataOf(150)],
    ['cnn', cnn, dataOf(150)],
    ['mlp with targets', mlp, regression],
  ] as const)('of %s agrees with gradients that are computed one by one', (_, model, data) => {
    const weights = firstWeights(model, 1);
    const plain = KernelDescent.load(networkOf(model), weights, data, 1);
    const gradients = Array.from(data.labels, (_label, row) => {
      plain.gradient(Uint32Array.of(row), randomFraction);
      return plain.memory.floatsAt(plain.gradients, weights.length).slice();
    });
    plain.memory.free();
    const clip = gradients.map(norm).toSorted((a, b) => a - b)[75]!;
    const expected = new Float64Array(weights.length);
    for (const [row, gradient] of gradients.entries()) {
      const factor = (clipUnits / Math.max(clip, norm(gradient))) * (row < 140 ? 1 : 1 / 10);
      for (const [at, value] of gradient.entries()) expected[at]! += factor * value;
    }
    const found = integerSum(model, data, clip, [...singles(140), 10]);
    expect(found.every(Number.isInteger)).toBe(true);
    expect(norm(minus(found, expected)) / norm(expected)).toBeLessThan(1e-5);
  });

  test.each([softmax, mlp, cnn, layers, dropping, file])(
    'changes by at most the sensitivity with any one person: $name',
    async (model) => {
      const cases = fc.record({
        rowsOfPersons: fc.array(fc.oneof(fc.constant(1), fc.integer({ min: 2, max: 40 })), {
          minLength: 1,
          maxLength: 16,
          size: 'max',
        }),
        chosen: fc.nat(),
        seed: fc.nat(),
        scale: fc.constantFrom(0, 1e-30, 1, 1e3, 1e15),
        clip: fc.constantFrom(1e-6, 0.1, 1, 30),
      });
      await fc.assert(
        fc.property(cases, ({ rowsOfPersons, chosen, seed, scale, clip }) => {
          const rowsBefore = (person: number) => rowsOfPersons.slice(0, person).reduce((sum, rows) => sum + rows, 0);
          const [person, data] = [chosen % rowsOfPersons.length, dataOf(rowsBefore(Infinity), seed)];
          const without = integerSum(
            model,
            data,
            clip,
            rowsOfPersons,
            [...rowsOfPersons.keys()].filter((other) => other !== person),
          );
          const before = integerSum(model, data, clip, rowsOfPersons);
          // Equal rows are the worst case, because their gradients add up in full.
          const forged = dataOf(1, seed + 1).values.map((value) => value * scale);
          for (let row = rowsBefore(person); row < rowsBefore(person + 1); row += 1) data.values.set(forged, row * 324);
          data.labels.fill(seed % 3, rowsBefore(person), rowsBefore(person + 1));
          const after = integerSum(model, data, clip, rowsOfPersons);
          for (const sum of [before, after]) expect(norm(minus(sum, without))).toBeLessThanOrEqual(sensitivity);
        }),
        { numRuns: 12 },
      );
    },
  );

  test('uses little of its margin in a large batch of equal rows', () => {
    const data = selectSamples(dataOf(1), Array<number>(20_000).fill(0));
    const [all, others] = [20_000, 19_999].map((count) =>
      integerSum(softmax, data, 0.1, singles(20_000), [...singles(count).keys()]),
    );
    expect(Math.abs(norm(minus(all!, others!)) - clipUnits)).toBeLessThan(Math.sqrt(all!.length));
  });
});

describe('training', () => {
  const variants = [
    { momentum: 0.9 },
    { optimizer: 'adam', rate: 0.001 },
    { weightDecay: 0.1, proximal: 0.5 },
  ] as const;

  test.each([softmax, mlp, cnn, layers, file, bowl])(
    'without noise, clipping and sampling is full-batch descent: $name',
    (model) => {
      const [weights, data] = [firstWeights(model, 1), model.name === 'bowl' ? null : dataOf(140)];
      for (const variant of [...variants, { correction: weights.map((weight) => weight / 2) }]) {
        const given = { ...options, batch: 140, epochs: 3, rate: 0.05, ...variant };
        const expected = trainLocally(model, weights, data, given).weights;
        const { weights: found, ...rest } = trainPrivately(
          model,
          weights,
          data,
          given,
          privacyOf(140, { clip: 50, steps: 3 }),
        );
        expect(norm(minus(found, expected)) / norm(minus(expected, weights))).toBeLessThan(
          'optimizer' in variant ? 0.02 : 1e-4,
        );
        expect(rest).toEqual({ loss: 0, lossRms: 0, accuracy: 0, steps: 3 });
      }
    },
  );

  test.each([0.5, 1e-9])(
    'adds noise of deviation multiplier × clip / expected batch, at the sampling rate %d',
    (samplingRate) => {
      const [weights, data] = [firstWeights(mlp, 1), dataOf(20)];
      const [clean, noisy] = [0, 1.5].map(
        (noiseMultiplier) =>
          trainPrivately(mlp, weights, data, options, privacyOf(20, { clip: 2, samplingRate, noiseMultiplier }))
            .weights,
      );
      const noise = minus(noisy!, clean!).map((value) => value / ((1.5 * 2) / (samplingRate * 20)));
      expect(Math.abs(norm(noise) / Math.sqrt(noise.length) - 1)).toBeLessThan(0.04);
      expect(Math.abs(mean(noise))).toBeLessThan(0.05);
    },
  );

  test('draws batches of binomial size', () => {
    // Every person's gradient is clipped, so the length of a step counts the persons.
    const [weights, privacy] = [firstWeights(bowl, 1), privacyOf(50, { clip: 0.1, samplingRate: 0.2 })];
    const step = () => minus(trainPrivately(bowl, weights, null, options, privacy).weights, weights);
    const sizes = Array.from({ length: 2_000 }, () => norm(step()) * 100);
    expect(Math.max(...sizes.map((size) => Math.abs(size - Math.round(size))))).toBeLessThan(0.01);
    expect(Math.abs(mean(sizes) - 10)).toBeLessThan(0.25);
    expect(Math.abs(mean(sizes.map((size) => (size - 10) ** 2)) - 8)).toBeLessThan(1);
  });

  test.each([mlp, dropping])('depends on the entropy and not on the seed: $name', (model) => {
    const run = (seed: number, secret: number) =>
      trainPrivately(
        model,
        firstWeights(model, 1),
        dataOf(30),
        { ...options, seed },
        privacyOf(30, { steps: 3, samplingRate: 0.3, noiseMultiplier: 1, entropy: entropyOf(secret) }),
      ).weights;
    expect(run(2, 1)).toEqual(run(1, 1));
    expect(run(1, 2)).not.toEqual(run(1, 1));
  });

  test.each([softmax, mlp, cnn, layers, file])('refuses data that are not finite, and names no row: $name', (model) => {
    for (const value of [Number.NaN, Infinity]) {
      const data = dataOf(20);
      data.values.fill(value, 17 * 324, 18 * 324);
      const run = () => trainPrivately(model, firstWeights(model, 1), data, options, privacyOf(20));
      expect(run).toThrow(TaskRefused);
      expect(run).toThrow(/^\D*nothing is released\D*$/u);
    }
  });

  test('learns digits at ε = 3', () => {
    const [model, { train, test: held }] = [
      { name: 'softmax', inputs: 784, classes: 10 } as const,
      drawDigits(1, 2_000, 500),
    ];
    const schedule = { samplingRate: 0.2, steps: 60 };
    const noiseMultiplier = noiseFor(schedule, { epsilon: 3, delta: 1e-5 }, 'pld')!;
    const { weights } = trainPrivately(
      model,
      firstWeights(model, 1),
      train,
      options,
      privacyOf(2_000, { ...schedule, noiseMultiplier }),
    );
    expect(evaluateLocally(model, weights, held).accuracy).toBeGreaterThan(0.65);
  });
});

test('running statistics are refused with a remedy', () => {
  const tensors = [{ name: 'weight', shape: [3] }];
  const normalising = layered('dense 4, batchnorm, dense 3');
  expect([softmax, mlp, cnn, layers, dropping, bowl, file].filter(whyNotPrivate)).toEqual([]);
  expect(whyNotPrivate({ name: 'process', tensors, inputs: 324, classes: 3 })).toBeUndefined();
  expect(whyNotPrivate(normalising)).toMatch(/use layernorm or groupnorm/u);
  expect(whyNotPrivate({ ...file, tensors: [{ name: 'mean', shape: [3], kind: 'statistic' }] })).toMatch(
    /statistics, such as "mean"/u,
  );
  expect(() => trainPrivately(normalising, firstWeights(normalising, 1), dataOf(2), options, privacyOf(2))).toThrow(
    TaskRefused,
  );
});

test.each([softmax, mlp, cnn, layers, file])(
  'with skipsUnfit, a row that overflows $name counts as absent',
  (model) => {
    const data = dataOf(6);
    data.values.fill(Infinity, 2 * 324, 3 * 324);
    const clipping = { clip: 1, rowsOfPersons: singles(6), skipsUnfit: true };
    const loaded = loadClippedSum(model, firstWeights(model, 1), data, options, clipping);
    const sumOf = (persons: number[]) => loaded.sumOf(persons, seedKey(1, 0)).slice();
    const without = sumOf([0, 1, 3, 4, 5]);
    expect(without.some((sum) => Math.abs(sum) > 0)).toBe(true);
    expect(sumOf([0, 1, 2, 3, 4, 5])).toEqual(without);
    expect(sumOf([0, 1, 3, 4, 5])).toEqual(without);
    loaded.memory.free();
  },
);
