/**
 * Extends the deadlines of all-reduce while every member's heartbeats name the group. What is missing is then under way
 * on a slow line. Once a member is lost, the deadlines run out as usual.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { allReduceWakeUs } from '../../../protocols/swarm/all-reduce/all-reduce.ts';
import type { Peer, Turn } from './turn.ts';

/** Parts go to their reducers, and results come back. */
const stepsOfAllReduce = 2;

/** Call this when an all-reduce begins. Returns whether it has a grace. */
export function beginGrace({ peer, now }: Turn): boolean {
  const { reducingGraceUs } = peer.options;
  if (reducingGraceUs === undefined) return false;
  peer.grace = { beganAt: now, endedAt: null, extendedUs: 0, leftUs: stepsOfAllReduce * reducingGraceUs };
  return true;
}

/** Call this when an all-reduce has its outcome. */
export function endGrace({ peer, now }: Turn): void {
  if (peer.grace !== undefined) peer.grace = { ...peer.grace, endedAt: now };
}

/** Parts may have been lost with a member's link, so its return does not renew the grace. */
export function cancelGrace({ peer }: Turn, lost: NodeId): void {
  if (peer.grace === undefined || !peer.group?.members.some((member) => member.peer === lost)) return;
  peer.grace = { ...peer.grace, leftUs: 0 };
}

/** The group that the peer's heartbeats name, if any. */
export function activeGroupOf({ grace, phase, allReduce }: Peer): string | undefined {
  const [session] = allReduce.sessions;
  if (grace === undefined || session === undefined) return undefined;
  return phase === 'reducing' || session.shared !== null ? session.beginning.group : undefined;
}

/** The next deadline of all-reduce, on the peer's clock. */
export const reducingDueAt = ({ allReduce, grace }: Peer): Micros =>
  (allReduceWakeUs(allReduce) ?? Infinity) + (grace?.extendedUs ?? 0);

/** Puts off a deadline that has come, by one heartbeat. */
export function extendIfAllWork({ peer, now }: Turn): void {
  const { grace, group, heard, self, options } = peer;
  if (grace === undefined || grace.leftUs <= 0 || group === null || now < reducingDueAt(peer)) return;

  const working = new Set([self, ...heard.filter((one) => one.group === group.id).map((one) => one.peer)]);
  if (!group.members.every((member) => working.has(member.peer))) return;

  const addedUs = now - reducingDueAt(peer) + options.heartbeatEvery;
  peer.grace = { ...grace, extendedUs: grace.extendedUs + addedUs, leftUs: grace.leftUs - addedUs };
}

/** How long the latest all-reduce has taken, or 0 without a grace. Other members may need as long again to end it. */
export const reducingTimeUs = ({ peer: { grace }, now }: Turn): Micros =>
  grace === undefined ? 0 : (grace.endedAt ?? now) - grace.beganAt;
