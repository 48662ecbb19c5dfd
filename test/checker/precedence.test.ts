/** Partial orders agree with their transitive closure, which is computed here by sets. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { joinedOrder, orderWithin, topologicalPositions } from '../../src/checker/precedence.ts';

/** Up to 70 indices, so that a row of bits has several words. Higher indices come first. */
const orders = fc
  .array(fc.array(fc.nat(9), { maxLength: 3 }), { maxLength: 70, size: 'max' })
  .map((gaps) => gaps.map((own, index) => own.map((gap) => index + 1 + gap).filter((other) => other < gaps.length)));

test('a restricted order has exactly the direct predecessors among its members', async () => {
  const property = fc.property(orders, fc.integer({ min: 2, max: 5 }), (after, every) => {
    const before = [];
    for (const index of [...after.keys()].toReversed()) {
      before[index] = new Set(after[index].flatMap((other) => [other, ...before[other]]));
    }
    const members = [...after.keys()].filter((index) => index % every !== 0);
    const direct = members.map((index) => {
      const earlier = members.filter((other) => before[index].has(other));
      return earlier.filter((other) => !earlier.some((between) => before[between].has(other)));
    });
    const ranks = orderWithin(after, members, topologicalPositions(after));
    expect(ranks.map((own) => own.map((rank) => members[rank]).toSorted((a, b) => a - b))).toEqual(direct);
  });
  await fc.assert(property, { numRuns: 30 });
});

test('a joined order respects each part and what lies between them, and refuses a cycle', () => {
  const after = [[], [4], [], [], [2]];
  expect(
    joinedOrder(after, [
      [3, 2],
      [1, 0],
    ]),
  ).toEqual([3, 2, 1, 0]);
  expect(() => joinedOrder(after, [[1, 2]])).toThrow('no cycle');
});
