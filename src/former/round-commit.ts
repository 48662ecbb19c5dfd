/** The committee's log, with the types and parameters that it had before it used protocols/raft. */
import type { Value, ValueMap } from '../kernel/codec.ts';
import type { BlobRef } from '../kernel/storage/blobs.ts';
import type { Micros } from '../kernel/time.ts';
import * as committee from '../protocols/learning/round-commit/committee.ts';
import type { HeldEntry, Outcome, RoundCommitState } from '../protocols/learning/round-commit/committee.ts';
import type {
  Bulletin,
  CheckpointState,
  LogCommand,
  Entry,
  Evidence,
} from '../protocols/learning/round-commit/messages.ts';
import * as checkpoints from '../protocols/raft/checkpoints.ts';
import * as diskRecords from '../protocols/raft/disk-records.ts';
import { appendEntry as append } from '../protocols/raft/leading.ts';
import type * as member from '../protocols/raft/member.ts';
import type * as steps from '../protocols/raft/step.ts';

export type SavingCheckpoint = member.SavingCheckpoint<CheckpointState>;
export type StoredCheckpoint = checkpoints.StoredCheckpoint<CheckpointState>;
export type LogRecord = diskRecords.LogRecord & Entry & { readonly model: BlobRef | null };
export type Turn = steps.RaftStep<RoundCommitState>;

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
