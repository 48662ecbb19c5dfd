/** The values of one key of JSON Lines stay in their rows, and get their type from all of them. */
import { expect, test } from 'vitest';
import { KeyValues } from '../../../../src/ml/data/table/json-columns.ts';
import { otherListText } from '../../../../src/ml/data/table/typed-table.ts';

function makeColumn(values, rowCount = values.length) {
  const collected = new KeyValues();
  for (const [row, value] of values.entries()) collected.add(row, value);
  return collected.toColumn('a', rowCount);
}

const readCells = (column, length) => Array.from({ length }, (_, row) => column.cellAt(row));

test('every pattern of gaps leaves each value in its row', () => {
  for (let pattern = 0; pattern < 64; pattern += 1) {
    const values = Array.from({ length: 6 }, (_, row) => ((pattern >> row) & 1 ? 10 + row : null));
    expect(readCells(makeColumn(values), 6)).toEqual(values);
  }
});

test('the first of two values of one row counts', () => {
  const collected = new KeyValues();
  for (const [row, value] of [
    [0, 1],
    [0, 2],
    [2, 3],
    [2, 4],
    [3, 5],
  ]) {
    collected.add(row, value);
  }
  expect(readCells(collected.toColumn('a', 4), 4)).toEqual([1, null, 3, 5]);
});

test.each([
  [[1, -0, Infinity], 'number', [1, 0, null], true],
  [[true, false], 'truth', [1, 0], false],
  [[1, true], 'category', ['1', 'true'], false],
  [[1, 2, 'x'], 'category', ['1', '2', 'x'], true],
  [[1, 'NA', 'NA'], 'category', ['1', 'NA', 'NA'], true],
])('the values %j are of the type %s', (values, type, cells, isMostlyNumbers) => {
  const column = makeColumn(values);
  expect([column.type, readCells(column, values.length), column.isMostlyNumbers]).toEqual([
    type,
    cells,
    isMostlyNumbers,
  ]);
});

test('a column lists its filled rows if they are fewer than an eighth', () => {
  expect([8, 9].map((rowCount) => makeColumn([null, 5], rowCount).filledRows)).toEqual([undefined, [1]]);
});

test('lists of numbers become a column for each item, if most values are such lists', () => {
  const items = makeColumn([[1, 2], null, [3, 4], 5]).readItems();
  expect(items.map((item) => [item.name, ...readCells(item, 4)])).toEqual([
    ['a[0]', '1', null, '3', otherListText],
    ['a[1]', '2', null, '4', otherListText],
  ]);
  expect(makeColumn([[1, 2], 5]).readItems()).toBeUndefined();
  expect(makeColumn([['x'], ['y']]).readItems()).toBeUndefined();
  expect(makeColumn([[1], [1, 2]]).readItems()).toMatchObject([{ whyUnused: expect.stringContaining('differing') }]);
});
