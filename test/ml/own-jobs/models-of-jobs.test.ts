/** A user's job computes with the scenario's model, calls the trainer, and packs vectors. */
import { expect, test } from 'vitest';
import { runWithProgram } from '../../../src/kernel/user-code/programs.ts';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import { packTask, unpackTask } from '../../../src/ml/own-jobs/packing-tasks.ts';
import {
  computeModelGradients,
  computeModelOutputs,
  drawModelWeights,
  minimizeModelLoss,
} from '../../../src/ml/own-jobs/scenario-model.ts';
import { joinTensors } from '../../../src/ml/own-jobs/tensors.ts';
import { callTrainerFunction } from '../../../src/ml/own-jobs/trainer-job.ts';
import {
  context,
  makeRows,
  makeTensor,
  readFloats,
  softmax,
  writeFloats,
} from '../../support/learning/small-inputs.ts';

const input = { model: softmax, data: { shape: [1], classes: 2, predict: 'classes' }, seed: 3 };
const makeWeights = (a, b, c, d) => ({
  'layer1.bias': makeTensor([2], a, b),
  'layer1.weight': makeTensor([2, 1], c, d),
});
const zeros = makeWeights(0, 0, 0, 0);
const x = makeTensor([2, 1], 2, 4);
const near = (...numbers) => numbers.map((number) => expect.closeTo(number, 5));
const differentiate = (rows, weights = zeros) => computeModelGradients(input, weights, rows, () => 0.5);

test('the outputs and the mean gradient are those of a linear model', () => {
  expect(computeModelOutputs(input, makeWeights(1, 2, 3, 4), x)).toEqual(makeTensor([2, 2], 7, 10, 13, 18));
  const { loss, gradients } = differentiate({ x, y: makeTensor([2], 0, 1) });
  expect([loss, ...joinTensors(gradients)]).toEqual(near(Math.LN2, 0, 0, 0.5, -0.5));
});

test('no rows give no outputs and a gradient of 0, and leave the weights alone', () => {
  const [weights, none] = [makeWeights(1, 2, 3, 4), makeTensor([0, 1])];
  expect(computeModelOutputs(input, weights, none)).toEqual(makeTensor([0, 2]));
  const { loss, gradients } = differentiate({ x: none, y: makeTensor([0]) }, weights);
  expect([loss, ...joinTensors(gradients), ...joinTensors(weights)]).toEqual([0, 0, 0, 0, 0, 1, 2, 3, 4]);
});

test.each([
  ['classes from 0 to 1', x, [0, 2]],
  ['classes from 0 to 1', x, [0, -1]],
  ['classes from 0 to 1', x, [0, 0.5]],
  ['y has 1 numbers', x, [0]],
  ['x has the shape', makeTensor([2], 2, 4), [0, 1]],
  ['x has the shape', makeTensor([1, 2], 2, 4), [0]],
])('rows that do not fit are refused with "%s"', (reason, inputs, labels) => {
  expect(() => differentiate({ x: inputs, y: makeTensor([labels.length], ...labels) })).toThrow(reason);
});

test('each batch takes one corrected step, and the loss is the mean over the batches', () => {
  const data = makeRows([[2], [4]], [0, 1]);
  const minimize = (settings, ...batches) =>
    minimizeModelLoss(input, zeros, { momentum: 0, ...settings }, { data, batches, random: () => 0.5 });
  const both = Uint32Array.of(0, 1);
  const { weights } = minimize({ rate: 2, correction: makeWeights(1, 0, 0, 0) }, both);
  expect([...joinTensors(weights)]).toEqual(near(-2, 0, -1, 1));
  expect(minimize({ rate: 2 }, both, Uint32Array.of(0)).loss).toBeCloseTo(
    (Math.LN2 + Math.log(1 + Math.exp(4))) / 2,
    5,
  );
  expect(() => minimize({ rate: 1e39 }, both)).toThrow('layer1');
});

test('only index 0 draws the first weights of the training', () => {
  const draw = (index) => joinTensors(drawModelWeights(input, index)).join();
  expect(draw(0)).toBe(firstWeights(softmax, 3).join());
  expect(new Set([0, 1, 2, 1].map(draw)).size).toBe(3);
  for (const index of [-1, 0.5]) expect(() => draw(index)).toThrow('whole number');
});

const model = { name: 'process', inputs: 1, classes: 2, tensors: [{ name: 'a', shape: [2] }] };
const settings = { epochs: 1, batch: 2, rate: 0.5, momentum: 0 };
const job = { ...input, model, worker: 'worker-00', round: 2, tag: '', on: 'train', rows: null, given: {}, settings };

function call(ofInput = {}, ofSource = {}, reply = { head: {}, body: new Uint8Array() }) {
  let request;
  const source = {
    name: 'job',
    input: { ...job, ...ofInput },
    data: makeRows([[5], [6], [7]], [1, 0, 1]),
    context,
    values: {},
    ...ofSource,
  };
  const answer = (makeRequest) => {
    request = makeRequest();
    return reply;
  };
  return { ...runWithProgram(answer, () => callTrainerFunction({ name: 'f', vectors: false }, source)), ...request };
}
const listNumbers = (bytes, Type = Float32Array) => [...new Type(bytes.slice().buffer)];

test("the trainer's function gets each tensor under its own name, and each row in one batch", () => {
  const given = { w: writeFloats(1, 2), t: { shapes: { b: [1] }, integers: [], values: writeFloats(3) } };
  const { head, body } = call({ given });
  const read = (name, Type) => listNumbers(body[head.arrays.findIndex((array) => array.name === name)], Type);
  expect([read(head.given.w.a.$tensor), read(head.given.t.b.$tensor)]).toEqual([[1, 2], [3]]);
  expect([read('order', Int32Array).sort(), read('batchSizes', Int32Array)]).toEqual([
    [0, 1, 2],
    [2, 1],
  ]);
  expect(head).toMatchObject({
    ...settings,
    vectors: { given: [['w']] },
    optimizer: 'sgd',
    weightDecay: 0,
    round: 2,
    seed: 3,
  });
  expect(call({ settings: { ...settings, steps: 4 } }).head.localSteps).toBe(4);
});

test('hidden labels do not reach the trainer, not even as the name of their rows', () => {
  const ofDataset = { model: { ...model, dataset: 'own' } };
  const [open, hidden] = [call(ofDataset), call(ofDataset, { whyNoLabels: 'hidden' })];
  const describeRows = ({ rows, head }) => [
    rows.convert().parts.map((part) => listNumbers(part)),
    head.rows.y?.shape,
    head.on,
  ];
  expect(describeRows(open)).toEqual([
    [
      [5, 6, 7],
      [1, 0, 1],
    ],
    [3],
    'train',
  ]);
  expect(describeRows(hidden)).toEqual([[[5, 6, 7]], undefined, undefined]);
  expect([open.rows.bytes, hidden.rows.bytes]).toEqual([36, 12]);
  expect(call({}, { data: undefined }).rows).toBeUndefined();
});

test('rows that may differ have different identities, so that the trainer does not reuse them', () => {
  const rows = writeFloats(1);
  const backdoor = { target: 1 };
  const calls = [
    call(),
    call({}, { whyNoLabels: 'hidden' }),
    call({}, { data: makeRows([[5], [6], [8]], [1, 0, 1]) }),
    call({}, { data: makeRows([[5], [6], [7]], [1, 0, 0]) }),
    call({}, { rowsOrigin: ['a'] }),
    call({}, { rowsOrigin: ['b'] }),
    call({ rows }),
    call({ rows: writeFloats(2) }),
    call({ rows, labels: 'flipped' }),
    call({ rows, backdoor }),
    call({ rows, backdoor, seed: 4 }),
  ];
  expect(new Set(calls.map((made) => made.rows.identity.join(' '))).size).toBe(calls.length);
  expect(call({ rows, seed: 4, round: 9 }).rows.identity).toEqual(call({ rows }).rows.identity);
});

test("the tensors of the trainer's result are cut from the body at their offsets", () => {
  const result = {
    list: [{ $tensor: 1, shape: [2] }, 4],
    count: { $tensor: 0, shape: [], isInteger: true },
    plain: { shape: [1] },
  };
  const body = new Uint8Array(Float32Array.of(7, 8, 9, 10).buffer);
  expect(call({}, {}, { head: { result }, body }).result).toEqual({
    list: [{ ...makeTensor([2], 8, 9), isInteger: false }, 4],
    count: { ...makeTensor([], 7), isInteger: true },
    plain: { shape: [1] },
  });
  expect(() => call({}, {}, { fault: 'died' })).toThrow('died');
  expect(() => call({ model: softmax })).toThrow('there is none');
  expect(() => call({ model: { ...model, base: { name: 'base', sha256: 'a'.repeat(64) } } })).toThrow('base');
});

test('packing keeps the largest number with its residual, and only a vector can be expanded', () => {
  const form = {
    model: softmax,
    compression: { name: 'top-k', keep: 0.25, errorFeedback: true },
    seed: 1,
    worker: 'worker-00',
    round: 1,
  };
  const plain = writeFloats(1, -8, 2, 3);
  const { packed, residual } = packTask.run({ ...form, plain, residual: writeFloats(1, 0, 0, 0) }, context);
  expect([readFloats(unpackTask.run({ ...form, packed }, context).vector), readFloats(residual)]).toEqual([
    [0, -8, 0, 0],
    [2, 0, 2, 3],
  ]);
  expect(() => unpackTask.run({ ...form, packed: { ...packed, tensors: {} } }, context)).toThrow('made of Tensors');
  for (const task of [packTask, unpackTask]) {
    expect([task.work({ model: softmax, plain }), task.work({ ...form, plain }) > 0]).toEqual([0, true]);
  }
});
