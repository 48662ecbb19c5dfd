/**
 * How a member handles the frames of its leader (Figure 2, AppendEntries RPC; Figure 13).
 *
 * Every frame is answered at once, so that the leader knows who hears it; entries are acknowledged
 * when they are verified and on disk, by further answers.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { installCheckpoint } from './checkpoints.ts';
import { acceptPlain, acknowledge, advanceCommit } from './commitment.ts';
import { followConfiguration, withConfiguration } from './configurations.ts';
import { logKey } from './disk-records.ts';
import type { Entry, RaftState } from './member.ts';
import type { CheckpointSent, EntriesAppended } from './messages.ts';
import { acknowledgedIndex, entryAt, heldIndex, termAt, withFollower } from './rules.ts';
import { change, refuse, say, store, type RaftStep } from './step.ts';

/** AppendEntries RPC. The caller has entered the message's term if that was later. */
export function hearEntries(step: RaftStep, from: NodeId, message: EntriesAppended, nowUs: Micros): void {
  if (!follow(step, from, message, nowUs)) return;
  const { previousIndex, previousTerm, entries, commitIndex } = message;
  if (entries.some(({ index }, place) => index !== previousIndex + 1 + place)) {
    return refuse(step, 'malformedEntries', { from });
  }
  const acknowledgedBefore = acknowledgedIndex(step.state);
  // Receiver 2: reply false if log doesn't contain an entry at prevLogIndex whose term matches prevLogTerm.
  if (!agreesAt(step.state, previousIndex, previousTerm)) return refuseFrame(step, from, previousIndex);
  const conflict = entries.find((entry) => conflicts(step.state, entry));
  if (conflict !== undefined && conflict.index <= step.state.commitIndex) {
    return refuse(step, 'conflictsWithDecided', { from, index: conflict.index });
  }
  // Receiver 3: if an existing entry conflicts with a new one, delete it and all that follow it.
  if (conflict !== undefined) truncateFrom(step, conflict.index);
  // Receiver 4: append any new entries not already in the log.
  if (entries.length > 0) takeEntries(step, message);
  learnOfLeader(step, from, previousIndex + entries.length, commitIndex);
  acceptPlain(step);
  advanceCommit(step);
  acknowledge(step, acknowledgedBefore);
}

/** InstallSnapshot RPC. */
export function hearCheckpoint(step: RaftStep, from: NodeId, message: CheckpointSent, nowUs: Micros): void {
  if (!follow(step, from, message, nowUs)) return;
  const acknowledgedBefore = acknowledgedIndex(step.state);
  installCheckpoint(step, message.checkpoint, from);
  const { index } = message.checkpoint;
  learnOfLeader(step, from, index, index);
  acceptPlain(step);
  advanceCommit(step);
  acknowledge(step, acknowledgedBefore);
}

/** Accepts the sender as leader of its term. Returns false if that term is stale or already has another leader. */
function follow(step: RaftStep, from: NodeId, frame: EntriesAppended | CheckpointSent, nowUs: Micros): boolean {
  const { term, sequence } = frame;
  const { state } = step;
  // Receiver 1: reply false if term < currentTerm.
  if (term < state.term) {
    const { crashVector } = state;
    say(step, from, {
      kind: 'EntriesAnswered',
      term: state.term,
      sequence,
      accepted: false,
      index: heldIndex(state) + 1,
      crashVector,
    });
    return false;
  }
  // Election Safety (Figure 3) rules out a second leader in a term. Only a member that breaks the protocol can claim
  // that.
  if (state.standing === 'leader' || (state.leader !== null && state.leader !== from)) {
    refuse(step, 'secondLeader', { from, term });
    return false;
  }
  // Rules for Servers, Candidates 3: on AppendEntries from a new leader, convert to follower.
  const announcedFields = step.contents.heard(state, from, frame);
  change(step, {
    standing: 'follower',
    leader: from,
    heardLeaderUs: nowUs,
    grantedBy: [],
    sequence,
    ...announcedFields,
  });
  step.heard = true;
  return true;
}

/** Whether the log has an entry of this term at `index`. Committed entries agree with every leader's log. */
function agreesAt(state: RaftState, index: number, term: number): boolean {
  return index < state.checkpoint.index || termAt(state, index) === term;
}

/**
 * Refuses a frame, and says where the logs may agree: at the end of a shorter log, or before all entries of the term
 * that conflicts (§5.3, last part), but not within the committed prefix.
 */
function refuseFrame(step: RaftStep, from: NodeId, previousIndex: number): void {
  const { state } = step;
  const { term, sequence, crashVector } = state;
  const index = Math.min(previousIndex, heldIndex(state) + 1);
  const conflictingTerm = termAt(state, index);
  const firstIndexOfTerm = state.log.find((entry) => entry.term === conflictingTerm)?.index ?? index;
  const retryIndex = Math.min(index, Math.max(firstIndexOfTerm, state.commitIndex + 1));
  say(step, from, { kind: 'EntriesAnswered', term, sequence, accepted: false, index: retryIndex, crashVector });
}

function conflicts(state: RaftState, { index, term }: Entry): boolean {
  const heldEntry = entryAt(state, index);
  return heldEntry !== undefined && heldEntry.term !== term;
}

/** Deletes the entries from `index` on, from memory and, where they were saved, from the disk. */
function truncateFrom(step: RaftStep, index: number): void {
  const { log, agreedIndex } = step.state;
  change(step, { log: log.filter((entry) => entry.index < index), agreedIndex: Math.min(agreedIndex, index - 1) });
  followConfiguration(step);
  for (const entry of log) if (entry.index >= index && entry.verified) store(step, logKey(entry.index), null);
}

function takeEntries(step: RaftStep, frame: EntriesAppended): void {
  const log = [...step.state.log];
  const { index: checkpointIndex } = step.state.checkpoint;
  for (const entry of frame.entries) {
    const { index, term } = entry;
    if (index <= checkpointIndex) continue;
    const place = index - checkpointIndex - 1;
    const existingEntry = log[place];
    const fields = withConfiguration(step.contents.received(entry, frame, existingEntry), entry.configuration);
    log[place] =
      existingEntry === undefined
        ? { index, term, verified: false, stored: false, ...fields }
        : { ...existingEntry, ...fields };
  }
  change(step, { log });
}

/** The leader sends only stored entries, so a frame also shows what is on the leader's disk. */
function learnOfLeader(step: RaftStep, leader: NodeId, upTo: number, commitIndex: number): void {
  const { state } = step;
  const matchIndex = Math.max(upTo, state.followers.find(({ node }) => node === leader)?.matchIndex ?? 0);
  change(step, {
    agreedIndex: Math.max(state.agreedIndex, upTo),
    knownCommitted: Math.max(state.knownCommitted, Math.min(commitIndex, upTo)),
    followers: withFollower(state.followers, leader, { matchIndex }),
  });
}
