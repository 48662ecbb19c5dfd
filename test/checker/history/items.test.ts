/** Values as tokens, the items of a collection in its history, and the guesses at their order. */
import { expect, test } from 'vitest';
import { describeMissingEvidence } from '../../../src/checker/history/evidence.ts';
import { hasGuessedOrder } from '../../../src/checker/history/item-order.ts';
import { absent, Items } from '../../../src/checker/history/items.ts';
import { judgePart } from '../../../src/checker/history/judge-part.ts';
import { textOf, tokenOf } from '../../../src/checker/history/tokens.ts';

test('different values have different tokens', () => {
  const long = 'x'.repeat(100);
  const bytes = (last) => Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, last);
  const values = [
    null,
    'null',
    0,
    '0',
    0n,
    false,
    '',
    [],
    {},
    new Set(),
    new Map(),
    [1, 2],
    [2, 1],
    ['1, 2'],
    [[1], 2],
    { a: 1, b: 2 },
    { a: 2, b: 1 },
    { 'a: 1, b': 2 },
    { a: null },
    new Set([1]),
    new Map([[1, 2]]),
    new Map([['1', 2]]),
    new Map([[1, 3]]),
    `${long}a`,
    `${long}b`,
    bytes(1),
    bytes(2),
    Uint8Array.of(1),
    Int8Array.of(1),
  ];
  expect(new Set(values.map((value) => tokenOf(value))).size).toBe(values.length);
});

test('equal values have equal tokens, whatever the order of their entries', () => {
  expect(tokenOf({ a: 1, b: new Set([1, 2]), c: undefined })).toBe(tokenOf({ b: new Set([2, 1]), a: 1 }));
  expect(tokenOf(Uint8Array.of(9, 1, 2).subarray(1))).toBe(tokenOf(Uint8Array.of(1, 2)));
  expect(textOf(new Set([2, 1]), 'in order')).toBe('Set {2, 1}');
});

const push = (item, begun, rank) => ({
  name: 'push',
  input: { item },
  begun,
  end: rank === undefined ? null : { rank, isDeclined: false, result: null },
});
const answer = (name, value, begun, rank = begun) => ({
  name,
  input: {},
  begun,
  end: { rank, isDeclined: false, result: tokenOf(value), value },
});
const openPop = (begun) => ({ name: 'pop', input: {}, begun, end: null });
const itemsOf = (calls) =>
  new Items(
    calls,
    calls.filter(({ name }) => name !== 'list'),
  );

/** A queue of letters, whose state is their text. */
const machine = {
  start: '',
  behavioursOf: (calls) =>
    calls.map(({ name, input }) => ({
      effect: name === 'list' ? 'reads' : 'changes',
      likeness: `${name} ${input.item}`,
      apply(state) {
        if (name === 'push') return { state: state + input.item, result: 'null' };
        if (name === 'list') return { state, result: tokenOf([...state]) };
        return { state: state.slice(1), result: tokenOf(state[0]) };
      },
    })),
};
const model = { newMachine: () => machine, partOf: () => '' };

test('an item is a value that one call alone adds, and that a result shows', () => {
  const calls = [
    push('a', 0, 0),
    push('b', 1, 1),
    push('c', 2, 2),
    push('c', 3, 3),
    answer('pop', ['b', 'c', 'a'], 4),
    openPop(5),
    push('d', 5),
  ];
  const items = itemsOf(calls);
  expect(calls.map((call) => items.isAddedBy(call))).toEqual([true, true, false, false, false, false, true]);
  expect(items.shownBy(calls[4])).toEqual([{ item: 'b' }, { item: 'a' }]);
  expect(calls.filter((call) => items.mayHaveTaken(call))).toEqual([calls[5]]);
  const narrow = (value) => items.narrowed(value, new Set([calls[0].input]));
  expect(['a', 'b', ['b', 'c', 'a'], { item: 'b' }, { items: new Set(['a', 'b']) }].map(narrow)).toEqual([
    'a',
    absent,
    ['c', 'a'],
    absent,
    { items: new Set(['a']) },
  ]);
  expect(
    narrow(
      new Map([
        ['a', 1],
        ['b', 2],
      ]),
    ),
  ).toEqual(new Map([['a', 1]]));
});

test('numbers that are mostly no items are sizes, and a text may join items', () => {
  const sizes = [push(1, 0, 0), push(7, 1, 1), answer('list', 1, 2), answer('list', 2, 3)];
  expect(itemsOf(sizes).adding.size).toBe(0);
  const appended = [push('x1', 0, 0), push('x12', 1, 1), answer('list', 'x12x1', 2)];
  const items = itemsOf(appended);
  expect(items.shownBy(appended[2])).toEqual([{ item: 'x12' }, { item: 'x1' }]);
  expect(items.narrowed('x12x1', new Set([appended[0].input]))).toBe('x1');
});

test.each([
  [
    'overlapping items come out in either order',
    [push('a', 0, 0), push('b', 0, 1), answer('pop', 'b', 2), answer('pop', 'a', 3)],
    undefined,
  ],
  [
    'an item overtakes an earlier one',
    [push('a', 0, 0), push('b', 1, 1), answer('pop', 'b', 2), answer('pop', 'a', 3)],
    2,
  ],
  [
    'an open call has taken the earlier item',
    [push('a', 0, 0), push('b', 1, 1), openPop(2), answer('pop', 'b', 2)],
    undefined,
  ],
  ['the open call begins too late', [push('a', 0, 0), push('b', 1, 1), answer('pop', 'b', 2), openPop(3)], 2],
  ['an item comes out twice', [push('a', 0, 0), answer('pop', 'a', 1), answer('pop', 'a', 2)], 2],
  ['an item comes out during its push', [push('a', 0, 1), answer('pop', 'a', 0)], undefined],
  ['an item comes out before its push', [answer('pop', 'a', 0), push('a', 1, 1)], 0],
  ['an open push takes effect', [push('a', 0), answer('pop', 'a', 0)], undefined],
  ['a list shows overlapping items', [push('a', 0, 0), push('b', 0, 1), answer('list', ['b', 'a'], 2)], undefined],
  ['a list lacks an item', [push('a', 0, 0), push('b', 1, 1), answer('list', ['a'], 2)], 2],
])('an order is guessed only for a sound history, and a violation is proven, if %s', (_, calls, wrongRank) => {
  expect(hasGuessedOrder(machine, calls, itemsOf(calls))).toBe(wrongRank === undefined);
  const violation = judgePart(model, calls, 100_000)?.violation;
  expect(violation && [violation.isProven, violation.last.end.rank]).toEqual(
    wrongRank === undefined ? undefined : [true, wrongRank],
  );
});

test('a history proves something only if an answered call has read a change', () => {
  const declined = { ...push('a', 0), end: { rank: 0, isDeclined: true, result: null } };
  const describe = (...calls) => describeMissingEvidence(model, calls);
  expect(describe(declined, answer('list', [], 1))).toContain('no call that changes the state succeeded');
  expect(describe(push('a', 0, 0), answer('list', [], 0, 1))).toContain('no answered call read');
  expect(describe(push('a', 0, 0), answer('list', ['a'], 0, 1))).toBeUndefined();
  expect(describeMissingEvidence({ ...model, isReadOnly: true }, [])).toBeUndefined();
});
