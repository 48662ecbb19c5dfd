/** The ready checkers on written histories: their options, the forms of results, and their mapping. */
import { protocol, role, Schema, toPlain } from 'orrery';
import { expect, test } from 'vitest';
import { mapOperations, type DataType, type Mapping } from '../../../src/checker/ready/mapping.ts';
import { mapRoles } from '../../../src/checker/ready/role-mapping.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import { findFirst, inTurn, judge, spell, type TestCall } from './histories.ts';

const write = (name: string, value: Value, rest: Partial<TestCall> = {}): TestCall => ({ name, value, ...rest });
const read = (result: unknown, node = 'n-00'): TestCall => ({ name: 'read', result: toPlain(result), node });
const pop = (result: Value, node = 'n-00'): TestCall => ({ name: 'pop', result, node });
const elsewhere = { node: 'n-01' };

test('a removal at another node must win once that node has shown the item, and all nodes must agree', () => {
  const [add, remove] = [write('add', 'x'), write('remove', 'x', elsewhere)];
  expect(judge('set', inTurn([add, remove], [read(['x'])]))).toBe('pass');
  expect(judge('set', inTurn([add, remove], [read(['x'])]), { order: 'real-time' })).toMatch(/is not removed/u);
  expect(judge('set', inTurn([add, read(['x'], 'n-01'), remove], [read(['x'])]))).toBe(
    'fail: "x" is not removed: remove("x") at n-01 was acknowledged, but the final read() at n-00 has it',
  );
  expect(judge('set', inTurn([add, remove], [read(['x']), read([], 'n-01')]))).toMatch(/"x" has diverged/u);
});

test('a set can be read item by item', () => {
  const asked = (item: string, result: Value) =>
    judge('set', inTurn([write('add', 'x')], [write('has', item, { result })]));
  expect(asked('x', { found: true })).toBe('pass');
  expect(asked('x', false)).toMatch(/is lost/u);
  expect(asked('y', true)).toMatch(/is unexpected/u);
  expect(asked('y', false)).toMatch(/^vacuous/u);
});

test.each([
  ['set', 'x', new Set(['x']), /^pass/u],
  ['set', 'x', { tags: [{ id: 7, value: 'x' }] }, /^pass/u],
  ['set', 'x', 'x\n', /^pass/u],
  ['set', { value: 1 }, [{ value: 1 }], /^pass/u],
  ['set', 1, ['1'], /^fail: "1" is unexpected/u],
  ['set', 'x', { tags: ['x'], term: 1 }, /^bounded.*result=FIELD/u],
  ['set', 'x', { error: 'busy' }, /^vacuous/u],
  ['counter', '5', { count: 5n, term: 1 }, /^pass/u],
  ['counter', -5, '-5\n', /^pass/u],
  ['counter', 0.3, 0.1 + 0.2, /^pass/u],
  ['counter', 5, 'NaN', /^fail/u],
  ['counter', 5, null, /^fail.*too low/u],
  ['counter', 'v1', 0, /^bounded.*integers/u],
] as const)('a %s with %o that reads as %o', (kind, value, result, verdict) => {
  expect(judge(kind, inTurn([write('add', value)], [read(result)]))).toMatch(verdict);
});

test('a counter starts at `initial`, and a write that answers no need not count', () => {
  const calls = inTurn([write('add', 1), write('subtract', 50, { result: { ok: false } })], [read(11)]);
  expect(judge('counter', calls, { initial: 10 })).toBe('pass');
  expect(judge('counter', calls)).toMatch(/too high/u);
});

test('a lost update shows the writes that overlap, however early they are', () => {
  const calls = inTurn(Array<TestCall>(20).fill(write('add', 1)), [read(20)]);
  const racing = { ...write('add', 1, { client: 'c2', ...elsewhere }), from: 1.25, to: 1.75 };
  expect(findFirst('counter', [racing, ...calls])!.facts.map(({ node }) => node)).toContain(elsewhere.node);
});

test('a counter that is too high says what calls without an amount count', () => {
  const calls = inTurn([write('add', 2)], [read(4)]);
  expect(judge('counter', calls, { value: null })).toContain('counts 1');
  expect(judge('counter', calls)).not.toContain('counts 1');
});

test('a queue may give batches, and say in its own way that it is empty', () => {
  const drained = (final: TestCall[], options = {}) =>
    judge('queue', inTurn([write('push', 1), write('push', 2)], final), options);
  expect(drained([pop({ items: [2, 1] }), pop({ items: [] })])).toBe('pass');
  expect(drained([pop(1), pop(2), pop(-1)], { empty: -1 })).toBe('pass');
  expect(drained([pop(1), pop(2), pop(-1)])).toMatch(/empty: RESULT/u);
  expect(drained([pop(1), { name: 'pop', outcome: 'declined', reason: 'queueEmpty' }])).toMatch(/^fail: 2 is lost/u);
  expect(drained([pop(1), pop(null, 'n-01')])).toMatch(/^vacuous/u);
});

test('a queue with acks must deliver an item until it is confirmed', () => {
  const taken = [write('push', 1), pop(1)];
  expect(judge('acked queue', inTurn([...taken, write('ack', 1)], [pop(null)]))).toBe('pass');
  expect(judge('acked queue', inTurn(taken, [pop(1), pop(null)]))).toBe('pass');
  expect(judge('acked queue', inTurn(taken, [pop(null)]))).toMatch(/1 is lost/u);
});

test('read-your-writes lets a list repeat an item', () => {
  expect(judge('set session', inTurn([write('add', 1), write('add', 1), read([1, 1])]))).toBe('pass');
});

test('a sticky client is promised its write at one node only', () => {
  const calls = inTurn([write('put', 1), read(null, 'n-01'), read(1)]);
  expect(judge('store session', calls)).toMatch(/c1 missed its own write/u);
  expect(judge('store session', calls, { sticky: true })).toBe('pass');
});

test("another client's earlier write at another node may win, unless writes have one order", () => {
  const calls = inTurn([write('put', 1, { client: 'c2', ...elsewhere }), write('put', 2), read(1)]);
  expect(judge('store session', calls)).toBe('pass');
  expect(judge('store session', calls, { order: 'real-time' })).toMatch(/returned the older 1/u);
});

function mapped(type: DataType, operations: string, options = {}): Mapping {
  const parts = operations.split(' ').map((operation) => operation.match(/\w+/gu)!);
  const signatures = new Map(parts.map(([name, ...fields]) => [name, { fields, changes: true }]));
  return mapOperations({ type, options, signatures, spell });
}

test.each([
  ['set', 'add(item) list() clear()', 'ignore=clear', { ignore: 'clear' }],
  ['set', 'add(cart,item) list(cart)', 'key=cart', { key: 'cart' }],
  ['set', 'add(a,b) list()', 'value=FIELD', { value: 'b' }],
  ['counter', 'inc(request) get()', 'value=null', { value: null }],
  ['queue', 'push(job) pop(worker)', 'key=null', { key: null }],
] as const)('a %s with %s is refused until the advice %s is followed', (type, operations, advice, options) => {
  expect(() => mapped(type, operations)).toThrow(advice);
  expect(mapped(type, operations, options).operations.size).toBe(2);
});

test('a result whose schema does not say where the total is, is refused', () => {
  const tally = role('tally', {
    protocol: protocol('tallies', { messages: {} }),
    operations: {
      inc: { input: {}, result: Schema.Null },
      get: { input: {}, result: Schema.Struct({ likes: Schema.Int, term: Schema.Int }) },
    },
    serve: { inc: (_, node) => node.abandon(node.call), get: (_, node) => node.abandon(node.call) },
  });
  expect(() => mapRoles('counter', {}, [tally])).toThrow('get returns { likes, term }');
  expect(mapRoles('counter', { result: 'likes' }, [tally]).reader.readNumber({ likes: 3, term: 9 })).toBe(3);
});

const open = { outcome: 'unknown' } as const;
const declined = { outcome: 'declined' } as const;

test.each([
  [2, /too low/u],
  [3, /^pass/u],
  [4, /no choice of the open ones/u],
  [5, /^pass/u],
  [8, /^pass/u],
  [10, /^pass/u],
  [11, /too high/u],
])('a counter of 5 with an open +5, an open -2 and a declined +1 is judged on a final read of %i', (total, verdict) => {
  const writes = [write('add', 5), write('add', 5, open), write('subtract', 2, open), write('add', 1, declined)];
  expect(judge('counter', inTurn(writes, [read(total)]))).toMatch(verdict);
});

test.each([
  ['counter', 0],
  ['set', []],
] as const)('a %s may be read stale before the end, unless staleReads is false', (kind, stale) => {
  const calls = inTurn([write('add', 1), read(stale)], [read(kind === 'set' ? [1] : 1)]);
  expect(judge(kind, calls)).toBe('pass');
  expect(judge(kind, calls, { staleReads: false })).toMatch(/^fail/u);
});

test.each([
  ['counter', 1],
  ['set', [1]],
] as const)(
  'a %s passes only with an acknowledged write, and a final read at every node that was asked',
  (kind, result) => {
    const refusal = (reason: string): TestCall => ({ ...read(null, 'n-01'), ...declined, reason });
    const judgeFinal = (...final: TestCall[]) => judge(kind, inTurn([write('add', 1), read(result)], final));
    expect(judge(kind, inTurn([write('add', 1, open)], [read(result)]))).not.toMatch(/^fail/u);
    expect(judgeFinal()).toMatch(/^vacuous.*no final read/u);
    expect(judgeFinal(read(result), refusal('diskFull'))).toMatch(/^vacuous.*n-01 answered no final read/u);
    expect(judgeFinal(read(result), refusal('notLeader'))).toBe('pass');
    expect(judgeFinal(read(result, 'n-01'), refusal('diskFull'))).toBe('pass');
  },
);

test.each([
  ['counter', 1],
  ['set', [1]],
  ['queue', 1],
] as const)('a read of a %s that shows a pending write fails once that write is declined', (kind, result) => {
  const [writing, reading] = kind === 'queue' ? ['push', 'pop'] : ['add', 'read'];
  const judgeAs = (end: Partial<TestCall>, from = 1) =>
    judge(kind, [
      { ...write(writing, 1, end), from, to: 9 },
      { name: reading, result, client: 'c2', from: 2, to: 3 },
    ]);
  expect(judgeAs(declined)).toMatch(/^fail/u);
  expect(judgeAs(open)).not.toMatch(/^fail/u);
  expect(judgeAs(open, 4)).toMatch(/^fail/u);
});

test('a set may not show an item twice, and final reads may differ only by an open write', () => {
  expect(judge('set', inTurn([write('add', 1)], [read([1, 1])]))).toMatch(/is duplicated/u);
  expect(judge('set', inTurn([write('add', 1), write('remove', 1, open)], [read([1]), read([], 'n-01')]))).toBe('pass');
});

test('a queue delivers an item as often as it was enqueued, unless it delivers at least once', () => {
  const final = [pop(1), pop(1), pop(null)];
  expect(judge('queue', inTurn([write('push', 1), write('push', 1)], final))).toBe('pass');
  expect(judge('queue', inTurn([write('push', 1)], final))).toMatch(/is duplicated/u);
  expect(judge('queue', inTurn([write('push', 1)], final), { delivery: 'at-least-once' })).toBe('pass');
});

test('each open dequeue excuses the loss of one item, but not in a queue with acks', () => {
  const calls = [write('push', 1), write('push', 2), write('push', 3), { name: 'pop', ...open }];
  expect(judge('queue', inTurn(calls, [pop(1), pop(2), pop(null)]))).toBe('pass');
  expect(judge('queue', inTurn(calls, [pop(1), pop(null)]))).toMatch(/^fail.*2 items are missing/u);
  expect(judge('acked queue', inTurn(calls, [pop(1), pop(2), pop(null)]))).toMatch(/^fail: 3 is lost/u);
  expect(judge('acked queue', inTurn([write('push', 1), pop(1), write('ack', 1, declined)], [pop(null)]))).toMatch(
    /1 is lost/u,
  );
});

test.each([
  [[write('put', 1), write('put', 2), read(2)], /^pass/u],
  [[write('put', 1), write('put', 2, elsewhere), read(1)], /returned the older 1/u],
  [[write('put', 1), write('put', 2, open), read(1)], /^pass/u],
  [[write('put', 1), write('put', 2, declined), read(2)], /is unexpected/u],
  [[write('put', 1), read(0)], /returned the initial 0/u],
  [[write('put', 1), { name: 'delete' }, read(null)], /^pass/u],
  [[write('put', 1), { name: 'delete' }, read(1)], /returned the older 1/u],
  [[write('put', 1), read(1), write('put', 2, { client: 'c2' }), { ...read(1), client: 'c3' }], /^pass/u],
])('a client must read its latest acknowledged write (case %#)', (calls, verdict) => {
  expect(judge('store session', inTurn(calls))).toMatch(verdict);
});
