/** The files of the built-in data sets, and the files that a user's options name. */
import { expect, test } from 'vitest';
import { parseIdx, splitAsPublished, splitEveryFifth } from '../../../src/ml/data/mnist.ts';
import { isArrayFile, isTableFormat, ownName, sourcesOf } from '../../../src/ml/data/own-options.ts';
import { parseXy } from '../../../src/ml/data/xy-file.ts';

function makeIdx(head, body) {
  const bytes = Buffer.alloc(1 + 4 * head.length + body.length).subarray(1);
  head.forEach((number, at) => bytes.writeUInt32BE(number, 4 * at));
  bytes.set(body, 4 * head.length);
  return { name: 'file', bytes };
}
const makeImages = (sides, pixels = Array(sides[0] * sides[1] * sides[2]).fill(0)) =>
  makeIdx([0x803, ...sides], pixels);
const makeLabels = (...labels) => makeIdx([0x801, labels.length], labels);

test('IDX files give their sides, pixels and labels', () => {
  const { pixels, labels, ...shape } = parseIdx(makeImages([2, 1, 3], [1, 2, 3, 4, 5, 6]), makeLabels(9, 0));
  expect(shape).toEqual({ channels: 1, height: 1, width: 3, classes: 10, mean: 0, deviation: 1 });
  expect([...pixels, ...labels]).toEqual([1, 2, 3, 4, 5, 6, 9, 0]);
  expect(parseIdx(makeImages([1, 4_096, 1]), makeLabels(0)).height).toBe(4_096);
  expect(parseIdx(makeImages([1, 1, 4_096]), makeLabels(0)).width).toBe(4_096);
});

test.each([
  ['fewer than an IDX header', makeIdx([0x803, 1, 1], [0, 0, 0]), makeLabels(0)],
  ['magic number', makeIdx([0x801, 1, 1, 1], [0]), makeLabels(0)],
  ['0 × 1 pixels', makeImages([1, 0, 1]), makeLabels(0)],
  ['1 × 0 pixels', makeImages([1, 1, 0]), makeLabels(0)],
  ['4097 × 1 pixels', makeImages([1, 4_097, 1]), makeLabels(0)],
  ['1 × 4097 pixels', makeImages([1, 1, 4_097]), makeLabels(0)],
  ['no images', makeImages([0, 1, 1]), makeLabels()],
  ['cut short', makeImages([1, 1, 2], [0]), makeLabels(0)],
  ['trailing bytes', makeImages([1, 1, 1], [0, 0]), makeLabels(0)],
  ['9 bytes expected', makeImages([1, 1, 1]), makeIdx([0x801, 1], [0, 0])],
  ['2 labels for 1', makeImages([1, 1, 1]), makeLabels(0, 0)],
  ['1 labels for 2', makeImages([2, 1, 1]), makeLabels(0)],
  ['label 0 is 10', makeImages([1, 1, 1]), makeLabels(10)],
])('damaged IDX files are refused with "%s"', (reason, images, labels) => {
  expect(() => parseIdx(images, labels)).toThrow(reason);
});

test('both parts of a split are normalised by the training images alone', () => {
  const whole = parseIdx(makeImages([5, 1, 1], [0, 255, 0, 255, 255]), makeLabels(0, 1, 2, 3, 4));
  const { train, test: tested } = splitEveryFifth(whole);
  expect([[...train.labels], [...tested.labels]]).toEqual([[0, 1, 2, 3], [4]]);
  const statistics = { mean: 0.5, deviation: 0.5 };
  expect([train, tested]).toMatchObject([statistics, statistics]);
  expect(splitAsPublished(train, whole, 'test')).toMatchObject({ train, test: { ...whole, ...statistics } });
  expect(() => splitAsPublished(train, { ...whole, height: 2 }, 'test')).toThrow('2 × 1');
  expect(() => splitAsPublished(train, { ...whole, width: 2 }, 'test')).toThrow('1 × 2');
});

function readXy(features, rows, numbers, width = 2) {
  const head = BigUint64Array.of(BigInt(features), BigInt(rows));
  const bytes = new Uint8Array([...new Uint8Array(head.buffer), ...new Uint8Array(Float32Array.from(numbers).buffer)]);
  return parseXy({ name: 'file', bytes }, { shape: { channels: 1, height: 1, width }, classes: 3 });
}

test('an .xy file has the features row by row, and then the labels', () => {
  const table = readXy(2, 3, [1, 2, 3, 4, 5, 6, 2, 0, 1]);
  const row = new Float32Array(2);
  table.readRow(1, row);
  expect([...row, ...table.labels]).toEqual([3, 4, 2, 0, 1]);
  expect([...readXy(1, 1, [7, 2], 1).labels]).toEqual([2]);
});

test.each([
  ['0 features;', 0, 1, [0]],
  ['0 rows', 2, 0, []],
  ['cut short', 2, 1, [1, 2]],
  ['trailing bytes', 2, 1, [1, 2, 0, 0]],
  ['this data set has 2', 1, 1, [1, 0]],
  ['this data set has 2', 3, 1, [1, 1, 1, 0]],
  ['number 0 is Infinity', 2, 1, [Infinity, 2, 0]],
  ['row 0 is 3', 2, 1, [1, 2, 3]],
  ['row 0 is -1', 2, 1, [1, 2, -1]],
  ['row 0 is 0.5', 2, 1, [1, 2, 0.5]],
])('a damaged .xy file is refused with "%s"', (reason, features, rows, numbers) => {
  expect(() => readXy(features, rows, numbers)).toThrow(reason);
});

test.each([
  ['csv', 'a.csv', {}, false, false],
  ['csv', 'a/', {}, true, true],
  ['csv', 'a', {}, false, false],
  ['csv', 'a', { given: 'files' }, true, true],
  ['csv', 'a.TSV.gz', { given: 'files' }, false, false],
  ['images', 'a', {}, true, true],
  ['parquet', 'a.parquet', {}, false, true],
])('the source %s:%s with %j is a folder: %s, and is packed: %s', (format, path, options, isFolder, isPacked) => {
  const sources = sourcesOf(format, path, options);
  expect(sources).toMatchObject([{ path: path.replace('/', ''), isFolder, isTest: false }]);
  expect(sources[0].file !== sources[0].path).toBe(isPacked);
});

test.each(['b', 'csv:b'])('the test data %s come second, and are not divided by files', (testData) => {
  expect(sourcesOf('csv', 'a', { given: 'files', testData })[1]).toEqual({
    path: 'b',
    file: 'b',
    isFolder: false,
    isTest: true,
  });
});

test('only images are packed by their size, and a name tells its format', () => {
  const dependsOnSize = (format) =>
    sourcesOf(format, 'a/', {})[0].file !== sourcesOf(format, 'a/', { imageSize: { height: 2, width: 3 } })[0].file;
  expect(['images', 'csv'].map(dependsOnSize)).toEqual([true, false]);
  expect(['jsonl:a:b', 'csvs:a'].map(ownName)).toEqual([{ format: 'jsonl', path: 'a:b' }, undefined]);
  expect(['a.NPY', 'a.npz', 'a.npy.x', undefined].filter(isArrayFile)).toEqual(['a.NPY']);
  expect(['csv', 'numpy', 'parquet', 'images', 'jsonl'].filter(isTableFormat)).toEqual(['csv', 'parquet', 'jsonl']);
});
