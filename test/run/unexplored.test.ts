/** Which findings a wait of the simulated database excuses, and when a blocked query fails a run. */
import { expect, test } from 'vitest';
import { blockedKind, limitedKind, noCrashName } from '../../src/kernel/user-code/program-lines.ts';
import { excuseDelays } from '../../src/run/unexplored.ts';
import { observed } from '../support/simulations/observations.ts';

/** The observations of a wait between two moments in seconds. It lasts if it has no end. */
const wait = (kind, from, to) => [
  observed(1_000 * from, 'api-00', kind, { isWaiting: true, reason: 'a query waits' }),
  observed(1_000 * from, 'api-01', kind, { isWaiting: false }),
  ...(to === undefined ? [] : [observed(1_000 * to, 'api-00', kind, { isWaiting: false })]),
];
const finding = (verdict, property, seconds) => ({ class: verdict, property, at: seconds * 1e6, message: 'wrong' });

function makeRun(findings, { open = 1, ...parts } = {}) {
  const expectations = [
    { name: 'safe', kind: 'always', isJudged: true },
    { name: 'done', kind: 'eventually', isJudged: true },
  ];
  const operations = { get: { before: { open: 0 }, during: { open: 0 }, after: { open } } };
  return {
    findings: [],
    summary: { findings },
    evidence: { expectations, operations },
    complete: true,
    virtualUs: 20e6,
    activeFaults: [],
    ...parts,
  };
}

const listClasses = (run) => [...run.findings, ...run.summary.findings].map((one) => one.class);

test.each([
  ['stalled', '', 20, 'vacuous'],
  ['stalled', '', 5, 'vacuous'],
  ['stalled', '', 4.9, 'stalled'],
  ['fail', 'done', 20, 'vacuous'],
  ['fail', 'safe', 6, 'fail'],
  ['fail', 'an invariant', 6, 'fail'],
  ['crash', '', 8, 'vacuous'],
  ['crash', '', 8.1, 'crash'],
  ['fail', noCrashName, 8, 'vacuous'],
  ['fail', noCrashName, 8.1, 'fail'],
])('after a wait from 5 s to 6 s, a finding %s of "%s" at %d s is %s', (verdict, property, seconds, result) => {
  expect(listClasses(excuseDelays(makeRun([finding(verdict, property, seconds)]), wait(limitedKind, 5, 6)))).toEqual([
    result,
  ]);
});

test.each([
  [6, 'vacuous'],
  [7, 'stalled'],
])('a system that settles at %i s and does not recover from a wait up to 6 s is %s', (seconds, result) => {
  const observations = [...wait(limitedKind, 5, 6), observed(1_000 * seconds, '', 'world-settled')];
  expect(listClasses(excuseDelays(makeRun([finding('stalled', 'recovers', 20)]), observations))).toEqual([result]);
});

test('an excuse leaves wrong results standing, and marks only its own expectation as not judged', () => {
  const run = makeRun([finding('fail', 'safe', 7)], { findings: [finding('fail', 'done', 7)] });
  const excused = excuseDelays(run, wait(limitedKind, 5, 6));
  expect(listClasses(excused)).toEqual(['vacuous', 'fail']);
  expect(excused.evidence.expectations.map(({ isJudged }) => isJudged)).toEqual([true, false]);
});

test.each([
  ['is ten seconds old', wait(blockedKind, 10), {}, ['fail']],
  ['is younger', wait(blockedKind, 10.1), {}, []],
  ['has ended', wait(blockedKind, 1, 19), {}, []],
  ['has ended with its node', [...wait(blockedKind, 1), observed(2_000, 'api-00', 'world-killed')], {}, []],
  ['leaves no call open', wait(blockedKind, 1), { open: 0 }, []],
  ['is in an incomplete run', wait(blockedKind, 1), { complete: false }, []],
  ['is under a fault', wait(blockedKind, 1), { activeFaults: ['cut'] }, []],
  ['is beside a simulated wait', [...wait(blockedKind, 1), ...wait(limitedKind, 2)], {}, []],
  ['is in a vacuous run', wait(blockedKind, 1), { findings: [finding('vacuous', '', 20)] }, ['vacuous', 'fail']],
  [
    'explains a stall',
    [...wait(blockedKind, 1), ...wait(limitedKind, 2, 3)],
    { findings: [finding('stalled', '', 20)] },
    ['stalled'],
  ],
])('a block that %s gives the right findings', (_, observations, parts, classes) => {
  expect(listClasses(excuseDelays(makeRun([], parts), observations))).toEqual(classes);
});
