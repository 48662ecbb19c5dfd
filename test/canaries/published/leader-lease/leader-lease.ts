/**
 * Raft's elections with pre-votes and leader leases (D. Ongaro, "Consensus: Bridging Theory and Practice", 2014). A
 * follower that answers a heartbeat promises not to vote for one election time-out, so the leader serves reads on its
 * own meanwhile. The group is only read: all logs would be equal, and are left out.
 */
import { records, role, type NodeId, type NodeOf } from 'orrery';
import { exclusion, leaderLease, progress } from './protocol.ts';

const parts = {
  protocol: leaderLease,
  knows: ['server'] as const,
  state: {
    term: 0,
    votedTerm: 0,
    mode: 'follower' as 'follower' | 'pre-candidate' | 'candidate' | 'leader',
    voters: new Set<NodeId>(),
    promisedUntilMicros: 0,
    /** When this leader sent the latest heartbeat that each follower has answered. */
    renewedMicros: new Map<NodeId, number>(),
  },
  // Each vote is a new record, so a torn write leaves the earlier ones.
  disk: { votes: records<number>() },
};
type Node = NodeOf<typeof parts>;

const peersOf = (node: Node): NodeId[] => node.known.server.filter((id) => id !== node.self);
const isMajority = (node: Node, peers: number): boolean => peers + 1 > node.known.server.length / 2;
const mayVote = (node: Node): boolean => node.state.mode !== 'leader' && node.mono() >= node.state.promisedUntilMicros;

function holdsLease(node: Node): boolean {
  if (node.state.mode !== 'leader') return false;
  const recent = [...node.state.renewedMicros.values()].filter((sent) => node.mono() < sent + node.options.lease);
  return isMajority(node, recent.length);
}

function postponeElection(node: Node): void {
  node.after(Math.floor(node.options.electionTimeout * (1 + node.random())), 'election');
}

function promiseNotToVote(node: Node): void {
  node.set({ promisedUntilMicros: node.mono() + node.options.electionTimeout });
}

function follow(node: Node, term: number): void {
  if (node.state.mode === 'leader') node.cancel('heartbeat');
  node.set({ term, mode: 'follower' });
  postponeElection(node);
}

function saveVote(node: Node, term: number): ReturnType<Node['save']> {
  node.set({ votedTerm: term });
  return node.save(`votes/${term}`, term);
}

function sendHeartbeat(node: Node): void {
  node.send(peersOf(node), 'Heartbeat', { term: node.state.term, sentMicros: node.mono() });
  node.after(node.options.heartbeat, 'heartbeat');
}

export const server = role('server', {
  ...parts,
  properties: [exclusion],
  labels: { leader: ({ mode }) => mode === 'leader' },
  start(node, { votes }) {
    const votedTerm = Math.max(0, ...votes.values());
    node.set({ votedTerm });
    follow(node, votedTerm);
    // The bug votes at once, although a promise from before the restart may still hold
    // (github.com/tikv/tikv/issues/15035).
    if (node.options.bug !== 'vote-after-restart') promiseNotToVote(node);
  },
  timers: {
    heartbeat: (node) => sendHeartbeat(node),
    /** A leader checks its quorum; every other server asks whether it could win. */
    election(node) {
      const { mode, term } = node.state;
      if (holdsLease(node)) return postponeElection(node);
      if (mode === 'leader') return follow(node, term);
      node.set({ mode: 'pre-candidate', voters: new Set() });
      node.observe('pre-vote-began', {});
      node.send(peersOf(node), 'RequestPreVote', { term: term + 1 });
      postponeElection(node);
    },
  },
  on: {
    RequestPreVote({ term }, node) {
      if (term <= node.state.term) node.send(node.from, 'Outdated', { term: node.state.term });
      else if (mayVote(node)) node.send(node.from, 'PreVote', { term });
    },
    PreVote({ term }, node) {
      if (node.state.mode !== 'pre-candidate' || term !== node.state.term + 1) return;
      node.draft.voters.add(node.from);
      if (!isMajority(node, node.state.voters.size)) return;
      node.set({ term, mode: 'candidate', voters: new Set() });
      saveVote(node, term).thenSend(peersOf(node), 'RequestVote', { term });
    },
    RequestVote({ term }, node) {
      if (!mayVote(node) || term < node.state.term || term === node.state.votedTerm) return;
      follow(node, term);
      saveVote(node, term).thenSend(node.from, 'Vote', { term });
    },
    Vote({ term }, node) {
      if (node.state.mode !== 'candidate' || term !== node.state.term) return;
      node.draft.voters.add(node.from);
      if (!isMajority(node, node.state.voters.size)) return;
      node.set({ mode: 'leader', renewedMicros: new Map() });
      node.observe('elected', { term });
      postponeElection(node);
      sendHeartbeat(node);
    },
    Heartbeat({ term, sentMicros }, node) {
      if (term < node.state.term) return node.send(node.from, 'Outdated', { term: node.state.term });
      follow(node, term);
      promiseNotToVote(node);
      node.send(node.from, 'Renewed', { term, sentMicros });
    },
    Renewed({ term, sentMicros }, node) {
      if (node.state.mode !== 'leader' || term !== node.state.term) return;
      const { renewedMicros } = node.draft;
      renewedMicros.set(node.from, Math.max(sentMicros, renewedMicros.get(node.from) ?? 0));
    },
    Outdated({ term }, node) {
      if (term > node.state.term) follow(node, term);
    },
    Read(_read, node) {
      if (!holdsLease(node)) return;
      node.observe('read-served', { term: node.state.term });
      node.send(node.from, 'Answer', {});
    },
  },
});

const readingMicros = 9_000_000;

/** Keeps sending reads to all servers. */
export const client = role('client', {
  protocol: leaderLease,
  knows: ['server'],
  properties: [progress],
  concludes: true,
  start: (node) => node.every('100ms', 'read'),
  timers: { read: (node) => node.send(node.known.server, 'Read', {}) },
  on: {
    Answer(_answer, node) {
      if (node.mono() < readingMicros) return;
      node.observe('finished', {});
      node.finish();
    },
  },
});
