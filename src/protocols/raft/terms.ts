/**
 * How a member moves to a later term, and how a leader gives up its place: also when its disk answers nothing any more,
 * because it is full, hangs, or is slower than the others can wait for.
 *
 * A member with such a disk could go on talking: acknowledge heartbeats, refuse what comes from earlier terms, say that
 * it would vote. The others would count it as a member that can promise something. A leader that hears a majority which
 * cannot save keeps its place, decides nothing, and holds back members that could elect another one. So the member
 * stops sending until its disk answers again, and a leader resigns first. To the others it has crashed, as a minority
 * may at any time (§5.1, §5.5), or its messages are lost: safety needs neither, and any sound majority elects a leader
 * without it.
 *
 * It goes on listening, and follows what is decided.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { storeVote } from './disk-records.ts';
import type { RaftOptions, Standing } from './member.ts';
import { awaitsDisk } from './rules.ts';
import { change, note } from './turn.ts';
import type { Turn } from './turn.ts';

/**
 * Enters a later term with a vote, or with none yet (Figure 2, Rules for Servers, All Servers 2). What
 * others acknowledged and whom this member followed belongs to the term before.
 */
export function enterTerm(turn: Turn, term: number, votedFor: NodeId | null, standing: Standing = 'follower'): void {
  if (turn.state.standing === 'leader') noteSteppedDown(turn, 'higherTerm');
  change(turn, {
    term,
    votedFor,
    standing,
    voteOwed: null,
    leader: null,
    grantedBy: [],
    sequence: 0,
    agreedIndex: 0,
    followers: turn.state.followers.map((follower) => ({ ...follower, nextIndex: 1, matchIndex: 0, repairSequence: 0 })),
  });
  storeVote(turn);
}

/** A leader that hears no majority follows again, without a leader (dissertation §6.2). */
export function resign(turn: Turn, reason = 'noMajority'): void {
  noteSteppedDown(turn, reason);
  change(turn, { standing: 'follower', leader: null });
}

function noteSteppedDown(turn: Turn, reason: string): void {
  note(turn, 'leader-stepped-down', { term: turn.state.term, reason });
}

/** How many election time-outs a disk may take for one answer. */
const patienceTimeouts = 2;

/** Tracks how long the disk has been silent. Call it on regular events: heartbeats and messages. */
export function watchDisk(turn: Turn, { electionTimeout }: Pick<RaftOptions, 'electionTimeout'>, nowUs: Micros): void {
  const { diskWait } = turn.state;
  if (!awaitsDisk(turn.state)) {
    if (diskWait !== null) change(turn, { diskWait: null });
    return;
  }
  const sinceUs = diskWait?.sinceUs ?? nowUs;
  const isOverdue = nowUs - sinceUs > patienceTimeouts * electionTimeout;
  if (diskWait?.isOverdue === isOverdue) return;
  change(turn, { diskWait: { sinceUs, isOverdue } });
  if (isOverdue && turn.state.standing === 'leader') resign(turn, 'diskStuck');
}
