/** A user's federated averaging whose server asks until every device has answered, so no crash changes the model. */
import { Count, protocol, role } from 'orrery';
import { deliver, learning, merge, train, Vector, type MergePart } from 'orrery/ml';

const messages = protocol('fedavg', {
  messages: { Train: { round: Count, weights: Vector }, Update: { round: Count, update: Vector, samples: Count } },
});
const fedavg = learning(messages, { learners: 'device', updates: 'Update' });

export const device = role('device', {
  protocol: fedavg,
  knows: ['server'],
  state: { isBusy: false },
  on: {
    Train({ round, weights }, node) {
      if (node.state.isBusy) return;
      node.set({ isBusy: true });
      train(node, { round, weights });
    },
    trained({ round, update, samples }, node) {
      node.set({ isBusy: false });
      node.send(node.known.server, 'Update', { round, update, samples });
    },
  },
});

export const server = role('server', {
  protocol: fedavg,
  knows: ['device'],
  concludes: true,
  state: { round: 0, weights: null as Vector | null, updates: new Map<string, MergePart>() },
  start: (node, { delivered }) => deliver(node, delivered),
  on: {
    delivered({ round, weights }, node) {
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ round: round + 1, weights, updates: new Map() });
      node.after('0ms', 'ask');
    },
    Update({ round, update, samples }, node) {
      if (round !== node.state.round || node.state.updates.has(node.from)) return;
      node.draft.updates.set(node.from, { from: node.from, update, samples });
      if (node.state.updates.size < node.known.device.length) return;
      const updates = node.known.device.map((id) => node.state.updates.get(id)!);
      merge(node, { round, weights: node.state.weights!, updates });
    },
    merged: ({ round, weights }, node) => deliver(node, { round, weights }),
  },
  timers: {
    ask(node) {
      const { round, weights, updates } = node.state;
      const missing = node.known.device.filter((id) => !updates.has(id));
      if (missing.length === 0) return;
      node.send(missing, 'Train', { round, weights: weights! });
      node.after('1s', 'ask');
    },
  },
});
