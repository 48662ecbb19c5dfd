/**
 * A key-value store by chain replication (R. van Renesse, F. Schneider, OSDI 2004).
 *
 * A master removes silent replicas and puts returning ones at the tail. Each such change opens an epoch, in which the
 * head's data first repair the rest of the chain. Reads pass through the whole chain as writes do, so a replica that
 * was wrongly taken for dead cannot answer.
 */
import { Count, Duration, eventually, NodeId, protocol, records, role, Schema, withDefault, type NodeOf } from 'orrery';

const Chain = Schema.Array(NodeId);
const Data = Schema.ReadonlyMap(Schema.String, Schema.String);
const Text = Schema.NullOr(Schema.String);

/** A request without a value is a read. */
const Request = Schema.Struct({ gateway: NodeId, call: Schema.String, key: Schema.String, value: Text });

export const chainReplication = protocol('chain-replication', {
  messages: {
    // `epoch` is the one in which the replica serves, or null.
    Heartbeat: { epoch: Schema.NullOr(Count) },
    Configure: { epoch: Count, chain: Chain },
    Repair: { epoch: Count, chain: Chain, data: Data },
    Head: { head: NodeId },
    Submit: { request: Request },
    Forward: { epoch: Count, sequence: Count, request: Request },
    Reply: { call: Schema.String, result: Text },
  },
  observations: { configured: { epoch: Count, chain: Chain }, served: {} },
  options: {
    bug: withDefault(Schema.Literals(['none', 'partial-write-kept']), 'none'),
    heartbeat: withDefault(Duration, '200ms'),
    deadAfter: withDefault(Duration, '600ms'),
    repairTimeout: withDefault(Duration, '1s'),
  },
});

const progress = eventually('150 calls are answered', {
  protocol: chainReplication,
  memory: { calls: 0 },
  on: {
    served(_fields, { memory }) {
      memory.calls += 1;
      return memory.calls >= 150;
    },
  },
});

const replicaParts = {
  protocol: chainReplication,
  knows: ['master'] as const,
  state: {
    epoch: 0,
    data: new Map<string, string>(),
    revision: 0,
    chain: [] as readonly NodeId[],
    sequence: 0,
    /** After a restart, a failed save or a missed request, a replica waits for the next epoch. */
    isServing: false as boolean,
  },
  // Each revision is a new record, so a torn write leaves the one before it.
  disk: { revisions: records<{ revision: number; epoch: number; data: typeof Data.Type }>() },
};
type Replica = NodeOf<typeof replicaParts>;

function successorOf({ state, self }: Replica): NodeId | undefined {
  return state.chain[state.chain.indexOf(self) + 1];
}

function persist(node: Replica): ReturnType<Replica['save']> {
  node.draft.revision += 1;
  const { revision, epoch, data } = node.state;
  return node.save(`revisions/${revision}`, { revision, epoch, data });
}

function enterEpoch(node: Replica, epoch: number, chain: readonly NodeId[], data: typeof Data.Type): void {
  if (epoch <= node.state.epoch) return;
  // The bug copies the head's data, but does not undo a write that the rest of the chain never got
  // (github.com/basho/machi/issues/60).
  const kept = node.options.bug === 'partial-write-kept' ? node.state.data : [];
  node.set({ epoch, chain, data: new Map([...kept, ...data]), sequence: 0, isServing: true });
  const saving = persist(node);
  const successor = successorOf(node);
  if (successor !== undefined) saving.thenSend(successor, 'Repair', { epoch, chain, data });
}

function execute(node: Replica, request: typeof Request.Type): void {
  const { call, key, value } = request;
  node.draft.sequence += 1;
  if (value !== null) node.draft.data.set(key, value);
  const saving = value === null ? node.save([]) : persist(node);
  const { epoch, sequence, data } = node.state;
  const successor = successorOf(node);
  const result = value === null ? (data.get(key) ?? null) : null;
  if (successor === undefined) saving.thenSend(request.gateway, 'Reply', { call, result });
  else saving.thenSend(successor, 'Forward', { epoch, sequence, request });
}

export const replica = role('replica', {
  ...replicaParts,
  start(node, { revisions }) {
    const latest = [...revisions.values()].at(-1);
    if (latest !== undefined) node.set({ ...latest, data: new Map(latest.data) });
    node.every(node.options.heartbeat, 'heartbeat');
  },
  timers: {
    heartbeat(node) {
      const { epoch, isServing } = node.state;
      node.save([]).thenSend(node.known.master, 'Heartbeat', { epoch: isServing ? epoch : null });
    },
  },
  on: {
    Configure: ({ epoch, chain }, node) => enterEpoch(node, epoch, chain, node.state.data),
    Repair: ({ epoch, chain, data }, node) => enterEpoch(node, epoch, chain, data),
    Submit({ request }, node) {
      if (node.state.isServing && node.state.chain[0] === node.self) execute(node, request);
    },
    Forward({ epoch, sequence, request }, node) {
      if (!node.state.isServing || epoch !== node.state.epoch) return;
      if (sequence === node.state.sequence + 1) execute(node, request);
      else node.set({ isServing: false });
    },
    saved({ value }, node) {
      if (value !== null) node.remove(`revisions/${value.revision - 1}`);
    },
    saveFailed: (_failure, node) => node.set({ isServing: false }),
  },
});

const masterParts = {
  protocol: chainReplication,
  knows: ['replica', 'gateway'] as const,
  state: {
    epoch: 0,
    chain: [] as readonly NodeId[],
    /** The members that have every acknowledged write. Only these may be the head. */
    repaired: [] as readonly NodeId[],
    openedAtUs: 0,
    heard: {} as Record<NodeId, { atUs: number; epoch: number | null }>,
  },
  disk: { epochs: records<{ epoch: number; chain: readonly NodeId[]; repaired: readonly NodeId[] }>() },
};
type Master = NodeOf<typeof masterParts>;

/** Opens an epoch of the living replicas, unless none of them can be the head. */
function openEpoch(node: Master, living: readonly NodeId[]): void {
  const repaired = node.state.chain.filter((id) => living.includes(id) && node.state.repaired.includes(id));
  const [head] = repaired;
  if (head === undefined) return;
  const epoch = node.state.epoch + 1;
  const chain = [...new Set([...repaired, ...living])];
  node.set({ epoch, chain, repaired, openedAtUs: node.mono() });
  const saving = node.save(`epochs/${epoch}`, { epoch, chain, repaired });
  saving.thenSend(head, 'Configure', { epoch, chain });
  saving.thenObserve('configured', { epoch, chain });
}

export const master = role('master', {
  ...masterParts,
  start(node, { epochs }) {
    const replicas = node.known.replica;
    node.set([...epochs.values()].at(-1) ?? { chain: replicas, repaired: replicas });
    openEpoch(node, replicas);
    node.every(node.options.heartbeat, 'inspect');
  },
  timers: {
    inspect(node) {
      const { epoch, chain, heard, openedAtUs } = node.state;
      const { deadAfter, repairTimeout } = node.options;
      const living = node.known.replica.filter((id) => node.mono() - (heard[id]?.atUs ?? 0) < deadAfter);
      const hasChanged = living.length !== chain.length || living.some((id) => !chain.includes(id));
      const isStuck = node.mono() - openedAtUs > repairTimeout && chain.some((id) => heard[id]?.epoch !== epoch);
      if (hasChanged || isStuck) openEpoch(node, living);
      node.send(node.known.gateway, 'Head', { head: node.state.chain[0]! });
    },
  },
  on: {
    Heartbeat({ epoch }, node) {
      node.draft.heard[node.from] = { atUs: node.mono(), epoch };
      if (epoch === node.state.epoch) node.set({ repaired: [...new Set([...node.state.repaired, node.from])] });
    },
  },
});

const gatewayParts = {
  protocol: chainReplication,
  knows: ['replica'] as const,
  state: { head: null as NodeId | null },
  operations: {
    put: { input: { key: Schema.String, value: Schema.String }, result: Schema.Null },
    get: { input: { key: Schema.String }, result: Text, changes: false },
  },
};

function submit(node: NodeOf<typeof gatewayParts>, call: string, key: string, value: string | null): void {
  const request = { gateway: node.self, call, key, value };
  node.send(node.state.head ?? node.known.replica[0]!, 'Submit', { request });
}

/** Submits each call once. A call whose request is lost stays open. */
export const gateway = role('gateway', {
  ...gatewayParts,
  properties: [progress],
  serve: {
    put: ({ key, value }, node) => submit(node, node.call, key, value),
    get: ({ key }, node) => submit(node, node.call, key, null),
  },
  on: {
    Head: ({ head }, node) => node.set({ head }),
    Reply({ call, result }, node) {
      node.answer(call, result);
      node.observe('served', {});
    },
  },
});
