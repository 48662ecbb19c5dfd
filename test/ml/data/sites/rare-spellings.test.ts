/** A spelling of too few persons is read as if the scenario had not declared it. */
import { expect, test } from 'vitest';
import { mergeRareSpellings } from '../../../../src/ml/data/sites/rare-spellings.ts';

const categories = ['1.0', '1', 'NA', 'other'];
const values = [1, 1, 1, 1, 0, 0, 0, 2, 2, 2, 3];
const twoEach = [0, 1, 2, 3, 4, 4, 5, 6, 6, 7, 8];

function merge(persons, declared, isTyped = false) {
  const column = { categories, values: Float64Array.from(values) };
  mergeRareSpellings(column, declared, { persons: { of: (row) => persons[row] }, groupMin: 3, isTyped });
  return [...column.values];
}

test('three rows of two persons become the usual spelling or a gap, and those of three persons stay', () => {
  expect(merge(twoEach, categories)).toEqual([1, 1, 1, 1, 1, 1, 1, NaN, NaN, NaN, 3]);
  expect(merge([...values.keys()], categories)).toEqual(values);
});

test('a declared NA alone is merged too, unless the file tells gaps from texts', () => {
  expect(merge(twoEach, ['1', 'NA'])).toEqual([1, 1, 1, 1, 0, 0, 0, NaN, NaN, NaN, 3]);
  expect(merge(twoEach, categories, true)).toEqual([1, 1, 1, 1, 1, 1, 1, 2, 2, 2, 3]);
});
