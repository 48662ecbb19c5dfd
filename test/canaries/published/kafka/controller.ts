/** Kafka's controller. It stands for a replicated service and does not fail. It elects in-sync replicas only. */
import { role, type NodeId, type NodeOf } from 'orrery';
import { kafka, unassigned } from './protocol.ts';

const parts = {
  protocol: kafka,
  knows: ['broker'] as const,
  state: { partition: unassigned, incarnations: new Map<NodeId, number>(), live: new Set<NodeId>() },
};
type Node = NodeOf<typeof parts>;

function inform(node: Node, broker: NodeId): void {
  const { partition, incarnations } = node.state;
  node.send(broker, 'LeaderAndIsr', { incarnation: incarnations.get(broker) ?? 0, partition });
}

function publish(node: Node, leader: NodeId | null, isr: readonly NodeId[]): void {
  const before = node.state.partition;
  const epoch = leader === before.leader ? before.epoch : before.epoch + 1;
  node.set({ partition: { version: before.version + 1, epoch, leader, isr } });
  if (epoch > before.epoch) node.observe('elected', { epoch, leader });
  for (const broker of node.state.live) inform(node, broker);
}

function firstEligible({ known, state }: Node): NodeId | null {
  return known.broker.find((id) => state.live.has(id) && state.partition.isr.includes(id)) ?? null;
}

/** The last in-sync replica stays in the set, because only it is sure to have every committed record. */
function endSession(node: Node, broker: NodeId): void {
  node.draft.live.delete(broker);
  const { leader, isr } = node.state.partition;
  if (!isr.includes(broker)) return;
  const remaining = isr.length === 1 ? isr : isr.filter((id) => id !== broker);
  publish(node, leader === broker ? firstEligible(node) : leader, remaining);
}

export const controller = role('controller', {
  ...parts,
  start(node) {
    const brokers = node.known.broker;
    node.set({ live: new Set(brokers) });
    for (const broker of brokers) node.after(node.options.sessionTimeout, `expire/${broker}`, broker);
    publish(node, brokers[0]!, brokers);
    node.every(node.options.rebalanceEvery, 'rebalance');
  },
  timers: {
    expire: (node, broker: NodeId) => endSession(node, broker),
    // The first broker is the preferred leader, and gets the partition back once it is in sync.
    rebalance(node) {
      const { leader, isr } = node.state.partition;
      const preferred = node.known.broker[0]!;
      if (leader !== preferred && firstEligible(node) === preferred) publish(node, preferred, isr);
    },
  },
  on: {
    Heartbeat({ incarnation, version }, node) {
      const registered = node.state.incarnations.get(node.from) ?? 0;
      if (incarnation < registered) return;
      if (incarnation > registered) endSession(node, node.from);
      node.draft.incarnations.set(node.from, incarnation);
      node.draft.live.add(node.from);
      node.after(node.options.sessionTimeout, `expire/${node.from}`, node.from);
      const { partition } = node.state;
      if (partition.leader === null && partition.isr.includes(node.from)) publish(node, node.from, partition.isr);
      else if (version < partition.version) inform(node, node.from);
    },
    AlterIsr({ version, isr }, node) {
      const { partition, live } = node.state;
      if (version !== partition.version) return;
      const living = isr.filter((id) => live.has(id));
      publish(node, partition.leader, living);
    },
  },
});
