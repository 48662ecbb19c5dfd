/**
 * A member's persistence: restoring from disk at startup, and the messages that may be sent once a save is
 * acknowledged.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import type { Micros } from '../../kernel/time.ts';
import { completeCheckpoints, newestCheckpoint, takeCheckpointRecord, type StoredCheckpoint } from './checkpoints.ts';
import { acknowledge, advanceCommit, noteReached, replaceEntry } from './commitment.ts';
import { followConfiguration } from './configurations.ts';
import { withLife } from './crash-vectors.ts';
import {
  indexOfLogKey,
  isVoteKey,
  leftoverKeys,
  newestVote,
  storedLog,
  storeVote,
  type VoteRecord,
} from './disk-records.ts';
import { takeStoredVote } from './elections.ts';
import { sendStored } from './leading.ts';
import type { OwedSave, RaftOptions, RaftState } from './member.ts';
import { payStandings } from './returning.ts';
import { acknowledgedIndex, entryAt, heldIndex, voteIsStored } from './rules.ts';
import { change, note, store, type RaftStep } from './step.ts';

/** What a member may assume of its disk. `isDiskUnused` is the host's word that it is empty and has lost nothing. */
type DiskTrust = Pick<RaftOptions, 'trustDisk'> & { readonly isDiskUnused?: boolean | undefined };

/**
 * Restores the state saved by earlier incarnations. If that may be less than what was promised, the member is
 * `returning` afterwards. `choose` selects one of the complete checkpoints.
 */
export function restoreMember(
  step: RaftStep,
  records: ValueMap,
  damaged: readonly string[],
  options: DiskTrust,
  nowUs: Micros,
  choose: (found: readonly StoredCheckpoint[]) => StoredCheckpoint | undefined = newestCheckpoint,
): void {
  const vote = newestVote(records);
  const found = completeCheckpoints(records, step.contents);
  takeRecords(step, records, vote, choose(found));
  followConfiguration(step);
  noteReached(step);
  change(step, { heardLeaderUs: nowUs });
  if (mayHaveForgotten(step.state, records, damaged, options) || vote?.returning === true) beginReturning(step);
  for (const key of leftoverKeys(records, step.state)) store(step, key, null);
  const { life, checkpoint, log, standing } = step.state;
  note(step, 'member-restored', {
    life,
    index: heldIndex(step.state),
    checkpoint: checkpoint.index,
    ...step.contents.describeCheckpoint(checkpoint),
    checkpointsFound: found.map((one) => one.checkpoint.index),
    returning: standing === 'returning',
  });
  // A save that was not acknowledged before the crash may have reached the disk all the same.
  for (const { index, term } of log) note(step, 'entry-stored', { index, term });
}

function takeRecords(
  step: RaftStep,
  records: ValueMap,
  vote: VoteRecord | undefined,
  chosen: StoredCheckpoint | undefined,
): void {
  const checkpoint = chosen?.checkpoint ?? step.state.checkpoint;
  const log = storedLog(records, checkpoint, step.contents);
  const sequence = vote?.sequence ?? 0;
  change(step, {
    checkpoint,
    checkpointVersion: chosen?.version ?? 0,
    log,
    commitIndex: checkpoint.index,
    knownCommitted: checkpoint.index,
    // If the record of the vote is damaged, the log may still give the term.
    term: Math.max(vote?.term ?? 0, log.at(-1)?.term ?? checkpoint.term),
    votedFor: vote?.votedFor ?? null,
    voteSequence: sequence,
    voteStored: sequence,
    mustReach: vote?.mustReach ?? null,
    crashVector: vote?.crashVector ?? step.state.crashVector,
  });
}

/** Whether a record belongs to this protocol. */
export function ownsKey(key: string): boolean {
  return /^(?:vote-(?:even|odd)$|checkpoint-(?:even|odd)\/|log\/)/u.test(key);
}

/** Whether a vote or acknowledged entry of an earlier incarnation may be missing from the disk. */
function mayHaveForgotten(
  state: RaftState,
  records: ValueMap,
  damaged: readonly string[],
  { trustDisk, isDiskUnused }: DiskTrust,
): boolean {
  // Every promise follows a save, so a member that has never saved has promised nothing.
  if (trustDisk && isDiskUnused === true) return false;

  const kept = Object.keys(records).filter(ownsKey);
  return state.life > 0 && (!trustDisk || kept.length === 0 || !isOnlyTorn(state, kept, damaged.filter(ownsKey)));
}

/**
 * Whether a torn write explains the damage. That is harmless, since nothing was promised based on an unacknowledged
 * save. The damaged record may be the entry after the last one, an entry made obsolete by a checkpoint, one of the two
 * vote slots, or part of the checkpoint being written, provided that the log still begins where the other checkpoint
 * ends. Bit rot can look the same: to tolerate it, turn `trustDisk` off.
 */
function isOnlyTorn(state: RaftState, kept: readonly string[], damaged: readonly string[]): boolean {
  const last = heldIndex(state);
  const hasGap = kept.some((key) => (indexOfLogKey(key) ?? 0) > last);
  const isNeeded = (key: string): boolean => {
    const index = indexOfLogKey(key) ?? last + 1;
    return index !== last + 1 && index > state.checkpoint.index;
  };
  return !hasGap && !damaged.some(isNeeded) && damaged.filter(isVoteKey).length < 2;
}

/** The loss of state must be recorded on disk first, or another crash would hide it. */
function beginReturning(step: RaftStep): void {
  const { self, life } = step.state;
  change(step, { standing: 'returning', crashVector: withLife(step.state, self, life) });
  storeVote(step);
}

/** A save of this protocol is on disk. */
export function takeSaved(step: RaftStep, key: string, ticket: string, nowUs: Micros): void {
  if (step.state.diskWait !== null) change(step, { diskWait: null });
  const { owedSaves } = step.state;
  const owed = owedSaves.find((one) => one.key === key && one.ticket === ticket);
  // A later save of the same key has taken its place.
  if (owed === undefined) return;
  change(step, { owedSaves: owedSaves.filter((one) => one !== owed) });
  const index = indexOfLogKey(key);
  if (index !== undefined) takeStoredEntry(step, index);
  else if (isVoteKey(key)) takeVoteRecord(step, owed, nowUs);
  else takeCheckpointRecord(step, key);
}

function takeVoteRecord(step: RaftStep, { value }: OwedSave, nowUs: Micros): void {
  const before = acknowledgedIndex(step.state);
  const { sequence } = value as unknown as VoteRecord;
  change(step, { voteStored: Math.max(step.state.voteStored, sequence) });
  if (!voteIsStored(step.state)) return;
  takeStoredVote(step, nowUs);
  payStandings(step);
  advanceCommit(step);
  acknowledge(step, before);
}

function takeStoredEntry(step: RaftStep, index: number): void {
  const before = acknowledgedIndex(step.state);
  const entry = entryAt(step.state, index);
  // A removal, or the record of an entry that a checkpoint has replaced.
  if (entry === undefined || !entry.verified) return;
  replaceEntry(step, { ...entry, stored: true });
  note(step, 'entry-stored', { index, term: entry.term });
  noteReached(step);
  if (step.state.standing === 'leader') return sendStored(step);
  advanceCommit(step);
  if (acknowledgedIndex(step.state) > before) acknowledge(step, before);
}

/** The disk refused a save; it remains pending. */
export function takeSaveFailed(step: RaftStep, key: string, ticket: string): void {
  const { owedSaves } = step.state;
  change(step, {
    owedSaves: owedSaves.map((owed) => (owed.key === key && owed.ticket === ticket ? { ...owed, failed: true } : owed)),
  });
}

/** Tries the saves again that the disk refused, in their order. */
export function saveAgain(step: RaftStep): void {
  const { owedSaves } = step.state;
  for (const { key, value, ticket, failed } of owedSaves) {
    if (failed) step.commands.push({ type: 'save', key, value, ticket });
  }
  change(step, { owedSaves: owedSaves.map((owed) => ({ ...owed, failed: false })) });
}
