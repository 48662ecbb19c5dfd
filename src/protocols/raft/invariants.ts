/**
 * Raft's safety properties (Figure 3 of the paper), checked on members' observations, and events that a scenario may
 * expect.
 *
 * Log Matching and Leader Completeness are not separate properties: members report what they store and commit, and a
 * log that violates either commits two commands at one index, or one without a majority.
 *
 * Keys of states are words, never bare numbers: objects with integer-like keys iterate in an order of their own.
 */
import { decode, encode, type Value, type ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  violated,
  type Observation,
  type ObservationOfKind,
  type Property,
} from '../../kernel/properties.ts';
import type { RaftData } from './observations.ts';
import { raftRecoveryPhrases } from './recovery.ts';
import { majorityOf } from './rules.ts';

const { property } = observing<RaftData>();

const nameOfTerm = (term: number): string => `term ${term}`;
const nameOfIndex = (index: number): string => `entry ${index}`;

/** A fact as it is in the state of a property. */
type Said = { sequence: number; at: number; node: NodeId; words: string };

/** Election Safety. */
export const oneLeaderATerm: Property<{ leaders: { [term: string]: Said } }> = property({
  name: 'one leader a term',
  kind: 'always',
  watches: ['leader-elected'],
  start: () => ({ leaders: {} }),
  observe(state, observation) {
    const { term } = observation.data;
    const fact = factOf(observation, `was elected in term ${term}`);
    const before = (state.leaders[nameOfTerm(term)] ??= fact);
    if (before === fact) return satisfied;
    return violated(`${before.node} and ${observation.node} lead term ${term}`, before, fact);
  },
});

const plain = ({ sequence, at, node, words }: Said): Said => ({ sequence, at, node, words });

type VotesState = { votes: { [node: NodeId]: { [term: string]: Said & { term: number; candidate: NodeId } } } };

/**
 * Tracks a member's votes and returns a conflicting earlier one. Recovery voids votes above the recovered term
 * (returning.ts).
 */
function takeVote(
  state: VotesState,
  observation: ObservationOfKind<RaftData, 'vote-granted' | 'member-returned'>,
): Said | undefined {
  const { node, kind, data } = observation;
  const votes = (state.votes[node] ??= {});
  if (kind === 'member-returned') {
    for (const [name, vote] of Object.entries(votes)) if (vote.term > data.term) delete votes[name];
    return undefined;
  }
  const { term, candidate } = data;
  const before = votes[nameOfTerm(term)];
  if (before !== undefined && before.candidate !== candidate) return before;
  votes[nameOfTerm(term)] = { ...factOf(observation, `voted for ${candidate} in term ${term}`), term, candidate };
  return undefined;
}

export const oneVoteATerm: Property<VotesState> = property({
  name: 'one vote a term',
  kind: 'always',
  watches: ['vote-granted', 'member-returned'],
  start: () => ({ votes: {} }),
  observe(state, observation) {
    const before = takeVote(state, observation);
    if (observation.kind !== 'vote-granted') return irrelevant;
    if (before === undefined) return satisfied;
    const { term, candidate } = observation.data;
    return violated(
      `${observation.node} voted twice in term ${term}`,
      plain(before),
      factOf(observation, `voted for ${candidate} in term ${term}`),
    );
  },
});

/** The nodes that count. An observation names `voters` wherever there can be learners or removed members. */
const among = (voters: readonly NodeId[] | undefined, nodes: readonly NodeId[]): readonly NodeId[] =>
  voters === undefined ? nodes : nodes.filter((node) => voters.includes(node));

export const leaderHasMajority: Property<VotesState> = property({
  name: 'a leader has the votes of a majority',
  kind: 'always',
  watches: ['vote-granted', 'member-returned', 'leader-elected'],
  start: () => ({ votes: {} }),
  observe(state, observation) {
    if (observation.kind !== 'leader-elected') {
      takeVote(state, observation);
      return irrelevant;
    }
    const { node } = observation;
    const { term, votes, members, voters } = observation.data;
    const granted = among(voters, [...new Set(votes)]).filter(
      (voter) => state.votes[voter]?.[nameOfTerm(term)]?.candidate === node,
    );
    if (granted.length >= majorityOf(members)) return satisfied;
    const said = `has ${granted.length} votes of ${members} members, and ${majorityOf(members)} are a majority`;
    return violated(`${node} leads term ${term} without a majority`, factOf(observation, said));
  },
});

type Decided = Said & { term: number; command: string };

/** Fields that do not describe the command: the entry's position and the members. */
const aboutTheLog: ReadonlySet<string> = new Set(['index', 'term', 'members', 'voters']);

/** The command in an observation, as text. */
function commandIn(data: ValueMap): string {
  return Object.entries(data)
    .filter(([key]) => !aboutTheLog.has(key))
    .map(([key, value]) => `${key} ${textOf(value)}`)
    .sort()
    .join(', ');
}

/** Gives equal values the same text, although members may hold the keys of a command in different orders. */
const textOf = (value: Value): string =>
  typeof value === 'object' ? JSON.stringify(decode(encode(value))) : String(value);

/** State Machine Safety. */
export const oneEntryAtEachIndex: Property<{ decided: { [index: string]: Decided } }> = property({
  name: 'one decree at each index',
  alias: 'one log entry at each index',
  kind: 'always',
  watches: ['entry-committed'],
  start: () => ({ decided: {} }),
  observe(state, observation) {
    const { index, term } = observation.data;
    const command = commandIn(observation.data);
    const fact = factOf(observation, `entry ${index} is ${command} of term ${term}`);
    const before = (state.decided[nameOfIndex(index)] ??= { ...fact, term, command });
    if (before.term === term && before.command === command) return satisfied;
    return violated(
      `${before.node} and ${observation.node} decided different commands at entry ${index}`,
      plain(before),
      fact,
    );
  },
});

type StoredState = { stored: { [index: string]: { [term: string]: { [node: NodeId]: true } } }; decided: number };

/** An entry is committed only if a majority has it on disk (Leader Completeness depends on this). */
export const decidedIsStored: Property<StoredState> = property({
  name: 'a committed entry is on the disks of a majority',
  kind: 'always',
  watches: ['entry-stored', 'entry-committed'],
  start: () => ({ stored: {}, decided: 0 }),
  observe(state, observation) {
    const { index, term } = observation.data;
    // Only the first commit of an entry is judged, so what was counted for earlier ones may go.
    if (index <= state.decided) return irrelevant;
    const holders = ((state.stored[nameOfIndex(index)] ??= {})[nameOfTerm(term)] ??= {});
    if (observation.kind === 'entry-stored') {
      holders[observation.node] = true;
      return irrelevant;
    }
    const { members, voters } = observation.data;
    const count = among(voters, Object.keys(holders)).length;
    state.decided = index;
    delete state.stored[nameOfIndex(index)];
    if (count >= majorityOf(members)) return satisfied;
    const said = `says so, and ${count} of ${members} members have it on disk`;
    return violated(`entry ${index} of term ${term} was decided without a majority`, factOf(observation, said));
  },
});

export const newestCheckpointRestored: Property<null> = property({
  name: 'a restored member takes its newest checkpoint',
  kind: 'always',
  watches: ['member-restored'],
  start: () => null,
  observe(_, observation) {
    const { checkpoint, checkpointsFound } = observation.data;
    const newest = Math.max(0, ...checkpointsFound);
    if (checkpoint === newest) return satisfied;
    const said = `restored the checkpoint of entry ${checkpoint}, and its disk held that of entry ${newest}`;
    return violated(`${observation.node} restored an old checkpoint`, factOf(observation, said));
  },
});

/** A phrase that holds as soon as one observation satisfies `holds`. */
function sometimesHolds(
  name: string,
  watches: readonly string[],
  holds: (observation: Observation) => boolean = () => true,
): Property<null> {
  return {
    name,
    kind: 'sometimes',
    watches,
    start: () => null,
    observe: (_, observation) => (holds(observation) ? satisfied : irrelevant),
  };
}

export const leaderElectedAgain: Property<{ term: number }> = property({
  name: 'a leader was elected again',
  kind: 'sometimes',
  watches: ['leader-elected'],
  start: () => ({ term: 0 }),
  observe(state, { data }) {
    const { term } = data;
    const again = state.term !== 0 && state.term !== term;
    state.term = term;
    return again ? satisfied : irrelevant;
  },
});

export const leaderSteppedDown = sometimesHolds('a leader stepped down', ['leader-stepped-down']);

export const restoredFromDisk = sometimesHolds(
  'a member restored from its own disk',
  ['member-restored'],
  ({ data }) => Number(data.life) > 0 && Number(data.index) > 0 && data.returning === false,
);

export const restoredFromPeers = sometimesHolds('a member restored from its peers', [
  'member-returned',
  'checkpoint-installed',
]);

export const checkpointInstalled = sometimesHolds('a member installed a checkpoint', ['checkpoint-installed']);

export const checkpointTaken = sometimesHolds('the committee took a checkpoint', ['checkpoint-saved']);

/** Kinds of observations that members emit, for the protocol that replicates a log. */
export const raftObservations = {
  'vote-granted': "a vote is on disk and was sent, or is a candidate's own",
  'leader-elected': 'a member has the votes of a majority and leads a term',
  'leader-stepped-down': 'a leader stepped down, and why',
  'entry-stored': "an entry of the log is on a member's disk",
  'entry-committed': 'a member learned that an entry is decided',
  'member-restored': 'a member read its disk on starting',
  'member-returned': 'a member that may have lost its memory learned the state of the others',
  'checkpoint-saved': 'a member has a checkpoint of its own on disk',
  'checkpoint-installed': 'a member has a checkpoint of its leader on disk',
} as const;

export const raftInvariants: readonly Property[] = [
  oneLeaderATerm,
  oneVoteATerm,
  leaderHasMajority,
  oneEntryAtEachIndex,
  decidedIsStored,
  newestCheckpointRestored,
];

export const raftPhrases: readonly Property[] = [
  leaderElectedAgain,
  leaderSteppedDown,
  restoredFromDisk,
  restoredFromPeers,
  checkpointInstalled,
  checkpointTaken,
  ...raftRecoveryPhrases,
];
