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
