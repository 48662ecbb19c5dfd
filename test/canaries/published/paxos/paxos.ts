/**
 * A log whose slots are each decided by both phases of Paxos (L. Lamport, "Paxos Made Simple", 2001). A proposer tries
 * slot after slot until its command is chosen, and so learns the commands of the others.
 *
 * Both roles only add records to a journal, so a torn write damages nothing that they have acknowledged.
 */
import {
  always,
  Count,
  Duration,
  eventually,
  protocol,
  records,
  role,
  Schema,
  violated,
  withDefault,
  type Fact,
  type NodeId,
  type NodeOf,
} from 'orrery';

const Proposal = Schema.Struct({ ballot: Count, command: Schema.String });
type Proposal = typeof Proposal.Type;

export const paxos = protocol('paxos', {
  transport: 'datagram',
  messages: {
    Prepare: { slot: Count, ballot: Count },
    Promise: { slot: Count, ballot: Count, accepted: Schema.NullOr(Proposal) },
    Accept: { slot: Count, ballot: Count, command: Schema.String },
    Accepted: { slot: Count, ballot: Count },
    Refused: { slot: Count, ballot: Count, promised: Count },
  },
  observations: { learned: { slot: Count, command: Schema.String }, finished: {} },
  options: {
    bug: withDefault(Schema.Literals(['none', 'accept-without-promise', 'reused-ballot']), 'none'),
    commands: withDefault(Count, 16),
    retryAfter: withDefault(Duration, '300ms'),
  },
});

const agreement = always('proposers learn the same command in each slot', {
  protocol: paxos,
  memory: { first: new Map<number, { command: string; fact: Fact }>() },
  on: {
    learned({ slot, command }, { memory, fact }) {
      const latest = { command, fact: fact(`learned "${command}" in slot ${slot}`) };
      const first = memory.first.get(slot) ?? latest;
      memory.first.set(slot, first);
      return first.command === command || violated(`slot ${slot} has two commands`, first.fact, latest.fact);
    },
  },
});

const progress = eventually('a proposer has all its commands chosen', {
  protocol: paxos,
  on: { finished: () => true },
});

type Instance = { slot: number; promised: number; accepted: Proposal | null };

const acceptorParts = {
  protocol: paxos,
  state: { instances: new Map<number, Instance>(), lastRecord: 0 },
  disk: { journal: records<Instance>() },
};
type Acceptor = NodeOf<typeof acceptorParts>;

const lastRecordOf = (journal: ReadonlyMap<string, unknown>): number => Number([...journal.keys()].at(-1) ?? 0);

function instanceOf(node: Acceptor, slot: number): Instance {
  return node.state.instances.get(slot) ?? { slot, promised: 0, accepted: null };
}

function store(node: Acceptor, instance: Instance): ReturnType<Acceptor['save']> {
  node.draft.instances.set(instance.slot, instance);
  node.draft.lastRecord += 1;
  return node.save(`journal/${node.draft.lastRecord}`, instance);
}

export const acceptor = role('acceptor', {
  ...acceptorParts,
  start(node, { journal }) {
    const instances = new Map([...journal.values()].map((instance) => [instance.slot, instance]));
    node.set({ instances, lastRecord: lastRecordOf(journal) });
  },
  on: {
    Prepare({ slot, ballot }, node) {
      const { promised, accepted } = instanceOf(node, slot);
      if (ballot < promised) return node.send(node.from, 'Refused', { slot, ballot, promised });
      store(node, { slot, promised: ballot, accepted }).thenSend(node.from, 'Promise', { slot, ballot, accepted });
    },
    Accept({ slot, ballot, command }, node) {
      const { promised } = instanceOf(node, slot);
      if (ballot < promised) return node.send(node.from, 'Refused', { slot, ballot, promised });
      // The bug keeps the old promise, so a lower ballot can replace this proposal
      // (stackoverflow.com/questions/29880949; M. Brooker, "The Bug in Paxos Made Simple", 2021).
      const raised = node.options.bug === 'accept-without-promise' ? promised : ballot;
      const saving = store(node, { slot, promised: raised, accepted: { ballot, command } });
      saving.thenSend(node.from, 'Accepted', { slot, ballot });
    },
  },
});

type Phase = 'waiting' | 'preparing' | 'accepting';
type Attempt = { slot: number; ballot: number };

const proposerParts = {
  protocol: paxos,
  knows: ['acceptor', 'proposer'] as const,
  state: {
    slot: 1,
    /** The highest ballot that this proposer has used or heard of in the slot. */
    ballot: 0,
    phase: 'waiting' as Phase,
    voters: [] as readonly NodeId[],
    /** The highest proposal among the promises, or the proposer's own command with ballot 0. */
    proposal: { ballot: 0, command: '' },
    ownChosen: 0,
    lastRecord: 0,
  },
  disk: { journal: records<Attempt & { ownChosen: number }>() },
};
type Proposer = NodeOf<typeof proposerParts>;

const thinkingUsMax = 500_000;
const backOffUsMax = 100_000;

/** A crash loses the pending command, so each incarnation has other commands. */
const ownCommand = (node: Proposer): string => `${node.self} #${node.incarnation}.${node.state.ownChosen + 1}`;

function prepare(node: Proposer): void {
  const { slot, ownChosen } = node.state;
  const proposers = node.known.proposer;
  const round = Math.floor(node.state.ballot / proposers.length) + 1;
  const ballot = round * proposers.length + proposers.indexOf(node.self);
  const lastRecord = node.state.lastRecord + 1;
  node.set({ ballot, phase: 'preparing', voters: [], proposal: { ballot: 0, command: ownCommand(node) }, lastRecord });
  const saving = node.save(`journal/${lastRecord}`, { slot, ballot, ownChosen });
  saving.thenSend(node.known.acceptor, 'Prepare', { slot, ballot });
  node.after(Math.floor(node.options.retryAfter * (1 + node.random())), 'prepare');
}

function prepareWithin(node: Proposer, delayUsMax: number): void {
  node.set({ phase: 'waiting' });
  node.after(Math.ceil(delayUsMax * node.random()), 'prepare');
}

function isCurrent({ state }: Proposer, { slot, ballot }: Attempt): boolean {
  return slot === state.slot && ballot === state.ballot;
}

/** Counts an acceptor, and says whether a majority has now answered. */
function countVoter(node: Proposer, voter: NodeId): boolean {
  const voters = [...new Set([...node.state.voters, voter])];
  node.set({ voters });
  return voters.length > node.known.acceptor.length / 2;
}

function learn(node: Proposer): void {
  const { slot, proposal, ownChosen } = node.state;
  node.observe('learned', { slot, command: proposal.command });
  node.set({ slot: slot + 1, ballot: 0 });
  if (proposal.command !== ownCommand(node)) return prepare(node);
  node.set({ ownChosen: ownChosen + 1 });
  if (ownChosen + 1 < node.options.commands) return prepareWithin(node, thinkingUsMax);
  node.observe('finished', {});
  node.finish();
}

export const proposer = role('proposer', {
  ...proposerParts,
  properties: [agreement, progress],
  concludes: true,
  start(node, { journal }) {
    node.set({ ...[...journal.values()].at(-1), lastRecord: lastRecordOf(journal) });
    // The bug forgets the last ballot, and so uses it again for another command. "Paxos Made Simple" forbids that in
    // section 2.5, and github.com/Tencent/phxpaxos/issues/145 has a counterexample.
    if (node.options.bug === 'reused-ballot') node.set({ ballot: 0 });
    prepareWithin(node, thinkingUsMax);
  },
  timers: { prepare: (node) => prepare(node) },
  on: {
    Promise({ slot, ballot, accepted }, node) {
      if (node.state.phase !== 'preparing' || !isCurrent(node, { slot, ballot })) return;
      if (accepted !== null && accepted.ballot > node.state.proposal.ballot) node.set({ proposal: accepted });
      if (!countVoter(node, node.from)) return;
      node.set({ phase: 'accepting', voters: [] });
      node.send(node.known.acceptor, 'Accept', { slot, ballot, command: node.state.proposal.command });
    },
    Accepted(attempt, node) {
      if (node.state.phase !== 'accepting' || !isCurrent(node, attempt)) return;
      if (countVoter(node, node.from)) learn(node);
    },
    Refused({ slot, ballot, promised }, node) {
      if (!isCurrent(node, { slot, ballot })) return;
      node.set({ ballot: promised });
      prepareWithin(node, backOffUsMax);
    },
  },
});
