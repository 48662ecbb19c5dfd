/** A mistake in a strategy is named with its line, and ends the training. What cannot go together is refused by name. */
import { expect, test } from 'vitest';
import { defining, makeProject, train } from './project.ts';

const keeps = 'combine: () => ({}),';

/** Each mistake is in line 4 of its file. A wrong result is named with the definition, which begins in line 3. */
const mistakes = {
  throwing: [
    "local() { throw new RangeError('no rows'); },",
    /throwing\.ts:4: the function local threw RangeError: no rows/u,
  ],
  shape: [
    `sums: { h: [2] }, local: () => ({ h: [1, 2, 3] }), ${keeps}`,
    /shape\.ts:3: the function local returned h in the shape \[3\], and sums declares \[2\]/u,
  ],
  infinite: [
    `sums: { h: [] }, local: () => ({ h: 1 / 0 }), ${keeps}`,
    /infinite\.ts:3: the function local returned .*h/u,
  ],
  lacking: ['local: () => ({}),', /lacking\.ts:3: the function local returned no update/u],
  undeclared: ['local: ({ weights }) => ({ weights, control: 1 }),', /"control", which the strategy does not declare/u],
  promise: ['local: async ({ weights }) => ({ weights }),', /returned a promise/u],
  server: ["combine() { throw new Error('singular'); },", /server\.ts:4: the function combine threw Error: singular/u],
  state: ["serverState: ['m'], combine: () => ({ m: NaN }),", /state\.ts:3: the function combine returned NaN as m/u],
  weights: ['combine: () => ({ weights: {} }),', /weights\.ts:3: the function combine returned weights with/u],
};

const folder = makeProject({
  ...Object.fromEntries(Object.entries(mistakes).map(([name, [parts]]) => [`${name}.ts`, defining(parts)])),
  'impure.ts': `let calls = 0;\n${defining("serverState: ['n'], combine: () => ({ n: (calls += 1) }),")}`,
  'one-worker.ts': defining(
    "local: ({ weights, worker }) => ({ weights: worker === 'worker-01' ? weights.no.such : weights }),",
  ),
  'gradient.ts': defining(`sums: { g: [2] }, local: () => ({ g: [1, 2] }), ${keeps}`),
  'addressed.ts': defining(`addressed: ['own'], local: ({ weights }) => ({ weights }), ${keeps}`),
  'clash.ts': defining("workerState: ['weights'], local: ({ weights }) => ({ weights }),"),
  'both.ts': defining(`sums: ['update'], replies: ['a'], local: () => ({}), ${keeps}`),
  'unused-rule.ts': defining(`replies: ['a'], local: () => ({ a: 1 }), ${keeps}`),
});

async function expectStop(keys: object, reason: RegExp, words: object = {}) {
  const { run } = await train(folder, keys, words);
  expect(run.verdict).not.toBe('pass');
  const stop = run.observations.find(({ kind }) => kind === 'training-stopped');
  expect(stop.data.reason).toMatch(reason);
  expect(run.observations.filter(({ kind }) => kind === 'task-failed').length).toBeLessThan(20);
}

test.for(Object.keys(mistakes))('%s.ts stops the training with its line', async (name) => {
  await expectStop({ strategy: `./${name}.ts` }, mistakes[name][1]);
});

test('the run names a mistake at one worker, although the others finish the training', async () => {
  const { run } = await train(folder, { strategy: './one-worker.ts' });
  expect(run.execution.outcome.warnings).toEqual([
    expect.stringContaining('first at worker-01: one-worker.ts:4: the function local threw'),
  ]);
});

test('a committee whose members compute different results stops with that reason', async () => {
  await expectStop({ strategy: './impure.ts' }, /the aggregators compute different results in round 1/u, {
    nodes: { worker: 5, aggregator: 3 },
  });
  expect((await train(folder, { strategy: './impure.ts' })).run.findings).toEqual([]);
});

test('a robust rule that combine does not apply to single replies stops the training', async () => {
  await expectStop({ strategy: './unused-rule.ts', aggregate: 'median' }, /training\.aggregate has no effect/u);
});

const ifca = { strategy: './ifca.ts', clientTest: '20%' };
const scaffold = { strategy: './scaffold.ts' };

test.for([
  [{ ...ifca, secureAggregation: {} }, 'training.secureAggregation: strategy ./ifca.ts sends single replies'],
  [{ ...ifca, compression: 'int8' }, 'training.compression: strategy ./ifca.ts sends single replies'],
  [
    { ...ifca, privacy: { mechanism: 'dp-fedavg', epsilon: 8 } },
    'training.privacy: strategy ./ifca.ts sends single replies',
  ],
  [{ ...ifca, workerMomentum: 0.9 }, 'training.workerMomentum: strategy ./ifca.ts has no sum named update'],
  [
    { ...scaffold, privacy: { mechanism: 'dp-sgd', epsilon: 8 } },
    'whose steps get no noise: take the mechanism dp-fedavg',
  ],
  [{ ...scaffold, personal: ['layer1.bias'] }, 'keep these layers under workerState'],
  [{ ...scaffold, gradientNormMax: 1 }, 'training.gradientNormMax: strategy ./scaffold.ts trains in its own function'],
  [
    { strategy: './gradient.ts', aggregate: 'fltrust' },
    'training.aggregate: strategy ./gradient.ts has no sum named update',
  ],
  [{ strategy: './ditto.ts' }, 'write clientTest: 20%'],
  [{ strategy: { name: './ditto.ts', lambda: -1 } }, 'expected a number from 0'],
  [{ strategy: './addressed.ts', secureAggregation: {} }, 'addresses values to single workers'],
  [{ strategy: './ditto.ts', privacy: { mechanism: 'dp-fedavg', epsilon: 8 } }, 'whose scores would have no noise'],
  [{ strategy: './clash.ts' }, 'no state can have the name weights'],
  [{ strategy: './both.ts' }, 'it has both sums and replies'],
])('%j is refused', async ([keys, message]) => {
  await expect(train(folder, keys)).rejects.toThrow(message);
});
