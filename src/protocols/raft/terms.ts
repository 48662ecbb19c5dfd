/**
 * How a member enters a higher term, and how a leader steps down, including when its disk is full, hangs or is too
 * slow.
 *
 * A member with such a disk could keep acknowledging heartbeats, rejecting stale terms and granting pre-votes, and the
 * others would count it as healthy. A leader that hears from a majority which cannot save stays leader, commits
 * nothing, and blocks members that could elect another. So the member stops sending until its disk responds again, and
 * a leader steps down first. To the others this looks like a crash, which a minority may suffer at any time (§5.1,
 * §5.5), or like message loss. Neither affects safety, and any healthy majority elects a leader without it.
 *
 * The member keeps receiving messages and tracking commits.
 */
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { storeVote } from './disk-records.ts';
import type { RaftOptions, Standing } from './member.ts';
import { awaitsDisk } from './rules.ts';
import { change, note, type Turn } from './turn.ts';

/**
 * Enters a later term with a vote, or with none yet (Figure 2, Rules for Servers, All Servers 2). Resets the
 * acknowledgements and the leader of the previous term.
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
    followers: turn.state.followers.map((follower) => ({
      ...follower,
      nextIndex: 1,
      matchIndex: 0,
      repairSequence: 0,
    })),
  });
  storeVote(turn);
}

/** The leader steps down and becomes a follower, by default because it hears from no majority (dissertation §6.2). */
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
