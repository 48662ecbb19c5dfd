/**
 * A Raft server (D. Ongaro, J. Ousterhout, "In Search of an Understandable Consensus Algorithm", 2014) with
 * single-server membership changes. A server outside the configuration follows the log, but counts in no majority.
 */
import { records, role, type NodeId, type NodeOf } from 'orrery';
import { agreement, raft, type Entry } from './protocol.ts';

/** So many entries fit in one datagram. */
const batchEntriesMax = 8;

type Durable = { revision: number; term: number; votedFor: NodeId | null; log: readonly Entry[] };

const parts = {
  protocol: raft,
  knows: ['server'] as const,
  state: {
    term: 0,
    votedFor: null as NodeId | null,
    log: [] as readonly Entry[],
    revision: 0,
    isSaved: true as boolean,
    mode: 'follower' as 'follower' | 'candidate' | 'leader',
    commitIndex: 0,
    votes: [] as readonly NodeId[],
    nextIndex: {} as Record<NodeId, number>,
    matchIndex: {} as Record<NodeId, number>,
  },
  // Each revision is a new record, so a torn write leaves the one before it.
  disk: { revisions: records<Durable>() },
};
type Node = NodeOf<typeof parts>;

const peersOf = (node: Node): NodeId[] => node.known.server.filter((id) => id !== node.self);
const termAt = (node: Node, index: number): number => node.state.log[index - 1]?.term ?? 0;

/** The latest configuration in the log applies, committed or not. */
function membersOf(node: Node): readonly NodeId[] {
  return node.state.log.findLast(({ members }) => members !== undefined)?.members ?? node.known.server;
}

function isMajority(node: Node, agrees: (id: NodeId) => boolean): boolean {
  const members = membersOf(node);
  return members.filter(agrees).length > members.length / 2;
}

/** Makes term, vote and log durable. Every message to another server waits for this. */
function persist(node: Node): ReturnType<Node['save']> {
  const { term, votedFor, log, isSaved } = node.state;
  if (isSaved) return node.save([]);
  const revision = node.state.revision + 1;
  node.set({ revision, isSaved: true });
  return node.save(`revisions/${revision}`, { revision, term, votedFor, log });
}

function resetElectionTimer(node: Node): void {
  node.after(Math.floor(node.options.electionTimeout * (1 + node.random())), 'election');
}

function learnTerm(node: Node, term: number): void {
  if (term <= node.state.term) return;
  if (node.state.mode === 'leader') {
    node.cancel('heartbeat');
    resetElectionTimer(node);
  }
  node.set({ term, votedFor: null, mode: 'follower', isSaved: false });
}

function becomeLeader(node: Node): void {
  const forPeers = (index: number) => Object.fromEntries(peersOf(node).map((id) => [id, index]));
  node.set({ mode: 'leader', nextIndex: forPeers(node.state.log.length + 1), matchIndex: forPeers(0) });
  node.observe('elected', { term: node.state.term });
  node.cancel('election');
  node.every(node.options.heartbeat, 'heartbeat');
  replicate(node, peersOf(node));
}

function replicate(node: Node, followers: readonly NodeId[]): void {
  const { term, log, nextIndex, commitIndex } = node.state;
  const saving = persist(node);
  for (const follower of followers) {
    const previousIndex = nextIndex[follower]! - 1;
    const previousTerm = termAt(node, previousIndex);
    const entries = log.slice(previousIndex, previousIndex + batchEntriesMax);
    saving.thenSend(follower, 'AppendEntries', { term, previousIndex, previousTerm, entries, commitIndex });
  }
}

function propose(node: Node, entry: Omit<Entry, 'term'>): void {
  node.set({ log: [...node.state.log, { ...entry, term: node.state.term }], isSaved: false });
  replicate(node, peersOf(node));
}

/** Puts a leader's entries behind the matching entry at `previousIndex`. */
function storeEntries(node: Node, previousIndex: number, entries: readonly Entry[]): void {
  const { log } = node.state;
  const hasAll = entries.every(({ term }, offset) => termAt(node, previousIndex + offset + 1) === term);
  // The bug cuts the log without a conflict, so a late message takes back acknowledged entries
  // (J. Gjengset, "Students' Guide to Raft", 2016).
  const cutsRest = node.options.bug === 'stale-append' && log.length > previousIndex + entries.length;
  if (!hasAll || cutsRest) node.set({ log: [...log.slice(0, previousIndex), ...entries], isSaved: false });
}

function commitUpTo(node: Node, lastIndex: number): void {
  const { log, mode, commitIndex } = node.state;
  for (let index = commitIndex + 1; index <= lastIndex; index += 1) {
    const { command, client } = log[index - 1]!;
    node.set({ commitIndex: index });
    node.observe('applied', { index, command });
    if (mode === 'leader' && client !== undefined) node.send(client, 'Reply', { command });
  }
}

function commitReplicated(node: Node): void {
  const { term, log, matchIndex, commitIndex } = node.state;
  for (let index = log.length; index > commitIndex; index -= 1) {
    // The bug counts the replicas of an older term's entry (the Raft paper, section 5.4.2 and Figure 8).
    if (termAt(node, index) !== term && node.options.bug !== 'figure-8') return;
    if (isMajority(node, (id) => id === node.self || matchIndex[id]! >= index)) return commitUpTo(node, index);
  }
}

function mayChangeMembers(node: Node): boolean {
  const { mode, term, log, commitIndex } = node.state;
  if (mode !== 'leader') return false;
  if (log.slice(commitIndex).some(({ members }) => members !== undefined)) return false;
  // The bug does not wait for a commit in the leader's own term
  // (D. Ongaro, "bug in single-server membership changes", raft-dev, 2015).
  return termAt(node, commitIndex) === term || node.options.bug === 'membership-change';
}

export const server = role('server', {
  ...parts,
  properties: [agreement],
  labels: { leader: ({ mode }) => mode === 'leader' },
  start(node, { revisions }) {
    node.set([...revisions.values()].at(-1) ?? {});
    resetElectionTimer(node);
  },
  timers: {
    election(node) {
      const term = node.state.term + 1;
      const lastIndex = node.state.log.length;
      node.set({ term, votedFor: node.self, mode: 'candidate', votes: [node.self], isSaved: false });
      persist(node).thenSend(peersOf(node), 'RequestVote', { term, lastIndex, lastTerm: termAt(node, lastIndex) });
      resetElectionTimer(node);
    },
    heartbeat: (node) => replicate(node, peersOf(node)),
  },
  on: {
    RequestVote({ term, lastIndex, lastTerm }, node) {
      learnTerm(node, term);
      const { log, votedFor } = node.state;
      const ownLastTerm = termAt(node, log.length);
      const isUpToDate = lastTerm > ownLastTerm || (lastTerm === ownLastTerm && lastIndex >= log.length);
      const granted = term === node.state.term && isUpToDate && (votedFor ?? node.from) === node.from;
      if (granted) {
        node.set({ votedFor: node.from, isSaved: false });
        resetElectionTimer(node);
      }
      persist(node).thenSend(node.from, 'Vote', { term: node.state.term, granted });
    },
    Vote({ term, granted }, node) {
      learnTerm(node, term);
      if (node.state.mode !== 'candidate' || !granted) return;
      // The bug counts a vote of an earlier election (github.com/andreev-io/little-raft/issues/44).
      if (term < node.state.term && node.options.bug !== 'stale-vote') return;
      const votes = [...node.state.votes, node.from];
      node.set({ votes });
      if (isMajority(node, (id) => votes.includes(id))) becomeLeader(node);
    },
    AppendEntries({ term, previousIndex, previousTerm, entries, commitIndex }, node) {
      learnTerm(node, term);
      const isCurrent = term === node.state.term;
      if (isCurrent) {
        node.set({ mode: 'follower' });
        node.cancel('heartbeat');
        resetElectionTimer(node);
      }
      const success = isCurrent && termAt(node, previousIndex) === previousTerm;
      const index = success
        ? previousIndex + entries.length
        : Math.min(node.state.log.length, Math.max(0, previousIndex - 1));
      if (success) {
        storeEntries(node, previousIndex, entries);
        commitUpTo(node, Math.min(commitIndex, index));
      }
      persist(node).thenSend(node.from, 'Appended', { term: node.state.term, success, index });
    },
    Appended({ term, success, index }, node) {
      learnTerm(node, term);
      if (node.state.mode !== 'leader' || term < node.state.term) return;
      const { from } = node;
      const { nextIndex, matchIndex } = node.draft;
      if (success) {
        nextIndex[from] = Math.max(nextIndex[from]!, index + 1);
        matchIndex[from] = Math.max(matchIndex[from]!, index);
        commitReplicated(node);
      } else if (index + 1 < nextIndex[from]!) {
        nextIndex[from] = index + 1;
        replicate(node, [from]);
      }
    },
    Request({ command }, node) {
      if (node.state.mode === 'leader') propose(node, { command, client: node.from });
    },
    /** Takes one step towards the wanted members. A leader does not remove itself. */
    Configure({ members: wanted }, node) {
      if (!mayChangeMembers(node)) return;
      const members = membersOf(node);
      const added = wanted.find((id) => !members.includes(id));
      const removed = members.find((id) => !wanted.includes(id) && id !== node.self);
      if (added !== undefined) return propose(node, { command: `add ${added}`, members: [...members, added] });
      if (removed === undefined) return;
      propose(node, { command: `remove ${removed}`, members: members.filter((id) => id !== removed) });
    },
    saved({ value }, node) {
      if (value !== null) node.remove(`revisions/${value.revision - 1}`);
    },
    saveFailed: (_failure, node) => node.set({ isSaved: false }),
  },
});
