/** How the ready checkers read the results of calls. */
import { expect, test } from 'vitest';
import { hasSwapped, isNegative, parseNumber, parseText, ResultReader } from '../../../src/checker/ready/results.ts';

const makeReader = (resultField, isText = false) =>
  new ResultReader({ operations: new Map(), resultField }, (name, value) => `${name}=${value}`, isText);
const reader = makeReader();
const never = () => false;

test.each([
  ['5\r\n', 5],
  ['05', '05'],
  ['\n', null],
  ['"5"', 5],
  ['false', false],
  ['[1]', [1]],
  ['{broken', '{broken'],
  ['a\n\n', 'a\n'],
])('the text %j stands for %j', (text, value) => {
  expect(parseText(text)).toEqual(value);
});

test('only decimal digits are a number', () => {
  expect([5n, ' -1.5 ', '+2'].map((value) => parseNumber(value))).toEqual([5, -1.5, 2]);
  expect(['', '1x', 'x1', '0x10', null, true].filter((value) => parseNumber(value) !== undefined)).toEqual([]);
});

test.each([
  [true, true],
  ['false', false],
  [{ done: false, value: 1 }, false],
  [{ ok: true, swapped: false }, false],
  [{ ok: true, created: false }, true],
  [{ one: true, other: true }, undefined],
  [1, undefined],
])('the answer %j of a compare-and-set says %s', (result, swapped) => {
  expect([hasSwapped(result), isNegative('cas', result)]).toEqual([swapped, swapped !== true]);
});

test('a write is unconfirmed by an error or a false flag of success, and by nothing else', () => {
  const flags = ['ok', 'success', 'accepted', 'added', 'removed', 'deleted'].map((flag) => ({ [flag]: false }));
  expect([false, 'false', { error: 'busy' }, ...flags].filter((result) => !isNegative('add', result))).toEqual([]);
  expect([true, null, 0, {}, { ok: true, existed: false }].filter((result) => isNegative('add', result))).toEqual([]);
});

test('a presence is a boolean, 0, 1 or nothing', () => {
  const results = [true, 1, '1', { present: true }, false, 0, null, { found: false, value: 1 }];
  expect(results.map((result) => reader.readPresence(result))).toEqual([
    true,
    true,
    true,
    true,
    false,
    false,
    false,
    false,
  ]);
  expect(() => reader.readPresence(2)).toThrow('true or false');
});

test.each([
  [{ found: false, value: 3 }, null],
  [{ empty: true, value: 3 }, null],
  [{ ok: true }, null],
  [{ ok: true, value: 0 }, 0],
  [{ likes: 3 }, 3],
])('a counter that answers %j has the value %s', (result, value) => {
  expect(reader.readNumber(result)).toBe(value);
});

test('the field that the user names wins over the usual ones', () => {
  const named = makeReader('likes');
  expect([named.readNumber({ value: 1, likes: 2 }), named.readNumber({ value: 1 })]).toEqual([2, null]);
  expect(named.readValue({ likes: 2 }, (value) => value !== 2)).toBe(2);
  expect(named.readPresence({ found: false, likes: true })).toBe(true);
});

test('a text is a list of lines, unless a line that nobody wrote may hold several items', () => {
  expect(reader.readList('a\r\nb\n', never)).toEqual(['a', 'b']);
  expect(reader.readList('a b\nc', (line) => line === 'a b')).toEqual(['a b', 'c']);
  expect(() => reader.readList('a b\nc', never)).toThrow('a list');
  expect(() => reader.readList([{ first: 'a', second: 'b' }], (value) => value === 'a')).toThrow('one value');
});

test.each([
  [[1, 2], false, [1, 2], true],
  [[1, 2], true, [[1, 2]], false],
  ['', false, [], false],
  ['', true, [''], false],
  [0, false, [0], false],
  [{ item: 3, receipt: 9 }, false, [3], false],
  [{ item: -1 }, false, [], false],
])('a dequeue that answers %j (written: %s) has taken %j', (result, isWritten, items, isBatch) => {
  expect(reader.readDelivery(result, () => isWritten, -1)).toEqual({ items, isBatch });
});

test('5 and "5" are one item only where values travel as text', () => {
  expect([reader, makeReader(undefined, true)].map((one) => one.tokenOf(5) === one.tokenOf('5'))).toEqual([
    false,
    true,
  ]);
});
