/**
 * Synchronous federated averaging (McMahan et al., AISTATS 2017) of a line, y = slope · x + bias.
 *
 * In each round the server sends its model to all learners, and averages the updates that come before a deadline.
 * To train larger models on Orrery's own network instead, see node_modules/orrery/docs/learning/models.md.
 */
import { Count, NodeId, Schema, always, protocol, role, violated } from 'orrery';

const Model = Schema.Struct({ slope: Schema.Finite, bias: Schema.Finite });
type Model = typeof Model.Type;
type Point = { readonly x: number; readonly y: number };
type Update = { readonly model: Model; readonly samples: number };

// Messages travel between nodes. Observations tell properties what has happened.
export const averaging = protocol('averaging', {
  messages: { Train: { round: Count, model: Model }, Update: { round: Count, model: Model, samples: Count } },
  keys: { Train: ['round'], Update: ['round'] }, // `orrery why` follows these fields.
  observations: {
    trained: { round: Count },
    counted: { learner: NodeId, round: Count, into: Count },
    averaged: { round: Count, loss: Schema.Finite, ...Model.fields },
  },
  // A scenario can bound a measure, and a run's report draws it.
  measures: [{ name: 'loss', about: 'The mean squared error.', kind: 'averaged', field: 'loss', roundField: 'round' }],
});

const fresh = always('a round averages only its own updates', {
  protocol: averaging,
  on: {
    counted: ({ learner, round, into }, { fact }) =>
      round === into ||
      violated(`round ${into} counts what ${learner} trained for round ${round}`, fact('counted a stale update')),
  },
});

/** One epoch of stochastic gradient descent on the squared error. */
function train({ slope, bias }: Model, points: readonly Point[]): Model {
  const rate = 0.2;
  for (const { x, y } of points) {
    const error = slope * x + bias - y;
    slope -= rate * error * x;
    bias -= rate * error;
  }
  return { slope, bias };
}

/** The mean of the models, weighted by their samples. */
export function average(updates: readonly Update[]): Model {
  const total = updates.reduce((sum, { samples }) => sum + samples, 0);
  const mean = (key: keyof Model): number =>
    updates.reduce((sum, { model, samples }) => sum + model[key] * samples, 0) / total;
  return { slope: mean('slope'), bias: mean('bias') };
}

/** The line that is to be learned. */
const truth = (x: number): number => 3 * x + 1;

/** The mean squared error on points that no learner trains on. */
function score({ slope, bias }: Model): number {
  const errors = [-1, -0.5, 0, 0.5, 1].map((x) => slope * x + bias - truth(x));
  return errors.reduce((sum, error) => sum + error * error, 0) / errors.length;
}

const rounds = 12;

export const server = role('server', {
  protocol: averaging,
  knows: ['learner'],
  properties: [fresh],
  concludes: true, // A run ends when the server has finished.
  state: { round: 0, model: { slope: 0, bias: 0 }, updates: [] as Update[] },
  start: (node) => node.every('500ms', 'deadline'),
  timers: {
    deadline(node) {
      const { round, updates } = node.state;
      const model = updates.length === 0 ? node.state.model : average(updates);
      if (updates.length > 0) node.observe('averaged', { round, loss: score(model), ...model });
      node.set({ round: round + 1, model, updates: [] });
      if (round === rounds) node.finish();
      else node.send(node.known.learner, 'Train', { round: round + 1, model });
    },
  },
  on: {
    Update({ round, model, samples }, node) {
      if (round !== node.state.round) return node.reject('staleUpdate');
      node.set({ updates: [...node.state.updates, { model, samples }] });
      node.observe('counted', { learner: node.from, round, into: node.state.round });
    },
  },
});

export const learner = role('learner', {
  protocol: averaging,
  state: { points: [] as Point[] },
  // Each learner draws noisy points of the line, which it never sends.
  start(node) {
    const xs = Array.from({ length: node.pick([10, 20, 40]) }, () => 2 * node.random() - 1);
    node.set({ points: xs.map((x) => ({ x, y: truth(x) + (node.random() - 0.5) / 10 })) });
  },
  on: {
    Train({ round, model }, node) {
      const { points } = node.state;
      node.send(node.from, 'Update', { round, model: train(model, points), samples: points.length });
      node.observe('trained', { round });
    },
  },
});
