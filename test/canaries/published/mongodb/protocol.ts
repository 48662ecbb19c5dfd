/** The messages, options and properties of a MongoDB replica set. */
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

/** Names an entry of the oplog. Timestamps are logical here: they count the entries from 1. */
const OpTime = Schema.Struct({ term: Count, timestamp: Count });
export type OpTime = typeof OpTime.Type;

/** The no-op with which a term begins has no client. */
const Entry = Schema.Struct({ term: Count, write: Schema.String, client: Schema.NullOr(NodeId) });
export type Entry = typeof Entry.Type;

export const mongodb = protocol('mongodb', {
  transport: 'datagram',
  messages: {
    Heartbeat: { term: Count, last: OpTime, isPrimary: Schema.Boolean },
    RequestVote: { term: Count, last: OpTime },
    Vote: { term: Count },
    PullEntries: { after: OpTime },
    Entries: { term: Count, after: OpTime, entries: Schema.Array(Entry) },
    UpdatePosition: { term: Schema.optionalKey(Count), last: OpTime },
    Write: { write: Schema.String },
    Acknowledged: { write: Schema.String },
  },
  observations: {
    elected: { term: Count },
    committed: { timestamp: Count, write: Schema.String },
    finished: {},
  },
  options: {
    bug: withDefault(Schema.Literals(['none', 'position-without-term', 'stale-sync-source']), 'none'),
    heartbeat: withDefault(Duration, '200ms'),
    electionTimeout: withDefault(Duration, '600ms'),
  },
});

export const durability = always('no committed entry is replaced', {
  protocol: mongodb,
  memory: { first: new Map<number, { write: string; fact: Fact }>() },
  on: {
    committed({ timestamp, write }, { memory, fact }) {
      const latest = { write, fact: fact(`committed "${write}" at timestamp ${timestamp}`) };
      const first = memory.first.get(timestamp) ?? latest;
      memory.first.set(timestamp, first);
      return first.write === write || violated(`"${first.write}" was replaced`, first.fact, latest.fact);
    },
  },
});

export const progress = eventually('a write is acknowledged after 9 s', {
  protocol: mongodb,
  on: { finished: () => true },
});
