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
import { resign, watchDisk } from './terms.ts';
import { change, say, type Turn } from './turn.ts';

/** Appends an entry of this leader's term and saves it; it is sent once it is on disk. */
export function appendEntry(turn: Turn, fields: object): void {
  const { term, log } = turn.state;
  const entry: HeldEntry = { ...fields, index: heldIndex(turn.state) + 1, term, verified: true, stored: false };
  change(turn, { log: [...log, entry] });
  storeEntry(turn, entry);
  if (entry.configuration !== undefined) followConfiguration(turn);
}

/** The followers that have answered within two election time-outs. */
export function answeringFollowers(state: RaftState, options: RaftOptions, nowUs: Micros): readonly Follower[] {
  return state.followers.filter(({ answeredUs }) => nowUs - answeredUs <= 2 * options.electionTimeout);
}

/**
 * Sends heartbeats. A leader that has not heard from a majority for two election time-outs may have been replaced, and
 * steps down (dissertation §6.2); so does one whose disk does not respond.
 */
export function heartbeatDue(turn: Turn, options: RaftOptions, nowUs: Micros): void {
  watchDisk(turn, options, nowUs);
  const { state } = turn;
  if (state.standing !== 'leader') return;
  const heard = answeringFollowers(state, options, nowUs).map(({ node }) => node);
  if (isQuorum(state, [state.self, ...heard])) beat(turn, options, nowUs);
  else resign(turn);
}

/** Steps down; a no-op for members that do not lead. */
export function giveUpLead(turn: Turn, reason: string): void {
  if (turn.state.standing === 'leader') resign(turn, reason);
}

/** Sends a frame to every other member, with what it lacks or empty. */
export function sendToAll(turn: Turn): void {
  for (const { node } of turn.state.followers) sendFrame(turn, node);
}

/** Heartbeats without an answer, after which a follower may be waiting for blobs. */
const unansweredMax = 1.5;

/**
 * Sends a heartbeat to every follower. A follower that is still receiving blobs cannot answer the frames queued behind
 * them, so it gets a keep-alive that bypasses the queue. Once it answers, the next heartbeat is a regular frame again,
 * which reveals any loss.
 */
function beat(turn: Turn, { heartbeatEvery }: RaftOptions, nowUs: Micros): void {
  for (const follower of turn.state.followers) {
    const isLate = nowUs - follower.answeredUs > unansweredMax * heartbeatEvery;
    if (isLate && hasBlobsUnderWay(turn, follower)) sendSignOfLife(turn, follower.node);
    else sendFrame(turn, follower.node);
  }
}

/** Whether blobs or large messages may be in transit to a follower, with all log frames queued behind them. */
function hasBlobsUnderWay({ state, contents }: Turn, { nextIndex, matchIndex }: Follower): boolean {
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
function sendSignOfLife(turn: Turn, node: NodeId): void {
  const sequence = turn.state.sequence + 1;
  change(turn, { sequence });
  const { term, crashVector } = turn.state;
  const beside = { ...turn.contents.announced(turn.state), ...turn.contents.sentWith([], 0) };
  say(turn, node, {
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
export function sendStored(turn: Turn): void {
  const stored = storedIndex(turn.state);
  for (const { node, nextIndex } of turn.state.followers) if (nextIndex <= stored) sendFrame(turn, node);
  advanceCommit(turn);
}

function followerOf({ followers }: RaftState, node: NodeId): Follower {
  return present(
    followers.find((one) => one.node === node),
    'a follower among the members',
  );
}

/** Sends entries from the follower's nextIndex on, or the checkpoint if they are gone (§7). */
function sendFrame(turn: Turn, node: NodeId): void {
  const { checkpoint } = turn.state;
  const sequence = turn.state.sequence + 1;
  change(turn, { sequence });
  if (followerOf(turn.state, node).nextIndex <= checkpoint.index) {
    const { term, crashVector } = turn.state;
    say(turn, node, {
      kind: 'CheckpointSent',
      term,
      sequence,
      checkpoint,
      crashVector,
      ...turn.contents.announced(turn.state),
    });
    advance(turn, node, checkpoint.index + 1);
  } else {
    sendEntries(turn, node, sequence);
  }
}

/** A frame takes no further entry once it has this size. */
const batchBytes = 4 * 1_048_576;

function firstBatch({ contents }: Turn, entries: readonly HeldEntry[]): readonly HeldEntry[] {
  if (contents.bytesOf === undefined) return entries;
  let bytes = 0;
  for (const [index, entry] of entries.entries()) {
    if (bytes >= batchBytes) return entries.slice(0, index);
    bytes += contents.bytesOf(entry);
  }
  return entries;
}

function sendEntries(turn: Turn, node: NodeId, sequence: number): void {
  const { state, contents } = turn;
  const { term, commitIndex, crashVector } = state;
  const { nextIndex } = followerOf(state, node);
  const last = Math.min(storedIndex(state), nextIndex - 1 + entriesPerFrameMax);
  const sent = firstBatch(turn, entriesAfter(state, nextIndex - 1, last));
  const previousIndex = nextIndex - 1;
  say(turn, node, {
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
  if (sent.length > 0) advance(turn, node, nextIndex + sent.length);
}

function advance(turn: Turn, node: NodeId, nextIndex: number): void {
  change(turn, { followers: withFollower(turn.state.followers, node, { nextIndex }) });
}

/** An answer to a frame of this leader (Figure 2, Leaders 3 and 4). */
export function hearAnswer(
  turn: Turn,
  from: NodeId,
  { term, sequence, accepted, index }: EntriesAnswered,
  nowUs: Micros,
): void {
  const { state } = turn;
  if (state.standing !== 'leader' || term !== state.term) return;
  // A removed member may still answer.
  if (!state.followers.some(({ node }) => node === from)) return;
  change(turn, { followers: withFollower(state.followers, from, { answeredUs: nowUs }) });
  const follower = followerOf(turn.state, from);
  if (accepted) takeAcknowledgement(turn, follower, Math.min(index, heldIndex(state)));
  // Ignore rejections of frames sent before nextIndex was last lowered: that already addressed their cause.
  else if (sequence >= follower.repairSequence && index < follower.nextIndex) {
    stepBack(turn, follower, Math.max(index, 1));
  }
}

/** Leaders 3, if successful: update nextIndex and matchIndex. */
function takeAcknowledgement(turn: Turn, { node, nextIndex, matchIndex }: Follower, index: number): void {
  const match = Math.max(matchIndex, index);
  const next = Math.max(nextIndex, match + 1);
  if (match > matchIndex || next > nextIndex) {
    change(turn, { followers: withFollower(turn.state.followers, node, { matchIndex: match, nextIndex: next }) });
  }
  advanceCommit(turn);
  if (next <= storedIndex(turn.state)) sendFrame(turn, node);
}

/** Leaders 3, if refused: decrement nextIndex (here to where the follower says) and retry. */
function stepBack(turn: Turn, { node }: Follower, nextIndex: number): void {
  change(turn, {
    followers: withFollower(turn.state.followers, node, { nextIndex, repairSequence: turn.state.sequence + 1 }),
  });
  sendFrame(turn, node);
}
