/**
 * A user's protocol: FedAvg with momentum at the server (Hsu et al., 2019, arXiv:1909.06335). The server asks again
 * until all but `absent` devices have answered. With `forgetful` it has a bug: it can count a device twice.
 */
import { always, Count, Duration, protocol, role, Schema, withDefault } from 'orrery';
import { deliver, learning, merge, sum, train, Vector, type MergePart } from 'orrery/ml';

const messages = protocol('momentum', {
  messages: { Train: { round: Count, weights: Vector }, Update: { round: Count, update: Vector, samples: Count } },
  observations: { closed: { updates: Count, senders: Count } },
  options: {
    absent: withDefault(Count, 0),
    retry: withDefault(Duration, '2s'),
    forgetful: withDefault(Schema.Boolean, false),
  },
});
const momentum = learning(messages, { learners: 'clinic', updates: 'Update' });

const once = always('no clinic counts twice in a round', {
  protocol: momentum,
  on: { closed: ({ updates, senders }) => updates === senders },
});

export const clinic = role('clinic', {
  protocol: momentum,
  knows: ['hub'],
  on: {
    Train: (job, node) => train(node, job),
    trained: ({ round, update, samples }, node) => node.send(node.known.hub, 'Update', { round, update, samples }),
  },
});

export const hub = role('hub', {
  protocol: momentum,
  knows: ['clinic'],
  properties: [once],
  concludes: true,
  state: {
    round: 0,
    isOpen: false,
    weights: null as Vector | null,
    velocity: null as Vector | null,
    updates: [] as MergePart[],
  },
  // The velocity is saved with its model, so that a restart cannot leave the two from different rounds.
  disk: { stepped: null as { round: number; weights: Vector; velocity: Vector } | null },
  start(node, { delivered, stepped }) {
    if (stepped === null) return deliver(node, delivered);
    node.set({ velocity: stepped.velocity });
    deliver(node, { round: stepped.round, weights: stepped.weights });
  },
  on: {
    delivered({ round, weights }, node) {
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ round: round + 1, isOpen: true, weights, updates: [] });
      node.after('0ms', 'ask');
    },
    Update({ round, update, samples }, node) {
      if (round !== node.state.round || !node.state.isOpen) return;
      const isRepeated = node.state.updates.some(({ from }) => from === node.from);
      if (isRepeated && !node.options.forgetful) return;
      node.draft.updates.push({ from: node.from, update, samples });

      const { weights, updates } = node.state;
      if (updates.length < node.known.clinic.length - node.options.absent) return;
      node.set({ isOpen: false });
      node.observe('closed', { updates: updates.length, senders: new Set(updates.map(({ from }) => from)).size });
      merge(node, { round, weights: weights!, updates });
    },
    merged({ round, update }, node) {
      const { velocity } = node.state;
      sum(node, {
        round,
        tag: 'velocity',
        terms:
          velocity === null
            ? [[1, update]]
            : [
                [0.5, velocity],
                [1, update],
              ],
      });
    },
    summed({ round, tag, vector }, node) {
      if (tag !== 'velocity') {
        node.save({ stepped: { round, weights: vector, velocity: node.state.velocity! } });
        return deliver(node, { round, weights: vector });
      }
      node.set({ velocity: vector });
      sum(node, {
        round,
        terms: [
          [1, node.state.weights!],
          [1, vector],
        ],
      });
    },
  },
  timers: {
    ask(node) {
      const { round, isOpen, weights } = node.state;
      if (!isOpen) return;
      node.send(node.known.clinic, 'Train', { round, weights: weights! });
      node.after(node.options.retry, 'ask');
    },
  },
});
