/** The messages, options and properties of Zab. */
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

const Transaction = Schema.Struct({ client: NodeId, request: Count });
export type Transaction = typeof Transaction.Type;

export const zab = protocol('zab', {
  messages: {
    Write: { request: Count },
    Written: { request: Count },
    Looking: { currentEpoch: Count, length: Count },
    Leading: {},
    FollowerInfo: { acceptedEpoch: Count },
    NewEpoch: { epoch: Count },
    AckEpoch: { epoch: Count, isFirst: Schema.Boolean, currentEpoch: Count, length: Count },
    NewLeader: { epoch: Count, history: Schema.Array(Transaction) },
    AckNewLeader: { epoch: Count, length: Count },
    Propose: { epoch: Count, index: Count, transaction: Transaction },
    Ack: { epoch: Count, length: Count },
    Commit: { epoch: Count, length: Count },
    Ping: { epoch: Count },
    Pong: {},
  },
  observations: {
    delivered: { index: Count, client: NodeId, request: Count },
    following: { epoch: Count },
    established: { epoch: Count },
    written: { left: Count },
  },
  options: {
    bug: withDefault(Schema.Literals(['none', 'epoch-before-history', 'ack-before-history']), 'none'),
    tick: withDefault(Duration, '200ms'),
    timeout: withDefault(Duration, '600ms'),
    writes: withDefault(Count, 30),
  },
});

export const totalOrder = always('servers deliver the same transactions', {
  protocol: zab,
  memory: { first: [] as { name: string; fact: Fact }[] },
  on: {
    delivered({ index, client, request }, { memory, fact }) {
      const name = `write ${request} of ${client}`;
      const latest = fact(`delivered ${name} at index ${index}`);
      const first = memory.first[index] ?? { name, fact: latest };
      memory.first[index] = first;
      return first.name === name || violated(`index ${index} has two different transactions`, first.fact, latest);
    },
  },
});

export const progress = eventually('a client completes its writes', {
  protocol: zab,
  on: { written: ({ left }) => left === 0 },
});
