/** What a search learns from the states of nodes without knowing what they mean. */
import { expect, test } from 'vitest';
import { CommitIndexes } from '../../../src/analysis/search/commit-indexes.ts';
import {
  areAlike,
  fallenEntry,
  hashOfEntryChange,
  holds,
  isTied,
  orderInEntry,
  shapesIn,
} from '../../../src/analysis/search/differences.ts';
import { Fields } from '../../../src/analysis/search/fields.ts';
import { MessageFields } from '../../../src/analysis/search/message-fields.ts';

const makeFields = () => new Fields('peer', new Set(['peer-00']));

function read(value) {
  const fields = makeFields();
  return fields.read({ value }, [], [])[fields.named('value').index];
}

const table = (entry) => read({ slot1: entry });
const repeat = (count, item) => Array.from({ length: count }, () => item);

test.each([
  [3, 2, []],
  [3, 3, undefined],
  [{ ballot: 3 }, { ballot: 4 }, undefined],
  [{ ballot: 3 }, null, []],
  [{ promised: 3, accepted: { ballot: 2 } }, { promised: 4, accepted: { ballot: 1 } }, ['accepted']],
])('an entry that goes from %j to %j has fallen at the path %j', (before, after, path) => {
  const part = fallenEntry(table(before), table(after));
  expect(part?.path).toEqual(path);
  const holders = [before, after].filter((entry) => part !== undefined && holds(table(entry), part));
  expect(holders).toEqual(path === undefined ? [] : [before]);
});

test.each([
  [{ ballot: 1, slot: 1, command: 'a' }, { ballot: 1, slot: 1, command: 'b' }, true],
  [{ ballot: 1, slot: 1, command: 'a' }, { ballot: 2, slot: 1, command: 'b' }, false],
  [{ command: 'a' }, { command: 'b' }, false],
  [{ ballot: 1, isDone: true }, { ballot: 1, isDone: false }, false],
  [
    { promised: 1, accepted: { ballot: 1, command: 'a' } },
    { promised: 2, accepted: { ballot: 1, command: 'b' } },
    true,
  ],
])('whether the entries %j and %j are tied is %s', (one, other, tied) => {
  expect(isTied(table(one), table(other))).toBe(tied);
});

test('the hashes of entries tell the order of counters, and not their size', () => {
  const hashChange = (before, after) => hashOfEntryChange(table({ ballot: before }), table({ ballot: after }));
  expect(hashChange(1, 2)).toBe(hashChange(5, 9));
  expect(hashChange(1, 2)).not.toBe(hashChange(2, 1));

  const hashOrder = (promised, accepted) => orderInEntry(table(null), table({ promised, accepted }));
  expect(hashOrder(1, 2)).toBe(hashOrder(5, 9));
  expect(new Set([hashOrder(1, 2), hashOrder(2, 1), hashOrder(2, 2)]).size).toBe(3);
  expect(orderInEntry(table({ promised: 1, accepted: 2 }), table({ promised: 1, accepted: 2 }))).toBe(0);
});

test.each([
  [{ term: 2 }, true],
  [{ term: 2, index: 2 }, false],
  [{ command: 'b' }, false],
])('whether a log whose second entry differs by %j is alike is %s', (change, alike) => {
  const entry = { term: 1, index: 1, command: 'a' };
  const [one, other] = [read([entry, entry]), read([entry, { ...entry, ...change }])];
  expect([areAlike(one, other, 0, 2), areAlike(one, other, 0, 1)]).toEqual([alike, true]);
});

test('the shapes of a list are the kinds of its items, whatever their order, number and values', () => {
  const hashShapes = (...kinds) => shapesIn(read(kinds.map((kind, value) => ({ kind, value }))), 1, 4);
  expect(hashShapes('skipped', 'put', 'join')).toBe(hashShapes('other', 'join', 'put', 'put', 'beyond'));
  expect(hashShapes('skipped', 'put', 'join')).not.toBe(hashShapes('skipped', 'put'));
});

test.each([
  ['eleven rises at the end', repeat(11, 0), false],
  ['twelve rises at the end', repeat(12, 0), true],
  ['rises two items behind', repeat(12, 2), true],
  ['rises three items behind', repeat(12, 3), false],
  ['six of fifteen rises near the end', [...repeat(6, 0), ...repeat(9, 3)], true],
  ['six of sixteen rises near the end', [...repeat(6, 0), ...repeat(10, 3)], false],
  ['one of 33 rises beyond the end', [...repeat(32, 0), -1], false],
  ['one of 34 rises beyond the end', [...repeat(33, 0), -1], true],
])('a counter is taken for a commit index or not after %s', (_, lags, isIndex) => {
  const [fields, indexes] = [makeFields(), new CommitIndexes()];
  let readings = [];
  for (const [place, lag] of lags.entries()) {
    readings = fields.read({ commit: place + 1, log: repeat(place + 1 + lag, 'entry') }, readings, []);
    indexes.learn(fields.named('commit'), fields.all, readings);
  }
  const log = fields.named('log');
  expect([indexes.has(fields.named('commit')), indexes.hasCommitIndex(log)]).toEqual([isIndex, isIndex]);
  expect(indexes.committedOf(log, fields.read({ commit: 0, log: [] }, readings, []))).toBe(isIndex ? lags.length : 0);
});

test.each([
  [repeat(9, 5), undefined],
  [repeat(10, 5), 'currentTerm'],
  [[...repeat(3, 2), ...repeat(7, 5)], 'currentTerm'],
  [[...repeat(4, 2), ...repeat(6, 5)], undefined],
  [repeat(10, 0), undefined],
  [repeat(10, 1), undefined],
])('a key of messages that has carried %j stands for the field %s', (sent, key) => {
  const fields = makeFields();
  const readings = fields.read({ index: 2, currentTerm: 5, votes: 0, log: ['entry'] }, [], []);
  const messageFields = new MessageFields(fields);
  for (const value of sent) messageFields.learn('term', value, readings);
  expect([messageFields.fieldOf('term')?.key, messageFields.fieldOf('index')?.key]).toEqual([key, 'index']);
});
