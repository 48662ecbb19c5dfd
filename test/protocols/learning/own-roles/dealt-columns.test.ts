/** Each column of a vertical partition goes to exactly one party, and the labels to one party. */
import { expect, test } from 'vitest';
import { dealColumns, findLabelParty } from '../../../../src/protocols/learning/own-roles/dealt-columns.ts';

const indices = { bank: [0, 1, 2], server: [4] };
const nodes = { learners: ['bank-00', 'bank-01', 'bank-02'], labelsAt: 'server-04', indices };
const deal = (written, width, features = null) => [...dealColumns(written, nodes, { width, features }).values()];

test.each([
  [{}, 3, [[0], [1], [2], []]],
  [{}, 8, [[0, 1, 2], [3, 4, 5], [6, 7], []]],
  [{ 'bank-01': ['2..4', 3], server: [7] }, 7, [[0, 4], [1, 2, 3], [5], [6]]],
  [{ 'bank-00': ['3..3'], server: [] }, 3, [[2], [0], [1], []]],
])('with %j, %i columns are dealt as %j', (written, width, dealt) => {
  expect(deal(written, width)).toEqual(dealt.map((columns, at) => ({ columns, hasLabels: at === 3 })));
});

test('all places of a category go to one party', () => {
  const features = [
    { column: 'age', kind: 'number' },
    { column: 'ward', kind: 'texts', texts: ['a', 'b', 'c'] },
    { column: 'pulse', kind: 'number' },
  ];
  expect(deal({ 'bank-02': ['ward'] }, 5, features).map(({ columns }) => columns)).toEqual([[0], [4], [1, 2, 3], []]);
});

test.each([
  [{ 'bank-00': [1], 'bank-01': ['1..2'] }, 'give it to one party'],
  [{ 'bank-00': ['2..1'] }, 'no column'],
  [{ 'bank-00': [5] }, 'no column'],
  [{ 'bank-00': [] }, 'neither columns nor labels'],
  [{ bank: [1] }, 'neither a learner'],
  [{ 'bank-00': [1], 'bank-01': [2], 'bank-02': [3] }, 'no party has'],
  [{ server: [1, 2] }, 'cannot deal 2 columns to 3 learners'],
])('%j is refused for four columns', (written, words) => {
  expect(() => deal(written, 4)).toThrow(words);
});

test('the labels are at the first learner, or at the one node that is named', () => {
  const names = [undefined, 'server', 'bank-02', 'bank', 'bank-03'];
  expect(names.map((name) => findLabelParty(name, 'bank', indices))).toEqual([
    'bank-00',
    'server-04',
    'bank-02',
    undefined,
    undefined,
  ]);
});
