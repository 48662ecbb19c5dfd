/**
 * Reduce-scatter and all-gather round a ring (P. Patarasuk and X. Yuan, "Bandwidth optimal all-reduce algorithms for
 * clusters of workstations", 2009). A member skips a successor that does not confirm. What is lost in any other way is
 * asked for directly.
 */
import type { PartPassed, PartReduced } from './messages.ts';
import { blame, changePart, isRobust, noMean, ownWeight, seedFor, startJob, tell, type Turn } from './session.ts';
import type { AddInput, AddResult } from './tasks.ts';

/** Hops from one place to another; a whole lap to the same place. */
export const hops = (from: number, to: number, size: number): number => ((to - from + size - 1) % size) + 1;

/** A mean ends at its reducer, and a result just before it. */
function sendToSuccessor(turn: Turn, message: PartPassed | PartReduced): void {
  const {
    me,
    parts: { length: size },
    ring: { stride },
  } = turn.session;
  const reach = hops(me, message.part, size) - (message.kind === 'PartReduced' ? 1 : 0);
  if (stride <= reach && stride < size) tell(turn, (me + stride) % size, message);
}

export function passOn(turn: Turn, message: PartPassed | PartReduced): void {
  const { session, commands } = turn;
  const before = commands.length;
  sendToSuccessor(turn, message);
  const { stride, unconfirmed, dueUs } = session.ring;
  if (unconfirmed === null || commands.length === before) return;
  session.ring = { stride, unconfirmed: [...unconfirmed, message], dueUs: dueUs ?? turn.nowUs + session.plan.stepUs };
}

export function confirmSuccessor({ session }: Turn, from: number): void {
  const { stride } = session.ring;
  if (from === (session.me + stride) % session.parts.length) session.ring = { stride, unconfirmed: null, dueUs: null };
}

export function skipSilentSuccessor(turn: Turn): void {
  const { stride, unconfirmed, dueUs } = turn.session.ring;
  if (unconfirmed === null || dueUs === null || turn.nowUs < dueUs) return;
  turn.session.ring = { stride: stride + 1, unconfirmed: [], dueUs: null };
  for (const message of unconfirmed) passOn(turn, message);
}

/** Adds this member's values to a mean that passes through it. */
export function addOwn(turn: Turn, from: number, message: PartPassed): void {
  const {
    session,
    settings: { compression },
  } = turn;
  const { part, values, weight } = message;
  // Under a robust rule a member feeds back only the error of its own piece, which no other member can inflate.
  const isExact = !isRobust(turn);
  startJob(turn, { what: 'add', from, message }, `${part}`, {
    compression,
    span: session.plan.spans[part]!,
    passed: values === null ? null : { values, weight },
    ownWeight: ownWeight(turn),
    own: isExact ? (session.owed ?? session.beginning.vector) : session.parts[part]!.piece!,
    isExact,
    seed: seedFor(turn, `add ${part}`, session.me),
  } satisfies AddInput);
}

/** If the mean was unfit, this member starts another, and the reducer asks the earlier members directly. */
export function finishAddition(
  turn: Turn,
  from: number,
  message: PartPassed,
  { values, error, unfit }: AddResult,
): void {
  if (unfit !== null) blame(turn, from, 'unfitPart', `part ${message.part}: ${unfit}`);
  const { weight, contributors } = unfit === null ? message : noMean;
  changePart(turn, message.part, { hopError: error });
  passOn(turn, {
    ...message,
    values,
    weight: weight + ownWeight(turn),
    contributors: [...contributors, turn.session.me],
  });
}
