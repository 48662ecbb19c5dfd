/** A table is read as the program that wrote it meant it. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readSiteTables } from '../../../../src/apps/learning/data/site-tables.ts';
import { parseCsv } from '../../../../src/ml/data/csv-file.ts';
import type { OwnOptions } from '../../../../src/ml/data/own-options.ts';
import { readSiteTable } from '../../../../src/ml/data/sites/site-table.ts';
import { unpackTexts, type TextDataset } from '../../../../src/ml/data/texts.ts';
import { gunzipData } from '../../../../src/platform/gunzip.ts';
import { needs, python } from '../../../support/python.ts';
import { folderWith, range, read, valuesOf } from './own-data.ts';

const parse = (name: string, content: string, options: OwnOptions = {}) =>
  parseCsv({ name, bytes: Buffer.from(content) }, options, gunzipData);

function readTexts(name: string, content: string): string[] {
  const table = parse(name, content, { text: ['text'] });
  return range(table.labels.length).map((row) => table.readTexts!(row)[0]!);
}

function readAtSite(name: string, content: string, isPrivate: boolean): string[] {
  const file = { name, bytes: Buffer.from(content), isTest: false };
  const [column] = readSiteTable([file], [{ name: 'text', as: 'text' }], { isPrivate }, gunzipData).columns;
  return Array.from(column!.values, (at) => column!.categories[at]!);
}

const asJsonLines = (rows: readonly object[]): string => rows.map((row) => `${JSON.stringify(row)}\n`).join('');

const texts = [
  'plain',
  'He said "hi", then; left',
  '"Oh no',
  'a nail of 5"',
  'C:\\files\\',
  'print("a\\"b\\\\")',
  'one\n\n"two", three\n# four',
  'five\tsix',
  '""',
];
const titles = ['', 'Notes of March\n', '# exported today, by us\n# version 2\n\n', '"Quality" notes, March\n'];

it('reads the tables of pandas and PyArrow', async (context) => {
  needs(context, 'pandas');
  needs(context, 'pyarrow');
  const folder = folderWith({});
  execFileSync(python, [join(import.meta.dirname, 'write-tables.py'), folder, JSON.stringify(texts)]);

  const names = readdirSync(folder).filter((name) => /\.[ct]sv$/u.test(name));
  expect(names).toHaveLength(9);
  for (const name of names) {
    const content = readFileSync(join(folder, name), 'utf8');
    for (const title of titles) {
      expect(readTexts(name, title + content), title + name).toEqual(texts);
      expect(readAtSite(name, title + content, false), title + name).toEqual(texts);
    }
  }

  // Row 9 does not consent, and the rows 3, 5 and 7 have gaps.
  const kept = range(30).filter((row) => ![3, 5, 7, 9].includes(row));
  const featuresOf = (row: number): number[] =>
    [
      [20 + ((row * 7) % 31), row / 4, 0 - row, Number(row % 3 === 0), Number(row % 5 === 0), row % 6],
      range(3).map((town) => Number(row % 3 === town)),
      [row % 7, row / 2],
    ].flat();
  for (const format of ['jsonl', 'parquet']) {
    const whole = (name: string, ignore: string[] = []) =>
      read({ dataset: `${format}:${name}.${format}`, testData: `${name}.${format}`, features: 'raw', ignore }, folder);
    const { train, notes } = await whole('nested');
    expect(valuesOf(train), format).toEqual(kept.flatMap(featuresOf));
    expect(notes).toMatch(/left out: "visits"|"visits" is left out/u);

    await expect(whole('odd-list')).rejects.toThrow(/row 12: column "vector\[0\]" holds "a list of another length"/u);
    const without = await whole('odd-list', ['vector', 'home', 'form']);
    expect(without.encoding!.columns!.map(({ column }) => column)).toEqual(['age', 'flags[0]', 'flags[1]']);
    expect(without.train.labels).toHaveLength(29);
  }
  await expect(read({ dataset: 'parquet:deep.parquet' }, folder)).rejects.toThrow('nested more than 100 deep');
});

describe('stray quotes', () => {
  const lines = (own: readonly string[], separator: string): string =>
    [['text', 'label'], ...own.map((text, row) => [text, row % 2])].map((row) => `${row.join(separator)}\n`).join('');

  it.for(titles)('are characters in a TSV file without quoting below %j', (title) => {
    const own = ['"Oh no, he said', 'second, one', '"Well" then', 'a nail of 5"', 'last, one'];
    const content = `${title}${lines(own, '\t')}Source: our desk\n`;
    expect(readTexts('a.tsv', content)).toEqual(own);
    for (const isPrivate of [false, true]) expect(readAtSite('a.tsv', content, isPrivate)).toEqual(own);
    expect(parse('a.tsv', content, { categories: ['text'], label: 'text' }).labels).toHaveLength(5);
  });

  it.for(['\t', ',', ';'])('swallow no rows between %j', (separator) => {
    const own = ['first', 'second', '"Oh no', 'private', 'and that was that"', 'last'];
    for (const title of titles.slice(0, 3)) {
      const content = `${title}${lines(own, separator)}Source: our desk\n`;
      const refusal = `a.txt:${title.split('\n').length + 3}: a quote here may enclose a text of several lines`;
      expect(() => readTexts('a.txt', content)).toThrow(refusal);
      expect(() => parse('a.txt', content)).toThrow(refusal);
      for (const isPrivate of [false, true]) expect(() => readAtSite('a.txt', content, isPrivate)).toThrow(refusal);
    }
  });
});

describe('backslashes', () => {
  it.for([
    ['Spark', 'text,label\n"say \\"hi\\", \\\\",a\nC:\\\\x,b\n', ['say "hi", \\', 'C:\\\\x']],
    ['Python', 'text;label\nsay \\"hi\\", \\\\;a\n\\"b\\";b\n', ['say "hi", \\', '"b"']],
    ['R', '"text"\t"label"\n"1"\t"say \\"hi\\" \\d"\t"a"\n"2"\t"b"\t"b"\n', ['say "hi" \\d', 'b']],
    ['MySQL', '"text","label"\n"one\\\n\\"two\\"","a"\n"b","b"\n"c",\\N\n', ['one\n"two"', 'b']],
    ['PostgreSQL', 'text,label\n"a, C:\\",a\n"b, \\\\",b\n', ['a, C:\\', 'b, \\\\']],
  ] as const)('are read as %s writes them', ([, content, expected]) => {
    expect(readTexts('a.csv', content)).toEqual(expected);
  });

  it('are refused where both readings are tables, and at the damaged line of a file from Spark', () => {
    expect(() => readTexts('a.csv', 'text,label\nx,0\n"a\\",1\nb",0\n')).toThrow('a.csv:3: a backslash before a quote');
    expect(() => readTexts('a.csv', 'text,label\n"\\"a\\" b",0\nb,1\nc,1,2\n')).toThrow('a.csv:4: 3 fields');
    expect(() => readTexts('a.tsv', 'text\tlabel\na\t0\none\\\ntwo\t1\n')).toThrow('a.tsv:3: 1 fields');
  });

  it('are escapes in every part of a folder from Spark, also under privacy', async () => {
    const parts = {
      't/part-00000-1f-c000.csv': 'text,label\n"say \\"hi\\", \\\\",a\nb,b\nc,a\n',
      't/part-00001-1f-c000.csv': 'text,label\n"d, \\\\",b\ne,a\nf,b\n',
    };
    const folder = folderWith({ ...parts, 't/_SUCCESS': '', 't/.part-00000-1f-c000.csv.crc': 'crc' });
    const { train, test } = await read({ dataset: 'csv:t/', text: ['text'] }, folder);
    const expected = ['say "hi", \\', 'b', 'c', 'd, \\', 'e', 'f'];
    expect([train, test].flatMap((part) => unpackTexts(part as TextDataset)).toSorted()).toEqual(expected.toSorted());
    expect(Object.entries(parts).flatMap(([name, content]) => readAtSite(name, content, true))).toEqual(expected);
  });
});

describe('JSON', () => {
  const rated = range(5_000).map((row) => ({
    text: `text ${row}`,
    size: row % 7,
    label: row % 2,
    votes: { [`v${row}`]: 1, ...(row === 4 && { remark: 'I withdraw my consent' }) },
  }));

  it('takes no column for a key that is not used, unless it tells of consent', () => {
    const content = asJsonLines(rated);
    expect(readTexts('a.jsonl', content)).toEqual(rated.toSpliced(4, 1).map(({ text }) => text));
    expect(parse('a.jsonl', content, { ignore: ['votes', 'text'] }).labels).toHaveLength(4_999);
    expect(() => parse('a.jsonl', content)).toThrow('training.ignore: ["votes"] leaves an object out');

    const file = { name: 'a.jsonl', bytes: Buffer.from(content), isTest: false };
    const site = readSiteTable([file], [{ name: 'size', as: 'number' }], { isPrivate: true }, gunzipData);
    expect(site.header).toEqual(['size', 'votes.remark']);
    expect(site.hashRows()).toEqual(
      readSiteTable([file], [{ name: 'label', as: 'number' }], {}, gunzipData).hashRows(),
    );
  });

  it.for(['[', '{"a":'])('may nest %s 100 deep', (opening) => {
    const nested = (depth: number): string => `${opening.repeat(depth)}1${(opening === '[' ? ']' : '}').repeat(depth)}`;
    const rows = (depth: number): string[] => [
      '{"text":"[a","label":0}',
      `{"text":"b","label":1,"x":${nested(depth - 1)}}`,
    ];
    expect(readTexts('a.jsonl', rows(100).join('\n'))).toEqual(['[a', 'b']);
    for (const depth of [101, 100_000]) {
      const refusal = 'objects and lists are nested more than 100 deep';
      expect(() => readTexts('a.jsonl', rows(depth).join('\n'))).toThrow(`a.jsonl:2: ${refusal}`);
      expect(() => readTexts('a.json', `[\n${rows(depth).join(',\n')}]`)).toThrow(`a.json:3: ${refusal}`);
    }
  });

  it('refuses an array that is cut off', () => {
    expect(() => readTexts('a.json', '[{"text":"a","label":0},\n{"text":"b","label":1}')).toThrow(
      'a.json:2: the array has no end',
    );
  });

  it('is found in a folder as .json, but settings are not', async () => {
    const rows = rated.slice(10, 20);
    const settings = JSON.stringify({ version: 1 }, undefined, 2);
    const folder = folderWith({ 'a/rows.json': JSON.stringify(rows, undefined, 2), 'a/info.json': settings });
    const { train, test } = await read({ dataset: 'jsonl:a/', text: ['text'] }, folder);
    expect(train.labels.length + test.labels.length).toBe(10);
    expect(await readSiteTables(folder, 'a', { format: 'jsonl' })).toMatchObject({
      entries: [{ name: 'rows.json' }],
      strays: ['info.json'],
    });
  });
});
