/** The common encoding of several products, and the merge of a round. */
import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import type { TaskContext } from '../../../../src/kernel/node/tasks.ts';
import type { BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import type { NumberDataset } from '../../../../src/ml/data/dataset.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { writeSafetensors } from '../../../../src/ml/models/safetensors.ts';
import { readPersonalRows } from '../../../../src/protocols/learning/private-training/personal-rows.ts';
import { readingOf, type ProductShape } from '../../../../src/protocols/market/home/shape.ts';
import {
  chooseEncodingTask,
  convertRows,
  isConvertible,
  readEncoding,
} from '../../../../src/protocols/market/joint-leases/encodings.ts';
import { lineageMark, mergeParts } from '../../../../src/protocols/market/joint-leases/merge.ts';

const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const encodingOf = (shape: ProductShape) => readingOf(shape).encoding;
const [young, old] = [
  { mean: 47, deviation: 4 },
  { mean: 53, deviation: 4 },
];
const pooled = { mean: 50, deviation: 5 };
const clinic = { label: 'y', classes: ['well', 'ill'], columns: { age: young, ward: ['a', 'b'] } };
const other = { label: 'y', classes: ['dead', 'ill'], columns: { ward: ['c', 'a'], age: old } };

function choose(declared: readonly ProductShape[], trainedOn?: ProductShape) {
  const files: Uint8Array[] = [];
  const write = (bytes: Uint8Array): BlobRef => ({ blob: String(files.push(bytes) - 1), bytes: bytes.length });
  const read = ({ blob }: BlobRef): Uint8Array => files[Number(blob)]!;
  const textOf = (shape: ProductShape): string => JSON.stringify(encodingOf(shape));

  const shapes = declared.map((shape, at) => ({
    product: 'abc'[at]!,
    rows: 10,
    encoding: write(bytesOf(textOf(shape))),
  }));
  const start = trainedOn ? write(writeSafetensors([], { 'orrery.encoding': textOf(trainedOn) })) : null;
  const chosen = chooseEncodingTask.perform({ shapes, start }, { read, write } as TaskContext);
  return chosen && { products: chosen.products.join(''), encoding: readEncoding(read(chosen.encoding))! };
}

test.each<[string, ProductShape, ProductShape, ProductShape]>([
  [
    'tables',
    clinic,
    other,
    { label: 'y', classes: ['well', 'ill', 'dead'], columns: { age: pooled, ward: ['a', 'b', 'c'] } },
  ],
  [
    'arrays',
    { classes: 2, shape: [2, 2], scaling: young },
    { classes: 2, shape: [2, 2], scaling: old },
    { classes: 2, shape: [2, 2], scaling: pooled },
  ],
  [
    'targets',
    { shape: [1], targets: { x: young, y: old } },
    { shape: [1], targets: { y: 'number', x: old } },
    { shape: [1], targets: { x: pooled, y: old } },
  ],
])('the common encoding of %s has all names, and the scaling of all rows', (_, a, b, common) => {
  expect(choose([a, b])).toEqual({ products: 'ab', encoding: encodingOf(common) });
  for (const own of [a, b]) expect(isConvertible(encodingOf(own), encodingOf(common))).toBe(true);
});

test.each<Partial<ProductShape>>([
  { columns: { age: young } },
  { columns: { ...clinic.columns, pulse: 'number' } },
  { columns: { age: young, ward: 'number' } },
  { label: 'smoker' },
  { classes: ['yes', 'no'] },
])('a product with %j is left out, although it is named first', (changes) => {
  expect(choose([{ ...clinic, ...changes }, clinic, other])!.products).toBe('bc');
});

test('first weights keep their encoding', () => {
  const earlier = { ...clinic, classes: ['ill', 'well'] };
  expect(choose([other, clinic], earlier)).toEqual({ products: 'b', encoding: encodingOf(earlier) });
  expect(choose([other], earlier)).toBeNull();
});

test('rows keep their meaning, and a crafted scaling provokes no failure', () => {
  const { encoding: own, form } = readingOf(other);
  const file = { name: 'rows', bytes: bytesOf('subject,ward,age,y\nada,c,60,dead\n') };
  const rows = readPersonalRows(file, form, 'subject', () => expect.unreachable()).persons.get('ada')!;
  const common = choose([clinic, other])!.encoding;
  const { values, labels } = convertRows(rows, own, common) as NumberDataset;
  expect([[...values], [...labels]]).toEqual([[2, 0, 0, 1], [2]]);

  const crafted = { ...common, features: { means: [0, 0, 0, 0], deviations: [1e-40, 1, 1, 1] } };
  expect(convertRows(rows, own, crafted)).toMatchObject({ classes: 3, width: 4, values: new Float32Array(4) });
});

const tensorsOf = (values: number[]) => [{ name: 'w', shape: [values.length], values: Float32Array.from(values) }];
const before = { file: writeSafetensors(tensorsOf([0, 0])), sha256: hash('sha256', 'before') };

function partOf(values: number[], lineage: object = {}, marks: object = {}) {
  const stated = JSON.stringify({ rows: 1, from: before.sha256, previous: null, ...lineage });
  return { file: writeSafetensors(tensorsOf(values), { [lineageMark]: stated, ...marks }), previous: null };
}

test.each([
  ['other tensors', partOf([1])],
  ['other marks', partOf([1, 1], {}, { orrery: '99' })],
  ['weights that are not finite', partOf([1, NaN])],
  ['another start', partOf([1, 1], { from: 'f'.repeat(64) })],
  ['another past', partOf([1, 1], { previous: 'f'.repeat(64) })],
  ['no rows', partOf([1, 1], { rows: 0 })],
  ['a damaged file', { file: bytesOf('damaged'), previous: null }],
])('a merge weighs by rows, and leaves out a part with %s', (_, unfit) => {
  for (const common of [before, null]) {
    const { file, rows } = mergeParts([unfit, partOf([4, 8]), partOf([0, -4], { rows: 3 })], common);
    expect(rows).toEqual([0, 1, 3]);
    expect([...readSafetensors(file!).tensors[0]!.values]).toEqual([1, -1]);
  }
  expect(mergeParts([unfit], before).file).toBeNull();
});
