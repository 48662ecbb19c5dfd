/** The laws of one merge or sum, on written runs. */
import { expect, test } from 'vitest';
import { devices, evenRounds, firstWeights, server, WrittenRun } from './written-runs.ts';

const [one, other] = devices;

test.each([
  [1, 1, ['supports'], ['supports']],
  [1, 2, ['breaks'], []],
  [2, 1, ['supports'], ['supports']],
  [2, 2, ['supports'], ['breaks']],
  [2, 3, ['breaks'], []],
])(
  'an update that is trained %i times and counted %i times gives once %j and repeat %j',
  (trainings, uses, once, repeat) => {
    const run = new WrittenRun();
    const [update] = Array.from({ length: trainings }, () => run.train(one, 1, firstWeights));
    // An update counts twice whoever has passed it on.
    run.merge(
      1,
      firstWeights,
      Array.from({ length: uses }, (_, place) => [update, 1 / uses, devices[place % 2]]),
    );
    expect([run.listVerdicts('once'), run.listVerdicts('repeat')]).toEqual([once, repeat]);
  },
);

test.each([
  [one, []],
  [server, []],
  [other, ['round 1 counts the update of device-00 twice']],
])('with the adversary %s, a doubled update of device-00 gives the violations %j', (adversary, violations) => {
  const run = new WrittenRun();
  run.adversaries.add(adversary);
  const [part] = run.trainAll(1, firstWeights);
  run.merge(1, firstWeights, [part, part]);
  expect(run.listViolations('once')).toEqual(violations);
});

test('a training that reaches the server in the aggregates of two edges counts twice', () => {
  const judgeEdges = (learners) => {
    const run = new WrittenRun();
    const updates = devices.map((device) => run.train(device, 1, firstWeights));
    const parts = ['edge-00', 'edge-01'].map((edge, place) => [
      run.sum(edge, 1, { [updates[learners[place]]]: 1 }),
      0.5,
      edge,
    ]);
    run.merge(1, firstWeights, parts);
    return run.listViolations('once');
  };
  expect(judgeEdges([0, 1])).toEqual([]);
  expect(judgeEdges([1, 1])).toEqual(['round 1 counts the update of device-01 for round 1 twice, by way of two nodes']);
});

test.each(['merge', 'sum'])('a %s may add an update again only to weights that lack it', (job) => {
  const run = new WrittenRun();
  const update = run.train(one, 1, firstWeights);
  const add = (round, weights) =>
    job === 'merge'
      ? run.merge(round, weights, [[update, 1, one]])
      : run.sum(server, round, { [weights]: 1, [update]: 1 });
  const model = run.deliver(1, add(1, firstWeights));
  add(2, firstWeights);
  add(3, model);
  expect(run.listVerdicts('spent')).toEqual(['supports', 'supports', 'breaks']);
  expect(run.listVerdicts('spent', { waives: ['spent'] })).toEqual([]);
});

test('a sum that subtracts an update from the weights does not count it again', () => {
  const run = new WrittenRun();
  const update = run.train(one, 1, firstWeights);
  run.sum(server, 2, { [run.merge(1, firstWeights, [[update, 1, one]])]: 1, [update]: -1 });
  expect(run.listVerdicts('spent')).toEqual(['supports']);
});

test('a repeated training that is added again breaks the law repeat, and not the law spent', () => {
  const run = new WrittenRun();
  const model = run.merge(1, firstWeights, run.trainAll(1, firstWeights));
  run.merge(2, model, run.trainAll(1, firstWeights));
  expect([run.listViolations('spent').length, run.listViolations('repeat').length]).toEqual([0, 1]);
});

test('an aggregate is spent at the node that has counted it, and not where its trainings came by another way', () => {
  const run = new WrittenRun();
  const update = run.train(one, 1, firstWeights);
  const part = [run.sum('edge-00', 1, { [update]: 1 }), 1, 'edge-00'];
  const model = run.merge(1, firstWeights, [[update, 1, one]]);
  run.merge(3, run.merge(2, model, [part]), [part]);
  expect(run.listVerdicts('spent')).toEqual(['supports', 'supports', 'breaks']);
});

/** A run whose round 4 counts a fresh update, and one that was trained from a model of the given age. */
function writeStaleRun({ age, label = 4 - age, factor = 0.5, rows = 10 }) {
  const run = new WrittenRun();
  const models = run.writeRounds(evenRounds(3).map(() => [1, 0]));
  const stale = run.train(other, label, models[3 - age], { rows });
  run.merge(4, models[3], [...run.trainAll(4, models[3], [0.5, 0]), [stale, factor, other]]);
  return run;
}

test.each([
  [0, 'none', 'supports'],
  [1, 'none', 'breaks'],
  [1, undefined, 'breaks'],
  [1, { rounds: 1 }, 'tolerates'],
  [2, { rounds: 1 }, 'breaks'],
  [3, { rounds: 3 }, 'tolerates'],
  [3, { rounds: 2 }, 'breaks'],
])('an update of age %i under the staleness %j %s the law', (age, staleness, verdict) => {
  expect(writeStaleRun({ age }).listVerdicts('staleness', { staleness }).at(-1)).toBe(verdict);
});

test.each([
  [0, 4, 'supports'],
  [1, 3, 'supports'],
  [1, 4, 'breaks'],
])('an update of age %i that is labelled as round %i %s the law base in round 4', (age, label, verdict) => {
  expect(writeStaleRun({ age, label }).listVerdicts('base').at(-1)).toBe(verdict);
});

test.each([
  [0.5, 10, 'breaks'],
  [1, 20, 'breaks'],
  [0.49, 10, 'tolerates'],
  [0.6, 20, 'tolerates'],
  [0.4, 5, 'tolerates'],
])(
  'beside a fresh update of factor 0.5 and 10 rows, a stale one of factor %d and %i rows %s the discount',
  (factor, rows, verdict) => {
    const declarations = { staleness: { rounds: 2, discounted: true } };
    expect(writeStaleRun({ age: 1, factor, rows }).listVerdicts('staleness', declarations).at(-1)).toBe(verdict);
  },
);

test.each([
  [true, 1],
  [false, 0],
])(
  'if it is %s that a model descends from an own job with a stale update, the end finds %i violations',
  (isCounted, count) => {
    const run = new WrittenRun();
    const models = run.writeRounds([[1, 0]]);
    const { weights } = run.step(2, [
      ['weights', models[1]],
      ['updates[]', run.train(other, 1, firstWeights)],
    ]);
    if (isCounted) run.deliver(2, weights);
    expect(run.listViolations('staleness')).toEqual([]);
    run.end();
    expect(run.listViolations('staleness')).toHaveLength(count);
  },
);
