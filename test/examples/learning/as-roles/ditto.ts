/**
 * Ditto: T. Li, S. Hu, A. Beirami and V. Smith, "Ditto: Fair and Robust Federated Learning Through Personalization",
 * ICML 2021. The server trains a shared model by federated averaging. Each device also trains a personal model, which
 * it never sends, and which a penalty of `lambda / 2 · ‖personal − shared‖²` keeps near the shared one.
 *
 * Unlike in the paper, the server asks every device in every round, and goes on without those that are late.
 */
import { always, Count, Duration, protocol, role, Schema, withDefault, type NodeId } from 'orrery';
import { deliver, fit, learning, merge, train, Vector, type MergePart } from 'orrery/ml';

const messages = protocol('ditto', {
  messages: { Train: { round: Count, weights: Vector }, Update: { round: Count, update: Vector, samples: Count } },
  observations: { personalised: { round: Count, fromRound: Count } },
  options: {
    lambda: withDefault(Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0)), 0.1),
    wait: withDefault(Duration, '1s'),
  },
});
const ditto = learning(messages, {
  learners: 'device',
  updates: 'Update',
  staleness: 'none',
  weighs: 'rows',
  missing: 'renormalise',
});

const losesNoProgress = always('a device goes on from the last personal model that it has saved', {
  protocol: ditto,
  memory: { saved: new Map<NodeId, number>() },
  on: {
    personalised({ round, fromRound }, { node, memory: { saved } }) {
      const before = saved.get(node) ?? 0;
      saved.set(node, round);
      return fromRound >= before;
    },
  },
});

type Model = { round: number; weights: Vector };

export const device = role('device', {
  protocol: ditto,
  knows: ['server'],
  properties: [losesNoProgress],
  // `shared` is set only while the device trains its personal model.
  state: { personal: null as Model | null, shared: null as Vector | null },
  start: (node, { deliveredPersonal }) => node.set({ personal: deliveredPersonal }),
  on: {
    Train({ round, weights }, node) {
      if (node.state.shared !== null) return node.reject('busy');
      node.set({ shared: weights });
      fit(node, { round, weights: node.state.personal!.weights, near: { weights, strength: node.options.lambda } });
    },
    fitted: ({ round, weights }, node) => deliver(node, { round, weights, personal: true }),
    // The update comes last, so that every personal model is saved when the server ends the run.
    delivered({ round, weights }, node) {
      node.observe('personalised', { round, fromRound: node.state.personal!.round });
      train(node, { round, weights: node.state.shared! });
      node.set({ personal: { round, weights }, shared: null });
    },
    trained: ({ round, update, samples }, node) => node.send(node.known.server, 'Update', { round, update, samples }),
  },
});

export const server = role('server', {
  protocol: ditto,
  knows: ['device'],
  concludes: true,
  state: { last: null as Model | null, openRound: null as number | null, updates: new Map<NodeId, MergePart>() },
  start: (node, { delivered }) => deliver(node, delivered),
  on: {
    delivered({ round, weights }, node) {
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ last: { round, weights }, openRound: round + 1, updates: new Map() });
      node.send(node.known.device, 'Train', { round: round + 1, weights });
      node.after(node.options.wait, 'close');
    },
    Update({ round, update, samples }, node) {
      if (round !== node.state.openRound) return node.reject('staleUpdate');
      node.draft.updates.set(node.from, { from: node.from, update, samples });
      if (node.state.updates.size === node.known.device.length) node.after('0ms', 'close');
    },
    merged: ({ round, weights }, node) => deliver(node, { round, weights }),
    // Too few devices have answered, so the round begins again.
    jobFailed: (_, node) => deliver(node, node.state.last!),
  },
  timers: {
    close(node) {
      const { last, openRound, updates } = node.state;
      node.set({ openRound: null });
      merge(node, { round: openRound!, weights: last!.weights, updates: updates.values() });
    },
  },
});
