/** The messages, options and properties of Raft. */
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

const Members = Schema.Array(NodeId);

/** An entry holds the command of a client, or a configuration. */
const Entry = Schema.Struct({
  term: Count,
  command: Schema.String,
  client: Schema.optionalKey(NodeId),
  members: Schema.optionalKey(Members),
});
export type Entry = typeof Entry.Type;

export const raft = protocol('raft', {
  transport: 'datagram',
  messages: {
    RequestVote: { term: Count, lastIndex: Count, lastTerm: Count },
    Vote: { term: Count, granted: Schema.Boolean },
    AppendEntries: {
      term: Count,
      previousIndex: Count,
      previousTerm: Count,
      entries: Schema.Array(Entry),
      commitIndex: Count,
    },
    // `index` is the last entry that matches, or after a refusal the last one that may match.
    Appended: { term: Count, success: Schema.Boolean, index: Count },
    Request: { command: Schema.String },
    Reply: { command: Schema.String },
    Configure: { members: Members },
  },
  observations: {
    elected: { term: Count },
    applied: { index: Count, command: Schema.String },
    finished: {},
  },
  options: {
    bug: withDefault(Schema.Literals(['none', 'figure-8', 'membership-change', 'stale-append', 'stale-vote']), 'none'),
    heartbeat: withDefault(Duration, '100ms'),
    electionTimeout: withDefault(Duration, '300ms'),
  },
});

export const agreement = always('servers apply the same command at each index', {
  protocol: raft,
  memory: { first: new Map<number, { command: string; fact: Fact }>() },
  on: {
    applied({ index, command }, { memory, fact }) {
      const latest = { command, fact: fact(`applied "${command}" at index ${index}`) };
      const first = memory.first.get(index) ?? latest;
      memory.first.set(index, first);
      return first.command === command || violated(`index ${index} has two commands`, first.fact, latest.fact);
    },
  },
});

export const progress = eventually('a client has all its commands applied', {
  protocol: raft,
  on: { finished: () => true },
});
