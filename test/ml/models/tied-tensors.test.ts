/** A tensor that a trainer marks with `viewOf` is no part of the weights, unless the training has begun with it. */
import { expect, test } from 'vitest';
import { bytesOfFloats } from '../../../src/ml/floats.ts';
import { parametersOfFile } from '../../../src/ml/models/model-file.ts';
import { writeSafetensors } from '../../../src/ml/models/safetensors.ts';
import { initializedModel } from '../../../src/ml/training/trainer-calls.ts';

const tensors = [
  { name: 'table', shape: [2] },
  { name: 'head', shape: [2], sameAs: 'table', viewOf: 'table' },
  { name: 'row', shape: [1], viewOf: 'table' },
];
const reply = { head: { tensors }, body: bytesOfFloats(Float32Array.of(1, 2, 1, 2, 2)) };
const allNames = new Set(['table', 'head', 'row']);

test.each([
  ['a new training', {}, [1, 2]],
  ['a training that starts from a file with all names', { earlier: allNames }, [1, 2]],
  ['a resumed training', { earlier: new Set(['table']), isResumed: true, isTiedTwice: true }, [1, 2]],
  ['a resumed training of 0.5.0', { earlier: allNames, isResumed: true }, [1, 2, 2, 1, 2]],
  ['a live training of 0.5.0', { isTiedTwice: true }, [1, 2, 2, 1, 2]],
])('the weights of %s', (_, origin, expected) => {
  expect([...initializedModel(reply, {}, origin).weights]).toEqual(expected);
});

function startFrom(named: Record<string, number[]>): number[] {
  const stored = Object.entries(named).map(([name, values]) => ({
    name,
    shape: [values.length],
    values: Float32Array.from(values),
  }));
  return [...parametersOfFile(initializedModel(reply, {}).model, writeSafetensors(stored))];
}

test.each([{ table: [3, 4] }, { head: [3, 4] }, { table: [3, 4], head: [3, 4], row: [4] }])(
  'a file may hold the tensor under any of its names: %j',
  (named) => {
    expect(startFrom(named)).toEqual([3, 4]);
  },
);

test('a file in which the tied tensors differ is refused', () => {
  expect(() => startFrom({ table: [3, 4], head: [3, 5] })).toThrow('"head" and "table" differ, and the model ties');
});

test('a view of no tensor is refused', () => {
  const head = { tensors: tensors.with(2, { name: 'row', shape: [1], viewOf: 'absent' }) };
  expect(() => initializedModel({ ...reply, head }, {})).toThrow('viewOf of "row" must name');
});
