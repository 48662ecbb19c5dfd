/** A site that cannot train is *left out*: it tells the others why, joins no groups, and follows their state. */
import { observeSiteLeft, logRefusalRelease } from '../../../protocols/learning/learner/local-learner.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import { sendStatus, othersOf } from './presence.ts';
import { changeSite } from './site.ts';
import type { PeerStep } from './step.ts';

/** Ends this peer's training until its next start. The others hear `reason`, so it must quote nothing of the rows. */
export function leaveOut(step: PeerStep, reason: string): void {
  const peer = step.state;
  const shortReason = toShortText(reason);
  changeSite(step, { leftOut: { ...peer.site!.leftOut, [peer.self]: shortReason } });
  step.set({ update: null, failures: 0 });

  logRefusalRelease(step, { round: (peer.held?.round ?? 0) + 1, to: othersOf(peer), reason: shortReason });
  sendStatus(step, othersOf(peer));
}

/** `leaveOut` for a reason of which the local learner has not warned the owner. */
export function warnAndLeaveOut(step: PeerStep, reason: string): void {
  observeSiteLeft(step, reason);
  leaveOut(step, reason);
}
