/**
 * The leader's side of the log (Figure 2, Rules for Servers, Leaders).
 *
 * A leader sends an entry once it is on its own disk, at once and to all, without waiting for answers to earlier
 * frames. Frames of one connection keep their order; entries lost with a broken connection are detected when a later
 * frame fails the consistency check, and are then resent.
 */
import { present } from '../../kernel/assert.ts';
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { namesBlobs } from '../../kernel/storage/blobs.ts';
import type { Micros } from '../../kernel/time.ts';
import { advanceCommit } from './commitment.ts';
import { followConfiguration, isQuorum, withConfiguration } from './configurations.ts';
import { storeEntry } from './disk-records.ts';
import type { Follower, HeldEntry, RaftOptions, RaftState } from './member.ts';
import { entriesPerFrameMax, type EntriesAnswered } from './messages.ts';
import { entriesAfter, heldIndex, storedIndex, termAt, withFollower } from './rules.ts';
import { change, say, type RaftStep } from './step.ts';
import { resign, watchDisk } from './terms.ts';

/** Appends an entry of this leader's term and saves it; it is sent once it is on disk. */
export function appendEntry(step: RaftStep, fields: object): void {
  const { term, log } = step.state;
  const entry: HeldEntry = { ...fields, index: heldIndex(step.state) + 1, term, verified: true, stored: false };
  change(step, { log: [...log, entry] });
  storeEntry(step, entry);
  if (entry.configuration !== undefined) followConfiguration(step);
}

/** The followers that have answered within two election time-outs. */
export function answeringFollowers(state: RaftState, options: RaftOptions, nowUs: Micros): readonly Follower[] {
  return state.followers.filter(({ answeredUs }) => nowUs - answeredUs <= 2 * options.electionTimeout);
}

/**
 * Sends heartbeats. A leader that has not heard from a majority for two election time-outs may have been replaced, and
 * steps down (dissertation §6.2); so does one whose disk does not respond.
 */
export function heartbeatDue(step: RaftStep, options: RaftOptions, nowUs: Micros): void {
  watchDisk(step, options, nowUs);
  const { state } = step;
  if (state.standing !== 'leader') return;
  const heard = answeringFollowers(state, options, nowUs).map(({ node }) => node);
  if (isQuorum(state, [state.self, ...heard])) beat(step, options, nowUs);
  else resign(step);
}

/** Steps down; a no-op for members that do not lead. */
export function giveUpLead(step: RaftStep, reason: string): void {
  if (step.state.standing === 'leader') resign(step, reason);
}

/** Sends a frame to every other member, with what it lacks or empty. */
export function sendToAll(step: RaftStep): void {
  for (const { node } of step.state.followers) sendFrame(step, node);
}

/** Heartbeats without an answer, after which a follower may be waiting for blobs. */
const unansweredMax = 1.5;

/**
 * Sends a heartbeat to every follower. A follower that is still receiving blobs cannot answer the frames queued behind
 * them, so it gets a keep-alive that bypasses the queue. Once it answers, the next heartbeat is a regular frame again,
 * which reveals any loss.
 */
function beat(step: RaftStep, { heartbeatEvery }: RaftOptions, nowUs: Micros): void {
  for (const follower of step.state.followers) {
    const isLate = nowUs - follower.answeredUs > unansweredMax * heartbeatEvery;
    if (isLate && hasBlobsUnderWay(step, follower)) sendSignOfLife(step, follower.node);
    else sendFrame(step, follower.node);
  }
}

/** Whether blobs or large messages may be in transit to a follower, with all log frames queued behind them. */
function hasBlobsUnderWay({ state, contents }: RaftStep, { nextIndex, matchIndex }: Follower): boolean {
  const { log, checkpoint, commitIndex } = state;
  if (nextIndex - 1 <= matchIndex) return false;
  if (matchIndex < checkpoint.index) {
    return (contents.bytesOf?.(checkpoint) ?? 0) > limits.frameBytesMax || namesBlobs(checkpoint as Value);
  }
  const underWay = log.filter(({ index }) => index > matchIndex && index < nextIndex);
  const smallEntryBytesMax = limits.frameBytesMax / entriesPerFrameMax;
  if (underWay.some((entry) => (contents.bytesOf?.(entry) ?? 0) > smallEntryBytesMax)) return true;
  return namesBlobs(contents.sentWith(underWay, commitIndex) as Value);
}

/** Sends a keep-alive. It carries no log information, so it may overtake frames that do (see `isSignOfLife`). */
function sendSignOfLife(step: RaftStep, node: NodeId): void {
  const sequence = step.state.sequence + 1;
  change(step, { sequence });
  const { term, crashVector } = step.state;
  const beside = { ...step.contents.announced(step.state), ...step.contents.sentWith([], 0) };
  say(step, node, {
    kind: 'EntriesAppended',
    term,
    sequence,
    previousIndex: 0,
    previousTerm: 0,
    entries: [],
    commitIndex: 0,
    crashVector,
    ...beside,
  });
}

/**
 * Called when more of the leader's log is on disk: sends followers what they lack and tries to advance the commit
 * index.
 */
export function sendStored(step: RaftStep): void {
  const stored = storedIndex(step.state);
  for (const { node, nextIndex } of step.state.followers) if (nextIndex <= stored) sendFrame(step, node);
  advanceCommit(step);
}

function followerOf({ followers }: RaftState, node: NodeId): Follower {
  return present(
    followers.find((one) => one.node === node),
    'a follower among the members',
  );
}

/** Sends entries from the follower's nextIndex on, or the checkpoint if they are gone (§7). */
function sendFrame(step: RaftStep, node: NodeId): void {
  const { checkpoint } = step.state;
  const sequence = step.state.sequence + 1;
  change(step, { sequence });
  if (followerOf(step.state, node).nextIndex <= checkpoint.index) {
    const { term, crashVector } = step.state;
    say(step, node, {
      kind: 'CheckpointSent',
      term,
      sequence,
      checkpoint,
      crashVector,
      ...step.contents.announced(step.state),
    });
    advance(step, node, checkpoint.index + 1);
  } else {
    sendEntries(step, node, sequence);
  }
}

/** A frame takes no further entry once it has this size. */
const batchBytes = 4 * 1_048_576;

function firstBatch({ contents }: RaftStep, entries: readonly HeldEntry[]): readonly HeldEntry[] {
  if (contents.bytesOf === undefined) return entries;
  let bytes = 0;
  for (const [index, entry] of entries.entries()) {
    if (bytes >= batchBytes) return entries.slice(0, index);
    bytes += contents.bytesOf(entry);
  }
  return entries;
}

function sendEntries(step: RaftStep, node: NodeId, sequence: number): void {
  const { state, contents } = step;
  const { term, commitIndex, crashVector } = state;
  const { nextIndex } = followerOf(state, node);
  const last = Math.min(storedIndex(state), nextIndex - 1 + entriesPerFrameMax);
  const sent = firstBatch(step, entriesAfter(state, nextIndex - 1, last));
  const previousIndex = nextIndex - 1;
  say(step, node, {
    kind: 'EntriesAppended',
    term,
    sequence,
    previousIndex,
    previousTerm: present(termAt(state, previousIndex), 'the term of the entry before those that are sent'),
    entries: sent.map((entry) =>
      withConfiguration({ index: entry.index, term: entry.term, ...contents.sent(entry) }, entry.configuration),
    ),
    commitIndex,
    crashVector,
    ...contents.announced(state),
    ...contents.sentWith(sent, commitIndex),
  });
  if (sent.length > 0) advance(step, node, nextIndex + sent.length);
}

function advance(step: RaftStep, node: NodeId, nextIndex: number): void {
  change(step, { followers: withFollower(step.state.followers, node, { nextIndex }) });
}

/** An answer to a frame of this leader (Figure 2, Leaders 3 and 4). */
export function hearAnswer(
  step: RaftStep,
  from: NodeId,
  { term, sequence, accepted, index }: EntriesAnswered,
  nowUs: Micros,
): void {
  const { state } = step;
  if (state.standing !== 'leader' || term !== state.term) return;
  // A removed member may still answer.
  if (!state.followers.some(({ node }) => node === from)) return;
  change(step, { followers: withFollower(state.followers, from, { answeredUs: nowUs }) });
  const follower = followerOf(step.state, from);
  if (accepted) takeAcknowledgement(step, follower, Math.min(index, heldIndex(state)));
  // Ignore rejections of frames sent before nextIndex was last lowered: that already addressed their cause.
  else if (sequence >= follower.repairSequence && index < follower.nextIndex) {
    stepBack(step, follower, Math.max(index, 1));
  }
}

/** Leaders 3, if successful: update nextIndex and matchIndex. */
function takeAcknowledgement(step: RaftStep, { node, nextIndex, matchIndex }: Follower, index: number): void {
  const match = Math.max(matchIndex, index);
  const next = Math.max(nextIndex, match + 1);
  if (match > matchIndex || next > nextIndex) {
    change(step, { followers: withFollower(step.state.followers, node, { matchIndex: match, nextIndex: next }) });
  }
  advanceCommit(step);
  if (next <= storedIndex(step.state)) sendFrame(step, node);
}

/** Leaders 3, if refused: decrement nextIndex (here to where the follower says) and retry. */
function stepBack(step: RaftStep, { node }: Follower, nextIndex: number): void {
  change(step, {
    followers: withFollower(step.state.followers, node, { nextIndex, repairSequence: step.state.sequence + 1 }),
  });
  sendFrame(step, node);
}
