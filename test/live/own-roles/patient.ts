/**
 * Federated averaging whose result does not depend on timing: the server asks each device until it has answered. The
 * server is a role of handlers and also delivers a named model. The device is a chart and delivers a personal model.
 */
import { chart, Count, protocol, role, withDefault } from 'orrery';
import { deliver, fit, learning, merge, Vector, type MergePart } from 'orrery/ml';

const messages = protocol('patient', {
  messages: { Train: { round: Count, weights: Vector }, Update: { round: Count, update: Vector, samples: Count } },
  observations: { began: { round: Count }, halted: { round: Count } },
  // A server that has trained the round `haltAt` waits until it is restarted.
  options: { haltAt: withDefault(Count, 0) },
});
const patient = learning(messages, { learners: 'device', updates: 'Update' });

export const device = chart('device', {
  protocol: patient,
  knows: ['server'],
  context: { update: null as Vector | null, samples: 0 },
  initial: 'idle',
  states: {
    idle: {
      on: {
        Train: { target: 'busy', actions: (step, { message: { round, weights } }) => fit(step, { round, weights }) },
      },
    },
    busy: {
      on: {
        Train: { actions: [] },
        fitted: {
          actions(step, { round, weights, update, samples }) {
            step.set({ update, samples });
            deliver(step, { round, weights, personal: true });
          },
        },
        delivered: {
          target: 'idle',
          actions(step, { round }) {
            const { update, samples } = step.state;
            step.send(step.known.server, { kind: 'Update', round, update: update!, samples });
          },
        },
      },
    },
  },
});

function ask(node) {
  const { round, weights, updates } = node.state;
  const silent = node.known.device.filter((one) => !updates.has(one));
  if (silent.length === 0) return;
  node.send(silent, 'Train', { round, weights });
  node.after('2s', 'ask');
}

export const server = role('server', {
  protocol: patient,
  knows: ['device'],
  concludes: true,
  state: { round: 0, weights: null as Vector | null, updates: new Map<string, MergePart>() },
  start(node, { delivered }) {
    node.observe('began', { round: delivered.round });
    deliver(node, delivered);
  },
  timers: { ask },
  on: {
    Update({ round, ...part }, node) {
      if (round !== node.state.round || node.state.updates.has(node.from)) return;
      node.draft.updates.set(node.from, { ...part, from: node.from });
      const { weights, updates } = node.state;
      if (updates.size < node.known.device.length) return;
      merge(node, { round, weights: weights!, updates: updates.values() });
    },
    merged: ({ round, weights }, node) => deliver(node, { round, weights, name: 'twin' }),
    delivered({ round, weights, name }, node) {
      if (name === 'twin') return deliver(node, { round, weights });
      if (round >= node.options.training.rounds) return node.finish();
      if (round > 0 && round === node.options.haltAt && round === node.state.round) {
        return node.observe('halted', { round });
      }
      node.set({ round: round + 1, weights, updates: new Map() });
      ask(node);
    },
  },
});
