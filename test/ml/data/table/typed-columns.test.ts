/** The typed columns of JSON Lines, and how their cells are read. */
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { readJsonLines } from '../../../../src/ml/data/table/json-lines.ts';
import { periodText } from '../../../../src/ml/data/table/periods.ts';
import { categoryReader, numberReader } from '../../../../src/ml/data/table/typed-cells.ts';
import { otherListText } from '../../../../src/ml/data/table/typed-table.ts';
import { withUsedColumns } from '../../../../src/ml/data/table/used-columns.ts';
import { repeat, textOf } from './small-tables.ts';

function read(...pieces: string[]) {
  const { rows, columns } = readJsonLines('a.jsonl', textOf(...pieces));
  return Object.fromEntries(columns.map(({ name, cellAt }) => [name, repeat(rows, cellAt)]));
}

const columnOf = (values: unknown[]) =>
  readJsonLines('a.jsonl', textOf(values.map((a) => JSON.stringify({ a })).join('\n'))).columns[0];

describe('JSON Lines', () => {
  it.each(['{"a":1,"b":"],\\""}\n\n{"a":2,"m":{"c":[1]}}\n', '[{"a":1,"b":"],\\""},\n{"a":2,"m":{"c":[1]}}]\n'])(
    'give the same table wherever %j is cut into pieces',
    (text) => {
      for (let cut = 1; cut < text.length; cut += 1) {
        expect(read(text.slice(0, cut), text.slice(cut))).toEqual({
          a: [1, 2],
          b: ['],"', null],
          'm.c': [null, '[1]'],
        });
      }
    },
  );

  it('keep each value in its row, whichever rows lack the key', () => {
    for (let filled = 0; filled < 64; filled += 1) {
      const values = repeat(6, (row) => ((filled >> row) & 1 ? row : null));
      expect(repeat(6, columnOf(values).cellAt)).toEqual(values);
    }
  });

  it('keep long integers whole, and take NaN and infinities for gaps only outside of texts', () => {
    const line = '{"id":9007199254740993,"n":9007199254740991,"a":NaN,"b":-Infinity,"c":"NaN","d":1e999}';
    const numbers = { id: ['9007199254740993'], n: [2 ** 53 - 1] };
    expect(read(line)).toEqual({ ...numbers, a: [null], b: [null], c: ['NaN'], d: [null] });
  });

  it('flatten objects four keys deep, and take the first of two values for one column', () => {
    expect(read('{"a":{"b":{"c":{"d":{"e":1}}}}}')).toEqual({ 'a.b.c.d': ['{"e":1}'] });
    expect(read('{"a.b":1,"a":{"b":2}}\n{"a.b":3}')).toEqual({ 'a.b': [1, 3] });
  });

  it.each([
    ['{"a":1}\n\n{"a":', /a\.jsonl:3.*no valid JSON/u],
    ['[{"a":1},\n7]', /a\.jsonl:2.*no object/u],
    ['[{"a":1},{"a":2}', /cut off/u],
    [`{"a":${'['.repeat(100)}${']'.repeat(100)}}`, /more than 100 deep/u],
    ['\n', /is empty/u],
  ])('refuse the broken file %#', (text, reason) => {
    expect(() => read(text)).toThrow(reason);
  });

  it.each([
    [[1, null, 2], 'number', true],
    [[true, false], 'truth', false],
    [[1, true], 'category', false],
    [[1, 2, 'x'], 'category', true],
    [[1, 'NA', 'NA'], 'category', true],
  ])('give the values %j the type %s', (values, type, isMostlyNumbers) => {
    expect(columnOf(values)).toMatchObject({ type, isMostlyNumbers });
  });

  it('give a column for each item only where most values are lists of numbers', () => {
    const items = columnOf([[1, 2], [3, 4], null, [5, 6], [7]]).readItems();
    expect(repeat(5, items[1].cellAt)).toEqual(['2', '4', null, '6', otherListText]);
    expect(columnOf([[1], 2]).readItems()).toBeUndefined();
    expect(columnOf([['x'], ['y']]).readItems()).toBeUndefined();
  });
});

describe('the columns that are read', () => {
  const line = '{"size":1.5,"box":{"width":2.5,"depth":3.5},"list":[4.5,5.5]}';
  function listUsed(use) {
    const files = [{ name: 'a.jsonl', bytes: Buffer.from(line), isJsonLines: true }];
    const [{ table }] = withUsedColumns(files, { named: [], usesOthers: true, ...use }, gunzipSync);
    return table.columns.flatMap(({ name, whyUnused }) => (whyUnused === undefined ? name : [])).join(' ');
  }

  it.each([
    [{}, 'size box.width box.depth list[0] list[1]'],
    [{ named: ['list'] }, 'size box.width box.depth list'],
    [{ ignored: ['box', 'list'] }, 'box size list'],
    [{ ignored: ['box'], named: ['box.depth'] }, 'box size box.depth list[0] list[1]'],
    [{ usesOthers: false, named: ['list[1]'], guessed: ['Size', 'other'] }, 'size list[1]'],
  ])('under %j are %s', (use, names) => {
    expect(listUsed(use)).toBe(names);
  });
});

describe('a typed cell', () => {
  const cells = [2, null, '1.5', 'NA', '-', 'x', ' '];
  const column = { name: 'a', type: 'category', cellAt: (row: number) => cells[row] };

  it('is a number, a gap or a stray text where numbers are needed', () => {
    expect(repeat(7, numberReader(column))).toEqual([2, null, 1.5, null, null, 'x', null]);
    expect(numberReader(column, 1_000)(0)).toBe(2_000);
  });

  it('is a gap among categories only if it is null or blank', () => {
    expect(repeat(7, categoryReader(column))).toEqual(['2', null, '1.5', 'NA', '-', 'x', null]);
  });

  it('names a period by its ordinal only for a model that knows it so', () => {
    const months = { ...column, type: 'time', period: 'M' };
    expect(categoryReader(months)(0)).toBe('1970-03');
    expect(categoryReader(months, undefined, new Set(['2']))(0)).toBe('2');
  });

  // 1 January 1970 was a Thursday, and lies in the week that pandas numbers 1.
  it.each([
    [50, 'Y-DEC', '2020'],
    [-1, 'Q-DEC', '1969Q4'],
    [12, '2M', '1971-01'],
    [1, 'W-SUN', '1969-12-29/1970-01-04'],
    [1, 'W-FRI', '1970-01-03/1970-01-09'],
    [31, 'D', '1970-02-01'],
    [1, 'B', '1970-01-02'],
    [2, 'B', '1970-01-05'],
    [25, 'h', '1970-01-02 01:00'],
    [61, 'min', '1970-01-01 01:01'],
    [61, 's', '1970-01-01 00:01:01'],
    [61, 'ms', '61'],
  ])('with the ordinal %i and the frequency %s is the period %s', (ordinal, frequency, text) => {
    expect(periodText(ordinal, frequency)).toBe(text);
  });
});
