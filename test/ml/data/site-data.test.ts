/** A site's files become the numbers that the scenario's shape says, whatever else the site has or lacks. */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { unpackFolder, type FolderEntry } from '../../../src/ml/data/packed-folder.ts';
import type { SiteParts } from '../../../src/ml/data/sites/site-data.ts';
import { addSums, isReachable, meanOf, samplesUnitFor, sumUpdates } from '../../../src/ml/merging/merge.ts';
import { writeSafetensors } from '../../../src/ml/models/safetensors.ts';
import type { SiteDataShape } from '../../../src/protocols/learning/training/site-shape.ts';
import { file, readEntries } from './site-files.ts';

/** These sites have too few rows for the default policy. */
function read(sites: SiteDataShape, entries: readonly FolderEntry[], label?: string): SiteParts {
  const policy = { personsMin: 1, groupMin: 1, heldOut: sites.heldOut ?? 0 };
  return readEntries(sites, entries, {
    policy,
    options: { label },
  });
}

const table: SiteDataShape = {
  columns: { age: { mean: 50, deviation: 10 }, sex: ['m', 'f'], stage: [3, 1, 2] },
  classes: ['well', 'ill'],
};

test.each([
  'age,sex,stage,y\n65.5,f,1,ill\n40,f,3,ill',
  'Y;name;Stage;SEX;age\r\nill;Ann;1,0;f;65,5\r\nill;;03;f;40\r\n',
])('a table of one class and one sex is encoded as declared: %j', (text) => {
  expect(read(table, [file(text)]).train).toMatchObject({
    classes: 2,
    labels: Uint8Array.of(1, 1),
    values: Float32Array.of(1.55, 1, 0, 1, 0, -1, 1, 1, 0, 0),
  });
});

test.each([
  ['age,secret,y\n1,2,ill', 'its table lacks the columns "sex", "stage"'],
  ['age,sex,stage,secret\n1,f,1,ill', 'its table lacks the column "y"'],
  [`age,sex,stage,y${'\n1,secret,1,ill'.repeat(5)}`, 'too few of its rows fit the scenario for its policy'],
  [`age,sex,stage,y${'\nsecret,f,1,ill'.repeat(5)}`, 'too few of its rows fit the scenario for its policy'],
  [`age,sex,stage,y${'\n1,f,1,secret'.repeat(5)}`, 'too few of its rows fit the scenario for its policy'],
  ['age,sex,stage,y\n1,f,1,ill\n1,secret', 'its data cannot be read in the format csv'],
])('%j is refused without a word of the file', (text, message) => {
  expect(() => read(table, [file(text)])).toThrow(expect.objectContaining({ message }));
});

test('the label is no feature, even in another letter case', () => {
  expect(() => read({ columns: { Y: [0, 1] }, classes: 2 }, [file('x,y\n1,0\n2,1')])).toThrow(
    'only one column for "y", "Y"',
  );
});

test('a small site may have one sample of each of many classes', () => {
  const values = Float32Array.from({ length: 300 }, (_, row) => 3 * row);
  const bytes = writeSafetensors([
    { name: 'x', shape: [300, 1], values },
    { name: 'y', shape: [300], values },
  ]);
  const { train } = read({ format: 'safetensors', shape: [1], classes: 1_000 }, [{ name: 'a.safetensors', bytes }]);
  expect(train).toMatchObject({ classes: 1_000, labels: Uint16Array.from(values), values });
});

test('truth values match in any letter case', () => {
  const { train } = read({ columns: { x: [false, true] }, classes: 2 }, [file('x,y\nTrue,0\nFALSE,1')]);
  expect(train).toMatchObject({ values: Float32Array.of(1, 0) });
});

test('rows are held out once, unless the site has a test file', () => {
  const shape: SiteDataShape = { columns: { x: 'number' }, targets: { y: { mean: 0, deviation: 2 } }, heldOut: 0.25 };
  const rows = file('x,y\n1,2\n2,4\n3,6\n4,8');
  const drawn = read(shape, [rows]);
  expect(drawn.test.targets).toHaveLength(1);
  expect(new Set([...drawn.train.targets!, ...drawn.test.targets!])).toEqual(new Set([1, 2, 3, 4]));
  expect(read(shape, [file('y,x\n10,7', 'a_test.csv'), rows])).toMatchObject({
    train: { targets: Float32Array.of(1, 2, 3, 4) },
    test: { targets: Float32Array.of(5), values: Float32Array.of(7) },
  });
});

function npy(name: string, shape: string, values: readonly number[]): FolderEntry {
  const head = `{'descr': '|u1', 'fortran_order': False, 'shape': (${shape}), }`.padEnd(117);
  const start = Buffer.from(`\u0093NUMPY\u0001\0v\0${head}\n`, 'latin1');
  return { name, bytes: Buffer.concat([start, Buffer.from(values)]) };
}

test('arrays are checked against shape, classes and vocabulary', () => {
  const files = [npy('x.npy', '2, 2', [1, 3, 5, 7]), npy('y.npy', '2,', [2, 2])];
  const train = (more: SiteDataShape): unknown =>
    read({ format: 'numpy', shape: [2], classes: 300, ...more }, files, 'y.npy').train;
  expect(train({ scaling: { mean: 1, deviation: 2 } })).toMatchObject({
    labels: Uint16Array.of(2, 2),
    values: Float32Array.of(0, 1, 2, 3),
  });
  expect(train({ vocabulary: 8 })).toMatchObject({ vocabulary: 8, values: Float32Array.of(1, 3, 5, 7) });
  const fiveRows = [npy('x.npy', '5, 2', Array<number>(10).fill(3)), npy('y.npy', '5,', Array<number>(5).fill(2))];
  expect(() => read({ format: 'numpy', shape: [2], classes: 3, vocabulary: 3 }, fiveRows, 'y.npy')).toThrow(
    'too few of its rows fit',
  );
  expect(() => train({ shape: [3] })).toThrow('do not have the shape 1 × 1 × 3');
  expect(() => train({ classes: 2 })).toThrow('too few of its rows fit');
});

test('images of any depth take the declared classes, channels and scaling', () => {
  const shape: SiteDataShape = { format: 'images', shape: [3, 1, 1], classes: ['dog', 'cat'] };
  const grey = { name: 'cat/1.png', bytes: Uint8Array.of(51), size: { height: 1, width: 1 } };
  const pixels = Uint8Array.of(51, 51, 51);
  expect(read(shape, [grey]).train).toMatchObject({ labels: Uint8Array.of(1), pixels, mean: 0, deviation: 1 });
  const deep = { ...grey, bytes: Uint8Array.of(51, 51), bits: 16 } as const;
  expect(read(shape, [deep]).train).toMatchObject({ values: Float32Array.of(0.2, 0.2, 0.2) });
  const scaling = [1, 2, 5].map((deviation) => ({ mean: 1, deviation }));
  expect(read({ ...shape, scaling }, [grey]).train).toMatchObject({ values: Float32Array.of(50, 25, 10) });
});

test('any counts give their weighted mean within the stated error, in every grouping', async () => {
  const unit = samplesUnitFor(64 * 10_000_000);
  const coordinate = fc.float({ min: -64, max: 64, minExcluded: true, maxExcluded: true, noNaN: true });
  const sites = fc.array(fc.tuple(fc.integer({ min: 1, max: 10_000_000 }), coordinate), { minLength: 1 });
  await fc.assert(
    fc.property(sites, (pairs) => {
      const updates = pairs.map(([samples, value]) => ({ worker: '', samples, delta: Float32Array.of(value) }));
      const sum = sumUpdates(updates, 1, unit);
      expect(updates.map((update) => sumUpdates([update], 1, unit)).reduceRight(addSums)).toEqual(sum);
      expect(isReachable(sum)).toBe(true);
      const exact = pairs.reduce((total, [samples, value]) => total + samples * value, 0) / sum.samples;
      expect(Math.abs(meanOf(sum)[0]! - exact)).toBeLessThan((4e-6 * pairs.length) / sum.samples + 1e-13);
    }),
  );
});

test('the sites that a run of commit 99024b2d stored are read whole, the one from Parquet too', () => {
  const bytes = readFileSync(new URL('../../compatibility/stored/sites.orrery-csv-sites', import.meta.url));
  const shape: SiteDataShape = { columns: { age: 'number', smoker: [false, true] }, classes: 2 };
  const rowsOf = (site: FolderEntry): number => read(shape, unpackFolder(site)).train.labels.length;
  expect(unpackFolder({ name: 'sites', bytes }).map(rowsOf)).toEqual([30, 200, 90]);
});
