/** A function that sorts an array of a state has worked on a copy, and any other change stays visible. */
import { expect, test } from 'vitest';
import { ordersIn, restoreOrders } from '../../src/checker/array-orders.ts';

test('a sorted array gets its order back, and the answer keeps the new order wherever it holds that array', () => {
  const state = { nested: [{ list: [2, 1, 2] }], other: [1] };
  const orders = ordersIn(state);
  const { list } = state.nested[0];
  list.sort();
  const answer = restoreOrders(orders, { ...state, byName: new Map([['list', list]]), all: new Set([list]) });
  const sorted = [1, 2, 2];
  expect(list).toEqual([2, 1, 2]);
  expect(answer).toEqual({
    nested: [{ list: sorted }],
    other: [1],
    byName: new Map([['list', sorted]]),
    all: new Set([sorted]),
  });
  expect(answer.other).toBe(state.other);
});

test.each([[[2, 1, 2]], [[1, 1, 2]], [[1, 2]], [[2, 2, 3]]])(
  'an array that has gone from 2, 1, 2 to %j is left alone',
  (items) => {
    const list = [2, 1, 2];
    const orders = ordersIn({ list });
    list.splice(0, 3, ...items);
    expect(restoreOrders(orders, list)).toBe(list);
    expect(list).toEqual(items);
  },
);
