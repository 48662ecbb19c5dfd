import { expect, test } from 'vitest';
import { encodeDataset, selectSamples, type NumberDataset } from '../../../../src/ml/data/dataset.ts';
import { drawDigits } from '../../../../src/ml/data/digits.ts';
import {
  readPersonalRows,
  rowFormOf,
  type RowForm,
} from '../../../../src/protocols/learning/private-training/personal-rows.ts';
import { loadTrainAndTest } from '../../../../src/protocols/learning/training/data.ts';
import { publicTable } from '../../../support/learning/private-project.ts';

type Words = Parameters<typeof rowFormOf>[0];

const gunzip = (bytes: Uint8Array): Uint8Array => bytes;
const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text);
const header = 'age,pulse,height,site,label\n';
const own = `${header}31,70,1.7,west,low\n62,81,1.85,north,high\n`;
const files = new Map([
  ['public.csv', bytesOf(publicTable)],
  ['test.csv', bytesOf(own)],
]);
const wordsOf = (more: object = {}): Words =>
  ({ dataset: 'csv:public.csv', testData: 'test.csv', seed: 1, ...more }) as Words;
const form = rowFormOf(wordsOf(), { files, gunzip });
const read = (text: string, by: RowForm = form) =>
  readPersonalRows({ name: 'rows.csv', bytes: bytesOf(text) }, by, 'subject', gunzip);

// The scenario scales its test data by its training data, as a person's rows must be.
test.each([
  {},
  { features: 'raw' },
  { ignore: ['pulse'] },
  { label: ['age', 'height'], predict: 'numbers' },
  { label: 'site' },
])('with %j, rows are encoded as the same rows of the test data', (more) => {
  const { persons, notes } = read(own, rowFormOf(wordsOf(more), { files, gunzip }));
  expect([encodeDataset(persons.get('')!), notes]).toEqual([
    encodeDataset(loadTrainAndTest(wordsOf(more), { files, gunzip }).test),
    [],
  ]);
});

test.each([
  `\uFEFF${own.replaceAll('\n', '\r\n')}`,
  own.replace('west,low', 'West,LOW'),
  own.replaceAll(',', ';').replaceAll('.', ','),
  'Export of March\n\nLabel,site,Height,pulse,age\nlow, west ,1.7,70,31\n,,,,\nhigh,"north",1.85,81,62,\n',
])('%j gives the same rows', (text) => {
  expect(read(text).persons).toEqual(read(own).persons);
});

test('subjects are texts as they are written, and what is left out is named', () => {
  const text = `subject,note,${header}007,a,31,70,1.7,west,low\n7,b,31,70,1.7,west,low\n007,c,31,,1.7,west,low\nNA,d,31,70,1.7,west,low`;
  const { persons, notes } = read(text, { ...form, missing: 'skip' });
  expect([...persons.keys()]).toEqual(['007', '7', 'NA']);
  expect(notes).toEqual([
    expect.stringContaining('1, the first in line 4'),
    expect.stringContaining('not stored: "note"'),
  ]);
});

test.each([
  [`${header}31,70,1.7,east,low`, 'rows.csv:2: column "site" holds "east", which is not one of'],
  [`${header}31,70,1.7,west,mild`, 'column "label" holds "mild"'],
  [`${header}31,fast,1.7,west,low`, 'column "pulse" holds "fast", which is not a number'],
  [`${header}31,NA,1.7,west,low`, 'column "pulse" has no value'],
  [`${own}31,70,1,7,west,low`, 'rows.csv:4: the table has 5 columns, and this line 6'],
  ['age,height,site,label\n31,1.7,west,low', 'there is no column "pulse"'],
  [`subject,${header},31,70,1.7,west,low`, 'name the person'],
  [header, 'there is no row'],
])('%j is refused', (text, words) => {
  expect(() => read(text)).toThrow(words);
});

test('a column that is learned from cannot name the persons', () => {
  expect(() => readPersonalRows({ name: 'rows.csv', bytes: bytesOf(own) }, form, 'site', gunzip)).toThrow(
    'cannot name the persons',
  );
});

const numbered = (count: number, ...rows: readonly string[]): string =>
  [['label', ...Array.from({ length: count }, (_, at) => `x${at}`)].join(), ...rows].join('\n');

test('a built-in set of images takes its pixels, and nothing else', () => {
  const sample = selectSamples(drawDigits(1, 10, 10).train, [3]);
  const classNames = ['0123456789'.split('')];
  const digits: RowForm = {
    ...form,
    empty: selectSamples(sample, []),
    scales: undefined,
    features: undefined,
    classNames,
  };
  expect(read(numbered(784, [sample.labels[0], ...sample.pixels].join()), digits).persons.get('')).toEqual(sample);
  expect(() => read(numbered(784, [1, ...sample.pixels.subarray(1), 0.5].join()), digits)).toThrow(
    'whole numbers from 0 to 255',
  );
  expect(() => read(numbered(2, '1,0,0'), digits)).toThrow(
    'it has 2 columns beside the label, and the model takes 784 values',
  );
});

test('a built-in table scales numbers by its own statistics, and takes a class by number or name', () => {
  const values = Array.from({ length: 10 }, (_, row) => Array.from({ length: 30 }, (_value, at) => row * (at + 1)));
  const numbers = Float32Array.from([...values.flat(), ...values.map((_, row) => row % 2)]);
  const bytes = new Uint8Array(
    Buffer.concat([new Uint8Array(BigUint64Array.of(30n, 10n).buffer), new Uint8Array(numbers.buffer)]),
  );
  const [words, input] = [
    { dataset: 'breast-cancer', seed: 1 } as Words,
    { files: new Map([['breast_cancer.xy', bytes]]), gunzip },
  ];
  const text = numbered(30, ...values.map((row, at) => [at % 2 ? 'benign' : 0, ...row].join()));
  const rows = read(text, rowFormOf(words, input)).persons.get('')!;
  const { train } = loadTrainAndTest(words, input);
  expect(selectSamples(rows as NumberDataset, [1])).toEqual(selectSamples(train, [[...train.labels].indexOf(1)]));
});

test("one person's cell does not change the numbers of another", () => {
  const rowsOfBea = (height: string) =>
    read(`subject,${header}ann,31,70,${height},west,low\nbea,62,81,1.850,north,high\n`).persons.get('bea');
  expect(rowsOfBea('"1,7"')).toEqual(rowsOfBea('1.7'));
});
