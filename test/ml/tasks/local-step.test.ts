/** What the function `local` of a strategy is given, and what a worker sends and keeps of its result. */
import { expect, test } from 'vitest';
import { registerModule } from '../../../src/kernel/user-code/modules.ts';
import { decodeDataset } from '../../../src/ml/data/dataset.ts';
import { describeSizes, readDeclarations } from '../../../src/ml/strategies/declarations.ts';
import { readValues, writeValues } from '../../../src/ml/strategies/values.ts';
import { runLocal } from '../../../src/ml/tasks/local-step.ts';
import { callStart, readFields, readModelShaped } from '../../../src/ml/tasks/strategy-calls.ts';
import {
  context,
  makeTensor,
  readFloats,
  softmax,
  writeFloats,
  writeRows,
} from '../../support/learning/small-inputs.ts';

const shapeAsModel = (a, b, c, d) => ({
  'layer1.bias': makeTensor([2], a, b),
  'layer1.weight': makeTensor([2, 1], c, d),
});
const update = shapeAsModel(1, 1, 1, 1);
const counter = {
  name: 'process',
  inputs: 1,
  classes: 1,
  tensors: [
    { name: 'a', shape: [1] },
    { name: 'b', shape: [1], kind: 'statistic' },
  ],
};
const atTrainer = { model: counter, shard: null, weights: writeFloats(1, 2) };

function makeInput(parts, others = {}) {
  const definition = { combine: () => ({}), ...parts };
  const data = { shape: [1], classes: 2, predict: 'classes' };
  const declared = readDeclarations('own', definition, describeSizes(softmax, data, {}));
  const algorithm = { ...declared, isInTrainer: false, workers: 2, seed: 1, data };
  const { id } = registerModule('local-step.ts', 'test', { default: definition });
  return {
    strategy: { name: 'own', module: id, options: { step: 3 }, algorithm },
    model: softmax,
    weights: writeFloats(1, 2, 3, 4),
    shard: writeRows([[1], [1], [1], [1]], [0, 0, 0, 0]),
    seed: 1,
    worker: 'worker-01',
    round: 3,
    epochs: 1,
    batch: 2,
    rate: 0.5,
    momentum: 0,
    ...others,
  };
}
const run = (parts, others) => runLocal(makeInput(parts, others), context);
const runWith = (result, parts, others) => run({ local: () => result, ...parts }, others);
const read = (ref) => readValues(ref, 'values', context);

test('a worker sends its update, or else the change of its weights, and then the other sums by name', () => {
  const weights = shapeAsModel(2, 4, 6, 8);
  expect(runWith({ weights, loss: 2 })).toEqual({ update: writeFloats(1, 2, 3, 4), samples: 4, loss: 2 });
  expect(readFloats(runWith({ weights, update }).update)).toEqual([1, 1, 1, 1]);
  const sums = { b: [], a: [2], update: 'model', c: { x: [1] } };
  const sent = runWith({ update, a: [5, 6], b: 7, c: { x: makeTensor([1], 8) } }, { sums });
  expect(readFloats(sent.update)).toEqual([1, 1, 1, 1, 5, 6, 7, 8]);
});

test('a reply has the change of the weights, and nothing that the worker only keeps', () => {
  const parts = { replies: ['update', 'a'], workerState: ['secret'] };
  const { update: reply, kept } = runWith({ weights: shapeAsModel(2, 3, 4, 5), a: 1, secret: 2 }, parts);
  expect(Object.keys(read(reply)).sort()).toEqual(['a', 'update']);
  expect(read(reply)).toMatchObject({ update, a: 1 });
  expect(read(kept.state)).toEqual({ secret: 2 });
});

test.each([
  ['no update', {}, {}],
  ['no a,', { weights: update }, { sums: { update: 'model', a: [] } }],
  ['does not declare', { update, other: 1 }, {}],
  ['does not declare', { a: 1, weights: update }, { sums: { a: [] } }],
  ['sums declares', { a: [1, 2, 3] }, { sums: { a: [2] } }],
  ['from 2^64 on', { a: 2 ** 64 }, { sums: { a: [] } }],
  ['NaN', { a: [NaN] }, { sums: { a: [1] } }],
  ['NaN', { update: shapeAsModel(1, 1, 1, NaN) }, {}],
  ['update with', { update: { 'layer1.bias': update['layer1.bias'] } }, {}],
  ['Orrery counts the rows', { update, samples: 4 }, {}],
])('a wrong result is refused with "%s"', (reason, result, parts) => {
  expect(() => runWith(result, parts)).toThrow(reason);
});

test('a trainer that reads its own rows must state a whole count of them', () => {
  const count = (samples) => runWith({ a: 1, samples }, { sums: { a: [] } }, atTrainer).samples;
  expect([0, 7, makeTensor([], 9)].map(count)).toEqual([0, 7, 9]);
  for (const wrong of [undefined, -1, 1.5, makeTensor([2], 1, 2)]) expect(() => count(wrong)).toThrow('no count');
});

test.each([
  [-2, -2, ['accuracy']],
  [0, 0, ['accuracy']],
  [makeTensor([], 3), 3, ['accuracy']],
  [Infinity, 0, ['loss', 'accuracy']],
  [undefined, 0, ['loss', 'accuracy']],
])('the loss %j is reported as %d', (given, loss, unmeasured) => {
  const result = runWith({ update, loss: given }, {}, { isReported: true, measure: 'models' });
  expect(result).toMatchObject({ loss, report: { loss, unmeasured }, metrics: { lossRms: Math.abs(loss) } });
  expect(result.own).toBeUndefined();
});

test('held-out rows are written only where models are measured', () => {
  const measure = (what) => runWith({ update }, {}, { heldOut: 0.25, measure: what }).own;
  expect(decodeDataset(context.read(measure('models').test), 'rows').labels).toHaveLength(1);
  expect(measure(undefined)).toBeUndefined();
});

test.each([
  [{}, { sent: 1, own: 2, letter: null, isStateLost: false }],
  [{ broadcast: writeValues({ sent: 5 }, context) }, { sent: 5, own: 2 }],
  [{ kept: { state: writeValues({ own: 6 }, context) } }, { sent: 1, own: 6 }],
  [
    { addressed: writeValues({ letter: 7 }, context), isStateLost: true },
    { letter: 7, isStateLost: true },
  ],
])(
  'local gets the first value of what it has not received or kept, and an unreturned state stays: %#',
  (others, expected) => {
    let seen;
    const parts = {
      serverState: ['hidden'],
      broadcast: ['sent'],
      addressed: ['letter'],
      workerState: ['own', 'next'],
      start: () => ({ sent: 1, own: 2, hidden: 3, next: 0 }),
      local(given) {
        seen = given;
        return { update, next: 9 };
      },
    };
    const { kept } = run(parts, others);
    expect(seen).toMatchObject({ ...expected, worker: 'worker-01', options: { step: 3 } });
    expect(seen).not.toHaveProperty('hidden');
    expect(read(kept.state)).toEqual({ own: seen.own, next: 9 });
  },
);

test('a personal model begins as the shared one, and is scored only on rows that it has not learned', () => {
  const parts = { workerState: ['personal'] };
  const { kept } = runWith({ update }, parts);
  expect([readFloats(kept.personal), kept.score]).toEqual([[1, 2, 3, 4], undefined]);
  const score = (others) => runWith({ update, personal: shapeAsModel(1, 0, 0, 0) }, parts, others).kept.score;
  expect(score({ heldOut: 0.25 })).toEqual({
    samples: 1,
    accuracy: 1,
    loss: expect.closeTo(Math.log(1 + 1 / Math.E), 5),
  });
  expect(score({ heldOut: 0.25, test: writeRows([[1], [1]], [1, 1]) })).toMatchObject({ samples: 2, accuracy: 0 });
});

test('start draws the same numbers in every round and at every worker, and addresses nothing', () => {
  const parts = { broadcast: ['a'], addressed: ['b'], local: () => ({}), start: (_, { random }) => ({ a: random() }) };
  expect(callStart(makeInput(parts), context)).toEqual(
    callStart(makeInput(parts, { round: 1, worker: 'worker-00' }), context),
  );
  expect(() => callStart(makeInput({ ...parts, start: () => ({ b: 1 }) }), context)).toThrow('only combine');
});

test.each([{ workerState: ['a'], local: () => ({ update }) }, {}])(
  'a strategy that has changed is refused: %j',
  (changed) => {
    const input = makeInput({ local: () => ({ update }) });
    makeInput(changed);
    expect(() => runLocal(input, context)).toThrow('other names or functions');
  },
);

test('a result has values by name, and may leave out only untrained tensors', () => {
  for (const result of [null, [], makeTensor([], 1)]) {
    expect(() => readFields(result, ['shape', 'values'])).toThrow('by name');
  }
  const [a, b] = [makeTensor([1], 5), makeTensor([1], 6)];
  const usual = Float32Array.of(1, 2);
  expect([...readModelShaped({ a }, 'w', counter)]).toEqual([5, 0]);
  expect([...readModelShaped({ a }, 'w', counter, usual)]).toEqual([5, 2]);
  expect([...readModelShaped({ b, a }, 'w', counter, usual)]).toEqual([5, 6]);
  expect(() => readModelShaped({ b }, 'w', counter, usual)).toThrow('w with');
});
