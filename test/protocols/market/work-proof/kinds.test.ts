import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { drawDigits } from '../../../../src/ml/data/digits.ts';
import { firstWeights } from '../../../../src/ml/models/first-weights.ts';
import { networkOf } from '../../../../src/ml/models/network.ts';
import { evaluateNetwork } from '../../../../src/ml/training/evaluation.ts';
import { trainNetwork } from '../../../../src/ml/training/training.ts';
import { decodeTensors, encodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { networkLimits } from '../../../../src/protocols/market/work-proof/contracts.ts';
import { accuracyOf, JobRefused, makeJob, type JobOptions } from '../../../../src/protocols/market/work-proof/kinds.ts';
import { stateDigest } from '../../../../src/protocols/market/work-proof/terms.ts';
import { stateAfter, takeStep } from '../../../../src/protocols/market/work-proof/training.ts';
import { quadrants, smallMlp, surrogate } from './small-jobs.ts';

describe('networks', () => {
  const digits = drawDigits(1, 960, 300);

  test.each([
    { name: 'softmax', inputs: 784, classes: 10 },
    { name: 'mlp', inputs: 784, hidden: 16, classes: 10 },
  ] as const)('$name learns the digits in integers as well as in floats', (model) => {
    const [batch, rate, epochs] = [32, 0.03, 4];
    const { work, state } = makeJob(model.name, { seed: 1, data: digits.train, batch, rate, hidden: 16 });
    const accuracy = accuracyOf(
      stateAfter(work, state, { first: 0, steps: epochs * work.batches.length }),
      digits.test,
    )!;
    const options = { seed: 1, worker: 'worker-00', round: 1, epochs, batch, rate, momentum: 0 };
    const { weights } = trainNetwork(networkOf(model), firstWeights(model, 1), digits.train, options);
    expect(accuracyOf(state, digits.test)).toBeLessThan(0.25);
    expect(accuracy).toBeGreaterThan(
      Math.max(0.7, evaluateNetwork(networkOf(model), weights, digits.test).accuracy - 0.04),
    );
  });

  test('the hidden layer learns what no line separates', () => {
    const [mlp, softmax] = (['mlp', 'softmax'] as const).map((kind) => {
      const { work, state } = makeJob(kind, { seed: 1, data: quadrants(256), batch: 16, hidden: 12, rate: 0.3 });
      return accuracyOf(stateAfter(work, state, { first: 0, steps: 400 }), quadrants(200, 1000));
    });
    expect(mlp).toBeGreaterThan(0.93);
    expect(softmax).toBeLessThan(0.7);
  });

  test.each([
    [networkLimits.features, 1, 1],
    [1, networkLimits.hidden, 1],
    [2, 2, networkLimits.batch],
  ])('no extreme state traps with %d features, %d hidden units and batches of %d', async (width, hidden, batch) => {
    const data = { ...quadrants(batch), width, values: new Float32Array(width * batch).fill(127 / 32) };
    const { work, state } = makeJob('mlp', { seed: 1, data, batch, hidden, rate: 1 });
    await fc.assert(
      fc.property(fc.array(fc.constantFrom(-32_768, 32_767, 0), { minLength: 8, maxLength: 8 }), (extremes) => {
        const extreme = encodeTensors(
          decodeTensors(state)!.map(({ shape, values }, tensor) => ({
            shape,
            values: Int16Array.from(values, (_, index) => extremes[2 * tensor + (index % 2)]!),
          })),
        );
        const { problem, gas } = takeStep({ ...work, state: extreme, batch: work.batches[0]!, step: 0 });
        expect({ problem, gas }).toEqual({ gas: work.stepGas });
      }),
      { numRuns: 20 },
    );
  });

  test('the result has the same bytes on every machine', () => {
    const { work, state } = makeJob('mlp', { seed: 1, data: digits.train, batch: 16, hidden: 8 });
    const digest = stateDigest(stateAfter(work, state, { first: 0, steps: 10 }));
    expect(digest).toMatchInlineSnapshot(`"781b8a660e3e21268d9fd2d5c71ccd6f6f08116c8399844ce8f23a0eef5eec3e"`);
  });

  test('a state of another kind or for other data has no accuracy', () => {
    expect([accuracyOf(surrogate.state, digits.test), accuracyOf(smallMlp.state, digits.test)]).toEqual([
      undefined,
      undefined,
    ]);
  });
});

describe('the surrogate', () => {
  const { work, state } = surrogate;

  test('its result depends on the first state, each step number and each batch', () => {
    const span = { first: 0, steps: 50 };
    const other = makeJob('surrogate', { seed: 2 });
    const results = [
      stateAfter(work, state, span),
      stateAfter(work, other.state, span),
      stateAfter(work, state, { ...span, first: 2 }),
      stateAfter(work, state, { ...span, steps: 49 }),
      ...[0, 1].map((index) =>
        stateAfter({ ...work, batches: work.batches.with(index, other.work.batches[0]!) }, state, span),
      ),
    ];
    expect(new Set(results.map((result) => stateDigest(result))).size).toBe(results.length);
  });

  test('it declares the gas that its caller gives', () => {
    expect(makeJob('surrogate', { seed: 1, stepGas: 1_000_000 })).toEqual({
      state,
      work: { ...work, stepGas: 1_000_000 },
    });
  });
});

test.each<[Partial<JobOptions>, string]>([
  [{ data: undefined }, 'needs data'],
  [{ data: { ...quadrants(4), targets: new Float32Array(8) } }, 'features and classes'],
  [{ batch: 0 }, 'batch is 0'],
  [{ hidden: 513 }, 'hidden is 513'],
  [{ rate: Number.NaN }, 'rate is NaN'],
  [{ stepGas: 1 }, 'stepGas is 1'],
  [{ data: { ...quadrants(8), values: quadrants(8).values.map((value) => 50 + value) } }, 'feature 0 is often beyond'],
  [{ data: { ...quadrants(1), width: 4096, values: new Float32Array(4096) }, hidden: 300 }, 'a referee takes'],
])('unusable options are refused in words: %#', (options, words) => {
  const make = (): unknown => makeJob('mlp', { seed: 1, data: quadrants(4), ...options });
  expect(make).toThrow(JobRefused);
  expect(make).toThrow(words);
});
