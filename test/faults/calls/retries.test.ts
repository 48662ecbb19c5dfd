/** Calls with `retries`: where and when they are repeated, and how their attempts are judged as one call. */
import { protocol, role, Schema, withDefault } from 'orrery';
import type { ScenarioRun } from 'orrery/testing';
import { expect, test } from 'vitest';
import { TrialRunner } from '../../../src/run/trial.ts';
import { get, put, run } from './scenarios.ts';

const retriesOf = ({ observations }: ScenarioRun) =>
  observations.filter(({ kind }) => kind === 'world-operation-retried');

const down = { id: 'down', at: '500ms', kill: { id: 'store-01' } };
const call = { ...put, at: '1s', node: 'store-01', timeout: '1s' };

test('a call backs off, and is declined if all of its attempts were', async () => {
  const ran = await run({ operate: [{ ...call, retries: 6 }], faults: [down] });
  expect(retriesOf(ran).map(({ at }) => at / 1_000)).toEqual([1_000, 1_100, 1_300, 1_700, 2_500, 4_100]);
  expect(ran.calls).toMatchObject([{ outcome: 'declined', reason: 'nodeDown', endedAt: 5_700_000 }]);
});

test('a decline after an attempt that may have taken effect leaves the call open', async () => {
  const ran = await run({ operate: [{ ...call, retries: 2 }], faults: [{ ...down, at: '1000001us' }] });
  expect(retriesOf(ran).map(({ data }) => data['reason'])).toEqual(['nodeStopped', 'nodeDown']);
  expect(ran.calls).toMatchObject([{ outcome: 'unknown', reason: 'nodeStopped' }]);
  expect(ran.operations['put']!.during).toEqual({ answered: 0, declined: 0, open: 1, retried: 1 });
});

test.each([
  [{}, 'store-02'],
  [{ nodes: { store: 'all' } }, 'store-02'],
  [{ failover: false }, 'store-01'],
  [{ nodes: 'store-01' }, 'store-01'],
  [{ nodes: 'store-01', failover: true }, 'store-02'],
])('a workload with %j retries at %s', async (words, to) => {
  const ran = await run({ workload: { calls: 12, retries: 1, ...words }, faults: [down] });
  expect(new Set(retriesOf(ran).map(({ data }) => data['to']))).toEqual(new Set([to]));
  expect(ran.calls).toHaveLength(12);
});

test('a malformed call is not retried, and failover needs retries', async () => {
  const ran = await run({ operate: [{ name: 'put', retries: 3, expect: 'declined' }] });
  expect([ran.verdict, retriesOf(ran)]).toEqual(['pass', []]);
  await expect(run({ workload: { failover: true } })).rejects.toThrow('has no effect without "retries"');
});

test('a run goes on alike from a start that was saved between attempts', async () => {
  const ran = await run({ warm: { until: '1200ms', seed: 5 }, operate: [{ ...call, timeout: '1us', retries: 3 }] });
  const runner = new TrialRunner();
  const again = () => runner.execute(ran.scenario, { registry: ran.registry, files: ran.files, quick: true });
  const [saved, restored] = [await again(), await again()];
  expect(retriesOf(ran)).toHaveLength(3);
  expect(restored.hashes).toEqual(saved.hashes);
});

test.each([
  [true, 'pass'],
  [false, 'fail'],
])('a stale read after a failover, with sticky: %s', async (sticky, verdict) => {
  const ran = await run({
    store: { cached: true },
    operate: [
      call,
      { ...get, at: '2s', node: 'store-01' },
      { ...get, at: '4s', node: 'store-01', retries: 1, failover: true },
    ],
    faults: [
      { id: 'forgets', at: '2s', kill: { id: 'store-02' }, restart: '1s' },
      { ...down, at: '3s' },
    ],
    expect: [{ always: 'read-your-writes', with: { sticky } }],
  });
  expect([ran.calls.at(-1)!.result, ran.verdict]).toEqual([null, verdict]);
});

const ledger = role('store', {
  protocol: protocol('paying', { messages: {} }),
  options: { isIdempotent: withDefault(Schema.Boolean, false) },
  state: { orders: [] as string[] },
  operations: {
    pay: { input: { order: Schema.String }, result: Schema.Null },
    list: { input: {}, result: Schema.Array(Schema.String), changes: false },
    count: { input: {}, result: Schema.Int, changes: false },
  },
  serve: {
    pay({ order }, node) {
      if (!node.options.isIdempotent || !node.state.orders.includes(order)) node.draft.orders.push(order);
      node.answer(node.call, null);
    },
    list: (_, node) => node.answer(node.call, node.state.orders),
    count: (_, node) => node.answer(node.call, node.state.orders.length),
  },
});

test.each([
  { always: 'set', with: { add: 'pay' } },
  { always: 'counter', with: { add: 'pay', value: null } },
])('$always fails for a call that takes effect twice, and holds for the idempotent twin', async (expectation) => {
  const words = {
    nodes: { store: 1 },
    operate: [{ at: '1s', name: 'pay', input: { order: 'a' }, timeout: '1s', retries: 1, expect: 'answered' }],
    faults: [{ id: 'stall', at: '500ms', for: '2s', pause: { store: 1 } }],
    expect: [expectation],
  };
  const { verdict, findings } = await run(words, ledger);
  expect(verdict).toBe('fail');
  expect(findings[0]!.message).toContain('was retried (timedOut)');
  expect((await run({ ...words, store: { isIdempotent: true } }, ledger)).verdict).toBe('pass');
});
