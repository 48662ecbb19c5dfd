/**
 * Arithmetic of Raft: majorities, positions in the log, and the last entry that a member promises to hold.
 *
 * Pure functions that only read a member's state.
 */
import { memoizeByIdentity } from '../../authoring/protocols/remembered.ts';
import type { Follower, HeldEntry, LogPosition, RaftState } from './member.ts';

/** More than half of `count` members. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** How many of `count` members may fail while the remaining members still make a majority. */
export function survives(count: number): number {
  return count - majorityOf(count);
}

/** §5.4.1: the log with the later last term is more up-to-date. If the last terms are equal, the longer log is. */
export function isAtLeastAsAdvanced(a: LogPosition, b: LogPosition): boolean {
  return a.lastTerm > b.lastTerm || (a.lastTerm === b.lastTerm && a.lastIndex >= b.lastIndex);
}

/** The entry at an index; undefined if the log has no such entry, or if a checkpoint has replaced it. */
export function entryAt<Held extends HeldEntry>({ log, checkpoint }: RaftState<Held>, index: number): Held | undefined {
  return log[index - checkpoint.index - 1];
}

/** The term of the entry at an index; undefined where the member does not know it. */
export function termAt(state: RaftState, index: number): number | undefined {
  return index === state.checkpoint.index ? state.checkpoint.term : entryAt(state, index)?.term;
}

/** The index of the last entry held, verified or not. */
export function heldIndex({ log, checkpoint }: RaftState): number {
  return checkpoint.index + log.length;
}

/**
 * Every step asks how far a log is verified and stored. For a log with more entries than this, the answer is cached.
 */
const shortLogMax = 32;

function walkedOnceIfLong(walk: (log: readonly HeldEntry[]) => number): (log: readonly HeldEntry[]) => number {
  const cachedWalk = memoizeByIdentity(walk);
  return (log) => (log.length > shortLogMax ? cachedWalk(log) : walk(log));
}

const countVerifiedEntries = walkedOnceIfLong((log) => {
  let count = 0;
  while (count < log.length && log[count]!.verified) count += 1;
  return count;
});

const countStoredEntries = walkedOnceIfLong((log) => {
  let count = 0;
  while (count < log.length && log[count]!.stored) count += 1;
  return count;
});

/** The last index up to which every entry is verified. */
export function verifiedIndex({ checkpoint, log }: RaftState): number {
  return checkpoint.index + countVerifiedEntries(log);
}

/** Whether the checkpoint that the log begins after is on disk. */
export function checkpointIsStored({ checkpoint, savingCheckpoint }: RaftState): boolean {
  return savingCheckpoint === null || savingCheckpoint.checkpoint.index > checkpoint.index;
}

/** The last index up to which everything is verified and on disk; 0 while the log's checkpoint is not on disk. */
export function storedIndex(state: RaftState): number {
  return checkpointIsStored(state) ? state.checkpoint.index + countStoredEntries(state.log) : 0;
}

/**
 * The last log position that a member campaigns with and compares candidates to. Unverified entries do not count: they
 * are like frames that have not arrived.
 */
export function lastOf(state: RaftState): LogPosition {
  const lastIndex = verifiedIndex(state);
  return { lastIndex, lastTerm: termAt(state, lastIndex) ?? 0 };
}

/** Where the log ends as far as it is on disk. */
export function lastStoredOf(state: RaftState): LogPosition {
  const lastIndex = storedIndex(state);
  return { lastIndex, lastTerm: termAt(state, lastIndex) ?? 0 };
}

/**
 * Like `lastStoredOf`, but as if the checkpoint were on disk. A checkpoint that is still being saved has replaced
 * entries that this member acknowledged. The checkpoint is committed, so every later leader reaches it.
 */
export function lastPromisedOf(state: RaftState): LogPosition {
  const lastIndex = state.checkpoint.index + countStoredEntries(state.log);
  return { lastIndex, lastTerm: termAt(state, lastIndex) ?? 0 };
}

/** Whether the newest term and vote are on disk, so that what depends on them may be sent. */
export function voteIsStored({ voteStored, voteSequence }: RaftState): boolean {
  return voteStored >= voteSequence;
}

/**
 * Whether this member waits for its disk before it can promise more: for its term and vote, an entry, or the checkpoint
 * that its log begins with. It does not wait for its own checkpoints or for removals, which only free disk space.
 */
export function awaitsDisk(state: RaftState): boolean {
  if (!voteIsStored(state) || !checkpointIsStored(state)) return true;
  const { log } = state;
  for (let place = countStoredEntries(log); place < log.length; place += 1) {
    if (log[place]!.verified && !log[place]!.stored) return true;
  }
  return false;
}

/**
 * The index up to which this member promises to hold the log of its term's leader. Those entries are verified, on disk
 * and known to agree, and the term itself is on disk.
 */
export function acknowledgedIndex(state: RaftState): number {
  if (!voteIsStored(state) || state.standing === 'returning') return 0;
  const lastStoredIndex = storedIndex(state);
  return state.standing === 'leader' ? lastStoredIndex : Math.min(state.agreedIndex, lastStoredIndex);
}

/** The first unverified entry; undefined if there is none. */
export function firstUnverified<Held extends HeldEntry>(state: RaftState<Held>): Held | undefined {
  const place = countVerifiedEntries(state.log);
  return place < state.log.length ? state.log[place] : undefined;
}

/** Copies `followers` with some fields of one follower changed. */
export function withFollower(
  followers: readonly Follower[],
  node: string,
  fields: Partial<Omit<Follower, 'node'>>,
): readonly Follower[] {
  return followers.map((follower): Follower =>
    follower.node !== node
      ? follower
      : {
          node,
          nextIndex: fields.nextIndex ?? follower.nextIndex,
          matchIndex: fields.matchIndex ?? follower.matchIndex,
          answeredUs: fields.answeredUs ?? follower.answeredUs,
          repairSequence: fields.repairSequence ?? follower.repairSequence,
        },
  );
}

/** Committed entries after `index` that this member can apply, in order. */
export function committedAfter<Held extends HeldEntry>(state: RaftState<Held>, index: number): readonly Held[] {
  return entriesAfter(state, index, state.commitIndex);
}

/** The entries of the log after `index`, up to `last`. */
export function entriesAfter<Held extends HeldEntry>(
  { log, checkpoint }: RaftState<Held>,
  index: number,
  last: number,
): readonly Held[] {
  return last <= index ? [] : log.slice(Math.max(0, index - checkpoint.index), Math.max(0, last - checkpoint.index));
}
