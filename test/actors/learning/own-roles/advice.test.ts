/** What a run of own roles tells its author must be true, and must name what the author wrote. */
import * as orrery from 'orrery';
import { Count, Schema } from 'orrery';
import * as ml from 'orrery/ml';
import { deliver, expand, job, merge, Tensors, train, Vector } from 'orrery/ml';
import { describe, expect, test } from 'vitest';
import { first, runFlat, runOwnJobs, tensor } from './runs.ts';

const idle = job('idled', { gives: {}, run: () => ({}) });
const startIdle = (node) => idle(node, { round: 1 });

async function crashOf(parts): Promise<string> {
  const { run } = await runOwnJobs({ jobs: [idle], ...parts, count: 9 });
  expect(run.verdict).toBe('crash');
  return run.findings[0].message;
}

describe('an inexact function of Math in a handler', () => {
  test.for(['exp', 'log', 'pow', 'sin', 'cos'])('%s names an import that exists, and agrees with it', async (name) => {
    expect(await crashOf({ start: () => Math[name](2, 0.5) })).toContain(`import { ${name} } from 'orrery'`);
    for (const entryPoint of [orrery, ml]) expect(entryPoint[name](2, 0.5)).toBeCloseTo(Math[name](2, 0.5), 14);
  });

  test('that Orrery lacks names those that it has', async () => {
    expect(await crashOf({ start: () => Math.tanh(1) })).toContain('build it from { exp, log, pow, sin, cos }');
  });
});

test.for([
  ['start', (fail) => ({ start: fail })],
  ['idled', (fail) => ({ start: startIdle, on: { idled: fail } })],
  [
    'delivered',
    (fail) => ({ start: (node) => deliver(node, { round: 1, weights: first(node) }), on: { delivered: fail } }),
  ],
  [
    'jobFailed',
    (fail) => ({
      start: (node) => merge(node, { round: 1, weights: first(node), updates: [] }),
      on: { jobFailed: fail },
    }),
  ],
])('an error in the handler %s names that handler', async ([name, partsOf]) => {
  expect(await crashOf(partsOf(() => JSON.parse('{')))).toContain(`role loner, event ${name})`);
  expect(await crashOf(partsOf(() => Math.cos(1)))).toContain(`while it handled ${name};`);
});

describe('a role that writes tensors itself', () => {
  const takes = { parts: Schema.Array(Schema.Struct({ tensors: Tensors })), or: Schema.NullOr(Tensors), w: Vector };
  const take = job('took', { takes, gives: {}, run: () => ({}) });

  test.for([
    [{ parts: [{ tensors: {} }] }, 'parts.0.tensors is no Tensors'],
    [{ parts: [{ tensors: null }] }, 'parts.0.tensors is no Tensors'],
    [{ or: { w: { shape: [1], values: [1] } } }, 'or is no Tensors'],
    [{ w: {} }, 'w is no Vector'],
    [{ w: [1, 2] }, 'w is no Vector'],
  ])('as in %j is told that only a job makes them', async ([wrong, words]) => {
    const start = (node) => take(node, { round: 1, parts: [], or: null, w: first(node), ...wrong });
    const message = await crashOf({ jobs: [take], start });
    expect(message).toContain(`${words}, which only a job makes. For "nothing yet", declare Schema.NullOr(`);
  });

  test('is told so for a Packed too', async () => {
    expect(await crashOf({ start: (node) => expand(node, { round: 1, packed: {} }) })).toContain('is no Packed');
  });
});

describe("the scenario's rule", () => {
  const parts = ['a', 'b', 'c'].map((from) => ({ from, tensors: { w: tensor([1]) } }));
  const pool = job('pooled', { gives: { all: Tensors }, run: (_, { aggregate }) => ({ all: aggregate(parts) }) });
  const guess = job('guess', {
    gives: 'outputs',
    run(_, { aggregate, rows }) {
      const count = rows().x.shape[0];
      return tensor(Array(3 * count).fill(aggregate(parts).w.values[0]), [count, 3]);
    },
  });
  const mergeBy = (rule) => ({
    start: (node) => train(node, { round: 1, weights: first(node) }),
    on: {
      trained: ({ update, samples }, node) =>
        merge(node, { round: 1, weights: first(node), updates: [{ from: node.self, update, samples }], ...rule }),
    },
    count: 2,
  });
  const uses = {
    'a job that does not aggregate': { start: startIdle },
    'a merge by the mean': mergeBy({ rule: 'mean' }),
    'a merge': mergeBy({}),
    'the tool aggregate': { start: (node) => pool(node, { round: 1 }) },
    'a predictor that aggregates': { start: (node) => deliver(node, { round: 1, predict: guess({}) }) },
  };
  const median = { aggregate: 'median', byzantine: 0 };

  test.for([
    ['a job that does not aggregate', median, 'vacuous'],
    ['a job that does not aggregate', { preAggregate: 'static-clipping' }, 'vacuous'],
    ['a job that does not aggregate', {}, 'pass'],
    ['a merge by the mean', median, 'vacuous'],
    ['a merge', median, 'pass'],
    ['the tool aggregate', median, 'pass'],
    ['the tool aggregate', { preAggregate: 'static-clipping' }, 'pass'],
    ['a predictor that aggregates', median, 'pass'],
  ])('with %s and %j gives the verdict %s', async ([use, training, verdict]) => {
    const { run } = await runOwnJobs({ jobs: [idle, pool, guess], ...uses[use] }, { training });
    expect(run.verdict).toBe(verdict);
    expect(run.findings.some(({ message }) => message.endsWith('remove training.aggregate'))).toBe(verdict !== 'pass');
  });

  test('withstands an attacker in federated averaging, with no further key', async () => {
    const wrap = { device: { count: 2, as: 'sign-flip', factor: 20 } };
    const accuracyOf = async (training) =>
      (await runFlat({ training: { dataset: 'digits', ...training }, wrap })).measures['accuracy'];
    const withoutTrimming = await accuracyOf({ aggregate: 'trimmed-mean', byzantine: 0 });
    expect(await accuracyOf({ aggregate: 'trimmed-mean' })).toBeGreaterThan(withoutTrimming + 0.3);
  });
});

test.for([
  [{ on: 'train' }, 'lower the learning rate'],
  [{}, 'look for a division by 0'],
])('a job with %j that returns NaN is advised to %s', async ([parts, words]) => {
  for (const gives of [{ n: Count }, { n: Tensors }]) {
    const run = () => ({ n: gives.n === Count ? NaN : { w: tensor([NaN]) } });
    const bad = job('bad', { ...parts, gives, run });
    const { events } = await runOwnJobs({ jobs: [bad], start: (node) => bad(node, { round: 1 }) });
    expect(events[0].reason).toContain(words);
  }
});

test.for([
  [[2], 'This is the shared model of round 2. Named or personal models go on to round 5.'],
  [[5], ' held-out rows: accuracy'],
  [[], 'There is no shared model'],
])('shared models of the rounds %j beside a personal one of round 5 are summed up as: %s', async ([rounds, words]) => {
  const start = (node) => {
    for (const round of rounds) deliver(node, { round, weights: first(node) });
    deliver(node, { round: 5, weights: first(node), personal: true });
  };
  const { run } = await runOwnJobs(
    { jobs: [], start, count: rounds.length + 1 },
    {
      training: { clientTest: '20%' },
      expect: [{ sometimes: 'model-evaluated' }],
    },
  );
  expect(run.execution.outcome.result.lines[0]).toContain(words);
});
