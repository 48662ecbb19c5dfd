/**
 * Finds an order of the calls of a collection by guessing that items were added in the order in which results show
 * them.
 *
 * Which of two overlapping calls came first may show only at the far end of a queue, so the plain search has twice the
 * work for each such pair. A guess only rules orders out: one that is found all the same is an order of the history.
 */
import { limits } from '../../kernel/limits.ts';
import type { Call, Machine } from './calls.ts';
import { firstAnswerSteps, operationsOf, stepsFor } from './decide.ts';
import type { Item, Items } from './items.ts';
import { OrderSearch, type Operation, type Turn } from './search.ts';

/** The first answer that shows an item. `place` is the share of that result which comes before the item. */
interface Sighting {
  readonly begun: number;
  readonly ended: number;
  readonly place: number;
  /** The fewest items of any result that shows it. */
  fewest: number;
}

type Guess = (sighting: Sighting, adder: Call) => Turn;

/** A moment between two ranks. */
const justBefore = (rank: number): number => rank - 0.5;

const asInList: Guess = ({ ended, place }) => ({ earliest: ended + place, latest: ended + place });
const asInSet: Guess = ({ fewest }, { begun }) => {
  // Items that appear together come in the order of their calls.
  const place = fewest + begun / limits.historyCallsMax;
  return { earliest: place, latest: place };
};
const asInQueue: Guess = ({ begun, ended }) => ({ earliest: justBefore(begun), latest: ended });
const inAnyOrder: Guess = () => ({ earliest: -Infinity, latest: Infinity });

/** A collection grows with its history, and each use of the model then costs more steps. */
const answerStepsPerCall = 50;
const stepsPerPairOfCalls = 4;

/** Tries a few likely orders of the items, and returns whether one of them explains the calls. False proves nothing. */
export function hasGuessedOrder(machine: Machine, calls: readonly Call[], items: Items): boolean {
  const operations = operationsOf(machine, calls).sort((a, b) => a.ended - b.ended || a.begun - b.begun);
  const sightings = new Map<Item, Sighting>();
  for (const { call, begun, ended } of operations) {
    const shown = items.shownBy(call);
    for (const [index, item] of shown.entries()) {
      const first = sightings.get(item);
      if (first === undefined) sightings.set(item, { begun, ended, place: index / shown.length, fewest: shown.length });
      else first.fewest = Math.min(first.fewest, shown.length);
    }
  }
  const hasLists = calls.some((call) => items.shownBy(call).length > 1);
  const answerSteps = firstAnswerSteps + answerStepsPerCall * calls.length;
  const stepsMax = stepsFor(calls.length, answerSteps) + stepsPerPairOfCalls * calls.length ** 2;
  return [...(hasLists ? [asInList, asInSet] : []), asInQueue, inAnyOrder].some((guess) => {
    const guessed = delayedToTurns(withTurns(operations, items, sightings, guess));
    if (guessed.some(({ begun, ended }) => begun > ended)) return false;
    return new OrderSearch(machine.start, guessed).run(answerSteps, stepsMax) === 'ordered';
  });
}

/** `operations` are in the order of their answers, and then of their beginnings. */
function withTurns(
  operations: readonly Operation[],
  items: Items,
  sightings: ReadonlyMap<Item, Sighting>,
  guess: Guess,
): Operation[] {
  const takers = operations.filter(({ call, effect }) => effect !== 'reads' && items.mayHaveTaken(call)).toReversed();
  return operations.flatMap((operation) => {
    const { call, ended } = operation;
    if (!items.isAddedBy(call)) return [operation];
    const sighting = sightings.get(call.input);
    if (sighting !== undefined) {
      return [{ ...operation, ended: Math.min(ended, justBefore(sighting.ended)), turn: guess(sighting, call) }];
    }
    if (guess === inAnyOrder && call.end === null) return [];
    // An item that no result shows is among the last, unless an open call has taken it.
    const takenAt = call.end === null ? Infinity : (takers.pop()?.begun ?? Infinity);
    // Nothing tells such items apart, so of the open ones only the oldest is tried.
    return [{ ...operation, likeness: call.name, turn: { earliest: justBefore(takenAt), latest: Infinity } }];
  });
}

/** The search compares the turns of calls under way only, so a call begins no earlier than those that it follows. */
function delayedToTurns(operations: readonly Operation[]): Operation[] {
  const adders = operations.filter(({ turn }) => turn !== undefined);
  const waiting = adders.toSorted((a, b) => b.turn!.latest - a.turn!.latest);
  const delayed = operations.filter(({ turn }) => turn === undefined);
  let begun = 0;
  for (const adder of adders.toSorted((a, b) => a.turn!.earliest - b.turn!.earliest)) {
    while ((waiting.at(-1)?.turn!.latest ?? Infinity) < adder.turn!.earliest) {
      begun = Math.max(begun, waiting.pop()!.begun);
    }
    delayed.push({ ...adder, begun: Math.max(begun, adder.begun) });
  }
  return delayed.map((operation) => ({ ...operation, begun: justBefore(operation.begun) }));
}
