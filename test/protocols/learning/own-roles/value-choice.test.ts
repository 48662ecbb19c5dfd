/** Which of several values with equal bytes a job is taken to have read. */
import { expect, it } from 'vitest';
import { chooseTerms, chooseValue } from '../../../../src/protocols/learning/own-roles/value-choice.ts';

const [reader, peer] = ['peer-00', 'peer-01'];
const wish = { node: reader, role: 'peer', round: 3, kind: 'merge', tag: '', isItem: true, taken: new Set() };
const valueOf = (job = {}, fields = {}) => ({
  bytes: 'same',
  start: 1,
  readers: [],
  job: { node: 'peer-02', role: 'peer', round: 3, kind: 'train', reads: [], ...job },
  ...fields,
});
const passesOn = { reads: [{ value: { bytes: 'same' } }] };

it.each([
  ['that of the named sender', valueOf({ node: peer, isSuperseded: true }), valueOf(), { from: peer }],
  ['a change, where a change is used', valueOf({ round: 2 }, { start: 0 }), valueOf(), { isModel: false }],
  ['not that of an attempt at the same step', valueOf(), valueOf({ node: reader, kind: 'merge' }), {}],
  ['one that was not superseded', valueOf({ round: 2 }), valueOf({ isSuperseded: true }), {}],
  ["the node's own, outside of a list", valueOf({ node: reader, round: 2 }), valueOf(), { isItem: false }],
  ['that of the node that is named beside it', valueOf({ node: peer, round: 2 }), valueOf(), { beside: peer }],
  ['one of no later round', valueOf(), valueOf({ round: 4 }), {}],
  ["not a peer's copy", valueOf({ round: 2 }), valueOf({ ...passesOn, kind: 'sum' }), {}],
  [
    'the model that a server has passed on',
    valueOf({ ...passesOn, role: 'server', kind: 'merge' }),
    valueOf({ round: 2 }),
    {},
  ],
  [
    'an item that no earlier round has used',
    valueOf({ round: 2 }),
    valueOf({}, { readers: [{ job: { node: reader, round: 2 } }] }),
    {},
  ],
  ['the newest', valueOf(), valueOf({ round: 2 }), {}],
])('of two values, a job has read %s, in either order', (_, preferred, other, changes) => {
  expect(chooseValue([preferred, other], { ...wish, ...changes })).toBe(preferred);
  expect(chooseValue([other, preferred], { ...wish, ...changes })).toBe(preferred);
});

it.each([
  [
    [0.5, 0.5],
    [1, 1],
  ],
  [
    [1, -1],
    [1, 1],
  ],
  [
    [0.5, 1],
    [0, 1],
  ],
  [
    [0.5, 0.25],
    [0, 0],
  ],
])('a sum with the factors %j has different terms, with the shares %j of the first weights', (factors, starts) => {
  const candidates = [1, 1, 0, 0].map((start) => valueOf({}, { start }));
  const terms = chooseTerms(
    factors.map((factor) => [candidates, factor]),
    wish,
  );
  expect(terms.map(({ start }) => start)).toEqual(starts);
  expect(terms[0]).not.toBe(terms[1]);
});
