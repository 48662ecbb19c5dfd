/** Which rows a site holds out, and which of them it may still score after its data have changed. */
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { keepHeldOut } from '../../../../src/ml/data/sites/kept-held-out.ts';
import { defaultPolicy } from '../../../../src/ml/data/sites/site-policy.ts';
import {
  countPersons,
  heldOutCount,
  onePersonEachRow,
  rowsOfPersonsIn,
  splitSite,
} from '../../../../src/ml/data/sites/site-split.ts';

const sha256 = (bytes) => createHash('sha256').update(bytes).digest();
const rankOf = (text: string) => sha256(text).readUIntBE(0, 6) / 2 ** 48;
const range = (count: number) => [...Array(count).keys()];
const ids = range(40).map((person) => `p${person}`);
const twoRowsEach = { ids, of: (row: number) => row % 40 };

function split(rows: number, persons, { policy = {}, firstTested = undefined, hashes = [], ...rules } = {}) {
  const samples = { labels: new Uint8Array(rows), firstTested };
  return splitSite(samples, persons, () => hashes, { sha256, policy: { ...defaultPolicy, ...policy }, ...rules });
}
const splitBy = (rows: number, isHeldOut) => ({
  train: range(rows).filter((row) => !isHeldOut(row)),
  test: range(rows).filter(isHeldOut),
});

it.each([
  [14, undefined, 0],
  [15, undefined, 5],
  [52, undefined, 10],
  [53, undefined, 11],
  [20, 0.9, 15],
  [100, 0, 0],
])(
  'of %i persons and with the share %s, a site holds out %i, so that both parts have five',
  (persons, heldOut, count) => {
    expect(heldOutCount(persons, { ...defaultPolicy, heldOut })).toBe(count);
  },
);

it('a site holds out all rows of the fifth of its persons whose ids have the lowest SHA-256', () => {
  const lowest = new Set(ids.toSorted((a, b) => rankOf(a) - rankOf(b)).slice(0, 8));
  const isLowest = (row: number) => lowest.has(ids[row % 40]);
  expect(split(80, twoRowsEach)).toEqual(splitBy(80, isLowest));
  expect(split(40, twoRowsEach, { policy: { person: 'id' } })).toEqual(splitBy(40, isLowest));
  expect(split(40, twoRowsEach)).toEqual(split(40, onePersonEachRow));
  expect(split(40, onePersonEachRow).test).toHaveLength(8);
  expect(split(80, twoRowsEach, { policy: { heldOut: 0 } }).test).toEqual([]);
});

it('under privacy, a person is held out by their own rank, and a row by the secret, its content and its copy', () => {
  const splitsSingly = true;
  expect(split(80, twoRowsEach, { splitsSingly })).toEqual(splitBy(80, (row) => rankOf(ids[row % 40]) < 0.2));
  const rules = {
    splitsSingly,
    policy: { heldOut: 0.5 },
    secret: Buffer.from('key'),
    hashes: range(40).map((row) => row % 10),
  };
  const isHeldOut = (row: number) => rankOf(`key${row % 10} ${Math.floor(row / 10) + 1}`) < 0.5;
  expect(split(40, onePersonEachRow, rules)).toEqual(splitBy(40, isHeldOut));
});

it("a site's own test rows are not used if their person is trained on", () => {
  const persons = { ids: ['a', 'b', 'c'], of: (row: number) => [0, 1, 2, 1, 2][row] };
  expect(split(5, persons, { firstTested: 2 })).toEqual({ train: [0, 1], test: [2, 4] });
});

it('persons count once, and for DP-SGD those without a usable row count too', () => {
  expect([twoRowsEach, onePersonEachRow].map((persons) => countPersons([0, 1, 40], persons))).toEqual([2, 3]);
  expect(rowsOfPersonsIn({ owners: Uint32Array.of(2, 2, 3), labels: new Uint8Array(3) })).toEqual([0, 0, 2, 1]);
  expect(rowsOfPersonsIn({ labels: new Uint8Array(2) })).toEqual([1, 1]);
});

const secret = Uint8Array.of(1, 2, 3);
const openedOf = (names: string[], rows = 3, more = {}) => ({
  samples: { labels: new Uint8Array(rows) },
  persons: { ids: names, of: (row: number) => row % 3 },
  ...more,
});
const rowsOf = (hashes: number[]) => openedOf([], hashes.length, { persons: onePersonEachRow, hashRows: () => hashes });
const keep = (opened, reading = {}, test = [1, 2]) =>
  keepHeldOut({ train: [0], test }, opened, { secret, policy: defaultPolicy, ...reading });

it.each([
  ['persons', openedOf(['a', 'b', 'c']), openedOf(['c', 'a', 'b'])],
  ['rows', rowsOf([7, 8, 9]), rowsOf([9, 7, 8])],
])('a live site scores only the %s that it has held out throughout the training', (_, before, after) => {
  const { heldOutKeys: heldOutSoFar, ...first } = keep(before);
  expect(first).toEqual({ split: { train: [0], test: [1, 2] }, warnings: [] });
  const [firstKey] = heldOutSoFar.history.trained;
  const [second, third] = heldOutSoFar.inTraining;
  expect(keep(after, { heldOutSoFar })).toEqual({
    split: { train: [0], test: [2] },
    heldOutKeys: {
      inTraining: [second],
      history: { trained: [third, firstKey], untrained: [second], departedGroups: [] },
    },
    warnings: [expect.stringContaining('It leaves 1 held-out row out of its scores.')],
  });
  expect(keep(before, { secret: Uint8Array.of(1, 2, 4) }).heldOutKeys).not.toEqual(heldOutSoFar);
  expect(keep(after, { heldOutSoFar, splitsSingly: true }).split.test).toEqual([2]);
  expect(keep(after, { heldOutSoFar, secret: undefined }).split.test).toEqual([1, 2]);
});

it('without a record, a site scores its held-out rows only if an earlier version has split them alike', () => {
  const names = ['a', 'b', 'c'];
  const heldOutSoFar = { inTraining: 'unrecorded', history: 'unrecorded' };
  const countScored = (opened, policy = {}) => keep(opened, { heldOutSoFar, policy }).split.test.length;
  expect(countScored(openedOf(names))).toBe(2);
  expect(countScored(openedOf(names, 4))).toBe(0);
  expect(countScored(openedOf(names, 4), { person: 'id' })).toBe(2);
  expect(countScored(openedOf(names, 3, { hasLeftOutRows: true }))).toBe(0);
  expect(countScored(openedOf(names, 4, { samples: { labels: new Uint8Array(4), firstTested: 1 } }))).toBe(2);
});

/** Each letter is a person or a row. A training with `start` holds out the capitals, and trains on the others. */
function continueWith(letters: string, history, { hasIds = true, personsMin = 1, ...reading } = {}) {
  const names = letters.toLowerCase().split('');
  const opened = hasIds
    ? openedOf(names, names.length, { persons: { ids: names, of: (row: number) => row } })
    : rowsOf(names.map((name) => name.charCodeAt(0)));
  const parts = splitBy(names.length, (row) => letters[row] !== names[row]);
  const rules = { secret, policy: { personsMin }, startsPersonal: true, heldOutSoFar: { history }, ...reading };
  const kept = keepHeldOut(parts, opened, rules);
  return { scored: kept.split.test.map((row) => letters[row]).join(''), history: kept.heldOutKeys.history };
}

it.each([
  ['new persons after a training on all', ['abc', 'AbcDE'], {}, 'DE'],
  ['appended rows', ['abC', 'AbCDe', 'abCDEF'], { hasIds: false }, 'CDF'],
  ['new persons after a departure', ['abc', 'abD'], {}, 'D'],
  ['no trained person who returns', ['abc', 'ab', 'abCD'], {}, 'D'],
  ['nobody whose id may have changed', ['abcD', 'aXYD'], {}, 'D'],
  ['no row that may have been corrected', ['abcD', 'abXD'], { hasIds: false }, 'D'],
  ['new rows under privacy, whoever has left', ['abcD', 'aXD'], { hasIds: false, splitsSingly: true }, 'XD'],
  ['nobody under privacy if all keys have changed', ['abc', 'xYZ'], { splitsSingly: true }, ''],
  ['at least personsMin fewer persons, if any fewer', ['ab', 'AbCDEF'], { personsMin: 3 }, 'CD'],
])('with start, a site scores %s', (_, readings, rules, scored) => {
  const last = readings.reduce(({ history }, letters) => continueWith(letters, history, rules), {});
  expect(last.scored).toBe(scored);
});

it('after a private training without a record, only new persons are scored', () => {
  const { scored, history } = continueWith('abC', 'unrecorded', { splitsSingly: true });
  expect([scored, continueWith('abCD', history, { splitsSingly: true }).scored]).toEqual(['', 'D']);
});

it('of those who have left, the record keeps only one byte of each trained key', () => {
  const { history } = continueWith('abcD', undefined);
  const [a, b, c] = history.trained;
  expect(continueWith('ab', history).history).toEqual({ trained: [a, b], untrained: [], departedGroups: [c % 256] });
});
