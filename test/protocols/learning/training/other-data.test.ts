/** A training that starts from a model gives it the new data in the form that it has learned. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { fitTo, parseEncoding, type Encoding } from '../../../../src/ml/data/encoding.ts';
import { recoded } from '../../../../src/ml/data/recoding.ts';
import { carryWeights } from '../../../../src/ml/models/carried-weights.ts';
import { parametersOfFile } from '../../../../src/ml/models/model-file.ts';
import { parameterCount, tensorsOf, type Model } from '../../../../src/ml/models/models.ts';
import { readSafetensors } from '../../../../src/ml/models/safetensors-reader.ts';
import { writeSafetensors, type NamedTensor } from '../../../../src/ml/models/safetensors.ts';
import { loadTrainAndTest, notesOnData } from '../../../../src/protocols/learning/training/data.ts';
import { TrainerProject } from '../../../support/learning/trainer-project.ts';

const words = {
  dataset: 'csv:a.csv',
  testData: 'a.csv',
  label: 'tree',
  partition: 'iid',
  alpha: 1,
  gamma: 1,
  seed: 1,
  model: 'softmax',
  start: 'earlier',
} as const;
type Row = Record<string, string | number>;
const rows: Row[] = Array.from({ length: 18 }, (_, at) => ({
  age: at * at,
  site: ['east', 'north', 'west'][at % 3]!,
  girth: 1e9 + (at % 5),
  wet: at % 2 ? 'yes' : 'no',
  tree: ['ash', 'birch', 'cedar'][Math.floor(at / 6)]!,
}));

function load(table: readonly Row[], marks?: Record<string, string>, more: object = {}) {
  const text = [Object.keys(table[0]!), ...table.map((row) => Object.values(row))].join('\n');
  const files = new Map<string, Uint8Array>([['a.csv', Buffer.from(text)]]);
  if (marks !== undefined) files.set('earlier', writeSafetensors([], marks));
  const input = { files, gunzip: (bytes: Uint8Array) => bytes };
  const { train, encoding } = loadTrainAndTest({ ...words, ...more }, input);
  const part = (values: Iterable<number>, row: number, width: number) =>
    [...values].slice(row * width, (row + 1) * width);
  return {
    samples: Array.from(train.labels, (label, row) => [
      label,
      ...part('values' in train ? train.values : [], row, train.width),
      ...part(train.targets ?? [], row, 2),
    ]),
    marks: { 'orrery.encoding': JSON.stringify(encoding) },
    notes: notesOnData({ ...words, ...more }, input)
      .filter((note) => /^The (?:earlier model|file earlier under training.start) /u.test(note))
      .join(),
  };
}

const first = load(rows);
const reversed = (row: Row): Row => Object.fromEntries(Object.entries(row).toReversed());
const closeTo = (samples: number[][]) => samples.map((sample) => sample.map((value) => expect.closeTo(value, 4)));

test('the same data give the same bits and no note', () => {
  expect(load(rows, first.marks)).toEqual(first);
});

test('reordered columns give the same samples', () => {
  expect(load(rows.map(reversed), first.marks)).toMatchObject({
    samples: first.samples,
    notes: expect.stringContaining('matched by name'),
  });
});

const withRain = (row: Row): Row => ({ rain: Number(row['age']) % 7, ...row });
const withHeight = ({ age, ...row }: Row): Row => ({ ...row, height: Number(age) % 11 });
const withAlder = (row: Row): Row => (row['tree'] === 'cedar' ? { ...row, tree: 'alder' } : row);
const withCoast = (row: Row): Row => (row['site'] === 'west' ? { ...row, site: 'coast' } : row);
const inMonths = (row: Row): Row => ({ ...row, age: 12 * Number(row['age']) });

describe.each([
  ['softmax', { name: 'softmax' }],
  ['mlp', { name: 'mlp', hidden: 3 }],
] as const)('the weights of a %s follow their names', (_, kind) => {
  const modelOf = ({ shape, outputs }: Encoding): Model => ({ ...kind, inputs: shape[2], classes: outputs.length });
  const earlier = parseEncoding(first.marks['orrery.encoding'])!;
  const tensors = tensorsOf(modelOf(earlier)).map(({ name, shape, offset, length }) => ({
    name,
    shape,
    values: Float32Array.from({ length }, (_zero, at) => Math.sin(1 + offset + at)),
  }));

  function computeLogits(weights: readonly NamedTensor[], inputs: readonly number[]): number[] {
    const valuesOf = (name: string): Float32Array => weights.find((tensor) => tensor.name === name)!.values;
    const dense = (layer: string, from: readonly number[]): number[] =>
      Array.from(valuesOf(`${layer}.bias`), (bias, unit) =>
        from.reduce((sum, value, at) => sum + value * valuesOf(`${layer}.weight`)[unit * from.length + at]!, bias),
      );
    const hidden = dense('layer1', inputs);
    return kind.name === 'softmax'
      ? hidden
      : dense(
          'layer2',
          hidden.map((value) => Math.max(0, value)),
        );
  }

  /** The earlier model's logit of each class, from the cells of a row. A column that the row lacks is at its mean. */
  function earlierLogits({ age, site, girth, wet }: Row): Record<string, number> {
    const raw = [age, ...['east', 'north', 'west'].map((name) => site === name), girth, wet && wet === 'yes'];
    const { means, deviations } = earlier.features!;
    const inputs = raw.map((value, at) => (value === undefined ? 0 : (Number(value) - means[at]!) / deviations[at]!));
    const logits = computeLogits(tensors, inputs);
    return Object.fromEntries(earlier.outputs.map((name, at) => [name, logits[at]!]));
  }

  test.each<[string, (row: Row, at: number) => Row]>([
    ['reordered columns', reversed],
    ['a further column', withRain],
    ['a column in place of another', withHeight],
    ['a column less', ({ wet: _wet, ...row }) => row],
    ['a class in place of another', withAlder],
    ['a further class', (row, at) => (at < 2 ? { ...row, tree: 'oak' } : row)],
    ['a category in place of another', withCoast],
    ['a third category', (row, at) => (at < 2 ? { ...row, wet: 'damp' } : row)],
    ['another unit', inMonths],
  ])('with %s, known classes keep their logits and new ones have 0', (_what, edit) => {
    const table = rows.map(edit);
    const { samples, marks } = load(table, first.marks);
    const later = parseEncoding(marks['orrery.encoding'])!;
    const file = carryWeights(modelOf(later), writeSafetensors(tensors, {}), { from: earlier, to: later });
    expect(parametersOfFile(modelOf(later), file)).toHaveLength(parameterCount(modelOf(later)));

    const wanted = (edit === inMonths ? rows : table).map(earlierLogits);
    expect(samples.map(([, ...inputs]) => computeLogits(readSafetensors(file).tensors, inputs))).toEqual(
      closeTo(wanted.map((logits) => later.outputs.map((name) => logits[name] ?? 0))),
    );
    expect(samples.map(([label]) => later.outputs[label!])).toEqual(table.map(({ tree }) => tree));
  });
});

test.each([
  ['your own model', { model: './net.ts' }],
  ['your own model', { trainer: 'python train.py' }],
  ['is scored only', { statistics: 'auc' }],
])('new names are refused where the reason is: %s', (reason, more) => {
  for (const edit of [withHeight, withAlder, withCoast, inMonths]) {
    expect(() => load(rows.map(edit), first.marks, more)).toThrow(reason);
  }
  expect(load(rows.map(withRain).map(reversed), first.marks, more).samples).toEqual(first.samples);
});

test('a training that starts with height in place of pulse predicts as if the pulse were average', async () => {
  const project = new TrainerProject({ trainer: undefined, model: 'softmax', rounds: 2 });
  const at = (name: string): string => join(project.folder, name);
  const writeTable = (name: string, second: string, valueAt: (row: number) => number): void => {
    const lines = Array.from({ length: 60 }, (_, row) => [row % 5, valueAt(row), row % 4 < 2 ? 'a' : 'b'].join());
    project.write(name, [`age,${second},label`, ...lines].join('\n'));
  };
  const train = (out: string, ...sets: string[]) =>
    project.orrery('run', at('small.yaml'), '--no-report', '--out', at(out), ...sets.flatMap((set) => ['--set', set]));
  const predict = async (run: string, table: string): Promise<number[]> => {
    const { stdout } = await project.orrery('data', 'predict', at(`${run}/model.safetensors`), at(table));
    return stdout
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => Number(line.split(',')[2]));
  };

  writeTable('table.csv', 'pulse', (row) => 60 + 10 * (row % 4));
  await train('first', 'training.testData=table.csv');
  writeTable('average.csv', 'pulse', () => 75);
  writeTable('table.csv', 'height', (row) => 160 + 10 * (row % 4));
  await train('second', 'training.start=first/model.safetensors', 'training.rate=1e-12');

  const wanted = await predict('first', 'average.csv');
  expect(wanted).toHaveLength(60);
  expect([await predict('second', 'table.csv')]).toEqual(closeTo([wanted]));
});

test('a training under way takes no new name', () => {
  const [earlier, later] = [first, load(rows.map(withHeight))].map(({ marks }) =>
    parseEncoding(marks['orrery.encoding'])!,
  );
  expect(fitTo(later!, earlier!)).toContain(`the model's columns "age"`);
});

test.each([
  ['tree', 'ash'],
  ['site', 'east'],
  ['site', 'north'],
  ['age', 289],
])('without %s %s, rows keep their values', (key, value) => {
  const isKept = (_: unknown, at: number): boolean => rows[at]![key] !== value;
  const later = load(rows.filter(isKept).map(reversed), first.marks);
  expect(later).toMatchObject({ samples: closeTo(first.samples.filter(isKept)), marks: first.marks });
});

test("a peer's model is matched too", () => {
  const { outputs, columns, features } = parseEncoding(first.marks['orrery.encoding'])!;
  const data = JSON.stringify({ classes: outputs, features: columns, ...features });
  expect(load(rows.map(reversed), { data }).samples).toEqual(first.samples);
});

test('numbers to predict keep their order and scale', () => {
  const earlier = load(rows, undefined, { predict: 'numbers', label: ['age', 'girth'] });
  const later = load(rows.slice(3), earlier.marks, { predict: 'numbers', label: ['girth', 'age'] });
  expect(later.samples).toEqual(closeTo(earlier.samples.slice(3)));
});

test('images keep the classes and the scale of the model', () => {
  const model: Encoding = {
    kind: 'pixels',
    shape: [1, 1, 1],
    columns: null,
    label: null,
    predicts: 'classes',
    outputs: ['cat', 'dog', 'eel'],
    features: { means: [51], deviations: [102] },
    targets: null,
  };
  const own = { ...model, outputs: ['dog', 'eel'], features: { means: [0], deviations: [255] } };
  const [labels, pixels] = [Uint8Array.of(1, 0), Uint8Array.of(7, 8)];
  expect(fitTo(own, model)).toMatchObject({ encoding: model });
  expect(
    recoded({ channels: 1, height: 1, width: 1, classes: 2, labels, pixels, mean: 0, deviation: 1 }, own, model),
  ).toMatchObject({ classes: 3, labels: Uint8Array.of(2, 1), pixels, mean: 0.2, deviation: 0.4 });
  expect(parseEncoding(JSON.stringify({ ...model, features: { means: [], deviations: [] } }))).toBeUndefined();
});

test('what cannot be matched is named', () => {
  expect(() => load(rows, first.marks, { features: 'raw' })).toThrow(
    'were standardised, and those of the data are raw',
  );
  expect(() => load(rows, first.marks, { categories: ['girth'] })).toThrow('takes numbers in column "girth"');
  const unrelated = rows.map(({ age, tree }) => ({ height: age!, tree: tree! }));
  expect(() => load(unrelated, first.marks)).toThrow(`the model's columns "age"`);
  expect(load(rows, { 'orrery.dataset': 'mnist' }).notes).toContain('was trained on mnist');
  for (const marks of [{}, { 'orrery.encoding': '{' }]) {
    expect(load(rows, marks).notes).toContain('matched by position');
  }
});
