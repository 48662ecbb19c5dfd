import * as core from '@tensorflow/tfjs-core';
import * as tf from '@tensorflow/tfjs-layers';
import { loadTfjsWeights, tfjsTrainable, type Batch, type TfjsData, type Trainable } from 'orrery/ml';
import { expect, test } from 'vitest';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { streamOf } from '../../../../src/ml/streams.ts';

const { layers } = tf;
const size = 4;
const stream = (seed = 1) => streamOf(seedKey(seed, 0));
const softmax = () => layers.dense({ units: 3, activation: 'softmax' });
type Layers = () => tf.layers.Layer[];

const maker =
  (list: Layers, loss = 'categoricalCrossentropy') =>
  ({ inputShape }: Pick<TfjsData, 'inputShape'>) => {
    const model = tf.sequential({ layers: [layers.inputLayer({ inputShape }), ...list()] });
    model.compile({ loss, optimizer: core.train.sgd(1) });
    return model;
  };

function batchOf(shape: number[], outputs = 3, y = [0, 2, 1, 2]): Batch {
  const [inputs, random] = [core.util.sizeFromShape(shape), stream(7)];
  const x = Float32Array.from({ length: size * inputs }, () => 3 * random());
  return { shape, inputs, outputs, size, x, y: Float32Array.from(y) };
}

function startOf(trainable: Trainable, batch: Batch, seed = 1) {
  const tensors = Object.entries(trainable.firstWeights(batch, stream(seed))).map(([name, { shape, values }]) => ({
    name,
    shape,
    values: Float32Array.from(values),
  }));
  return {
    file: writeSafetensors(tensors),
    weights: Object.fromEntries(tensors.map(({ name, values }) => [name, values])),
  };
}

const hot = [1, 0, 0, 0, 0, 1, 0, 1, 0, 0, 0, 1];
const convolution = (options: object) =>
  layers.conv2d({ filters: 3, kernelSize: [3, 2], activation: 'relu', ...options });

test.each<[string, Batch, Layers, string?, number[]?]>([
  [
    'a regulariser and batch normalisation',
    batchOf([5]),
    () => [layers.dense({ units: 4, kernelRegularizer: 'l1l2' }), layers.batchNormalization(), softmax()],
  ],
  [
    'a frozen layer and sparse labels',
    batchOf([5]),
    () => [layers.dense({ units: 4, trainable: false }), softmax()],
    'sparseCategoricalCrossentropy',
    [0, 2, 1, 2],
  ],
  [
    'one probability',
    batchOf([5], 2, [0, 1, 1, 0]),
    () => [layers.dense({ units: 1, activation: 'sigmoid' })],
    'binaryCrossentropy',
    [0, 1, 1, 0],
  ],
  ['numbers', batchOf([5], 3, hot), () => [layers.dense({ units: 3 })], 'meanSquaredError'],
  [
    'strided convolutions',
    batchOf([2, 12, 9]),
    () => [convolution({ strides: 2, padding: 'same' }), convolution({ strides: 2 }), layers.flatten(), softmax()],
  ],
  [
    'pooling',
    batchOf([1, 10, 9]),
    () => [
      convolution({}),
      layers.maxPooling2d({ poolSize: 2 }),
      layers.averagePooling2d({ poolSize: 2 }),
      layers.flatten(),
      softmax(),
    ],
  ],
  [
    'a depthwise convolution',
    batchOf([2, 6, 5]),
    () => [
      convolution({}),
      layers.batchNormalization(),
      layers.depthwiseConv2d({ kernelSize: 2 }),
      layers.globalAveragePooling2d({}),
      softmax(),
    ],
  ],
  [
    'a sequence',
    batchOf([2, 7]),
    () => [
      layers.conv1d({ filters: 3, kernelSize: 3 }),
      layers.layerNormalization(),
      layers.gru({ units: 2 }),
      softmax(),
    ],
  ],
  [
    'an embedding and an LSTM',
    batchOf([3]),
    () => [
      layers.embedding({ inputDim: 3, outputDim: 2 }),
      layers.bidirectional({ layer: layers.lstm({ units: 2 }) as tf.RNN }),
      softmax(),
    ],
  ],
])(
  'a step with %s is that of trainOnBatch on the back end in JavaScript',
  async (_, batch, list, loss, truth = hot) => {
    const make = maker(list, loss);
    const trainable = await tfjsTrainable(make);
    const { weights, file } = startOf(trainable, batch);
    const step = trainable.gradients(weights, batch, stream());
    const tensors = core.memory().numTensors;
    const moved = Object.entries(weights).map(
      ([name, values]) =>
        [
          name,
          values.map((value, at) => step.statistics![name]?.[at] ?? value - (step.gradients[name]?.[at] ?? 0)),
        ] as const,
    );
    const after = trainable.evaluate(Object.fromEntries(moved), batch);
    expect(trainable.gradients(weights, batch, stream())).toEqual(step);
    expect([core.getBackend(), core.memory().numTensors]).toEqual(['wasm', tensors]);
    await core.setBackend('cpu');
    try {
      const axes = [
        [0, 1],
        [0, 2, 1],
        [0, 2, 3, 1],
      ][batch.shape.length - 1];
      const x = core.transpose(core.tensor(batch.x, [size, ...batch.shape]), axes);
      const y = core.tensor(truth, [size, truth.length / size]);
      const model = make({ inputShape: x.shape.slice(1) });
      await loadTfjsWeights(model, file);
      expect(step.loss).toBeCloseTo((await model.trainOnBatch(x, y)) as number, 4);
      const ofLayers = model.layers
        .flatMap((layer) => layer.getWeights())
        .flatMap((tensor) => Array.from(tensor.dataSync()));
      expect(moved.flatMap(([, values]) => Array.from(values))).toEqual(
        ofLayers.map((value) => expect.closeTo(value, 3)),
      );
      expect(after.loss / (model.evaluate(x, y) as core.Scalar).dataSync()[0]!).toBeCloseTo(1, 2);
    } finally {
      await core.setBackend('wasm');
    }
  },
);

test('the seed decides first weights and dropout, and names do not count earlier models', async () => {
  const make = maker(() => [layers.dropout({ rate: 0.5 }), softmax()]);
  const [one, other, batch] = [await tfjsTrainable(make), await tfjsTrainable(make), batchOf([8])];
  const { weights } = startOf(one, batch);
  expect(Object.keys(weights)).toEqual(['2.kernel', '2.bias']);
  expect(other.gradients(weights, batch, stream())).toEqual(one.gradients(weights, batch, stream()));
  expect(other.gradients(weights, batch, stream(2)).loss).not.toBe(one.gradients(weights, batch, stream()).loss);
  expect(startOf(other, batch).weights).toEqual(weights);
  expect(startOf(other, batch, 2).weights).not.toEqual(weights);
});

test.each<[string, (data: TfjsData) => tf.LayersModel]>([
  ['call model.compile', ({ inputShape }) => tf.sequential({ layers: [layers.flatten({ inputShape }), softmax()] })],
  ['gives 24 values a sample, and the data have 3', maker(() => [layers.flatten()])],
  [
    'takes [2, 3, 4], and the data have the inputShape [3, 4, 2]',
    () => maker(() => [layers.flatten(), softmax()])({ inputShape: [2, 3, 4] }),
  ],
])('a model that does not fit is refused: %s', async (message, make) => {
  const [trainable, batch] = [await tfjsTrainable(make), batchOf([2, 3, 4])];
  expect(() => trainable.evaluate(startOf(trainable, batch).weights, batch)).toThrow(message);
});
