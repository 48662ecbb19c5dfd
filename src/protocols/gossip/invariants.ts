/**
 * Properties of gossip. A node keeps what it has heard in memory, so it hears everything again after each restart.
 *
 * Rumours that are told right before a run's end have not reached all nodes yet: `everybodyHears` is judged at the end,
 * and needs some time after the last one.
 */
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Observation,
  type ObservationOfKind,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import type { GossipData } from './observations.ts';

const { property } = observing<GossipData>();

/** By living node and teller: how many rumours were heard. */
type HeardByNode = { nodes: { [node: NodeId]: { [teller: NodeId]: number } } };

/** `killed` marks the nodes that have lost their memory at least once. */
type HeardAndKilled = HeardByNode & { killed?: { [node: NodeId]: boolean } };

const heardKinds = ['gossiper-started', 'rumour-heard'] as const;

/** Notes an observation, and returns how many rumours of that teller the node had heard before. */
function note({ nodes }: HeardByNode, { node, kind, data }: ObservationOfKind<GossipData>): number {
  if (kind === 'gossiper-started') nodes[node] = {};
  if (kind !== 'rumour-heard') return 0;
  const { teller, number } = data;
  const heard = (nodes[node] ??= {});
  const before = heard[teller] ?? 0;
  heard[teller] = number;
  return before;
}

/** No rumour is heard twice, and none before an older one of its teller. */
export const heardOnceInOrder: Property<HeardByNode> = property({
  name: 'a node hears each rumour once, in order',
  kind: 'always',
  watches: heardKinds,
  start: () => ({ nodes: {} }),
  observe(state, observation) {
    const before = note(state, observation);
    if (observation.kind !== 'rumour-heard') return irrelevant;
    const { teller, number } = observation.data;
    if (number === before + 1) return satisfied;
    return violated(
      `${observation.node} heard rumour ${number} of ${teller} where rumour ${before + 1} was due`,
      factOf(observation, `${observation.node} heard rumour ${number} of ${teller}`),
    );
  },
});

/**
 * At the end every living node has heard every rumour that any living node has heard. There must be such a rumour,
 * unless every living node has restarted: then all rumours may be lost, or none was told.
 */
export const everybodyHears: Property<HeardAndKilled> = property({
  name: 'every rumour reaches every living node',
  kind: 'eventually',
  watches: [...heardKinds, 'world-killed', 'world-run-ended'],
  start: () => ({ nodes: {} }),
  observe(state, observation) {
    note(state, observation);
    if (observation.kind === 'world-killed') {
      delete state.nodes[observation.node];
      (state.killed ??= {})[observation.node] = true;
    }
    return observation.kind === 'world-run-ended' ? conclude(state, observation) : irrelevant;
  },
});

/** The outcome at the end of the run. */
function conclude({ nodes, killed = {} }: HeardAndKilled, ended: Observation): PropertyOutcome {
  const most: Record<NodeId, number> = {};
  for (const heard of Object.values(nodes)) {
    for (const [teller, count] of Object.entries(heard)) most[teller] = Math.max(most[teller] ?? 0, count);
  }
  const tellers = inIdOrder(Object.keys(most));
  const living = inIdOrder(Object.keys(nodes));
  const allRestarted = living.length > 0 && living.every((node) => killed[node] === true);
  if (tellers.length === 0 && !allRestarted) return { ...unmet, because: 'no living node has heard a rumour' };
  for (const teller of tellers) {
    const behind = living.filter((node) => (nodes[node]![teller] ?? 0) < most[teller]!);
    const [first] = behind;
    if (first === undefined) continue;
    const because = `${behind.length} living nodes have not heard rumour ${most[teller]!} of ${teller}`;
    return {
      ...unmet,
      because,
      facts: [factOf(ended, `${first} had heard ${nodes[first]![teller] ?? 0} rumours of ${teller}`)],
    };
  }
  return satisfied;
}

/** A rumour reached a node other than its teller. */
export const heardFromAnother: Property<null> = property({
  name: 'a rumour was heard from another',
  kind: 'sometimes',
  watches: ['rumour-heard'],
  start: () => null,
  observe: (_, { data }) => (data.by === 'itself' ? irrelevant : satisfied),
});

/** A rumour reached a node only because two nodes compared what they had heard. */
export const heardByComparing: Property<null> = property({
  name: 'a rumour was heard by comparing',
  kind: 'sometimes',
  watches: ['rumour-heard'],
  start: () => null,
  observe: (_, { data }) => (data.by === 'comparing' ? satisfied : irrelevant),
});
