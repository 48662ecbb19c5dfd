/** The boundaries between a pass, a failure and a vacuous run, for each ready checker. */
import { expect, test } from 'vitest';
import { endsDrain } from '../../../src/checker/ready/queue.ts';
import { inTurn, judge, settledAt } from './histories.ts';

const write = (name, value, rest = {}) => ({ name, value, ...rest });
const read = (result, rest = {}) => ({ name: 'read', result, ...rest });
const pop = (result, rest = {}) => ({ name: 'pop', result, ...rest });
const during = (from, to, call) => ({ ...call, from, to });
const open = { outcome: 'unknown' };
const elsewhere = { node: 'n-01' };
const refused = (reason) => ({ outcome: 'declined', reason });

/** The calls count as drawn, so that a history which proves nothing is vacuous. */
const classOf = (kind, calls, options) => judge(kind, calls, options, 3, true).split(':')[0];

const pushes = [write('push', 1), write('push', 2), write('push', 3)];

test.each([
  ['no enqueue is acknowledged', [write('push', 1, open)], [pop(null)], 'vacuous'],
  ['an open enqueue never shows', [write('push', 1), write('push', 2, open)], [pop(1), pop(null)], 'pass'],
  ['an open enqueue shows', [write('push', 1), write('push', 2, open)], [pop(2), pop(1), pop(null)], 'pass'],
  ['a declined enqueue shows', [write('push', 1, refused('full'))], [pop(1), pop(null)], 'fail'],
  [
    'a declined enqueue is repeated',
    [write('push', 1, refused('full')), write('push', 1)],
    [pop(1), pop(null)],
    'pass',
  ],
  ['one of two equal items is lost', [write('push', 1), write('push', 1)], [pop(1), pop(null)], 'fail'],
  ['it is found empty only before the end', [write('push', 1), pop(1), pop(null)], [], 'vacuous'],
  ['it gives an item after it was empty', pushes, [pop(1), pop(null), pop(2)], 'vacuous'],
  ['a dequeue is declined for another reason', pushes, [pop(1), pop(null, refused('busy'))], 'vacuous'],
  ['open dequeues may have taken every item', [write('push', 1), pop(null, open)], [pop(null)], 'vacuous'],
  ['an open dequeue may have taken a batch', [...pushes, pop(null, open)], [pop([1]), pop([])], 'vacuous'],
  ['a batch is lost without an open dequeue', pushes, [pop([1]), pop([])], 'fail'],
  [
    'a declined dequeue is the only excuse',
    [...pushes, pop(null, refused('busy'))],
    [pop(1), pop(2), pop(null)],
    'fail',
  ],
  ['the second item of a batch is unknown', [write('push', 1)], [pop([1, 7]), pop([])], 'fail'],
  [
    'another node says that it is empty',
    pushes,
    [pop([1, 2, 3]), pop([]), pop(null, { ...refused('empty'), ...elsewhere })],
    'pass',
  ],
])('a queue gets the right verdict if %s', (_, ordinary, final, verdict) => {
  expect(classOf('queue', inTurn(ordinary, final))).toBe(verdict);
});

test.each([
  ['an open ack may have confirmed an item', [write('push', 1), pop(1), write('ack', 1, open)], [pop(null)], 'pass'],
  ['the ack names another item', [write('push', 1), pop(1), write('ack', 2)], [pop(null)], 'fail'],
  [
    'one ack confirms one of two equal items',
    [write('push', 1), write('push', 1), pop(1), write('ack', 1)],
    [pop(null)],
    'fail',
  ],
  ['a final dequeue is open', pushes, [pop(1), pop(null, open), pop(3), pop(null)], 'pass'],
])('a queue with acks gets the right verdict if %s', (_, ordinary, final, verdict) => {
  expect(classOf('acked queue', inTurn(ordinary, final))).toBe(verdict);
});

test('a repeated delivery of an item does not stand for an equal item that is enqueued later', () => {
  const judgeCalls = (calls) => classOf('queue', inTurn(calls, [pop(null)]), { delivery: 'at-least-once' });
  expect(judgeCalls([write('push', 1), pop(1), pop(1), write('push', 1)])).toBe('fail');
  expect(judgeCalls([write('push', 1), pop(1), write('push', 1), pop(1)])).toBe('pass');
});

test.each([
  [{ outcome: 'answered', result: [] }, true],
  [{ outcome: 'answered', result: [1] }, false],
  [{ outcome: 'declined', reason: 'queueEmpty' }, true],
  [{ outcome: 'declined', reason: 'busy' }, false],
  [{ outcome: 'unknown', reason: 'empty reply' }, false],
])('a dequeue that ends as %j ends the final calls: %s', (end, isOver) => {
  expect(endsDrain(end, { readDelivery: (items) => ({ items }) }, {})).toBe(isOver);
});

test.each([
  [true, -2, 6],
  [false, 1, 4],
])(
  'with staleReads: %s, a counter of +3 and -2 with a pending +3 may be read from %i to %i',
  (staleReads, least, most) => {
    for (let total = -3; total <= 7; total += 1) {
      const calls = [
        ...inTurn([write('add', 3), write('subtract', 2)], [read(4)]),
        during(10, 20, write('add', 3)),
        during(11, 12, read(total)),
      ];
      expect(classOf('counter', calls, { staleReads }), String(total)).toBe(
        total >= least && total <= most ? 'pass' : 'fail',
      );
    }
  },
);

test('a read owes only the writes that were acknowledged when it began', () => {
  const judgeFrom = (from) =>
    classOf('counter', [during(1, 3, write('add', 1)), during(from, 5, read(0)), ...inTurn([], [read(1)])], {
      staleReads: false,
    });
  expect([judgeFrom(2), judgeFrom(4)]).toEqual(['pass', 'fail']);
});

test.each([
  [true, 'pass'],
  [false, 'fail'],
])('with staleReads: %s, a final read that lacks a write which ended after settling is a %s', (staleReads, verdict) => {
  const judgeLate = (kind, result) => {
    const late = during(10, settledAt + 0.5, write('add', 2));
    return classOf(kind, [late, ...inTurn([write('add', 1)], [read(result)])], { staleReads });
  };
  expect([judgeLate('counter', 1), judgeLate('set', [1])]).toEqual([verdict, verdict]);
});

test.each([
  ['only decrements', [write('subtract', 2)], -2, {}, 'pass'],
  ['changes that cancel', [write('add', 2), write('subtract', 2)], 0, {}, 'pass'],
  ['only a change by 0', [write('add', 0)], 0, {}, 'vacuous'],
  ['only an open change', [write('add', 1, open)], 1, {}, 'vacuous'],
  ['a large total that is off by one', [write('add', 1e12)], 1e12 + 1, {}, 'fail'],
  ['a fraction that is off by rounding', [write('add', 0.5)], 0.5 + 1e-10, {}, 'pass'],
  ['a fraction that is off by more', [write('add', 0.5)], 0.5 + 1e-8, {}, 'fail'],
  ['a fraction before a whole amount', [write('add', 0.5), write('add', 1)], 1.5 - 1e-10, {}, 'pass'],
  ['fractions that cancel', [write('add', 0.5), write('subtract', 0.5)], 1e-10, {}, 'pass'],
  ['a fraction as its start', [write('add', 1)], 1.5 + 1e-10, { initial: 0.5 }, 'pass'],
  [
    'both of two open changes',
    [write('add', 1), write('add', 2, open), write('add', 4, open)],
    17,
    { initial: 10 },
    'pass',
  ],
  [
    'a part of an open change',
    [write('add', 1), write('add', 2, open), write('add', 4, open)],
    14,
    { initial: 10 },
    'fail',
  ],
])('a counter with %s gets the right verdict', (_, writes, total, options, verdict) => {
  expect(classOf('counter', inTurn(writes, [read(total)]), options)).toBe(verdict);
});

test.each([
  ['a removed item stays away', [write('add', 1), write('remove', 1)], [], 'pass'],
  ['a removed item is back', [write('add', 1), write('remove', 1)], [1], 'fail'],
  ['an item is added again and kept', [write('add', 1), write('remove', 1), write('add', 1)], [1], 'pass'],
  ['an item is added again and lost', [write('add', 1), write('remove', 1), write('add', 1)], [], 'fail'],
  ['a declined removal takes effect', [write('add', 1), write('remove', 1, refused('busy'))], [], 'fail'],
  ['an open removal takes effect after a later add', [write('remove', 1, open), write('add', 1)], [], 'pass'],
  ['the second item is lost', [write('add', 1), write('add', 2)], [1], 'fail'],
  ['an item was only removed', [write('add', 1), write('remove', 2)], [1, 2], 'fail'],
  ['nothing was added', [write('remove', 1)], [], 'vacuous'],
  ['an earlier read shows an item before its add', [read([1]), write('add', 1)], [1], 'fail'],
])('a set gets the right verdict if %s', (_, calls, items, verdict) => {
  expect(classOf('set', inTurn(calls, [read(items)]))).toBe(verdict);
});

test('a set without stale reads orders the writes of all nodes by real time', () => {
  const calls = inTurn([write('add', 1), write('remove', 1, elsewhere)], [read([1])]);
  expect([classOf('set', calls), classOf('set', calls, { staleReads: false })]).toEqual(['pass', 'fail']);
});

const other = { client: 'c2' };

test.each([
  ['set session', 'misses its own add', [write('add', 1), read([])], {}, 'fail'],
  [
    'set session',
    'sees what it has removed elsewhere',
    [write('add', 1), write('remove', 1, elsewhere), read([1])],
    {},
    'fail',
  ],
  ['set session', "misses another's add", [write('add', 1), write('add', 2, other), read([1])], {}, 'pass'],
  ['set session', 'has not written', [write('add', 1, other), read([1])], {}, 'vacuous'],
  ['store session', 'has not written', [write('put', 1, other), read(null)], {}, 'vacuous'],
  ['store session', 'has only deleted', [{ name: 'delete' }, read(null)], {}, 'vacuous'],
  ['store session', "sees another's later write", [write('put', 1), write('put', 2, other), read(2)], {}, 'pass'],
  ['store session', "sees another's earlier write", [write('put', 2, other), write('put', 1), read(2)], {}, 'fail'],
  [
    'store session',
    'sees a value that it has read and replaced',
    [write('put', 2, { ...other, ...elsewhere }), read(2), write('put', 1), read(2)],
    {},
    'fail',
  ],
  ['store session', 'writes a value again', [write('put', 1), write('put', 2), write('put', 1), read(1)], {}, 'pass'],
  [
    'store session',
    'sees the stated start after a deletion',
    [write('put', 1), read(1), { name: 'delete' }, read(7)],
    { initial: 7 },
    'pass',
  ],
  [
    'store session',
    'sees another start than the stated one',
    [write('put', 1), { name: 'delete' }, read(0)],
    { initial: 7 },
    'fail',
  ],
])('in a %s, a client that %s gets the right verdict', (kind, _, calls, options, verdict) => {
  expect(classOf(kind, inTurn(calls), options)).toBe(verdict);
});

test('a client is owed its write that began last, even if an earlier one ends after it', () => {
  const first = during(1, 9, write('put', 1));
  const between = during(2, 3, write('put', 2, other));
  const last = during(4, 5, write('put', 3));
  const judgeRead = (value) => classOf('store session', [first, between, last, during(10, 11, read(value))]);
  expect([1, 2, 3].map(judgeRead)).toEqual(['pass', 'fail', 'pass']);
});

test('a node that fails a final read and then answers one does not make the run vacuous', () => {
  const failed = read(null, { ...open, reason: 'timedOut', ...elsewhere });
  const judgeFinal = (...final) => classOf('set', inTurn([write('add', 1)], [read([1]), ...final]));
  expect([judgeFinal(failed), judgeFinal(failed, read([1], elsewhere))]).toEqual(['vacuous', 'pass']);
  expect(classOf('set', inTurn([write('add', 1), failed], [read([1])]))).toBe('pass');
});
