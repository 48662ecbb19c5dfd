/** A site that cannot train is *left out*: it tells the others why, joins no groups, and follows their state. */
import { leaveFor, releaseRefusal } from '../../../protocols/learning/learner/local-learner.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import { announce, othersOf } from './presence.ts';
import { changeSite, localStep } from './site.ts';
import type { Turn } from './turn.ts';

/** Ends this peer's training until its next start. The others hear `reason`, so it must quote nothing of the rows. */
export function leaveOut(turn: Turn, reason: string): void {
  const { peer } = turn;
  const told = toShortText(reason);
  changeSite(turn, { leftOut: { ...peer.site!.leftOut, [peer.self]: told } });
  Object.assign(peer, { update: null, failures: 0 });

  releaseRefusal(localStep(turn), { round: (peer.held?.round ?? 0) + 1, to: othersOf(peer), reason: told });
  announce(turn, othersOf(peer));
}

/** `leaveOut` for a reason of which the local learner has not warned the owner. */
export function warnAndLeaveOut(turn: Turn, reason: string): void {
  leaveFor(localStep(turn), reason);
  leaveOut(turn, reason);
}
