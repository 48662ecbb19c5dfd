/** When sites get the defaults for tables, and how those follow the line, the rounds and the number of sites. */
import { expect, it } from 'vitest';
import {
  adviseOnSlowSteps,
  chooseTableSteps,
  planTableTraining,
  withSiteDefaults,
} from '../../../../src/protocols/learning/learner/site-defaults.ts';

const unwritten = {
  dataset: 'sites',
  model: 'mlp',
  rate: 'auto',
  aggregate: 'mean',
  sites: { columns: { a: 'number', b: 'number' } },
};

function defaultsOf(written: object, { count = 4, siteDefaults = chooseTableSteps, ...line } = {}) {
  const nodes = new Map([['worker', Array(count).fill(0)]]);
  const input = { nodes, isWritten: ([, key]) => key in written, bandwidthBitsPerSecond: Infinity, ...line };
  return withSiteDefaults({ ...unwritten, ...written }, input, { key: 'training', role: 'worker', siteDefaults });
}

it.each([
  [{}, 100, true, true],
  [{ optimizer: 'sgd' }, 4, true, true],
  [{}, 101, true, false],
  [{ trainer: 'a.py' }, 4, true, false],
  [{ model: './model.ts' }, 4, true, false],
  [{ aggregate: 'median' }, 4, true, false],
  [{ preAggregate: 'nnm' }, 4, true, false],
  [{ compression: 'int8' }, 4, true, false],
  [{ rate: 0.1 }, 4, false, false],
  [{ optimizer: 'adam' }, 4, false, false],
  [{ privacy: {} }, 4, false, false],
  [{ sites: {} }, 4, false, false],
])('with %j at %i sites, the table is untuned: %s, and plain: %s', (written, count, isUntunedTable, isPlainTable) => {
  expect(defaultsOf(written, { count, siteDefaults: (_, facts) => facts })).toMatchObject({
    isUntunedTable,
    isPlainTable,
  });
});

it('the sites share the penalties, and written keys stay as they are', () => {
  const steps = { rounds: 40, localSteps: 20, momentum: 0.9, rateSchedule: 'cosine', gradientNormMax: 3 };
  expect(defaultsOf({})).toEqual({ ...unwritten, ...steps, l2Penalty: 3 / 4, adaptivePenalty: (3.5 * 2) / 4 });
  expect(defaultsOf({ model: 'softmax' })).toEqual({ ...unwritten, ...steps, model: 'softmax', l2Penalty: 3 / 4 });
  const written = { weightDecay: 0, momentum: 0 };
  expect(defaultsOf(written)).toEqual({ ...unwritten, ...steps, ...written });
  expect(defaultsOf({ dataset: 'digits' })).toEqual({ ...unwritten, dataset: 'digits' });
});

it.each([
  [{}, { bandwidthBitsPerSecond: 1_000_001, latencyUs: 199_999 }, 40, 20],
  [{}, { bandwidthBitsPerSecond: 1_000_000 }, 20, 40],
  [{}, { latencyUs: 200_000 }, 20, 40],
  [{ bandwidth: [5_000_000, 1_000_000] }, {}, 20, 40],
  [{ rounds: 25 }, { latencyUs: 200_000 }, 25, 32],
  [{ rounds: 80 }, {}, 80, 20],
  [{ rounds: 5 }, {}, 5, 40],
])('with %j on the line %j, sites train %i rounds of %i steps', (written, line, rounds, localSteps) => {
  expect(defaultsOf(written, line)).toMatchObject({ rounds, localSteps });
});

it('on a narrow line, two vectors in a message halve the rounds, unless the model is linear', () => {
  const input = { isWritten: () => false, siteCount: 4, line: { bandwidthBitsPerSecond: 1_000 } };
  const plan = (model, vectorsSent) => planTableTraining({ ...unwritten, model }, input, { vectorsSent });
  expect(
    [plan('mlp', 2), plan('mlp', 4), plan('softmax', 2)].map(({ defaults, workFactor }) => [
      defaults.rounds,
      workFactor,
    ]),
  ).toEqual([
    [10, 4],
    [5, 4],
    [20, 2],
  ]);
});

it('fewer than 500 steps at the automatic rate get a warning, with Adam or without momentum', () => {
  const warns = (keys, steps = 499) =>
    adviseOnSlowSteps({ ...unwritten, momentum: 0, ...keys }, 'training', steps).length > 0;
  expect([warns({}), warns({ optimizer: 'adam', momentum: 0.9 })]).toEqual([true, true]);
  expect([warns({}, 500), warns({ momentum: 0.9 }), warns({ privacy: {} }), warns({ rate: 0.1 })]).toEqual([
    false,
    false,
    false,
    false,
  ]);
});
