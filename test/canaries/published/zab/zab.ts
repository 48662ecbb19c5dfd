/**
 * Zab, the atomic broadcast of ZooKeeper: election, discovery, synchronization and broadcast. As in ZooKeeper, the
 * server with the latest history is elected, and gives up if discovery shows a later one. It sends its whole history to
 * each new follower.
 */
import { role, type NodeId, type NodeOf } from 'orrery';
import { progress, totalOrder, zab, type Transaction } from './protocol.ts';

type Position = { currentEpoch: number; length: number };

const durable = { acceptedEpoch: 0, currentEpoch: 0, history: [] as readonly Transaction[] };
/** The fields that each election resets. */
const looking = {
  phase: 'election' as 'election' | 'connection' | 'discovery' | 'synchronization' | 'broadcast',
  leader: null as NodeId | null,
  candidates: {} as Record<NodeId, Position>,
  acceptedEpochs: {} as Record<NodeId, number>,
  followers: [] as NodeId[],
  acknowledged: {} as Record<NodeId, number>,
  heard: [] as NodeId[],
  lengthAtLastCheck: 0,
};
const parts = {
  protocol: zab,
  knows: ['server'] as const,
  state: { ...durable, ...looking, delivered: 0 },
  disk: durable,
};
type Node = NodeOf<typeof parts>;
type Receiver = Node & { readonly from: NodeId };

const others = (node: Node): NodeId[] => node.known.server.filter((id) => id !== node.self);
const quorum = (node: Node): number => Math.floor(node.known.server.length / 2) + 1;
const isLeader = (node: Node): boolean => node.state.leader === node.self;
const positionOf = ({ state }: Node): Position => ({ currentEpoch: state.currentEpoch, length: state.history.length });
const compare = (a: Position, b: Position): number => a.currentEpoch - b.currentEpoch || a.length - b.length;
const including = (ids: readonly NodeId[], id: NodeId): NodeId[] => [...new Set([...ids, id])];

/** Whether the message comes from the leader of `epoch`, and this server follows it in `phase`. */
function follows({ state, from }: Receiver, epoch: number, phase: typeof looking.phase): boolean {
  return state.leader === from && state.acceptedEpoch === epoch && state.phase === phase;
}

function persist(node: Node): ReturnType<Node['save']> {
  const { acceptedEpoch, currentEpoch, history } = node.state;
  return node.save({ acceptedEpoch, currentEpoch, history });
}

function look(node: Node): void {
  node.set(looking);
  node.cancel('check');
  node.send(others(node), 'Looking', positionOf(node));
  node.every(node.options.tick, 'tick');
}

/** Ends a round of the election. Of equal histories, that of the highest id wins. */
function elect(node: Node): void {
  const rivals = Object.entries(node.state.candidates);
  const isBest = rivals.every(([id, position]) => {
    const lead = compare(positionOf(node), position);
    return lead === 0 ? node.self > id : lead > 0;
  });
  if (!isBest || rivals.length + 1 < quorum(node)) return look(node);
  node.set({ phase: 'connection', leader: node.self });
  node.send(others(node), 'Leading', {});
  node.after(node.options.timeout, 'check');
}

function deliverUpTo(node: Node, length: number): void {
  for (const { client, request } of node.state.history.slice(node.state.delivered, length)) {
    node.observe('delivered', { index: node.state.delivered, client, request });
    node.set({ delivered: node.state.delivered + 1 });
    if (isLeader(node)) node.send(client, 'Written', { request });
  }
}

function countAcknowledgement(node: Receiver, epoch: number, length: number): void {
  if (!isLeader(node) || node.state.phase === 'connection' || epoch !== node.state.acceptedEpoch) return;
  node.set({ acknowledged: { ...node.state.acknowledged, [node.from]: length } });
  const committed = Object.values(node.state.acknowledged).sort((a, b) => b - a)[quorum(node) - 1];
  if (committed === undefined) return;
  if (node.state.phase === 'synchronization') {
    node.set({ phase: 'broadcast' });
    node.observe('established', { epoch });
  }
  if (committed <= node.state.delivered) return;
  node.send(node.state.followers, 'Commit', { epoch, length: committed });
  deliverUpTo(node, committed);
}

export const server = role('server', {
  ...parts,
  properties: [totalOrder, progress],
  labels: { leader: (state, { self }) => state.leader === self && state.phase === 'broadcast' },
  start(node, disk) {
    node.set(disk);
    look(node);
  },
  timers: {
    tick(node) {
      if (node.state.phase === 'election') elect(node);
      else if (isLeader(node)) node.send(node.state.followers, 'Ping', { epoch: node.state.acceptedEpoch });
      else node.cancel('tick');
    },
    // A follower gets here when its leader is silent. A leader needs a quorum that answers and acknowledges in time.
    check(node) {
      const { phase, heard, delivered, lengthAtLastCheck, history } = node.state;
      if (!isLeader(node) || phase !== 'broadcast') return look(node);
      if (heard.length + 1 < quorum(node) || delivered < lengthAtLastCheck) return look(node);
      node.set({ heard: [], lengthAtLastCheck: history.length });
      node.after(node.options.timeout, 'check');
    },
  },
  on: {
    Looking({ currentEpoch, length }, node) {
      if (isLeader(node)) node.send(node.from, 'Leading', {});
      if (node.state.phase !== 'election') return;
      node.set({ candidates: { ...node.state.candidates, [node.from]: { currentEpoch, length } } });
    },
    Leading(_message, node) {
      if (node.state.phase !== 'election') return;
      node.set({ phase: 'connection', leader: node.from });
      node.send(node.from, 'FollowerInfo', { acceptedEpoch: node.state.acceptedEpoch });
      node.after(node.options.timeout, 'check');
    },
    FollowerInfo({ acceptedEpoch }, node) {
      if (!isLeader(node)) return;
      if (node.state.phase !== 'connection') {
        persist(node).thenSend(node.from, 'NewEpoch', { epoch: node.state.acceptedEpoch });
        return;
      }
      const acceptedEpochs = { ...node.state.acceptedEpochs, [node.from]: acceptedEpoch };
      node.set({ acceptedEpochs });
      const connected = others(node).filter((id) => id in acceptedEpochs);
      if (connected.length + 1 < quorum(node)) return;
      const epoch = Math.max(node.state.acceptedEpoch, ...Object.values(acceptedEpochs)) + 1;
      node.set({ phase: 'discovery', acceptedEpoch: epoch });
      persist(node).thenSend(connected, 'NewEpoch', { epoch });
    },
    NewEpoch({ epoch }, node) {
      const { leader, phase, acceptedEpoch } = node.state;
      if (leader !== node.from || phase !== 'connection' || epoch < acceptedEpoch) return;
      node.set({ phase: 'discovery', acceptedEpoch: epoch });
      persist(node).thenSend(leader, 'AckEpoch', { epoch, isFirst: epoch > acceptedEpoch, ...positionOf(node) });
    },
    AckEpoch({ epoch, isFirst, currentEpoch, length }, node) {
      const { phase, acceptedEpoch, history } = node.state;
      if (!isLeader(node) || phase === 'connection' || epoch !== acceptedEpoch) return;
      // A server that had accepted this epoch before may have promised it to another leader.
      if (phase === 'discovery' && !isFirst) return;
      const followers = including(node.state.followers, node.from);
      node.set({ followers });
      if (phase !== 'discovery') return node.send(node.from, 'NewLeader', { epoch, history });
      if (compare({ currentEpoch, length }, positionOf(node)) > 0) return look(node);
      if (followers.length + 1 < quorum(node)) return;
      node.set({ phase: 'synchronization', currentEpoch: epoch });
      node.send(followers, 'NewLeader', { epoch, history });
      persist(node).thenSend(node.self, 'AckNewLeader', { epoch, length: history.length });
    },
    NewLeader({ epoch, history }, node) {
      if (!follows(node, epoch, 'discovery')) return;
      node.set({ phase: 'broadcast', currentEpoch: epoch, history });
      node.observe('following', { epoch });
      node.after(node.options.timeout, 'check');
      // BUG (ZOOKEEPER-4643): a crash between the two saves leaves an old history that counts as the latest.
      if (node.options.bug === 'epoch-before-history') node.save('currentEpoch', epoch);
      const saving = persist(node);
      const acknowledgement = { epoch, length: history.length };
      // BUG (ZOOKEEPER-4646): the leader commits a history that a crash can still take from this follower.
      if (node.options.bug === 'ack-before-history') node.send(node.from, 'AckNewLeader', acknowledgement);
      else saving.thenSend(node.from, 'AckNewLeader', acknowledgement);
    },
    AckNewLeader: ({ epoch, length }, node) => countAcknowledgement(node, epoch, length),
    Write({ request }, node) {
      const { phase, currentEpoch: epoch, history, delivered, followers } = node.state;
      if (!isLeader(node) || phase !== 'broadcast') return;
      const index = history.findLastIndex(({ client }) => client === node.from);
      const latest = history[index]?.request ?? 0;
      if (request === latest && index < delivered) node.send(node.from, 'Written', { request });
      if (request <= latest) return;
      const transaction = { client: node.from, request };
      node.set({ history: [...history, transaction] });
      node.send(followers, 'Propose', { epoch, index: history.length, transaction });
      persist(node).thenSend(node.self, 'Ack', { epoch, length: history.length + 1 });
    },
    Propose({ epoch, index, transaction }, node) {
      if (!follows(node, epoch, 'broadcast')) return;
      if (index !== node.state.history.length) return look(node);
      node.set({ history: [...node.state.history, transaction] });
      persist(node).thenSend(node.from, 'Ack', { epoch, length: index + 1 });
    },
    Ack: ({ epoch, length }, node) => countAcknowledgement(node, epoch, length),
    Commit({ epoch, length }, node) {
      if (follows(node, epoch, 'broadcast')) deliverUpTo(node, length);
    },
    Ping({ epoch }, node) {
      if (!follows(node, epoch, 'broadcast')) return;
      node.send(node.from, 'Pong', {});
      node.after(node.options.timeout, 'check');
    },
    Pong: (_message, node) => node.set({ heard: including(node.state.heard, node.from) }),
    saveFailed(_failure, node) {
      if (node.state.phase !== 'election') look(node);
    },
  },
});

export const client = role('client', {
  protocol: zab,
  knows: ['server'],
  concludes: true,
  state: { request: 1, leader: null as NodeId | null },
  start: (node) => node.after('100ms', 'write'),
  timers: {
    write(node) {
      node.send(node.state.leader ?? node.known.server, 'Write', { request: node.state.request });
      node.set({ leader: null });
      node.after('500ms', 'write');
    },
  },
  on: {
    Written({ request }, node) {
      if (request !== node.state.request) return;
      node.observe('written', { left: node.options.writes - request });
      node.set({ request: request + 1, leader: node.from });
      if (request === node.options.writes) node.finish();
      else node.after('100ms', 'write');
    },
  },
});
