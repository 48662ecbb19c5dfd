/** The messages, options and properties of Viewstamped Replication. */
import {
  always,
  Count,
  Duration,
  eventually,
  NodeId,
  protocol,
  Schema,
  violated,
  withDefault,
  type Fact,
} from 'orrery';

const Entry = Schema.Struct({ client: NodeId, request: Count });
export type Entry = typeof Entry.Type;
const Log = Schema.Array(Entry);

export const vr = protocol('vr', {
  transport: 'datagram',
  messages: {
    Request: { request: Count },
    Reply: { view: Count, request: Count },
    Prepare: { view: Count, op: Count, entry: Entry, commit: Count },
    PrepareOk: { view: Count, op: Count },
    Commit: { view: Count, commit: Count },
    StartViewChange: { view: Count },
    DoViewChange: { view: Count, log: Log, lastNormal: Count, commit: Count },
    StartView: { view: Count, log: Log, commit: Count },
    GetState: { view: Count, after: Count },
    NewState: { view: Count, after: Count, entries: Log, commit: Count },
    Recovery: { view: Count, nonce: Count },
    RecoveryResponse: { view: Count, nonce: Count, log: Schema.NullOr(Log), commit: Count },
  },
  observations: {
    executed: { op: Count, client: NodeId, request: Count },
    answered: { request: Count },
    'view-change-began': { view: Count },
    'view-started': { view: Count },
    recovered: { view: Count },
  },
  options: {
    bug: withDefault(Schema.Literals(['none', 'forgotten-view-change', 'truncating-state-transfer']), 'none'),
    heartbeatEvery: withDefault(Duration, '100ms'),
    timeout: withDefault(Duration, '500ms'),
  },
});

export const sameOperations = always('replicas execute the same operations', {
  protocol: vr,
  memory: { first: new Map<number, { name: string; fact: Fact }>() },
  on: {
    executed({ op, client, request }, { memory, fact }) {
      const name = `request ${request} of ${client}`;
      const latest = fact(`executed ${name} as operation ${op}`);
      const first = memory.first.get(op) ?? { name, fact: latest };
      memory.first.set(op, first);
      return first.name === name || violated(`operation ${op} is two different requests`, first.fact, latest);
    },
  },
});

/** A replica counts as failed until it has recovered, and three replicas promise progress with one failure only. */
export const progress = eventually('a request is answered after 8 s, unless two replicas lost their memory at once', {
  protocol: vr,
  memory: { failed: new Set<string | null>() },
  on: {
    answered: (_answer, { at }) => at > 8_000_000,
    'world-killed': (_death, { memory, node }) => memory.failed.add(node).size > 1,
    recovered(_recovery, { memory, node }) {
      memory.failed.delete(node);
      return false;
    },
  },
});
