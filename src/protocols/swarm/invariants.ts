/**
 * The agreement of a swarm. It is no consensus: a partition, or a crash during an all-reduce, can give one round
 * several states. But a group starts from one state, equal means give equal states, and each peer only moves up in one
 * total order.
 */
import { sometimesObserved } from '../../authoring/protocols/sometimes.ts';
import type { NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Fact,
  type Property,
} from '../../kernel/properties.ts';
import type { SwarmData } from './observations.ts';
import { compareRanks, type Rank } from './rules.ts';

const { property } = observing<SwarmData>();

/** A fact as a plain value, which a property may keep. */
type Kept = Pick<Fact, keyof Fact>;

type Stepped = SwarmData['swarm-stepped'];
type LastSteps = Record<NodeId, Stepped & { readonly fact: Kept }>;

/** Each step is compared with the last step of every peer, so the memory does not grow with the run. */
function amongMembers(name: string, conflict: (a: Stepped, b: Stepped) => string | false): Property<LastSteps> {
  return property({
    name,
    kind: 'always',
    watches: ['swarm-stepped'],
    start: () => ({}),
    observe(last, observation) {
      const step = observation.data;
      const fact = factOf(observation, `stepped from ${step.before} to ${step.digest}`);
      const members = Object.keys(last)
        .sort()
        .map((peer) => last[peer]!)
        .filter(({ group }) => group === step.group);
      last[observation.node] = { ...step, fact };
      const other = members.find((member) => conflict(member, step));
      if (other !== undefined) {
        return violated(`members of the group ${step.group} ${conflict(other, step)}`, other.fact, fact);
      }
      return members.length === 0 ? irrelevant : satisfied;
    },
  });
}

const statesOnlyImprove: Property<Record<NodeId, Rank>> = property({
  name: 'a running peer only exchanges its state for a better one',
  kind: 'always',
  watches: ['swarm-started', 'swarm-stepped', 'swarm-state-taken', 'swarm-went-back'],
  start: () => ({}),
  observe(held, observation) {
    const { node, kind, data } = observation;
    const { samples, digest } = data;
    if (samples === undefined || digest === undefined) return irrelevant;
    const before = held[node];
    held[node] = { samples, digest };
    const yields = kind === 'swarm-state-taken' && data.yields === true;
    if (kind === 'swarm-started' || kind === 'swarm-went-back' || yields || before === undefined) return irrelevant;
    if (compareRanks({ samples, digest }, before) > 0) return satisfied;
    return violated(
      `${node} gave up a state of ${before.samples} samples`,
      factOf(observation, `took one of ${samples} samples`),
    );
  },
});

/** Digests are cut to 64 bits: this memory grows by one entry a round. */
const statesAreMade: Property<Record<string, true>> = property({
  name: 'a peer only takes a state that a peer has made',
  kind: 'always',
  watches: ['swarm-started', 'swarm-stepped', 'swarm-state-taken'],
  hearsAdversaries: true,
  start: () => ({}),
  observe(made, observation) {
    const digest = observation.data.digest;
    const key = `d${digest.slice(0, 16)}`;
    if (observation.kind !== 'swarm-state-taken') made[key] = true;
    else if (made[key] === true) return satisfied;
    else if (observation.honest) {
      return violated('a state came from no step', factOf(observation, `took the state ${digest}`));
    }
    return irrelevant;
  },
});

/** A Byzantine reducer can give each member another result, so the property ends when an adversary starts. */
function unlessByzantine(wrapped: Property<LastSteps>): Property<{ isOff: boolean; last: LastSteps }> {
  return {
    name: wrapped.name,
    kind: 'always',
    watches: ['swarm-started', ...wrapped.watches],
    hearsAdversaries: true,
    start: () => ({ isOff: false, last: wrapped.start() }),
    observe(state, observation) {
      state.isOff ||= !observation.honest;
      return state.isOff || observation.kind === 'swarm-started'
        ? irrelevant
        : wrapped.observe(state.last, observation);
    },
  };
}

export const swarmInvariants: readonly Property[] = [
  amongMembers('a group starts from one state', (a, b) => a.before !== b.before && 'started from different states'),
  unlessByzantine(
    amongMembers(
      'members that lost no part hold one state',
      (a, b) => a.isWhole && b.isWhole && a.digest !== b.digest && 'got every part, and hold different states',
    ),
  ),
  statesOnlyImprove,
  statesAreMade,
];

const oneLastState: Property<{ first: { digest: string; fact: Kept } | null }> = property({
  name: 'peers finish with one state',
  kind: 'always',
  watches: ['swarm-finished'],
  start: () => ({ first: null }),
  observe(state, observation) {
    const digest = observation.data.digest;
    const fact = factOf(observation, `finished with ${digest}`);
    state.first ??= { digest, fact };
    return state.first.digest === digest
      ? satisfied
      : violated('peers finished with different states', state.first.fact, fact);
  },
});

const finished: Property<null> = {
  name: 'the swarm finished',
  kind: 'eventually',
  watches: ['swarm-stepped', 'swarm-finished'],
  start: () => null,
  observe(_, { kind, data: { stopped } }) {
    if (kind !== 'swarm-finished') return unmet;
    return typeof stopped === 'string' ? { ...unmet, because: `it stopped early: ${stopped}` } : satisfied;
  },
};

export const swarmPhrases: readonly Property[] = [
  oneLastState,
  finished,
  sometimesObserved('a peer took the state from the shares', 'swarm-state-taken', ({ from }) => from === 'shares'),
  sometimesObserved(
    'a peer took the state from a peer',
    'swarm-state-taken',
    ({ from }) => from !== 'shares' && from !== 'disk',
  ),
  sometimesObserved('a peer rested after a failed task', 'swarm-peer-rested'),
];
