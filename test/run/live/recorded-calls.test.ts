/** The calls of a live run, written out for its re-creation. */
import { expect, test } from 'vitest';
import { endedKind } from '../../../src/faults/calls/plan.ts';
import { recordedCalls, withRecordedCalls } from '../../../src/run/live/recorded-calls.ts';

test('a call that timed out does so again, and any other may wait until the end', () => {
  const ends = [
    { call: 'late', outcome: 'unknown', reason: 'timedOut' },
    { call: 'cut', outcome: 'unknown', reason: 'nodeDown' },
    { call: 'refused', outcome: 'declined', reason: 'timedOut' },
  ];
  const run = {
    observations: { reader: { records: () => ends.map((end) => ({ at: 300, value: [endedKind, end] })) } },
  };
  const taken = ends.map(({ call }) => ({ node: 'api-00', at: 100, event: { id: call, name: 'get', input: {} } }));
  expect(recordedCalls(taken, run, 1_000)).toMatchObject([
    { id: 'late', trigger: { atUs: 100 }, who: { nodes: ['api-00'] }, timeoutUs: 200, wasLeftOpen: true },
    { id: 'cut', timeoutUs: 901, wasLeftOpen: true },
    { id: 'refused', timeoutUs: 901, wasLeftOpen: false },
  ]);
});

const live = {
  written: [
    { id: 'a', expect: 'answered' },
    { id: 'b', expect: 'unknown' },
  ],
  workloads: [{ clients: 1, fromUs: 5 }],
};
const recorded = ['a', 'b', 'b.api-01', 'c1-1', 'final:1'].map((id) => ({ id, wasLeftOpen: id !== 'b.api-01' }));

test('recorded calls replace their lines and workloads, and keep each expectation that they can meet', () => {
  expect(withRecordedCalls(live, live, recorded)).toEqual({
    written: [{ id: 'a', expect: 'answered' }, { id: 'b' }, { id: 'b_api-01', expect: 'unknown' }, { id: 'c1-1' }],
    workloads: [],
  });
  const probed = { ...live, ending: { probes: {} } };
  expect(withRecordedCalls(probed, live, recorded).workloads).toEqual([{ clients: 1, fromUs: 0, untilUs: 0 }]);
});

test('a line or a workload that has changed since the live run is made as it is written now', () => {
  const plan = { written: [live.written[0], { id: 'b', expect: 'declined' }], workloads: [{ clients: 2 }] };
  expect(withRecordedCalls(plan, live, recorded)).toEqual(plan);
});
