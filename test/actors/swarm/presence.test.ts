/** Whose state a swarm's peer believes, when it goes back to an earlier state, and how long it waits for a slow group. */
import { expect, it } from 'vitest';
import { cancelGrace, extendIfAllWork } from '../../../src/actors/swarm/peer/grace.ts';
import { isVouchedFor, peersAhead, silentPeers } from '../../../src/actors/swarm/peer/presence.ts';
import { isStranded } from '../../../src/actors/swarm/peer/retreats.ts';
import { stepOver } from '../../support/recorded-steps.ts';

const peers = ['swarm-peer-00', 'swarm-peer-01', 'swarm-peer-02', 'swarm-peer-03'];
const own = { round: 4, samples: 40, digest: 'own' };
const [better, worse] = [
  { round: 5, samples: 50, digest: 'better' },
  { round: 3, samples: 30, digest: 'worse' },
];
const best = { ...better, digest: 'best' };

const peerWith = (statuses, { options = {}, ...changes } = {}) => ({
  self: peers[0],
  setup: { peers, minGroup: 2 },
  options: { byzantine: 1, rounds: 9, heartbeatEvery: 10, ...options },
  phase: 'training',
  donor: null,
  held: { ...own, state: { blob: own.digest } },
  unheard: [],
  finishers: {},
  trustsFrom: 0,
  heard: statuses.map((status, place) => ({ peer: peers[place + 1], heardAt: 0, ...status })),
  ...changes,
});

const finished = { ...worse, hasFinished: true };

it.each([
  ['one claims a better state', [better], {}, 0],
  ['two claim it', [better, better], {}, 2],
  ['two claim different ones', [better, best], {}, 0],
  ['two claim it for different rounds', [better, { ...better, round: 6 }], {}, 0],
  ['one claims it, and none may lie', [better, own, worse], { options: { byzantine: 0 } }, 1],
  ['two claim it just after a false claim', [better, better], { trustsFrom: 1 }, 0],
  ['two have finished with a worse state before its own end', [finished, finished], {}, 0],
  ['two have finished with a worse state, and it ends alone', [finished, finished], { options: { rounds: 4 } }, 2],
  ['one has finished with a worse state, and it ends alone', [finished, worse], { options: { rounds: 4 } }, 0],
  [
    'two have finished with a worse state, and it is not alone',
    [finished, finished, own],
    { options: { rounds: 4 } },
    0,
  ],
])('if %s, a peer follows only what more peers claim than may lie', (_, statuses, changes, count) => {
  expect(peersAhead(stepOver(peerWith(statuses, changes)))).toHaveLength(count);
});

it('a digest is vouched for only by more peers than may lie', () => {
  expect(
    [
      [better, best],
      [better, better],
    ].map((statuses) => isVouchedFor(peerWith(statuses), 'better')),
  ).toEqual([false, true]);
});

it.each([
  ['all hold different states', true, [better, best], {}],
  ['the others agree on a worse state', true, [worse, worse], {}],
  ['another holds its state', false, [own, best], {}],
  ['a peer has left with its state', false, [better, best], { finishers: { [peers[3]]: 'own' } }],
  ['two hold a better state', false, [better, better], {}],
  ['too few are present for a group', false, [], {}],
  ['none may lie', false, [worse], { options: { byzantine: 0 } }],
  ['it is averaging', false, [better, best], { phase: 'reducing' }],
])('if %s, that a peer is stranded is %s', (_, expected, statuses, changes) => {
  expect(isStranded(peerWith(statuses, changes))).toBe(expected);
});

it('a peer is silent after more than three heartbeats', () => {
  expect([30, 31].map((nowUs) => silentPeers(stepOver(peerWith([own]), nowUs)))).toEqual([[], [peers[1]]]);
});

it.each([
  ['all members work', 'g', 100, peers[3], 10],
  ['the deadline has not come', 'g', 99, peers[3], 0],
  ['a member is in another group', 'h', 100, peers[3], 0],
  ['a member was lost meanwhile', 'g', 100, peers[2], 0],
])(
  'if %s, the deadline of a group is put off only while its parts can be under way',
  (_, group, nowUs, lost, extendedUs) => {
    const step = stepOver(
      peerWith([{ group: 'g' }, { group }], {
        group: { id: 'g', members: peers.slice(0, 3).map((peer) => ({ peer })) },
        grace: { extendedUs: 0, leftUs: 25 },
        allReduce: { sessions: [{ dueUs: 100, ring: {}, parts: [] }] },
      }),
      nowUs,
    );
    cancelGrace(step, lost);
    extendIfAllWork(step);
    expect(step.state.grace).toMatchObject({ extendedUs, leftUs: lost === peers[2] ? 0 : 25 - extendedUs });
  },
);
