/** A column that gives the label away is no feature, and a column that merely predicts it well is one. */
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { parseCsv } from '../../../src/ml/data/csv-file.ts';
import type { OwnOptions } from '../../../src/ml/data/own-options.ts';

type Cell = (row: number) => string | number;
const mixed: Cell = (row) => ['ill', 'well'][row % 2]!;
const sorted: Cell = (row) => (row < 30 ? 'ill' : 'well');
const amount: Cell = (row) => (row * 37) % 101;

/** Whether the column is a feature beside one of noise. */
function isFeature(name: string, cell: Cell, outcome: Cell, options: OwnOptions = {}): boolean {
  const lines = Array.from({ length: 120 }, (_, row) => [cell(row), row % 7, outcome(row)].join());
  const bytes = Buffer.from([`${name},noise,outcome`, ...lines].join('\n'));
  const { reading } = parseCsv({ name: 'a.csv', bytes }, { label: 'outcome', ...options }, gunzipSync);
  return reading.features.some(({ column }) => column === name);
}

it.each<[string, Cell, Cell, OwnOptions?]>([
  ['result', mixed, mixed],
  ['result', (row) => (row === 3 ? '' : mixed(row)), mixed],
  ['outcome_code', (row) => row % 2, mixed],
  ['price', amount, amount, { predict: 'numbers' }],
  ['rownames', (row) => row + 1, sorted],
  ['rownames', (row) => row + 1, (row) => row * row, { predict: 'numbers' }],
])('leaves %s out', (name, cell, outcome, options = {}) => {
  expect(isFeature(name, cell, outcome, options)).toBe(false);
});

it.each<[string, Cell, Cell, OwnOptions?]>([
  ['outcome_before', (row) => mixed(row === 3 ? 4 : row), mixed],
  ['area', (row) => 2 * Number(amount(row)), amount, { predict: 'numbers' }],
  ['ward', (row) => ['east', 'west'][row % 2]!, mixed],
  ['rownames', (row) => row + 1, mixed],
  ['year', (row) => 1960 + row, sorted],
])('keeps %s', (name, cell, outcome, options = {}) => {
  expect(isFeature(name, cell, outcome, options)).toBe(true);
});
