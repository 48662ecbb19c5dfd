/** The order of the calls that the ready checkers judge, and the calls that the report of an anomaly shows. */
import { expect, test } from 'vitest';
import { reportAnomaly, unexpectedItem } from '../../../src/checker/ready/anomalies.ts';
import { isAcknowledgedBy, isFinal, mayShow, noteSeen, supersedes } from '../../../src/checker/ready/calls.ts';

const makeCall = (beginTick, endTick, parts = {}) => ({
  client: 'c1',
  node: 'n-00',
  verb: 'add',
  status: 'acknowledged',
  beginTick,
  endTick,
  called: { words: `add(${beginTick})`, at: 10 * beginTick },
  ended: { words: '', at: 10 * endTick },
  ...parts,
});

test('a call is final only if it began after the system had settled', () => {
  expect([0, 4, 6, 8].map((settledTick) => isFinal(makeCall(5, 7), { settledTick }))).toEqual([
    false,
    true,
    false,
    false,
  ]);
});

test.each([
  ['acknowledged', true, true],
  ['open', false, true],
  ['pending', false, true],
  ['declined', false, false],
])('a write that is %s is owed to later calls (%s), and may be read (%s)', (status, isOwed, mayBeRead) => {
  const write = makeCall(3, 5, { status });
  expect([4, 6].map((tick) => isAcknowledgedBy(write, tick))).toEqual([false, isOwed]);
  expect([2, 4].map((endTick) => mayShow(makeCall(1, endTick), write))).toEqual([false, mayBeRead]);
});

test.each([
  ['follows it at its node', 'n-00', 5, 'per-node', [], true],
  ['overlaps it at its node', 'n-00', 2, 'per-node', [], false],
  ['follows it elsewhere in real time', 'n-01', 5, 'real-time', [], true],
  ['overlaps it in real time', 'n-01', 2, 'real-time', [], false],
  ['follows it at a node that has not shown it', 'n-01', 5, 'per-node', [['n-00', 4]], false],
  ['follows it at a node that has shown it', 'n-01', 5, 'per-node', [['n-01', 4]], true],
  ['follows it at a node that shows it too late', 'n-01', 5, 'per-node', [['n-01', 6]], false],
])('whether a write must win over another is known if it %s', (_, node, beginTick, order, seen, wins) => {
  const earlier = makeCall(1, 3, { seenTicks: new Map(seen) });
  expect(supersedes(makeCall(beginTick, 9, { node }), earlier, order)).toBe(wins);
});

test('a node has seen a write from the end of the first read that no other write explains', () => {
  const history = { calls: [makeCall(1, 2), makeCall(3, 4)] };
  noteSeen(makeCall(5, 6), [0, 1], history);
  noteSeen(makeCall(7, 8), [1], history);
  noteSeen(makeCall(9, 10), [1], history);
  expect(history.calls.map(({ seenTicks }) => seenTicks)).toEqual([undefined, new Map([['n-00', 8]])]);
});

test('an anomaly is a violation at the last answer, and its timeline keeps open calls open', () => {
  const wrong = makeCall(4, 6, { verb: 'read', retryReason: 'lost' });
  const related = [makeCall(2, 3, { status: 'open', retryReason: 'timedOut' }), makeCall(1, 5, { status: 'declined' })];
  const outcome = reportAnomaly({ because: 'wrong', wrong, related: [...related, wrong] });
  expect(outcome).toMatchObject({ applies: true, holds: false, failedAt: { at: 60 }, timeline: { omitted: 0 } });
  expect(outcome.because).toBe('wrong; add(2) was retried (timedOut)');
  expect(outcome.facts.map(({ words }) => words)).toEqual(['add(1) was declined', 'add(4) was answered']);
  expect(outcome.timeline.calls).toMatchObject([
    { outcome: 'declined', from: 0, to: 3, endedAt: 50 },
    { outcome: 'open', from: 1, to: 5, endedAt: null },
    { outcome: 'unexplained', from: 2, to: 4, endedAt: 60 },
  ]);
});

test('a long anomaly shows the wrong call and its seven most important reasons', () => {
  const [wrong, ...related] = Array.from({ length: 10 }, (_, index) => makeCall(20 - 2 * index, 21 - 2 * index));
  const { calls, omitted } = reportAnomaly({ because: '', wrong, related }).timeline;
  expect([calls.map(({ calledAt }) => calledAt), omitted]).toEqual([[60, 80, 100, 120, 140, 160, 180, 200], 2]);
});

test('an unexpected item names the last declined write of it', () => {
  const writes = [makeCall(1, 2, { status: 'declined' }), makeCall(3, 4, { status: 'declined' }), makeCall(7, 8)];
  expect(unexpectedItem(makeCall(5, 6), 'x', writes).related).toEqual([writes[1]]);
  expect(unexpectedItem(makeCall(5, 6), 'x', writes.slice(2)).related).toEqual([]);
});
