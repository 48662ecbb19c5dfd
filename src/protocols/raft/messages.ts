/** Raft's messages, with the fields that its user adds (contents.ts). */
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../kernel/codec.ts';
import { CountSchema, defineMessage, type LargestBlob, type MessageDefinition } from '../define.ts';
import type { Checkpoint, CrashVector, Entry } from './member.ts';

/** The maximum number of entries per frame. */
export const entriesPerFrameMax = 16;
/** The maximum number of members that replicate one log. */
export const membersMax = 31;

/** Would you vote for me in `term`? Asked without changing anything (dissertation §9.6). */
export type PreVoteRequested = {
  kind: 'PreVoteRequested';
  term: number;
  attempt: number;
  lastIndex: number;
  lastTerm: number;
};
export type PreVoteAnswered = {
  kind: 'PreVoteAnswered';
  term: number;
  attempt: number;
  currentTerm: number;
  granted: boolean;
};
/** RequestVote RPC (Figure 2). */
export type VoteRequested = { kind: 'VoteRequested'; term: number; lastIndex: number; lastTerm: number };
export type VoteAnswered = { kind: 'VoteAnswered'; term: number; granted: boolean; crashVector: CrashVector };
/** AppendEntries RPC (Figure 2); without entries a heartbeat. */
export type EntriesAppended<Sent extends Entry = Entry> = {
  kind: 'EntriesAppended';
  term: number;
  sequence: number;
  previousIndex: number;
  previousTerm: number;
  entries: readonly Sent[];
  commitIndex: number;
  crashVector: CrashVector;
};
/**
 * Answer to the leader's frame `sequence`, or to a later one that needs no answer of its own.
 * Accepted: the log agrees up to `index`, all of it on disk and verified; what the frame brought
 * beyond that is on its way. Refused: `index` is where the leader may try next.
 */
export type EntriesAnswered = {
  kind: 'EntriesAnswered';
  term: number;
  sequence: number;
  accepted: boolean;
  index: number;
  crashVector: CrashVector;
};
/**
 * To all other members but the leader: entries up to `index` are on my disk in this term's log, so
 * that each member counts majorities by itself and learns of a commit one delay earlier (as learners
 * do in L. Lamport, "Paxos Made Simple", 2001, §2.3).
 */
export type EntriesStored = { kind: 'EntriesStored'; term: number; index: number; crashVector: CrashVector };
/** InstallSnapshot RPC (Figure 13), in one piece. */
export type CheckpointSent<State extends Checkpoint = Checkpoint> = {
  kind: 'CheckpointSent';
  term: number;
  sequence: number;
  checkpoint: State;
  crashVector: CrashVector;
};
/** A restarted member that may have lost state asks all others for their term and log position (VRR §4.3). */
export type StandingRequested = { kind: 'StandingRequested'; life: number; attempt: number };
/** `returning`: whether the responder is itself still recovering. */
export type StandingTold = {
  kind: 'StandingTold';
  life: number;
  attempt: number;
  term: number;
  lastIndex: number;
  lastTerm: number;
  returning: boolean;
  crashVector: CrashVector;
};

export type RaftMessage<
  Appended extends EntriesAppended = EntriesAppended,
  Sent extends CheckpointSent = CheckpointSent,
> =
  | PreVoteRequested
  | PreVoteAnswered
  | VoteRequested
  | VoteAnswered
  | Appended
  | EntriesAnswered
  | EntriesStored
  | Sent
  | StandingRequested
  | StandingTold;

/** Schemas of the fields that a user of Raft adds to its messages; they are those of its LogContents. */
export interface AddedFields {
  readonly entry: Schema.Struct.Fields;
  readonly checkpoint: Schema.Struct.Fields;
  /** The extra fields of every leader frame (`announced`), and of EntriesAppended only (`sentWith`). */
  readonly announced?: Schema.Struct.Fields;
  readonly sentWith?: Schema.Struct.Fields;
  /** How large the blobs may be that come with entries, and with a checkpoint. */
  readonly largestBlob?: { readonly ofEntries: LargestBlob; readonly ofCheckpoint: LargestBlob };
}

const CrashVectorSchema = Schema.Array(CountSchema).check(Schema.isMaxLength(membersMax));
const lastEntry = { lastIndex: CountSchema, lastTerm: CountSchema };

/** Whether a leader's frame is a keep-alive without log information, sent while blobs are in transit to a member. */
function isSignOfLife(message: ValueMap): boolean {
  const { previousIndex, entries } = message as unknown as EntriesAppended;
  return previousIndex === 0 && entries.length === 0;
}

/** The messages of a protocol that replicates a log. */
export function raftMessages({
  entry,
  checkpoint,
  announced = {},
  sentWith = {},
  largestBlob,
}: AddedFields): readonly MessageDefinition[] {
  const EntrySchema = Schema.Struct({ index: CountSchema, term: CountSchema, ...entry });
  const ofLeader = { term: CountSchema, sequence: CountSchema, ...announced, crashVector: CrashVectorSchema };
  const entriesOptions = largestBlob === undefined ? {} : { largestBlob: largestBlob.ofEntries };
  const checkpointOptions = largestBlob === undefined ? {} : { largestBlob: largestBlob.ofCheckpoint };
  return [
    defineMessage('PreVoteRequested', { term: CountSchema, attempt: CountSchema, ...lastEntry }, ['term', 'attempt']),
    defineMessage(
      'PreVoteAnswered',
      { term: CountSchema, attempt: CountSchema, currentTerm: CountSchema, granted: Schema.Boolean },
      ['term', 'attempt'],
    ),
    defineMessage('VoteRequested', { term: CountSchema, ...lastEntry }, ['term']),
    defineMessage('VoteAnswered', { term: CountSchema, granted: Schema.Boolean, crashVector: CrashVectorSchema }, [
      'term',
    ]),
    defineMessage(
      'EntriesAppended',
      {
        ...ofLeader,
        previousIndex: CountSchema,
        previousTerm: CountSchema,
        entries: Schema.Array(EntrySchema).check(Schema.isMaxLength(entriesPerFrameMax)),
        commitIndex: CountSchema,
        ...sentWith,
      },
      ['term', 'sequence'],
      { ...entriesOptions, isUrgent: isSignOfLife },
    ),
    defineMessage(
      'EntriesAnswered',
      {
        term: CountSchema,
        sequence: CountSchema,
        accepted: Schema.Boolean,
        index: CountSchema,
        crashVector: CrashVectorSchema,
      },
      ['term', 'sequence'],
    ),
    defineMessage('EntriesStored', { term: CountSchema, index: CountSchema, crashVector: CrashVectorSchema }, [
      'term',
      'index',
    ]),
    defineMessage(
      'CheckpointSent',
      { ...ofLeader, checkpoint: Schema.Struct({ index: CountSchema, term: CountSchema, ...checkpoint }) },
      ['term', 'sequence'],
      checkpointOptions,
    ),
    defineMessage('StandingRequested', { life: CountSchema, attempt: CountSchema }, ['life', 'attempt']),
    defineMessage(
      'StandingTold',
      {
        life: CountSchema,
        attempt: CountSchema,
        term: CountSchema,
        ...lastEntry,
        returning: Schema.Boolean,
        crashVector: CrashVectorSchema,
      },
      ['life', 'attempt'],
    ),
  ];
}
