/** The verdict of a site on joining, and the trial that a trainer runs on made-up rows. */
import { expect, test } from 'vitest';
import { runWithProgram } from '../../../../src/kernel/user-code/programs.ts';
import { compareTask } from '../../../../src/protocols/learning/learner/comparison-task.ts';
import { tryTrainerTask } from '../../../../src/protocols/learning/private-training/trial.ts';
import { context, writeFloats, writeRows } from '../../../support/learning/small-inputs.ts';

const model = { name: 'process', inputs: 1, classes: 2, tensors: [{ name: 'a', shape: [1] }] };
const steps = { epochs: 1, batch: 5, rate: 0.1, momentum: 0 };

const readArrays = ({ head, body }) =>
  Object.fromEntries(
    head.arrays.map(({ name, dtype }, at) => [
      name,
      [...new (dtype === 'int32' ? Int32Array : Float32Array)(body[at].slice().buffer)],
    ]),
  );

/** A trainer that keeps its one weight. The loss of a row is 100 − weight · x, so x is what the weight 1 gains over 0. */
function answer(makeRequest) {
  const { weights, x } = readArrays(makeRequest());
  const loss = 100 - (weights[0] * x.reduce((sum, value) => sum + value)) / x.length;
  const { head } = makeRequest();
  const body = head.call === 'train' ? new Uint8Array(Float32Array.from(weights).buffer) : new Uint8Array();
  return { head: { loss, accuracy: 0.5, ...(head.localSteps && { steps: head.localSteps }) }, body };
}

function compare(gains, others = {}) {
  const tested = writeRows(
    gains.map((gain) => [gain]),
    gains.map(() => 0),
  );
  const scoring = { model, weights: writeFloats(1), test: tested, seed: 1, worker: 'worker-00', round: 3 };
  const input = {
    scoring,
    train: writeRows([[0], [0], [0], [0]], [0, 1, 0, 1]),
    start: writeFloats(0),
    federated: steps,
    ...others,
  };
  return runWithProgram(answer, () => compareTask.run(input, context)).comparison;
}

// Gains that alternate around their mean by 1 have the standard error 1 / √(n − 1).
test.each([
  [2, 12.706],
  [4, 3.182 / Math.sqrt(3)],
  [10, 2.262 / 3],
])('with %d folds, joining is judged by a mean gain beyond %d', (folds, margin) => {
  const judge = (mean) => compare(Array.from({ length: folds }, (_, at) => mean + (-1) ** at)).joining;
  expect([1.01, 0.99, -0.99, -1.01].map((factor) => judge(factor * margin))).toEqual([
    'paid',
    'unclear',
    'unclear',
    'did not pay',
  ]);
});

test('one row or no difference decides nothing, and each model has its own figures', () => {
  const figures = { federated: { loss: 50 }, alone: { loss: 100 } };
  expect(compare([50])).toMatchObject({
    round: 3,
    weights: writeFloats(1).blob,
    samples: 1,
    isRegression: false,
    figures,
    joining: 'unclear',
  });
  expect(compare([0, 0]).joining).toBe('unclear');
});

test('a refused comparison gives its reason, and does not fail the task', () => {
  expect(compare([1], { start: writeFloats(0, 0) })).toEqual({
    round: 3,
    weights: writeFloats(1).blob,
    whyNot: expect.stringContaining('start'),
  });
});

test("a trial has whole batches of every class, and nothing of the site's rows", () => {
  const tryOn = (shard) => {
    const seen = [];
    const input = { model, shard, weights: writeFloats(1), seed: 1, worker: 'worker-00', round: 1, ...steps };
    const watch = (makeRequest) => {
      seen.push(readArrays(makeRequest()));
      return answer(makeRequest);
    };
    expect(runWithProgram(watch, () => tryTrainerTask.run(input, context))).toEqual({});
    return seen;
  };
  const seen = tryOn(writeRows([[7], [8]], [0, 0]));
  expect(seen).toEqual(tryOn(writeRows([[9]], [1])));
  const [{ x, y }] = seen;
  expect([x.length, new Set(x), new Set(y)]).toEqual([65, new Set([0, 1]), new Set([0, 1])]);
});
