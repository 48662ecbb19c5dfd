/** The rate, the first weights and the files of a training. */
import { expect, test } from 'vitest';
import { mergedSamplesMax } from '../../../../src/ml/merging/merge.ts';
import {
  findTrainedModelKey,
  learningAdvice,
  learningFiles,
  prepareLearning,
} from '../../../../src/protocols/learning/training/learning.ts';
import { context, readFloats } from '../../../support/learning/small-inputs.ts';

const section = { dataset: 'digits', model: 'bowl', dimensions: 2, start: 'drawn', rate: 'auto', momentum: 0, seed: 1 };
const prepare = (keys, others) =>
  prepareLearning({ ...section, ...keys }, { counts: {}, files: new Map(), write: context.write, ...others });

test.each([
  [{}, 0.1],
  [{ rate: 0, optimizer: 'adam' }, 0],
  [{ optimizer: 'adamw', predict: 'numbers' }, 0.001],
  [{ predict: 'numbers' }, 0.01],
])('the rate under %j is %d', (keys, rate) => {
  expect(prepare(keys)).toMatchObject({ rate, start: null, model: { name: 'bowl', dimensions: 2 } });
});

test.each([
  ['cnn', 0.3, 0.5, 0],
  ['cnn', 0.31, 0.5, 1],
  ['mlp', 0.31, 0.5, 0],
  ['cnn', 'auto', 0.94, 0],
  ['cnn', 'auto', 0.96, 1],
])('the %s at rate %s and momentum %d gets %d warnings', (model, rate, momentum, warnings) => {
  expect(learningAdvice({ model, rate, momentum })).toHaveLength(warnings);
});

test('many workers of the quadratic model claim as many samples as a round can weigh', () => {
  expect(prepare({}, { counts: { worker: 4 } }).samplesEach).toBeUndefined();
  expect(prepare({}, { counts: { worker: mergedSamplesMax / 4 } }).samplesEach).toBe(3);
});

test('a file under start is read, checked against the model, and marks the model as trained', () => {
  const head = JSON.stringify({ position: { dtype: 'F32', shape: [2], data_offsets: [0, 8] } }).padEnd(120);
  const file = Buffer.concat([
    Uint8Array.of(120, 0, 0, 0, 0, 0, 0, 0),
    Buffer.from(head),
    new Uint8Array(Float32Array.of(3, 4).buffer),
  ]);
  const start = 'a.safetensors';
  const files = new Map([[start, new Uint8Array(file)]]);
  expect(readFloats(prepare({ start }, { files }).start)).toEqual([3, 4]);
  expect(() => prepare({ start, dimensions: 3 }, { files })).toThrow(start);
  expect([learningFiles(section), learningFiles({ ...section, start })]).toEqual([[], [start]]);
  expect([{}, section, { start }].map(findTrainedModelKey)).toEqual([undefined, undefined, 'start']);
});
