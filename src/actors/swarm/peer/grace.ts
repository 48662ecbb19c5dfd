/**
 * The grace period of all-reduce. Its deadlines are extended while every member's heartbeats name the group, because
 * missing parts are then only under way on a slow line. Once a member is lost, the deadlines run out as usual.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { allReduceWakeUs } from '../../../protocols/swarm/all-reduce/all-reduce.ts';
import type { Peer, PeerStep } from './step.ts';

/** Parts go to their reducers, and results come back. */
const stepsOfAllReduce = 2;

/** Call this when an all-reduce begins. Returns whether it has a grace. */
export function beginGrace(step: PeerStep): boolean {
  const { reducingGraceUs } = step.state.options;
  if (reducingGraceUs === undefined) return false;
  step.set({ grace: { beganAt: step.mono, endedAt: null, extendedUs: 0, leftUs: stepsOfAllReduce * reducingGraceUs } });
  return true;
}

/** Call this when an all-reduce has its outcome. */
export function endGrace(step: PeerStep): void {
  if (step.state.grace !== undefined) step.set({ grace: { ...step.state.grace, endedAt: step.mono } });
}

/** Parts may have been lost with a member's link, so its return does not renew the grace. */
export function cancelGrace(step: PeerStep, lost: NodeId): void {
  const { grace, group } = step.state;
  if (grace === undefined || !group?.members.some((member) => member.peer === lost)) return;
  step.set({ grace: { ...grace, leftUs: 0 } });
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
export function extendIfAllWork(step: PeerStep): void {
  const { grace, group, heard, self, options } = step.state;
  if (grace === undefined || grace.leftUs <= 0 || group === null || step.mono < reducingDueAt(step.state)) return;

  const working = new Set([self, ...heard.filter((one) => one.group === group.id).map((one) => one.peer)]);
  if (!group.members.every((member) => working.has(member.peer))) return;

  const addedUs = step.mono - reducingDueAt(step.state) + options.heartbeatEvery;
  step.set({ grace: { ...grace, extendedUs: grace.extendedUs + addedUs, leftUs: grace.leftUs - addedUs } });
}

/** How long the latest all-reduce has taken, or 0 without a grace. Other members may need as long again to end it. */
export const reducingTimeUs = ({ state: { grace }, mono }: PeerStep): Micros =>
  grace === undefined ? 0 : (grace.endedAt ?? mono) - grace.beganAt;
