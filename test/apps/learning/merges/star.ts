/** A server and its devices, whose options choose how the server waits and merges, and what the devices claim. */
import { Count, Duration, protocol, role, Schema, withDefault } from 'orrery';
import { deliver, job, learning, merge, sum, train, Vector } from 'orrery/ml';

const messages = protocol('star', {
  messages: { Train: { round: Count, weights: Vector }, Update: { round: Count, update: Vector, samples: Count } },
  options: {
    /** With 0s, the server waits for every device. */
    wait: withDefault(Duration, '2s'),
    /** A round with fewer updates keeps its model or, with `givesUp`, ends the training. */
    quorum: withDefault(Count, 1),
    givesUp: withDefault(Schema.Boolean, false),
    by: withDefault(Schema.Literals(['merge', 'mean', 'sum', 'job']), 'merge'),
    /** The factor by which device-00 overstates its rows, and whether all devices state 1 instead. */
    overstates: withDefault(Count, 1),
    statesOne: withDefault(Schema.Boolean, false),
  },
});

const step = job('stepped', {
  takes: {
    weights: Vector,
    parts: Schema.Array(Schema.Struct({ from: Schema.String, update: Vector, samples: Count })),
  },
  gives: { weights: Vector },
  run({ weights, parts }, { aggregate }) {
    const merged = aggregate(parts.map(({ from, update, samples }) => ({ from, samples, tensors: update })))!;
    for (const [name, { values }] of Object.entries(weights)) {
      for (const index of values.keys()) values[index]! += merged[name]!.values[index]!;
    }
    return { weights };
  },
});

const star = learning(messages, { learners: 'device', updates: 'Update', jobs: [step] });

export const device = role('device', {
  protocol: star,
  knows: ['server'],
  on: {
    Train: (request, node) => train(node, request),
    trained({ round, update, samples }, node) {
      const { statesOne, overstates } = node.options;
      const stated = statesOne ? 1 : samples * (node.self === 'device-00' ? overstates : 1);
      node.send(node.known.server, 'Update', { round, update, samples: stated });
    },
  },
});

function close(node) {
  const { round, weights, updates } = node.state;
  const { quorum, givesUp, by } = node.options;
  node.set({ isOpen: false });
  if (updates.length < quorum) return givesUp ? node.finish() : deliver(node, { round, weights });
  if (by === 'job') return step(node, { round, weights, parts: updates });
  if (by !== 'sum') return merge(node, { round, weights, updates, ...(by === 'mean' && { rule: 'mean' }) });
  return sum(node, { round, terms: [[1, weights], ...updates.map(({ update }) => [1 / updates.length, update])] });
}

export const server = role('server', {
  protocol: star,
  knows: ['device'],
  concludes: true,
  state: { round: 0, isOpen: false, weights: null, updates: [] },
  start: (node, { delivered }) => deliver(node, delivered),
  timers: { close },
  on: {
    delivered({ round, weights }, node) {
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ round: round + 1, isOpen: true, weights, updates: [] });
      node.send(node.known.device, 'Train', { round: round + 1, weights });
      if (node.options.wait > 0) node.after(node.options.wait, 'close');
    },
    Update({ round, update, samples }, node) {
      if (round !== node.state.round || !node.state.isOpen) return;
      node.draft.updates.push({ from: node.from, update, samples });
      if (node.state.updates.length === node.known.device.length) node.after('0ms', 'close');
    },
    merged: ({ round, weights }, node) => deliver(node, { round, weights }),
    stepped: ({ round, weights }, node) => deliver(node, { round, weights }),
    summed: ({ round, vector }, node) => deliver(node, { round, weights: vector }),
    jobFailed: (_, node) => deliver(node, { round: node.state.round, weights: node.state.weights }),
  },
});
