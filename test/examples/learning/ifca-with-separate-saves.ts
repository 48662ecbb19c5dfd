/**
 * examples/learning/ifca.ts with a bug that hunts must find: the server saves the model of each cluster by itself, and
 * after a crash goes on from the highest round that it finds.
 */
import { always, Count, Duration, NodeId, protocol, role, Schema, withDefault } from 'orrery';
import { deliver, draw, evaluate, learning, merge, train, Vector } from 'orrery/ml';

const messages = protocol('ifca', {
  messages: {
    Train: { round: Count, models: Schema.Record(Schema.String, Vector) },
    Update: { round: Count, cluster: Schema.String, update: Vector },
  },
  observations: {
    chose: { round: Count, cluster: Schema.String },
    averaged: { round: Count, cluster: Schema.String, members: Schema.Array(NodeId) },
  },
  options: { clusters: withDefault(Count.check(Schema.isGreaterThan(0)), 2), wait: withDefault(Duration, '1s') },
});
const ifca = learning(messages, { learners: 'device', updates: 'Update' });

const keepsClustersApart = always('a cluster averages only the devices that chose it in that round', {
  protocol: ifca,
  memory: { choices: new Map<NodeId, string[]>() },
  on: {
    chose({ round, cluster }, { node, memory: { choices } }) {
      choices.set(node, [...(choices.get(node) ?? []), `${round} ${cluster}`]);
      return true;
    },
    // Only honest devices have an entry, because a property does not see what Byzantine nodes observe.
    averaged: ({ round, cluster, members }, { memory }) =>
      members.every((member) => memory.choices.get(member)?.includes(`${round} ${cluster}`) ?? true),
  },
});

/** A message or a disk need not keep the order of an object's keys, so the roles go through the clusters by name. */
const listClusters = (models: Record<string, Vector>) => Object.entries(models).sort(([a], [b]) => (a < b ? -1 : 1));

export const device = role('device', {
  protocol: ifca,
  knows: ['server'],
  state: { round: 0, scores: new Map<string, { cluster: string; weights: Vector; loss: number }>() },
  on: {
    Train({ round, models }, node) {
      node.set({ round, scores: new Map() });
      for (const [tag, weights] of listClusters(models)) evaluate(node, { round, tag, weights, on: 'train' });
    },
    evaluated({ round, tag, weights, loss }, node) {
      if (round !== node.state.round) return;
      const { scores } = node.draft;
      scores.set(tag, { cluster: tag, weights, loss });
      if (scores.size < node.options.clusters) return;
      const best = [...scores.values()].reduce((one, other) => (other.loss < one.loss ? other : one));
      node.observe('chose', { round, cluster: best.cluster });
      deliver(node, { round: round - 1, weights: best.weights, personal: true });
      train(node, { round, weights: best.weights, tag: best.cluster });
    },
    trained: ({ round, tag, update }, node) => node.send(node.known.server, 'Update', { round, cluster: tag, update }),
  },
});

export const server = role('server', {
  protocol: ifca,
  knows: ['device'],
  concludes: true,
  properties: [keepsClustersApart],
  state: {
    round: 0,
    models: {} as Record<string, Vector>,
    /** How many models are not delivered yet. The next round begins when none is left. */
    pending: 0,
    updates: new Map<NodeId, { from: NodeId; cluster: string; update: Vector }>(),
  },
  start(node, { deliveredByName }) {
    node.set({ pending: node.options.clusters });
    for (let index = 0; index < node.options.clusters; index += 1) {
      const name = `cluster-${index}`;
      const saved = deliveredByName[name];
      if (saved === undefined) draw(node, { index });
      else deliver(node, { ...saved, name });
    }
  },
  on: {
    drawn: ({ index, weights }, node) => deliver(node, { round: 0, weights, name: `cluster-${index}` }),
    delivered({ round, weights, name }, node) {
      const { draft } = node;
      draft.models[name] = weights;
      draft.round = Math.max(draft.round, round); // A crash may have come between the saves of one round.
      draft.pending -= 1;
      if (draft.pending > 0) return;
      if (draft.round >= node.options.training.rounds) return node.finish();
      draft.round += 1;
      draft.updates.clear();
      node.send(node.known.device, 'Train', { round: draft.round, models: draft.models });
      node.after(node.options.wait, 'close');
    },
    Update({ round, cluster, update }, node) {
      if (round !== node.state.round || node.state.pending > 0) return node.reject('staleUpdate');
      node.draft.updates.set(node.from, { from: node.from, cluster, update });
      if (node.state.updates.size === node.known.device.length) node.after('0ms', 'close');
    },
    merged({ round, weights, tag, counted }, node) {
      node.observe('averaged', { round, cluster: tag, members: counted });
      deliver(node, { round, weights, name: tag });
    },
    // Too few devices have chosen this cluster, so its model stays as it is.
    jobFailed: ({ round, tag }, node) => deliver(node, { round, weights: node.state.models[tag]!, name: tag }),
  },
  timers: {
    close(node) {
      const { round, models, updates } = node.state;
      node.set({ pending: node.options.clusters });
      for (const [tag, weights] of listClusters(models)) {
        const members = [...updates.values()].filter(({ cluster }) => cluster === tag);
        merge(node, { round, tag, weights, updates: members.map(({ from, update }) => ({ from, update })) });
      }
    },
  },
});
