/** Which offered checkpoints a peer believes, and which histories the invariants of checkpoints refuse. */
import { expect, it } from 'vitest';
import { checkpointInvariants } from '../../../../src/protocols/swarm/shared-checkpoints/invariants.ts';
import { candidatesOf } from '../../../../src/protocols/swarm/shared-checkpoints/offers.ts';
import { findViolations, observed } from '../../../support/recorded-steps.ts';

const peers = Array.from({ length: 9 }, (_, index) => `swarm-peer-0${index}`);
const offer = { id: 'a', step: 5, holders: 4, isComplete: true };
const offersOf = (count: number, offers = [offer]) =>
  Object.fromEntries(peers.slice(0, count).map((peer) => [peer, offers]));

const listCandidates = (search, { self = peers[8], ...options } = {}) =>
  candidatesOf(
    { self, peers: peers.filter((peer) => peer !== self), options: { attempts: 3, ...options } },
    { attempt: 1, ticksLeft: 1, stepMin: 5, shunned: [], ...search },
  );

// Of 9 peers, 3 may lie, so 4 must vouch. Two of four shares give the state.
it.each([
  ['4 peers vouch', true, { offers: offersOf(4) }, {}],
  ['3 peers vouch', false, { offers: offersOf(3) }, {}],
  ['3 peers vouch twice', false, { offers: offersOf(3, [offer, offer]) }, {}],
  ['one of 4 vouchers is shunned', false, { offers: offersOf(4), shunned: [peers[0]] }, {}],
  ['its shares gave no state', false, { offers: offersOf(4), shunned: ['a'] }, {}],
  ['2 vouch when the last attempt is over', true, { offers: offersOf(2), attempt: 3, ticksLeft: 0 }, {}],
  ['2 vouch during the last attempt', false, { offers: offersOf(2), attempt: 3 }, {}],
  ['2 vouch when an earlier attempt is over', false, { offers: offersOf(2), attempt: 2, ticksLeft: 0 }, {}],
  [
    'the only peer that answers names itself as the only holder',
    false,
    { offers: offersOf(1, [{ ...offer, holders: 1 }]), attempt: 3, ticksLeft: 0 },
    {},
  ],
  ['the peer itself is one of 2 vouchers', true, { offers: offersOf(2) }, { self: peers[0] }],
  ['the peer itself has the only share', false, { offers: offersOf(1) }, { self: peers[0] }],
  ['2 vouch and the scenario asks for 2', true, { offers: offersOf(2) }, { vouchers: 2 }],
])('if %s, that a checkpoint can be taken is %s', (_, canBeTaken, search, options) => {
  expect(listCandidates(search, options).map(({ lacks }) => lacks === null)).toEqual([canBeTaken]);
});

it('the newest checkpoint comes first, then the one with more vouchers, and one that is too old is left out', () => {
  const others = [
    { ...offer, id: 'old', step: 4 },
    { ...offer, id: 'b' },
    { ...offer, id: 'new', step: 6 },
  ];
  const offers = { ...offersOf(2), [peers[2]]: others };
  expect(listCandidates({ offers }).map((candidate) => candidate.offer.id)).toEqual(['new', 'a', 'b']);
});

const [completeIsSaved, dropIsSafe, takenWasCut] = checkpointInvariants;
const newer = { ...offer, id: 'b', step: 6 };
const savedBy = (places: number[], checkpoint = offer) =>
  places.map((place) => observed(peers[place], 'checkpoint-share-saved', checkpoint, place !== 2));

it('a checkpoint of 4 holders is complete only once 3 different ones have saved it, of which one may be an adversary', () => {
  const complete = observed(peers[0], 'checkpoint-complete', offer);
  expect(
    findViolations(completeIsSaved, [
      ...savedBy([0, 1, 1]),
      complete,
      { ...complete, honest: false },
      ...savedBy([2]),
      complete,
    ]),
  ).toEqual([3]);
});

it('a share may be replaced only once a newer checkpoint has its quorum, also if an older one is saved later', () => {
  const dropped = observed(peers[0], 'checkpoint-share-dropped', { ...offer, reason: 'replaced' });
  const history = [
    ...savedBy([0, 1, 2]),
    dropped,
    ...savedBy([0, 1], newer),
    dropped,
    ...savedBy([2], newer),
    ...savedBy([3]),
    dropped,
  ];
  expect(findViolations(dropIsSafe, history)).toEqual([3, 6]);
});

it('a state that a peer takes must have the step and the digest of one that was cut', () => {
  const taken = (step, digest) => observed(peers[1], 'checkpoint-taken', { step, digest });
  const history = [
    observed(peers[0], 'checkpoint-share-cut', { step: 5, digest: 'x' }),
    taken(5, 'x'),
    taken(6, 'x'),
    taken(5, 'y'),
  ];
  expect(findViolations(takenWasCut, history)).toEqual([2, 3]);
});
