import { expect, it } from 'vitest';
import { fixture, folderWith, range, read, valuesOf } from './own-data.ts';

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
  ];
  expect(valuesOf(train)).toEqual(range(10).flatMap(rowOf).map(Math.fround));
  expect(notes).toContain('left out: "scan", "visits", "home"');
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
