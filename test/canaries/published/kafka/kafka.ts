/**
 * The replication of one Kafka partition. Followers fetch from the leader, and a record is committed once all in-sync
 * replicas have flushed it. After a change of leader, a follower first cuts its log by the epochs of its records.
 */
import { records, role, type NodeId, type NodeOf } from 'orrery';
import { kafka, progress, sameLogs, unassigned, type Entry } from './protocol.ts';

const parts = {
  protocol: kafka,
  knows: ['broker', 'controller'] as const,
  state: {
    partition: unassigned,
    log: [] as Entry[],
    unsaved: 0,
    highWatermark: 0,
    isTruncating: false,
    followers: new Map<NodeId, { offset: number; keptUpAtUs: number }>(),
    joining: new Set<NodeId>(),
  },
  disk: { log: records<Entry>() },
};
type Node = NodeOf<typeof parts>;

const isLeader = (node: Node): boolean => node.state.partition.leader === node.self;
const lastEpoch = (node: Node): number => node.state.log.at(-1)?.epoch ?? 0;
/** The offset after the last record of this epoch or an earlier one. */
const endOf = (node: Node, epoch: number): number => node.state.log.findLastIndex((entry) => entry.epoch <= epoch) + 1;
/** The in-sync replicas, and those that the controller may have added by now. */
const maximalIsr = ({ state }: Node): NodeId[] => [...state.partition.isr, ...state.joining];

function append(node: Node, entry: Entry): void {
  node.save(`log/${node.state.log.length}`, entry);
  node.draft.log.push(entry);
  node.draft.unsaved += 1;
}

function truncate(node: Node, end: number): void {
  const { draft } = node;
  while (draft.log.length > end) {
    draft.log.pop();
    node.remove(`log/${draft.log.length}`);
    draft.unsaved += 1;
  }
}

function commitUpTo(node: Node, end: number): void {
  for (const { producer, sequence } of node.state.log.slice(node.state.highWatermark, end)) {
    node.observe('committed', { offset: node.state.highWatermark, producer, sequence });
    node.draft.highWatermark += 1;
    if (isLeader(node)) node.send(producer, 'Produced', { sequence });
  }
}

/** Raises the leader's high watermark, or sends a follower's next request. Both need a flushed log. */
function replicate(node: Node): void {
  const { partition, log, unsaved, isTruncating, followers } = node.state;
  const { leader, epoch } = partition;
  if (leader === null || unsaved > 0) return;
  if (leader === node.self) {
    const offsets = maximalIsr(node).map((id) => (id === leader ? log.length : followers.get(id)!.offset));
    return commitUpTo(node, Math.min(...offsets));
  }
  if (isTruncating) node.send(leader, 'OffsetForEpoch', { epoch, asked: lastEpoch(node) });
  else node.send(leader, 'Fetch', { epoch, offset: log.length });
  node.after('150ms', 'fetch');
}

/** Asks the controller to add the followers that have caught up, and to remove those that lag. */
function alterIsr(node: Node): void {
  const { partition, followers, joining } = node.state;
  const sinceUs = node.mono() - node.options.lagTimeMax;
  const isr = maximalIsr(node).filter((id) => id === node.self || followers.get(id)!.keptUpAtUs >= sinceUs);
  if (joining.size === 0 && isr.length === partition.isr.length) return;
  node.send(node.known.controller, 'AlterIsr', { version: partition.version, isr });
}

function heartbeat(node: Node): void {
  const { version } = node.state.partition;
  node.send(node.known.controller, 'Heartbeat', { incarnation: node.incarnation, version });
  if (isLeader(node)) alterIsr(node);
  node.after('200ms', 'heartbeat');
}

export const broker = role('broker', {
  ...parts,
  properties: [sameLogs, progress],
  start(node, { log }) {
    node.set({ log: [...log.values()] });
    heartbeat(node);
  },
  timers: { heartbeat: (node) => heartbeat(node), fetch: (node) => replicate(node) },
  on: {
    LeaderAndIsr({ incarnation, partition }, node) {
      const before = node.state.partition;
      if (incarnation !== node.incarnation || partition.version <= before.version) return;
      node.set({ partition, joining: new Set() });
      if (partition.epoch > before.epoch) {
        const ids = isLeader(node) ? node.known.broker.filter((id) => id !== node.self) : [];
        const followers = new Map(ids.map((id) => [id, { offset: 0, keptUpAtUs: node.mono() }]));
        node.set({ followers, isTruncating: !isLeader(node) });
      }
      replicate(node);
    },
    Produce({ sequence }, node) {
      if (!isLeader(node)) return;
      const { partition, log, highWatermark } = node.state;
      const offset = log.findLastIndex((entry) => entry.producer === node.from);
      const latest = log[offset]?.sequence ?? 0;
      if (sequence > latest) append(node, { epoch: partition.epoch, producer: node.from, sequence });
      else if (offset < highWatermark) node.send(node.from, 'Produced', { sequence });
    },
    OffsetForEpoch({ epoch, asked }, node) {
      if (epoch !== node.state.partition.epoch) return;
      const end = endOf(node, asked);
      node.send(node.from, 'EpochEnd', { epoch, asked, found: node.state.log[end - 1]?.epoch ?? 0, end });
    },
    EpochEnd({ epoch, asked, found, end }, node) {
      if (epoch !== node.state.partition.epoch || !node.state.isTruncating || asked !== lastEpoch(node)) return;
      if (node.options.bug === 'fast-failover') {
        // BUG (KAFKA-6361, fixed by KIP-279): if the leader has no record of the epoch that was asked for, `end`
        // belongs to an earlier epoch, and the logs can differ below it.
        truncate(node, end);
        node.set({ isTruncating: false });
      } else {
        truncate(node, Math.min(end, endOf(node, found)));
        node.set({ isTruncating: lastEpoch(node) !== found });
      }
      replicate(node);
    },
    Fetch({ epoch, offset }, node) {
      const { partition, log } = node.state;
      if (epoch !== partition.epoch) return;
      const follower = node.draft.followers.get(node.from)!;
      if (offset > follower.offset || offset === log.length) follower.keptUpAtUs = node.mono();
      follower.offset = offset;
      const hasCaughtUp = offset >= Math.max(node.state.highWatermark, endOf(node, epoch - 1));
      if (hasCaughtUp && !partition.isr.includes(node.from)) node.draft.joining.add(node.from);
      replicate(node);
      const { highWatermark } = node.state;
      node.send(node.from, 'Fetched', { epoch, offset, entries: log.slice(offset), highWatermark });
    },
    Fetched({ epoch, offset, entries, highWatermark }, node) {
      const { partition, isTruncating, log } = node.state;
      if (epoch !== partition.epoch || isTruncating || offset !== log.length) return;
      for (const entry of entries) append(node, entry);
      commitUpTo(node, highWatermark);
    },
    saved(_record, node) {
      node.draft.unsaved -= 1;
      replicate(node);
    },
  },
});

export const producer = role('producer', {
  protocol: kafka,
  knows: ['broker'],
  concludes: true,
  state: { sequence: 1, leader: null as NodeId | null },
  start: (node) => node.after('100ms', 'produce'),
  timers: {
    produce(node) {
      node.send(node.state.leader ?? node.known.broker, 'Produce', { sequence: node.state.sequence });
      node.set({ leader: null });
      node.after('400ms', 'produce');
    },
  },
  on: {
    Produced({ sequence }, node) {
      if (sequence !== node.state.sequence) return;
      node.observe('produced', { left: node.options.records - sequence });
      node.set({ sequence: sequence + 1, leader: node.from });
      if (sequence === node.options.records) node.finish();
      else node.after('100ms', 'produce');
    },
  },
});
