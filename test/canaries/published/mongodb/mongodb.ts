/**
 * A member of a replica set (S. Zhou, S. Mu, "Fault-Tolerant Replication with Pull-Based Consensus in MongoDB", NSDI
 * 2021). Elections are Raft's, but a secondary pulls entries from any member that is ahead, even from a deposed
 * primary. Simplified: each heartbeat can choose the sync source, and positions are not forwarded along a chain.
 */
import { records, role, type NodeId, type NodeOf } from 'orrery';
import { durability, mongodb, progress, type Entry, type OpTime } from './protocol.ts';

type Durable = { revision: number; term: number; votedTerm: number; oplog: readonly Entry[] };

const parts = {
  protocol: mongodb,
  knows: ['member'] as const,
  state: {
    term: 0,
    votedTerm: 0,
    oplog: [] as readonly Entry[],
    revision: 0,
    isSaved: true as boolean,
    mode: 'secondary' as 'secondary' | 'candidate' | 'primary',
    voters: new Set<NodeId>(),
    /** The timestamp that each secondary has reached in this primary's term. */
    positions: new Map<NodeId, number>(),
    commitPoint: 0,
  },
  // Each revision is a new record, so a torn write leaves the one before it.
  disk: { revisions: records<Durable>() },
};
type Node = NodeOf<typeof parts>;

const peersOf = (node: Node): NodeId[] => node.known.member.filter((id) => id !== node.self);
const isMajority = (node: Node, peers: number): boolean => peers + 1 > node.known.member.length / 2;
const lastOf = (oplog: readonly Entry[]): OpTime => ({ term: oplog.at(-1)?.term ?? 0, timestamp: oplog.length });

function contains(oplog: readonly Entry[], { term, timestamp }: OpTime): boolean {
  return timestamp === 0 || oplog[timestamp - 1]?.term === term;
}

function isLater(one: OpTime, other: OpTime): boolean {
  return one.term === other.term ? one.timestamp > other.timestamp : one.term > other.term;
}

/** Makes term, vote and oplog durable. Every message that tells of them waits for this. */
function persist(node: Node): ReturnType<Node['save']> {
  const { term, votedTerm, oplog, isSaved } = node.state;
  if (isSaved) return node.save([]);
  const revision = node.state.revision + 1;
  node.set({ revision, isSaved: true });
  return node.save(`revisions/${revision}`, { revision, term, votedTerm, oplog });
}

function postponeElection(node: Node): void {
  node.after(Math.floor(node.options.electionTimeout * (1 + node.random())), 'election');
}

function learnTerm(node: Node, term: number): void {
  if (term <= node.state.term) return;
  if (node.state.mode === 'primary') postponeElection(node);
  node.set({ term, mode: 'secondary', isSaved: false });
}

function append(node: Node, write: string, client: NodeId | null): void {
  const { term, oplog } = node.state;
  node.set({ oplog: [...oplog, { term, write, client }], isSaved: false });
}

function maySyncFrom(node: Node, sourceLast: OpTime): boolean {
  if (node.state.mode === 'primary') return false;
  const ownLast = lastOf(node.state.oplog);
  // The bug compares timestamps without their terms (jira.mongodb.org/browse/SERVER-27149).
  if (node.options.bug === 'stale-sync-source') return sourceLast.timestamp > ownLast.timestamp;
  return isLater(sourceLast, ownLast);
}

function reportPosition(node: Node, source: NodeId): void {
  const last = lastOf(node.state.oplog);
  // The bug does not tell a deposed primary of the new term (jira.mongodb.org/browse/SERVER-22136).
  const position = node.options.bug === 'position-without-term' ? { last } : { last, term: node.state.term };
  persist(node).thenSend(source, 'UpdatePosition', position);
}

/** A primary commits an entry of its own term once a majority has it, and with it all earlier entries. */
function learnPosition(node: Node, secondary: NodeId, last: OpTime): void {
  const { mode, term, oplog, commitPoint } = node.state;
  if (mode !== 'primary' || last.term !== term) return;
  if (last.timestamp <= (node.state.positions.get(secondary) ?? 0)) return;
  node.draft.positions.set(secondary, last.timestamp);
  const positions = [...node.state.positions.values()];
  for (let timestamp = commitPoint + 1; timestamp <= last.timestamp; timestamp += 1) {
    if (!isMajority(node, positions.filter((position) => position >= timestamp).length)) return;
    const { write, client, term: writtenIn } = oplog[timestamp - 1]!;
    node.set({ commitPoint: timestamp });
    node.observe('committed', { timestamp, write });
    if (client !== null && writtenIn === term) node.send(client, 'Acknowledged', { write });
  }
}

export const member = role('member', {
  ...parts,
  properties: [durability],
  labels: { primary: ({ mode }) => mode === 'primary' },
  start(node, { revisions }) {
    node.set([...revisions.values()].at(-1) ?? {});
    node.every(node.options.heartbeat, 'heartbeat');
    postponeElection(node);
  },
  timers: {
    heartbeat(node) {
      const { term, oplog, mode } = node.state;
      persist(node).thenSend(peersOf(node), 'Heartbeat', { term, last: lastOf(oplog), isPrimary: mode === 'primary' });
    },
    election(node) {
      const term = node.state.term + 1;
      node.set({ term, votedTerm: term, mode: 'candidate', voters: new Set(), isSaved: false });
      persist(node).thenSend(peersOf(node), 'RequestVote', { term, last: lastOf(node.state.oplog) });
      postponeElection(node);
    },
  },
  on: {
    Heartbeat({ term, last, isPrimary }, node) {
      learnTerm(node, term);
      learnPosition(node, node.from, last);
      if (isPrimary && term === node.state.term) {
        node.set({ mode: 'secondary' });
        postponeElection(node);
      }
      if (maySyncFrom(node, last)) node.send(node.from, 'PullEntries', { after: lastOf(node.state.oplog) });
    },
    RequestVote({ term, last }, node) {
      learnTerm(node, term);
      if (term < node.state.term || term === node.state.votedTerm) return;
      if (isLater(lastOf(node.state.oplog), last)) return;
      node.set({ votedTerm: term, isSaved: false });
      persist(node).thenSend(node.from, 'Vote', { term });
      postponeElection(node);
    },
    Vote({ term }, node) {
      if (node.state.mode !== 'candidate' || term !== node.state.term) return;
      node.draft.voters.add(node.from);
      if (!isMajority(node, node.state.voters.size)) return;
      node.set({ mode: 'primary', positions: new Map(), commitPoint: 0 });
      node.cancel('election');
      node.observe('elected', { term });
      append(node, `no-op of term ${term}`, null);
    },
    /** A member whose oplog has diverged gets the whole oplog, which rolls its own entries back. */
    PullEntries({ after: wanted }, node) {
      const { term, oplog } = node.state;
      const after = contains(oplog, wanted) ? wanted : lastOf([]);
      persist(node).thenSend(node.from, 'Entries', { term, after, entries: oplog.slice(after.timestamp) });
    },
    Entries({ term, after, entries }, node) {
      learnTerm(node, term);
      if (!contains(node.state.oplog, after)) return;
      const oplog = [...node.state.oplog.slice(0, after.timestamp), ...entries];
      if (!maySyncFrom(node, lastOf(oplog))) return;
      node.set({ oplog, isSaved: false });
      reportPosition(node, node.from);
    },
    UpdatePosition({ term, last }, node) {
      if (term !== undefined) learnTerm(node, term);
      learnPosition(node, node.from, last);
    },
    Write({ write }, node) {
      if (node.state.mode === 'primary') append(node, write, node.from);
    },
    saved({ value }, node) {
      if (value !== null) node.remove(`revisions/${value.revision - 1}`);
    },
    saveFailed: (_failure, node) => node.set({ isSaved: false }),
  },
});

const writingMicros = 9_000_000;

/** Writes to the member that answered last, and after a time-out to all members. */
export const client = role('client', {
  protocol: mongodb,
  knows: ['member'],
  properties: [progress],
  concludes: true,
  state: { sent: 0, primary: null as NodeId | null },
  start: (node) => node.after('1s', 'write'),
  timers: {
    write(node) {
      const sent = node.state.sent + 1;
      node.send(node.state.primary ?? node.known.member, 'Write', { write: `${node.self} #${sent}` });
      node.set({ sent, primary: null });
      node.after('800ms', 'write');
    },
  },
  on: {
    Acknowledged({ write }, node) {
      if (write !== `${node.self} #${node.state.sent}`) return;
      node.set({ primary: node.from });
      if (node.mono() < writingMicros) return node.after(Math.ceil(500_000 * node.random()), 'write');
      node.observe('finished', {});
      node.finish();
    },
  },
});
