/**
 * The Iterative Federated Clustering Algorithm, with model averaging: A. Ghosh, J. Chung, D. Yin and K. Ramchandran,
 * "An Efficient Framework for Clustered Federated Learning", NeurIPS 2020. The server has one model for each cluster.
 * Each device trains the model with the lowest loss on its own rows, and the server averages each cluster apart.
 *
 * Unlike in the paper, the server asks every device, goes on without those that are late, and merges by
 * `training.aggregate`. A device delivers the model that it has chosen as its personal one, so that the measure
 * `personalAccuracy` scores the choices of the last round.
 */
import { always, Count, Duration, NodeId, protocol, role, Schema, withDefault, type NodeOf } from 'orrery';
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
const ifca = learning(messages, {
  learners: 'device',
  updates: 'Update',
  staleness: 'none',
  weighs: 'equally',
  missing: 'renormalise',
});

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

const parts = {
  protocol: ifca,
  knows: ['device'] as const,
  // `deliver` saves each model by itself, so a crash could leave the clusters in different rounds. This record cannot.
  disk: { last: null as { round: number; models: Record<string, Vector> } | null },
  state: {
    round: 0,
    models: {} as Record<string, Vector>,
    /** How many clusters still wait for their job: first `draw` or `merge`, and then `deliver`. */
    pending: 0,
    updates: new Map<NodeId, { from: NodeId; cluster: string; update: Vector }>(),
  },
};
type Server = NodeOf<typeof parts>;

function deliverModels(node: Server): void {
  const { round, models } = node.state;
  node.set({ pending: node.options.clusters });
  for (const [name, weights] of listClusters(models)) deliver(node, { round, weights, name });
}

/** Takes the new model of one cluster. When every cluster has one, the server saves and delivers them all. */
function collectModel(node: Server, cluster: string, weights: Vector): void {
  const { round, models, pending } = node.state;
  node.set({ models: { ...models, [cluster]: weights }, pending: pending - 1 });
  if (node.state.pending > 0) return;
  node.save({ last: { round, models: node.state.models } });
  deliverModels(node);
}

export const server = role('server', {
  ...parts,
  concludes: true,
  properties: [keepsClustersApart],
  start(node, { last }) {
    node.set({ ...last, pending: node.options.clusters });
    if (last !== null) return deliverModels(node);
    for (let index = 0; index < node.options.clusters; index += 1) draw(node, { index });
  },
  on: {
    drawn: ({ index, weights }, node) => collectModel(node, `cluster-${index}`, weights),
    delivered(_, node) {
      const { draft } = node;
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
      collectModel(node, tag, weights);
    },
    // Too few devices have chosen this cluster, so its model stays as it is.
    jobFailed: ({ tag }, node) => collectModel(node, tag, node.state.models[tag]!),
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
