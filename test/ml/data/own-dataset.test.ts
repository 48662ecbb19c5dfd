/** Which of a user's files are trained on, and how a later training recognises their rows. */
import { gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { folderRequestOf, packedFolderName } from '../../../src/ml/data/folder-names.ts';
import { ownDataset } from '../../../src/ml/data/own-dataset.ts';
import { packFolder } from '../../../src/ml/data/packed-folder.ts';
import { markRows, splitsMarkedRowsAnew } from '../../../src/ml/data/row-marks.ts';
import { repeat } from './table/small-tables.ts';

const tableOf = (rows: number) =>
  Buffer.from(`x,z,label\n${repeat(rows, (row) => `${row}.5,${row % 3},${'ab'[row % 2]}\n`).join('')}`);
const folderOf = (rowsByName: Record<string, number>) =>
  packFolder(Object.entries(rowsByName).map(([name, rows]) => ({ name, bytes: tableOf(rows) })));

function read(path: string, options, files: Record<string, Uint8Array>) {
  return ownDataset('csv', path, options).samples({ files: new Map(Object.entries(files)), gunzip: gunzipSync });
}

describe('a data set of own files', () => {
  it('holds out a file that is named for testing, unless each file is a client', () => {
    const files = { 'd.orrery-csv': folderOf({ 'test.csv': 4, 'train.csv': 6 }) };
    expect(read('d/', {}, files).firstTested).toBe(6);
    expect(read('d/', { given: 'files' }, files).firstTested).toBeUndefined();
  });

  it.each(['d/b', './d/b'])('never trains on the test data %s inside its folder', (path) => {
    const files = {
      'd.orrery-csv': folderOf({ 'a/1.csv': 6, 'b/1.csv': 4, 'bb/1.csv': 8 }),
      [`${path}.orrery-csv`]: folderOf({ '1.csv': 4 }),
    };
    const { firstTested, labels } = read('d/', { testData: `${path}/` }, files);
    expect([firstTested, labels.length]).toEqual([14, 18]);
  });

  it('takes the topmost folder that names no split for the client', () => {
    const files = { 'd.orrery-csv': folderOf({ 'train/a/1.csv': 2, 'train/a/2.csv': 2, 'train/b/1.csv': 2 }) };
    expect(new Set(read('d/', { given: 'files' }, files).clients)).toEqual(new Set(['d/train/a', 'd/train/b']));
  });

  it('is read again when an option or any file has changed', () => {
    const files = { 'a.csv': tableOf(6), 'b.csv': tableOf(4) };
    const options = { testData: 'b.csv' };
    expect(read('a.csv', options, files)).toBe(read('a.csv', options, files));
    expect(read('a.csv', { ...options, ignore: ['z'] }, files).shape.width).toBe(1);
    expect(read('a.csv', options, files).shape.width).toBe(2);
    expect(read('a.csv', options, { ...files, 'b.csv': tableOf(2) }).labels).toHaveLength(8);
  });

  it.each([
    ['a.b.orrery-csv', { path: 'a.b', format: 'csv' }],
    ['a.orrery-images-32x8', { path: 'a', format: 'images', size: { height: 32, width: 8 } }],
    ['a.orrery-images-1x2-sites', { path: 'a', format: 'images', size: { height: 1, width: 2 }, holds: 'sites' }],
  ])('asks for a packed folder by the name %s', (name, request) => {
    expect(packedFolderName(request)).toBe(name);
    expect(folderRequestOf(name)).toEqual(request);
    expect(folderRequestOf(`${name}.csv`)).toBeUndefined();
  });
});

describe("the marks of a model's rows", () => {
  const samplesOf = (rows: number, more = {}) => ({
    shape: { channels: 1, height: 1, width: 2 },
    labels: Uint8Array.from(repeat(rows, (row) => row % 2)),
    readRow: (row, into) => into.set([row + 1, 0.5]),
    ...more,
  });
  const widened = { shape: { channels: 1, height: 1, width: 3 }, readRow: (row, into) => into.set([0.5, 0, row + 1]) };

  it.each([
    ['the same rows and seed', false, samplesOf(6), 1],
    ['another seed', true, samplesOf(6), 2],
    ['appended rows', true, samplesOf(7), 1],
    ['appended rows with a new category', true, samplesOf(7, widened), 1],
    ['a split by persons', true, samplesOf(6, { persons: { ofRows: [0, 0, 1, 1, 2, 2] } }), 1],
    ['fewer rows', false, samplesOf(5), 2],
    ['other features', false, samplesOf(6, { readRow: (row, into) => into.set([row + 2, 0.5]) }), 2],
    ['other labels', false, samplesOf(6, { labels: Uint8Array.of(0, 1, 0, 1, 0, 0) }), 2],
    ['test data of their own', false, samplesOf(8, { firstTested: 6 }), 2],
  ])('say whether %s split them anew: %s', (_, isAnew, samples, seed) => {
    expect(splitsMarkedRowsAnew(samples, seed, markRows(samplesOf(6), 1))).toBe(isAnew);
  });

  it('count no row of separate test data', () => {
    expect(markRows(samplesOf(8, { firstTested: 6 }), 1).count).toBe(6);
  });
});
