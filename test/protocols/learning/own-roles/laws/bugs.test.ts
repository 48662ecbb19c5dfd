/** Each law finds a planted bug under one written fault, and the sound twin passes under the same fault. */
import { expect, test } from 'vitest';
import { makeBuffered, makePeers } from './others.ts';
import { faults, listSentences, runPlain, runWithLaws } from './runs.ts';
import { makeStar } from './star.ts';

test.each([
  ['keepsByArrival', [], 'slowAnswer', /^round 2 counts the update of device-00 twice$/u],
  ['keepsByArrival', ['trainsAgain'], 'slowAnswer', /^round 2 counts the update of device-00 twice$/u],
  ['keepsUpdates', [], 'missedRound', /^round \d adds the update of device-00 for round \d to weights that hold it/u],
  [
    'keepsOldBase',
    [],
    'lostRound',
    /^round \d counts the update of device-00, which was trained from a model that is/u,
  ],
  ['shrinksWithoutAll', [], 'missedRound', /^the model of round \d is made of models whose factors add up to 0.990$/u],
  [
    'restoresOldWeights',
    [],
    'serverRestart',
    /^the model of round 4 at server-00 lacks the update of device-0\d for round 4/u,
  ],
  ['forgetsRound', [], 'serverRestart', /^server-00 delivers its model of round 4 as round 0$/u],
  ['forgetsMomentum', ['momentum'], 'serverRestart', /^after the restart of server-00, its step of round 5 carries/u],
  [
    'serverRateByOwnCount',
    ['fallingServerRate'],
    'serverRestart',
    /^the updates of round 5 weigh 1 together, .* 0.25$/u,
  ],
  ['rateByOwnCount', ['fallingRate'], 'deviceRestart', /^device-00 trains round \d at a rate of 0.2, and round/u],
  ['keepsRowsOfAttempt', [], 'failedAttempt', /^the 5 updates of round \d weigh 0.8\d+ together, but as many of/u],
  ['restsForEver', ['rests'], 'missedRound', /^device-00 is up, but has not trained in the 5 rounds up to round \d/u],
  ['trustsSerials', [], 'deviceRestart', /^device-00 has trained rounds \d+ to \d+, and no model counts these/u],
])('a server or device that %s (%j) is found after a %s', async (bug, habits, fault, sentence) => {
  const words = { faults: faults[fault], training: { rounds: bug === 'trustsSerials' ? 14 : 10 } };
  const [first] = listSentences(await runWithLaws(makeStar([bug, ...habits]), words));
  expect(first).toMatch(sentence);
  expect(listSentences(await runWithLaws(makeStar(habits), words))).toEqual([]);
});

test.each([
  ['fixedFactors', /^the model of round \d is made of models whose factors add up to 0.800$/u],
  ['forgetsWeights', /^device-00 trains round \d from a model that lacks the update of/u],
])('peers with the bug %s are found after a restart', async (bug, sentence) => {
  const words = { faults: [{ ...faults.deviceRestart[0], restart: '600ms' }] };
  expect(listSentences(await runWithLaws(makePeers([bug]), words))).toContainEqual(expect.stringMatching(sentence));
  expect(listSentences(await runWithLaws(makePeers(), words))).toEqual([]);
});

test('an asynchronous server that forgets which updates it has taken is found', async () => {
  const hold = { from: { server: 'all' }, to: { device: 'all' }, hold: true };
  const words = {
    faults: [
      { id: 'cut', at: 'round 3', for: '100ms', link: hold },
      { id: 'kill', at: { observe: 'round-opened', where: { round: 4 } }, powerOff: { server: 1 }, restart: '50ms' },
    ],
  };
  const [first] = listSentences(await runWithLaws(makeBuffered(['forgetsTaken']), words));
  expect(first).toMatch(/^round \d adds the update of device-0\d for round \d to weights that hold it already$/u);
  expect(listSentences(await runWithLaws(makeBuffered(), words))).toEqual([]);
});

test('a learner that is dropped before its first training is found', async () => {
  const words = {
    faults: [{ id: 'down', at: 'round 1', kill: { device: '0..0' }, restart: '1s' }],
    training: { rounds: 10 },
  };
  const [first] = listSentences(await runWithLaws(makeStar(['restsForEver']), words));
  expect(first).toMatch(/^device-00 is up, but has not trained in the \d rounds/u);
});

test('a learner that rests until its next heartbeat is not starved, however slow that is', async () => {
  const words = { faults: faults.missedRound, training: { rounds: 60 } };
  const run = await runWithLaws(makeStar(['restsForEver', 'beats']), words);
  expect(run.execution.virtualUs).toBeGreaterThan(5_000_000);
  expect(listSentences(run)).toEqual([]);
});

test('an update that is merged alone, and then again, is found', async () => {
  const words = { nodes: { server: 1, device: 1 }, training: { laws: { server: ['spent'] } } };
  const [first] = listSentences(await runPlain(makeStar(['mergesFirstAgain']), words));
  expect(first).toBe('round 2 adds the update of device-00 for round 1 to weights that hold it already');
});

test('a learner that is never asked fails the run without faults', async () => {
  const run = await runWithLaws(makeStar(['leavesOneOut']));
  expect(listSentences(run)).toEqual([
    'device-04 has rows and never trains, although 4 other learners train in every round',
  ]);
});

test('a bug is found under a robust rule, and beside an attacker', async () => {
  const attacked = {
    training: { aggregate: 'median', byzantine: 1 },
    wrap: { device: { who: '4..4', as: 'sign-flip' } },
  };
  const run = await runWithLaws(makeStar(['keepsByArrival']), { ...attacked, faults: faults.slowAnswer });
  expect(listSentences(run)).toEqual(['round 2 counts the update of device-00 twice']);
});
