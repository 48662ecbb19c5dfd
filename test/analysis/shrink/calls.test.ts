/** Workloads shrink to a few written calls. */
import { always, protocol, role, Schema, withDefault } from 'orrery';
import { runScenario, type ScenarioRun } from 'orrery/testing';
import { assert, expect, test } from 'vitest';
import { writtenOut } from '../../../src/analysis/shrink/calls.ts';
import { RunNotes } from '../../../src/analysis/shrink/run-notes.ts';
import { shrinkScenario } from '../../../src/analysis/shrink/shrink.ts';
import { tell } from '../../../src/analysis/shrink/tell.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { get, put, run } from '../../faults/calls/scenarios.ts';
import { parts, store } from '../../faults/calls/store.ts';

const chaos = { until: '10s', atOnce: { store: 1 }, kinds: ['partition', 'pause', 'link'] };

async function shrunkOf({ scenario, registry, files }: ScenarioRun) {
  const never = new AbortController().signal;
  const shrunk = await shrinkScenario({
    scenario,
    registry,
    files,
    interrupted: never,
    timeOver: never,
    onProgress() {},
  });
  assert(shrunk.kind === 'shrunk');
  return { ...shrunk, text: tell(shrunk.scenario, registry, []) };
}

test.each([1, 2, 3])('a workload and its written calls give the same trace, with seed %i', async (seed) => {
  const workload = { calls: 80, every: seed === 1 ? '0s' : '200ms', retries: seed - 1 };
  const { scenario, registry, files } = await run({
    seed,
    workload,
    operate: [put, get],
    chaos: { ...chaos, kinds: ['kill', 'partition'] },
    reseed: { at: '2s', salt: 1 },
  });
  const [runner, witness] = [new TrialRunner(), new RunNotes()];
  const drawn = await runner.execute(scenario, { registry, files, witness });
  const written = await runner.execute(writtenOut(scenario, witness.calls), { registry, files });
  expect([witness.calls.length, written.traceWithoutHeader]).toEqual([82, drawn.traceWithoutHeader]);
});

test('a stale read among 300 calls under chaos becomes a file that passes without the bug', async () => {
  const { before, after, text } = await shrunkOf(
    await run({ store: { cached: true }, workload: { calls: 300 }, chaos, expect: [{ always: 'linearizable' }] }),
  );
  expect(before.calls).toBe(300);
  expect(after.calls).toBeLessThanOrEqual(3);
  expect(text).not.toMatch(/workload|timeout/u);
  expect(text).toContain('limits: { virtualTime: 1s }');
  expect((await runScenario(text, { roles: [store] })).verdict).toBe('fail');
  expect((await runScenario(text, { roles: [store], set: { 'store.cached': false } })).verdict).toBe('pass');
});

test('a shrunk file keeps the retries of its calls', async () => {
  const workload = { calls: 60, retries: 2 };
  const { text } = await shrunkOf(
    await run({ store: { cached: true }, workload, expect: [{ always: 'linearizable' }] }),
  );
  const { verdict, scenario } = await runScenario(text, { roles: [store] });
  expect([verdict, scenario.calls!.written[0]!.retry]).toEqual(['fail', { retries: 2, failover: true }]);
});

test('an input shrinks to the smallest size that fails', async () => {
  const short = always('values are short', {
    operations: parts.operations,
    answered: { put: ({ input }) => input.value.length <= 100 },
  });
  const { scenario } = await shrunkOf(
    await run({ workload: { calls: 20, fields: { value: { size: '500 B' } } } }, { ...store, invariants: [short] }),
  );
  expect(scenario.calls!.written).toMatchObject([{ input: { value: { size: '101 B' } } }]);
});

test('a read that expects a value keeps the write before it', async () => {
  const operate = [put, { ...get, node: 'store-01', expect: { result: 'x' } }, get];
  const { scenario } = await shrunkOf(await run({ store: { cached: true }, operate }));
  expect(scenario.calls!.written).toMatchObject([put, get]);
});

const operations = {
  push: { input: { item: Schema.String }, result: Schema.Null },
  list: { input: {}, result: Schema.Array(Schema.String), changes: false },
};

/** A list that takes a while to append. Its bugs store the second item twice, or not at all. */
const list = role('list', {
  protocol: protocol('listing', { messages: {} }),
  knows: ['list'],
  options: { copies: withDefault(Schema.Int, 1), quorum: withDefault(Schema.Int, 1) },
  state: { items: [] as string[] },
  operations,
  serve: {
    push({ item }, node) {
      if (node.known.list.length < node.options.quorum) return node.decline(node.call, 'noQuorum');
      node.after('1500ms', `append/${node.call}`, { call: node.call, item });
    },
    list: (_, node) => node.answer(node.call, node.state.items),
  },
  timers: {
    append(node, { call, item }: { call: string; item: string }) {
      const length = node.state.items.length === 1 ? node.options.copies : 1;
      node.draft.items.push(...Array.from({ length }, () => item));
      node.answer(call, null);
    },
  },
});

const once = always('no item is there twice', {
  operations,
  answered: { list: ({ result }) => new Set(result).size === result.length },
});
const seen = always('the one client sees its items', {
  operations,
  memory: { pushed: 0 },
  called: { push: (_, { memory }) => (memory.pushed += 1) > 0 },
  answered: { list: ({ result }, { memory }) => result.length === memory.pushed },
});
const oneClient = { nodes: { list: 1 }, workload: { clients: 1, calls: 10 } };
const script = [
  ...['a', 'b'].map((item) => ({ name: 'push', input: { item } })),
  { name: 'list', expect: { result: ['a', 'b'] } },
];
/** A rounder time for the second call makes it overlap the third. */
const inTurn = [
  { ...script[0], id: 'c1-1', at: '1s' },
  { ...script[1], id: 'c1-2', at: '8100ms' },
  { name: 'list', id: 'c1-3', at: '10s' },
];

test.each([
  ['values that differ', [once], { ...oneClient, list: { copies: 2 } }],
  ["the order of a client's calls", [seen], { nodes: { list: 1 }, operate: inTurn, list: { copies: 0 } }],
  ['the answers before an expected one', [], { nodes: { list: 3 }, operate: script, list: { copies: 0, quorum: 2 } }],
])('a failure that relies on %s shrinks to a file that passes without the bug', async (_, invariants, words) => {
  const judged = { ...list, invariants };
  const { text } = await shrunkOf(await run(words, judged));
  expect((await runScenario(text, { roles: [judged], set: { 'list.copies': 1 } })).findings).toEqual([]);
});
