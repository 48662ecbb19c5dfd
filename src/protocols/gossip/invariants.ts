/**
 * Properties of gossip. A node keeps what it has heard in memory, so it hears everything again after each restart.
 *
 * Rumours that are told right before a run's end have not reached all nodes yet: `everybodyHears` is judged at the end,
 * and needs some time after the last rumour.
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

/** How many rumours each living node has heard from each teller. */
type HeardByNode = { nodes: { [node: NodeId]: { [teller: NodeId]: number } } };

/** `killed` marks the nodes that have lost their memory at least once. */
type HeardAndKilled = HeardByNode & { killed?: { [node: NodeId]: boolean } };

const heardKinds = ['gossiper-started', 'rumour-heard'] as const;

/** Notes an observation, and returns how many rumours of that teller the node had heard before. */
function noteObservation({ nodes }: HeardByNode, { node, kind, data }: ObservationOfKind<GossipData>): number {
  if (kind === 'gossiper-started') nodes[node] = {};
  if (kind !== 'rumour-heard') return 0;
  const { teller, number } = data;
  const countsByTeller = (nodes[node] ??= {});
  const countBefore = countsByTeller[teller] ?? 0;
  countsByTeller[teller] = number;
  return countBefore;
}

/** No rumour is heard twice, or before an older rumour of its teller. */
export const heardOnceInOrder: Property<HeardByNode> = property({
  name: 'a node hears each rumour once, in order',
  kind: 'always',
  watches: heardKinds,
  start: () => ({ nodes: {} }),
  observe(state, observation) {
    const countBefore = noteObservation(state, observation);
    if (observation.kind !== 'rumour-heard') return irrelevant;
    const { teller, number } = observation.data;
    if (number === countBefore + 1) return satisfied;
    return violated(
      `${observation.node} heard rumour ${number} of ${teller} where rumour ${countBefore + 1} was due`,
      factOf(observation, `${observation.node} heard rumour ${number} of ${teller}`),
    );
  },
});

/**
 * At the end every living node has heard every rumour that any living node has heard. There must be such a rumour,
 * unless every living node has restarted: then all rumours may be lost, or no rumour was told.
 */
export const everybodyHears: Property<HeardAndKilled> = property({
  name: 'every rumour reaches every living node',
  kind: 'eventually',
  watches: [...heardKinds, 'world-killed', 'world-run-ended'],
  start: () => ({ nodes: {} }),
  observe(state, observation) {
    noteObservation(state, observation);
    if (observation.kind === 'world-killed') {
      delete state.nodes[observation.node];
      (state.killed ??= {})[observation.node] = true;
    }
    return observation.kind === 'world-run-ended' ? conclude(state, observation) : irrelevant;
  },
});

/** The outcome at the end of the run. */
function conclude({ nodes, killed = {} }: HeardAndKilled, runEnd: Observation): PropertyOutcome {
  const highestCounts: Record<NodeId, number> = {};
  for (const countsByTeller of Object.values(nodes)) {
    for (const [teller, count] of Object.entries(countsByTeller)) {
      highestCounts[teller] = Math.max(highestCounts[teller] ?? 0, count);
    }
  }
  const tellers = inIdOrder(Object.keys(highestCounts));
  const livingNodes = inIdOrder(Object.keys(nodes));
  const allRestarted = livingNodes.length > 0 && livingNodes.every((node) => killed[node] === true);
  if (tellers.length === 0 && !allRestarted) return { ...unmet, because: 'no living node has heard a rumour' };
  for (const teller of tellers) {
    const laggingNodes = livingNodes.filter((node) => (nodes[node]![teller] ?? 0) < highestCounts[teller]!);
    const [firstLagging] = laggingNodes;
    if (firstLagging === undefined) continue;
    const because = `${laggingNodes.length} living nodes have not heard rumour ${highestCounts[teller]!} of ${teller}`;
    return {
      ...unmet,
      because,
      facts: [factOf(runEnd, `${firstLagging} had heard ${nodes[firstLagging]![teller] ?? 0} rumours of ${teller}`)],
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
