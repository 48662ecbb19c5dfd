/** What a gossiping node in round 6 takes from a neighbour's message, and whose rounds it believes. */
import { expect, it } from 'vitest';
import {
  firstLink,
  hearModel,
  heededOf,
  roundOfNeighbours,
} from '../../../../src/protocols/swarm/gossip-averaging/links.ts';
import { listRejections, listSent, stepOver } from '../../../support/recorded-steps.ts';

const whole = { blob: 'whole', bytes: 8 };
const message = { round: 6, base: 'old', name: 'new', whole, difference: null };
const link = { ...firstLink('gossip-learner-01'), name: 'old' };
const receiverWith = (options = {}) =>
  stepOver({
    round: 6,
    options: {
      model: { name: 'bowl', dimensions: 2 },
      compression: null,
      staleness: 2,
      sites: { samplesMax: 9 },
      ...options,
    },
  });

it.each([
  ['a model at the bound of staleness', { round: 4, samples: 9 }, [], whole],
  ['an older model', { round: 3 }, ['gossipStale'], whole],
  ['a short model', { whole: { ...whole, bytes: 4 } }, ['gossipWrongLength'], null],
  ['a difference without compression', { difference: whole }, ['gossipWrongLength'], null],
  ['no model', { whole: null }, ['gossipWrongLength'], null],
  ['too many samples', { samples: 10 }, ['gossipMalformed'], null],
])('a message with %s is kept only if it is well formed', (_, changes, rejections, copy) => {
  const step = receiverWith();
  expect(hearModel(step, link, { ...message, ...changes })).toMatchObject({ copy, isSuspect: copy === null });
  expect(listRejections(step)).toEqual(rejections);
});

it.each([
  ['old', 31, 'new'],
  ['other', 0, null],
  ['old', 32, null],
])('a message on the base %s after %i differences leaves the copy with the name %s', (base, count, name) => {
  const step = receiverWith({ compression: { name: 'int8', errorFeedback: false } });
  const differences = Array.from({ length: count }, () => ({}));
  expect(hearModel(step, { ...link, differences }, { ...message, whole: null, base }).name).toBe(name);
  expect(listSent(step)).toEqual(name === null ? ['gossip-learner-01 WholeModelWanted'] : []);
});

it('a late neighbour is awaited again once it is at most one round behind', () => {
  const isLateAt = (round) => hearModel(receiverWith(), { ...link, isLate: true }, { ...message, round }).isLate;
  expect([4, 5].map(isLateAt)).toEqual([true, false]);
});

it('a neighbour that is cut off counts only if all others are late', () => {
  const [alone, timely, late] = [{ isAlone: true }, { isLate: false }, { isLate: true }];
  expect(heededOf([alone, timely, late])).toEqual([timely, late]);
  expect(heededOf([alone, late])).toEqual([alone, late]);
});

it.each([
  [0, 20, 10],
  [0, 9, 9],
  [1, 20, 7],
  [3, 20, 0],
])(
  'against %i attackers in %i rounds, the claims 3, 10 and 7 and that of a suspect show round %i',
  (byzantine, rounds, round) => {
    const links = [{ round: 3 }, { round: 10 }, { round: 7 }, { round: 15, isSuspect: true }];
    expect(roundOfNeighbours({ rule: { name: 'median', byzantine }, rounds }, links)).toBe(round);
  },
);
