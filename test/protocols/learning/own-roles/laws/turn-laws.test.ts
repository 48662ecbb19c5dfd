/** The laws of taking part, on written turns. Round N begins at N seconds. */
import { expect, test } from 'vitest';
import { TurnLaws } from '../../../../../src/protocols/learning/own-roles/laws/turn-laws.ts';
import { observed } from '../../../../support/simulations/observations.ts';
import { devices, makeSetting, server } from './written-runs.ts';

const [steady, watched] = devices;
const always = () => true;
const firstOnly = (round) => round === 1;

/** `trains` and `isCounted` say in which rounds the watched learner takes part. `events` come before round 2. */
function judge({ rounds, trains = always, isCounted = always, events = [], setting, timerUs, unknownRound }) {
  const laws = new TurnLaws(makeSetting(setting), 'device');
  if (timerUs !== undefined) laws.noteTimer(observed(0, watched, 'timer', { delayUs: timerUs }));
  for (let round = 1; round <= rounds; round += 1) {
    if (round === 2) for (const event of events) laws.noteWorldEvent(event);
    const learners = trains(round) ? devices : [steady];
    for (const node of learners) laws.noteTurn(observed(1_000 * round, node, 'job-done'), round, true);
    const counted = learners.filter((node) => node === steady || isCounted(round)).map((learner) => ({ learner }));
    laws.noteCounted(round === unknownRound ? undefined : counted);
  }
  return laws.judgeEnd();
}

const isBroken = (law, run) => judge(run).some((check) => check.law === law && check.violation !== undefined);
const listSupport = (law, run) => judge(run).flatMap((check) => (check.law === law ? check.supportsLaw : []));

/** A fault that hits at 1 s. */
const withFault = (groups, seconds, setting = {}) => ({
  events: [observed(1_000, '', 'world-fault-hit', { fault: 'cut' })],
  setting: { disturbances: new Map([['cut', { groups, lengthUs: seconds * 1e6 }]]), ...setting },
});
const withoutServers = {
  honestNodes: new Map([
    ['server', []],
    ['device', devices],
  ]),
};
const withTimers = { rolesWithTimers: new Set(['device']) };

test('a learner is left out once it has missed five whole rounds', () => {
  expect([6, 7].map((rounds) => isBroken('turns', { rounds, trains: firstOnly }))).toEqual([false, true]);
});

// When round 7 begins, the last four rounds have begun at 3, 4, 5 and 6 s.
test.each([
  ['a fault of it ends before the last four rounds', withFault([[watched]], 1.9), true],
  ['a fault of it ends as the last four rounds begin', withFault([[watched]], 2), false],
  ['a fault of the server lasts', withFault([[server]], 9), false],
  ['a fault of unknown nodes lasts', withFault([[]], 9), false],
  ['a fault of a learner and the server lasts', withFault([[steady, server]], 9), false],
  ['a fault of another learner lasts', withFault([[steady]], 9), true],
  ['a fault of another peer lasts', withFault([[steady]], 9, withoutServers), false],
  ['another learner is cut off from the rest', withFault([[steady], [server, watched]], 9), true],
  ['the rest is split as well', withFault([[steady], [server], ['edge-00']], 9), false],
  ['there are adversaries', { setting: { hasAdversaries: true } }, false],
  ['it is down', { events: [observed(1_500, watched, 'world-killed')] }, false],
  ['the server is down', { events: [observed(1_500, server, 'world-killed')] }, false],
  ['another learner is down', { events: [observed(1_500, steady, 'world-killed')] }, true],
  [
    'it came back early',
    { events: [observed(1_500, watched, 'world-killed'), observed(1_600, watched, 'world-restored')] },
    true,
  ],
  [
    'it came back late',
    { events: [observed(1_500, watched, 'world-killed'), observed(3_000, watched, 'world-restored')] },
    false,
  ],
  ['twice its timer has passed', { setting: withTimers, timerUs: 3.5e6 }, true],
  ['twice its timer has not passed', { setting: withTimers, timerUs: 3.6e6 }, false],
  ['it has no rows', { setting: { section: { ofNodes: { [watched]: { samples: 0 } } } } }, false],
])('whether a silent learner breaks the law turns is decided when %s', (_, circumstances, breaks) => {
  expect(isBroken('turns', { rounds: 7, trains: firstOnly, ...circumstances })).toBe(breaks);
});

test('a learner that trains again after a long pause is excused only if it has timers', () => {
  const run = { rounds: 8, trains: (round) => round === 1 || round === 8 };
  expect([isBroken('turns', run), isBroken('turns', { ...run, setting: withTimers })]).toEqual([true, false]);
});

test.each([
  [5, [], []],
  [6, [], [true, true]],
  [6, [2, 4, 6], [true, true]],
  [6, [2, 3], [true, false]],
  [6, [5, 6], [true, false]],
])('%i rounds of which a learner misses %j support the law turns as %j', (rounds, missed, support) => {
  expect(listSupport('turns', { rounds, trains: (round) => !missed.includes(round) })).toEqual(support);
});

test.each([
  ['four of its updates are uncounted', { rounds: 6 }, false],
  ['five of its updates are uncounted', { rounds: 7 }, true],
  ['a fault ends before the last four', { rounds: 7, ...withFault([[watched]], 1.9) }, true],
  ['a fault ends with the first of the last four', { rounds: 7, ...withFault([[watched]], 2) }, false],
  ['one model is unknown', { rounds: 7, unknownRound: 2 }, false],
])('whether a learner that no model counts breaks the law heard is decided when %s', (_, run, breaks) => {
  expect(isBroken('heard', { isCounted: firstOnly, ...run })).toBe(breaks);
});

test('the law heard is supported if at most two updates wait to be counted', () => {
  const supportWith = (every) => listSupport('heard', { rounds: 6, isCounted: (round) => round % every === 0 });
  expect([supportWith(2), supportWith(3)]).toEqual([
    [true, true],
    [true, false],
  ]);
});

test('a learner that never trains breaks the law everyone, in four rounds without faults and adversaries', () => {
  const run = { rounds: 4, trains: () => false };
  const variants = [{}, { rounds: 3 }, withFault([[steady]], 0), { setting: { hasAdversaries: true } }];
  expect(variants.map((variant) => isBroken('everyone', { ...run, ...variant }))).toEqual([true, false, false, false]);
});

test.each([
  [0, true],
  [2, false],
  [4, false],
])('if a learner misses round %i of four, the support for the law everyone is %s', (missed, supports) => {
  expect(listSupport('everyone', { rounds: 4, trains: (round) => round !== missed })).toEqual([supports]);
});
