/** Under differential privacy, no row of a file changes how another one is read. */
import { gunzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DatasetRefused } from '../../../src/ml/data/dataset.ts';
import { columnNamed } from '../../../src/ml/data/table/layout.ts';
import { NamedColumns, type WantedColumn } from '../../../src/ml/data/table/named-columns.ts';
import { openTableFile } from '../../../src/ml/data/table/table-file.ts';
import type { Decimal } from '../../../src/ml/data/table/values.ts';

type Value = number | string;
interface Reading {
  readonly name?: string;
  readonly wanted?: readonly WantedColumn[];
  readonly decimal?: Decimal;
  readonly isPrivate?: boolean;
}

const usualColumns: readonly WantedColumn[] = [
  { name: 'size', as: 'number' },
  { name: 'town', as: 'category' },
];

/** The wanted values of each row. Throws `DatasetRefused`. */
function read(bytes: Uint8Array | string, reading: Reading = {}): Value[][] {
  const { name = 'a.csv', wanted = usualColumns, decimal, isPrivate = true } = reading;
  const declaredColumns = wanted.map((column) => column.name);
  const textColumns = wanted.filter(({ as }) => as === 'text').map((column) => column.name);
  const source = { name, bytes: Buffer.from(bytes), isTest: false, isPrivate, declaredColumns, textColumns };
  const file = openTableFile(source, null, gunzipSync);
  const order = declaredColumns.map((column) => columnNamed(name, file.layout.columns, column));
  if (order.includes(-1)) throw new DatasetRefused(name, 'a column is missing');

  const collector = new NamedColumns(wanted, { trustsFiles: true });
  collector.addFile(file, order, decimal);
  const { rows, columns } = collector;
  return Array.from({ length: rows }, (_, row) =>
    columns.map(({ categories, values }) => categories[values[row]!] ?? values[row]!),
  );
}

function readOrRefuse(bytes: Uint8Array, reading: Reading): Value[][] | undefined {
  try {
    return read(bytes, reading);
  } catch (error) {
    if (error instanceof DatasetRefused) return undefined;
    throw error;
  }
}

describe('an ordinary file', () => {
  const rows = 'nr;size;town\r\n1;3,500;Köln\r\n2;1.234,5;Malmö\r\n3;12;Köln\r\n';
  const values = [
    [3.5, 'Köln'],
    [1234.5, 'Malmö'],
    [12, 'Köln'],
  ];
  const encodings = {
    'UTF-8': (text: string) => Buffer.from(text),
    'Windows-1252': (text: string) => Buffer.from(text, 'latin1'),
    'UTF-16': (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le'),
  };
  const titles = ['', 'Births\r\n', 'Births, by town\r\n\r\n', 'Births;;\r\nMade by;us;\r\n', 'sep=;\r\n'];
  const footers = '# checked;;\r\nSumme;1.250,0;\r\nPrinted today\r\n';

  it.each(Object.entries(encodings))('is read in %s, with any title and footer', (_, encode) => {
    for (const title of titles) expect(read(encode(title + rows + footers)), title).toEqual(values);
  });

  it('keeps quoted separators and line ends', () => {
    expect(read('"note, long",size,town\n"a,\n""b"", c,d",1.5,"A, B"\n,2,C')).toEqual([
      [1.5, 'A, B'],
      [2, 'C'],
    ]);
  });

  it.each([
    ['size,town\n1.234,a', {}, 1.234],
    ['size;town\n1,234;a', {}, 1.234],
    ['size\ttown\n1.234\ta', {}, 1.234],
    ['size;town\n1.234;a', {}, Infinity],
    ['size;town\n1.234;a', { decimal: 'comma' }, 1234],
    ['size;x\n1.234;0.5', { wanted: [usualColumns[0]!, { name: 'x', as: 'number' }] }, 1.234],
    ['size;town\n1.234;a', { wanted: [{ ...usualColumns[0]!, scale: { mean: 2, deviation: 1 } }] }, 1.234],
    ['size,town\n"1,234",a', { wanted: [{ ...usualColumns[0]!, scale: { mean: 50_000, deviation: 20_000 } }] }, 1234],
  ] as const)('finds the decimal mark of %j from its row and %j', (text, reading, value) => {
    expect(read(text, reading)[0]![0]).toBe(value);
  });
});

it.each([
  ['size,town\n1,"a\n2,b\n3,c', 'a.csv:2', 'has no partner'],
  ['size,town\n1,a\n2,b"\n3,c"', 'a.csv:3', 'has no partner'],
  ['town,size\na,1\nb,2\nTotal,3', 'a.csv:4', 'the total of other rows'],
  ['size,town\n1,a\n#2,b', 'a.csv:3', 'commented out'],
  ['size,town\n"1",1,a\n"2",2,b', 'a.csv:2', 'name its column in the header'],
  ['1,a\n2,b\n3,a', 'a.csv', 'add a header line'],
])('refuses %j, which only the other rows explain', (text, place, why) => {
  expect(() => read(text)).toThrow(new RegExp(`${place}.*${why}`, 'u'));
});

it('takes no row for the header because a scenario names its values', () => {
  const wanted = ['Ann', 'ill'].map((name) => ({ name, as: 'category' }) as const);
  expect(() => read('name,state,age\nBob,well,3\nAnn,ill,4\nCy,ill,5', { wanted })).toThrow('a column is missing');
});

it('lets no stray cell multiply the others by a thousand, even without privacy', () => {
  const lines = ['size,town', ...Array<string>(30).fill('3.500,a'), '"3,5",a'];
  expect(read(lines.join('\n'), { isPrivate: false })[0]).toEqual([3.5, 'a']);
});

describe('a change of one row', () => {
  /** Compares the first file with the others, whose changed row has at most two lines. False if none could be compared. */
  function expectOthersKept(files: readonly Uint8Array[], reading: Reading, before: number, after: number): boolean {
    const [unchanged, ...changed] = files.map((bytes) => readOrRefuse(bytes, reading));
    if (unchanged === undefined) return false;
    const readings = [unchanged, ...changed.filter((rows) => rows !== undefined)];
    const others = readings.map((rows) => [rows.slice(0, before), rows.slice(rows.length - after)]);
    for (const [at, rows] of readings.entries()) {
      expect([0, 1, 2]).toContain(rows.length - before - after);
      expect(others[at]).toEqual(others[0]);
    }
    return readings.length > 1;
  }

  const plainCells = ['3.500', '1,234', '12', '1  234', 'Köln', 'a', 'b', '-', '', '5"', '"x"', '"y', 'NA'];
  const oddMarks = [
    '3,5',
    '"3,5"',
    '3.5',
    '99',
    '"',
    '"open',
    'shut"',
    '"two\nlines"',
    ',',
    ';',
    '\t',
    '|',
    '#',
    '# x',
  ];
  const oddWords = ['Total', 'size', 'town', 'label', 'class', '{"ImportId":"Q1"}', 'Response ID', 'sep=;'];
  const oddCells = [...oddMarks, ...oddWords, '\uFEFF', '\0', '\u0081'];
  const drawnFile = fc.record({
    name: fc.constantFrom('a.csv', 'a.tsv'),
    separator: fc.constantFrom(',', ';', '\t', '|'),
    title: fc.constantFrom([], [], ['Births'], ['Births, by town']),
    lineEnd: fc.constantFrom('\n', '\r\n', '\r'),
    rowEnd: fc.constantFrom(0, 0, 1),
    encoding: fc.constantFrom('utf8', 'utf8', 'latin1', 'utf16le'),
    townAs: fc.constantFrom('category', 'category', 'text'),
    cells: fc.subarray(plainCells, { minLength: 2, maxLength: 4 }),
    picks: fc.array(fc.tuple(fc.nat(), fc.nat()), { minLength: 3, maxLength: 7 }),
    at: fc.nat(),
    changes: fc.array(
      fc.record({
        fields: fc.array(fc.constantFrom(...plainCells, ...oddCells), { minLength: 3, maxLength: 3 }),
        width: fc.constantFrom(3, 3, 3, 3, 1, 4),
        byte: fc.constantFrom([], [], [0xe9]),
      }),
      { minLength: 5, maxLength: 5 },
    ),
  });

  it('leaves the other rows of a text file as they are, or has the file refused', async () => {
    let compared = 0;
    const property = fc.property(drawnFile, (drawn) => {
      const { name, separator, lineEnd, encoding, cells, picks } = drawn;
      const bytesOf = (lines: readonly string[]): Buffer =>
        Buffer.from(lines.map((line) => line + lineEnd).join(''), encoding);
      const lineOf = (fields: readonly string[]): string => fields.join(separator) + separator.repeat(drawn.rowEnd);
      const lines = picks.map((pick, row) => lineOf([`${row + 1}`, ...pick.map((at) => cells[at % cells.length]!)]));
      const at = drawn.at % lines.length;
      const head = bytesOf([...drawn.title, ['nr', 'size', 'town'].join(separator), ...lines.slice(0, at)]);
      const changed = drawn.changes.map(({ fields, width, byte }) =>
        Buffer.concat([Buffer.from(byte), bytesOf([lineOf([...fields, 'x'].slice(0, width))])]),
      );
      const rows = [bytesOf([lines[at]!]), ...changed];
      const files = rows.map((row) => Buffer.concat([head, row, bytesOf(lines.slice(at + 1))]));
      const wanted = [usualColumns[0]!, { name: 'town', as: drawn.townAs }];

      // Together, these two cells are one quoted text of several lines.
      fc.pre(!cells.includes('"y') || !cells.includes('5"'));
      if (expectOthersKept(files, { name, wanted }, at, lines.length - at - 1)) compared += 1;
    });
    await fc.assert(property, { seed: 1, numRuns: 400 });
    expect(compared).toBeGreaterThan(100);
  });

  it('leaves the other rows of JSON Lines as they are, or has the file refused', async () => {
    const value = fc.constantFrom(
      '1',
      '-0',
      '1.5',
      '1e999',
      'true',
      'false',
      'null',
      '"7"',
      '"Köln"',
      '[1]',
      '{"a":1}',
    );
    const oddKey = fc.constantFrom('Size', 'size', ' Size', 'other');
    const drawn = fc.record({ usual: fc.tuple(value, value), odd: fc.tuple(value, value), key: oddKey, at: fc.nat(2) });
    let compared = 0;
    const property = fc.property(drawn, ({ usual, odd, key, at }) => {
      const lines = Array<string>(3).fill(`{"Size":${usual[0]},"town":${usual[1]}}`);
      const files = [lines, lines.with(at, `{"town":${odd[1]},"${key}":${odd[0]}}`)].map((all) =>
        Buffer.from(all.join('\n')),
      );
      if (expectOthersKept(files, { name: 'a.jsonl' }, at, 2 - at)) compared += 1;
    });
    await fc.assert(property, { seed: 1, numRuns: 300 });
    expect(compared).toBeGreaterThan(100);
  });
});
