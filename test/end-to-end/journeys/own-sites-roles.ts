/**
 * A user's protocol for sites: the hub takes one step further along the clinics' mean update (server extrapolation). It
 * asks again until all clinics have answered or declined, so no deadline decides a result.
 */
import { Count, protocol, role, Schema, withDefault, type NodeId } from 'orrery';
import { deliver, evaluate, learning, merge, Scores, sum, train, Vector, type MergePart } from 'orrery/ml';

const Update = Schema.Struct({ round: Count, update: Vector, samples: Count });
const messages = protocol('extrapolation', {
  messages: {
    Train: { round: Count, weights: Vector },
    Score: { round: Count, weights: Vector },
    Update: Update.fields,
    Scored: { scores: Scores },
    Declined: { round: Count, reason: Schema.String },
  },
  observations: { stalled: { round: Count } },
  // A hub that has begun at round 0 stalls in the round `stallAt`, so that a test can kill nodes in that very round.
  options: { stallAt: withDefault(Count, 0) },
});
const extrapolation = learning(messages, { learners: 'clinic', updates: 'Update' });

export const clinic = role('clinic', {
  protocol: extrapolation,
  knows: ['hub'],
  state: { begun: 0, last: null as typeof Update.Type | null },
  on: {
    Train({ round, weights }, node) {
      const { begun, last } = node.state;
      if (last?.round === round) return node.send(node.from, 'Update', last);
      if (round <= begun) return;
      node.set({ begun: round });
      train(node, { round, weights });
    },
    trained({ round, update, samples }, node) {
      node.set({ last: { round, update, samples } });
      node.send(node.known.hub, 'Update', { round, update, samples });
    },
    jobFailed({ job, round, reason }, node) {
      if (job === 'evaluate') return node.send(node.known.hub, 'Scored', { scores: {} });
      node.set({ begun: 0 });
      node.send(node.known.hub, 'Declined', { round, reason });
    },
    Score: (job, node) => evaluate(node, { ...job, on: 'heldOut' }),
    evaluated({ round, weights, scores = {} }, node) {
      node.send(node.known.hub, 'Scored', { scores });
      deliver(node, { round, weights });
    },
  },
});

export const hub = role('hub', {
  protocol: extrapolation,
  knows: ['clinic'],
  concludes: true,
  state: {
    firstRound: 0,
    model: null as { round: number; weights: Vector } | null,
    isOpen: false,
    updates: new Map<NodeId, MergePart | null>(),
    scores: new Map<NodeId, { from: NodeId; scores: Scores }>(),
  },
  start(node, { delivered }) {
    node.set({ firstRound: delivered.round });
    deliver(node, delivered);
  },
  on: {
    delivered({ round, weights, tag }, node) {
      if (tag === 'scored') return node.finish();
      node.set({ model: { round, weights }, isOpen: true, updates: new Map() });
      node.after('0ms', 'ask');
    },
    Update({ round, update, samples }, node) {
      if (round !== node.state.model!.round + 1) return;
      node.draft.updates.set(node.from, { from: node.from, update, samples });
      node.after('0ms', 'count');
    },
    Declined({ round }, node) {
      if (round !== node.state.model!.round + 1) return;
      node.draft.updates.set(node.from, null);
      node.after('0ms', 'count');
    },
    merged({ round, weights, update }, node) {
      const terms: [number, Vector][] = [
        [1, weights],
        [0.5, update],
      ];
      sum(node, { round, terms });
    },
    summed: ({ round, vector }, node) => deliver(node, { round, weights: vector }),
    Scored({ scores }, node) {
      node.draft.scores.set(node.from, { from: node.from, scores });
      node.after('0ms', 'count');
    },
  },
  timers: {
    ask(node) {
      const { model, isOpen, updates, scores } = node.state;
      if (!isOpen) return;
      const { round, weights } = model!;
      const silent = node.known.clinic.filter((id) => !updates.has(id) && !scores.has(id));
      if (round < node.options.training.rounds) node.send(silent, 'Train', { round: round + 1, weights });
      else node.send(silent, 'Score', { round, weights });
      node.after('2s', 'ask');
    },
    count(node) {
      const { firstRound, model, isOpen, updates, scores } = node.state;
      if (!isOpen || updates.size + scores.size < node.known.clinic.length) return;
      node.set({ isOpen: false });
      const round = model!.round + 1;
      if (scores.size > 0) return deliver(node, { ...model!, tag: 'scored', scores: scores.values() });
      if (round === node.options.stallAt && firstRound === 0) return node.observe('stalled', { round });
      merge(node, { round, weights: model!.weights, updates: [...updates.values()].filter((part) => part !== null) });
    },
  },
});
