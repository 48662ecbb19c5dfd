/** What the tools of an own job compute on named tensors. */
import * as Schema from 'effect/Schema';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { aggregateTensors } from '../../../src/ml/own-jobs/aggregate.ts';
import { forgePartsTask } from '../../../src/ml/own-jobs/forge-parts.ts';
import { addGradientTerms, checkTerms } from '../../../src/ml/own-jobs/gradient-terms.ts';
import { findVectorPlaces, isOfModel, readStored, ResultWriter } from '../../../src/ml/own-jobs/job-values.ts';
import { changeSettings, makeOptimizer } from '../../../src/ml/own-jobs/named-optimizer.ts';
import { pack, unpackOrFindFault } from '../../../src/ml/own-jobs/packed.ts';
import { makeFlatModel, readTensors, writeTensors } from '../../../src/ml/own-jobs/tensors.ts';
import { Tensors, Vector } from '../../../src/protocols/learning/own-roles/vector.ts';
import { contextOf, makeStore } from '../federation.ts';

const context = contextOf(makeStore());
const model = makeFlatModel(2);
const tensor = (...values: number[]) => ({ shape: [values.length], values: Float32Array.from(values) });
const integers = (...values: number[]) => ({ ...tensor(...values), isInteger: true });

describe('the result of a job', () => {
  const schema = Schema.Struct({
    update: Schema.NullOr(Vector),
    parts: Schema.Array(Tensors),
    loss: Schema.Number,
    counts: Schema.Array(Schema.Array(Schema.Number)),
  });
  const write = (value: unknown) => new ResultWriter(model, context).write(value, schema.ast, '');

  it('is stored by its schema, and read back whole', () => {
    const named = { weight: tensor(1, 2), bias: integers(3) };
    const counts = { shape: [2, 2], values: [1, 2, 3, 4] };
    const written = write({ update: { numbers: tensor(4, 5) }, parts: [named], loss: tensor(0.5), counts });
    expect(readStored(written.update, [], { model }, context)).toEqual({ numbers: tensor(4, 5) });
    expect(readStored(written.parts[0], [], { model }, context)).toEqual(named);
    expect([isOfModel(written.update), isOfModel(written.parts[0])]).toEqual([true, false]);
    expect(JSON.stringify([written.loss, written.counts])).toBe('[0.5,[[1,2],[3,4]]]');
    expect(findVectorPlaces(schema.ast).fields).toMatchObject({ update: true, parts: { rest: false }, loss: false });
  });

  it.each([
    [{ update: { numbers: tensor(1) } }, 'in the shape [1]'],
    [{ update: {} }, 'no tensor numbers'],
    [{ update: { numbers: tensor(1, 2), more: tensor(1) } }, 'a tensor more'],
    [{ update: { numbers: tensor(1, Number.NaN) } }, 'NaN in update.numbers'],
    [{ parts: [{ a: { shape: [3], values: [1, 2] } }] }, 'needs 3'],
    [{ parts: [{ a: integers(0.5) }] }, 'whole numbers'],
    [{ parts: [{ a: integers(-(2 ** 24)) }] }, 'whole numbers'],
    [{ parts: [{ $a: tensor(1) }] }, 'a tensor named'],
    [{ loss: Infinity }, 'Infinity as loss'],
  ])('is refused in case %#', (value, reason) => {
    expect(() => write(value)).toThrow(reason);
  });
});

describe('an optimiser of named tensors', () => {
  const settings = { optimizer: 'sgd', rate: 0.1, momentum: 0, weightDecay: 0 };

  /** The algorithms of torch.optim for one weight, which starts at 2. */
  function descend({ optimizer, rate, momentum, weightDecay }, gradients: number[]): number {
    let [weight, mean, square] = [2, 0, 0];
    for (const [step, given] of gradients.entries()) {
      const gradient = optimizer === 'adamw' ? given : given + weightDecay * weight;
      if (optimizer === 'adamw') weight *= 1 - rate * weightDecay;
      mean = optimizer === 'sgd' ? momentum * mean + gradient : 0.9 * mean + 0.1 * gradient;
      square = 0.999 * square + 0.001 * gradient ** 2;
      const adaptive = mean / (1 - 0.9 ** (step + 1)) / (Math.sqrt(square / (1 - 0.999 ** (step + 1))) + 1e-8);
      weight -= rate * (optimizer === 'sgd' ? mean : adaptive);
    }
    return weight;
  }

  it.each([
    {},
    { momentum: 0.9 },
    { weightDecay: 0.5 },
    { optimizer: 'adam', weightDecay: 0.5 },
    { optimizer: 'adamw', weightDecay: 0.5 },
  ])('with %j moves each trained tensor by its own gradients, and no other', (changes) => {
    const changed = changeSettings(settings, changes);
    const step = makeOptimizer(changed, new Set(['fixed']));
    let weights = { a: tensor(2), b: tensor(2), fixed: tensor(2), unused: tensor(2) };
    for (const value of [1, -3, 2]) weights = step(weights, { a: tensor(value), b: tensor(4), fixed: tensor(1) });
    expect(weights.a.values[0]).toBeCloseTo(descend({ ...settings, ...changes }, [1, -3, 2]), 5);
    expect(weights.b.values[0]).toBeCloseTo(descend({ ...settings, ...changes }, [4, 4, 4]), 5);
    expect([weights.fixed, weights.unused]).toEqual([tensor(2), tensor(2)]);
  });

  it.each([
    [{}, 'no gradient'],
    [{ b: tensor(1) }, 'no such tensor'],
    [{ a: tensor(1, 2) }, 'has the shape'],
    [{ a: tensor(Number.NaN) }, 'not finite'],
  ])('refuses the gradients of case %#', (gradients, reason) => {
    expect(() => makeOptimizer(settings, new Set())({ a: tensor(1) }, gradients)).toThrow(reason);
  });

  it.each([{ lr: 1 }, { optimizer: 'lion' }, { rate: Infinity }])('refuses the settings %j', (changes) => {
    expect(() => changeSettings(settings, changes)).toThrow('optimiser');
  });

  it('adds the correction and the pull towards a point to a gradient', () => {
    const start = { a: tensor(1) };
    const add = (terms) =>
      addGradientTerms({ a: tensor(100) }, checkTerms(terms, start), { start, weights: { a: tensor(7) } }).a.values[0];
    const correction = { a: tensor(20) };
    const near = { weights: { a: tensor(3) }, strength: 0.5 };
    expect([{}, { correction }, { near }, { correction, near }].map(add)).toEqual([100, 120, 102, 122]);
    expect(add({ near: { ...near, strength: 0 } })).toBe(100);
    expect(() => add({ near: { ...near, strength: -1 } })).toThrow('a strength from 0');
  });
});

describe('the aggregate of named tensors', () => {
  const part = (worker: number, values: number[], samples?: number) => ({
    from: `worker-0${worker}`,
    tensors: { a: tensor(...values) },
    samples,
  });
  const aggregate = (parts, rule = { name: 'mean' }) => aggregateTensors(parts, { rule, round: 1 }, context)?.a;

  it('weighs by samples, and leaves out parts without a weight or with numbers that are not finite', () => {
    const unusable = [part(2, [9], 0), part(3, [9], -1), part(4, [9], Infinity), part(5, [Number.NaN])];
    expect(aggregate([part(0, [100]), ...unusable, part(1, [500], 3)])).toEqual(tensor(400));
    expect(aggregate(unusable)).toBeUndefined();
    expect(aggregate([part(0, [1], 0)])).toBeUndefined();
  });

  it('has the shapes of most senders, however many parts or samples another sends', () => {
    const warn = vi.spyOn(console, 'warn').mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const liar = part(0, [9, 9], 100);
    expect(aggregate([liar, liar, liar, part(1, [1]), part(2, [3])])).toEqual(tensor(2));
    expect(aggregate([liar, part(1, [1])])).toBeUndefined();
  });

  it('follows a robust rule only if enough usable parts remain for it', () => {
    const rule = { name: 'trimmed-mean', byzantine: 1 };
    expect(aggregate([part(0, [1]), part(1, [900]), part(2, [2])], rule)).toEqual(tensor(2));
    expect(aggregate([part(0, [1]), part(1, [Infinity]), part(2, [2])], rule)).toBeUndefined();
  });
});

describe('packed tensors', () => {
  const form = { model, seed: 1, worker: 'worker-00', round: 1 };
  const plain = writeTensors({ a: tensor(1, -3), labels: integers(0, 7) }, context);

  it('keep their integers exact under compression', () => {
    const signs = { ...form, compression: { name: 'sign', errorFeedback: true } };
    const { packed } = pack(signs, { plain, residual: null }, context);
    expect(readStored(packed, [], signs, context)).toEqual({ a: tensor(2, -2), labels: integers(0, 7) });
    const residual = context.write(new Uint8Array(4));
    expect(() => pack(signs, { plain, residual }, context)).toThrow('keep a separate residual');
  });

  it('are malformed without compression unless they have four bytes for each number', () => {
    const { packed } = pack(form, { plain, residual: null }, context);
    expect([...unpackOrFindFault(form, packed, context)]).toEqual([1, -3, 0, 7]);
    expect(unpackOrFindFault(form, { packedValues: plain.values }, context)).toMatch(/^16 bytes.*has 8$/u);
  });
});

describe('a forged message of tensors', () => {
  function forge(attack, own, honest = [], origins = []) {
    const write = (named) => writeTensors(named, context);
    const parts = { field: write(own) };
    const sender = { model, seed: 1, worker: 'worker-09', round: 1, liars: 1 };
    const overheard = { honest: honest.map((named) => ({ field: write(named) })), origins: origins.map(write) };
    const { update } = forgePartsTask.run({ ...sender, ...overheard, attack, parts, own: parts }, context);
    return readTensors(update.field, context);
  }
  const flip = { name: 'sign-flip', factor: 1 };

  it('keeps its integers, and is not cut to the range of a merge', () => {
    const forged = forge(flip, { logits: tensor(1_000, -3), labels: integers(4) });
    expect(forged).toEqual({ logits: tensor(-1_000, 3), labels: integers(4) });
  });

  it('has its change from the origin forged, if it is a model', () => {
    expect(forge(flip, { a: tensor(12) }, [], [{ b: tensor(1) }, { a: tensor(10) }])).toEqual({ a: tensor(8) });
  });

  it('takes each tensor from the honest senders that have its shape', () => {
    const honest = [{ a: tensor(2), b: tensor(10) }, { a: tensor(4) }, { a: tensor(9, 9) }];
    const forged = forge({ name: 'ipm', tau: 1 }, { a: tensor(1), b: tensor(1), c: tensor(5) }, honest);
    expect(forged).toEqual({ a: tensor(-3), b: tensor(-10), c: tensor(5) });
    expect(forge({ name: 'ipm', tau: 1 }, honest[0], honest)).toEqual({ a: tensor(-3), b: tensor(-10) });
  });
});
