/**
 * Hierarchical federated averaging (L. Liu, J. Zhang, S. H. Song, K. B. Letaief, "Client-Edge-Cloud Hierarchical
 * Federated Learning", ICC 2020), with one edge aggregation in each round of the cloud.
 *
 * Each edge merges the updates of its devices by `training.aggregate`, and the cloud takes the mean of the edges.
 */
import { always, Count, Duration, NodeId, protocol, role, Schema, withDefault, type NodeOf } from 'orrery';
import { deliver, learning, merge, train, Vector, type MergePart } from 'orrery/ml';

const messages = protocol('hierarchy', {
  messages: { Train: { round: Count, weights: Vector }, Update: { round: Count, update: Vector, samples: Count } },
  keys: { Train: ['round'], Update: ['round'] },
  observations: { counted: { round: Count, children: Schema.Array(NodeId) } },
  options: { wait: withDefault(Duration, '2s') },
});
const hierarchy = learning(messages, { learners: 'device', testers: ['cloud'], updates: 'Update' });

const countsOnce = always('a merge counts each child once', {
  protocol: hierarchy,
  on: { counted: ({ children }) => new Set(children).size === children.length },
});

export const device = role('device', {
  protocol: hierarchy,
  on: {
    Train: ({ round, weights }, node) => train(node, { round, weights, tag: node.from }),
    trained: ({ tag, round, update, samples }, node) => node.send(tag, 'Update', { round, update, samples }),
  },
});

// An edge and the cloud both ask their children, and merge when all have answered or the time is up.
type OpenRound = { round: number; weights: Vector; children: readonly NodeId[]; updates: MergePart[] };
const parent = {
  protocol: hierarchy,
  knows: ['cloud', 'edge', 'device'] as const,
  state: { open: null as OpenRound | null },
};
type Parent = NodeOf<typeof parent>;

function openRound(node: Parent, round: number, weights: Vector, children: readonly NodeId[], waitUs: number): void {
  node.set({ open: { round, weights, children, updates: [] } });
  node.send(children, 'Train', { round, weights });
  node.after(waitUs, 'close');
}

function collect(node: Parent, from: NodeId, round: number, update: Vector, samples: number): void {
  const { open } = node.state;
  if (open?.round !== round || !open.children.includes(from)) return node.reject('staleUpdate');
  const updates = [...open.updates.filter((earlier) => earlier.from !== from), { from, update, samples }];
  node.set({ open: { ...open, updates } });
  if (updates.length === open.children.length) node.after('0ms', 'close');
}

function closeRound(node: Parent, how: { rule?: 'mean' }): void {
  const { round, weights, updates } = node.state.open!;
  node.set({ open: null });
  merge(node, { round, weights, updates, ...how });
}

export const edge = role('edge', {
  ...parent,
  timers: { close: (node) => closeRound(node, {}) },
  on: {
    Train({ round, weights }, node) {
      const { edge: edges, device: devices } = node.known;
      const own = devices.filter((_, index) => edges[index % edges.length] === node.self);
      openRound(node, round, weights, own, node.options.wait);
    },
    Update: ({ round, update, samples }, node) => collect(node, node.from, round, update, samples),
    merged({ round, update, samples, counted }, node) {
      node.observe('counted', { round, children: counted });
      node.send(node.known.cloud, 'Update', { round, update, samples });
    },
    jobFailed() {}, // Too few devices have answered, so the cloud does without this edge.
  },
});

export const cloud = role('cloud', {
  ...parent,
  concludes: true,
  properties: [countsOnce],
  state: { ...parent.state, last: null as { round: number; weights: Vector } | null },
  start: (node, { delivered }) => deliver(node, delivered),
  timers: { close: (node) => closeRound(node, { rule: 'mean' }) },
  on: {
    delivered({ round, weights }, node) {
      node.set({ last: { round, weights } });
      if (round >= node.options.training.rounds) node.finish();
      else openRound(node, round + 1, weights, node.known.edge, 2 * node.options.wait);
    },
    Update: ({ round, update, samples }, node) => collect(node, node.from, round, update, samples),
    merged({ round, weights, counted }, node) {
      node.observe('counted', { round, children: counted });
      deliver(node, { round, weights });
    },
    jobFailed: (_, node) => deliver(node, node.state.last!), // No edge has answered, so the round begins again.
  },
});
