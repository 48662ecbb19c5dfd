/**
 * Synchronous federated averaging (McMahan et al., AISTATS 2017). The section `training` of the scenario chooses the
 * data, the model and the rule that merges updates, and the jobs of `orrery/ml` do the arithmetic.
 *
 * In each round the server sends its model to all learners, and averages the updates that come before a deadline.
 * Further algorithms are in node_modules/orrery/dist/examples/learning.
 */
import { Count, protocol, role, type NodeId } from 'orrery';
import { Vector, deliver, learning, merge, train, type MergePart } from 'orrery/ml';

// Messages travel between nodes. Observations tell properties what has happened.
const messages = protocol('averaging', {
  messages: { Train: { round: Count, weights: Vector }, Update: { round: Count, update: Vector, samples: Count } },
  keys: { Train: ['round'], Update: ['round'] }, // `orrery why` follows these fields.
  observations: { trained: { round: Count }, averaged: { round: Count } },
});

// Every run holds the roles to what is declared here. More: node_modules/orrery/docs/learning/algorithms.md.
export const averaging = learning(messages, {
  learners: 'learner', // These nodes share the training rows.
  updates: 'Update', // An attack under `wrap` changes this message.
  staleness: 'none', // An update is trained from the model that it is added to.
  weighs: 'rows', // An update counts by the rows of its learner.
  missing: 'renormalise', // The other updates of a round make up for a missing one.
});

export const server = role('server', {
  protocol: averaging,
  knows: ['learner'],
  concludes: true, // A run ends when the server has finished.
  state: { round: 0, weights: null as Vector | null, updates: new Map<NodeId, MergePart>() },
  // `delivered` has the first weights, or after a restart the last model that the server has saved.
  start: (node, { delivered }) => deliver(node, delivered),
  timers: {
    deadline(node) {
      const { round, weights, updates } = node.state;
      node.set({ round: round + 1, updates: new Map() });
      merge(node, { round, weights: weights!, updates: updates.values() });
    },
  },
  on: {
    // The job `deliver` has scored and saved a model, so the next round can begin.
    delivered({ round, weights }, node) {
      if (round >= node.options.training.rounds) return node.finish();
      node.set({ round: round + 1, weights });
      node.send(node.known.learner, 'Train', { round: round + 1, weights });
      node.after('500ms', 'deadline');
    },
    Update({ round, update, samples }, node) {
      if (round !== node.state.round) return node.reject('staleUpdate');
      if (node.state.updates.has(node.from)) return node.reject('repeatedUpdate');
      node.draft.updates.set(node.from, { from: node.from, update, samples });
    },
    merged({ round, weights }, node) {
      node.observe('averaged', { round });
      deliver(node, { round, weights });
    },
    // Too few updates have come, so the model stays as it is.
    jobFailed: ({ round }, node) => deliver(node, { round, weights: node.state.weights! }),
  },
});

export const learner = role('learner', {
  protocol: averaging,
  knows: ['server'],
  on: {
    Train({ round, weights }, node) {
      train(node, { round, weights }); // The event `trained` follows.
    },
    trained({ round, update, samples }, node) {
      node.send(node.known.server, 'Update', { round, update, samples });
      node.observe('trained', { round });
    },
  },
});
