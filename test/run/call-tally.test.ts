/** The counts of a run's calls, and what the scenario expects of them, on written observations. */
import { expect, test } from 'vitest';
import { unroutedWords } from '../../src/authoring/protocols/http-calls.ts';
import { calledKind, endedKind } from '../../src/faults/calls/plan.ts';
import { CallTally, expectationOfCall } from '../../src/run/call-tally.ts';
import { observed } from '../support/simulations/observations.ts';

const line = (id, expected) => ({ id, name: 'get', expect: expected, trigger: { kind: 'time' }, who: { kind: 'all' } });
const answered = { outcome: 'answered' };
const declined = (reason) => ({ outcome: 'declined', reason });

/** A call is its id and its end, which an open call lacks. Call N begins at N seconds. */
function tallyCalls(plan, calls, expectations = []) {
  const tally = new CallTally({ written: [], workloads: [], ...plan }, expectations);
  for (const [place, [call, end]] of calls.entries()) {
    tally.observe(observed(1_000 * place, 'api-00', calledKind, { call, name: 'get' }));
    if (end === undefined) continue;
    const { node = 'api-00', ms = 1, ...data } = end;
    tally.observe(observed(1_000 * place + ms, node, endedKind, { call, name: 'get', ...data }));
  }
  return tally;
}

const listMissing = (tally) => tally.missing(0, 0).map((finding) => `${finding.class}: ${finding.property}`);

test('calls are counted by their outcomes, and only answers have latencies', () => {
  const ends = [
    { ...answered, ms: 10 },
    { ...answered, ms: 120 },
    { ...answered, ms: 20 },
    declined('no'),
    { outcome: 'unknown' },
    undefined,
  ];
  const calls = ends.map((end, place) => [`c1-${place}`, end]);
  // The 99th percentile of three values lies 98 % of the way from the second to the third.
  expect(tallyCalls({}, calls).counts()).toEqual({ answered: 3, declined: 1, open: 2, medianMs: 20, p99Ms: 118 });
  expect(tallyCalls({}, calls.slice(3)).counts()).toEqual({ answered: 0, declined: 1, open: 2 });
});

test('a call fails the run if it has an expectation and ends otherwise, at any of its nodes', () => {
  const wrong = { ...declined('full'), isUnexpected: true };
  const written = [line('a', 'answered'), line('b', 'answered'), line('c')];
  expect(
    tallyCalls({ written }, [
      ['a', answered],
      ['b.api-01', wrong],
      ['c', wrong],
    ]).broken,
  ).toMatchObject([
    { class: 'fail', property: expectationOfCall('b'), message: 'get was declined (full), and had to be answered' },
  ]);
});

test.each([
  ['answered', [`stalled: ${expectationOfCall('a')}`]],
  ['declined', [`stalled: ${expectationOfCall('a')}`]],
  ['unknown', []],
  [undefined, []],
])('a call that must be %s and is open at the end gives %j', (expected, findings) => {
  expect(listMissing(tallyCalls({ written: [line('a', expected)] }, [['a']], [{ kind: 'sometimes' }]))).toEqual(
    findings,
  );
});

test.each([
  [[line('a')], 'always', [['a', declined('no')]], ['vacuous: a call of the scenario is answered']],
  [[line('a')], 'sometimes', [['a', declined('no')]], []],
  [
    [line('a'), line('b')],
    'always',
    [
      ['a', answered],
      ['b', declined('no')],
    ],
    [],
  ],
  [
    [line('a'), line('b', 'declined')],
    'always',
    [
      ['a', declined('no')],
      ['b', declined('no')],
    ],
    [],
  ],
  [[line('a')], 'always', [], ['vacuous: the call a is made']],
])('written calls need one answer unless something else must happen (case %#)', (written, kind, calls, findings) => {
  expect(listMissing(tallyCalls({ written }, calls, [{ kind: 'always' }, { kind }]))).toEqual(findings);
});

test('each workload needs an answer, unless it ends with a stop and probes follow', () => {
  const calls = [
    ['c2-1', answered],
    ['c1-1', declined('no')],
    ['c3-1', declined('no')],
  ];
  const judge = (untilStop, ending) =>
    listMissing(tallyCalls({ workloads: [{ clients: 2 }, { clients: 1, untilStop }], ending }, calls)).filter((text) =>
      text.includes('workload'),
    );
  const finding = 'vacuous: a call of workload 2 is answered';
  const probed = { probes: { ignore: [] } };
  expect([judge(false, probed), judge(true, {}), judge(true, probed)]).toEqual([[finding], [finding], []]);
});

test.each([
  [undefined, ['vacuous: the final checks are made']],
  [{ isIncomplete: true }, ['vacuous: every key gets a final read']],
  [{}, []],
])('final checks that end with %j give %j', (data, findings) => {
  const tally = tallyCalls({ ending: {} }, []);
  if (data !== undefined) tally.observe(observed(1, '', 'world-verified', data));
  expect(listMissing(tally)).toEqual(findings);
});

test('an operation without a route makes a run vacuous, unless it was answered or expected to fail', () => {
  const unrouted = ['a', declined(`status 404${unroutedWords}`)];
  expect(listMissing(tallyCalls({}, [unrouted]))).toEqual(['vacuous: a call of get is answered']);
  expect(listMissing(tallyCalls({}, [unrouted, ['b', answered]]))).toEqual([]);
  expect(listMissing(tallyCalls({ written: [line('a', 'declined')] }, [unrouted]))).toEqual([]);
});

const failed = declined('status 500');

test.each([
  ['two failures', [failed, failed], false],
  ['three failures', [failed, failed, failed], true],
  ['an answer among the failures', [failed, failed, answered, failed], false],
  ['an answer after the failures', [failed, failed, failed, answered], false],
  ['failures at two nodes', [failed, failed, { ...failed, node: 'api-01' }], false],
  ['a mistake of the client', [failed, failed, declined('status 400')], false],
  ['a rate limit', [failed, failed, declined('status 429')], true],
  ['a node that is down', [failed, failed, declined('nodeDown')], false],
])('an outage takes three unserved calls in a row at one node: %s', (_, ends, isOutage) => {
  const tally = tallyCalls(
    {},
    ends.map((end, place) => [`c1-${place}`, end]),
  );
  expect([tally.findOutage(() => true) !== undefined, tally.findOutage(() => false)]).toEqual([isOutage, undefined]);
});

test.each([
  ['probe:1', {}, true],
  ['c1-3', {}, false],
  ['probe:1', { probes: { ignore: ['get'] } }, false],
  ['probe:1', { baseline: { fails: ['get'] } }, false],
])('failures up to the call %s under the ending %j are an outage: %s', (last, ending, isOutage) => {
  const tally = tallyCalls(
    { ending },
    ['c1-1', 'c1-2', last].map((call) => [call, failed]),
  );
  expect(tally.findOutage(() => true) !== undefined).toBe(isOutage);
});

test('an expectation is judged when its call has ended, or was made in a complete run', () => {
  const written = [line('ended', 'answered'), line('open', 'answered'), line('unmade', 'declined'), line('free')];
  const tally = tallyCalls({ written }, [['ended', answered], ['open']]);
  const listJudged = (isComplete) => tally.listJudgements(isComplete).map(({ isJudged }) => isJudged);
  expect([listJudged(false), listJudged(true)]).toEqual([
    [true, false, false],
    [true, true, false],
  ]);
  expect(tally.listPending()).toEqual([expectationOfCall('open')]);
});

test('the first three refusals of written calls are told, and so are operations that never worked', () => {
  const reasons = ['nodeDown', 'a', 'b', 'c', 'd'];
  const calls = [...reasons.map((reason) => [reason, declined(reason)]), ['c1-1', failed]];
  const plan = { written: reasons.map((id) => line(id)) };
  const refusals = ['a', 'b', 'c'].map((reason) => `get at api-00 was declined (${reason}).`);
  expect(tallyCalls(plan, calls).listRefusals()).toEqual([
    ...refusals,
    'get never worked: its last call was declined (status 500).',
  ]);
  expect(tallyCalls(plan, [...calls, ['c1-2', answered]]).listRefusals()).toEqual(refusals);
});
