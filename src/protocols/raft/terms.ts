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
import type { RaftOptions, RaftRole } from './member.ts';
import { awaitsDisk } from './rules.ts';
import { change, note, type RaftStep } from './step.ts';

/**
 * Enters a later term with a vote, or with none yet (Figure 2, Rules for Servers, All Servers 2). Resets the
 * acknowledgements and the leader of the previous term.
 */
export function enterTerm(
  step: RaftStep,
  term: number,
  votedFor: NodeId | null,
  standing: RaftRole = 'follower',
): void {
  if (step.state.standing === 'leader') noteSteppedDown(step, 'higherTerm');
  change(step, {
    term,
    votedFor,
    standing,
    voteOwed: null,
    leader: null,
    grantedBy: [],
    sequence: 0,
    agreedIndex: 0,
    followers: step.state.followers.map((follower) => ({
      ...follower,
      nextIndex: 1,
      matchIndex: 0,
      repairSequence: 0,
    })),
  });
  storeVote(step);
}

/** The leader steps down and becomes a follower, by default because it hears from no majority (dissertation §6.2). */
export function resign(step: RaftStep, reason = 'noMajority'): void {
  noteSteppedDown(step, reason);
  change(step, { standing: 'follower', leader: null });
}

function noteSteppedDown(step: RaftStep, reason: string): void {
  note(step, 'leader-stepped-down', { term: step.state.term, reason });
}

/** How many election time-outs a disk may take for one answer. */
const patienceTimeouts = 2;

/** Tracks how long the disk has been silent. Call it on regular events: heartbeats and messages. */
export function watchDisk(
  step: RaftStep,
  { electionTimeout }: Pick<RaftOptions, 'electionTimeout'>,
  nowUs: Micros,
): void {
  const { diskWait } = step.state;
  if (!awaitsDisk(step.state)) {
    if (diskWait !== null) change(step, { diskWait: null });
    return;
  }
  const sinceUs = diskWait?.sinceUs ?? nowUs;
  const isOverdue = nowUs - sinceUs > patienceTimeouts * electionTimeout;
  if (diskWait?.isOverdue === isOverdue) return;
  change(step, { diskWait: { sinceUs, isOverdue } });
  if (isOverdue && step.state.standing === 'leader') resign(step, 'diskStuck');
}
