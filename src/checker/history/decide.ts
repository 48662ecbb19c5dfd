/** Decides whether the calls of one part of a history are linearizable, and at which end they cease to be. */
import { limits } from '../../kernel/limits.ts';
import { callsUpTo, type Call, type Machine } from './calls.ts';
import { OrderSearch, type Operation } from './search.ts';

/** An answer for which no order was found. */
export interface Conflict {
  /** Whether there is none. Otherwise the search gave up. */
  readonly isProven: boolean;
  readonly unexplained: Operation;
  /** Operations that suffice for the conflict. */
  readonly operations: readonly Operation[];
  readonly otherResults: readonly string[];
}

/** A conflict with the call whose end completes it: the unexplained one, or one that was under way at its answer. */
export type Violation = Conflict & { readonly last: Call };

/** The steps for one answer after which a conflict is first looked for among the latest calls alone. */
export const firstAnswerSteps = 20_000;

/** Turns calls into the operations that the search puts in order. Declined calls are left out. */
export function operationsOf(machine: Machine, calls: readonly Call[]): Operation[] {
  const effective = calls.filter(({ end }) => end?.isDeclined !== true);
  return machine.behavioursOf(effective).map(({ effect, likeness, lastReadAt, apply }, index) => {
    const call = effective[index]!;
    const ended = call.end?.rank ?? Infinity;
    const result = call.end?.result ?? null;
    return { effect, likeness, lastReadAt, apply, call, begun: call.begun, ended, result, isOptional: false };
  });
}

/** The operations without the demands of some of them. Every order of the former gives one of the latter. */
export function relaxed(operations: readonly Operation[], isWaived: (operation: Operation) => boolean): Operation[] {
  return operations.flatMap((operation) => {
    if (!isWaived(operation)) return [operation];
    return operation.effect === 'reads' ? [] : [{ ...operation, isOptional: true }];
  });
}

/** The total number of steps that a search may take for a given number of calls. */
export const stepsFor = (calls: number, answerSteps: number): number =>
  2 * answerSteps + limits.orderStepsPerCall * calls;

/** The earliest violation; undefined if the calls are linearizable. One answer may take `answerStepsMax` steps. */
export function firstViolation(
  machine: Machine,
  calls: readonly Call[],
  answerStepsMax: number,
): Violation | undefined {
  const conflict = conflictIn(machine.start, operationsOf(machine, calls), answerStepsMax);
  if (conflict === undefined) return undefined;
  const { call, ended } = conflict.unexplained;
  if (!conflict.isProven) return { ...conflict, last: call };
  // The search knew how the calls under way would end. Until they did, they might have explained the answer.
  const underWay = calls.filter(({ begun, end }) => begun <= ended && end !== null && end.rank > ended);
  const asOpen = machine.behavioursOf(callsUpTo(underWay, ended));
  const telling = underWay
    .filter(({ end }, index) => asOpen[index]!.effect !== 'reads' && (end!.isDeclined || end!.result !== null))
    .sort((a, b) => a.end!.rank - b.end!.rank);
  if (telling.length === 0) return { ...conflict, last: call };
  const latest = telling.at(-1)!;
  const candidates = calls
    .filter(({ end }) => end !== null && end.rank >= ended && end.rank < latest.end!.rank)
    .sort((a, b) => a.end!.rank - b.end!.rank);
  let violation = { ...conflict, last: latest };
  // A bisection that begins with the likeliest candidate.
  for (let [low, high, next] = [0, candidates.length, 0]; low < high; next = (low + high) >> 1) {
    const last = candidates[next]!;
    const earlier = conflictIn(machine.start, operationsOf(machine, callsUpTo(calls, last.end!.rank)), answerStepsMax);
    if (earlier?.isProven === true) [violation, high] = [{ ...earlier, last }, next];
    else low = next + 1;
  }
  return violation;
}

function conflictIn(start: string, operations: readonly Operation[], answerStepsMax: number): Conflict | undefined {
  const search = new OrderSearch(start, operations);
  const stepsMax = stepsFor(operations.length, answerStepsMax);
  for (
    let answerSteps = Math.min(firstAnswerSteps, answerStepsMax);
    ;
    answerSteps = Math.min(10 * answerSteps, answerStepsMax)
  ) {
    const end = search.run(answerSteps, stepsMax);
    if (end === 'ordered') return undefined;
    const { unexplained, otherResults } = search;
    const begun = operations.filter((operation) => operation.begun <= unexplained.ended);
    const recent = recentConflict(start, begun, unexplained, answerSteps);
    const isProven = end === 'impossible' || recent !== undefined;
    if (isProven || answerSteps === answerStepsMax) {
      return { isProven, unexplained, otherResults, operations: recent ?? begun };
    }
  }
}

/**
 * Proves a conflict without the past. An overwrite makes the state before it irrelevant, so the calls that ended before
 * it are left out, and those that overlap it are waived.
 */
function recentConflict(
  start: string,
  operations: readonly Operation[],
  unexplained: Operation,
  stepsMax: number,
): Operation[] | undefined {
  const overwrites = operations
    .filter(({ effect, ended }) => effect === 'overwrites' && ended < unexplained.begun)
    .sort((a, b) => b.begun - a.begun);
  for (let back = 1; back <= overwrites.length; back *= 2) {
    const first = overwrites[back - 1]!;
    const recent = relaxed(
      operations.filter(({ ended }) => ended >= first.begun),
      (operation) => operation !== first && operation.begun <= first.ended,
    );
    const end = new OrderSearch(start, recent, unexplained.ended).run(stepsMax, stepsMax);
    if (end !== 'ordered') return end === 'impossible' ? recent : undefined;
  }
  return undefined;
}
