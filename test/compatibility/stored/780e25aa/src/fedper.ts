/** FedPer with jobs of its own, from docs/learning/own-jobs.md. */
import { Count, protocol, role, Schema, type NodeId } from 'orrery';
import { deliver, job, learning, Tensors, Vector } from 'orrery/ml';

const learn = job('learned', {
  on: 'train',
  takes: { own: Vector, shared: Schema.NullOr(Tensors) },
  gives: { own: Vector, body: Tensors },
  run({ own, shared }, { minimize, modelGradients }) {
    const { weights } = minimize({ ...own, ...shared }, modelGradients);
    const body = Object.entries(weights).filter(([name]) => name.startsWith('layer1.'));
    return { own: weights, body: Object.fromEntries(body) };
  },
});

const Part = Schema.Struct({ from: Schema.String, tensors: Tensors, samples: Count });
const pool = job('pooled', {
  takes: { parts: Schema.Array(Part) },
  gives: { shared: Schema.NullOr(Tensors) },
  run: ({ parts }, { aggregate }) => ({ shared: aggregate(parts) ?? null }),
});

const messages = protocol('fedper', {
  messages: { Train: { round: Count, shared: Schema.NullOr(Tensors) }, Body: { round: Count, body: Tensors, samples: Count } },
});
const fedper = learning(messages, { learners: 'device', models: 'Body', jobs: [learn, pool] });

export const device = role('device', {
  protocol: fedper,
  knows: ['server'],
  state: { own: null as Vector | null, body: null as Tensors | null },
  start: (node, { deliveredPersonal }) => node.set({ own: deliveredPersonal.weights }),
  on: {
    Train: ({ round, shared }, node) => learn(node, { round, own: node.state.own!, shared }),
    learned({ round, own, body }, node) {
      node.set({ own, body });
      deliver(node, { round, weights: own, personal: true });
    },
    delivered({ round }, node) {
      node.send(node.known.server, 'Body', { round, body: node.state.body!, samples: node.options.training.samples });
    },
  },
});

// To stay short, this server waits for all devices, and saves nothing.
export const server = role('server', {
  protocol: fedper,
  knows: ['device'],
  concludes: true,
  state: { parts: new Map<NodeId, typeof Part.Type>() },
  start: (node) => node.send(node.known.device, 'Train', { round: 1, shared: null }),
  on: {
    Body({ round, body, samples }, node) {
      node.draft.parts.set(node.from, { from: node.from, tensors: body, samples });
      if (node.state.parts.size === node.known.device.length) pool(node, { round, parts: node.state.parts.values() });
    },
    pooled({ round, shared }, node) {
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ parts: new Map() });
      node.send(node.known.device, 'Train', { round: round + 1, shared });
    },
  },
});
