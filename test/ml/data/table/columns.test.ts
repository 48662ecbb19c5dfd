/** From the cells of a table to its features. */
import { describe, expect, it } from 'vitest';
import { ColumnTexts, missing, otherText, TableCells } from '../../../../src/ml/data/table/cells.ts';
import { columnsOf, withCategoriesIn } from '../../../../src/ml/data/table/columns.ts';
import { countGaps, fillGaps } from '../../../../src/ml/data/table/feature-rows.ts';
import { countsRows, findLabelLeaks } from '../../../../src/ml/data/table/label-leaks.ts';
import { cellsOf, repeat } from './small-tables.ts';

const classify = (cells, options = {}, taken = []) =>
  columnsOf({ cells, unused: new Map(), keys: new Set() }, options, taken);

describe('the cells of a table', () => {
  it.each([
    ['Yes yes YES', 1],
    ['No no NO', 1],
    ['<=50K. <=50K', 1],
    ['Aa AA aa', 3],
    ['AaBb aabb', 2],
  ])('take the spellings %s for %i categories', (words, count) => {
    expect(cellsOf({ a: words.split(' ') }).texts[0].texts).toHaveLength(count);
  });

  it('count each text, each gap and the texts beyond the limit', () => {
    const texts = new ColumnTexts(2);
    const codes = ['x', '', 'y', 'x', 'NA', 'z', 'y'].map((cell, at) => texts.codeOf(cell, String, at + 1));
    expect(codes).toEqual([1, missing, 2, 1, missing, otherText, 2]);
    expect(texts).toMatchObject({ counts: [2, 2], lines: [1, 3], missing: 2, missingLine: 2, others: 1 });
  });

  it('keep every number, text and line of a table that outgrows its first arrays', () => {
    const names = repeat(128, String);
    const cells = new TableCells('a', names, [], undefined);
    cells.beginFile({ name: 'a', decimal: 'point', order: [...names.keys()], isTyped: true, client: '' });
    cells.addTyped(
      1_030,
      repeat(128, (column) => (row) => (column === 0 ? `t${row % 11}` : 128 * row + column)),
    );
    const values = new Float64Array(128);
    for (const row of [0, 1_023, 1_024, 1_029]) {
      cells.readRow(row, values);
      expect([values[1], cells.numberAt(row, 127)]).toEqual([128 * row + 1, 128 * row + 127]);
      expect([cells.texts[0].at(row), cells.lineOf(row)]).toEqual([(row % 11) + 1, row + 1]);
    }
  });

  it('read each file by its own order and decimal mark, and know where each row came from', () => {
    const cells = cellsOf({ x: [1.5, 2], y: [10, 20] });
    cells.beginFile({ name: 'b.csv', decimal: 'comma', order: [1, 0], isTyped: false, client: '' });
    cells.add({ line: 1, fields: ['30', '3,5'] });
    cells.beginFile({ name: 'c.parquet', decimal: 'point', order: [0, 1], isTyped: true, client: '' });
    cells.addTyped(1, [() => 4, () => 1e39]);
    expect(repeat(4, (row) => cells.numberAt(row, 0))).toEqual([1.5, 2, 3.5, 4]);
    expect([...cells.numbers]).toEqual([4, 3]);
    expect(repeat(4, (row) => cells.findOrigin(row))).toEqual([
      { file: 'a.csv', line: 2 },
      { file: 'a.csv', line: 3 },
      { file: 'b.csv', line: 1 },
      { file: 'c.parquet', index: 0 },
    ]);
  });
});

describe('a column', () => {
  function readColumn(values, options = {}) {
    const { features, leftOut } = classify(cellsOf({ a: values, other: repeat(values.length, Number) }), options);
    return leftOut[0]?.why ?? `${features[0].kind} ${features[0].width}`;
  }
  const twice = (count: number) => repeat(2 * count, (row) => `t${row % count}`);

  it.each([
    ['numbers and marks of gaps', [1, '-', 'NA', 2], 'number 1'],
    ['gaps alone', ['', 'NA'], 'it is empty'],
    ['one text', ['x', 'x', ''], 'it says "x" in every row'],
    ['two texts and a dash', ['x', 'y', '-'], 'two texts 1'],
    ['plus and minus', ['+', '-', '+'], 'two texts 1'],
    ['four different texts', [...'pqrs'], 'texts 4'],
    ['five different texts and a gap', [...'pqrst', ''], 'it holds a different text in every row'],
    ['100 categories', twice(100), 'texts 100'],
    ['101 categories', twice(101), 'it holds more than 100 different texts'],
    ['mostly dates', ['2020-01-01', '2020-01-02', 'x'], 'it holds dates or times'],
    ['a date and a word', ['2020-01-01', 'x'], 'two texts 1'],
  ])('of %s is read as its values demand', (_, values, reading) => {
    expect(readColumn(values)).toBe(reading);
  });

  it.each([
    [[1, 2, 'x'], /a\.csv:4.*"x", which is not a valid number/u],
    [['x', 7, 'y'], /a\.csv:3.*the number 7 among texts/u],
    [['1,5', '2,5', '1,5'], /a point marks decimals/u],
  ])('of %j is refused', (values, reason) => {
    expect(() => readColumn(values)).toThrow(reason);
  });

  it('follows the options categories and ignore', () => {
    expect(readColumn(['1,5', '2,5', '1,5'], { categories: ['a'] })).toBe('two texts 1');
    expect(readColumn(['x', 'y'], { categories: ['a'], ignore: ['a'] })).toBe('as asked');
    expect(() => readColumn(['x', 'x'], { categories: ['a'] })).toThrow('gives no categories');
    expect(() => readColumn([1, 2], { ignore: ['b'] })).toThrow('there is no column "b"');
  });
});

describe('the features of a row', () => {
  const cells = cellsOf({
    label: [0, 1, 0, 1, 0],
    colour: ['red', 'blue', 'red', 'green', ''],
    size: [900, 2, 4, 90, ''],
    sex: ['f', 'm', 'm', 'f', ''],
  });
  const columns = classify(cells, {}, [0]);
  const kept = Uint32Array.of(1, 2, 3, 4);

  function readFilled(index: number, options = {}) {
    const into = new Float64Array(columns.width).fill(7);
    fillGaps(cells, columns, kept, [0, 1, 3], options).readRow(index, into);
    return [...into];
  }

  it('are one-hot in the order of the names, and never include the label', () => {
    expect(readFilled(1)).toEqual([0, 0, 1, 4, 1]);
    expect(readFilled(2)).toEqual([0, 1, 0, 90, 0]);
  });

  it('have the mean or the first mode of the training rows in place of a gap', () => {
    expect(readFilled(3)).toEqual([1, 0, 0, 3, 1]);
    expect(countGaps(cells, columns, kept)).toEqual({ rows: 1, of: 4, columns: { colour: 1, size: 1, sex: 1 } });
  });

  it('have the fill of an earlier model, unless that is no category here', () => {
    const modelColumns = Object.entries({ colour: { fill: 'green' }, size: { fill: 0 }, sex: { fill: 'x' } });
    expect(readFilled(3, { modelColumns })).toEqual([0, 1, 0, 0, 1]);
  });

  it('lack the categories that only skipped rows have', () => {
    expect(withCategoriesIn(Uint32Array.of(1, 2, 4), columns, cells)).toMatchObject({
      width: 2,
      features: [
        { texts: ['blue', 'red'], slot: 0 },
        { column: 'size', slot: 1 },
      ],
      leftOut: [{ column: 'sex' }],
    });
  });
});

describe('a column that may give the label away', () => {
  function leaks(name: string, rows: number, cellAt, labelAt): boolean {
    const noise = repeat(rows, (row) => row % 7);
    const cells = cellsOf({ [name]: repeat(rows, cellAt), noise, outcome: repeat(rows, labelAt) });
    return findLabelLeaks(cells, [0, 1], [2]).has(0);
  }
  const word = (row: number) => ['ill', 'well'][row % 2];
  const sorted = (row: number) => (row < 10 ? 'ill' : 'well');
  const modulo = (classes: number) => (row: number) => row % classes;
  const letter = (row: number) => 'pqrst'[row % 5];

  it.each([
    ['a copy in 20 rows', true, 'copy', 20, word, word],
    ['a copy in 19 rows', false, 'copy', 19, word, word],
    ['a copy in 19 of 20 rows', false, 'copy', 20, (row) => (row === 0 ? '' : word(row)), word],
    ['an equal flag of another name', false, 'flag', 20, modulo(2), modulo(2)],
    ['an equal column of three numbers', true, 'copy', 20, modulo(3), modulo(3)],
    ['a code of the label with five rows a class', true, 'outcome_code', 25, modulo(5), letter],
    ['a code of the label with fewer rows', false, 'outcome_code', 24, modulo(5), letter],
    ['a finer column that is named like the label', false, 'outcome_code', 40, modulo(4), word],
    ['the row number of a sorted table', true, 'row', 20, Number, sorted],
    ['the row names of R in a sorted table', true, 'X', 20, Number, sorted],
    ['the row number of falling amounts', true, 'row', 20, Number, (row) => 900 - row * row],
    ['the row number of a mixed table', false, 'row', 20, Number, word],
    ['the day of a sorted table', false, 'day', 20, Number, sorted],
  ])('and is %s is left out: %s', (_, isLeak, name, rows, cellAt, labelAt) => {
    expect(leaks(name, rows, cellAt, labelAt)).toBe(isLeak);
  });

  it.each([
    [[3, 4, 5, 6, 7], true],
    [[3, 4, 5, 6], false],
    [[2, 4, 5, 6, 7], false],
    [[3, 4, 5, 6, 8], false],
    [[0.5, 1.5, 2.5, 3.5, 4.5], false],
  ])('and holds %j counts the rows: %s', (values, counts) => {
    expect(countsRows(cellsOf({ a: values }), 0)).toBe(counts);
  });
});
