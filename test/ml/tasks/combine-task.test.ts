/** The merge of a user's own roles, on a model whose weights are 10 and 20. */
import { expect, it } from 'vitest';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { makeFlatModel } from '../../../src/ml/own-jobs/tensors.ts';
import { combineTask } from '../../../src/ml/tasks/combine-task.ts';
import { contextOf, makeStore } from '../federation.ts';

const context = contextOf(makeStore());
const write = (values: number[]) => context.write(bytesOfFloats(Float32Array.from(values)));
const read = (blob) => [...floatsOfBytes(context.read(blob))];
const part = (worker: number, values: number[], more = {}) => ({
  from: `worker-0${worker}`,
  vector: write(values),
  isModel: false,
  samples: 1,
  ...more,
});

function combine(parts, rule = { name: 'mean' }) {
  const input = { model: makeFlatModel(2), weights: write([10, 20]), before: null, round: 1, rule, parts };
  const combined = combineTask.run(input, context);
  return { ...combined, update: read(combined.update), weights: read(combined.weights) };
}

it.each([1, 0.125, 2 ** 30])('weighs updates and whole models by samples of 1 and 3 times %d', (unit) => {
  const parts = [part(1, [4, 0], { samples: unit }), part(0, [10, 24], { samples: 3 * unit, isModel: true })];
  expect(combine(parts)).toEqual({
    update: [1, 3],
    weights: [11, 23],
    samples: 4 * unit,
    counted: [1, 0],
    rejected: [],
  });
});

it.each([
  ['wrongSize', [1], {}],
  ['wrongSamples', [1, 1], { samples: -1 }],
  ['wrongSamples', [1, 1], { samples: 2 ** 32 + 1 }],
  ['nonFiniteUpdate', [1, Number.NaN], {}],
  ['overflowingUpdate', [1, 1_000], {}],
  ['malformed', [1], { packs: 'vector' }],
  ['malformed', [1, 1], { packs: 'tensors' }],
])('leaves a part out as %s in case %#, and blames no learner without rows', (reason, values, more) => {
  const parts = [part(0, [9, 9], { samples: 0 }), part(1, values, more), part(2, [2, 3], { packs: 'vector' })];
  expect(combine(parts)).toMatchObject({ update: [2, 3], samples: 1, counted: [2], rejected: [{ index: 1, reason }] });
});

it('applies a robust rule only if enough parts remain for it', () => {
  const rule = { name: 'trimmed-mean', byzantine: 1 };
  const honest = [part(0, [1, 4]), part(1, [2, 3])];
  expect(combine([...honest, part(2, [50, -50])], rule)).toMatchObject({ update: [2, 3], weights: [12, 23] });
  expect(() => combine([...honest, part(2, [50])], rule)).toThrow('1 were left out');
  expect(() => combine([])).toThrow('no update to merge');
});
