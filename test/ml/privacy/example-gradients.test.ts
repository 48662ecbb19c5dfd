/** The sum of clipped per-example gradients, against a naive backpropagation of each row. */
import { expect, test } from 'vitest';
import { seedKey } from '../../../src/kernel/draws.ts';
import { registerModule } from '../../../src/kernel/user-code/modules.ts';
import { fittedTo } from '../../../src/ml/models/models.ts';
import { defineTrainable, fileModelOf } from '../../../src/ml/models/own-model.ts';
import { clipUnits, loadClippedSum } from '../../../src/ml/privacy/clipped-sum.ts';
import { withProbedKinds } from '../../../src/ml/privacy/probed-kinds.ts';

const [inputs, hidden, classes] = [3, 4, 2];
const range = (length) => [...Array(length).keys()];
const dot = (a, b) => a.reduce((sum, value, at) => sum + value * b[at], 0);
const weights = Float32Array.from(range(hidden * (inputs + 1) + classes * (hidden + 1)), (at) => Math.sin(3 * at + 1));
const makeData = (rows) => ({
  channels: 1,
  height: 1,
  width: inputs,
  classes,
  values: Float32Array.from(range(rows * inputs), (at) => 2 * Math.cos(7 * at)),
  labels: Uint8Array.from(range(rows), (row) => row % classes),
});

const mlp = { name: 'mlp', inputs, hidden, classes };
const layers = {
  name: 'layers',
  layers: ['dense 4', 'relu', 'dense 2'],
  loss: 'cross-entropy',
  ...fittedTo(makeData(1)),
};

/** The cross-entropy's gradient for one row, in the order of the tensors' names: each layer's bias before its weight. */
function computeGradient({ values, labels }, row) {
  const x = [...values.subarray(row * inputs, (row + 1) * inputs)];
  const second = weights.subarray(hidden * (inputs + 1));
  const active = range(hidden).map((unit) =>
    Math.max(0, dot(x, weights.subarray(hidden + unit * inputs)) + weights[unit]),
  );
  const odds = range(classes).map((label) =>
    Math.exp(dot(active, second.subarray(classes + label * hidden)) + second[label]),
  );
  const byScore = odds.map((odd, label) => odd / (odds[0] + odds[1]) - Number(label === labels[row]));
  const byUnit = range(hidden).map((unit) =>
    active[unit] > 0 ? dot(byScore, [second[classes + unit], second[classes + hidden + unit]]) : 0,
  );
  const outer = (a, b) => a.flatMap((one) => b.map((other) => one * other));
  return [...byUnit, ...outer(byUnit, x), ...byScore, ...outer(byScore, active)];
}

/** Each part is a row with its share of its person. */
function sumNaively(data, parts, clip) {
  const clipped = parts.map(([row, share]) => {
    const gradient = computeGradient(data, row);
    return gradient.map((value) => (share * value) / Math.max(clip, Math.hypot(...gradient)));
  });
  return range(weights.length).map((at) =>
    expect.closeTo(
      clipped.reduce((sum, one) => sum + one[at], 0),
      4,
    ),
  );
}

/** The sum of the last batch, in units of the clipping norm. */
function sumBatches(model, start, data, clipping, ...batches) {
  const loaded = loadClippedSum(model, start, data, {}, clipping);
  try {
    const sums = batches.map((persons) => [...loaded.sumOf(persons, seedKey(1, 0))]).at(-1);
    expect(sums.every(Number.isInteger)).toBe(true);
    return sums.map((sum) => sum / clipUnits);
  } finally {
    loaded.memory.free();
  }
}

const models = [
  ['mlp', mlp],
  ['layers', layers],
];

test.each(models)('the rows of a person share one clipping norm under %s, whatever batch came before', (_, model) => {
  const data = makeData(6);
  const parts = [
    [0, 1],
    [3, 1 / 3],
    [4, 1 / 3],
    [5, 1 / 3],
  ];
  for (const clip of [0.01, 1, 100]) {
    const sums = sumBatches(model, weights, data, { clip, rowsOfPersons: [1, 2, 0, 3] }, [0, 1, 3], [0, 2, 3]);
    expect(sums).toEqual(sumNaively(data, parts, clip));
  }
});

test('a batch of more rows than one chunk has each row once', () => {
  const data = makeData(130);
  const sums = sumBatches(mlp, weights, data, { clip: 1, rowsOfPersons: Array(130).fill(1) }, range(130));
  expect(sums).toEqual(
    sumNaively(
      data,
      range(130).map((row) => [row, 1]),
      1,
    ),
  );
});

test.each(models)('under %s a row that is not finite is refused, or else adds nothing', (_, model) => {
  const data = makeData(3);
  data.values[inputs] = Infinity;
  const sum = (skipsUnfit) =>
    sumBatches(model, weights, data, { clip: 1, rowsOfPersons: [1, 1, 1], skipsUnfit }, [0, 1, 2]);
  expect(sum(true)).toEqual(
    sumNaively(
      data,
      [
        [0, 1],
        [2, 1],
      ],
      1,
    ),
  );
  expect(() => sum(false)).toThrow(expect.objectContaining({ name: 'TaskRefused' }));
});

/** A model file with one trained weight. Each untrained tensor has its first values, and what a batch makes of each. */
function makeFileModel(name, untrained, gradientOf = () => 0) {
  const tensors = Object.entries(untrained).map(([key, [values]]) => [
    key,
    { shape: [values.length], values, trainable: false },
  ]);
  const definition = defineTrainable({
    firstWeights: () => ({ bias: { shape: [1], values: [0] }, ...Object.fromEntries(tensors) }),
    evaluate: (_, { size }) => ({ loss: 0, predictions: new Float32Array(classes * size) }),
    gradients(current, { size }) {
      const gradients = { bias: [gradientOf(current)] };
      for (const [key, [, change]] of Object.entries(untrained)) current[key].set(current[key].map(change));
      return { loss: 0, predictions: new Float32Array(classes * size), gradients };
    },
  });
  const { id } = registerModule(`${name}.ts`, '0', { default: definition });
  return fileModelOf({ name: 'file', module: id, ...fittedTo(makeData(1)) }, 1);
}

test("what one row does to an untrained tensor does not reach the next row's gradient", () => {
  const model = makeFileModel('remembering', { seen: [[1], (value) => value + 1] }, ({ seen }) => seen[0]);
  const sums = sumBatches(model, Float32Array.of(0, 1), makeData(3), { clip: 8, rowsOfPersons: [1, 1, 1] }, [0, 1, 2]);
  expect(sums).toEqual([3 / 8, 0]);
});

test('an untrained tensor gets its kind from the way in which batches change it', () => {
  const tensors = {
    frozen: [[1, 2], (value) => value, undefined],
    steps: [[0, 5], (value, at) => value + 1 - at, 'counter'],
    flag: [[0, 0], (_, at) => at, 'counter'],
    level: [[0, 0], (_, at) => 7 * at, 'statistic'],
    mean: [[0, 1], (value) => value + 0.3, 'statistic'],
    falling: [[1, 1], (value, at) => value - 0.3 * at, 'statistic'],
    spread: [[1, 1], (value, at) => value * 0.9 * at, 'variance'],
    running_var: [[0, 0], (value) => value + 0.3, 'variance'],
  };
  const probed = withProbedKinds(makeFileModel('probed', tensors), makeData(3), 1);
  const kinds = Object.fromEntries(probed.tensors.map(({ name, kind }) => [name, kind]));
  expect(kinds).toEqual(Object.fromEntries(Object.entries(tensors).map(([name, [, , kind]]) => [name, kind])));
});
