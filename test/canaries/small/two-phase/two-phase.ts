/**
 * Two-phase commit with cooperative termination: a participant in doubt asks the others, and one that has not voted
 * aborts. One transaction follows the other.
 */
import { always, Count, protocol, role, Schema, violated, withDefault, type Fact, type NodeId } from 'orrery';

const Outcome = Schema.Literals(['committed', 'aborted']);
type Outcome = typeof Outcome.Type;

const twoPhase = protocol('two-phase', {
  transport: 'datagram',
  messages: {
    Prepare: { id: Count },
    Vote: { id: Count, isYes: Schema.Boolean },
    Ask: { id: Count },
    Decision: { id: Count, outcome: Outcome },
  },
  observations: { ended: { id: Count, outcome: Outcome } },
  options: { bug: withDefault(Schema.Literals(['none', 'forgotten-refusal']), 'none') },
});

const atomicity = always('a transaction has one outcome', {
  protocol: twoPhase,
  memory: { ended: new Map<number, { outcome: Outcome; fact: Fact }>() },
  on: {
    ended({ id, outcome }, { memory, fact }) {
      const latest = { outcome, fact: fact(`${outcome} transaction ${id}`) };
      const first = memory.ended.get(id) ?? latest;
      memory.ended.set(id, first);
      return first.outcome === outcome || violated(`transaction ${id} has two outcomes`, first.fact, latest.fact);
    },
  },
});

export const coordinator = role('coordinator', {
  protocol: twoPhase,
  knows: ['participant'],
  state: { outcomes: [] as Outcome[], voters: new Set<NodeId>() },
  disk: { outcomes: [] as Outcome[] },
  start(node, { outcomes }) {
    node.set({ outcomes: [...outcomes] });
    node.every('400ms', 'prepare');
  },
  timers: {
    prepare(node) {
      const silent = node.known.participant.filter((id) => !node.state.voters.has(id));
      node.send(silent, 'Prepare', { id: node.state.outcomes.length });
    },
  },
  on: {
    Vote({ id, isYes }, node) {
      if (id !== node.state.outcomes.length) return;
      node.draft.voters.add(node.from);
      if (isYes && node.state.voters.size < node.known.participant.length) return;

      const outcome = isYes ? 'committed' : 'aborted';
      node.set({ outcomes: [...node.state.outcomes, outcome], voters: new Set() });
      node.save('outcomes', node.draft.outcomes).thenSend(node.known.participant, 'Decision', { id, outcome });
    },
    Ask({ id }, node) {
      const outcome = node.state.outcomes[id];
      if (outcome === undefined) return;
      node.save('outcomes', node.draft.outcomes).thenSend(node.from, 'Decision', { id, outcome });
    },
  },
});

export const participant = role('participant', {
  protocol: twoPhase,
  knows: ['coordinator', 'participant'],
  properties: [atomicity],
  state: { phases: new Map<number, Outcome | 'prepared'>() },
  disk: { phases: new Map<number, Outcome | 'prepared'>() },
  start(node, { phases }) {
    node.set({ phases: new Map(phases) });
    node.every('600ms', 'ask');
  },
  timers: {
    ask(node) {
      const others = [...node.known.coordinator, ...node.known.participant.filter((id) => id !== node.self)];
      for (const [id, phase] of node.state.phases) if (phase === 'prepared') node.send(others, 'Ask', { id });
    },
  },
  on: {
    Prepare({ id }, node) {
      if (!node.state.phases.has(id)) node.draft.phases.set(id, 'prepared');
      const isYes = node.state.phases.get(id) !== 'aborted';
      node.save('phases', node.draft.phases).thenSend(node.from, 'Vote', { id, isYes });
      node.every('600ms', 'ask');
    },
    Ask({ id }, node) {
      const outcome = node.state.phases.get(id) ?? 'aborted';
      if (outcome === 'prepared') return;
      node.draft.phases.set(id, outcome);
      // The bug keeps a refusal in memory only, and so may vote yes after a restart.
      if (node.options.bug === 'forgotten-refusal') node.send(node.from, 'Decision', { id, outcome });
      else node.save('phases', node.draft.phases).thenSend(node.from, 'Decision', { id, outcome });
    },
    Decision({ id, outcome }, node) {
      if (node.state.phases.get(id) !== 'prepared') return;
      node.draft.phases.set(id, outcome);
      node.save('phases', node.draft.phases).thenObserve('ended', { id, outcome });
    },
  },
});
