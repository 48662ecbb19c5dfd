/** Single steps of a leader that gathers requests for a group, and of a peer that asks for one. */
import { expect, test } from 'vitest';
import {
  decideGroups,
  hearOffer,
  hearRequest,
  releaseRequest,
} from '../../../../src/protocols/swarm/matchmaking/leading.ts';
import {
  beginSearch,
  followRedirection,
  joinGroup,
  repeatOrMoveOn,
} from '../../../../src/protocols/swarm/matchmaking/seeking.ts';
import { MatchmakingStep } from '../../../../src/protocols/swarm/matchmaking/state.ts';

const peers = ['a', 'b', 'c', 'd', 'e'];
const profile = { digest: 'same' };

function makeStep(self, fields = {}) {
  const setup = { self, peers, incarnation: 1, minGroup: 2, maxGroup: 3, groupWait: 50, requestTimeout: 10 };
  const state = {
    leader: self,
    expected: ['b', 'c', 'd'],
    latest: null,
    searches: 0,
    search: null,
    requests: [],
    closeAt: null,
    late: [],
    decisions: 0,
    decision: null,
    offerAt: Infinity,
  };
  return new MatchmakingStep(setup, { ...state, ...fields }, 0);
}

const ask = (step, peer, fields) =>
  hearRequest(step, peer, { ticket: '1', step: 5, profile, silent: [], again: false, ...fields });
const takeSent = (step) => step.commands.splice(0).flatMap(({ to, message }) => (message ? { to, ...message } : []));
const listWaiting = ({ state }) => state.requests.map(({ peer }) => peer);

test('a leader forms a group once all expected peers have asked, and repeats a lost answer', () => {
  const step = makeStep('a');
  for (const peer of ['d', 'b', 'b']) ask(step, peer);
  expect([takeSent(step), listWaiting(step)]).toEqual([[], ['b', 'd']]);
  ask(step, 'c');
  const answers = takeSent(step);
  expect(answers).toMatchObject(['b', 'c', 'd'].map((to) => ({ to, kind: 'GroupFormed' })));
  expect(step.state).toMatchObject({
    requests: [],
    closeAt: null,
    decisions: 1,
    latest: { step: 5, members: ['b', 'c', 'd'] },
  });
  ask(step, 'c');
  ask(step, 'c', { ticket: '2', step: 6 });
  expect([takeSent(step), listWaiting(step)]).toEqual([[answers[1]], ['c']]);
});

test('a newcomer that is behind is told so at once, and the next group expects it', () => {
  const step = makeStep('a', { latest: { step: 5, members: ['b', 'c'] } });
  ask(step, 'e');
  expect(takeSent(step)).toMatchObject([{ to: 'e', reason: 'behind', step: 6 }]);
  for (const peer of ['b', 'c']) ask(step, peer, { step: 6 });
  decideGroups(step);
  expect(step.state).toMatchObject({ expected: ['b', 'c', 'e'], late: [] });
});

test('a request for another step restarts the wait, until a group can form', () => {
  const step = makeStep('a', { expected: peers });
  const closings = [
    ['b', 4],
    ['c', 5],
    ['d', 5],
    ['e', 6],
  ].map(([peer, round], mono) => {
    step.stamp.mono = mono;
    ask(step, peer, { step: round });
    return step.state.closeAt;
  });
  expect(closings).toEqual([50, 51, 51, 51]);
});

test('only an earlier leader takes over, and not the peers that found it silent', () => {
  const step = makeStep('b');
  ask(step, 'c');
  ask(step, 'd', { silent: ['a'] });
  hearOffer(step, 'c');
  expect(step.state.leader).toBe('b');
  hearOffer(step, 'a');
  ask(step, 'e');
  expect(takeSent(step)).toMatchObject(['c', 'e'].map((to) => ({ to, kind: 'GroupRedirected', leader: 'a' })));
  releaseRequest(step, 'd', 'another ticket');
  expect([listWaiting(step), step.state.closeAt]).toEqual([['d'], 50]);
  releaseRequest(step, 'd', '1');
  expect([listWaiting(step), step.state.closeAt]).toEqual([[], null]);
});

function makeSeeker() {
  const step = makeStep('d');
  beginSearch(step, 5, profile, ['b', 'c']);
  return step;
}

test('a peer asks a silent leader three times, and then the next one', () => {
  const step = makeSeeker();
  for (let wait = 0; wait < 3; wait += 1) repeatOrMoveOn(step, step.state.search);
  const sent = takeSent(step);
  expect(sent.map(({ to, kind }) => `${kind} ${to}`)).toEqual([
    ...Array(3).fill('GroupAsked b'),
    'GroupWithdrawn b',
    'GroupAsked c',
  ]);
  expect(sent.at(-1)).toMatchObject({ silent: ['a', 'b'], again: false });
});

test.each([
  ['a', 'c'],
  ['b', 'b'],
  ['c', 'c'],
  ['e', 'c'],
])('after a redirection from c to %s, a peer that found a silent asks %s', (leader, asked) => {
  const step = makeSeeker();
  step.set({ search: { ...step.state.search, asked: 'c' } });
  followRedirection(step, step.state.search, leader);
  expect(step.state.search.asked).toBe(asked);
});

test.each([
  ['cd', 5, true],
  ['bcd', 5, true],
  ['d', 5, false],
  ['abcd', 5, false],
  ['cd', 4, false],
  ['cd', 6, false],
  ['bc', 5, false],
  ['dd', 5, false],
  ['dx', 5, false],
])('whether d joins the group %s of step %i while it asks for step 5 is %s', (names, round, joins) => {
  const step = makeSeeker();
  const group = { id: 'g', step: round, members: Array.from(names, (peer) => ({ peer })), behind: [] };
  joinGroup(step, step.state.search, { group, others: [] });
  expect([step.outcome?.type === 'formed', step.state.search === null]).toEqual([joins, joins]);
});
