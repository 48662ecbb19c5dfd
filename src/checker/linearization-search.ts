/**
 * Searches for a sequential order of one object's operations, for linearizability.ts: Wing & Gong (1993) with Lowe's
 * memoization (2017).
 *
 * It places next an operation whose predecessors are all placed, and which gives its recorded result there. It
 * backtracks when no operation can follow. The placed set is closed under predecessors, so the operations that may come
 * next identify it. The memo is keyed by those and the state in place of Lowe's bit set, so its keys stay short in long
 * histories. The search is iterative, and bounded by a number of steps.
 */
import { isObject } from '../kernel/user-code/user-calls.ts';
import type { HistoricOperation, LinearizationRequest, SequentialSpecification } from './linearizability.ts';
import { changedState } from './state-words.ts';

/** Steps between two checks for cancellation. */
const stepsBetweenAsking = 256;

export type Search<Result> =
  | { readonly kind: 'found'; readonly order: readonly number[]; readonly steps: number }
  | {
      readonly kind: 'stuck';
      /** The longest order that was found. */
      readonly order: readonly number[];
      readonly refused: readonly Refusal<Result>[];
    }
  | { readonly kind: 'stopped'; readonly because: string };

interface Refusal<Result> {
  readonly index: number;
  readonly expected: Result;
}

/** A place in the search: what is placed so far, and what may come next. */
interface Place<State, Result> {
  readonly state: State;
  /** Operations not placed whose predecessors all are, ascending. */
  readonly ready: readonly number[];
  readonly moves: readonly Move<State>[];
  readonly refused: readonly Refusal<Result>[];
  /** Moves that were tried. */
  tried: number;
}

interface Move<State> {
  readonly index: number;
  readonly state: State;
  readonly key: string;
}

type History<Operation, Result> = readonly HistoricOperation<Operation, Result>[];

/** Looks for an order of all operations that returned, and of pending ones as needed. */
export function searchOrder<State, Operation, Result>(
  operations: History<Operation, Result>,
  specification: SequentialSpecification<State, Operation, Result> &
    Pick<LinearizationRequest<State, Operation, Result>, 'stopped'>,
  stepsMax: number,
): Search<Result> {
  const { start, key, stopped } = specification;
  const followers = followersOf(operations);
  const missing = Int32Array.from(operations, ({ after }) => new Set(after).size);
  let unplaced = operations.filter(({ result }) => result !== undefined).length;
  let steps = 0;
  let askedAt = 0;
  const seen = new Set<string>();
  const order: number[] = [];
  let longest: { order: readonly number[]; refused: readonly Refusal<Result>[]; unplaced: number } | undefined;

  const openPlace = (state: State, stateKey: string, ready: readonly number[]): Place<State, Result> => {
    const { moves, refused, tried } = movesFrom(operations, specification, { state, stateKey, ready });
    steps += tried;
    return { state, ready, moves, refused, tried: 0 };
  };

  const places = [openPlace(start, key(start), readyAtFirst(missing))];
  for (;;) {
    if (unplaced === 0) return { kind: 'found', order, steps };
    if (steps > stepsMax) return { kind: 'stopped', because: `no answer within ${stepsMax} steps` };
    if (steps - askedAt >= stepsBetweenAsking) {
      askedAt = steps;
      if (stopped?.() === true) return { kind: 'stopped', because: 'the time limit was reached' };
    }
    const place = places.at(-1)!;
    const move = place.moves[place.tried];
    if (move === undefined) {
      if (longest === undefined || unplaced < longest.unplaced) {
        longest = { order: [...order], refused: place.refused, unplaced };
      }
      const last = order.pop();
      places.pop();
      if (last === undefined) return { kind: 'stuck', order: longest.order, refused: longest.refused };
      for (const follower of followers[last]!) missing[follower] = missing[follower]! + 1;
      if (operations[last]!.result !== undefined) unplaced += 1;
      continue;
    }
    place.tried += 1;
    const ready = readyAfter(move.index, place.ready, followers, missing);
    const name = `${ready.join(',')}|${move.key}`;
    if (seen.has(name)) {
      for (const follower of followers[move.index]!) missing[follower] = missing[follower]! + 1;
      continue;
    }
    seen.add(name);
    order.push(move.index);
    if (operations[move.index]!.result !== undefined) unplaced -= 1;
    places.push(openPlace(move.state, move.key, ready));
  }
}

/**
 * What may come next, first of all what leaves the state as it is. An operation that only reads can
 * come as soon as it fits, independent of those that follow: then it is the only move. A write of
 * what is there already is another thing, because it may be needed later, to bring that back. A
 * pending one that changes nothing need not come now.
 */
function movesFrom<State, Operation, Result>(
  operations: History<Operation, Result>,
  { apply, key, sameResult, onlyReads }: SequentialSpecification<State, Operation, Result>,
  { state, stateKey, ready }: { readonly state: State; readonly stateKey: string; readonly ready: readonly number[] },
): { readonly moves: readonly Move<State>[]; readonly refused: readonly Refusal<Result>[]; readonly tried: number } {
  const moves: Move<State>[] = [];
  const refused: Refusal<Result>[] = [];
  for (const [rank, index] of ready.entries()) {
    const { operation, result } = operations[index]!;
    const next = apply(state, operation);
    if (isObject(state) && String(key(state)) !== String(stateKey)) throw changedState('`apply` of the specification');
    if (result !== undefined && !sameResult(result, next.result)) {
      refused.push({ index, expected: next.result });
      continue;
    }
    const move = { index, state: next.state, key: key(next.state) };
    if (move.key !== stateKey) moves.push(move);
    else if (result !== undefined) {
      if (onlyReads?.(operation) === true) return { moves: [move], refused, tried: rank + 1 };
      moves.unshift(move);
    }
  }
  return { moves, refused, tried: ready.length };
}

/** Lists, for each operation, the operations that name it as a predecessor. */
function followersOf<Operation, Result>(operations: History<Operation, Result>): readonly (readonly number[])[] {
  const followers: number[][] = operations.map(() => []);
  for (const [index, { after }] of operations.entries()) {
    for (const predecessor of new Set(after)) followers[predecessor]!.push(index);
  }
  return followers;
}

function readyAtFirst(missing: Int32Array): readonly number[] {
  const ready: number[] = [];
  for (const [index, count] of missing.entries()) if (count === 0) ready.push(index);
  return ready;
}

/** What is ready once an operation is placed; counts down what its followers still miss. */
function readyAfter(
  placed: number,
  ready: readonly number[],
  followers: readonly (readonly number[])[],
  missing: Int32Array,
): readonly number[] {
  const next = ready.filter((index) => index !== placed);
  for (const follower of followers[placed]!) {
    const left = missing[follower]! - 1;
    missing[follower] = left;
    if (left === 0) next.push(follower);
  }
  return next.sort((a, b) => a - b);
}
