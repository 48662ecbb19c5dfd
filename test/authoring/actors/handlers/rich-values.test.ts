/** Maps, Sets, BigInts and typed arrays on their way through messages, disks, tasks, properties and the checker. */
import * as fc from 'fast-check';
import { always, NodeId, protocol, replica, role, Schema, task, toPlain } from 'orrery';
import { actorModel, nodesOf } from 'orrery/checker';
import { actorHarness, messagesOf, runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { wholeExploration } from '../../../../src/checker/exploration.ts';
import { ModelCheck } from '../../../../src/checker/model-check.ts';
import { Evaluation } from '../../../../src/judge/evaluate.ts';
import { decode, encode } from '../../../../src/kernel/codec.ts';

const Sums = Schema.ReadonlyMap(NodeId, Schema.BigInt);
const tally = protocol('tally', {
  messages: {
    Add: { client: NodeId, amount: Schema.BigInt },
    Sums: { sums: Sums },
    Other: { names: Schema.Record(Schema.String, Schema.String), floats: Schema.instanceOf(Float32Array) },
  },
  observations: { told: { total: Schema.BigInt } },
  keys: { Add: ['amount'] },
  measures: [{ name: 'total', about: 'The sum of all amounts.', kind: 'told', field: 'total' }],
});
const fresh = always('no total comes twice', {
  protocol: tally,
  memory: { seen: new Set<bigint>() },
  on: { told: ({ total }, { memory: { seen } }) => seen.size < seen.add(total).size },
});
const totalOf = (sums: typeof Sums.Type): bigint => [...sums.values()].reduce((a, b) => a + b, 0n);
const adding = task('tally/total', { run: totalOf, work: (sums) => sums.size });

const counter = role('counter', {
  protocol: tally,
  state: { sums: new Map<NodeId, bigint>() },
  disk: { sums: new Map<NodeId, bigint>() },
  start: (node, disk) => node.set(disk),
  on: {
    Add({ client, amount }, node) {
      const sums = node.draft.sums.set(client, amount);
      node.save('sums', sums).thenSend(client, 'Sums', { sums });
    },
    Other: (message, node) => node.send(node.from, 'Other', message),
  },
});
const replicated = replica('counter', {
  protocol: tally,
  schema: { sums: Sums },
  state: { sums: new Map() },
  apply: { Add: ({ client, amount }, { sums }) => ({ sums: new Map(sums).set(client, amount) }) },
  answer: { Add: ({ client }, { state, send }) => send(client, 'Sums', state) },
});
const payerOf = (amount: bigint) =>
  role('payer', {
    protocol: tally,
    knows: ['counter'],
    tasks: [adding],
    properties: [fresh],
    start: (node) => node.after('8s', 'pay'),
    timers: { pay: (node) => node.send(node.known.counter[0]!, 'Add', { client: node.self, amount }) },
    on: {
      Sums: ({ sums }, node) => node.compute(adding.name, 'total', sums),
      computed: (event, node) => node.observe('told', { total: adding.resultOf(event) }),
    },
  });

test.each([counter, replicated])('a run carries them, and faults and measures read a BigInt: %#', async (server) => {
  const scenario = {
    name: 'tally',
    nodes: { counter: 3, payer: 2 },
    faults: [{ id: 'late', at: { observe: 'told', where: { total: 10 } }, kill: { counter: 1 } }],
    expect: [{ sometimes: 'told' }],
    limits: { virtualTime: '10s' },
  } as const;
  const run = await runScenario(scenario, { roles: [server, payerOf(5n)], records: ['told'] });
  expect(run.findings).toEqual([]);
  expect(new Set(run.observations.map(({ data }) => data['total']))).toEqual(new Set([5n, 10n]));
  expect([5, 10]).toContain(run.measures['total']);
});

test('the harness takes and shows them', async () => {
  const sums = new Map([['payer-00', 2n ** 80n]]);
  const actor = actorHarness(counter).hear('payer-00', { kind: 'Add', client: 'payer-00', amount: 2n ** 80n });
  expect(actor.saved().sent).toEqual([{ to: 'payer-00', message: { kind: 'Sums', sums } }]);
  expect([actor.stored, actor.restart().context['state']]).toEqual([{ sums }, { sums }]);
  const other = { kind: 'Other', names: { $rich: 'BigInt', digits: '1' }, floats: Float32Array.of(1) };
  expect(actor.hear('payer-00', other).sent[0]!.message).toEqual(other);
  const drawn = messagesOf(tally, { fields: { names: fc.constant({}) } });
  await fc.assert(
    fc.property(drawn, (message) => actor.hear('payer-00', message).refusals.length === 0),
    { numRuns: 20 },
  );
});

test.each([
  { kind: 'Sums', sums: toPlain(new Map([['payer-00', 1]])) },
  { kind: 'Sums', sums: { $rich: 'Map', entries: 7 } },
  { kind: 'Sums', sums: {} },
  { kind: 'Other', names: {}, floats: toPlain(new Float64Array(1)) },
  { kind: 'Other', names: toPlain(1n), floats: toPlain(new Float32Array(1)) },
  { kind: 'Other', names: toPlain(new Map()), floats: toPlain(new Float32Array(1)) },
])('a receiver refuses a field of another type: %#', (message) => {
  expect(tally.messages.find(({ kind }) => kind === message.kind)!.accepts(message)).toBe(false);
});

test('the memory of a property survives a checkpoint', () => {
  const [first, second] = [0, 1].map(() => new Evaluation({ invariants: [fresh], expectations: [], faults: [] }));
  const told = {
    sequence: 1,
    at: 0,
    node: 'payer-00',
    role: 'payer',
    honest: true,
    kind: 'told',
    data: toPlain({ total: 1n }),
  };
  first!.observe(told);
  second!.load(decode(encode(first!.save()))!);
  second!.observe(told);
  expect(second!.broken()).toMatchObject([{ class: 'fail', facts: [{ words: 'observed told {"total":1n}' }] }]);
});

test.each([
  [5n, 'holds'],
  [0n, 'fails'],
])('the checker judges payments of %s: %s', (amount, verdict) => {
  const model = actorModel({
    nodes: nodesOf(
      [
        { role: counter, count: 1 },
        { role: payerOf(amount), count: 2 },
      ],
      {},
    ),
    network: 'unordered',
    budgets: { firings: 2 },
    computes: { [adding.name]: (sums: unknown) => [{ result: totalOf(sums as typeof Sums.Type) }] },
  });
  const check = new ModelCheck(
    Object.assign(model, { name: 'tally', about: 'Two payments.' }),
    'bfs',
    wholeExploration,
  );
  while (!check.advance(1_000));
  expect(check.crash).toBeNull();
  expect(check.verdicts().find(({ property }) => property === fresh.name)?.verdict).toBe(verdict);
});
