/** The wait for late sites before the first round. Without it, a small model is finished before they have started. */
import { enterPhase, type PeerStep } from './step.ts';

/** Once any peer has trained, the others follow it. */
function isSiteAwaited(step: PeerStep): boolean {
  const { joinBy = 0, held, heard, setup } = step.state;
  if (step.mono >= joinBy || held!.round > 0) return false;
  return heard.length + 1 < setup.peers.length && heard.every(({ speed }) => speed === 0);
}

/** Waits if a site may still come, and returns whether it does. A wait that has ended does not begin again. */
export function awaitLateSites(step: PeerStep): boolean {
  const isAwaited = isSiteAwaited(step);
  if (isAwaited) enterPhase(step, 'following', step.state.joinBy! - step.mono);
  else if (step.state.joinBy !== undefined) step.set({ joinBy: 0 });
  return isAwaited;
}

/** Whether the peer waits for late sites, and need not any more. Only this wait gives `following` a deadline. */
export const canStopWaiting = (step: PeerStep): boolean =>
  step.state.phase === 'following' && step.state.deadline !== null && !isSiteAwaited(step);
