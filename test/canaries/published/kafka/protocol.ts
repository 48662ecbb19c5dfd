/** The messages, options and properties of Kafka's replication. */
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

const Entry = Schema.Struct({ epoch: Count, producer: NodeId, sequence: Count });
export type Entry = typeof Entry.Type;

/** `epoch` counts the leaders, and `version` all changes. `isr` holds the in-sync replicas. */
const Partition = Schema.Struct({
  version: Count,
  epoch: Count,
  leader: Schema.NullOr(NodeId),
  isr: Schema.Array(NodeId),
});
export type Partition = typeof Partition.Type;
export const unassigned: Partition = { version: 0, epoch: 0, leader: null, isr: [] };

export const kafka = protocol('kafka', {
  messages: {
    Produce: { sequence: Count },
    Produced: { sequence: Count },
    Heartbeat: { incarnation: Count, version: Count },
    LeaderAndIsr: { incarnation: Count, partition: Partition },
    AlterIsr: { version: Count, isr: Schema.Array(NodeId) },
    OffsetForEpoch: { epoch: Count, asked: Count },
    EpochEnd: { epoch: Count, asked: Count, found: Count, end: Count },
    Fetch: { epoch: Count, offset: Count },
    Fetched: { epoch: Count, offset: Count, entries: Schema.Array(Entry), highWatermark: Count },
  },
  observations: {
    committed: { offset: Count, producer: NodeId, sequence: Count },
    elected: { epoch: Count, leader: Schema.NullOr(NodeId) },
    produced: { left: Count },
  },
  options: {
    bug: withDefault(Schema.Literals(['none', 'fast-failover']), 'none'),
    sessionTimeout: withDefault(Duration, '600ms'),
    lagTimeMax: withDefault(Duration, '1s'),
    rebalanceEvery: withDefault(Duration, '1s'),
    records: withDefault(Count, 25),
  },
});

export const sameLogs = always('logs agree below the high watermark', {
  protocol: kafka,
  memory: { first: new Map<number, { name: string; fact: Fact }>() },
  on: {
    committed({ offset, producer, sequence }, { memory, fact }) {
      const name = `record ${sequence} of ${producer}`;
      const latest = fact(`committed ${name} at offset ${offset}`);
      const first = memory.first.get(offset) ?? { name, fact: latest };
      memory.first.set(offset, first);
      return first.name === name || violated(`offset ${offset} has two different records`, first.fact, latest);
    },
  },
});

export const progress = eventually('all records of a producer are acknowledged', {
  protocol: kafka,
  on: { produced: ({ left }) => left === 0 },
});
