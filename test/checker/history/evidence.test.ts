/** A linearizable history passes only if it could have failed. */
import { Count, protocol, role, Schema, sequentialModel } from 'orrery';
import { expect, test } from 'vitest';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { chooseModel, type ModelChoice } from '../../../src/checker/history/choose-model.ts';
import { historyProperty } from '../../../src/checker/history/history.ts';
import { Evaluation } from '../../../src/judge/evaluate.ts';
import { findingOf, inTurn, store, type Moment } from './histories.ts';

function judgeWorkload(moments: readonly Moment[], choice: ModelChoice, of: RoleDefinition = store) {
  const property = historyProperty('linearizable', chooseModel(choice, [of]), 'at the end');
  const expectations = [{ property, breaks: false }];
  return findingOf(moments, new Evaluation({ invariants: [], expectations, faults: [], hasWorkload: true }));
}

const whole = sequentialModel(store, {
  state: new Map<string, string | null>(),
  apply: {
    put: ({ key, value }, data) => void data.set(key, value),
    get: ({ key }, data) => data.get(key),
    delete: ({ key }, data) => void data.delete(key),
    cas: ({ key, from, to }, data) => (data.get(key) ?? null) === from && data.set(key, to).has(key),
  },
});
const models = ['key-value', whole, { ...whole, partition: ({ key }: { key: string }) => key }] as const;

const openPut = ['put', { key: 'a', value: 'x' }] as const;
const put = [...openPut, null] as const;
const remove = ['delete', { key: 'a' }, null] as const;
const get = (value: string | null, key = 'a') => ['get', { key }, value] as const;
const swap = (hasSwapped: boolean) => ['cas', { key: 'a', from: null, to: 'y' }, hasSwapped] as const;

test.each([
  ['only reads', inTurn(get(null)), 'no call that changes the state succeeded'],
  ['no answered write', inTurn(openPut, get(null)), 'no call that changes the state succeeded'],
  ['only a deletion of nothing', inTurn(openPut, remove, get(null)), 'no call that changes the state succeeded'],
  ['no answered read', inTurn(put, put, ['get', { key: 'a' }]), 'no answered call read'],
  ['a read only before the write', inTurn(get(null), put), 'no answered call read'],
  ['a read only of another key', inTurn(put, get(null, 'b')), 'no answered call read'],
])('a workload with %s is vacuous, and the same calls pass when they are written out', (_, moments, reason) => {
  const vacuous = { class: 'vacuous', message: expect.stringContaining(reason) };
  for (const model of models) expect(judgeWorkload(moments, { model })).toMatchObject(vacuous);
  expect(findingOf(moments)).toBeUndefined();
});

test.each([
  ['a write that is read', inTurn(put, get('x'))],
  ['an unanswered write that is read', inTurn(openPut, get('x'))],
  ['a deletion that is read', inTurn(put, remove, get(null))],
  ['only swaps', inTurn(swap(true), swap(false))],
])('a workload with %s passes', (_, moments) => {
  for (const model of models) expect(judgeWorkload(moments, { model })).toBeUndefined();
});

const bank = role('bank', {
  protocol: protocol('banking', { messages: {} }),
  operations: { move: { result: Schema.String }, total: { result: Count, changes: false } },
  serve: { move() {}, total() {} },
});
const accounts = sequentialModel(bank, {
  state: { a: 9, b: 0 },
  apply: {
    move(_, state) {
      [state.a, state.b] = [state.a - 1, state.b + 1];
      return 'done';
    },
    total: (_, { a, b }) => a + b,
  },
});

test('a total that must not change is evidence after a change, and a fixed acknowledgement is none', () => {
  const move = ['move', {}, 'done'] as const;
  const total = ['total', {}, 9] as const;
  expect(judgeWorkload(inTurn(move, total), { model: accounts }, bank)).toBeUndefined();
  expect(judgeWorkload(inTurn(total, move, move), { model: accounts }, bank)?.class).toBe('vacuous');
});
