/** Generated contracts, against the finite differences of a network in floats. */
import { expect, test } from 'vitest';
import { seedKey } from '../../../../src/kernel/draws.ts';
import type { NumberDataset } from '../../../../src/ml/data/dataset.ts';
import { drawBetween, streamOf } from '../../../../src/ml/streams.ts';
import { layerJob, type LayerJob, type LayerSettings } from '../../../../src/protocols/market/posting/layer-job.ts';
import { accuracyOn, weightsIn } from '../../../../src/protocols/market/posting/layer-model.ts';
import { builtInForm } from '../../../../src/protocols/market/posting/tasks.ts';
import { triedStepGas } from '../../../../src/protocols/market/posting/trial.ts';
import { decodeTensors, encodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { makeJob } from '../../../../src/protocols/market/work-proof/kinds.ts';
import { stateAfter, takeStep } from '../../../../src/protocols/market/work-proof/training.ts';
import { randomInt } from '../../../support/random.ts';

/** The class says whether the first two features differ in their signs. The targets are their sum and difference. */
function tableOf(rows: number, width: number, predicts = 'classes'): NumberDataset {
  const stream = streamOf(seedKey(rows, width));
  const values = Float32Array.from({ length: rows * width }, () => drawBetween(stream, -2, 2));
  const pairs = Array.from({ length: rows }, (_, row) => [values[row * width]!, values[row * width + 1]!] as const);
  const table = { channels: 1, height: 1, width, classes: 2, values };
  if (predicts === 'classes') return { ...table, labels: Uint8Array.from(pairs, ([a, b]) => Number(a * b < 0)) };
  return {
    ...table,
    labels: new Uint8Array(rows),
    targets: new Float32Array(pairs.flatMap(([a, b]) => [a + b, a - b])),
  };
}

const networkOf = ({ layers }: LayerJob, { width }: NumberDataset) => ({ layers, inputs: width, outputs: 2 });
const stepOf = (job: LayerJob, state: Uint8Array, step = 0) =>
  takeStep({ code: job.code, state, batch: job.batches[0]!, step, stepGas: 1e9 });
const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

const curves: Record<string, (value: number) => number> = {
  relu: (value) => Math.max(0, value),
  'leakyrelu 0.2': (value) => (value > 0 ? value : 0.2 * value),
  tanh: Math.tanh,
  sigmoid: (value) => 1 / (1 + Math.exp(-value)),
  flatten: (value) => value,
};

function lossOf(layers: readonly string[], weights: Record<string, number[]>, table: NumberDataset): number {
  const losses = Array.from(table.labels, (label, row) => {
    const scores = layers.reduce(
      (inputs, layer, at) => {
        const matrix = weights[`${at}.weight`];
        if (matrix === undefined) return inputs.map(curves[layer]!);
        const dot = (unit: number): number =>
          sum(inputs.map((value, place) => value * matrix[unit * inputs.length + place]!));
        return Array.from(
          { length: matrix.length / inputs.length },
          (_, unit) => dot(unit) + (weights[`${at}.bias`]?.[unit] ?? 0),
        );
      },
      [...table.values.subarray(row * table.width, (row + 1) * table.width)],
    );
    if (table.targets === undefined) return Math.log(sum(scores.map(Math.exp))) - scores[label]!;
    return sum(scores.map((score, place) => (score - table.targets![2 * row + place]!) ** 2)) / 2;
  });
  return sum(losses) / losses.length;
}

const stacks = [
  'dense 2',
  'flatten, dense 5, relu, dense 4 bias=false, leakyrelu 0.2, dense 2',
  'dense 4, tanh, dense 3, dense 4, sigmoid, dense 2',
];

test.each(
  stacks.flatMap((stack) => [
    [stack, 'classes'],
    [stack, 'numbers'],
  ]),
)('a step of %s on %s is one of SGD with a clipped norm and a falling rate', (stack, predicts) => {
  const table = tableOf(7, 3, predicts);
  const job = layerJob(table, { layers: stack.split(', '), rate: 0.4, steps: 4 });
  const floats = (state: Uint8Array) =>
    Object.fromEntries(weightsIn(state, networkOf(job, table))!.map(({ name, values }) => [name, [...values]]));
  const before = floats(job.state);
  const loss = lossOf(job.layers, before, table);
  const gradient = Object.entries(before).flatMap(([name, values]) =>
    values.map(
      (value, at) => (lossOf(job.layers, { ...before, [name]: values.with(at, value + 1e-7) }, table) - loss) / 1e-7,
    ),
  );
  const wanted = gradient.map((slope) => (-0.3 * slope) / Math.max(1, Math.hypot(...gradient)));
  const after = Object.values(floats(stepOf(job, job.state, 1).state)).flat();
  const misses = Object.values(before)
    .flat()
    .map((value, at) => after[at]! - value - wanted[at]!);
  expect(Math.hypot(...misses) / Math.hypot(...wanted)).toBeLessThan(0.03);
});

test.each(['classes', 'numbers'])('a job learns %s with its default rate', (predicts) => {
  const table = tableOf(200, 2, predicts);
  const job = layerJob(table, { layers: [16], steps: 200 });
  const state = stateAfter({ ...job, stepGas: triedStepGas(job, 1, undefined) }, job.state, { first: 0, steps: 200 });
  const accuracyOf = (one: Uint8Array) => accuracyOn(tableOf(100, 2, predicts), one, networkOf(job, table));
  expect(accuracyOf(job.state)).toBeLessThan(0.7);
  expect(accuracyOf(state)).toBeGreaterThan(0.9);
  expect(accuracyOf(job.batches[0]!)).toBeNull();
});

test("the state of a scenario's mlp is a model in floats too", () => {
  const data = tableOf(200, 2);
  const { work, state: first } = makeJob('mlp', { seed: 1, data, hidden: 16, batch: 20 });
  const state = stateAfter(work, first, { first: 0, steps: 200 });
  expect(accuracyOn(data, state, builtInForm(state)!)).toBeGreaterThan(0.9);
  expect(builtInForm(makeJob('surrogate', { seed: 1 }).state)).toBeNull();
});

test('every row is in one batch, and none takes more gas than the first', () => {
  const rows = randomInt(1, 100);
  const table = { ...tableOf(rows, 1), values: Float32Array.from({ length: rows }, (_, row) => row / 4_096) };
  const job = layerJob(table, { layers: [], batch: randomInt(1, 40) });
  const seen = job.batches.flatMap((batch) => [...decodeTensors(batch)![0]!.values]);
  expect(seen.toSorted((a, b) => a - b)).toEqual([...table.labels.keys()]);
  expect(() => triedStepGas(job, job.batches.length, triedStepGas(job, 1, undefined))).not.toThrow();
});

test.each(['classes', 'numbers'])(
  'no step on %s traps at the largest depth, weights, features and rate',
  (predicts) => {
    const table = tableOf(randomInt(1, 65), 8, predicts);
    table.values.fill(2_047, 0, randomInt(0, table.values.length + 1));
    table.targets?.fill(-511);
    const job = layerJob(table, {
      layers: [...Array.from({ length: 39 }, () => 'dense 8'), 'dense 2'],
      rate: 2,
      batch: 64,
      steps: 1,
    });
    for (const weight of [() => 0, () => 2 ** 24, () => randomInt(0, 2 ** 25) - 2 ** 24]) {
      const state = encodeTensors(
        decodeTensors(job.state)!.map(({ shape, values }) => ({ shape, values: values.map(weight) })),
      );
      expect(stepOf(job, state).problem).toBeUndefined();
    }
  },
);

test('a model that is too large for weights of 32 bits learns with 16', () => {
  const table = tableOf(16, 400);
  const job = layerJob(table, { layers: [300], steps: 5 });
  const state = stateAfter({ ...job, stepGas: triedStepGas(job, 1, undefined) }, job.state, { first: 0, steps: 5 });
  expect(decodeTensors(state)![0]!.values).toBeInstanceOf(Int16Array);
  expect(accuracyOn(table, state, networkOf(job, table))).toBe(1);
});

test.each<[LayerSettings, Partial<NumberDataset>, string]>([
  [{ layers: ['dense 4', 'relu'] }, {}, 'end with "dense 2"'],
  [{ layers: ['relu', 'dense 2'] }, {}, 'before the first dense layer'],
  [{ layers: ['dense 4', 'dropout', 'dense 2'] }, {}, 'layer 2, "dropout": a job takes dense'],
  [{ layers: [0] }, {}, 'must be a whole number from 1'],
  [{ layers: [400, 400] }, {}, 'choose narrower layers'],
  [{ batch: 2, steps: 3 }, {}, 'leave out some of the 4 batches'],
  [{}, { values: new Float32Array(16).fill(5_000) }, 'let the features be standardised'],
  [{}, { targets: new Float32Array(16).fill(600) }, 'let the targets be standardised'],
  [{}, { vocabulary: 9 }, 'tokens'],
])('bad job %# is refused with its reason', (settings, changes, words) => {
  expect(() => triedStepGas(layerJob({ ...tableOf(8, 2), ...changes }, settings), 1, undefined)).toThrow(words);
});
