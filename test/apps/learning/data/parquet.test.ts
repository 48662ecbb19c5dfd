import { expect, it } from 'vitest';
import { readSiteTables } from '../../../../src/apps/learning/data/site-tables.ts';
import { parseCsv } from '../../../../src/ml/data/csv-file.ts';
import type { Encoding } from '../../../../src/ml/data/encoding.ts';
import { assignFileRoles } from '../../../../src/ml/data/sites/file-roles.ts';
import { readSiteTable, type SiteColumn, type WantedColumn } from '../../../../src/ml/data/sites/site-table.ts';
import { modelColumnsOf, type ModelColumn } from '../../../../src/ml/data/table/earlier-model.ts';
import { packColumn, packTable, textOfCell } from '../../../../src/ml/data/table/typed-table.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { gunzipData } from '../../../../src/platform/gunzip.ts';
import { fixture, fixtures, folderWith, range, read, valuesOf } from './own-data.ts';

const whole = (path: string) =>
  read({ dataset: `parquet:parquet/${path}`, testData: `parquet/${path}`, features: 'raw' });

it.each(['none', 'snappy', 'gzip', 'brotli', 'zstd', 'lz4'])('reads row groups in the codec %s', async (codec) => {
  const { train } = await whole(`codecs/${codec}.parquet`);
  expect(valuesOf(train)).toEqual(range(12).flatMap((row) => [Math.fround(row / 3), 0 - row]));
  expect([...train.labels]).toEqual(range(12).map((row) => row % 3));
});

it('reads each kind of column, or says that it is left out', async () => {
  const { train, notes } = await whole('kinds.parquet');
  const rowOf = (at: number) => [
    at * 1e-9,
    at / 4,
    2 ** 63 + at * 2 ** 50,
    (at - 5) / 4,
    at % 2,
    at % 2,
    at,
    at + 0.5,
    2 * at,
    at,
  ];
  expect(valuesOf(train)).toEqual(range(10).flatMap(rowOf).map(Math.fround));
  expect(notes).toContain('left out: "scan", "visits"');
  expect(notes).toContain('"day" is left out');
  expect(notes).toContain('4 of 24 rows');
});

it('deals the files of a folder to clients', async () => {
  const { train, test } = await read({ dataset: 'parquet:parquet/codecs', partition: 'files' });
  expect([train.labels.length + test.labels.length, new Set(train.owners).size]).toEqual([72, 6]);
});

it.each([
  ['cut short', fixture('parquet/kinds.parquet').subarray(0, -20)],
  ['without its beginning', fixture('parquet/kinds.parquet').subarray(300)],
  ['empty', ''],
  ['text', 'a,label\n1,2\n'],
])('refuses a file that is %s', async (_, content) => {
  const reading = read({ dataset: 'parquet:a.parquet' }, folderWith({ 'a.parquet': content }));
  await expect(reading).rejects.toThrow('a.parquet, which cannot be read as Parquet');
});

const ofPandas: Record<string, (number | string | null)[]> = JSON.parse(fixture('parquet/frame.json').toString());

/** The cells of one column, as a site reads them. */
async function cellsAtSite(path: string, wanted: WantedColumn): Promise<(number | string | null)[]> {
  const { entries } = await readSiteTables(`${fixtures}/parquet`, path, {});
  const [{ categories, values }] = readSiteTable(assignFileRoles(entries).files, [wanted], {}, gunzipData).columns as [
    SiteColumn,
  ];
  return Array.from(values, (value) => (Number.isNaN(value) ? null : (categories[value] ?? value)));
}

it.each(['count', 'smokes', 'dose', 'fee', 'stay', 'seen'])('reads the numbers of %s as pandas does', async (name) => {
  expect(await cellsAtSite('frame.parquet', { name, as: 'number' })).toEqual(ofPandas[name]);
});

it.each(['patient', 'visit', 'region', 'stage'])('reads the names in %s as pandas does', async (name) => {
  expect(await cellsAtSite('frame.parquet', { name, as: 'category' })).toEqual(ofPandas[name]);
});

it.each(['s', 'ms', 'us', 'ns'])('gives durations and times in seconds, from the unit %s', async (unit) => {
  for (const name of ['stay', 'seen']) {
    expect(await cellsAtSite(`units/${unit}.parquet`, { name, as: 'number' })).toEqual(ofPandas[name]);
  }
});

it('names a time as ISO 8601 does', () => {
  const times = range(3_000).map((at) => (at - 1_000) * 2_345_678.125);
  const texts = times.map((seconds) => textOfCell(seconds, { name: 'day', type: 'time' }));
  expect(texts).toEqual(times.map((seconds) => new Date(1_000 * seconds).toJSON()));
});

const frame = { dataset: 'parquet:parquet/frame.parquet' } as const;
const kindsOf = ({ columns }: Encoding): string[] => columns!.map(({ column, texts }) => [column, ...texts].join(' '));

it('takes the kinds of features from the schema, and no index as one', async () => {
  const { encoding, notes } = await read(frame);
  expect(kindsOf(encoding!)).toEqual([
    'icd 007 250 250.0',
    'region EU NA',
    'stage 1 10 2',
    'count',
    'smokes false true',
    'dose',
    'fee',
    'stay',
    'vector[0]',
    'vector[1]',
  ]);
  expect(notes).toContain('"visit" is left out: it is the index');
  expect(notes).toContain('4 of 12 rows are left out');
});

it('knows dictionaries and durations after hundreds of columns, and under a name of hundreds of bytes', async () => {
  const { encoding, train } = await whole('wide.parquet');
  const longName = 'wait'.repeat(70);
  expect(kindsOf(encoding!).slice(256)).toEqual(['stage 1 10 2', 'stay', longName]);
  expect(encoding!.durations!.map(({ column }) => column)).toEqual(['stay', longName]);
  expect(valuesOf(train).slice(-2)).toEqual([16.5, 22]);
});

it('takes an empty label as a gap, and points out one that looks like a gap', () => {
  const columnOf = (name: string, texts: string[]) =>
    packColumn({ name, type: 'category', texts, values: Float64Array.from(range(24), (row) => row % texts.length) });
  const bytes = packTable(24, [columnOf('ward', ['a', 'b', 'c']), columnOf('label', ['EU', 'NA', '', ' '])]);
  const { outputs, notes } = parseCsv({ name: 'a.parquet', bytes }, {}, gunzipData);
  expect(outputs).toEqual(['EU', 'NA']);
  expect(notes.join()).toMatch(/12 of 24 rows are left out.*look like gaps are classes: "NA"/u);
});

it('takes an index as the clients or the label by its name', async () => {
  const byPatient = await read({ ...frame, partition: 'column', partitionBy: 'patient', missing: 'fill' });
  // One of the six patients is held out.
  expect(new Set(byPatient.train.owners).size).toBe(5);

  const path = 'parquet/range.parquet';
  const { test } = await read({
    dataset: `parquet:${path}`,
    testData: path,
    label: 'number',
    predict: 'numbers',
    targets: 'raw',
  });
  expect([...test.targets!]).toEqual(range(12).filter((row) => row !== 5));
});

it('continues a model that learned an index, took codes as amounts, and counted nanoseconds', async () => {
  const numbers = ['visit', 'icd', 'stay'].map((column) => ({ column, kind: 'number', texts: [] }) as const);
  const earlier: Encoding = {
    kind: 'columns',
    shape: [1, 1, 9],
    columns: [...numbers, { column: 'patient', kind: 'texts', texts: ['0', '1', '2', '3', '4', '5'] }],
    label: 'label',
    predicts: 'classes',
    outputs: ['ill', 'well'],
    features: { means: [2 ** 53, ...range(8).map(() => 0)], deviations: [2, 1, 1e14, ...range(6).map(() => 1)] },
    targets: null,
  };
  const model = writeSafetensors([], { 'orrery.encoding': JSON.stringify(earlier) });
  const folder = folderWith({ 'a.parquet': fixture('parquet/frame.parquet'), 'model.safetensors': model });
  const ignore = ['count', 'smokes', 'dose', 'region', 'stage', 'fee', 'vector[0]', 'vector[1]'];
  const words = { dataset: 'parquet:a.parquet', testData: 'a.parquet', ignore };

  const { encoding, test } = await read({ ...words, person: 'off', start: 'model.safetensors' }, folder);
  expect(encoding).toEqual({ ...earlier, durations: [{ column: 'stay', ticksPerSecond: 1e9 }] });
  expect(valuesOf(test).slice(18, 27)).toEqual(
    [1, 7, 0.864_02, 0, 1, 0, 0, 0, 0].map((value) => expect.closeTo(value, 4)),
  );
});

it('records the unit of a duration, and keeps it when the training is continued', async () => {
  const tableOf = (seconds: number, ticksPerSecond: number): Uint8Array =>
    packTable(6, [
      packColumn({ name: 'stay', type: 'duration', ticksPerSecond, values: new Float64Array(6).fill(seconds) }),
      packColumn({ name: 'label', type: 'number', values: Float64Array.from(range(6), (row) => row % 2) }),
    ]);
  const continued = (model: Partial<ModelColumn>) => {
    const modelColumns = [['stay', { texts: [], magnitude: 86_400, ...model }] as const];
    const table = parseCsv({ name: 'a.parquet', bytes: tableOf(600, 1e3) }, { modelColumns }, gunzipData);
    const row = new Float64Array(1);
    table.readRow(0, row);
    return [row[0], table.durations![0]!.ticksPerSecond, table.notes.join()];
  };
  const { encoding } = await read(frame);
  expect(encoding!.durations).toEqual([{ column: 'stay', ticksPerSecond: 1 }]);
  expect(continued({ ticksPerSecond: modelColumnsOf(encoding, false).get('stay')!.ticksPerSecond })).toEqual([
    600,
    1,
    '',
  ]);
  expect(continued({})).toEqual([600_000, 1e3, expect.stringContaining('does not record its own')]);
  expect((await whole('codecs/none.parquet')).encoding).not.toHaveProperty('durations');
});

/** The file of 20,000 nulls, with other bytes in place of some. */
function patched(from: string, to: string, part: 'page' | 'footer'): Buffer {
  const hex = fixture('parquet/nulls.parquet').toString('hex');
  const footerAt = hex.length - 2 * (8 + fixture('parquet/nulls.parquet').readUInt32LE(hex.length / 2 - 8));
  const [page, footer] = [hex.slice(0, footerAt), hex.slice(footerAt)];
  return Buffer.from(part === 'page' ? page.replace(from, to) + footer : page + footer.replaceAll(from, to), 'hex');
}

it.each([
  ['it has 11,000,000 rows', fixture('parquet/many-rows.parquet')],
  ['it has 270,000,000 values', fixture('parquet/many-items.parquet')],
  ['states 1000000 values for a column whose pages hold 20000', patched('c0b802', '80897a', 'footer')],
  ['list more than 2000000 items', patched('191c191c26001c', '19fc8087a70e1c', 'footer')],
  ['a page of more than 128 MiB', patched('15061508', '150615feffffff07', 'page')],
  ['a run is longer than its page', patched('0000c0b80200', '0000feff7f00', 'page')],
])('refuses a file because %s', async (why, content) => {
  await expect(read({ dataset: 'parquet:a.parquet' }, folderWith({ 'a.parquet': content }))).rejects.toThrow(why);
});

it('refuses part files that are too long together', async () => {
  const parts = range(11).map((at) => [`t/part-${at}.parquet`, patched('c0b802', '80897a', 'footer')] as const);
  const reading = read({ dataset: 'parquet:t/' }, folderWith(Object.fromEntries(parts)));
  await expect(reading).rejects.toThrow('with the other parts of its table it has 11,000,000 rows');
});

const periods: Record<string, string[]> = JSON.parse(fixture('parquet/periods.json').toString());

it.each(Object.keys(periods))('names periods of the frequency %s as pandas does', async (name) => {
  expect((await cellsAtSite('periods.parquet', { name, as: 'category' })).slice(0, 2)).toEqual(periods[name]);
});

it('leaves periods out as dates, and gives their ordinals to earlier models and scenarios', async () => {
  const { entries } = await readSiteTables(`${fixtures}/parquet`, 'periods.parquet', {});
  const notesFor = (...modelColumns: [string, ModelColumn][]): string =>
    parseCsv(entries[0]!, { modelColumns }, gunzipData).notes.join();
  expect(notesFor()).toMatch(/"Y" is left out: it holds dates/u);
  for (const texts of [[], ['-2', '54']]) {
    expect(notesFor(['Y', { texts, magnitude: 0 }])).not.toMatch(/"Y" is left out/u);
  }
  expect(await cellsAtSite('periods.parquet', { name: 'M', as: 'number' })).toContain(649);
  expect(await cellsAtSite('periods.parquet', { name: 'M', as: 'category', known: new Set(['649']) })).toContain('649');
});
