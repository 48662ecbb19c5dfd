/** A site's model alone is trained well: it reaches what its rows allow, and does not overfit them. */
import { beforeAll, expect, test } from 'vitest';
import { childKey, seedKey } from '../../../src/kernel/draws.ts';
import { startBackend } from '../../../src/ml/backend.ts';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import { streamOf } from '../../../src/ml/streams.ts';
import { evaluateLocally } from '../../../src/ml/training/local-training.ts';
import { dealIntoFolds, trainAlone } from '../../../src/ml/training/training-alone.ts';

beforeAll(() => startBackend());

function rowsOf(rows: number, width: number, classOf: (values: Float32Array, draw: number) => boolean) {
  const random = streamOf(childKey(seedKey(rows, 0), 'rows'));
  const values = new Float32Array(rows * width).map(() => 4 * random() - 2);
  const labelOf = (row: number) => Number(classOf(values.subarray(row * width, (row + 1) * width), random()));
  return {
    channels: 1,
    height: 1,
    width,
    classes: 2,
    values,
    labels: new Uint8Array(rows).map((_, row) => labelOf(row)),
  };
}

/** The federated settings would learn nothing. */
function trainedOn(model, rows, federated = { rate: 1e-6, momentum: 0, batch: 65_536 }) {
  const training = { model, firstWeights: firstWeights(model, 1), seed: 1, worker: 'worker-00', federated };
  return trainAlone(training, rows).weights;
}

const mlp = (inputs: number) => ({ name: 'mlp', inputs, hidden: 32, classes: 2 }) as const;
const exclusiveOr = ([a, b]: Float32Array) => a! * b! > 0;

test('a linear model learns the share of a rare class, which a decay of its biases would raise', () => {
  const model = { name: 'softmax', inputs: 1, classes: 2 } as const;
  const rows = { ...rowsOf(100, 1, () => false), values: new Float32Array(100) };
  rows.labels.fill(1, 0, 4);
  const entropy = -(0.04 * Math.log(0.04) + 0.96 * Math.log(0.96));
  expect(evaluateLocally(model, trainedOn(model, rows), rows).loss).toBeCloseTo(entropy, 3);
});

test('a network learns a rule that is not linear', () => {
  const weights = trainedOn(mlp(2), rowsOf(300, 2, exclusiveOr));
  expect(evaluateLocally(mlp(2), weights, rowsOf(500, 2, exclusiveOr)).accuracy).toBeGreaterThan(0.93);
});

test('a network does not memorise labels that are noise', () => {
  const coin = (_: Float32Array, draw: number) => draw < 0.5;
  const weights = trainedOn(mlp(20), rowsOf(100, 20, coin));
  expect(evaluateLocally(mlp(20), weights, rowsOf(500, 20, coin)).loss).toBeLessThan(0.78);
});

test.each([1e-6, 1_000])("other layers learn although the federation's rate is %d", (rate) => {
  const layers = ['dense 32', 'relu', 'dense 2'];
  const model = { name: 'layers', layers, loss: 'cross-entropy', shape: [2], inputs: 2, classes: 2 };
  const weights = trainedOn(model, rowsOf(300, 2, exclusiveOr), { rate, momentum: 0.9, batch: 32 });
  expect(evaluateLocally(model, weights, rowsOf(500, 2, exclusiveOr)).accuracy).toBeGreaterThan(0.9);
});

test('one row is refused, and two are trained on', () => {
  expect(() => trainedOn(mlp(2), rowsOf(1, 2, exclusiveOr))).toThrow('one row is too few');
  expect(trainedOn(mlp(2), rowsOf(2, 2, exclusiveOr))).not.toEqual(firstWeights(mlp(2), 1));
});

test.each([3, 24, 251])('the folds of %d rows have each row once', (rows) => {
  const folds = dealIntoFolds(rows, 5);
  expect(folds).toHaveLength(Math.min(5, rows));
  expect(folds.flat().toSorted((a, b) => a - b)).toEqual([...Array(rows).keys()]);
});
