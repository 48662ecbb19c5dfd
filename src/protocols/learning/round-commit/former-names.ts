/**
 * Names that programs import from former modules of this folder, with the parameters that they had there. package.json
 * maps these import paths to this file. New code imports from protocols/raft, and from committee.ts and messages.ts.
 */
import type { BlobRef } from '../../../kernel/blobs.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { Micros } from '../../../kernel/time.ts';
import * as checkpoints from '../../raft/checkpoints.ts';
import * as diskRecords from '../../raft/disk-records.ts';
import { appendEntry as append } from '../../raft/leading.ts';
import type * as member from '../../raft/member.ts';
import type * as turns from '../../raft/turn.ts';
import * as committee from './committee.ts';
import type { HeldEntry, Outcome, RoundCommitState } from './committee.ts';
import type { Bulletin, CheckpointState, LogCommand, Entry, Evidence } from './messages.ts';

export type {
  Follower,
  LogPosition,
  OwedSave,
  RaftCommand as RoundCommitCommand,
  Standing,
  Standpoint,
  CrashVector,
} from '../../raft/member.ts';
export type SavingCheckpoint = member.SavingCheckpoint<CheckpointState>;
export type StoredCheckpoint = checkpoints.StoredCheckpoint<CheckpointState>;
export type LogRecord = diskRecords.LogRecord & Entry & { readonly model: BlobRef | null };
export type Turn = turns.Turn<RoundCommitState>;

export {
  askStandings,
  dispute,
  firstMember,
  forgetUnverified,
  giveUpLead,
  heartbeatDue,
  isRoundCommitKind,
  offerEvidence,
  receive,
  restoreMember,
  saveAgain,
  saveCheckpoint,
  takeSaveFailed,
  toVerify,
  turnOf,
  type HeldEntry,
  type Outcome,
  type RoundCommitState,
} from './committee.ts';
export {
  headerKey,
  installCheckpoint,
  newestCheckpoint,
  slotOf,
  takeCheckpointRecord,
} from '../../raft/checkpoints.ts';
export { acceptPlain, acknowledge, advanceCommit, noteReached } from '../../raft/commitment.ts';
export {
  indexOfLogKey,
  isVoteKey,
  leftoverKeys,
  logKey,
  newestVote,
  storeEntry,
  storeVote,
  type VoteRecord,
} from '../../raft/disk-records.ts';
export {
  hearPreVote,
  hearPreVoteRequest,
  hearVote,
  hearVoteRequest,
  standForElection,
  takeStoredVote,
} from '../../raft/elections.ts';
export { hearAnswer, sendStored } from '../../raft/leading.ts';
export { hearStanding, hearStandingRequest, payStandings } from '../../raft/returning.ts';
export { committedAfter } from '../../raft/rules.ts';
export { ownsKey } from '../../raft/storage.ts';
export { change, note, refuse, say, sayToOthers, store } from '../../raft/turn.ts';
export {
  decidedIsStored,
  leaderHasMajority,
  newestCheckpointRestored,
  oneDecreeAtEachIndex,
  oneLeaderATerm,
  oneVoteATerm,
} from '../../raft/invariants.ts';
export { noResultDisputed } from './protocol.ts';

// Messages.
export {
  entriesPerFrameMax,
  membersMax,
  type EntriesAnswered,
  type EntriesStored,
  type PreVoteAnswered,
  type PreVoteRequested,
  type StandingRequested,
  type StandingTold,
  type VoteAnswered,
  type VoteRequested,
} from '../../raft/messages.ts';
export {
  EvidenceSchema,
  roundCommitMessages,
  workersPerCheckpointMax,
  workersPerFrameMax,
  type AdmittedWorker,
  type Bulletin,
  type CheckpointSent,
  type CheckpointState,
  type CollectedPart,
  type CountedUpdate,
  type EntriesAppended,
  type Entry,
  type Evidence,
  type RoundCommitMessage,
  type WeightedUpdate,
} from './messages.ts';

// Functions whose parameters have changed.
export const electionTimedOut = (state: RoundCommitState, _nowUs: Micros): Outcome => committee.electionTimedOut(state);
export const propose = (
  state: RoundCommitState,
  decree: LogCommand,
  evidence: Evidence | null,
  model: BlobRef | null,
  _nowUs: Micros,
): Outcome => committee.propose(state, decree, evidence, model);
export const publish = (state: RoundCommitState, bulletin: Bulletin, _nowUs: Micros): Outcome =>
  committee.publish(state, bulletin);
export const verify = (
  state: RoundCommitState,
  index: number,
  term: number,
  model: BlobRef | null,
  _nowUs: Micros,
): Outcome => committee.verify(state, index, term, model);
export const takeSaved = (
  state: RoundCommitState,
  key: string,
  ticket: string,
  _options: object,
  nowUs: Micros,
): Outcome => committee.takeSaved(state, key, ticket, nowUs);
export const appendEntry = (turn: Turn, decree: LogCommand, evidence: Evidence | null, model: BlobRef | null): void =>
  append(turn, { decree, evidence, model, disputed: false });
export const chunkRecords = (checkpoint: CheckpointState, version: number): readonly (readonly [string, Value])[] =>
  checkpoints.rowsRecords(checkpoint, version, committee.committeeLog);
export const headerRecord = (checkpoint: CheckpointState, version: number): Value =>
  checkpoints.headerRecord(checkpoint, version, committee.committeeLog);
export const completeCheckpoints = (records: ValueMap): readonly StoredCheckpoint[] =>
  checkpoints.completeCheckpoints(records, committee.committeeLog) as readonly StoredCheckpoint[];
export const storedLog = (records: ValueMap, checkpoint: CheckpointState): readonly HeldEntry[] =>
  diskRecords.storedLog(records, checkpoint, committee.committeeLog) as readonly HeldEntry[];
