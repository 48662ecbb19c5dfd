/** What the hunt of a service learns from written calls of its run without faults. */
import { expect, test } from 'vitest';
import { findServiceLearner } from '../../src/run/service-baseline.ts';
import { observed } from '../support/simulations/observations.ts';

const operations = { list: { input: { fields: {} }, changes: false }, buy: { input: { fields: {} }, changes: true } };
const roles = new Map(['api', 'store'].map((name) => [name, { isProgram: true, operations }]));
const scenario = {
  nodes: { api: [0], store: [0] },
  expect: [],
  calls: { workloads: [{ untilUs: 5e6 }], ending: { probes: {} } },
};
const learner = findServiceLearner(scenario, { roles });

/** A call is answered within a millisecond, unless it says otherwise. */
function makeRun(calls, { failed = [], unserved = [], written = [] } = {}) {
  const observations = calls.flatMap(({ tookMs = 1, ...end }, index) => [
    observed(0, 'api-00', 'world-operation-called', { call: `c0-${index}` }),
    observed(tookMs, 'api-00', 'world-operation-ended', { call: `c0-${index}`, outcome: 'answered', ...end }),
  ]);
  return {
    observations: [...observations, observed(9, '', 'world-probed', { unserved })],
    failed,
    isWritten: (path) => written.includes(path),
  };
}

const listed = { name: 'list', result: [] };
const bought = { name: 'buy', result: 1 };
const refused = (name, status) => ({ name, outcome: 'declined', reason: `status ${status}` });

test.each([
  ['always works', [bought], {}],
  ['never works', [refused('buy', 500)], { fails: ['buy'] }],
  ['is sometimes refused', [bought, refused('buy', 409)], { declines: ['buy'] }],
  ['sometimes breaks', [bought, refused('buy', 500)], {}],
])('an operation that %s is excused no more than its run without faults shows', (_, calls, excused) => {
  expect(learner.learn(makeRun([listed, ...calls])).criteria).toEqual({
    'finally.baseline': { lists: ['list'], ...excused },
  });
});

test.each([
  ['recovers', ['buy'], [listed], false],
  ['recovers', ['buy', 'list'], [listed], true],
  ['recovers', [], [listed], true],
  ['recovers', ['buy'], [refused('list', 500)], true],
  ['linearizable', ['buy'], [listed], true],
])(
  'a run without faults that misses %s, with %j unserved, ends the hunt unless one broken operation explains it (case %#)',
  (property, unserved, calls, hasFailed) => {
    expect(learner.learn(makeRun([...calls, refused('buy', 500)], { failed: [property], unserved })) === 'failed').toBe(
      hasFailed,
    );
  },
);

test('a scenario without faults gets chaos, with kills within the median time of each change', () => {
  const calls = [{ ...listed, tookMs: 7 }, ...[100, 3, 20].map((tookMs) => ({ ...bought, tookMs }))];
  expect(learner.learn(makeRun(calls)).settings).toEqual({
    chaos: { until: '5s', atOnce: { api: 1, store: 1 } },
    'chaos.midCall': { buy: '20ms' },
  });
  expect(learner.learn(makeRun(calls, { written: ['faults'] })).settings).toEqual({});
});

test("the latency is lowered if more than a quarter of the calls time out, but never against the user's own", () => {
  const late = { name: 'buy', outcome: 'unknown', reason: 'timedOut' };
  const isLowered = (calls, parts) => learner.adjust(makeRun([late, ...calls], parts)) !== undefined;
  expect([
    isLowered([bought, bought]),
    isLowered([bought, bought, bought]),
    isLowered([], { written: ['network.latency'] }),
  ]).toEqual([true, false, false]);
});
