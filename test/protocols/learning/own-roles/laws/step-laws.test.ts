/** The laws of the step from one delivered model to the next, on written runs. */
import { expect, test } from 'vitest';
import { devices, firstWeights, server, WrittenRun } from './written-runs.ts';

const [one, other] = devices;
const both = (factor) => [factor, factor];
const alone = (factor) => [factor, 0];

function writeRun(factorsByRound, rows) {
  const run = new WrittenRun();
  run.writeRounds(factorsByRound, rows);
  return run;
}

test.each([
  [
    [both(0.5), both(0.5), both(0.5)],
    ['supports', 'supports'],
  ],
  [
    [both(0.5), both(0.5), both(0.499)],
    ['supports', 'breaks'],
  ],
  [
    [both(0.5), both(0.4), both(0.3)],
    ['tolerates', 'tolerates'],
  ],
  [
    [both(0.5), both(0.5), alone(0.3), both(0.4)],
    ['supports', 'breaks'],
  ],
  [
    [both(0.5), both(0.5), [0.5, 0.4]],
    ['supports', 'tolerates'],
  ],
  [
    [alone(1), alone(1), both(0.5), both(0.4)],
    ['supports', 'tolerates'],
  ],
])('rounds with the factors %j give steady %j', (factors, verdicts) => {
  expect(writeRun(factors).listVerdicts('steady')).toEqual(verdicts);
});

test.each([
  [
    [both(0.5), both(0.5), both(0.4)],
    ['supports', 'supports'],
  ],
  [[both(0.5), both(0.5 + 1e-9)], ['supports']],
  [[both(0.5), both(0.501)], ['breaks']],
  [[alone(0.5), both(0.5), alone(2)], []],
  [[both(0.4), alone(1), both(0.5)], ['breaks']],
])('rounds with the factors %j give rate %j', (factors, verdicts) => {
  expect(writeRun(factors).listVerdicts('rate')).toEqual(verdicts);
});

test.each([
  [[0.1, 0.2, 0.3], []],
  [[0.2, 0.2, 0.3], []],
  [[0.2, 0.1, 0.05], ['supports']],
  [
    [0.2, 0.1, 0.1, 0.11],
    ['supports', 'breaks'],
  ],
])('a learner that trains at the rates %j gives rate %j', (rates, verdicts) => {
  const run = new WrittenRun();
  for (const [place, rate] of rates.entries()) run.train(one, place + 1, firstWeights, { rate });
  expect(run.listVerdicts('rate')).toEqual(verdicts);
});

test('only a rate that all learners share is a schedule, and a repeated round is not judged', () => {
  const run = new WrittenRun();
  for (const round of [1, 2, 3]) {
    run.train(one, round, firstWeights, { rate: 1 / round });
    run.train(other, round, firstWeights, { rate: 2 / round });
  }
  run.train(one, 3, firstWeights, { rate: 1 });
  expect(run.listVerdicts('rate')).toEqual(['supports', 'tolerates']);
});

test.each([
  ['rows', [0.25, 0.75], ['supports']],
  ['rows', [0.75, 0.25], ['breaks']],
  ['rows', [0.5, 0.5], ['breaks']],
  ['equally', [0.5, 0.5], ['supports']],
  ['equally', [0.25, 0.75], ['breaks']],
  ['rows', alone(1), []],
  [undefined, [0.1, 0.9], []],
])('with weighs: %s, the factors %j of 10 and 30 rows give %j', (weighs, factors, verdicts) => {
  expect(writeRun([factors], [10, 30]).listVerdicts('weighs', { weighs })).toEqual(verdicts);
});

test.each([
  [[both(0.5), both(0.5), alone(1)], ['supports'], ['breaks']],
  [[both(0.5), both(0.5), alone(0.5)], ['breaks'], ['supports']],
  [[both(0.5), both(0.5), alone(0.7)], [], []],
  [[both(0.5), both(0.5), both(0.5)], [], []],
  [[both(0.5), alone(1)], [], []],
  // A rate that has halved twice is expected to halve again. One that has halved once cannot be predicted.
  [[both(0.8), both(0.4), both(0.2), alone(0.2)], ['supports'], ['breaks']],
  [[both(0.8), both(0.4), both(0.2), alone(0.1)], ['breaks'], ['supports']],
  [[both(0.8), both(0.4), alone(0.4)], [], []],
])('the factors %j give %j for renormalise and %j for countAsZero', (factors, ofRenormalise, ofZero) => {
  const run = writeRun(factors);
  const verdicts = ['renormalise', 'countAsZero', undefined].map((missing) => run.listVerdicts('missing', { missing }));
  expect(verdicts).toEqual([ofRenormalise, ofZero, []]);
});

const stateCases = [
  { restarts: true, keeps: true, verdict: 'supports' },
  { restarts: true, keeps: false, verdict: 'breaks' },
  { restarts: false, keeps: false, verdict: 'tolerates' },
];

test.each(stateCases)(
  "a server's momentum $verdict the law state (restart: $restarts, kept: $keeps)",
  ({ restarts, keeps, verdict }) => {
    const run = new WrittenRun();
    let [model, kept] = [firstWeights, {}];
    for (const round of [1, 2, 3]) {
      if (round === 3 && restarts) run.restart(server);
      if (round === 3 && !keeps) kept = {};
      const momentum = run.sum(server, round, { ...kept, [run.train(one, round, model)]: 1 });
      model = run.deliver(round, run.sum(server, round, { [model]: 1, [momentum]: 1 }));
      kept = { [momentum]: 0.9 };
    }
    expect(run.listVerdicts('state')).toEqual(['supports', verdict]);
  },
);

/** A learner corrects each update by its last one, but for the last round if it `keeps` nothing. */
function judgeCorrections(rounds, { restarts, keeps }) {
  const run = new WrittenRun();
  let kept = {};
  for (let round = 1; round <= rounds; round += 1) {
    if (round === rounds && restarts) run.restart(one);
    if (round === rounds && !keeps) kept = {};
    const corrected = run.sum(one, round, { ...kept, [run.train(one, round, firstWeights)]: 1 });
    run.merge(round, firstWeights, [[corrected, 1, one]]);
    kept = { [corrected]: 0.5 };
  }
  return run.listVerdicts('state');
}

test.each(stateCases)("a learner's correction $verdict the law state (restart: $restarts, kept: $keeps)", (conduct) => {
  expect(judgeCorrections(3, conduct)).toEqual(['supports', conduct.verdict]);
});

test('a learner may lose the state that it has never used', () => {
  expect(judgeCorrections(2, { restarts: true, keeps: false })).toEqual(['tolerates']);
});
