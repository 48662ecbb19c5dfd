/** The search for an order of one register's calls, against an oracle that tries every order. */
import { Schema } from 'orrery';
import { expect, test } from 'vitest';
import { firstViolation } from '../../../src/checker/history/decide.ts';
import { storeMapping } from '../../../src/checker/history/store-mapping.ts';
import { storeModel } from '../../../src/checker/history/store-model.ts';
import { randomFraction } from '../../support/random.ts';
import { drawnHistory, hasOrder, store } from './histories.ts';

const model = storeModel(storeMapping('key-value', {}, new Map(Object.entries(store.operations))));

function listCalls(moments) {
  const calls = new Map();
  let rank = 0;
  for (const [sequence, { call, name, input, outcome, result }] of moments.entries()) {
    if (input !== undefined) calls.set(call, { name, input: model.keptInput(name, input), begun: rank, end: null });
    else if (outcome !== 'unknown') {
      const isDeclined = outcome === 'declined';
      calls.get(call).end = { rank, sequence, isDeclined, result: isDeclined ? null : model.keptResult(name, result) };
      rank += 1;
    }
  }
  return [...calls.values()];
}

test.each([[['put', 'get']], [['put', 'get', 'get', 'cas', 'delete']]])(
  'calls of %j cease to be linearizable at the end after which the oracle finds no order',
  (names) => {
    const verdicts = new Set();
    for (let index = 0; index < 120; index += 1) {
      const sizes = { calls: 7, clients: 2 + (index % 3), keys: 1, values: 2 + (index % 4) };
      const moments = drawnHistory({ ...sizes, names, lost: 0.25, wrong: 0.15 }, randomFraction);
      const first = hasOrder(moments)
        ? undefined
        : moments.findIndex((_, last) => !hasOrder(moments.slice(0, last + 1)));
      const violation = firstViolation(model.newMachine(), listCalls(moments), 100_000);
      expect(violation?.last.end.sequence, JSON.stringify(moments)).toBe(first);
      verdicts.add(violation?.isProven);
    }
    expect(verdicts).toEqual(new Set([true, undefined]));
  },
);

test.each([
  [{ ok: true, swapped: false }, 'false'],
  [{ ok: true, created: false }, 'true'],
  [{ done: false, term: 1 }, 'false'],
])('a compare-and-set that answers %j has swapped: %s', (result, swapped) => {
  expect(model.keptResult('cas', result)).toBe(swapped);
});

test('remove deletes a key only if it takes one, and a name that the user gives replaces the usual ones', () => {
  const withRemoval = (field) =>
    new Map(Object.entries({ ...store.operations, remove: { input: Schema.Struct({ [field]: Schema.String }) } }));
  const listDeletions = (words, field) =>
    [...storeMapping(undefined, words, withRemoval(field)).operations].flatMap(([name, { verb }]) =>
      verb === 'delete' ? name : [],
    );
  expect(listDeletions({}, 'key')).toEqual(['delete', 'remove']);
  expect(listDeletions({}, 'member')).toEqual(['delete']);
  expect(listDeletions({ delete: 'remove' }, 'key')).toEqual(['remove']);
  expect(() => listDeletions({ read: 'get', delete: 'get' }, 'key')).toThrow('both read and delete');
  expect(() => storeMapping('register', { key: 'key' }, withRemoval('key'))).toThrow('a register has no key');
});
