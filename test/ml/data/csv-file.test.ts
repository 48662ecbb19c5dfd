import { gunzipSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { parseCsv } from '../../../src/ml/data/csv-file.ts';
import { DatasetRefused } from '../../../src/ml/data/dataset.ts';
import type { TableOptions } from '../../../src/ml/data/table/reading.ts';

const parse = (text: string | Uint8Array, options: TableOptions = {}) =>
  parseCsv(
    { name: 'own.csv', bytes: typeof text === 'string' ? new TextEncoder().encode(text) : text },
    options,
    gunzipSync,
  );

/** Every row as its features and the name of its class. */
function rowsOf(text: string | Uint8Array, options: TableOptions = {}): (number | string)[][] {
  const { labels, shape, readRow, reading } = parse(text, options);
  return [...labels].map((label, index) => {
    const row = new Float64Array(shape.width);
    readRow(index, row);
    return [...row, reading.classes[label]!.name];
  });
}

const five = 'x,y,label\n1,2,a\n3,4,b\n5,6,a\n7,8,b\n9,10,a\n';
const fiveRows = [
  [1, 2, 'a'],
  [3, 4, 'b'],
  [5, 6, 'a'],
  [7, 8, 'b'],
  [9, 10, 'a'],
];

test('a table has its numbers in rows, and a class for each different label', () => {
  const { shape, classes, labels, featureName, reading } = parse(five);
  expect(shape).toEqual({ channels: 1, height: 1, width: 2 });
  expect([classes, [...labels]]).toEqual([2, [0, 1, 0, 1, 0]]);
  expect(rowsOf(five)).toEqual(fiveRows);
  expect(featureName(1)).toBe('column "y"');
  expect(reading).toMatchObject({
    encoding: 'UTF-8',
    separator: 'comma',
    decimal: 'point',
    headerLine: 1,
    label: 'label',
    notes: [],
    classes: [
      { name: 'a', rows: 3 },
      { name: 'b', rows: 2 },
    ],
    rowsLeftOut: { rows: 0 },
  });
});

/** UTF-16 of a text, with its mark. */
function utf16(text: string, littleEndian: boolean): Uint8Array {
  const bytes = new DataView(new ArrayBuffer(2 * text.length));
  for (let index = 0; index < text.length; index += 1) bytes.setUint16(2 * index, text.charCodeAt(index), littleEndian);
  return new Uint8Array(bytes.buffer);
}

const inTurn = (separator: string): string => five.replaceAll(',', separator);

describe('the same table is read', () => {
  test.each<[string, string | Uint8Array]>([
    ['with the line ends of Windows', five.replaceAll('\n', '\r\n')],
    ['with the line ends of old Macs', five.replaceAll('\n', '\r')],
    ['with line ends of two kinds', five.replace('\n', '\r\n')],
    ['with a byte order mark', `\u{feff}${five}`],
    ['in UTF-16', utf16(`\u{feff}${five}`, true)],
    ['in UTF-16 of the other order', utf16(`\u{feff}${five}`, false)],
    ['in UTF-16 without a mark', utf16(five, true)],
    ['packed by gzip', gzipSync(five)],
    ['with empty lines', `\n${five.replace('5,6', '\n   \n5,6')}\n\n`],
    ['without an end of its last line', five.trimEnd()],
    ['in quotes', five.replaceAll(/[^,\n]+/gu, '"$&"')],
    ['with other forms of the same numbers', five.replace('1,2', '+1.0,.2e1').replace('9,10', '9.,1E+1')],
    ['with semicolons', inTurn(';')],
    ['with tabs', inTurn('\t')],
    ['with bars', inTurn('|')],
    ['with runs of spaces', inTurn('   ')],
    ['with a space behind each comma', inTurn(', ')],
    ['with a line for Excel', `sep=;\n${inTurn(';')}`],
    ['with decimal commas', inTurn(';').replaceAll(/\d+/gu, '$&,0')],
    ['with decimal commas in quotes', five.replaceAll(/\d+/gu, '"$&,0"')],
    ['below a title', `My table\n\n${five}`],
    ['below a title that a spreadsheet wrote', `My table,,\n,,\n${five}`],
    ['below names of groups', `Sizes,,\n${five}`],
    ['below remarks', `# exported today\n# by me, and by you\n${five}`],
    ['with a header that numpy wrote', `# ${five}`],
    [
      'with the index of pandas',
      five
        .split('\n')
        .map((line, row) => (line === '' ? line : `${row === 0 ? '' : row - 1},${line}`))
        .join('\n'),
    ],
    [
      'with the row names of R',
      five
        .split('\n')
        .map((line, row) => (row === 0 || line === '' ? line : `"${row}",${line}`))
        .join('\n'),
    ],
    ['with separators at the ends of lines', five.replaceAll(/(.)\n/gu, '$1,\n')],
    ['with separators at the ends of rows alone', five.replaceAll(/(\d+,[ab])\n/gu, '$1,,\n')],
    ['above rows of separators', `${five},,\n,,\n`],
    ['above a remark', `${five}Source: my garden\n`],
    ['with the label in capitals', five.replace('label', 'LABEL')],
    ['with an empty column', five.replaceAll(/,([^,\n]*)\n/gu, ',,$1\n')],
    ['with a column of dates', five.replaceAll(/^\d+/gmu, '0$&/02/2024,$&').replace('x', 'day,x')],
    ['with a column of names', five.replaceAll(/^\d+/gmu, 'Mr $&,$&').replace('x', 'name,x')],
  ])('%s', (_what, text) => expect(rowsOf(text)).toEqual(fiveRows));

  test('with the label in any place, named or found', () => {
    const first = 'kind,x,y\na,1,2\nb,3,4\na,5,6\nb,7,8\na,9,10\n';
    expect(rowsOf(first.replace('kind', 'Class'))).toEqual(fiveRows);
    expect(rowsOf(first, { label: 'Kind' })).toEqual(fiveRows);
    expect(rowsOf(five.replace('label', 'kind'))).toEqual(fiveRows);
    expect(parse(five.replace('label', 'kind')).reading.notes).toEqual(['The column "kind" is what is learned.']);
    expect(() => parse(first)).toThrow(
      /^own\.csv:1: no column is called "label": .*training\.label, which may be "kind", "x", "y"$/u,
    );
    expect(() => parse(first, { label: 'sort' })).toThrow(
      'own.csv:1: there is no column "sort" for the label; there are "kind", "x", "y"',
    );
  });

  test('without names of columns', () => {
    const bare = five.slice(five.indexOf('\n') + 1);
    expect(rowsOf(bare)).toEqual(fiveRows);
    expect(parse(bare).reading).toMatchObject({ headerLine: null, label: '3' });
    expect(rowsOf(bare.replaceAll(/^(.*),(\w)$/gmu, '$2,$1'), { label: '1' })).toEqual(fiveRows);
    expect(() => parse(five, { label: 'a' })).toThrow('own.csv:1: there is no column "a" for the label');
  });
});

describe('numbers', () => {
  const one = (cell: string, other = '0.5'): number | string =>
    rowsOf(`x;y;label\n${cell};${other};a\n1;1;b\n`)[0]![0]!;
  test.each([
    ['1,234.5', 1234.5],
    ['1,234', 1234],
    ["1'234.5", 1234.5],
    ['1 234.5', 1234.5],
    ['1\u{202f}234.5', 1234.5],
    ['12,34,567', 1_234_567],
    ['$1,250.00', 1250],
    ['12 €', 12],
    ['50%', 0.5],
    ['(12.5)', -12.5],
    ['−3.5', -3.5],
    ['１２.5', 12.5],
    ['1.234', 1.234],
    ['-0.001', -0.001],
    ['123456789.123456', 123456789.123456],
    ['0.1234567890123456789', 0.12345678901234568],
    ['1e20', 1e20],
  ])('%s is %d beside a decimal point', (cell, value) => expect(one(cell)).toBe(value));

  test.each([
    ['1.234,5', 1234.5],
    ['1.234', 1234],
    ['1234,5', 1234.5],
    ['-0,25', -0.25],
    ['7', 7],
  ])('%s is %d beside a decimal comma', (cell, value) => expect(one(cell, '0,5')).toBe(value));

  test('that are fractions are never taken for thousands because of what stands before them', () => {
    expect(() => parse('address;x;label\n10.100.200.100;0.123;a\n10.100.200.101;0.456;b\n')).toThrow(
      /^own\.csv:2: column "address" holds "10\.100\.200\.100", which is not a valid number, where a point marks/u,
    );
    expect(
      rowsOf('address;x;label\n10.100.200.100;0.123;a\n10.100.200.101;0.456;b\n', { ignore: ['address'] })[0],
    ).toEqual([0.123, 'a']);
    expect(rowsOf('version;x;label\n1.1;0,5;a\n1.2;0,7;b\n', { categories: ['version'] })[1]).toEqual([1, 0.7, 'b']);
    expect(rowsOf('x;y;label\n0.123;1.234;a\n0.5;2;b\n')[0]).toEqual([0.123, 1.234, 'a']);
    expect(rowsOf('x;y;label\n0,123;1,234;a\n0,5;2;b\n')[0]).toEqual([0.123, 1.234, 'a']);
  });

  test('that leave their marks open are refused until the scenario says what they mean', () => {
    const open = 'x;label\n1.234;a\n2.345;b\n';
    expect(() => parse(open)).toThrow(
      'own.csv:2: "1.234" could be a fraction or thousands, and no other number tells: say training.decimal: point, or comma',
    );
    expect(rowsOf(open, { decimal: 'point' })).toEqual([
      [1.234, 'a'],
      [2.345, 'b'],
    ]);
    expect(rowsOf(open, { decimal: 'comma' })).toEqual([
      [1234, 'a'],
      [2345, 'b'],
    ]);
    expect(rowsOf(open.replaceAll(';', ','))).toEqual([
      [1.234, 'a'],
      [2.345, 'b'],
    ]);
    expect(() => parse('x,label\n"1,234",a\n"2,345",b\n')).toThrow(
      'own.csv:2: "1,234" could be thousands or a fraction',
    );
  });
});

describe('classes', () => {
  const namesOf = (labels: readonly string[], options: TableOptions = {}): string[] =>
    parse(`x,label\n${labels.map((label) => `0,${label}\n`).join('')}`, options).reading.classes.map(
      ({ name, rows }) => `${name} ${rows}`,
    );

  test('that are equal numbers or look alike are one', () => {
    expect(namesOf(['0', '1', '0.0', '1.0', '01', '+1'])).toEqual(['0 2', '1 4']);
    expect(
      namesOf(['caf\u{e9}', 'cafe\u{301}', ' caf\u{e9} ', 'tea', 'te\u{200b}a', 'green  tea', 'green\u{a0}tea']),
    ).toEqual(['café 3', 'green tea 2', 'tea 2']);
    expect(namesOf(['9007199254740993', '9007199254740992'])).toHaveLength(2);
  });

  test('stand in the order of their numbers, or of their characters', () => {
    expect([...parse('x,label\n0,10\n0,9\n0,-1\n0,010').labels]).toEqual([2, 1, 0, 2]);
    expect([...parse('x,label\n0,b\n0,B\n0,10\n0,b').labels]).toEqual([2, 1, 0, 2]);
  });

  test('are one in any usual spelling, unless they are short codes or taken verbatim', () => {
    const classesOf = (labels: readonly string[], options = {}): readonly string[] =>
      parse(['x,label', ...[...labels, ...labels].map((label) => `0,${label}`)].join('\n'), options).outputs;
    expect(classesOf(['<=50K', '>50K', '<=50K.', '>50k'])).toEqual(['<=50K', '>50K']);
    expect(classesOf(['Yes', 'no', 'YES', 'No', 'yes'])).toEqual(['Yes', 'no']);
    expect(classesOf(['AA', 'Aa', 'aa', 'AaBb', 'aabb'])).toHaveLength(5);
    expect(classesOf(['Yes', 'yes'], { verbatim: ['label'] })).toEqual(['Yes', 'yes']);
  });

  test('that are nearly equal are pointed out', () => {
    expect(parse('x,label\n1,a\n2,A\n4,a\n3,A').reading.notes).toEqual([
      '"A" and "a" are treated as different values: spell them alike if they are the same.',
    ]);
  });

  test('are no marks of missing values, but a minus beside a plus is one', () => {
    for (const mark of ['NaN', '?', 'NA', 'N/A', '', 'null', '-', '#N/A']) {
      expect(namesOf(['a', 'b', 'a', mark])).toEqual(['a 2', 'b 1']);
    }
    expect(namesOf(['+', '-', '+'])).toEqual(['+ 2', '- 1']);
  });
});

test('a class of one row is told, because it cannot be tested', () => {
  expect(parse(`${five}3,3,c\n`).reading.notes).toEqual([
    'The test set lacks the classes that have only one row: "c".',
  ]);
});

describe('rows without a value', () => {
  const gaps = five.replace('3,4', 'NaN,4').replace('7,8', '7,-');

  test('are left out and told, or a reason to refuse the file', () => {
    expect(rowsOf(gaps.replace('9,10,a', '9,10,b'))).toEqual([
      [1, 2, 'a'],
      [5, 6, 'a'],
      [9, 10, 'b'],
    ]);
    const { reading } = parse(gaps.replace('9,10,a', '9,10,b'));
    expect(reading.rowsLeftOut).toEqual({ rows: 2, columns: { x: 1, y: 1 } });
    const told = '2 of 5 rows are left out, because values are missing in "x" (1), "y" (1); the first is in line 3.';
    expect(reading.notes).toContain(told);
    expect(() => parse(gaps, { missing: 'refuse' })).toThrow(
      'own.csv:3: a value is missing, as in 2 rows; training.missing: skip leaves them out',
    );
  });

  test('are counted by column, whatever it is called', () => {
    const { reading } = parse(gaps.replace('x,y', 'constructor,__proto__').replace('9,10,a', '9,10,b'));
    expect(Object.entries(reading.rowsLeftOut.columns)).toEqual([
      ['constructor', 1],
      ['__proto__', 1],
    ]);
  });

  test('are not left out unasked where they are most rows', () => {
    const sparse = 'x,y,label\n1,,a\n2,,b\n3,,a\n4,1,b\n5,2,a\n';
    expect(() => parse(sparse)).toThrow(
      'own.csv:2: values are missing in 3 of 5 rows, most in column "y" (3): training.ignore: ["y"] leaves the column out',
    );
    expect(rowsOf(sparse, { ignore: ['y'] })).toHaveLength(5);
    expect(rowsOf(sparse, { missing: 'skip' })).toEqual([
      [4, 1, 'b'],
      [5, 2, 'a'],
    ]);
  });
});

describe('columns of texts', () => {
  const pets = 'sex,colour,legs,label\nf,red,4,cat\nm,green,4,cat\nf,blue,2,bird\nm,red,2,bird\n';

  test('become one feature of 0 and 1 for two texts, and one each for more', () => {
    expect(rowsOf(pets)).toEqual([
      [0, 0, 0, 1, 4, 'cat'],
      [1, 0, 1, 0, 4, 'cat'],
      [0, 1, 0, 0, 2, 'bird'],
      [1, 0, 0, 1, 2, 'bird'],
    ]);
    expect(parse(pets).reading.features).toEqual([
      { column: 'sex', kind: 'two texts', texts: ['f', 'm'] },
      { column: 'colour', kind: 'texts', texts: ['blue', 'green', 'red'] },
      { column: 'legs', kind: 'number', texts: [] },
    ]);
    expect(parse(pets).featureName(3)).toBe('column "colour"');
  });

  test('may hold numbers where the scenario says so', () => {
    expect(rowsOf(pets, { categories: ['legs'], ignore: ['colour', 'sex'] })).toEqual([
      [1, 'cat'],
      [1, 'cat'],
      [0, 'bird'],
      [0, 'bird'],
    ]);
    const children = 'children,label\n0,a\n1,b\n2,a\n3+,b\n0,a\n';
    expect(() => parse(children)).toThrow(
      /^own\.csv:5: column "children" holds "3\+", which is not a valid number: .*training\.categories: \["children"\]\)$/u,
    );
    expect(rowsOf(children, { categories: ['children'] })[3]).toEqual([0, 0, 0, 1, 'b']);
    expect(() => parse(pets, { ignore: ['wings'] })).toThrow('own.csv: there is no column "wings"');
  });

  test('that teach nothing are left out, with the reason', () => {
    const rows = Array.from(
      { length: 250 },
      (_, row) => `n${row >> 1},${row},same,2024-01-0${1 + (row % 9)},${'ab'[row % 2]}`,
    );
    const { reading } = parse(`town,x,state,day,label\n${rows.join('\n')}\n`);
    expect(reading.columnsLeftOut).toEqual([
      { column: 'town', why: 'it holds more than 100 different texts' },
      { column: 'state', why: 'it says "same" in every row' },
      { column: 'day', why: 'it holds dates or times' },
    ]);
    expect(reading.notes.at(-1)).toBe(
      '"x" only counts the rows, and may give their order away: training.ignore: ["x"] leaves it out.',
    );
  });
});

test('text that is no UTF-8 is Windows-1252, which is said', () => {
  const bytes = Uint8Array.from(five.replaceAll(',a', ',caf\u{e9}'), (letter) => letter.charCodeAt(0));
  expect(parse(bytes).reading).toMatchObject({
    encoding: 'Windows-1252',
    classes: [{ name: 'b' }, { name: 'café' }],
    notes: ['It is not UTF-8 text and was read as Windows-1252.'],
  });
});

test('a file of many pieces is read as one, quotes and line ends across their borders included', () => {
  const rows = Array.from({ length: 60_000 }, (_, row) => `${row % 97},"${row % 89}.25","two\r\nlines, ${row % 3}"`);
  const table = parse(`x,y,label\r\n${rows.join('\r\n')}\r\n`);
  expect(table.reading.classes).toEqual([0, 1, 2].map((third) => ({ name: `two lines, ${third}`, rows: 20_000 })));
  const row = new Float64Array(2);
  const sums = [0, 0];
  for (let index = 0; index < 60_000; index += 1) {
    table.readRow(index, row);
    if (row[0] === index % 97) sums[0]! += 1;
    if (row[1] === (index % 89) + 0.25) sums[1]! += 1;
  }
  expect(sums).toEqual([60_000, 60_000]);
  expect(() => parse(`x,y,label\r\n${rows.join('\r\n')}\r\nsix,1,a\r\n`)).toThrow(
    'own.csv:120002: column "x" holds "six"',
  );
});

test.each([' ', '  '])(
  'fields that %j separates stay apart where a piece of the file ends between them',
  (separator) => {
    const pieceBytes = 1024 * 1024;
    const header = `${['x', 'y', 'label'].join(separator)}\n`;
    // Long labels fill a piece with few rows.
    const values = Array.from({ length: 4_200 }, (_, row) => [row % 7, row % 5, 'ab'[row % 2]!.repeat(250)]);
    const lines = values.map((row) => row.join(separator));
    const expected = JSON.stringify(values);

    // Empty lines above the header move the end of the piece through the beginning of a row.
    for (let offset = 0; offset <= 2 * (1 + separator.length); offset += 1) {
      const above = '\n'.repeat((pieceBytes - header.length - offset) % (lines[0]!.length + 1));
      const rows = rowsOf(`${above}${header}${lines.join('\n')} `);
      expect(JSON.stringify(rows) === expected, `the piece ends after ${offset} characters of a row`).toBe(true);
    }
  },
);

test('decimal commas between commas move no value into another column', async () => {
  const values = fc.tuple(fc.nat(99), fc.integer({ min: 1, max: 9 }), fc.nat(99), fc.constantFrom('a', 'b'));
  const tables = fc.tuple(fc.array(values, { minLength: 6, maxLength: 20 }), fc.constantFrom(0, 1, 2), fc.boolean());
  await fc.assert(
    fc.property(tables, ([rows, labelAt, isSorted]) => {
      const listed = isSorted ? rows.toSorted((one, other) => one[0] - other[0]) : rows;
      // Whole numbers that count 1, 2, 3 … are the row names of R to the last one, and nothing tells them apart.
      fc.pre(listed.some(([whole], row) => whole !== listed[0]![0] + row));
      const lines = [['x', 'y'], ...listed.map(([whole, decimal, y]) => [`${whole},${decimal}`, `${y}`])].map(
        (line, row) => line.toSpliced(labelAt, 0, row === 0 ? 'label' : listed[row - 1]![3]).join(','),
      );
      expect(() => parse(lines.join('\n'))).toThrow(/^own\.csv:2: 4 fields, but the table has 3 columns: put numbers/u);
    }),
  );
});

test('amounts in the place of classes are pointed out', () => {
  const table = (label: (row: number) => number): string =>
    ['x,label', ...Array.from({ length: 40 }, (_, row) => `${row % 7},${label(row)}`)].join('\n');
  expect(parse(table((row) => row / 4)).reading.notes.join(' ')).toContain(
    '"label" holds 40 different numbers, and each is a class',
  );
  expect(parse(table((row) => row % 20)).reading.notes.join(' ')).not.toContain('amounts');
});

test('row names of R are left out, whichever rows are left', () => {
  const named = (names: readonly string[]): string =>
    five
      .split('\n')
      .map((line, row) => (row === 0 || line === '' ? line : `${names[row - 1]},${line}`))
      .join('\n');
  expect(rowsOf(named(['96', '97', '98', '99', '100']))).toEqual(fiveRows);
  const decimals = five.replaceAll(/\d+/gu, '$&.0');
  expect(rowsOf(named(['7', '3', '12', '1', '5']).replaceAll(/(?<=,)\d+/gu, '$&.0'))).toEqual(rowsOf(decimals));
  expect(rowsOf(named(['Ann', 'Bo', 'Cy', 'Di', 'Ed']).replaceAll(/(?<=,)\d+/gu, '$&.0'))).toEqual(rowsOf(decimals));
});

describe('what is wrong is said with file and line', () => {
  test.each([
    ['nothing', '', /^own\.csv: is empty; a table was expected$/u],
    ['no rows', 'x,label\n', /^own\.csv: there are no rows; at least 2 classes/u],
    ['no label', 'x,y\n1,2', /^own\.csv:1: no column is called "label"/u],
    ['no separator', 'label\na\nb', /^own\.csv:1: there is one column only: commas, semicolons/u],
    ['two labels', 'x,label,label\n1,2,a', /^own\.csv:1: two columns are called "label"$/u],
    ['a short row', `${five}11,a\n`, /^own\.csv:7: 2 fields, but the table has 3 columns$/u],
    ['a long row', five.replace('5,6', '5,six,7'), /^own\.csv:4: 4 fields, but the table has 3 columns$/u],
    [
      'a long row between semicolons',
      inTurn(';').replace('5;6', '5;6;7'),
      /^own\.csv:4: 4 fields, but the table has 3 columns$/u,
    ],
    [
      'a decimal comma between commas',
      five.replace('5,6', '5,6,7'),
      /4 fields, but the table has 3 columns: put numbers with a/u,
    ],
    [
      'text for a number',
      five.replace('6', 'six'),
      /^own\.csv:4: column "y" holds "six", which is not a valid number/u,
    ],
    ['a hexadecimal number', five.replace('6', '0x6'), /holds "0x6"/u],
    ['a number beyond float32', five.replace('6', '1e39'), /holds "1e39"/u],
    ['an infinite number', five.replace('6', 'Infinity'), /holds "Infinity"/u],
    ['an endless text', five.replace('6', 'z'.repeat(1_000)), /holds "z{40}…"/u],
    ['one class', five.replaceAll(',b', ',a'), /^own\.csv: every label is "a"; at least 2 classes are needed$/u],
    [
      'no value of the label',
      five.replaceAll(/,[ab]/gu, ','),
      /^own\.csv: the column "label", which is to be learned, is empty$/u,
    ],
    ['an open quote', `${five}"1,2,a\n`, /^own\.csv:7: quoted field unterminated$/u],
    [
      'a line behind a field of two lines',
      'x,"two\nlines",label\n1,2,a\n3,z,b\n4,4,b\n',
      /^own\.csv:4: column "two lines" holds "z"/u,
    ],
    [
      'a workbook',
      'PK\u{3}\u{4}and more',
      /^own\.csv: is a workbook or a ZIP archive, not text: save the sheet as CSV$/u,
    ],
  ])('%s', (_what, text, words) => {
    expect(() => parse(text)).toThrow(DatasetRefused);
    expect(() => parse(text)).toThrow(words);
  });

  test('bytes that are no text, and a damaged gzip file', () => {
    expect(() => parse(Uint8Array.from({ length: 500 }, (_, index) => (index * 7) % 256))).toThrow(
      'own.csv: is not text',
    );
    expect(() => parse(gzipSync(five).subarray(0, 20))).toThrow('own.csv: the gzip file is damaged');
  });

  test('more columns than a call takes arguments, and too many labels', () => {
    const header = Array.from({ length: 150_000 }, (_, index) => `c${index}`).join(',');
    expect(() => parse(`${header},label\n`)).toThrow(/^own\.csv:1: \d+ columns of features are more than 4096$/u);
    const rows = Array.from({ length: 300 }, (_, index) => `1,n${index}`).join('\n');
    expect(() => parse(`x,label\n${rows}`)).toThrow(
      'own.csv: there are 300 different labels in column "label"; 300 rows are too few for them',
    );
    expect(() => parse(`x,label\n${rows.replaceAll('n', '')}`)).toThrow('--predict numbers');
  });

  test('quotes and spaces without end take no longer than others', () => {
    const quotes = `${five}"${'x"'.repeat(150_000)}${' '.repeat(500_000)}\n1,2,a\n`;
    expect(() => parse(quotes)).toThrow('own.csv:7: trailing quote on quoted field is malformed');
    expect(() => parse(`"${'abc,def\n'.repeat(2_000_000)}`)).toThrow(
      'own.csv:1: the row has no end within 8 million characters',
    );
    expect(() => parse('\n'.repeat(50_000))).toThrow('own.csv: is empty');
  });

  test('a row too short is told before a table of all rows is made', () => {
    const header = Array.from({ length: 4_096 }, (_, index) => `c${index}`).join(',');
    expect(() => parse(`${header},label\n${'1\n'.repeat(2_500_000)}`)).toThrow(
      'own.csv:2: 1 fields, but the table has 4097 columns',
    );
  });
});
