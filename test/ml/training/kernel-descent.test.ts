/** The fast way down has the same bits as the plain one, for every shape and also where training diverges. */
import { fc } from '@fast-check/vitest';
import { beforeAll, expect, test } from 'vitest';
import type { NumberDataset } from '../../../src/ml/data/dataset.ts';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import type { NetworkModel } from '../../../src/ml/models/models.ts';
import { networkOf } from '../../../src/ml/models/network.ts';
import type { Descent, DescentOptions } from '../../../src/ml/training/descent.ts';
import { KernelDescent } from '../../../src/ml/training/kernel-descent.ts';
import { columnsFor, KernelNetwork } from '../../../src/ml/training/kernel-network.ts';
import { BatchReader } from '../reference/batches.ts';
import { TensorDescent } from '../reference/tensor-descent.ts';
import { startTensorLibrary } from '../reference/tensor-library.ts';
import { loadParameters, scoresOf } from '../reference/tensor-network.ts';

beforeAll(startTensorLibrary);

const batchMax = 37;
const batch = batchMax;

/** Samples whose values follow from their places, some of them 0. */
function samplesFor(inputs: number, classes: number, count = batchMax): NumberDataset {
  const valueAt = (_: unknown, index: number) => (index % 101 === 0 ? 0 : ((index * 7_919) % 199) / 50 - 2);
  const values = Float32Array.from({ length: count * inputs }, valueAt);
  const labels = Uint8Array.from({ length: count }, (_, index) => index % classes);
  return { channels: 1, height: 1, width: inputs, classes, labels, values };
}

/** Losses of a few steps of different sizes, and the bits of what they led to. */
function descended(way: Descent, sizes: readonly number[]): { losses: readonly number[]; bits: Uint32Array } {
  try {
    const chosen = (size: number, turn: number) =>
      Uint32Array.from({ length: size }, (_, index) => (index * 5 + turn) % batchMax);
    const losses = sizes.map((size, turn) => way.step(chosen(size, turn)));
    return { losses, bits: new Uint32Array(way.weights().buffer) };
  } finally {
    way.free();
  }
}

const side = (max: number) => fc.integer({ min: 1, max });
const models: fc.Arbitrary<NetworkModel> = fc.oneof(
  fc.record({
    name: fc.constant('mlp' as const),
    inputs: side(70),
    hidden: side(40),
    classes: fc.integer({ min: 2, max: 12 }),
  }),
  fc.record({ name: fc.constant('softmax' as const), inputs: side(70), classes: fc.integer({ min: 2, max: 12 }) }),
);
const sizes = fc.array(side(batchMax), { minLength: 1, maxLength: 5 });

function expectSameBits(model: NetworkModel, steps: readonly number[], options: Omit<DescentOptions, 'batch'>): void {
  const network = networkOf(model);
  const weights = firstWeights(model, 1);
  const dataset = samplesFor(model.name === 'cnn' ? 1 : model.inputs, model.classes);
  const by = (Way: typeof TensorDescent | typeof KernelDescent) =>
    descended(new Way(network, weights, dataset, { batch, ...options }), steps);
  expect(by(KernelDescent)).toEqual(by(TensorDescent));
}

test('steps of any network and batch end in the same bits', async () => {
  await fc.assert(
    fc.property(models, sizes, fc.constantFrom(0, 0.05, 1), fc.constantFrom(0, 0.9), (model, steps, rate, momentum) =>
      expectSameBits(model, steps, { rate, momentum }),
    ),
    { numRuns: 100 },
  );
});

test('inputs that fill several strips end in the same bits, for narrow and wide strips', () => {
  expectSameBits({ name: 'mlp', inputs: 427, hidden: 5, classes: 3 }, [37, 20, 3], { rate: 0.05, momentum: 0.9 });
});

test('scores of any network and batch have the same bits', async () => {
  await fc.assert(
    fc.property(models, side(batchMax), (model, size) => {
      const [network, weights] = [networkOf(model), firstWeights(model, 2)];
      const dataset = samplesFor(model.name === 'cnn' ? 1 : model.inputs, model.classes);
      const samples = Uint32Array.from({ length: size }, (_, index) => batchMax - 1 - index);
      const parameters = loadParameters(network, weights);
      const plain = scoresOf(network, parameters, new BatchReader(dataset, batch).read(samples).columns, size);
      for (const tensor of Object.values(parameters)) tensor.dispose();
      const dense = new KernelNetwork(network, weights, dataset, batch);
      const scores = dense.scoresOf(samples);
      const line = columnsFor(size);
      const compact = Array.from({ length: model.classes }, (_, row) => [
        ...scores.subarray(row * line, row * line + size),
      ]).flat();
      expect(compact).toEqual([...plain]);
      dense.free();
    }),
  );
});

test('so do steps of the usual network', () => {
  expectSameBits({ name: 'mlp', inputs: 784, hidden: 100, classes: 10 }, [32, 32, 7, 32, 1], {
    rate: 0.1,
    momentum: 0.9,
  });
});

test('and large batches', () => {
  const model = { name: 'mlp', inputs: 203, hidden: 13, classes: 5 } as const;
  const large = [256, 257, 199];
  const by = (Way: typeof TensorDescent | typeof KernelDescent) =>
    descended(
      new Way(networkOf(model), firstWeights(model, 1), samplesFor(203, 5, 257), {
        batch: 257,
        rate: 0.1,
        momentum: 0.9,
      }),
      large,
    );
  expect(by(KernelDescent)).toEqual(by(TensorDescent));
});

test('and those of a training that diverges, until there are numbers no more', () => {
  const model = { name: 'mlp', inputs: 20, hidden: 10, classes: 4 } as const;
  const [network, weights, options] = [networkOf(model), firstWeights(model, 1), { batch, rate: 1e30, momentum: 0.9 }];
  for (const Way of [TensorDescent, KernelDescent]) {
    const { bits } = descended(new Way(network, weights, samplesFor(20, 4), options), [32, 32, 32, 32, 32]);
    expect(new Float32Array(bits.buffer).some((value) => !Number.isFinite(value))).toBe(true);
  }
});

test('one network is computed at a time', () => {
  const model = { name: 'softmax', inputs: 4, classes: 2 } as const;
  const start = () =>
    new KernelDescent(networkOf(model), firstWeights(model, 1), samplesFor(4, 2), { batch, rate: 0.1, momentum: 0 });
  const first = start();
  expect(start).toThrow('one network is computed at a time');
  first.free();
  start().free();
});
