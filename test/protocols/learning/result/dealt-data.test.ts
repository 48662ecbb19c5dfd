/** The scores and the personal models that a run computes at its end. */
import { expect, test } from 'vitest';
import { bytesOfFloats } from '../../../../src/ml/floats.ts';
import { firstWeights } from '../../../../src/ml/models/first-weights.ts';
import {
  countRows,
  differsFromFirst,
  measureModel,
  scoreDeliveredModel,
  tryModel,
} from '../../../../src/protocols/learning/result/dealt-data.ts';
import { PersonalResults } from '../../../../src/protocols/learning/result/personal-results.ts';
import {
  context,
  makeRows,
  readBlob,
  softmax,
  writeFloats,
  writeRows,
} from '../../../support/learning/small-inputs.ts';

const rows = [
  [[1], [1], [1], [1]],
  [0, 0, 0, 1],
];
const weights = Float32Array.of(Math.log(3), 0, 0, 0);

test('a delivered model is scored on the test set, unless a node has observed its scores', () => {
  const score = (scores, tested = writeRows(...rows)) =>
    scoreDeliveredModel(
      { model: softmax, test: tested, seed: 1 },
      { round: 5, weights: bytesOfFloats(weights), scores },
      readBlob,
    );
  const loss = expect.closeTo(-0.75 * Math.log(0.75) - 0.25 * Math.log(0.25), 5);
  expect(score().evaluation).toMatchObject({ round: 5, sites: 0, samples: 4, accuracy: 0.75, loss });
  const observed = { accuracy: 0, loss: 9, metrics: { own: 1 }, sums: { isRegression: false } };
  const { sums, ...figures } = observed;
  expect(score(observed)).toEqual({ sums, evaluation: { round: 5, sites: 0, samples: 4, ...figures } });
  expect(score(undefined, null)).toEqual({});
});

test("a trainer's 0 and a loss that is not finite count as unmeasured", () => {
  const measure = (model, observed) => measureModel(model, weights, makeRows(...rows), { observed })?.figures;
  expect(measure({ name: 'process' }, { accuracy: 0, loss: 2 })).toEqual({ samples: 4, loss: 2 });
  expect(measure(softmax, { accuracy: 0, loss: Infinity })).toEqual({ samples: 4, accuracy: 0 });
  expect(measure({ name: 'process' })).toBeUndefined();
  expect([
    tryModel({ name: 'process' }, () => 1),
    tryModel(softmax, () => JSON.parse('')),
    tryModel(softmax, () => 1),
  ]).toEqual([undefined, undefined, 1]);
});

test('a regression that is worse than the mean has a negative R²', () => {
  const data = makeRows([[1], [-1]], [0, 0], { classes: 1, targets: Float32Array.of(1, -1) });
  expect(measureModel({ ...softmax, classes: 1 }, Float32Array.of(0, -1), data, {}).figures.accuracy).toBeCloseTo(
    -3,
    5,
  );
});

test('a model has moved if it differs from its start, which is drawn unless it is given', () => {
  const [drawn, start] = [bytesOfFloats(firstWeights(softmax, 2)), writeFloats(1, 2, 3, 4)];
  const differs = (first, bytes) => differsFromFirst({ model: softmax, seed: 2, start: first }, bytes, readBlob);
  expect([differs(null, drawn), differs(null, context.read(start))]).toEqual([false, true]);
  expect([differs(start, drawn), differs(start, context.read(start)), differs({ blob: 'lost' }, drawn)]).toEqual([
    true,
    false,
    undefined,
  ]);
});

test('an even partition gives each worker the same count of rows', () => {
  const options = { train: writeRows(...rows), partition: { name: 'iid' }, seed: 1 };
  expect(countRows(options, ['worker-00', 'worker-01'], readBlob)).toEqual([
    ['worker-00', 2],
    ['worker-01', 2],
  ]);
  expect(countRows(options, [], readBlob)).toEqual([]);
});

test('personal scores are pooled over honest workers, and a file needs the shared model and the personal values', () => {
  const personal = writeFloats(5, 6, 7, 8);
  const resumedWorkers = {
    'worker-00': { personal, score: { samples: 1, loss: 4, accuracy: 1 } },
    'worker-01': { score: { samples: 3, loss: 0, accuracy: 0 } },
    'worker-02': { score: { samples: 9, loss: 9, accuracy: 1 } },
  };
  const strategy = { algorithm: { functions: [], workerState: ['personal'] } };
  const results = new PersonalResults({ model: softmax, strategy, resumedWorkers });
  expect(results.measure((worker) => worker !== 'worker-02')).toEqual({ personalAccuracy: 0.25, personalLoss: 1 });
  expect(results.neededBlobs).toEqual([personal.blob]);
  const files = results.makeModelFiles(bytesOfFloats(weights), readBlob);
  expect([...files].map(([worker, file]) => [worker, [...file.subarray(-16)]])).toEqual([
    ['worker-00', [...context.read(personal)]],
  ]);
  expect(results.makeModelFiles(undefined, readBlob).size).toBe(0);
});
