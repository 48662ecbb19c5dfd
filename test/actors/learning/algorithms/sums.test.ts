/** What `combine` gets: sums under each way of protecting them, or single replies. */
import { describe, expect, test } from 'vitest';
import { computeProbabilities, locals, runLoop, takeMedian } from './plain-loops.ts';
import { defining, distance, makeProject, table, train } from './project.ts';

/** Writes three figures of the last round into the biases of the model. */
const showing = (parts: string, figures: string) =>
  defining(`${parts}
  combine: (given) => ({ weights: { ...given.weights, 'layer1.bias': { shape: [3], values: Float32Array.from(${figures}) } } }),`);

const magnitudes = (weighs: string) =>
  showing(
    `weighs: '${weighs}', sums: { large: [], small: [2], named: { a: [1, 1] } },
  local: (_, { rows }) => ({ large: 3e12 * rows().y.values.length, small: [1e-7, 0], named: { a: { shape: [1, 1], values: [-2] } } }),`,
    '[given.sum.large / 3e12, given.mean.small.values[0] / 1e-7, given.sum.named.a.values[0]]',
  );

const folder = makeProject({
  'rows.ts': magnitudes('rows'),
  'equally.ts': magnitudes('equally'),
  'ragged.ts': showing(
    `replies: ['labels', 'word'],
  local: ({ worker }, { rows }) => ({ labels: rows().y, word: worker.toUpperCase() }),`,
    `[given.replies.flatMap(({ labels }) => [...labels.values]).length, given.count,
    given.replies.filter(({ from, word, samples, labels }) => word === from.toUpperCase() && samples === labels.shape[0]).length]`,
  ),
  'addressed.ts': defining(`
  addressed: ['own'],
  replies: ['echo'],
  local: ({ own }) => ({ echo: own }),
  combine({ weights, replies }, { round }) {
    const right = replies.filter(({ from, echo }) => echo === \`\${from} after \${round - 1}\`).length;
    weights['layer1.bias'].values[0] += right;
    return { weights, own: Object.fromEntries(replies.map(({ from }) => [from, \`\${from} after \${round}\`])) };
  },`),
  'halved.ts': defining(
    `combine: ({ weights, mean }, { weightedSum }) => ({ weights: weightedSum(weights, [0.5, mean.update]) }),`,
  ),
  'biased.ts': defining(`
  broadcast: ['shift'],
  start: () => ({ shift: 0 }),
  combine: ({ weights, mean, shift }, { weightedSum }) => ({ weights: weightedSum(weights, mean.update), shift: shift + 10 }),
  predict({ weights, shift }, { rows, modelOutputs }) {
    const { shape, values } = modelOutputs(weights, rows().x);
    return { shape, values: values.map((logit, at) => (at % 3 === 1 ? logit + shift : logit)) };
  },`),
});

const scaffold = { strategy: './scaffold.ts' };

describe.for([{}, { secureAggregation: {} }])('with %j', (keys) => {
  test.for(['rows', 'equally'])('sums that weigh %s need no range', async (weighs) => {
    const { model, shares } = await train(folder, { strategy: `./${weighs}.ts`, rounds: 1, ...keys });
    const counts = Array.from(shares.values(), ({ count }) => count);
    const total = (term) => counts.reduce((sum, count) => sum + (weighs === 'rows' ? count : 1) * term(count), 0);
    const expected = [total((count) => count), 1, total(() => -2)];
    expect(model.slice(0, 3).map((figure, at) => figure / expected[at])).toEqual(
      expected.map(() => expect.closeTo(1, 5)),
    );
  });
});

test('a strategy without local trains as FedAvg does', async () => {
  const [own, builtIn] = [await train(folder, { strategy: './halved.ts' }), await train(folder, { serverRate: 0.5 })];
  expect(distance(own.model, builtIn.model)).toBeLessThan(1e-6);
});

test('a robust rule merges each sum', async () => {
  const trained = await train(folder, { ...scaffold, aggregate: 'median' });
  expect(
    distance(trained.model, runLoop(locals.scaffold, trained, { weighs: 'equally', merge: takeMedian }).model),
  ).toBeLessThan(1e-5);
});

test('the share of a sampled round is that of its workers', async () => {
  const trained = await train(folder, { ...scaffold, selection: { workers: 2 } });
  expect(trained.attendance.map(({ length }) => length)).toEqual(Array(6).fill(2));
  expect(distance(trained.model, runLoop(locals.scaffold, trained, { weighs: 'equally' }).model)).toBeLessThan(1e-5);
});

test.for(['./scaffold.ts', './ifca.ts'])('a liar spoils the mean of %s, and not the median', async (name) => {
  const strategy = name === './ifca.ts' ? { name, clusters: 1 } : name;
  const wrap = { worker: { count: 1, as: 'sign-flip', factor: 50 } };
  const measureLoss = async (aggregate) => {
    const keys = { strategy, aggregate, partition: 'iid', alpha: undefined, clientTest: '20%' };
    return (await train(folder, keys, { wrap })).measures.loss;
  };
  expect(await measureLoss('mean')).toBeGreaterThan(2);
  expect(await measureLoss('median')).toBeLessThan(0.8);
});

test.for(['alie', 'ipm', 'mimic', 'label-flip', 'stale-replay', 'any'])(
  'the attack %s forges sums and replies',
  async (as) => {
    for (const strategy of ['./scaffold.ts', './ifca.ts']) {
      const keys = { strategy, aggregate: 'median', clientTest: '20%', rounds: 3 };
      const [honest, attacked] = [
        await train(folder, keys),
        await train(folder, keys, { wrap: { worker: { count: 1, as } } }),
      ];
      expect(attacked.run.findings).toEqual([]);
      expect(attacked.run.observations.filter(({ kind }) => kind === 'task-failed')).toEqual([]);
      const mustMove = as !== 'any' && strategy === './scaffold.ts';
      expect(distance(attacked.model, honest.model) > 0 || !mustMove).toBe(true);
    }
  },
);

test('compression changes the sums only a little', async () => {
  const [plain, compressed] = [
    await train(folder, scaffold),
    await train(folder, { ...scaffold, compression: 'int8' }),
  ];
  expect(distance(plain.model, compressed.model)).toBeGreaterThan(0);
  expect(distance(plain.model, compressed.model)).toBeLessThan(0.02);
});

test.for(['rows', 'equally'])(
  'dp-fedavg clips all sums together, and adds its noise to each, under %s',
  async (weighs) => {
    const privacy = { mechanism: 'dp-fedavg', epsilon: 50, clip: 2, noiseMultiplier: 0.3 };
    const { run, model } = await train(folder, { strategy: `./${weighs}.ts`, rounds: 1, privacy });
    expect(run.findings).toEqual([]);
    // Each of the five workers adds at most the clip, and the noise has a deviation of 0.6.
    expect(Math.abs(3e12 * model[0] - 10)).toBeLessThan(3);
    expect(Math.abs(model[1])).toBeGreaterThan(100);
    expect(Math.abs(model[2])).toBeLessThan(3);
  },
);

test.for([1, 3])('single replies have any shape, at %i aggregators', async (aggregator) => {
  const { model } = await train(folder, { strategy: './ragged.ts', rounds: 2 }, { nodes: { worker: 5, aggregator } });
  expect(model.slice(0, 3)).toEqual([0.8 * table.length, 5, 5]);
});

test.for([1, 3])('each worker gets only what is addressed to it, at %i aggregators', async (aggregator) => {
  const { model } = await train(
    folder,
    { strategy: './addressed.ts', rounds: 4 },
    { nodes: { worker: 5, aggregator } },
  );
  expect(model[0]).toBe(3 * 5);
});

test('the personal models of all workers are scored on their held-out rows, and pooled', async () => {
  const { run, measures, personalOf } = await train(folder, { strategy: './ditto.ts', clientTest: '25%' });
  const lines = Buffer.concat(run.execution.outcome.rowList)
    .toString()
    .split('\n')
    .map((line) => line.split(','));
  const losses = lines
    .filter(([set]) => set === 'heldOut')
    .map(
      ([, worker, , line]) => -Math.log(computeProbabilities(personalOf(worker), table[line - 2])[table[line - 2][2]]),
    );
  expect(measures.personalLoss).toBeCloseTo(losses.reduce((sum, loss) => sum + loss) / losses.length, 5);
  const closed = run.observations.filter(({ kind }) => kind === 'round-closed');
  expect(closed.map(({ data }) => data.personalLoss)).toEqual([
    ...Array(5).fill(expect.any(Number)),
    expect.closeTo(measures.personalLoss, 6),
  ]);
});

test("a shared predictor is scored in place of the model, and the model's file has what it needs", async () => {
  const { run, measures } = await train(folder, { strategy: './biased.ts' });
  expect(measures.accuracy).toBeCloseTo(1 / 3, 1);
  expect(Buffer.from(run.execution.outcome.modelFile).toString('latin1')).toContain(String.raw`\"shift\":60`);
});
