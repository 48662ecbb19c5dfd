/** The tools of an own job on a linear model of one input and two classes, and the scores of a predictor. */
import * as Schema from 'effect/Schema';
import { describe, expect, it } from 'vitest';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { makeUnlabelledDataset } from '../../../src/ml/own-jobs/job-rows.ts';
import { makeOwnJobTask } from '../../../src/ml/own-jobs/job-task.ts';
import { makeJobTools } from '../../../src/ml/own-jobs/job-tools.ts';
import { scorePredictions } from '../../../src/ml/own-jobs/predictor.ts';
import { makeFlatModel, mapNamed } from '../../../src/ml/own-jobs/tensors.ts';
import { Vector } from '../../../src/protocols/learning/own-roles/vector.ts';
import { contextOf, makeStore } from '../federation.ts';

const context = contextOf(makeStore());
const description = { shape: [1], classes: 2, predict: 'classes' };
const input = {
  model: { name: 'softmax', inputs: 1, classes: 2 },
  data: description,
  seed: 1,
  round: 1,
  worker: 'worker-00',
  tag: '',
  given: {},
  on: 'train',
  rows: null,
  settings: { epochs: 1, batch: 2, rate: 0.5, momentum: 0 },
  rule: { name: 'mean' },
};

function rowsOf(values: number[], labels: number[]) {
  const rows = makeUnlabelledDataset(description, Float32Array.from(values));
  rows.labels.set(labels);
  return rows;
}

const makeTools = (changes = {}, source = {}) =>
  makeJobTools({
    name: 'job',
    input: { ...input, ...changes },
    data: rowsOf([1, 3, 2], [0, 1, 1]),
    context,
    ...source,
  });
const zeros = () => mapNamed(makeTools().drawWeights(0), ({ shape }) => ({ shape, values: new Float32Array(2) }));
const flatten = (named) =>
  Object.keys(named)
    .sort()
    .flatMap((name) => [...named[name].values]);

describe('the tools of a job', () => {
  it('draw by the seed, the worker, the round, the tag and the name, but draw the same weights at every node', () => {
    const others = [{ seed: 2 }, { worker: 'worker-01' }, { round: 2 }, { tag: 'a' }].map((one) => makeTools(one));
    const draws = [makeTools(), makeTools(), ...others, makeTools({}, { name: 'other' })].map(({ random }) => random());
    expect(draws[0]).toBe(draws[1]);
    expect(new Set(draws).size).toBe(6);
    expect(others[1].drawWeights(1)).toEqual(makeTools().drawWeights(1));
    expect(makeTools().drawWeights(1)).not.toEqual(makeTools().drawWeights(0));
  });

  it('give no labels by any way where those are hidden', () => {
    const tools = makeTools({}, { whyNoLabels: 'hidden' });
    for (const rows of [tools.rows(), tools.batchAt(1), ...tools.batches()]) expect(() => rows.y).toThrow('hidden');
    expect(() => tools.minimize(zeros(), tools.modelGradients)).toThrow('hidden');
  });

  it('give the mean cross-entropy of a batch, with its gradients', () => {
    const { modelGradients } = makeTools();
    const batchOf = (labels: number[]) => ({
      x: { shape: [2, 1], values: [1, 3] },
      y: { shape: [labels.length], values: labels },
    });
    const { loss, gradients } = modelGradients(zeros(), batchOf([0, 1]));
    expect(loss).toBeCloseTo(Math.LN2, 6);
    // Each row adds (probability − label) to the bias, and x times that to the weight.
    expect(flatten(gradients)).toEqual([0, 0, 0.5, -0.5].map((value) => expect.closeTo(value, 6)));
    for (const label of [-1, 0.5, 2]) expect(() => modelGradients(zeros(), batchOf([0, label]))).toThrow('from 0 to 1');
    expect(() => modelGradients(zeros(), batchOf([0]))).toThrow('x needs 2');
  });

  it("minimise an objective by one step a batch, and give the mean of the steps' losses", () => {
    const tensor = (value: number) => ({ shape: [], values: Float32Array.of(value) });
    const objective = ({ a }) => ({ loss: a.values[0], gradients: { a } });
    expect(makeTools().minimize({ a: tensor(8) }, objective)).toEqual({ weights: { a: tensor(2) }, loss: 6 });
  });

  it("minimise the model's own loss as they minimise any objective", () => {
    const { minimize, modelGradients, drawWeights } = makeTools();
    const changes = { momentum: 0.9, correction: drawWeights(1), near: { weights: drawWeights(2), strength: 0.5 } };
    const own = minimize(drawWeights(0), modelGradients, changes);
    const any = minimize(drawWeights(0), (weights, batch) => modelGradients(weights, batch), changes);
    expect(own.loss).toBeCloseTo(any.loss, 5);
    expect(flatten(own.weights)).toEqual(flatten(any.weights).map((value) => expect.closeTo(value, 5)));
  });
});

describe('the task of a job', () => {
  function run(job, changes = {}, findMistake = () => undefined) {
    const returns = { kind: 'fields', schema: { ast: Schema.Struct({ weights: Vector }).ast, findMistake } };
    const given = { weights: context.write(bytesOfFloats(Float32Array.of(10))) };
    const own = { ...input, model: makeFlatModel(1), on: null, given, ...changes };
    const { gives, appliedRule } = makeOwnJobTask({ name: 'job', run: job, returns }).run(own, context);
    return [floatsOfBytes(context.read(gives.weights))[0], appliedRule];
  }
  const train = () => ({ weights: { numbers: { shape: [1], values: [12] } } });

  it("multiplies the change of the weights by a backdoor's factor", () => {
    expect([run(train)[0], run(train, { backdoor: { factor: 3 } })[0]]).toEqual([12, 16]);
  });

  it('records that a rule was applied only if the job has used a robust one', () => {
    const merge = ({ weights }, { aggregate }) => ({ weights: aggregate([{ from: 'worker-00', tensors: weights }]) });
    const robust = { rule: { name: 'median', byzantine: 0 } };
    expect([run(merge, robust)[1], run(merge)[1], run(train, robust)[1]]).toEqual([true, undefined, undefined]);
  });

  it('refuses a promise, and fields that its schema does not allow', () => {
    expect(() => run(() => Promise.resolve(train()))).toThrow('returned a promise');
    expect(() => run(train, {}, () => 'too many')).toThrow('too many');
  });
});

describe("a predictor's outputs", () => {
  const score = (values: number[], shape = [2, 2]) => scorePredictions({ shape, values }, rowsOf([0, 0], [0, 1]));
  const lossOfLogits = ([a, b, c, d]: number[]) => (Math.log1p(Math.exp(b - a)) + Math.log1p(Math.exp(c - d))) / 2;

  it('are probabilities if those of every row add up to 1, and a 0 costs a finite loss', () => {
    expect(score([0.8, 0.2, 0.6, 0.4])).toMatchObject({ accuracy: 0.5, loss: expect.closeTo(-Math.log(0.32) / 2, 5) });
    expect(score([1, 0, 1, 0]).loss).toBeCloseTo(-Math.log(1e-12) / 2, 4);
  });

  it.each([[[0.8, 0.2, 0.6, 0.402]], [[0.8, 0.198, 0.6, 0.4]], [[0.8, 0.2, -1, 2]]])('%j are logits', (values) => {
    expect(score(values).loss).toBeCloseTo(lossOfLogits(values), 5);
  });

  it('need a finite number for each row and class', () => {
    expect(() => score([0, 1], [2])).toThrow('need [2, 2]');
    expect(() => score([0, 1, 0, 1], [4, 1])).toThrow('need [2, 2]');
    expect(() => score([0, 1, 0, Number.NaN])).toThrow('NaN');
  });
});
