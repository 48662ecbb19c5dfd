/** How the samples that a trainer lists are split. */
import { expect, it } from 'vitest';
import { splitTrainerDataset } from '../../../../src/ml/data/trainer-dataset.ts';
import { bytesOfFloats } from '../../../../src/ml/floats.ts';
import { repeat } from '../table/small-tables.ts';

const labels = repeat(20, (row) => row % 2);

function split(lists: Record<string, number[]>, options = {}) {
  const arrays = Object.entries({ labels, ...lists }).map(([key, list]) => [
    key,
    bytesOfFloats(Float32Array.from(list)),
  ]);
  return splitTrainerDataset({ samples: 20, classes: 2, classNames: [] }, Object.fromEntries(arrays), options);
}

it('holds out a fifth, and gives each sample once with its own label', () => {
  const { train, test } = split({});
  const indices = [...train.values, ...test.values];
  expect(test.values).toHaveLength(4);
  expect(indices.toSorted((a, b) => a - b)).toEqual(repeat(20, Number));
  expect([...train.labels, ...test.labels]).toEqual(indices.map((index) => index % 2));
});

it("tests on the trainer's own test set, whose indices follow those of the training set", () => {
  const { train, test, findRow } = split({ tested: [0, 5], labels: [...labels, 1, 0] });
  expect([train.labels.length, [...test.values], [...test.labels]]).toEqual([20, [20, 25], [1, 0]]);
  expect(findRow('test', 0)).toEqual({ file: 'test_dataset', index: 0 });
  expect(findRow('train', 0)).toEqual({ file: 'dataset', index: train.values[0] });
});

it('keeps the samples of a person on one side', () => {
  const { train, test } = split({ persons: repeat(20, (row) => row >> 1) }, { person: 'patient' });
  const [trained, tested] = [train, test].map(({ values }) => new Set(Array.from(values, (index) => index >> 1)));
  expect(tested.size).toBeGreaterThan(0);
  expect(trained.isDisjointFrom(tested)).toBe(true);
});

it.each([2, -1, 0.5, Number.NaN])('refuses the label %d among two classes', (label) => {
  expect(() => split({ labels: labels.with(19, label) })).toThrow('takes 0 to 1');
});

it('refuses more labels than samples', () => {
  expect(() => split({ labels: [...labels, 0] })).toThrow('must have 20 numbers');
});
