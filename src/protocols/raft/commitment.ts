/**
 * How a member accepts, acknowledges and commits entries.
 *
 * The leader counts the members that have stored an entry. So does every follower, from the messages that members send
 * each other, and it learns of a commit one message delay before the leader could report it.
 */
import { configurationAt, followConfiguration, observedMembers } from './configurations.ts';
import { storeEntry } from './disk-records.ts';
import type { Configuration, HeldEntry, RaftState } from './member.ts';
import {
  acknowledgedIndex,
  entryAt,
  firstUnverified,
  heldIndex,
  isAtLeastAsAdvanced,
  lastStoredOf,
  termAt,
  verifiedIndex,
  voteIsStored,
} from './rules.ts';
import { change, note, say, sayToOthers, type RaftStep } from './step.ts';

/** Puts another version of an entry into the log. */
export function replaceEntry(step: RaftStep, entry: HeldEntry): void {
  const { log, checkpoint } = step.state;
  if (entryAt(step.state, entry.index) === undefined) return;
  change(step, { log: log.with(entry.index - checkpoint.index - 1, entry) });
}

/** Marks the first unverified entry as verified and saves it. */
export function accept(step: RaftStep, entry: HeldEntry): void {
  const verifiedEntry = { ...entry, verified: true };
  replaceEntry(step, verifiedEntry);
  storeEntry(step, verifiedEntry);
  if (entry.configuration !== undefined) followConfiguration(step);
}

/** Accepts entries that the user need not verify, starting at the first unverified one. */
export function acceptPlain(step: RaftStep): void {
  for (;;) {
    const entry = firstUnverified(step.state);
    if (entry === undefined || step.contents.mustVerify(entry)) return;
    accept(step, entry);
  }
}

/**
 * Answers the leader's newest frame. `indexBefore` is the index that this member had acknowledged when the step began.
 * If that index has grown, the other followers are notified too. While the term is not on disk, the answer is delayed.
 */
export function acknowledge(step: RaftStep, indexBefore: number): void {
  const { leader, standing, term, sequence, crashVector } = step.state;
  if (leader === null || standing !== 'follower' || !voteIsStored(step.state)) return;
  const index = acknowledgedIndex(step.state);
  say(step, leader, { kind: 'EntriesAnswered', term, sequence, accepted: true, index, crashVector });
  if (index > indexBefore) sayToOthers(step, { kind: 'EntriesStored', term, index, crashVector }, leader);
}

/** Clears `mustReach` once a recovered member's disk holds everything that it may have acknowledged before. */
export function noteReached(step: RaftStep): void {
  const { mustReach } = step.state;
  if (mustReach !== null && isAtLeastAsAdvanced(lastStoredOf(step.state), mustReach)) change(step, { mustReach: null });
}

/** Advances the commit index if possible, and emits an observation for each newly committed entry. */
export function advanceCommit(step: RaftStep): void {
  const { commitIndex } = step.state;
  if (commitIndex >= heldIndex(step.state)) return;
  const newCommitIndex = Math.max(verifiedLeaderCommit(step.state), findCommittableIndex(step.state));
  if (newCommitIndex <= commitIndex) return;
  change(step, { commitIndex: newCommitIndex });
  for (let index = commitIndex + 1; index <= newCommitIndex; index += 1) noteCommitted(step, index);
}

/** The leader's commit index (Figure 2, AppendEntries RPC, receiver 5), capped at the last verified entry. */
function verifiedLeaderCommit(state: RaftState): number {
  return Math.min(state.knownCommitted, verifiedIndex(state));
}

/**
 * The last N that a majority has stored and whose entry is of the current term (Figure 2, Leaders 4): an entry of an
 * earlier term is never committed by counting replicas, only through a later entry of this term (§5.4.2, Figure 8).
 */
function findCommittableIndex(state: RaftState): number {
  const agreedIndex = state.standing === 'leader' ? heldIndex(state) : state.agreedIndex;
  const index = Math.min(storedByMajority(state), agreedIndex, verifiedIndex(state));
  return termAt(state, index) === state.term ? index : 0;
}

/** The highest index that a majority has stored. Allocates no list, because it runs on every event. */
function storedByMajority(state: RaftState): number {
  const { self, members, followers, quorum } = state;
  const ownIndex = members.includes(self) ? acknowledgedIndex(state) : 0;
  const isStored = (index: number): boolean => {
    let holders = ownIndex >= index ? 1 : 0;
    for (const { node, matchIndex } of followers) if (matchIndex >= index && members.includes(node)) holders += 1;
    return holders >= quorum;
  };
  let highest = isStored(ownIndex) ? ownIndex : 0;
  for (const { matchIndex } of followers) if (matchIndex > highest && isStored(matchIndex)) highest = matchIndex;
  return highest;
}

function noteCommitted(step: RaftStep, index: number): void {
  const { state } = step;
  const entry = entryAt(state, index);
  // Entries covered by a checkpoint were observed at the member that committed them.
  if (entry === undefined) return;
  note(step, 'entry-committed', {
    index,
    term: entry.term,
    ...step.contents.describe(entry),
    ...observedMembers(state),
  });
  if (entry.configuration !== undefined) noteChange(step, index, entry.configuration);
}

function noteChange(step: RaftStep, index: number, { members, learners }: Configuration): void {
  const previousMembers = configurationAt(step.state, index - 1).members;
  const added = members.find((node) => !previousMembers.includes(node)) ?? null;
  const removed = previousMembers.find((node) => !members.includes(node)) ?? null;
  note(step, 'members-changed', { index, added, removed, before: previousMembers, members, learners });
}
