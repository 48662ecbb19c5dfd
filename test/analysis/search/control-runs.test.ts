/** The control runs that tell a missed `expect` from the effect of a fault, on written calls. */
import { expect, test } from 'vitest';
import { CallLog, controlsOf, withCallPostponed } from '../../../src/analysis/search/expected-calls.ts';
import { calledKind, endedKind } from '../../../src/faults/calls/plan.ts';
import { observed } from '../../support/simulations/observations.ts';

/** A call is its id, its beginning and its end in ms, and its outcome. */
function logCalls(calls) {
  const log = new CallLog();
  for (const [call, from, to, outcome] of calls) {
    log.observe(observed(from, 'store-00', calledKind, { call, name: 'put', input: {} }));
    log.observe(observed(to, 'store-00', endedKind, { call, outcome }));
  }
  return log;
}

const makeScenario = (calls, workloads = []) => ({
  faults: [],
  virtualTimeMaxUs: 60e6,
  calls: {
    workloads,
    written: calls.flatMap(([id, from]) =>
      id.includes('-') ? [] : { id, trigger: { kind: 'time', atUs: 1_000 * from } },
    ),
  },
});

const describeCalls = ({ calls }) => calls.written.map(({ id, trigger }) => `${id}@${trigger.atUs}`).join(' ');

function listControls(calls, workloads) {
  const log = logCalls(calls);
  return [...controlsOf(makeScenario(calls, workloads), log, log.calls.get('get'))];
}

test('a line of several nodes is answered only if all of them answer', () => {
  const outcomesOf = (first, second) =>
    logCalls([
      ['a', 1, 2, first],
      ['a.store-01', 3, 4, second],
    ]).calls.get('a');
  expect(outcomesOf('answered', 'unknown')).toMatchObject({ fromUs: 1_000, toUs: 4_000, outcome: 'unknown' });
  expect(outcomesOf('declined', 'answered').outcome).toBe('declined');
});

test('an answered call takes effect at its end, a declined one never, and an open one never or after all answers', () => {
  const calls = [
    ['open', 1, 2, 'unknown'],
    ['put', 2, 5, 'answered'],
    ['no', 3, 6, 'declined'],
    ['get', 8, 9, 'declined'],
    ['later', 10, 11, 'answered'],
  ];
  expect(listControls(calls).map(describeCalls)).toEqual([
    'put@5000 get@8000 later@10000',
    'open@5001 put@5000 get@8000 later@10000',
  ]);
  expect(listControls(calls.slice(1))).toHaveLength(1);
});

test('each of several open calls is left out alone, and together with the later ones', () => {
  const calls = [...['a', 'b', 'c'].map((id, place) => [id, place, 5, 'unknown']), ['get', 8, 9, 'answered']];
  const kept = listControls(calls).map((control) =>
    control.calls.written
      .slice(0, -1)
      .map(({ id }) => id)
      .join(''),
  );
  expect(kept).toEqual(['', 'abc', 'bc', 'ac', 'a', 'ab']);
});

test('a workload with an unanswered call is also replaced by its answered calls', () => {
  const calls = [
    ['c1-1', 1, 2, 'answered'],
    ['c1-2', 3, 4, 'unknown'],
    ['get', 8, 9, 'answered'],
  ];
  const controls = listControls(calls, [{ clients: 1 }]);
  expect(controls.map((control) => [describeCalls(control), control.calls.workloads.length])).toEqual([
    ['get@8000', 1],
    ['get@8000 c1-1@2000', 0],
  ]);
});

test.each([
  [2_000, 12e6, 70e6],
  [30_000, 60e6, 90e6],
])(
  'a call at %i ms is postponed by its time or by ten seconds, with all later calls and the limit',
  (from, atUs, limitUs) => {
    const scenario = makeScenario([
      ['put', from - 1],
      ['get', from],
      ['also', from],
    ]);
    const postponed = withCallPostponed(scenario, { line: 'get', fromUs: 1_000 * from });
    expect(postponed.calls.written.map(({ trigger }) => trigger.atUs)).toEqual([1_000 * (from - 1), atUs, atUs]);
    expect(postponed.virtualTimeMaxUs).toBe(limitUs);
  },
);
