/** NumPy and safetensors files, written here by their specifications, and the samples that they give. */
import { crc32, deflateRawSync, gunzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { arraysOf, npyArray } from '../../../../src/ml/data/arrays/array-files.ts';
import { arraySamples } from '../../../../src/ml/data/arrays/array-samples.ts';
import { numberTypes, storedNumbers } from '../../../../src/ml/data/arrays/stored-array.ts';
import { zipMembers } from '../../../../src/ml/data/arrays/zip-file.ts';
import { areHardlyClasses, bytesOfLabels, labelsOf, labelsOfBytes } from '../../../../src/ml/data/labels.ts';
import { repeat } from '../table/small-tables.ts';

function npy(descr: string, shape: number[], data, { order = 'False', version = 1 } = {}): Buffer {
  const header = `{'descr': '${descr}', 'fortran_order': ${order}, 'shape': (${shape.join(', ')},), }\n`;
  const length = version === 1 ? [header.length, 0] : [header.length, 0, 0, 0];
  const head = [Buffer.from('\x93NUMPY', 'latin1'), Buffer.of(version, 0, ...length), Buffer.from(header)];
  return Buffer.concat([...head, new Uint8Array(data.buffer)]);
}

const floats = (values: number[], shape = [values.length], form = {}) =>
  npy('<f4', shape, Float32Array.from(values), form);

function zip(members: Record<string, Buffer>, isDeflated = false): Buffer {
  let body = Buffer.alloc(0);
  let directory = Buffer.alloc(0);
  for (const [name, plain] of Object.entries(members)) {
    const data = isDeflated ? deflateRawSync(plain) : plain;
    const header = Buffer.alloc(30);
    header.writeUInt32LE(0x04034b50);
    header.writeUInt16LE(name.length, 26);
    header.writeUInt16LE(4, 28);
    const entry = Buffer.alloc(46);
    entry.writeUInt32LE(0x02014b50);
    entry.writeUInt16LE(isDeflated ? 8 : 0, 10);
    entry.writeUInt32LE(crc32(plain), 16);
    entry.writeUInt32LE(data.length, 20);
    entry.writeUInt32LE(plain.length, 24);
    entry.writeUInt16LE(name.length, 28);
    entry.writeUInt16LE(1, 30);
    entry.writeUInt16LE(2, 32);
    entry.writeUInt32LE(body.length, 42);
    body = Buffer.concat([body, header, Buffer.from(name), Buffer.alloc(4), data]);
    directory = Buffer.concat([directory, entry, Buffer.from(name), Buffer.alloc(3)]);
  }
  const end = Buffer.alloc(22);
  end.writeUInt32LE(0x06054b50);
  end.writeUInt16LE(Object.keys(members).length, 10);
  end.writeUInt32LE(body.length, 16);
  return Buffer.concat([body, directory, end]);
}

function npz(arrays: Record<string, Buffer>, name = 'a.npz', isTest = false) {
  const members = Object.entries(arrays).map(([key, bytes]) => [`${key}.npy`, bytes]);
  return { name, isTest, bytes: zip(Object.fromEntries(members)) };
}

function readFiles(files, options = {}) {
  const samples = arraySamples('a', 'numpy', files, options, { files: new Map(), gunzip: gunzipSync });
  const { channels, height, width } = samples.shape;
  const rows = repeat(samples.labels.length, (row) => {
    const into = new Float64Array(channels * height * width);
    samples.readRow(row, into);
    return into.join(' ');
  });
  return { ...samples, rows, labels: [...samples.labels] };
}

const read = (arrays, options = {}) => readFiles([npz(arrays)], options);

describe('a stored number', () => {
  const readNumber = (name: string, bytes: Uint8Array, littleEndian: boolean) =>
    storedNumbers(
      bytes,
      numberTypes.find((type) => type.name === name),
      { littleEndian },
    ).textAt(1);

  it.each([
    ['bool', '07', '1'],
    ['uint8', 'fe', '254'],
    ['int8', 'fe', '-2'],
    ['uint16', 'fffe', '65534'],
    ['int16', 'fffe', '-2'],
    ['uint32', 'fffffffe', '4294967294'],
    ['int32', 'fffffffe', '-2'],
    ['uint64', 'fffffffffffffffe', '18446744073709551614'],
    ['int64', 'fffffffffffffffe', '-2'],
    ['float8_e4m3fn', '7e', '448'],
    ['float8_e4m3fn', '81', `${-(2 ** -9)}`],
    ['float8_e4m3fn', '7f', 'NaN'],
    ['float8_e5m2', '7b', '57344'],
    ['float16', '7bff', '65504'],
    ['float16', '8001', `${-(2 ** -24)}`],
    ['float16', 'fc00', '-Infinity'],
    ['float16', '7e00', 'NaN'],
    ['bfloat16', 'bfc0', '-1.5'],
    ['float32', 'bfc00000', '-1.5'],
    ['float64', 'bff8000000000000', '-1.5'],
  ])('of the type %s with the bits %s is %s in both byte orders', (name, hex, text) => {
    const bytes = Buffer.from(hex, 'hex');
    const before = Buffer.alloc(bytes.length);
    expect(readNumber(name, Buffer.concat([before, bytes]), false)).toBe(text);
    expect(readNumber(name, Buffer.concat([before, bytes.toReversed()]), true)).toBe(text);
  });
});

describe('a file of arrays', () => {
  const open = (bytes: Uint8Array) => npyArray({ name: 'a.npy', bytes });

  it.each([1, 2, 3])('of version %i follows the byte order of its header', (version) => {
    const readFirst = (descr: string) => open(npy(descr, [1], Uint8Array.of(1, 2), { version })).numberAt(0);
    expect([readFirst('<u2'), readFirst('>u2')]).toEqual([513, 258]);
  });

  it('has texts without their padding', () => {
    expect(open(npy('<U2', [2], Uint32Array.of(97, 98, 233, 0))).textAt(1)).toBe('é');
    expect(open(npy('|S2', [2], Uint8Array.of(97, 0, 98, 99))).textAt(1)).toBe('bc');
  });

  it.each([
    ['cut short', floats([1], [2])],
    ['several arrays', floats([1, 2], [1])],
    ['version 4', floats([1], [1], { version: 4 })],
    ['pickled', npy('|O', [1], new Uint8Array(8))],
  ])('is refused with the words "%s"', (words, bytes) => {
    expect(() => open(bytes)).toThrow(words);
  });

  it('in the safetensors format has each tensor between its offsets', () => {
    function readTensor(offsets: number[]) {
      const header = JSON.stringify({ x: { dtype: 'I16', shape: [1, 2], data_offsets: offsets } });
      const bytes = Buffer.concat([Buffer.alloc(8), Buffer.from(header), Buffer.of(9, 9, 1, 0, 2, 1)]);
      bytes.writeUInt32LE(header.length);
      return arraysOf({ name: 'a', bytes }, 'safetensors', gunzipSync).get('x')();
    }
    expect(readTensor([2, 6]).strides).toEqual([2, 1]);
    expect(repeat(2, readTensor([2, 6]).numberAt)).toEqual([1, 258]);
    expect(() => readTensor([0, 6])).toThrow('damaged');
  });

  it.each([0, 65_534, 65_535, 65_536])('that is an archive gives back a member of %i bytes', (length) => {
    const plain = Buffer.alloc(length, 'abcdefg');
    for (const isDeflated of [false, true]) {
      const bytes = zip({ first: Buffer.of(1), second: plain }, isDeflated);
      expect(plain.equals(zipMembers({ name: 'a', bytes }, gunzipSync).get('second')())).toBe(true);
    }
  });

  it.each([30, 35])('that is an archive is refused if byte %i, of a name or of the content, has changed', (at) => {
    const bytes = zip({ x: Buffer.of(1, 2) });
    bytes[at] ^= 1;
    expect(() => zipMembers({ name: 'a', bytes }, gunzipSync).get('x')()).toThrow('damaged');
  });
});

describe('the samples of arrays', () => {
  const x = floats([1, 2, 3, 4, 5, 6], [2, 3]);
  const y = floats([1, 0]);

  it('are the rows, in C order and in Fortran order', () => {
    expect(read({ x, y })).toMatchObject({ rows: ['1 2 3', '4 5 6'], labels: [1, 0], kind: 'columns' });
    expect(read({ x: floats([1, 4, 2, 5, 3, 6], [2, 3], { order: 'True' }), y }).rows).toEqual(['1 2 3', '4 5 6']);
  });

  it('have their channels first, wherever the file has them', () => {
    const images = (...sides: number[]) => npy('|u1', [2, ...sides], Uint8Array.from(repeat(20, Number)));
    const last = read({ x: images(5, 1, 2), y });
    expect(last).toMatchObject({ kind: 'pixels', shape: { channels: 2, height: 5, width: 1 } });
    expect(last.rows[0]).toBe('0 2 4 6 8 1 3 5 7 9');
    expect(read({ x: images(2, 1, 5), y }).rows[1]).toBe('10 11 12 13 14 15 16 17 18 19');
    expect(() => read({ x: images(2, 5, 1), y })).toThrow('training.channels');
    expect(read({ x: images(2, 5, 1), y }, { channels: 'last' }).shape).toEqual({ channels: 1, height: 2, width: 5 });
  });

  it('lack the columns of the label and the client, also among the test data', () => {
    const table = floats([7, 1, 10, 20, 8, 0, 30, 40], [2, 4]);
    const samples = read({ x_train: table, x_test: table }, { label: '2', partitionBy: '1', ignore: ['4'] });
    expect(samples).toMatchObject({ rows: ['10', '30', '10', '30'], labels: [1, 0, 1, 0], clients: ['7', '8'] });
    expect(() => read({ x }, { label: '4' })).toThrow('there is no column "4"');
  });

  it('put the test data of all files last, with their own labels', () => {
    const both = { x_test: floats([7, 8, 9], [1, 3]), y_test: floats([0]), x_train: x, y_train: y };
    expect(readFiles([npz(both), npz({ x, y }, 'b.npz')])).toMatchObject({
      rows: ['1 2 3', '4 5 6', '1 2 3', '4 5 6', '7 8 9'],
      labels: [1, 0, 1, 0, 0],
      firstTested: 4,
      clients: ['a.npz', 'a.npz', 'b.npz', 'b.npz'],
    });
    expect(read(both).clients).toBeUndefined();
    const apart = readFiles([npz(both), npz({ x, y }, 'b.npz', true)], { testData: 'b.npz' });
    expect(apart).toMatchObject({ labels: [1, 0, 1, 0], firstTested: 2 });
  });

  it('never give the test data the labels of the training data', () => {
    expect(() => read({ x, x_test: x, y })).toThrow('no labels of their own');
    expect(read({ x, x_test: x, y, z: floats([0, 1]) }, { testLabel: 'z' }).labels).toEqual([1, 0, 0, 1]);
  });

  it('refuse arrays that do not fit each other', () => {
    expect(() => read({ x, y: floats([0, 1, 0]) })).toThrow('for each of the 2 samples');
    expect(() => readFiles([npz({ x, y }), npz({ x: y, y }, 'b.npz')])).toThrow('does not fit');
  });

  it('leave out a row that is not finite only if asked to', () => {
    const arrays = { x: floats([1, 2, 3, Infinity, 5, 6, 7, 8], [4, 2]), y: floats([0, 1, Number.NaN, 1]) };
    expect(() => read(arrays)).toThrow('sample 1 holds NaN or an infinity');
    const samples = read(arrays, { missing: 'skip' });
    expect(samples.rows).toEqual(['1 2', '7 8']);
    expect(samples.findOrigin(1)).toEqual({ file: 'a.npz', index: 3 });
  });

  it.each([
    [[2, 0], 3, [2, 0]],
    [[1, -1], 2, [1, 0]],
    [[255, 9], 256, [255, 9]],
    [[256, 9], 2, [1, 0]],
  ])('with the labels %j have %i classes', (written, classes, labels) => {
    expect(read({ x, y: floats(written) })).toMatchObject({ classes, labels });
  });

  it('take one-hot rows for classes, and refuse other labels that are no classes', () => {
    expect(read({ x, y: floats([0, 1, 0, 1, 0, 0], [2, 3]) })).toMatchObject({ classes: 3, labels: [1, 0] });
    expect(() => read({ x, y: floats([0, 1, 1, 1, 0, 0], [2, 3]) })).toThrow('not one-hot');
    expect(() => read({ x, y: floats([0, 0.5]) })).toThrow('not a class');
    expect(() => read({ x, y: floats([1, 1]) })).toThrow('it has 1');
    expect(read({ x, y: floats([1, 1]) }, { mayLackClasses: true }).labels).toEqual([1, 1]);
  });

  it('have a target for each column of numbers', () => {
    const into = new Float64Array(2);
    read({ x, y: floats([0.5, 1.5, 2.5, 3.5], [2, 2]) }, { predict: 'numbers' }).readTargets(1, into);
    expect([...into]).toEqual([2.5, 3.5]);
  });
});

describe('labels', () => {
  it.each([
    [256, [255, 1]],
    [257, [0, 1, 1, 0]],
  ])('of %i classes are stored as the bytes %j', (classes, bytes) => {
    expect([...bytesOfLabels(classes, labelsOf(classes, [classes - 1, 1], Number))]).toEqual(bytes);
    expect([...labelsOfBytes(classes, Uint8Array.from(bytes))]).toEqual([classes - 1, 1]);
  });

  it('are hardly classes if there are over 256, with fewer than two samples each', () => {
    const verdicts = [areHardlyClasses(257, 513), areHardlyClasses(257, 514), areHardlyClasses(256, 256)];
    expect(verdicts).toEqual([true, false, false]);
  });
});
