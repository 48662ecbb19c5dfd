/** Another unit is found, and other patients are not taken for one. */
import { expect, it } from 'vitest';
import { findOtherUnit, hasOtherUnit } from '../../../src/ml/data/table/scale-check.ts';

/** Evenly spread values with about this mean and deviation. */
const spread = (mean: number, deviation: number, count = 100): number[] =>
  Array.from({ length: count }, (_, at) => mean + Math.sqrt(12) * deviation * ((at + 0.5) / count - 0.5));
const find = (values: readonly number[], mean: number, deviation: number): number | undefined =>
  findOtherUnit(Float64Array.from(values), { mean, deviation });

it.each([
  ['months for years', 55, 12, 12],
  ['years for months', 660, 144, 1 / 12],
  ['mg/dL for mmol/L', 6.7, 1.4, 18],
  ['mmol/L for mg/dL', 120, 25, 1 / 18],
  ['centimetres for metres', 1.7, 0.1, 100],
  ['metres for centimetres', 170, 10, 0.01],
  ['pounds for kilograms', 75, 15, 2.2],
  ['kilograms for pounds', 165, 33, 1 / 2.2],
  ['a thousand times a change around 0', 0, 2, 1_000],
])('finds %s', (_, mean, deviation, factor) => {
  expect(find(spread(mean, deviation), mean, deviation)).toBeUndefined();
  expect(find(spread(factor * mean, factor * deviation), mean, deviation)).toBeTypeOf('number');
});

it.each([
  ['°F for °C', spread(98.6, 1.3), 37, 0.7],
  ['three ages in months', [480, 600, 720], 55, 12],
  ['a third of the rows in months', [...spread(55, 12), ...spread(660, 144, 50)], 55, 12],
  ['standardised values', spread(0, 1), 55, 12],
])('finds %s', (_, values, mean, deviation) => {
  expect(find(values, mean, deviation)).toBeTypeOf('number');
});

it.each([
  ['older patients', spread(85, 6), 45, 10],
  ['much older patients', spread(75, 9), 30, 6],
  ['the ages of children', spread(8, 5), 55, 12],
  ['the weights of children', spread(25, 12), 75, 15],
  ['one age group', spread(55, 0.5), 55, 12],
  ['a few outliers', [...spread(55, 12), 999, 999, 9_999, -1e6], 55, 12],
  ['one outlier among few rows', [50, 60, 999], 55, 12],
  ['a single row', [600], 55, 12],
  ['the usual values of a skewed column', spread(2, 1), 20, 40],
  ['a rare flag in every row', spread(1, 0), 0.005, 0.07],
  ['gaps', [Number.NaN, Infinity, Number.NaN], 55, 12],
])('accepts %s', (_, values, mean, deviation) => {
  expect(find(values, mean, deviation)).toBeUndefined();
});

it.each([
  ['months', 660, 144, true],
  ['older patients', 80, 8, false],
  ['one huge outlier', 155, 3_000, false],
  ['no declared scale', 0, 1, false],
])('tells from the scale alone whether a column has %s', (_, mean, deviation, isOther) => {
  expect(hasOtherUnit({ mean, deviation }, { mean: 55, deviation: 12 })).toBe(isOther);
});
