/** Which answers a peer that seeks a group accepts. */
import { expect, it } from 'vitest';
import { startMatchmaking, stepMatchmaking } from '../../../../src/protocols/swarm/matchmaking/matchmaking.ts';
import { listRejections, listSent } from '../../../support/recorded-steps.ts';

const peers = [0, 1, 2, 3, 4].map((index) => `peer-0${index}`);
const setup = { self: peers[3], peers, incarnation: 1, minGroup: 2, maxGroup: 3, groupWait: 50, requestTimeout: 10 };
const seek = (candidates?) =>
  stepMatchmaking(setup, startMatchmaking(setup), { type: 'seek', step: 7, profile: {}, candidates }, 0).state;
const answer = (state, from, message) =>
  stepMatchmaking(setup, state, { type: 'message', from, message: { ticket: state.search.ticket, ...message } }, 1);
const formed = (places, step = 7) => ({
  kind: 'GroupFormed',
  others: [],
  group: { id: 'g', step, behind: [], members: places.map((place) => ({ peer: `peer-0${place}` })) },
});

it.each([
  ['the fewest members', true, formed([0, 3])],
  ['the most members', true, formed([0, 1, 3])],
  ['one member too few', false, formed([3])],
  ['one member too many', false, formed([0, 1, 2, 3])],
  ['only other peers', false, formed([0, 1])],
  ['a member twice', false, formed([3, 3])],
  ['a stranger', false, formed([3, 9])],
  ['an earlier step', false, formed([0, 3], 6)],
  ['a later step', false, formed([0, 3], 8)],
])('for a group with %s, that the peer joins is %s', (_, joins, message) => {
  const result = answer(seek(), peers[0], message);
  expect([result.outcome?.type, listRejections(result)]).toEqual(
    joins ? ['formed', []] : [undefined, ['groupInvalid']],
  );
});

it('a group counts only from the peer that was asked, and only for the open request', () => {
  expect(answer(seek(), peers[1], formed([1, 3])).outcome).toBeNull();
  expect(answer(seek(), peers[0], { ...formed([0, 3]), ticket: '0.0' }).outcome).toBeNull();
});

it('a peer repeats its request twice, each time when it is due, and then asks the next leader', () => {
  let state = seek();
  const sent = [9, 10, 19, 20, 30].map((nowUs) => {
    const result = stepMatchmaking(setup, state, { type: 'wake' }, nowUs);
    state = result.state;
    return listSent(result);
  });
  expect(sent).toEqual([
    [],
    ['peer-00 GroupAsked'],
    [],
    ['peer-00 GroupAsked'],
    ['peer-00 GroupWithdrawn', 'peer-01 GroupAsked'],
  ]);
});

it.each([
  [0, []],
  [1, ['peer-01 GroupAsked']],
  [2, []],
  [4, []],
])('a redirection from peer 2 to peer %i is followed only if that is earlier and was not silent', (leader, sent) => {
  const state = seek([peers[2]]);
  const result = answer({ ...state, search: { ...state.search, silent: [peers[0]] } }, peers[2], {
    kind: 'GroupRedirected',
    leader: peers[leader],
  });
  expect(listSent(result)).toEqual(sent);
});
