/**
 * Viewstamped Replication (B. Liskov and J. Cowling, "Viewstamped Replication Revisited", MIT-CSAIL-TR-2012-021), with
 * view changes, state transfer and recovery. The log is in memory only, and operations count from 1.
 */
import { records, role, type NodeId, type NodeOf } from 'orrery';
import { progress, sameOperations, vr, type Entry } from './protocol.ts';

type Vote = { log: readonly Entry[]; lastNormal: number; commit: number };
type Response = { view: number; log: readonly Entry[] | null; commit: number };

const parts = {
  protocol: vr,
  knows: ['replica'] as const,
  state: {
    status: 'normal' as 'normal' | 'view-change' | 'recovering',
    view: 0,
    lastNormal: 0,
    log: [] as Entry[],
    commit: 0,
    prepared: new Map<NodeId, number>(),
    changing: new Set<NodeId>(),
    votes: new Map<NodeId, Vote>(),
    responses: new Map<NodeId, Response>(),
  },
  // Each view has its own record, so that a torn write damages no earlier promise.
  disk: { promised: records<number>() },
};
type Node = NodeOf<typeof parts>;

const primaryOf = (replicas: readonly NodeId[], view: number): NodeId => replicas[view % replicas.length]!;
const primary = (node: Node): NodeId => primaryOf(node.known.replica, node.state.view);
const others = (node: Node): NodeId[] => node.known.replica.filter((id) => id !== node.self);
const failuresMax = (node: Node): number => Math.floor(node.known.replica.length / 2);
const isNormalIn = ({ state }: Node, view: number): boolean => state.status === 'normal' && state.view === view;
const isPrimary = (node: Node): boolean => node.state.status === 'normal' && primary(node) === node.self;

/** Whether the replica may still enter `view`. */
function isBefore({ state }: Node, view: number): boolean {
  if (state.status === 'recovering') return false;
  return state.status === 'normal' ? state.view < view : state.view <= view;
}

function executeUpTo(node: Node, commit: number): void {
  for (const { client, request } of node.state.log.slice(node.state.commit, commit)) {
    node.set({ commit: node.state.commit + 1 });
    node.observe('executed', { op: node.state.commit, client, request });
    if (isPrimary(node)) node.send(client, 'Reply', { view: node.state.view, request });
  }
}

function acknowledge(node: Node): void {
  node.send(primary(node), 'PrepareOk', { view: node.state.view, op: node.state.log.length });
}

function enterView(node: Node, view: number, log: readonly Entry[], commit: number): void {
  node.set({ status: 'normal', view, lastNormal: view, log: [...log] });
  node.set({ prepared: new Map(), changing: new Set(), votes: new Map(), responses: new Map() });
  executeUpTo(node, commit);
  if (isPrimary(node)) {
    node.cancel('suspect');
    node.after(node.options.heartbeatEvery, 'heartbeat');
    return;
  }
  node.after(node.options.timeout, 'suspect');
  if (log.length > commit) acknowledge(node);
}

/** Sends the last operation while it is not committed, and otherwise the commit number. */
function broadcast(node: Node): void {
  const { view, log, commit } = node.state;
  if (log.length > commit) node.send(others(node), 'Prepare', { view, op: log.length, entry: log.at(-1)!, commit });
  else node.send(others(node), 'Commit', { view, commit });
  node.after(node.options.heartbeatEvery, 'heartbeat');
}

/**
 * Whether the replica is in `view` with at least `op` operations. One that is behind asks the primary for its state.
 */
function keepsUp(node: Node, view: number, op: number): boolean {
  const { log, commit } = node.state;
  if (isNormalIn(node, view)) {
    node.after(node.options.timeout, 'suspect');
    if (log.length >= op) return true;
  } else if (!isBefore(node, view)) {
    return false;
  } else if (node.options.bug === 'truncating-state-transfer') {
    // BUG (J. Vanlightly, "VR Revisited - State Transfer (part 3)", 2022): the replica enters the later view with its
    // log cut at its commit number, before it has the new state. That log can win the next view change.
    enterView(node, view, log.slice(0, commit), commit);
  }
  node.send(primaryOf(node.known.replica, view), 'GetState', { view, after: commit });
  return false;
}

/** Begins the change to `view` if that is a later one, and says whether this change is under way. */
function joinViewChange(node: Node, view: number): boolean {
  if (!isBefore(node, view)) return false;
  if (view === node.state.view) return true;
  node.set({ status: 'view-change', view, changing: new Set(), votes: new Map() });
  node.observe('view-change-began', { view });
  node.send(others(node), 'StartViewChange', { view });
  node.after(node.options.timeout, 'suspect');
  return true;
}

function vote(node: Node): void {
  const { view, log, lastNormal, commit } = node.state;
  if (primary(node) === node.self) countVote(node, node.self, { log, lastNormal, commit });
  else node.send(primary(node), 'DoViewChange', { view, log, lastNormal, commit });
}

function countVote(node: Node, voter: NodeId, cast: Vote): void {
  node.draft.votes.set(voter, cast);
  const { view, votes } = node.state;
  if (votes.size <= failuresMax(node) || !votes.has(node.self)) return;
  const ranked = [...votes.values()].sort((a, b) => b.lastNormal - a.lastNormal || b.log.length - a.log.length);
  const { log } = ranked[0]!;
  const commit = Math.max(...ranked.map((each) => each.commit));
  node.observe('view-started', { view });
  node.send(others(node), 'StartView', { view, log, commit });
  enterView(node, view, log, commit);
}

function askToRecover(node: Node): void {
  node.send(others(node), 'Recovery', { view: node.state.view, nonce: node.incarnation });
  node.after('200ms', 'recover');
}

export const replica = role('replica', {
  ...parts,
  properties: [sameOperations, progress],
  start(node, { promised }) {
    if (node.incarnation === 0) return enterView(node, 0, [], 0);
    node.set({ status: 'recovering', view: Math.max(0, ...promised.values()) });
    askToRecover(node);
  },
  timers: {
    heartbeat(node) {
      if (isPrimary(node)) broadcast(node);
    },
    suspect(node) {
      joinViewChange(node, node.state.view + 1);
    },
    recover: (node) => askToRecover(node),
  },
  on: {
    Request({ request }, node) {
      if (!isPrimary(node)) return;
      const { view, log, commit } = node.state;
      const index = log.findLastIndex((entry) => entry.client === node.from);
      const latest = log[index]?.request ?? 0;
      if (request === latest && index < commit) node.send(node.from, 'Reply', { view, request });
      if (request <= latest) return;
      node.draft.log.push({ client: node.from, request });
      broadcast(node);
    },
    Prepare({ view, op, entry, commit }, node) {
      if (!keepsUp(node, view, op - 1)) return;
      if (op > node.state.log.length) node.draft.log.push(entry);
      acknowledge(node);
      executeUpTo(node, commit);
    },
    PrepareOk({ view, op }, node) {
      if (!isNormalIn(node, view)) return;
      const { prepared } = node.draft;
      prepared.set(node.from, Math.max(op, prepared.get(node.from) ?? 0));
      const highest = [...prepared.values()].sort((a, b) => b - a);
      executeUpTo(node, highest[failuresMax(node) - 1] ?? 0);
    },
    Commit({ view, commit }, node) {
      if (keepsUp(node, view, commit)) executeUpTo(node, commit);
    },
    StartViewChange({ view }, node) {
      if (!joinViewChange(node, view) || node.state.changing.has(node.from)) return;
      node.draft.changing.add(node.from);
      if (node.state.changing.size !== failuresMax(node)) return;
      // BUG (E. Michael, D. Ports, N. Sharma and A. Szekeres, "Recovering Shared Objects Without Stable Storage", DISC
      // 2017, section 6): only the memory of a quorum keeps the promise, and its members can forget it one by one.
      if (node.options.bug === 'forgotten-view-change') vote(node);
      else node.save(`promised/${view}`, view);
    },
    saved({ value }, node) {
      if (node.state.status === 'view-change' && node.state.view === value) vote(node);
    },
    DoViewChange({ view, log, lastNormal, commit }, node) {
      if (joinViewChange(node, view)) countVote(node, node.from, { log, lastNormal, commit });
    },
    StartView({ view, log, commit }, node) {
      if (isBefore(node, view)) enterView(node, view, log, commit);
    },
    GetState({ view, after }, node) {
      const { log, commit } = node.state;
      if (isNormalIn(node, view)) node.send(node.from, 'NewState', { view, after, entries: log.slice(after), commit });
    },
    NewState({ view, after, entries, commit }, node) {
      if (after > node.state.commit) return;
      const log = [...node.state.log.slice(0, after), ...entries];
      const isLonger = isNormalIn(node, view) && log.length > node.state.log.length;
      if (isLonger || isBefore(node, view)) enterView(node, view, log, commit);
    },
    Recovery({ view: promised, nonce }, node) {
      joinViewChange(node, promised);
      const { status, view, log, commit } = node.state;
      if (status !== 'normal') return;
      node.send(node.from, 'RecoveryResponse', { view, nonce, log: isPrimary(node) ? log : null, commit });
    },
    RecoveryResponse({ view, nonce, log, commit }, node) {
      if (node.state.status !== 'recovering' || nonce !== node.incarnation) return;
      node.draft.responses.set(node.from, { view, log, commit });
      const { responses } = node.state;
      if (responses.size <= failuresMax(node)) return;
      const latest = Math.max(...[...responses.values()].map((response) => response.view));
      const ofPrimary = responses.get(primaryOf(node.known.replica, latest));
      if (ofPrimary?.view !== latest || ofPrimary.log === null) return;
      node.cancel('recover');
      node.observe('recovered', { view: latest });
      enterView(node, latest, ofPrimary.log, ofPrimary.commit);
    },
  },
});

export const client = role('client', {
  protocol: vr,
  knows: ['replica'],
  state: { view: 0, request: 1 },
  start: (node) => node.after('50ms', 'ask'),
  timers: {
    ask(node) {
      node.send(primaryOf(node.known.replica, node.state.view), 'Request', { request: node.state.request });
      node.every('400ms', 'retry');
    },
    retry: (node) => node.send(node.known.replica, 'Request', { request: node.state.request }),
  },
  on: {
    Reply({ view, request }, node) {
      if (request !== node.state.request) return;
      node.observe('answered', { request });
      node.set({ view, request: request + 1 });
      node.cancel('retry');
      node.after('50ms', 'ask');
    },
  },
});
