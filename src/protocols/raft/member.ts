/**
 * What one member of a replicated state machine knows: Raft's state (Figure 2), and this implementation's additions.
 *
 * Figure, section and rule numbers name D. Ongaro, J. Ousterhout, "In Search of an Understandable Consensus Algorithm
 * (Extended Version)", 2014; "dissertation" names D. Ongaro, "Consensus: Bridging Theory and Practice", 2014; "VRR"
 * names B. Liskov, J. Cowling, "Viewstamped Replication Revisited", 2012.
 *
 * Everything is a plain value. The functions of this folder take such a state and an input and give the next state and
 * commands as data; a role's chart decides when to call which. What entries and checkpoints hold beside the fields
 * below is the user's choice (contents.ts).
 */
import type { Value } from '../../kernel/codec.ts';
import type { RecordCommand, RejectCommand, SaveCommand, SendCommand } from '../../kernel/contract.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { majorityOf } from './rules.ts';

/**
 * The role that a member has in its term. The state stores it under the key `standing`.
 *
 * - `returning`: restarted with persistent state that may be incomplete; it may not vote or campaign yet;
 * - `follower`, `candidate`, `leader`: as in Raft; `asking` is a follower that asks for pre-votes.
 */
export type RaftRole = 'returning' | 'follower' | 'asking' | 'candidate' | 'leader';

/** Who the members should be, also called a wish. Versions start at 1, and a later wish has a higher version. */
export type DesiredMembership = { readonly version: number; readonly members: readonly NodeId[] };

/** Who takes part in a log, from some entry on (configurations.ts). Both lists are in id order. */
export type Configuration = {
  readonly members: readonly NodeId[];
  /** Nodes that receive the log, but count in no majority. */
  readonly learners: readonly NodeId[];
  /** The version of the `DesiredMembership` that led to this configuration. */
  readonly version: number;
};

/** What a node keeps once members may change. */
export type Membership = {
  /** The members before the first entry, in id order. */
  readonly founders: readonly NodeId[];
  /** By how many members the founders' quorum exceeds a majority. Later quorums keep that margin. */
  readonly beyondMajority: number;
  readonly wish: DesiredMembership | null;
};

/** A log entry as it is sent; additional fields hold the command. Indices start at 1. */
export type Entry = { readonly index: number; readonly term: number; readonly configuration?: Configuration };

/** An entry of the log as one member holds it. */
export type HeldEntry = Entry & {
  /** Whether this member accepts the entry's contents (contents.ts, `mustVerify`). Only a verified entry is saved. */
  readonly verified: boolean;
  /** Whether the entry is on this member's disk. */
  readonly stored: boolean;
};

/** Raft's snapshot (§7), which replaces the entries up to `index`. Additional fields hold the state. */
export type Checkpoint = { readonly index: number; readonly term: number; readonly configuration?: Configuration };

/**
 * For each member, in id order, the latest incarnation that started with lost state, as far as the sender knows; 0 if
 * the member never lost state. The vector accompanies every vote and acknowledgement, so that promises which a member
 * has forgotten are not counted (see returning.ts, and crash-vectors.ts for members that were added).
 */
export type CrashVector = readonly number[];

/** What a leader knows of another member (Figure 2: nextIndex, matchIndex), and when that member last answered. */
export type Follower = {
  readonly node: NodeId;
  readonly nextIndex: number;
  /**
   * The last index of this term's log that is on the member's disk. Followers also track this index, for each other and
   * for the leader.
   */
  readonly matchIndex: number;
  /** When the member last answered this leader, on the leader's clock. */
  readonly answeredUs: Micros;
  /**
   * The sequence number of the frame with which the leader last lowered nextIndex. A connection delivers frames in
   * order, so that frame already handles the rejection of any earlier frame.
   */
  readonly repairSequence: number;
};

/** An unacknowledged save. Only the newest save of each key is tracked. */
export type OwedSave = {
  readonly key: string;
  readonly value: Value;
  readonly ticket: string;
  /** Whether the disk refused the save, which is then tried again. */
  readonly failed: boolean;
};

/** A checkpoint on its way to the disk. */
export type SavingCheckpoint<State extends Checkpoint = Checkpoint> = {
  readonly checkpoint: State;
  /** The records that the disk has yet to acknowledge. The header is saved once this list is empty. */
  readonly missing: readonly string[];
  /** The leader that sent the checkpoint; null if this member made it. */
  readonly from: NodeId | null;
  /** The records of the log that the checkpoint makes obsolete. */
  readonly obsolete: readonly string[];
};

/** Where a log ends. */
export type LogPosition = { readonly lastTerm: number; readonly lastIndex: number };
/** Where a log ends. `configuration` is left out while the log still has its first configuration. */
export type LogEnd = LogPosition & { readonly configuration?: Configuration };
/** A member's term, and where its log ends. */
export type Standpoint = LogEnd & { readonly term: number };

/** `Held` is an entry, and `State` a checkpoint, with the user's fields. */
export type RaftState<Held extends HeldEntry = HeldEntry, State extends Checkpoint = Checkpoint> = {
  readonly self: NodeId;
  /** All members, in id order. They include `self`, unless it has yet to be added or was removed. */
  readonly members: readonly NodeId[];
  readonly membership?: Membership;
  /** How many members make a majority: more than half. */
  readonly quorum: number;
  /** This member's incarnation, counted from 0. */
  readonly life: number;
  readonly standing: RaftRole;
  /**
   * `term` and `votedFor` are persistent (Figure 2). Their record alternates between two slots, and `voteSequence`
   * counts its versions.
   */
  readonly term: number;
  readonly votedFor: NodeId | null;
  readonly voteSequence: number;
  /** The newest version of that record that is on disk. No message that depends on a newer version is sent. */
  readonly voteStored: number;
  /** The candidate that is granted a vote once the vote is on disk; null if no candidate waits. */
  readonly voteOwed: NodeId | null;
  /** Entries after `checkpoint.index`, without gaps. */
  readonly log: readonly Held[];
  /** Committed state up to where the log begins; index 0 before there is any. */
  readonly checkpoint: State;
  /** Counts the checkpoints that are complete on disk. Its parity gives the slot of the newest checkpoint. */
  readonly checkpointVersion: number;
  /** The checkpoint being saved, or null. A checkpoint from the leader is also put in `checkpoint` immediately. */
  readonly savingCheckpoint: SavingCheckpoint<State> | null;
  readonly commitIndex: number;
  /** The commit index reported by a leader, capped at the point up to which this log matches the leader's. */
  readonly knownCommitted: number;
  /** The index up to which this log is known to agree with the log of this term's leader. */
  readonly agreedIndex: number;
  readonly leader: NodeId | null;
  /** When the last frame of the leader arrived. */
  readonly heardLeaderUs: Micros;
  /** The members that have granted the current request for a vote or pre-vote. */
  readonly grantedBy: readonly NodeId[];
  /** Counts requests for pre-votes and for the other members' state (StandingRequested). */
  readonly attempt: number;
  /** At a leader, a counter of its frames. At a follower, the number of the newest frame that it has received. */
  readonly sequence: number;
  /** The other members and learners, in id order. */
  readonly followers: readonly Follower[];
  /** During recovery: the state that each other member reported, and whether it was recovering too. */
  readonly told: readonly (Standpoint & { readonly node: NodeId; readonly returning: boolean })[];
  /**
   * The log position that this member may have acknowledged before it lost state. The member votes only for logs at
   * least as up-to-date, and campaigns only once its own log is. Null if its disk lacks nothing.
   */
  readonly mustReach: LogEnd | null;
  /** This member's own element is the incarnation in which it last had to recover. */
  readonly crashVector: CrashVector;
  /** Pending requests of recovering members, answered once their loss of state is recorded on this member's disk. */
  readonly standingsOwed: readonly { readonly node: NodeId; readonly life: number; readonly attempt: number }[];
  /** Saves that are not acknowledged, in the order in which they were issued. */
  readonly owedSaves: readonly OwedSave[];
  /** Counts the saves of this incarnation, so that each has its own ticket. */
  readonly saveSequence: number;
  /**
   * Since when this member has been blocked on its disk without a response, and whether that is too long; null if it is
   * not blocked. See terms.ts.
   */
  readonly diskWait: { readonly sinceUs: Micros; readonly isOverdue: boolean } | null;
};

export type RaftCommand = SendCommand | SaveCommand | RecordCommand | RejectCommand;

/** What an input leads to. */
export interface Outcome<State extends RaftState = RaftState> {
  readonly state: State;
  readonly commands: readonly RaftCommand[];
  /** Whether the election timer restarts (Figure 2, Rules for Servers, Followers). */
  readonly heard?: boolean;
}

/** A member's configuration; durations are in microseconds. */
export interface RaftOptions {
  /** A follower asks for votes after hearing from no leader for a random time between this and twice this. */
  readonly electionTimeout: Micros;
  readonly heartbeatEvery: Micros;
  /** Whether a disk that answers keeps what it acknowledged. If not, every restarted member first asks the others. */
  readonly trustDisk: boolean;
}

/**
 * The state of a member that knows nothing but the other members and has yet to read its disk. `members` may be in any
 * order; `life` counts the incarnations of this member from 0. A node that is not among them waits until a leader adds
 * it.
 */
export function firstState<State extends Checkpoint>(
  self: NodeId,
  members: readonly NodeId[],
  life: number,
  checkpoint: State,
): RaftState<never, State> {
  const sortedMembers = inIdOrder(members);
  return {
    self,
    members: sortedMembers,
    quorum: majorityOf(sortedMembers.length),
    life,
    standing: 'follower',
    term: 0,
    votedFor: null,
    voteSequence: 0,
    voteStored: 0,
    voteOwed: null,
    log: [],
    checkpoint,
    checkpointVersion: 0,
    savingCheckpoint: null,
    commitIndex: 0,
    knownCommitted: 0,
    agreedIndex: 0,
    leader: null,
    heardLeaderUs: 0,
    grantedBy: [],
    attempt: 0,
    sequence: 0,
    followers: sortedMembers.filter((node) => node !== self).map(unheardFollower),
    told: [],
    mustReach: null,
    crashVector: sortedMembers.map(() => 0),
    standingsOwed: [],
    owedSaves: [],
    saveSequence: 0,
    diskWait: null,
  };
}

export const unheardFollower = (node: NodeId): Follower => ({
  node,
  nextIndex: 1,
  matchIndex: 0,
  answeredUs: 0,
  repairSequence: 0,
});
