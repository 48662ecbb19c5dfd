import { expect, test } from 'vitest';
import svm from '../../../../examples/own-model/linear-svm.ts';
import type { PrepareInput } from '../../../../src/authoring/protocols/define.ts';
import { registerModule } from '../../../../src/kernel/user-code/modules.ts';
import { bytesOfFloats } from '../../../../src/ml/floats.ts';
import { firstWeights } from '../../../../src/ml/models/first-weights.ts';
import { modelFileOf, parametersOfFile } from '../../../../src/ml/models/model-file.ts';
import { tensorsOf, type DataModel } from '../../../../src/ml/models/models.ts';
import { defineTrainable } from '../../../../src/ml/models/own-model.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { evaluateLocally, trainLocally } from '../../../../src/ml/training/local-training.ts';
import { modelFor, modelModules, type RawModel } from '../../../../src/protocols/learning/training/model.ts';
import { caseOf, vectors } from '../../../ml/models/random-layers.ts';

const images = caseOf([], { channels: 2, height: 6, width: 6 }).data;
let counter = 0;

function prepared(model: typeof RawModel.Type, exported: object = {}, data = images): DataModel {
  const input = {
    counts: {},
    module: (path: string) => registerModule(path, String((counter += 1)), { default: exported }),
  };
  return modelFor({ model, hidden: 1, seed: 1, batch: 32 }, data, input as PrepareInput);
}

const refusal = (words: string, ...path: readonly string[]): Error =>
  expect.objectContaining({
    name: 'SectionRefused',
    message: expect.stringContaining(words),
    path: ['model', ...path],
  }) as Error;

test('tensors have the names and shapes of nn.Sequential, and those of a normalisation are marked', () => {
  const tensors = tensorsOf(
    prepared({ layers: ['conv 4 3x2 bias=false', 'batchnorm', 'relu', 'maxpool 2', 'flatten', 'dense 3'] }),
  );
  expect(Object.fromEntries(tensors.map(({ name, shape }) => [name, shape]))).toEqual({
    '0.weight': [4, 2, 3, 2],
    '1.weight': [4],
    '1.bias': [4],
    '1.running_mean': [4],
    '1.running_var': [4],
    '5.weight': [3, 16],
    '5.bias': [3],
  });
  expect(tensors.filter(({ normalisation }) => normalisation)).toHaveLength(4);
});

test.each([
  ['dnese 3', 'did you mean "dense"?'],
  ['relu, Linear 3', 'did you mean "dense"?'],
  ['Conv2d 3 3', 'did you mean "conv"?'],
  ['attention', 'there are dense, conv'],
  ['dense 3, softmax', 'applies softmax itself'],
  ['dense', 'outputs is missing; write it like "dense 128"'],
  ['dense 0', 'a whole number from 1'],
  ['dense 72 3', 'the size of the input is never written'],
  ['dense 3 outputs=3', 'given twice'],
  ['conv 4 3 pad=1', 'takes filters, kernel, stride, padding, bias'],
  ['dropout 1', 'below 1'],
  ['dense 10', 'ends with 10 values, and the data have 3 classes; end it with "dense 3"'],
  ['maxpool 2, conv 4 5', 'kernel of 5 × 5 is larger than the 3 × 3'],
  ['conv 4 2 padding=same', 'needs an odd kernel'],
  ['maxpool 2 padding=2', 'at most half'],
  ['flatten, conv 4 3', 'gets a vector of 72 values'],
  ['groupnorm 3', '2 channels, which cannot be divided into 3'],
  ['reshape 5x5', 'holds 25 values, and it gets 2 × 6 × 6'],
  ['embedding 4', 'training.features: tokens'],
  ['relu, embedding 4', 'must be the first layer'],
])('the last layer of [%s] is refused', (text, words) => {
  const layers = text.split(', ');
  expect(() => prepared({ layers })).toThrow(refusal(words, 'layers', String(layers.length - 1)));
});

test('a loss for other data, too many parameters and too large a batch are refused', () => {
  expect(() => prepared({ layers: ['dense 3'], loss: 'mse' })).toThrow(refusal('training.predict: numbers', 'loss'));
  expect(() => prepared({ layers: ['dense 1000000', 'dense 3'] })).toThrow(refusal('76,000,003 parameters', 'layers'));
  expect(() => prepared({ layers: ['conv 3 1 padding=2000', 'avgpool all'] })).toThrow(
    refusal('lower training.batch', 'layers'),
  );
});

test('weights with other names are refused with both lists, and a renamed .pt with the way to convert it', () => {
  const [one, other] = [prepared({ layers: ['flatten', 'dense 3'] }), prepared({ layers: ['dense 3'] })];
  expect(() => parametersOfFile(other, modelFileOf(one, bytesOfFloats(firstWeights(one, 1))))).toThrow(
    'its tensors are "1.bias", "1.weight", but those of the model are "0.bias", "0.weight"; a name begins with the index',
  );
  expect(() => parametersOfFile(one, Uint8Array.of(0x50, 0x4b, 3, 4, 0, 0, 8, 8, 0, 0))).toThrow(
    /torch\.save.*save_file/u,
  );
});

test('weights of a wrapped module are refused with the prefix to remove', () => {
  const file = writeSafetensors(
    ['0.weight', '0.bias'].map((name) => ({ name: `module.${name}`, shape: [1], values: Float32Array.of(0) })),
  );
  expect(() => parametersOfFile(prepared({ layers: ['dense 3'] }), file)).toThrow('remove "module." from each name');
  expect(() => parametersOfFile(prepared({ layers: ['flatten', 'dense 3'] }), file)).toThrow(
    'a name begins with the index',
  );
});

test('a file that predicts numbers is trained, keeps its statistics, and is measured by R²', () => {
  const given = caseOf([], { ...vectors, width: 1 }, 'mse').data;
  const data = { ...given, classes: 1, targets: given.values.map((value) => 3 * value) };
  const line = defineTrainable<'slope' | 'steps'>({
    firstWeights: () => ({ slope: { shape: [], values: [0] }, steps: { shape: [1], values: [0], trainable: false } }),
    evaluate({ slope }, { x, y, size }) {
      const predictions = x.map((value) => slope[0]! * value);
      return { predictions, loss: predictions.reduce((sum, value, at) => sum + (value - y[at]!) ** 2 / size, 0) };
    },
    gradients(weights, batch) {
      const slope = batch.x.reduce(
        (sum, value, at) => sum + (2 * value * (weights.slope[0]! * value - batch.y[at]!)) / batch.size,
        0,
      );
      return {
        ...this.evaluate(weights, batch),
        gradients: { slope: [slope] },
        statistics: { steps: [weights.steps[0]! + 1] },
      };
    },
  });
  expect(['./mine.ts', 'mlp'].map((model) => modelModules({ model }))).toEqual([['./mine.ts'], []]);
  const model = prepared('./mine.ts', line, data);
  const options = {
    seed: 1,
    worker: 'worker-1',
    round: 1,
    epochs: 10,
    batch: 10,
    rate: 0.1,
    momentum: 0,
    weightDecay: 0.001,
  };
  const { weights } = trainLocally(model, firstWeights(model, 1), data, options);
  expect([...weights]).toEqual([expect.closeTo(3, 1), 30]);
  expect(evaluateLocally(model, weights, data).accuracy).toBeGreaterThan(0.999);
});

function withBias(change: (bias: Float32Array) => unknown): object {
  return {
    gradients(...given: Parameters<typeof svm.gradients>) {
      const answer = svm.gradients(...given);
      return { ...answer, gradients: { ...answer.gradients, bias: change(answer.gradients.bias as Float32Array) } };
    },
  };
}

const spoiling: typeof svm.evaluate = (weights, batch) =>
  svm.evaluate({ ...weights, bias: weights.bias.fill(1) }, batch);

test.each([
  ['the gradient of "bias" is wrong: at index', withBias((bias) => bias.map((value) => 1.1 * value))],
  ['the gradient of "bias" is wrong: at index 2 it is 0.000', withBias((bias) => bias.with(2, 0))],
  ['the gradients of "bias" must be 3 numbers', withBias((bias) => bias.subarray(1))],
  ['the gradients of "bias" must be an array', withBias(() => null)],
  ['the gradients of "bias" must be finite', withBias((bias) => bias.with(1, NaN))],
  ['gradients gives two answers', withBias((bias) => bias.with(0, (counter += 1)))],
  ['gradients throws RangeError', withBias((bias) => bias.with(9, 0))],
  ['it exports no function evaluate', { evaluate: undefined }],
  ['evaluate returns a promise', { evaluate: () => Promise.reject(new Error('late')) }],
  ['evaluate: the loss must be a finite number', { evaluate: () => 1 }],
  ['evaluate changes the weights "bias"', { evaluate: spoiling }],
  ['firstWeights must return tensors', { firstWeights: () => ({ weight: [1, 2] }) }],
  ['firstWeights must return 1 to', { firstWeights: () => null }],
  ['firstWeights gives two answers', { firstWeights: () => ({ weight: { shape: [1], values: [(counter += 1)] } }) }],
])('a file is refused: %s', (words, change) => {
  expect(() => prepared('./mine.ts', { ...svm, ...change })).toThrow(refusal(`./mine.ts: ${words}`));
});
