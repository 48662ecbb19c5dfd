/** The types that follow from a role's parts. The type check verifies the errors that are marked here. */
import {
  Count,
  Duration,
  protocol,
  role,
  Schema,
  withDefault,
  type InputOf,
  type NodeId,
  type NodeOf,
  type ObservationOf,
  type OperationNameOf,
  type ResultOf,
  type RoleDefinition,
} from 'orrery';
import { expect, expectTypeOf, test } from 'vitest';
import { ping, ponger } from '../../../../examples/ping/ping.ts';
import { actorHarness } from '../../../../src/testing/actor-harness.ts';

const leases = protocol('leases', {
  messages: { Grant: { key: Schema.String } },
  observations: { expired: { key: Schema.String } },
  options: { term: withDefault(Duration, '1s') },
});

const parts = {
  protocol: [leases, ping],
  knows: ['keeper'] as const,
  options: { most: withDefault(Count, 3) },
  state: { granted: 0 },
  disk: { granted: 0 },
  operations: { take: { input: { key: Schema.String }, result: Count }, name: { result: Schema.String } },
  payloads: { expire: { key: Schema.String } },
};
type Node = NodeOf<typeof parts>;

function grant(node: Node, key: string): number {
  node.set({ granted: Math.min(node.options.most, node.state.granted + 1) });
  node.after(node.options.term, `expire/${key}`, { key });
  node.after('2s', `remind/${key}`, key);
  return node.state.granted;
}

const remind = (node: Node, key: string): void => node.send(node.known.keeper, 'Grant', { key });

function count(node: NodeOf<typeof keeper>, n: number): void {
  node.observe('answered', { n: node.state.granted + n });
}

const keeper = role('keeper', {
  ...parts,
  serve: {
    take: ({ key }, node) => node.answer(node.call, grant(node, key)),
    // @ts-expect-error The result of another operation.
    name: (_, node) => node.answer(node.call, 1),
  },
  timers: {
    expire: (node, { key }) => node.observe('expired', { key }),
    remind,
    again: (node, { n }: { n: number }) => node.cancel(n > 0 ? node.timer : `again/${n}`),
  },
  on: {
    Ping({ n }, node) {
      count(node, n);
    },
  },
});

test('helpers of both forms serve one role', () => {
  const actor = actorHarness(keeper).operate('take', { key: 'a' }).hear('peer-00', { kind: 'Ping', n: 5 });
  expect([actor.outcomes, actor.observed]).toEqual([[{ result: 1 }], [{ kind: 'answered', data: { n: 6 } }]]);
});

test('a helper may ask for the sender or the call', () => {
  const greet = (node: Node & { from: NodeId }): void => node.observe('expired', { key: node.from });
  const tell = (node: Node & { call: string }): void => node.answer(node.call, 7);
  const helped = role('keeper', {
    ...parts,
    serve: { take: (_, node) => tell(node), name: (_, node) => node.answer(node.call, 'keeper') },
    on: { Ping: (_, node) => greet(node) },
    // @ts-expect-error A timer has no sender.
    timers: { expire: (node) => greet(node) },
  });
  const actor = actorHarness(helped).operate('take', { key: 'a' }).hear('peer-00', { kind: 'Ping', n: 5 });
  expect([actor.outcomes, actor.observed]).toEqual([[{ result: 7 }], [{ kind: 'expired', data: { key: 'peer-00' } }]]);
});

test.each<[string, (node: Node) => unknown]>([
  // @ts-expect-error No such kind.
  ['did you mean "Grant"', (node) => node.send(node.self, 'Grand', { key: 'a' })],
  // @ts-expect-error The fields of another kind.
  ['has no field "key"', (node) => node.send(node.self, 'Ping', { key: 'a' })],
  // @ts-expect-error No such field.
  ['did you mean "granted"', (node) => node.set({ grantee: 1 })],
  // @ts-expect-error No such record.
  ['"other"', (node) => node.save('other', 1)],
  // @ts-expect-error A role that it does not know.
  ['send has no receiver', (node) => node.send(node.known.other, 'Ping', { n: 1 })],
  // @ts-expect-error A wrong payload.
  ['the payload of the timer "expire" is wrong', (node) => node.after('1s', `expire/${node.self}`, { key: 1 })],
  // @ts-expect-error No payload.
  ['the payload of the timer "expire" is wrong', (node) => node.every('1s', 'expire')],
  // @ts-expect-error The result of no operation.
  ['the result of "name" is wrong', (node) => node.answer('1', true)],
  // @ts-expect-error Only the role itself knows its timers.
  ['did you mean "expire"', (node: NodeOf<typeof keeper>) => node.cancel('expira/1')],
])('a mistake in a helper is a type error, and at run time: %s', (words, helper) => {
  const mistaken = role('keeper', {
    ...parts,
    timers: { expire() {} },
    on: { operation: (_, node) => void helper(node) },
  });
  expect(() => actorHarness(mistaken).operate('name')).toThrow(words);
});

test('the type of a role carries its operations and observations', () => {
  expectTypeOf<OperationNameOf<typeof keeper>>().toEqualTypeOf<'take' | 'name'>();
  expectTypeOf<InputOf<typeof keeper, 'take'>>().toEqualTypeOf<{ readonly key: string }>();
  expectTypeOf<ResultOf<typeof keeper, 'name'>>().toEqualTypeOf<string>();
  expectTypeOf<ObservationOf<typeof keeper>['kind']>().toEqualTypeOf<'expired' | 'answered'>();
  expectTypeOf<OperationNameOf<RoleDefinition> | ObservationOf<RoleDefinition>['kind']>().toEqualTypeOf<string>();
  // Roles of different types can still be compared.
  expect([keeper].includes(ponger)).toBe(false);
});
