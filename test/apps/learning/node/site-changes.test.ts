/** A site's owner is told when a training goes on with rows that its files may no longer have. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { SiteChangeWatch, stampFiles } from '../../../../src/apps/learning/node/site-changes.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

function watched(site: string) {
  const folder = temporaryFolder();
  const write = (name: string, text: string): void => {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  };
  for (const name of ['rows.csv', 'scans/ill/1.png', 'notes.txt', 'node/model.safetensors']) write(name, 'first rows');
  const read = () => ({ stamps: stampFiles(join(folder, site), join(folder, 'node')), location: {} });
  const state = { reading: read() };
  const lines: string[] = [];
  const watch = new SiteChangeWatch(() => state.reading, { say: (level, line) => lines.push(`${level}: ${line}`) });
  const observe = (kind: string): string[] => {
    watch.wrote({ entry: 'observed', kind, data: {} });
    return lines.splice(0);
  };
  return { folder, write, observe, readAgain: () => (state.reading = read()) };
}

test.each(['.', 'rows.csv'])('a shortened table of the site %s gets one warning for each reading', (path) => {
  const { write, observe, readAgain } = watched(path);
  write('rows.csv', 'first');
  expect(observe('update-sent')).toEqual([expect.stringMatching(/^warn: .*rows.csv has changed.*Restart the node/u)]);
  expect(observe('model-received')).toEqual([]);
  readAgain();
  expect(observe('model-received')).toEqual([]);
  write('rows.csv', 'f');
  expect(observe('model-received')).toHaveLength(1);
});

test('so does a removed image', () => {
  const { folder, observe } = watched('.');
  rmSync(join(folder, 'scans/ill/1.png'));
  expect(observe('update-released')).toEqual([expect.stringContaining('1.png has changed or is gone')]);
});

test("new files, files that are no data and the node's own folder get none", () => {
  const { write, observe } = watched('.');
  for (const name of ['more.csv', 'notes.txt', 'node/model.safetensors']) write(name, 'other');
  expect(observe('model-received')).toEqual([]);
});
