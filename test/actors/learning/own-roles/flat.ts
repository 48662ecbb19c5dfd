/** Flat federated averaging in a user's own roles, with updates or with whole models on the wire. */
import { Count, Duration, protocol, role, Schema, withDefault } from 'orrery';
import { deliver, fit, learning, merge, train, Vector, type MergePart } from 'orrery/ml';

const messages = protocol('flat', {
  messages: {
    Train: { round: Count, weights: Vector },
    Update: { round: Count, update: Vector, samples: Count },
    Model: { round: Count, weights: Vector, samples: Count },
  },
  options: { wait: withDefault(Duration, '4s'), sendsModels: withDefault(Schema.Boolean, false) },
});
export const flat = learning(messages, { learners: 'device', updates: 'Update', models: 'Model' });

export const device = role('device', {
  protocol: flat,
  knows: ['server'],
  on: {
    Train: (job, node) => (node.options.sendsModels ? fit : train)(node, job),
    trained: ({ round, update, samples }, node) => node.send(node.known.server, 'Update', { round, update, samples }),
    fitted: ({ round, weights, samples }, node) => node.send(node.known.server, 'Model', { round, weights, samples }),
  },
});

function collect(node, round: number, part: MergePart) {
  if (round !== node.state.round || !node.state.isOpen) return;
  node.draft.updates.set(part.from, part);
  if (node.state.updates.size === node.known.device.length) node.after('0ms', 'close');
}

export const server = role('server', {
  protocol: flat,
  knows: ['device'],
  concludes: true,
  state: { round: 0, isOpen: false, weights: null as Vector | null, updates: new Map<string, MergePart>() },
  start: (node, { delivered }) => deliver(node, delivered),
  timers: {
    close(node) {
      const { round, weights, updates } = node.state;
      node.set({ isOpen: false });
      merge(node, { round, weights: weights!, updates: updates.values() });
    },
  },
  on: {
    delivered({ round, weights }, node) {
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ round: round + 1, isOpen: true, weights, updates: new Map() });
      node.send(node.known.device, 'Train', { round: round + 1, weights });
      node.after(node.options.wait, 'close');
    },
    Update: ({ round, ...part }, node) => collect(node, round, { ...part, from: node.from }),
    Model: ({ round, ...part }, node) => collect(node, round, { ...part, from: node.from }),
    merged: ({ round, weights }, node) => deliver(node, { round, weights }),
  },
});
