/** One damaged cell leaves all other rows as they were read, or has the file refused with its line. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseCsv } from '../../../src/ml/data/csv-file.ts';
import { DatasetRefused } from '../../../src/ml/data/dataset.ts';
import type { OwnOptions } from '../../../src/ml/data/own-options.ts';
import { gunzipData } from '../../../src/platform/gunzip.ts';

/** The values of each row under the names of their columns, by the row's line. */
function readRows(name: string, content: string, options: OwnOptions): Map<number, unknown[]> {
  const table = parseCsv({ name, bytes: Buffer.from(content) }, options, gunzipData);
  const values = new Float64Array(table.shape.width);
  const describe = (row: number): unknown[] => {
    if (table.readTexts !== undefined) return [...table.readTexts(row)];
    table.readRow(row, values);
    let slot = 0;
    const named = table.reading.features.map(({ column, kind, texts }) => {
      const own = values.slice(slot, (slot += kind === 'texts' ? texts.length : 1));
      return [column, kind === 'number' ? own[0] : texts[kind === 'texts' ? own.indexOf(1) : own[0]!]];
    });
    // In JSON Lines, a key that the first row lacks comes later.
    return named.toSorted(([a], [b]) => (a! < b! ? -1 : 1));
  };
  return new Map(
    Array.from(table.labels, (label, row) => {
      const origin = table.findOrigin!(row) as { line?: number; index?: number };
      return [origin.line ?? origin.index! + 1, [...describe(row), table.outputs[label]]];
    }),
  );
}

interface Damage {
  readonly name: string;
  readonly lines: readonly string[];
  /** The line that is replaced, from 1. */
  readonly line: number;
  readonly damaged: string;
  readonly options: OwnOptions;
  /** Set where the file is damaged in each way of quoting, so that the refusal may name the line of another way. */
  readonly isUnclear?: boolean;
}

function expectOthersKept({ name, lines, line, damaged, options, isUnclear }: Damage): void {
  const before = readRows(name, lines.join('\n'), options);
  expect(before.size).toBe(rowCount);
  let after: typeof before;
  try {
    after = readRows(name, lines.with(line - 1, damaged).join('\n'), options);
  } catch (error) {
    const namesLine = new RegExp(`^${name}(?::|, row )${isUnclear ? '\\d+' : line}: `, 'u');
    if (error instanceof DatasetRefused && namesLine.test(error.message)) return;
    throw error;
  }
  before.delete(line);
  after.delete(line);
  expect(after).toEqual(before);
}

const rowCount = 24;
const rows = Array.from({ length: rowCount }, (_, row) => row);
const anyRow = fc.oneof(fc.constantFrom(0, 1, rowCount - 1), fc.nat(rowCount - 1));

const columns: Readonly<Record<string, (row: number) => string>> = {
  count: (row) => String((row * 7) % 11),
  weight: (row) => `${row % 5}.25`,
  colour: (row) => ['#f00', '#0f0', '#00f'][row % 3]!,
  drink: (row) => ['red top gin', 'old dry rum', 'new raw rye'][row % 3]!,
  note: (row) => ['"a, b;\tc"', '"say ""hi"""', 'plain'][row % 3]!,
};
const oddNumbers = ['7', '3,5', '"3,5"', '1.234', '1e39', '-1e999', 'inf', '12345678901234567890123', '0x1f'];
const oddWords = ['', 'NA', '\\N', 'abc', '2024-01-05', '12:30', 'label', 'target', 'red label gin', 'Total', '# x'];
const oddMarks = ['"', '"open', 'shut"', '"a"b', '"\\"a\\""', '\\', ',', ';', '\t', '|', 'a,label,b', '\0', '1\0'];

test('in CSV and TSV', async () => {
  const drawn = fc.record({
    separator: fc.constantFrom(',', ';', '\t'),
    title: fc.constantFrom([], ['Drinks of March']),
    names: fc.shuffledSubarray(Object.keys(columns), { minLength: 2 }),
    label: fc.constantFrom('label', 'class'),
    isText: fc.boolean(),
    row: anyRow,
    column: fc.nat(),
    // Undefined takes the cell out.
    cell: fc.constantFrom(...oddNumbers, ...oddWords, ...oddMarks, undefined),
  });
  const property = fc.property(drawn, ({ separator, title, names, label, isText, row, column, cell }) => {
    const cellsOf = (at: number): string[] => [...names.map((name) => columns[name]!(at)), at % 2 ? 'yes' : 'no'];
    const lines = [...title, [...names, label].join(separator), ...rows.map((at) => cellsOf(at).join(separator))];
    const damaged = cellsOf(row).toSpliced(column % (names.length + 1), 1, ...(cell === undefined ? [] : [cell]));
    const options = isText ? { text: [names[0]!] } : {};
    expectOthersKept({
      name: 'a.csv',
      lines,
      line: title.length + row + 2,
      damaged: damaged.join(separator),
      options,
      isUnclear: separator === '\t' && names.includes('note'),
    });
  });
  await fc.assert(property, { numRuns: 400 });
});

test('in JSON Lines', () => {
  const cellsOf = (row: number): [string, string][] => [
    ['count', String((row * 7) % 11)],
    ['zip', `"0${row % 3}"`],
    ['smokes', String(row % 3 === 0)],
    ['vector', `[${row % 5}, ${row / 8}]`],
    ['home', `{"rooms": ${row % 4}}`],
    ['label', String(row % 2)],
  ];
  const lineOf = (cells: [string, string][]): string => `{${cells.map(([key, cell]) => `"${key}": ${cell}`).join()}}`;
  const scalars = [
    '7',
    '1e39',
    '1e999',
    'NaN',
    '12345678901234567890',
    'true',
    'null',
    '"7"',
    '"NA"',
    '"abc"',
    '"',
    '',
  ];
  const others = ['"2024-01-05"', '"\\u0000"', '[]', '[1]', '[1, "a"]', '[[1], 2]', '[1, 2, 3]', '{}', '{"a": 1}'];
  const lines = rows.map((row) => lineOf(cellsOf(row)));
  for (const cell of [...scalars, ...others]) {
    for (const [column, [key]] of cellsOf(0).entries()) {
      const row = column % 2 === 0 ? 0 : 9;
      const damaged = lineOf(cellsOf(row).with(column, [key, cell]));
      expectOthersKept({ name: 'a.jsonl', lines, line: row + 1, damaged, options: {} });
    }
  }
});

test('a stray decimal comma makes no thousands of other numbers', () => {
  const lines = ['size,label', '1.250,a', '2.500,b', '3.750,a', '"3,5",b'];
  expect(() => readRows('a.csv', lines.join('\n'), {})).toThrow('a.csv:5: column "size" holds "3,5"');
});

test('a single label that is no number is refused among numbers', () => {
  const lines = rows.map((row) => `{"size": ${row % 5}, "label": ${row === 9 ? 'true' : row % 2}}`);
  expect(() => readRows('a.jsonl', lines.join('\n'), {})).toThrow('a.jsonl, row 10: the label "true"');
});
