/** What a committee does when some of its links to workers and clients fail, and when they are only slow. */
import { expect, test } from 'vitest';
import { runCut } from '../../support/networks/cut-runs.ts';

async function train(faults: readonly object[], training: object = {}, nodes: Record<string, number> = {}) {
  const words = {
    nodes: { bootstrap: 1, aggregator: 3, worker: 6, client: 1, ...nodes },
    training: { model: 'bowl', dimensions: 8, rounds: 6, ...training },
    limits: { virtualTime: '15m' },
  };
  const goal = { kind: 'client-finished', count: 1, where: { stopped: false } };
  const named = faults.map((fault, index) => ({ id: `cut-${index}`, at: 'round 2', ...fault }));
  const { missing, failures, tasks, observations } = await runCut({ name: 'cuts', words, goal }, named, 1);
  expect({ missing, failures }).toEqual({ missing: 0, failures: [] });
  const of = (kind: string) => observations.filter((observation) => observation.kind === kind);
  return { tasks, of, attendances: of('round-closed').map(({ data }) => data['attendance']) };
}

const [leader, workers] = [{ aggregator: 'leader' }, { worker: 'all' }];
const masked = { secureAggregation: { protocol: 'secagg' } };

test.each([workers, { client: 'all' }])('a leader that is cut from %j hands over once', async (others) => {
  const { of } = await train([{ partition: [leader, others] }], { quorum: '100%' });
  expect(of('leader-stepped-down').map(({ data }) => data['reason'])).toEqual(['unreachable']);
});

test.each([{}, masked])('two of five members are cut from the workers of %j', async (training) => {
  const cut = { partition: [{ aggregator: '0..1' }, workers] };
  const { attendances } = await train([cut], { ...training, quorum: '100%' }, { aggregator: 5, worker: 10 });
  expect(new Set(attendances)).toEqual(new Set([10]));
});

test.each([0, 1, 2])(
  'member %i loses a single link, to a worker that the quorum needs or to a member',
  async (index) => {
    for (const id of ['worker-00', `aggregator-0${(index + 1) % 3}`]) {
      const { attendances } = await train([{ partition: [{ id: `aggregator-0${index}` }, { id }] }], {
        quorum: '100%',
      });
      expect(new Set(attendances)).toEqual(new Set([6]));
    }
  },
);

test('workers come back although the rounds close without them', async () => {
  const { attendances } = await train([{ partition: [{ id: 'aggregator-00' }, workers] }], {
    quorum: '10%',
    rounds: 200,
  });
  expect(new Set(attendances).size).toBeGreaterThan(1);
  expect(attendances.at(-1)).toBe(6);
});

test.each(['keys', 'mask', 'unmask'])('no secure sum is lost when the leader is cut at its step %s', async (step) => {
  const at = { observe: 'sum-step-begun', where: { round: 2, step } };
  const { of } = await train([{ at, partition: [leader, workers] }], masked);
  expect(of('round-skipped')).toEqual([]);
});

test('a worker whose model takes a minute to arrive costs no member its place', async () => {
  const slow = { link: { from: { aggregator: 'all' }, to: { id: 'worker-00' }, bandwidth: '8 kbit/s' } };
  const { of } = await train([slow], { dimensions: 16_000, rounds: 2, quorum: '100%' });
  expect(of('round-closed').at(-1)?.at).toBeGreaterThan(60e6);
  expect(of('aggregator-bypassed')).toEqual([]);
});

test('a bypassed member serves again after ten minutes', async () => {
  const { of } = await train(
    [
      { partition: [{ id: 'aggregator-00' }, workers], for: '1m' },
      { at: 'round 3', pause: workers, for: '11m' },
    ],
    { quorum: '100%' },
  );
  const served = of('update-counted')
    .filter(({ node }) => node === 'aggregator-00')
    .map(({ data }) => data['round']);
  expect(served).not.toContain(3);
  expect(served).toContain(6);
});

test.each([{}, { aggregate: 'median', byzantine: 0 }])(
  'a round of %j that waits for minutes has one sum for each update',
  async (rule) => {
    const late = { pause: { worker: 1 }, for: '3m' };
    const { tasks } = await train([late], rule, { aggregator: 1, worker: 2 });
    const sums = [...tasks].filter(([task]) => /(?:sum|inspect)-updates .*"round":2,/u.test(task));
    expect(sums.reduce((total, [, times]) => total + times, 0)).toBe(2);
  },
);
