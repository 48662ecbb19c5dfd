/**
 * SCAFFOLD: S. P. Karimireddy, S. Kale, M. Mohri, S. Reddi, S. Stich and A. T. Suresh, "SCAFFOLD: Stochastic Controlled
 * Averaging for Federated Learning", ICML 2020, with option II. Each device adds `c − cᵢ` to every gradient, which
 * corrects the drift towards its own rows. Its control `cᵢ` estimates its own gradient, and `c` is the mean of all.
 *
 * Unlike in the paper, a device sends `cᵢ` and not its change, and the server keeps the last one of each device. A
 * lost message therefore cannot make `c` differ from their mean. The server asks every device, and its rate is 1.
 */
import { Count, Duration, protocol, role, Schema, withDefault, type NodeId } from 'orrery';
import { deliver, job, learning, merge, Tensors, Vector, type MergePart, type Named } from 'orrery/ml';

/** The sum of `factor · tensors` over the terms. Null stands for zeros. */
function combine(first: Named, ...terms: (readonly [factor: number, tensors: Named | null])[]): Named {
  const entries = Object.entries(first).map(([name, { shape, values }]) => {
    const add = (value: number, at: number) =>
      terms.reduce((sum, [factor, tensors]) => sum + factor * (tensors?.[name]!.values[at] ?? 0), value);
    return [name, { shape, values: values.map(add) }];
  });
  return Object.fromEntries(entries);
}

const Control = Schema.NullOr(Tensors);
const correct = job('corrected', {
  on: 'train',
  takes: { weights: Vector, shared: Control, own: Control },
  gives: { weights: Vector, control: Tensors },
  run({ weights: start, shared, own }, { minimize, modelGradients, batchCount, settings }) {
    const { weights } = minimize(start, (at, batch) => {
      const { loss, gradients } = modelGradients(at, batch);
      return { loss, gradients: combine(gradients, [1, shared], [-1, own]) };
    });
    // Option II of the paper. A device without a batch, or a rate of 0, must not divide by 0.
    const perStep = 1 / (Math.max(1, batchCount) * settings.rate || 1);
    const zeros = combine(start, [-1, start]);
    return { weights, control: combine(zeros, [1, own], [-1, shared], [perStep, start], [-perStep, weights]) };
  },
});

const pool = job('pooled', {
  takes: { weights: Vector, controls: Schema.Array(Schema.Struct({ from: Schema.String, tensors: Tensors })) },
  gives: { weights: Vector, shared: Control },
  run: ({ weights, controls }, { aggregate }) => ({ weights, shared: aggregate(controls) ?? null }),
});

const messages = protocol('scaffold', {
  messages: {
    Train: { round: Count, weights: Vector, shared: Control },
    Model: { round: Count, weights: Vector, control: Tensors },
  },
  options: { wait: withDefault(Duration, '1s') },
});
const scaffold = learning(messages, { learners: 'device', models: 'Model', jobs: [correct, pool] });

export const device = role('device', {
  protocol: scaffold,
  knows: ['server'],
  disk: { own: null as Tensors | null },
  state: { own: null as Tensors | null },
  start: (node, { own }) => node.set({ own }),
  on: {
    Train: ({ round, weights, shared }, node) => correct(node, { round, weights, shared, own: node.state.own }),
    corrected({ round, weights, control }, node) {
      node.set({ own: control });
      node.save({ own: control }).thenSend(node.known.server, 'Model', { round, weights, control });
    },
  },
});

/** One record holds the model with its controls, so that a crash cannot leave them from different rounds. */
type Round = { round: number; weights: Vector; shared: Tensors | null; controls: ReadonlyMap<NodeId, Tensors> };

export const server = role('server', {
  protocol: scaffold,
  knows: ['device'],
  concludes: true,
  disk: { last: null as Round | null },
  state: { last: null as Round | null, isOpen: false, models: new Map<NodeId, MergePart & { control: Tensors }>() },
  start(node, { last }) {
    node.set({
      last: last ?? { round: 0, weights: node.options.training.firstWeights, shared: null, controls: new Map() },
    });
    deliver(node, { round: node.state.last!.round, weights: node.state.last!.weights });
  },
  on: {
    delivered({ round, weights }, node) {
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ isOpen: true, models: new Map() });
      node.send(node.known.device, 'Train', { round: round + 1, weights, shared: node.state.last!.shared });
      node.after(node.options.wait, 'close');
    },
    Model({ round, weights, control }, node) {
      if (!node.state.isOpen || round !== node.state.last!.round + 1) return node.reject('staleModel');
      node.draft.models.set(node.from, { from: node.from, weights, control });
      if (node.state.models.size === node.known.device.length) node.after('0ms', 'close');
    },
    merged({ round, weights }, node) {
      const controls = new Map(node.state.last!.controls);
      for (const { from, control } of node.state.models.values()) controls.set(from, control);
      node.set({ last: { ...node.state.last!, controls } });
      pool(node, { round, weights, controls: Array.from(controls, ([from, tensors]) => ({ from, tensors })) });
    },
    pooled({ round, weights, shared }, node) {
      node.set({ last: { ...node.state.last!, round, weights, shared } });
      node.save({ last: node.state.last });
      deliver(node, { round, weights });
    },
    // Too few devices have answered, so the round begins again.
    jobFailed: (_, node) => deliver(node, { round: node.state.last!.round, weights: node.state.last!.weights }),
  },
  timers: {
    close(node) {
      const { last, models } = node.state;
      node.set({ isOpen: false });
      const updates = Array.from(models.values(), ({ control: _control, ...model }) => model);
      merge(node, { round: last!.round + 1, weights: last!.weights, updates });
    },
  },
});
