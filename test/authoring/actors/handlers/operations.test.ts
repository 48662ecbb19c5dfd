/** Typed operations. The type check verifies the errors that are marked here. */
import { Count, role, Schema, type NodeOf } from 'orrery';
import { expect, test } from 'vitest';
import { ping } from '../../../../examples/ping/ping.ts';
import { actorHarness } from '../../../../src/testing/actor-harness.ts';

const parts = {
  protocol: ping,
  concludes: true,
  state: { total: 0, waiting: '' },
  disk: { total: 0 },
  operations: {
    add: { input: { amount: Count }, result: { total: Count } },
    wait: { result: Count.check(Schema.isLessThan(10)), changes: false },
    close: {},
  },
};

const wake = (node: NodeOf<typeof parts>, n: number): void => node.answer(node.state.waiting, n);

const counter = role('counter', {
  ...parts,
  serve: {
    add({ amount }, node) {
      const total = node.state.total + amount;
      node.set({ total, waiting: node.call });
      node.save('total', total).thenAnswer(node.call, { total });
    },
    wait: (_, node) => node.set({ waiting: node.call }),
    close(_, node) {
      node.answer(node.call, 'closing');
      node.decline(node.call, 'twice');
      node.finish();
    },
  },
  on: { Ping: ({ n }, node) => wake(node, n), Pong: (_, node) => node.abandon(node.state.waiting) },
});

const pingOf = (n: number) => ['peer-00', { kind: 'Ping', n }] as const;

test('hosts get the long form', () => {
  const { add, wait } = counter.operations!;
  expect([add!.changes, wait!.changes, add!.about]).toEqual([true, false, 'The operation add.']);
  expect([{ amount: 1 }, { amount: -1 }].map(Schema.is(add!.input))).toEqual([true, false]);
});

test('an answer waits for its save, and leaves nothing in the context', () => {
  const actor = actorHarness(counter).operate('add', { amount: 2 });
  expect(actor.outcomes).toEqual([undefined]);
  expect(actor.saved().outcomes).toEqual([{ result: { total: 2 } }]);
  expect(actor.context['calls']).toEqual([]);
});

test('only the first ending of an open call is a command', () => {
  const actor = actorHarness(counter);
  expect(actor.hear(...pingOf(1)).commands).toEqual([]);
  expect(
    actor
      .operate('wait')
      .hear(...pingOf(2))
      .hear(...pingOf(99)).commands,
  ).toEqual([]);
  actor.operate('add', { amount: 1 }).hear('peer-00', { kind: 'Pong', n: 0 }).saved();
  expect(actor.outcomes).toEqual([{ result: 2 }, { declined: 'outcomeUnknown' }]);
});

test("a wrong result in a later step is an error at the role's line", () => {
  const actor = actorHarness(counter).operate('wait');
  expect(() => actor.hear(...pingOf(10))).toThrow(
    /the result of "wait" is wrong: .*less than 10.*operations\.test\.ts:\d+/su,
  );
});

test('a finished node declines new calls, answers what it has saved, and abandons the others', () => {
  const actor = actorHarness(counter).operate('wait').operate('add', { amount: 1 }).operate('close').operate('wait');
  expect(actor.saved().outcomes).toEqual([
    { declined: 'outcomeUnknown' },
    { result: { total: 1 } },
    { result: 'closing' },
    { declined: 'nodeFinished' },
  ]);
});

test('`on.operation` gets the operations that `serve` leaves, with their types', () => {
  const mixed = role('mixed', {
    ...parts,
    serve: { wait: (_, node) => node.answer(node.call, 1) },
    on: {
      operation({ id, name, input }, node) {
        if (name === 'add') node.answer(id, { total: input.amount });
        else node.decline(id, name);
      },
    },
  });
  const { outcomes } = actorHarness(mixed).operate('wait').operate('add', { amount: 3 }).operate('close');
  expect(outcomes).toEqual([{ result: 1 }, { result: { total: 3 } }, { declined: 'close' }]);
});

test('a role with only the long form and no `serve` answers unchecked, and lists no calls', () => {
  const former = role('former', {
    protocol: ping,
    operations: { echo: { about: '', changes: false, input: Schema.Struct({ text: Schema.String }), result: Count } },
    on: { operation: ({ id, name, input }, node) => (name === 'other' ? undefined : node.answer(id, input['text']!)) },
  });
  const actor = actorHarness(former).operate('echo', { text: 'a' });
  expect([actor.outcomes, 'calls' in actor.context]).toEqual([[{ result: 'a' }], false]);
});

const get = { protocol: ping, operations: { get: { result: { n: Count } } } };

test.each([
  ['the operation "get" of the role "a" has no handler', () => role('a', get)],
  // @ts-expect-error No such operation.
  ['has no operation "got": did you mean "get"?', () => role('a', { ...get, serve: { got() {} } })],
  [
    'has no part "results": did you mean "result"?',
    () => role('a', { ...get, operations: { get: { input: {}, results: Count } } }),
  ],
  // @ts-expect-error An input has fields.
  ['"get" needs an object', () => role('a', { ...get, operations: { get: { input: Count } }, serve: { get() {} } })],
  // @ts-expect-error A handler returns nothing.
  ['call node.answer(node.call, result)', () => role('a', { ...get, serve: { get: () => 1 } })],
  // @ts-expect-error The result has no such field.
  ['"get" is wrong', () => role('a', { ...get, serve: { get: (_, n) => n.answer(n.call, { n: 1, m: 2 }) } })],
  // @ts-expect-error The result is missing.
  ['give null for none', () => role('a', { ...get, serve: { get: (_, node) => node.answer(node.call) } })],
  // @ts-expect-error The call is missing.
  ['pass node.call', () => role('a', { ...get, serve: { get: (_, node) => node.answer({ n: 1 }) } })],
  // @ts-expect-error The reason is missing.
  ['decline needs a reason', () => role('a', { ...get, serve: { get: (_, node) => node.decline(node.call) } })],
])('a mistake is named: %s', (words, define) => {
  expect(() => actorHarness(define()).operate('get')).toThrow(words);
});
