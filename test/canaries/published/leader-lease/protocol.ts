/** The messages, options and properties of leader leases. */
import { always, Count, Duration, eventually, protocol, Schema, violated, withDefault, type Fact } from 'orrery';

export const leaderLease = protocol('leader-lease', {
  transport: 'datagram',
  messages: {
    RequestPreVote: { term: Count },
    PreVote: { term: Count },
    RequestVote: { term: Count },
    Vote: { term: Count },
    Heartbeat: { term: Count, sentMicros: Count },
    Renewed: { term: Count, sentMicros: Count },
    Outdated: { term: Count },
    Read: {},
    Answer: {},
  },
  observations: { 'pre-vote-began': {}, elected: { term: Count }, 'read-served': { term: Count }, finished: {} },
  options: {
    bug: withDefault(Schema.Literals(['none', 'vote-after-restart']), 'none'),
    heartbeat: withDefault(Duration, '200ms'),
    electionTimeout: withDefault(Duration, '1s'),
    // The lease is shorter than the election time-out by more than clocks drift apart.
    lease: withDefault(Duration, '800ms'),
  },
});

export const exclusion = always('no leader serves a read after its successor has', {
  protocol: leaderLease,
  memory: { newest: null as { term: number; fact: Fact } | null },
  on: {
    'read-served'({ term }, { memory, fact }) {
      const latest = { term, fact: fact(`served a read under the lease of term ${term}`) };
      if (memory.newest === null || term > memory.newest.term) memory.newest = latest;
      return term === memory.newest.term || violated('two leaders hold a lease', memory.newest.fact, latest.fact);
    },
  },
});

export const progress = eventually('a read is answered after 9 s', {
  protocol: leaderLease,
  on: { finished: () => true },
});
