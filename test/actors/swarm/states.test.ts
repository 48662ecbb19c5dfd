/** When the pooled scores of a swarm are due, and how a peer saves its last state. */
import { expect, it } from 'vitest';
import { closePools } from '../../../src/actors/swarm/peer/evaluation.ts';
import { finishSaving, saveIfLast } from '../../../src/actors/swarm/peer/states.ts';
import { Step } from '../../../src/kernel/step.ts';
import { issued } from '../../support/recorded-steps.ts';

const [self, other] = ['swarm-peer-00', 'swarm-peer-01'];
const held = { round: 4, samples: 40, state: { blob: 'state' }, weights: { blob: 'w' } };
const peerWith = (changes) =>
  new Step(
    {
      self,
      setup: { peers: [self, other] },
      options: { rounds: 4 },
      held,
      saved: null,
      lingers: 0,
      heard: [{ peer: other }],
      allReduce: { sessions: [] },
      ...changes,
    },
    {},
  );

it.each([
  ['both members have reported', 0, [self, other], {}],
  ['a living member has not', 1, [self], {}],
  ['the peer itself has not', 1, [other], {}],
  ['a lost member has not', 0, [self], { heard: [] }],
  ['the peer is closing', 0, [self], { phase: 'closing' }],
])('if %s, %i pools stay open', (_, count, reporters, changes) => {
  const reports = Object.fromEntries(reporters.map((node) => [node, [{ round: 4, report: {} }]]));
  const step = peerWith({
    site: { pools: [{ ...held, members: [self, other] }] },
    siteTable: { reports },
    ...changes,
  });
  closePools(step);
  expect(step.state.site.pools).toHaveLength(count);
});

it.each([
  [4, null, 1],
  [5, null, 0],
  [5, 'too few', 1],
])('of %i rounds with the stop %s, the state of round 4 is saved %i times', (rounds, stopped, count) => {
  const step = peerWith({ options: { rounds }, siteTable: { stopped } });
  saveIfLast(step);
  expect(issued(step, 'save').map(({ value }) => value)).toEqual(
    count === 0 ? [] : [{ ...held, ...(stopped && { stopped }) }],
  );
});

it.each([
  ['succeeded', 'state', false, 0, [true]],
  ['is of another state', 'older', false, 0, []],
  ['failed', 'state', true, 0, []],
  ['still fails after one linger', 'state', true, 1, [true]],
])(
  'after a save that %s, a peer lets the others leave only if a retry cannot help',
  (_, ticket, hasFailed, lingers, statuses) => {
    const step = peerWith({ lingers });
    finishSaving(step, ticket, hasFailed);
    expect(issued(step, 'send').map(({ message }) => message.standing.hasFinished)).toEqual(statuses);
  },
);
