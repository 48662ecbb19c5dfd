/** Folders of tables as pandas, PyArrow and Spark write them, as data sets and as sites. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readSites } from '../../../../src/apps/learning/data/site-reading.ts';
import { readSiteTables } from '../../../../src/apps/learning/data/site-tables.ts';
import { unpackFolder, type FolderEntry } from '../../../../src/ml/data/packed-folder.ts';
import { assignFileRoles } from '../../../../src/ml/data/sites/file-roles.ts';
import { readSiteTable } from '../../../../src/ml/data/sites/site-table.ts';
import { gunzipData } from '../../../../src/platform/gunzip.ts';
import type { FoundFile } from '../../../../src/scenario/services.ts';
import { fixture, fixtures, folderWith, range, read, valuesOf } from './own-data.ts';

type Files = Parameters<typeof folderWith>[0];

/** Six rows of `dose` and `label`, as those of the partitions of visits.parquet. */
const rows = `dose,label\n${range(6)
  .map((row) => `${row},${row % 2 ? 'well' : 'ill'}\n`)
  .join('')}`;
/** Two rows. */
const part = fixture('parquet/visits.parquet/year=2023/ward=x%3D1/part-0.parquet');
const markers = {
  _SUCCESS: '',
  _metadata: part,
  _common_metadata: part,
  '.part-0.parquet.crc': 'x',
  '_temporary/0/part-0.parquet': part,
};
const inside = (folder: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([name, content]) => [`${folder}/${name}`, content]));

describe('a data set', () => {
  it.each(['visits.parquet', 'visits.parquet/'])('%s has its keys as columns', async (path) => {
    const { encoding, train, test, notes } = await read({ dataset: `parquet:parquet/${path}`, missing: 'fill' });
    expect(encoding!.columns!.map(({ column, texts }) => [column, ...texts])).toEqual([
      ['dose'],
      ['year', '2023', '2024'],
      ['ward', 'a/b ü', 'x=1'],
    ]);
    expect(train.labels.length + test.labels.length).toBe(12);
    expect(notes).toContain('For training: 6 files in "year=2023/", "year=2024/"');
    expect(notes).toContain('"ward" (4)');
  });

  it('has a key as its label, a partition as its test data, or partitions as its clients', async () => {
    const words = { dataset: 'parquet:parquet/visits.parquet/', missing: 'fill' } as const;
    expect((await read({ ...words, label: 'year' })).encoding!.outputs).toEqual(['2023', '2024']);
    const { train, test } = await read({ ...words, testData: 'parquet/visits.parquet/year=2024/' });
    expect([train.labels.length, test.labels.length]).toEqual([6, 6]);
    expect(new Set((await read({ ...words, partition: 'files' })).train.owners).size).toBe(2);
  });

  it("reads Spark's parts of CSV, also empty ones, and passes over its markers", async () => {
    const parts = {
      'k=a/part-00000-c000.csv': rows,
      'k=b/part-00000-c000.csv': rows,
      'k=b/part-00001-c000.csv': 'dose,label\n',
      'k=b/part-00002-c000.csv': '',
    };
    const folder = folderWith(inside('t', { ...parts, ...markers, 'notes.txt': '' }));
    const { train, notes } = await read({ dataset: 'csv:t/', testData: 't/k=b/', features: 'raw' }, folder);
    expect(valuesOf(train)).toEqual(range(6).flatMap((row) => [row, 0]));
    expect(notes).toContain('is left out: "notes.txt".');
  });

  it.each([
    [
      ['2023', '2024'],
      [['dose'], ['year', '2023', '2024']],
    ],
    [['2024'], [['dose']]],
  ])('takes the keys %j of CSV files as categories, unless they are constant', async (years, columns) => {
    const folder = folderWith(Object.fromEntries(years.map((year) => [`t/year=${year}/part-0.csv`, rows])));
    const { encoding } = await read({ dataset: 'csv:t/' }, folder);
    expect(encoding!.columns!.map(({ column, texts }) => [column, ...texts])).toEqual(columns);
  });

  it.each([
    ['target', 'mood', 'target'],
    ['Class', 'mood', 'Class'],
    ['labels', 'target', 'labels'],
    ['class', 'label', 'label'],
  ])('with the key %s and the column %s learns %s', async (key, column, label) => {
    const table = rows.replace('label', column);
    const folder = folderWith({ [`t/${key}=a/0.csv`]: table, [`t/${key}=b/0.csv`]: table });
    expect((await read({ dataset: 'csv:t/' }, folder)).encoding!.label).toBe(label);
  });

  it.each([
    [['a.csv', 'old.csv/a.csv'], 6, 'not read: "old.csv/"'],
    [['y=1/a.csv', 'y=1/backup/a.csv'], 6, 'not read: "y=1/backup/"'],
    [['y=1/a.csv', 'backup/a.csv'], 6, 'not read: "backup/"'],
    [['y=1/a.csv', 'test/a.csv'], 12, 'For testing: "test/a.csv"'],
    [['north/2024/a.csv', 'south/a.csv'], 12, 'For training: "north/2024/a.csv", "south/a.csv"'],
  ])('of %j has %i rows', async (names, count, note) => {
    const folder = folderWith(Object.fromEntries(names.map((name) => [`t/${name}`, rows])));
    const { train, test, notes } = await read({ dataset: 'csv:t/' }, folder);
    expect([train.labels.length + test.labels.length, notes]).toEqual([count, expect.stringContaining(note)]);
  });

  it('holds out a folder test/, and a file test.csv of a flat folder', async () => {
    const folder = folderWith({
      'a/train/1.csv': rows,
      'a/test/1.csv': rows,
      'b/train.csv': rows,
      'b/test.csv': rows,
      'b/old/x.csv': rows,
    });
    const [nested, flat] = [await read({ dataset: 'csv:a/' }, folder), await read({ dataset: 'csv:b/' }, folder)];
    expect([nested.test.labels.length, flat.train.labels.length, flat.test.labels.length]).toEqual([6, 6, 6]);
    expect(nested.notes).toContain('For testing: "test/1.csv"');
    expect(flat.notes).toMatch(/not read: "old\/".*For testing: "test.csv"/u);
  });
});

async function sitesIn(
  folder: string,
  path: string,
  holds: 'site' | 'sites',
  format: 'csv' | 'parquet' = 'csv',
): Promise<{ sites: readonly FolderEntry[]; notes: readonly string[] }> {
  const found = (await readSites(folder, { path, format, size: undefined, holds })) as FoundFile;
  return { sites: unpackFolder({ name: path, bytes: found.bytes }), notes: found.notes };
}

/** The counts of rows for training and for testing, and the notes on the files. */
function partsOf(entries: readonly FolderEntry[]): [number, number, string] {
  const { files, notes } = assignFileRoles(entries);
  const table = readSiteTable(files, [{ name: 'dose', as: 'number' }], {}, gunzipData);
  const { rows: all, firstTested = all } = table;
  return [firstTested, all - firstTested, notes.join(' ')];
}

describe('a site', () => {
  it.each<[Files, number, number, string]>([
    [{ 'p.parquet': part, 'test.csv': rows }, 2, 6, 'For training: "p.parquet". For testing: "test.csv".'],
    [{ '2023.csv': rows, '2024.parquet': part }, 8, 0, '"2023.csv", "2024.parquet"'],
    [{ 'train/a.csv': rows, 'test/a.parquet': part }, 6, 2, 'For testing: "test/a.parquet"'],
    [{ 'v/y=1/000000_0': part, 'v/y=2/part-0.parquet': part, 'test_data.csv': rows }, 4, 6, '2 files in "v/"'],
    [{ 'part-0.parquet': part, 'policy.yaml': '', ...markers }, 2, 0, 'For training: "part-0.parquet".'],
    [{ 'a.csv': rows, 'a.parquet': part }, 6, 0, 'Not read, as a CSV file has the same name: "a.parquet"'],
    [{ 'a.csv': rows, 'b.parquet': fixture('parquet/units/s.parquet') }, 6, 0, 'not those of a.csv: "b.parquet"'],
    [{ 'a.csv': rows, 'eval/scores.csv': 'run,auc\n1,0.9' }, 6, 0, 'not those of a.csv: "eval/scores.csv"'],
    [{ 'codebook.csv': 'name,meaning\na,b\nc,d', 'v/part-0.parquet': part }, 2, 0, ': "codebook.csv"'],
  ])('%# gives each file its role', async (files, training, testing, note) => {
    const { sites, notes } = await sitesIn(folderWith(inside('s', files)), 's', 'site');
    expect(partsOf(unpackFolder(sites[0]!))).toEqual([training, testing, expect.stringContaining(note)]);
    expect(notes).toEqual([]);
  });

  const wards = `ward,beds\n${range(20)
    .map((at) => `w${at},${at}\n`)
    .join('')}`;

  it.each<[Files, 'csv' | 'parquet', number, string]>([
    [{ 'a.csv': rows, 'a.parquet': part }, 'parquet', 2, 'as a Parquet file has the same name: "a.csv"'],
    [{ 'a.csv': rows, 'a/part-0.parquet': part }, 'parquet', 2, 'the same name: "a.csv"'],
    [{ 'y=1/0.parquet': part, 'wards.csv': wards }, 'parquet', 2, 'not those of y=1/0.parquet: "wards.csv"'],
    [{ 'y=1/0.csv': rows, 'a.csv': 'ward,beds\na,1' }, 'csv', 6, 'not those of y=1/0.csv: "a.csv"'],
    [{ 'a.csv': rows, 'old.csv/a.csv': rows }, 'csv', 6, 'For training: "a.csv".'],
    [{ 'role=admin/0.csv': rows, 'role=dev/0.csv': rows }, 'csv', 12, 'For training: 2 files'],
    [{ 'role=train/0.csv': rows, 'role=dev/0.csv': rows }, 'csv', 6, 'For testing: 1 file in "role=dev/"'],
  ])('%# chooses its table by the format, and then by size', async (files, format, training, note) => {
    const { sites } = await sitesIn(folderWith(inside('s', files)), 's', 'site', format);
    const [trained, , notes] = partsOf(unpackFolder(sites[0]!));
    expect([trained, notes]).toEqual([training, expect.stringContaining(note)]);
  });

  it('names what it does not read, and keeps the problem of a file with that file', async () => {
    const files = { 'a.csv': rows, 'b.parquet': 'damaged', 'old/a.csv': rows, 'c.xlsx': '' };
    const { sites, notes } = await sitesIn(folderWith(inside('s', files)), 's', 'site');
    const entries = unpackFolder(sites[0]!);
    expect(notes).toEqual([
      expect.stringContaining('is left out: "c.xlsx".'),
      's: Inner folders that are not read: "old/".',
    ]);
    expect(() => partsOf(entries)).toThrow('b.parquet: cannot be read as Parquet');
    expect(partsOf(entries.filter(({ name }) => name === 'a.csv'))[0]).toBe(6);
  });

  it.each<[Files, string[]]>([
    [{ 'a.csv': rows, 'b.parquet/part-0.parquet': part, 'c.parquet': part }, ['a.csv', 'b.parquet', 'c.parquet']],
    [{ 'a.csv': rows, 'b/y=1/part-0.parquet': part, 'README.md': '' }, ['b', 'a.csv']],
    [{ 'h=a/part-0.parquet': part, 'h=b/part-0.parquet': part, ...markers }, ['h=a', 'h=b']],
  ])('%# is a folder or a file of the folder of sites', async (files, names) => {
    const { sites } = await sitesIn(folderWith(inside('sites', { ...files, 'policy.yaml': '' })), 'sites', 'sites');
    expect(sites.map(({ name }) => name)).toEqual(names);
  });

  it('is read whole from a packed folder of version 3', () => {
    const name = 'visits.orrery-csv-site';
    const [site] = unpackFolder({
      name,
      bytes: readFileSync(join(fixtures, '../../../../compatibility/stored', name)),
    });
    const { files, notes } = assignFileRoles(unpackFolder(site!));
    const wanted = [
      { name: 'stay', as: 'number' },
      { name: 'visit', as: 'category' },
      { name: 'year', as: 'number' },
    ] as const;
    const [stay, visit, year] = readSiteTable(files, wanted, {}, gunzipData).columns;
    expect([stay!.values[11], visit!.categories[1], year!.values[11]]).toEqual([475_211, '9007199254740993', 2023]);
    expect(notes.at(-1)).toContain('"codebook.csv"');
  });
});

const batchOf = (...names: string[]): string =>
  ['v1', ...names.map((name) => JSON.stringify({ path: `s3a://b/t/${encodeURI(name)}`, action: 'add' }))].join('\n');

describe("the log of Spark's streaming", () => {
  const committed = ['k=a b/part-0.parquet', 'k=x%3D1/part-1.parquet'] as const;
  const table = {
    ...Object.fromEntries([...committed, 'k=a b/part-1.parquet', 'k=c/part-2.parquet'].map((name) => [name, part])),
    '_spark_metadata/8': batchOf('k=c/part-2.parquet'),
    '_spark_metadata/9.compact': batchOf(committed[0]),
    '_spark_metadata/10': batchOf(committed[1]),
    '_spark_metadata/.11.tmp': batchOf('k=a b/part-1.parquet'),
  };

  it.each(['north', 'north/visits'])('leaves out the uncommitted parts of %s', async (path) => {
    const { entries } = await readSiteTables(folderWith(inside(path, table)), 'north', {});
    expect(entries.map(({ name }) => `north/${name}`)).toEqual(committed.map((name) => `${path}/${name}`));
  });

  it.each(['', 'v2', 'v1\n{"path":'])('is refused with the batch %j', async (text) => {
    const folder = folderWith(inside('t', { ...table, '_spark_metadata/11': text }));
    await expect(read({ dataset: 'parquet:t/' }, folder)).rejects.toThrow('damaged Spark log');
  });
});

it('sets no file of a site aside because one row looks like a header', async () => {
  const table = (ward: string): string => `ward,state\na,ill\n${ward},well\na,well\nb,ill\n`;
  const folder = folderWith({ 'site/visits.csv': table('b'), 'site/test/visits.csv': table('class') });
  const { entries } = await readSiteTables(folder, 'site', { format: 'csv' });
  expect(entries.map(({ aside }) => aside)).toEqual([undefined, undefined]);
});
