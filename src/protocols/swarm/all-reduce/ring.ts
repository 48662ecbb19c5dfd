/**
 * Reduce-scatter and all-gather round a ring (P. Patarasuk and X. Yuan, "Bandwidth optimal all-reduce algorithms for
 * clusters of workstations", 2009). A member skips a successor that does not confirm. What is lost in any other way is
 * asked for directly.
 */
import type { PartPassed, PartReduced } from './messages.ts';
import {
  blame,
  changePart,
  isRobust,
  noMean,
  ownWeight,
  seedFor,
  startJob,
  sendToMember,
  type AllReduceStep,
} from './session.ts';
import type { AddInput, AddResult } from './tasks.ts';

/** Hops from one place to another; a whole lap to the same place. */
export const hops = (from: number, to: number, size: number): number => ((to - from + size - 1) % size) + 1;

/** Sends a message one hop on, and returns whether it did. A mean ends at its reducer, and a result just before. */
function sendToSuccessor(step: AllReduceStep, message: PartPassed | PartReduced): boolean {
  const {
    me,
    parts: { length: size },
    ring: { stride },
  } = step.state;
  const reach = hops(me, message.part, size) - (message.kind === 'PartReduced' ? 1 : 0);
  if (stride > reach || stride >= size) return false;
  sendToMember(step, (me + stride) % size, message);
  return true;
}

/** Passes a message along the ring, and keeps it until the successor confirms that it is alive. */
export function passOn(step: AllReduceStep, message: PartPassed | PartReduced): void {
  const isSent = sendToSuccessor(step, message);
  const { stride, unconfirmed, dueUs } = step.state.ring;
  if (unconfirmed === null || !isSent) return;
  step.set({
    ring: { stride, unconfirmed: [...unconfirmed, message], dueUs: dueUs ?? step.mono + step.state.plan.stepUs },
  });
}

export function confirmSuccessor(step: AllReduceStep, from: number): void {
  const { stride } = step.state.ring;
  if (from === (step.state.me + stride) % step.state.parts.length) {
    step.set({ ring: { stride, unconfirmed: null, dueUs: null } });
  }
}

export function skipSilentSuccessor(step: AllReduceStep): void {
  const { stride, unconfirmed, dueUs } = step.state.ring;
  if (unconfirmed === null || dueUs === null || step.mono < dueUs) return;
  step.set({ ring: { stride: stride + 1, unconfirmed: [], dueUs: null } });
  for (const message of unconfirmed) passOn(step, message);
}

/** Adds this member's values to a mean that passes through it. */
export function addOwn(step: AllReduceStep, from: number, message: PartPassed): void {
  const session = step.state;
  const { compression } = step.settings;
  const { part, values, weight } = message;
  // Under a robust rule a member feeds back only the error of its own piece, which no other member can inflate.
  const isExact = !isRobust(step);
  startJob(step, { what: 'add', from, message }, `${part}`, {
    compression,
    span: session.plan.spans[part]!,
    passed: values === null ? null : { values, weight },
    ownWeight: ownWeight(step),
    own: isExact ? (session.owed ?? session.beginning.vector) : session.parts[part]!.piece!,
    isExact,
    seed: seedFor(step, `add ${part}`, session.me),
  } satisfies AddInput);
}

/** If the mean was unfit, this member starts another, and the reducer asks the earlier members directly. */
export function finishAddition(
  step: AllReduceStep,
  from: number,
  message: PartPassed,
  { values, error, unfit }: AddResult,
): void {
  if (unfit !== null) blame(step, from, 'unfitPart', `part ${message.part}: ${unfit}`);
  const { weight, contributors } = unfit === null ? message : noMean;
  changePart(step, message.part, { hopError: error });
  passOn(step, {
    ...message,
    values,
    weight: weight + ownWeight(step),
    contributors: [...contributors, step.state.me],
  });
}
