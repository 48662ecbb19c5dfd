/** The searches for an order of calls, against an oracle that tries every order. */
import { expect, test } from 'vitest';
import { callsUpTo } from '../../../src/checker/history/calls.ts';
import { OrderSearch } from '../../../src/checker/history/search.ts';
import { searchOrder } from '../../../src/checker/linearization-search.ts';
import { randomFraction } from '../../support/random.ts';

const below = (count) => Math.floor(randomFraction() * count);

/** The calls of a register of the digits 0 to 2. */
const behaviours = [
  () => ({ effect: 'reads', likeness: 'get', apply: (state) => ({ state, result: state }) }),
  (value) => ({ effect: 'overwrites', likeness: `put ${value}`, apply: () => ({ state: value, result: '0' }) }),
  () => ({
    effect: 'changes',
    likeness: 'next',
    apply: (state) => ({ state: String((Number(state) + 1) % 3), result: state }),
  }),
];

function makeOperation(kind, begun, ended, value, parts = {}) {
  const result = ended === Infinity || kind === 1 ? null : String(value);
  return { ...behaviours[kind](String(value)), begun, ended, result, isOptional: false, ...parts };
}

/** Four answered calls and up to three open ones. */
function drawOperations() {
  const answered = [0, 1, 2, 3].map((rank) => makeOperation(below(3), Math.max(0, rank - below(3)), rank, below(3)));
  return [
    ...answered,
    ...Array.from({ length: below(4) }, () => makeOperation(below(3), below(5), Infinity, below(3))),
  ];
}

function hasOrder(operations, state = '0') {
  if (operations.every(({ ended }) => ended === Infinity)) return true;
  return operations.some((first) => {
    const rest = operations.filter((other) => other !== first);
    if (rest.some(({ ended }) => ended < first.begun)) return false;
    if (first.isOptional && hasOrder(rest, state)) return true;
    const after = first.apply(state);
    return (first.result ?? after.result) === after.result && hasOrder(rest, after.state);
  });
}

test.each([0, 0.3])(
  'the search by layers agrees with the oracle if a share of %d of the writes is optional',
  (share) => {
    const ends = new Set();
    for (let run = 0; run < 400; run += 1) {
      const operations = drawOperations().map((one) => ({
        ...one,
        isOptional: one.effect !== 'reads' && randomFraction() < share,
      }));
      const end = new OrderSearch('0', operations).run(1e6, 1e6);
      expect(end, JSON.stringify(operations)).toBe(hasOrder(operations) ? 'ordered' : 'impossible');
      ends.add(end);
    }
    expect(ends.size).toBe(2);
  },
);

const staleRead = [makeOperation(1, 0, 0, 1), makeOperation(0, 1, 1, 1), makeOperation(0, 2, 2, 0)];

test('a search that runs out of steps decides nothing, and can go on to the answer that has no order', () => {
  const search = new OrderSearch('0', staleRead);
  expect([search.run(1e6, 1), search.run(1e6, 1e6)]).toEqual(['undecided', 'impossible']);
  expect([search.unexplained, search.otherResults]).toEqual([staleRead[2], ['1']]);
});

test('only the answers up to the given rank have to be explained', () => {
  expect([1, 2].map((until) => new OrderSearch('0', staleRead, until).run(1e6, 1e6))).toEqual([
    'ordered',
    'impossible',
  ]);
});

test.each([
  [1, 'impossible'],
  [2, 'ordered'],
])('with %i open increments, a read of 2 is %s', (count, end) => {
  const increments = Array.from({ length: count }, () => makeOperation(2, 0, Infinity));
  expect(new OrderSearch('0', [...increments, makeOperation(0, 0, 0, 2)]).run(1e6, 1e6)).toBe(end);
});

test('a history up to an end lacks the calls that began later, and has the calls that ended later as open', () => {
  const calls = [
    [0, 0],
    [0, 2],
    [1, 1],
    [2, 3],
  ].map(([begun, rank]) => ({ begun, end: { rank } }));
  expect(callsUpTo(calls, 1)).toEqual([calls[0], { begun: 0, end: null }, calls[2]]);
});

const specification = {
  start: '0',
  key: (state) => state,
  apply: (state, { apply }) => apply(state),
  sameResult: (recorded, given) => recorded === null || recorded === given,
  onlyReads: ({ effect }) => effect === 'reads',
};

const withPredecessors = (operations) =>
  operations.map((operation) => ({
    operation,
    result: operation.ended === Infinity ? undefined : operation.result,
    after: [...operations.keys()].filter((index) => operations[index].ended < operation.begun),
  }));

test('the depth-first search agrees with the oracle, and the order that it returns gives every recorded result', () => {
  const kinds = new Set();
  for (let run = 0; run < 400; run += 1) {
    const operations = drawOperations();
    const { kind, order } = searchOrder(withPredecessors(operations), specification, 1e6);
    expect(kind, JSON.stringify(operations)).toBe(hasOrder(operations) ? 'found' : 'stuck');
    expect(hasOrder(order.map((index, rank) => ({ ...operations[index], begun: rank, ended: rank })))).toBe(true);
    expect([0, 1, 2, 3].every((index) => order.includes(index))).toBe(kind === 'found');
    kinds.add(kind);
  }
  expect(kinds.size).toBe(2);
});

test('the depth-first search names the refused result, and stops without a verdict at its limits', () => {
  const history = withPredecessors(staleRead);
  expect(searchOrder(history, specification, 3)).toEqual({
    kind: 'stuck',
    order: [0, 1],
    refused: [{ index: 2, expected: '1' }],
  });
  expect(searchOrder(history, specification, 2).kind).toBe('stopped');
  const long = withPredecessors(Array.from({ length: 300 }, (_, rank) => makeOperation(0, rank, rank, 0)));
  const kinds = [true, false].map((isLate) => searchOrder(long, { ...specification, stopped: () => isLate }, 1e6).kind);
  expect(kinds).toEqual(['stopped', 'found']);
});
