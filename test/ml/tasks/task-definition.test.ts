/** What all tasks of learning share, and the step of a strategy in the trainer's process. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { TaskRefused } from '../../../src/kernel/node/tasks.ts';
import { runWithProgram } from '../../../src/kernel/user-code/programs.ts';
import { DatasetRefused } from '../../../src/ml/data/dataset.ts';
import { UpdateRefused } from '../../../src/ml/merging/merge.ts';
import { ModelRefused } from '../../../src/ml/models/model-refused.ts';
import { leakageTask } from '../../../src/ml/tasks/leakage-task.ts';
import { stepByProcess } from '../../../src/ml/tasks/process-step.ts';
import { defineLearningTask } from '../../../src/ml/tasks/task-definition.ts';
import { context, readFloats, softmax, writeFloats, writeRows } from '../../support/learning/small-inputs.ts';

const define = (others) =>
  defineLearningTask({
    name: 'train',
    version: 1,
    input: Schema.Struct({ n: Schema.Int }),
    work: ({ n }) => n,
    run: ({ n }) => 2 * n,
    ...others,
  });
const failWith = (error) => () => {
  throw error;
};

test('an input that fails its schema is refused and costs nothing, also under the faster check', () => {
  for (const task of [define(), define().checkedBy(() => () => false)]) {
    expect([
      task.run({ n: 2 }),
      task.run({ n: 3 }),
      task.work({ n: 3 }),
      task.work({ n: 0.5 }),
      task.work(null),
    ]).toEqual([4, 6, 3, 0, 0]);
    expect(() => task.run({ n: 0.5 })).toThrow(TaskRefused);
  }
});

test('refusals of data, updates and models refuse the task, and other errors stay as they are', () => {
  for (const error of [new DatasetRefused('a', 'b'), new UpdateRefused('a', 'b'), new ModelRefused('a')]) {
    expect(() => define({ run: failWith(error) }).run({ n: 1 })).toThrow(TaskRefused);
  }
  const broken = define({ run: failWith(new RangeError('a')), work: failWith(new RangeError('a')) });
  expect(() => broken.run({ n: 1 })).toThrow(RangeError);
  expect(() => broken.work({ n: 1 })).toThrow(RangeError);
  expect(define({ work: failWith(new ModelRefused('a')) }).work({ n: 1 })).toBe(0);
});

test('the whole input decides a result, unless the task names a part', () => {
  const task = define({ decidingPartOf: ({ n }) => (n > 0 ? n : undefined) });
  expect([{ n: 1 }, { n: 0 }, { n: 0.5 }].map((input) => task.decidingPartOf(input))).toEqual([
    1,
    { n: 0 },
    { n: 0.5 },
  ]);
  expect(define().decidingPartOf({ n: 1 })).toEqual({ n: 1 });
  expect(task.hasReliableWork).toBe(false);
});

test.each([
  ['train', { model: { name: 'process' } }, true],
  ['train', { model: softmax }, false],
  ['train', null, false],
  ['evaluate-privately', { model: { name: 'statistics', scored: { name: 'process' } } }, true],
  ['forge', { model: { name: 'process' } }, false],
  ['merge', { model: { name: 'process' } }, false],
  ['apply-sum', { strategy: { process: 'aggregate' } }, true],
])('the task %s with %j asks the trainer: %s', (name, input, asks) => {
  expect(define({ name }).asksProgram(input)).toBe(asks);
});

const model = { name: 'process', inputs: 1, classes: 1, tensors: [{ name: 'a', shape: [2] }] };
const results = [
  { worker: 'worker-00', samples: 3, delta: Float32Array.of(1, -1), note: Uint8Array.of(9) },
  { samples: 5, delta: Float64Array.of(2, 2) },
];

function step(...answers) {
  const requests = [];
  const input = { model, round: 4, weights: writeFloats(10, 20), state: context.write(Uint8Array.of(7)) };
  const next = runWithProgram(
    (request) => answers[requests.push(request()) - 1],
    () => stepByProcess(input, results, context),
  );
  return { next, requests };
}

function makeAnswer(sizes = {}, weights = [5, 6]) {
  const attached = Object.entries(sizes).map(([name, bytes]) => ({ name, bytes }));
  const body = new Uint8Array(attached.reduce((sum, { bytes }) => sum + bytes, 8));
  new Float32Array(body.buffer, 0, 2).set(weights);
  return { head: { attached }, body };
}

test("the trainer's strategy gets the state and each client's trained weights, and gives the next model", () => {
  const { next, requests } = step(makeAnswer());
  const [{ head, body }] = requests;
  const parts = head.arrays.map(({ name, dtype }, at) => [
    name,
    [...(dtype === 'uint8' ? body[at] : new Float32Array(body[at].slice().buffer))],
  ]);
  expect(Object.fromEntries(parts)).toEqual({
    weights: [10, 20],
    'result-0': [11, 19],
    'result-1': [12, 22],
    state: [7],
    'note-0': [9],
  });
  expect(head).toMatchObject({ round: 4, results: [{ worker: 'worker-00', samples: 3 }, { samples: 5 }] });
  expect([requests.length, next]).toEqual([1, { weights: writeFloats(5, 6) }]);
});

test('a failed process gets one more attempt, and weights that are not finite are refused', () => {
  expect(readFloats(step({ fault: 'died' }, makeAnswer()).next.weights)).toEqual([5, 6]);
  expect(() => step({ fault: 'died' }, { fault: 'died again' }, makeAnswer())).toThrow('died again');
  expect(() => step(makeAnswer({}, [1, NaN]))).toThrow('NaN');
});

test.each([
  ['state', 128 + 4 * 2 ** 20],
  ['broadcast', 16 + 2 ** 20],
])('the %s for two weights may have %d bytes', (name, bytes) => {
  expect(step(makeAnswer({ [name]: bytes })).next[name].bytes).toBe(bytes);
  expect(() => step(makeAnswer({ [name]: bytes + 1 }))).toThrow('keep less');
});

test('leakage reads an update and a total alike, and learns nothing from one that is not finite', () => {
  const shard = writeRows(
    [
      [1, 0, 0],
      [0, 0, 2],
    ],
    [0, 1],
  );
  const rows = Array.from({ length: 9 }, (_, at) => [at % 3, 1 + at, at % 2]);
  const measure = (update, isTotal = false, labels = rows.map((_, at) => at % 2)) => {
    const views = [{ weights: writeFloats(...Array(8).fill(0)), update, isTotal }];
    return leakageTask.run(
      { model: { ...softmax, inputs: 3 }, test: writeRows(rows, labels), victims: [{ shard, views }] },
      context,
    );
  };
  const change = [1, -1, 1, 0, 0, -1, 0, 0];
  const total = context.write(new Uint8Array(Float64Array.of(...change, 99).buffer));
  const [ofChange, ofNothing] = [change, Array(8).fill(0)].map((update) => measure(writeFloats(...update)));
  expect(ofChange).not.toEqual(ofNothing);
  expect(measure(total, true)).toEqual(ofChange);
  expect(measure(writeFloats(...change, NaN))).toEqual(ofChange);
  expect(measure(writeFloats(...change.with(7, Infinity)))).toEqual(ofNothing);
  expect(() => measure(writeFloats(...change), true)).toThrow('has 64');
  expect(() => measure(writeFloats(...change.slice(1)))).toThrow('has 32');
});
