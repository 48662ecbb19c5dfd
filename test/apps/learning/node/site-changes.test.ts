/** A running site notices when its rows may no longer be those that it may use. */
import { mkdirSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { SiteChangeWatch, stampFiles } from '../../../../src/apps/learning/node/site-changes.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

function watched(site: string, isReadByTrainer = false) {
  const folder = temporaryFolder();
  const write = (name: string, text: string): void => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  };
  for (const name of ['rows.csv', 'scans/ill/1.png', 'notes.txt', 'node/model.safetensors']) write(name, 'first rows');
  vi.useFakeTimers({ now: new Date('2030-01-31T23:10:00Z'), toFake: ['Date', 'performance'] });
  const read = () => ({
    stamps: stampFiles(join(folder, site), join(folder, 'node'), isReadByTrainer),
    readAtMs: Date.now(),
    location: { isReadByTrainer },
  });
  const state = { reading: read() };
  const reports: string[] = [];
  const watch = new SiteChangeWatch(
    () => state.reading,
    (file) => reports.push(file === undefined ? 'time' : basename(file)),
  );
  const train = (): string[] => {
    watch.wrote({ entry: 'observed', kind: 'update-sent', data: {} });
    return reports.splice(0);
  };
  return { folder, write, train, readAgain: () => (state.reading = read()) };
}

afterEach(() => vi.useRealTimers());

test.each(['.', 'rows.csv'])('a shortened table of the site %s is reported once for each reading', (path) => {
  const { write, train, readAgain } = watched(path);
  write('rows.csv', 'first');
  expect([train(), train()]).toEqual([['rows.csv'], []]);
  readAgain();
  expect(train()).toEqual([]);
  write('rows.csv', 'f');
  expect(train()).toEqual(['rows.csv']);
});

test('so is a removed image, and the next day', () => {
  const { folder, train, readAgain } = watched('.');
  rmSync(join(folder, 'scans/ill/1.png'));
  expect(train()).toEqual(['1.png']);
  readAgain();
  vi.setSystemTime(new Date('2030-02-01T00:00:00Z'));
  expect(train()).toEqual(['time']);
});

test('where a trainer reads the data, only other contents are reported, also on the next day', () => {
  const { folder, write, train } = watched('.', true);
  const table = join(folder, 'rows.csv');
  utimesSync(table, 1, 1);
  expect(train()).toEqual([]);
  vi.setSystemTime(new Date('2030-02-01T00:00:00Z'));
  rmSync(table);
  write('rows.csv', 'first rows');
  expect(train()).toEqual([]);
  write('rows.csv', 'other rows');
  utimesSync(table, 2, 2);
  expect(train()).toEqual(['rows.csv']);
});

test('a touched file is reported if it is too large to compare', () => {
  const { folder, train, readAgain } = watched('.', true);
  truncateSync(join(folder, 'rows.csv'), 256 * 2 ** 20 + 1);
  readAgain();
  utimesSync(join(folder, 'rows.csv'), 1, 1);
  expect(train()).toEqual(['rows.csv']);
});

test("new files, files that are no data and the node's own folder are not", () => {
  const { write, train } = watched('.');
  for (const name of ['more.csv', 'notes.txt', 'node/model.safetensors']) write(name, 'other');
  expect(train()).toEqual([]);
});
