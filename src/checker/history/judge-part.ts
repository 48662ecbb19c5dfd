/** Judges one part of a history, such as one key, with the cheapest means that decides it. */
import { partitionPoint } from '../../kernel/collections/binary-search.ts';
import { UserMistake } from '../../kernel/user-code/user-calls.ts';
import { callsUpTo, type Call, type HistoryModel, type Machine } from './calls.ts';
import { firstAnswerSteps, firstViolation, operationsOf } from './decide.ts';
import type { JudgedPart } from './explain.ts';
import { findProjectedViolation } from './few-items.ts';
import { hasGuessedOrder } from './item-order.ts';
import { Items } from './items.ts';

/** Undefined if the calls are linearizable. The plain search may take `answerSteps` steps for one answer. */
export function judgePart(model: HistoryModel, calls: readonly Call[], answerSteps: number): JudgedPart | undefined {
  const items = itemsIn(model, calls);
  if (items === undefined) return judgeBySearch(model, calls, answerSteps);
  const machine = model.newMachine();
  if (hasGuessedOrder(machine, calls, items)) return undefined;
  const brief = judgeBySearch(model, calls, firstAnswerSteps);
  if (brief?.violation.isProven !== false) return brief;
  const last = firstUnguessed(machine, calls, items);
  const known = callsUpTo(calls, last.end!.rank);
  const judged =
    unlessModelThrows(() => findProjectedViolation({ model, calls: known, items }, last)) ??
    judgeBySearch(model, calls, answerSteps);
  if (judged?.violation.isProven !== false || judged.violation.unexplained.ended >= last.end!.rank) return judged;
  // The guesses came further than the plain search, so theirs is the answer to look at.
  const operations = operationsOf(judged.machine, known);
  const unexplained = operations.find(({ call }) => call === last);
  return unexplained ? { ...judged, violation: { ...judged.violation, unexplained, operations, last } } : judged;
}

function judgeBySearch(model: HistoryModel, calls: readonly Call[], answerSteps: number): JudgedPart | undefined {
  const machine = model.newMachine();
  const violation = firstViolation(machine, calls, answerSteps);
  return violation && { machine, calls, violation };
}

/** Finds the items that the calls add to a collection. Returns undefined unless the calls look like those of one. */
function itemsIn(model: HistoryModel, calls: readonly Call[]): Items | undefined {
  if (calls.every(({ end }) => end?.value === undefined)) return undefined;
  const changes = operationsOf(model.newMachine(), calls).filter(({ effect }) => effect === 'changes');
  const items = new Items(
    calls,
    changes.map(({ call }) => call),
  );
  return items.adding.size > 0 ? items : undefined;
}

/** The call from whose end on no order is guessed. */
function firstUnguessed(machine: Machine, calls: readonly Call[], items: Items): Call {
  const ended = calls.filter(({ end }) => end !== null).sort((a, b) => a.end!.rank - b.end!.rank);
  const first = partitionPoint(ended.length - 1, (index) =>
    hasGuessedOrder(machine, callsUpTo(calls, ended[index]!.end!.rank), items),
  );
  return ended[first]!;
}

/** A model need not cope with calls in an order that the history rules out, or with some of them missing. */
function unlessModelThrows(judge: () => JudgedPart | undefined): JudgedPart | undefined {
  try {
    return judge();
  } catch (error) {
    if (error instanceof UserMistake) return undefined;
    throw error;
  }
}
