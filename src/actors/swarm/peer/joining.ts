/** The wait for late sites before the first round. Without it, a small model is finished before they have started. */
import { enter, type Turn } from './turn.ts';

/** Once any peer has trained, the others follow it. */
function isSiteAwaited({ peer: { joinBy = 0, held, heard, setup }, now }: Turn): boolean {
  if (now >= joinBy || held!.round > 0) return false;
  return heard.length + 1 < setup.peers.length && heard.every(({ speed }) => speed === 0);
}

/** Waits if a site may still come, and returns whether it does. A wait that has ended does not begin again. */
export function awaitLateSites(turn: Turn): boolean {
  const { peer, now } = turn;
  const isAwaited = isSiteAwaited(turn);
  if (isAwaited) enter(turn, 'following', peer.joinBy! - now);
  else if (peer.joinBy !== undefined) peer.joinBy = 0;
  return isAwaited;
}

/** Whether the peer waits for late sites, and need not any more. Only this wait gives `following` a deadline. */
export const canStopWaiting = (turn: Turn): boolean =>
  turn.peer.phase === 'following' && turn.peer.deadline !== null && !isSiteAwaited(turn);
