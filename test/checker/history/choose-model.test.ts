/** How the operations of a role meet a model. */
import { Count, Schema, sequentialModel, type RoleDefinition } from 'orrery';
import { expect, test } from 'vitest';
import { chooseModel, type ModelChoice } from '../../../src/checker/history/choose-model.ts';
import type { Value } from '../../../src/kernel/codec.ts';
import { toPlain } from '../../../src/kernel/values/rich-values.ts';
import { evaluationOf, findingOf, inTurn, store } from './histories.ts';

const { String: Text, Struct, NullOr } = Schema;

function roleWith(
  operations: Record<string, readonly [Schema.Struct.Fields, (Schema.Top | undefined)?]>,
): RoleDefinition {
  const long = Object.entries(operations).map(([name, [input, result]]) => [
    name,
    { about: '', changes: true, input: Struct(input), result },
  ]);
  return { ...store, operations: Object.fromEntries(long) };
}

type Form = [
  title: string,
  value: Schema.Top,
  result: Schema.Top | undefined,
  written: Value,
  before: Value,
  after: Value,
];
const Words = Schema.ReadonlySet(Text);

test.each<Form>([
  ['a value or null', Text, NullOr(Text), 'x', null, 'x'],
  ['a number that begins as 0', Count, Count, 5, 0, 5],
  [
    'a value beside a term',
    Text,
    Struct({ value: NullOr(Text), term: Count }),
    'x',
    { value: null, term: 1 },
    { value: 'x', term: 2 },
  ],
  ['an optional field', Text, Struct({ data: Schema.optionalKey(Text) }), 'x', {}, { data: 'x' }],
  [
    'a flag',
    Text,
    Struct({ found: Schema.Boolean, value: Text }),
    '',
    { found: false, value: '' },
    { found: true, value: '' },
  ],
  ['an object without a schema', Text, undefined, 'x', { value: null }, { value: 'x' }],
  [
    'a value that is an object',
    Struct({ value: Text }),
    NullOr(Struct({ value: Text })),
    { value: 'x' },
    null,
    { value: 'x' },
  ],
  ['a Set in another order', Words, NullOr(Words), toPlain(new Set('ab')), null, toPlain(new Set('ba'))],
])('a register may answer with %s', (_, value, result, written, before, after) => {
  const register = roleWith({ write: [{ value }], read: [{}, result] });
  const verdictOf = (last: Value) =>
    findingOf(
      inTurn(['read', {}, before], ['write', { value: written }, { index: 7 }], ['read', {}, last]),
      evaluationOf({}, register),
    )?.class;
  expect([verdictOf(after), verdictOf(before)]).toEqual([undefined, 'fail']);
});

const odd = roleWith({
  keep: [{ path: Text, body: Text, ttl: Count }],
  look: [{ path: Text }, Struct({ seen: Text, term: Count })],
  drop: [{ path: Text }],
  swap: [{ path: Text, b: Text, a: Text }],
  join: [{ node: Text }],
});
const names = { read: 'look', write: ['keep'], delete: 'drop', cas: 'swap' };
const fields = { ...names, key: 'path', value: 'body', from: 'a', to: 'b' };

test('every name and field can be mapped', () => {
  const choice = { ...fields, result: 'seen', initial: '-', ignore: ['join'] };
  const look = (path: string, seen: string) => ['look', { path }, { seen, term: 1 }] as const;
  const moments = inTurn(
    ['keep', { path: 'p', body: 'x', ttl: 1 }, null],
    ['keep', { path: 'p', body: 'refused', ttl: 1 }, { ok: false }],
    ['join', { node: 'n' }, null],
    ['swap', { path: 'p', a: 'x', b: 'y' }, { done: true }],
    look('q', '-'),
    look('p', 'y'),
    ['drop', { path: 'p' }, true],
    look('p', 'y'),
  );
  expect(findingOf(moments, evaluationOf(choice, odd))).toMatchObject({ class: 'fail', event: moments.length - 1 });
});

test.each<[ModelChoice, string]>([
  [{}, 'cannot tell which of the operations keep, look, drop, swap, join reads'],
  [{ read: 'lock' }, '`read` names "lock"'],
  [{ ignore: ['leave'] }, '`ignore` names "leave"'],
  [names, 'cannot tell whether "path" is a key'],
  [{ ...names, model: 'key-value' }, 'of keep has no field "value"'],
  [fields, 'look returns { seen, term }'],
  [{ ...fields, result: 'seen' }, 'linearizable: { ignore: [join] }'],
])('%j is refused', (choice, message) => {
  expect(() => chooseModel(choice, [odd])).toThrow(message);
});

test('versions of a role share a built-in model only if it reads their calls alike', () => {
  const versionOf = (input: Schema.Struct.Fields, result: Schema.Top) =>
    roleWith({ write: [input], read: [{}, result] });
  const withFirst = (next: RoleDefinition) => () => chooseModel({}, [versionOf({ value: Text }, NullOr(Text)), next]);
  expect(withFirst(versionOf({ value: Text, ttl: Count }, Struct({ value: NullOr(Text) })))).not.toThrow();
  expect(withFirst(versionOf({ text: Text }, NullOr(Text)))).toThrow('other fields or results');
  expect(withFirst(versionOf({ value: Text }, Struct({ text: NullOr(Text) })))).toThrow('other fields or results');
});

const twice = inTurn(
  ['put', { key: 'a', value: 'x' }, 7],
  ['put', { key: 'a', value: 'y' }, 8],
  ['get', { key: 'a' }, 'xy'],
);
const appending = sequentialModel(store, {
  state: { text: '' },
  apply: { put: ({ value }, state) => (state.text += value), get: (_, { text }) => text },
  partition: ({ key }) => key.toLowerCase(),
  unchecked: ['put'],
});
const judgedBy = (change: Partial<typeof appending>) =>
  evaluationOf({ model: { ...appending, ...change }, ignore: ['cas', 'delete'] });

test("a user's model judges all results but the unchecked ones, and need not cope with malformed calls", () => {
  const malformed = [
    { call: 'm', client: 'm', name: 'put', input: {} },
    { call: 'm', name: 'put', outcome: 'declined' },
  ] as const;
  expect(findingOf([...malformed, ...twice], judgedBy({}))).toBeUndefined();
  expect(findingOf(twice, judgedBy({ unchecked: [] }))).toMatchObject({ class: 'fail', event: 1 });
});

test.each<[string, Partial<typeof appending>]>([
  ['take put out of `overwrites`', { overwrites: ['put'] }],
  ['declares get with changes: false', { apply: { ...appending.apply, get: appending.apply['put']! } }],
  ['leave out `async`', { apply: { ...appending.apply, get: async () => 'xy' } }],
  ['threw SyntaxError', { apply: { ...appending.apply, get: () => JSON.parse('') } }],
  ['`partition` of the sequential model returned undefined', { partition: () => undefined }],
  ['holds a Date', { state: { since: new Date(0) } }],
])('a mistake in a model is a crash: %s', (message, change) => {
  expect(findingOf(twice, judgedBy(change))).toMatchObject({
    class: 'crash',
    message: expect.stringContaining(message),
  });
});

test('a model has the types of its role', () => {
  // @ts-expect-error The role has no such operation.
  expect(() => sequentialModel(store, { state: {}, apply: { add: () => null } })).toThrow('no operation "add"');
  // @ts-expect-error A read returns a text.
  expect(sequentialModel(store, { state: {}, apply: { get: () => 1 } }).isSequentialModel).toBe(true);
});
