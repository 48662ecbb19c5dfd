/** The committee's log, with the types and parameters that it had before it used protocols/raft. */
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { BlobRef } from '../kernel/storage/blobs.ts';
import type { Micros } from '../kernel/time.ts';
import * as committee from '../protocols/learning/round-commit/committee.ts';
import type {
  CommitteeEntry,
  CommitteeOutcome,
  RoundCommitState,
} from '../protocols/learning/round-commit/committee.ts';
import type {
  Bulletin,
  CheckpointState,
  LogCommand,
  SentEntry,
  MergeEvidence,
} from '../protocols/learning/round-commit/messages.ts';
import * as checkpoints from '../protocols/raft/checkpoints.ts';
import * as diskRecords from '../protocols/raft/disk-records.ts';
import { appendEntry as append } from '../protocols/raft/leading.ts';
import type * as member from '../protocols/raft/member.ts';
import type * as steps from '../protocols/raft/step.ts';

export type SavingCheckpoint = member.SavingCheckpoint<CheckpointState>;
export type StoredCheckpoint = checkpoints.StoredCheckpoint<CheckpointState>;
export type LogRecord = diskRecords.LogRecord & SentEntry & { readonly model: BlobRef | null };
export type Turn = steps.RaftStep<RoundCommitState>;

export const electionTimedOut = (state: RoundCommitState, _nowUs: Micros): CommitteeOutcome =>
  committee.electionTimedOut(state);
export const propose = (
  state: RoundCommitState,
  decree: LogCommand,
  evidence: MergeEvidence | null,
  model: BlobRef | null,
  _nowUs: Micros,
): CommitteeOutcome => committee.proposeLogCommand(state, decree, evidence, model);
export const publish = (state: RoundCommitState, bulletin: Bulletin, _nowUs: Micros): CommitteeOutcome =>
  committee.publishBulletin(state, bulletin);
export const verify = (
  state: RoundCommitState,
  index: number,
  term: number,
  model: BlobRef | null,
  _nowUs: Micros,
): CommitteeOutcome => committee.confirmEntry(state, index, term, model);
export const takeSaved = (
  state: RoundCommitState,
  key: string,
  ticket: string,
  _options: object,
  nowUs: Micros,
): CommitteeOutcome => committee.takeSaved(state, key, ticket, nowUs);
export const appendEntry = (
  turn: Turn,
  decree: LogCommand,
  evidence: MergeEvidence | null,
  model: BlobRef | null,
): void => append(turn, { decree, evidence, model, disputed: false });
export const chunkRecords = (checkpoint: CheckpointState, version: number): readonly (readonly [string, Value])[] =>
  checkpoints.rowsRecords(checkpoint, version, committee.committeeLog);
export const headerRecord = (checkpoint: CheckpointState, version: number): Value =>
  checkpoints.headerRecord(checkpoint, version, committee.committeeLog);
export const completeCheckpoints = (records: ValueMap): readonly StoredCheckpoint[] =>
  checkpoints.completeCheckpoints(records, committee.committeeLog) as readonly StoredCheckpoint[];
export const storedLog = (records: ValueMap, checkpoint: CheckpointState): readonly CommitteeEntry[] =>
  diskRecords.storedLog(records, checkpoint, committee.committeeLog) as readonly CommitteeEntry[];
