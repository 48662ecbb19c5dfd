/**
 * Searches for a sequential order of one object's operations, for linearizability.ts: Wing & Gong (1993) with Lowe's
 * memoization (2017).
 *
 * Each step places an operation that is *ready*, because all its predecessors are placed, and that gives its recorded
 * result there. It backtracks when no operation can follow. The placed set is closed under predecessors, so the ready
 * operations identify it. The memo is keyed by the ready operations and the state, in place of Lowe's bit set, so its
 * keys stay short in long histories. The search is iterative, and bounded by a number of steps.
 */
import { isObject } from '../kernel/user-code/user-calls.ts';
import type { HistoricOperation, LinearizationRequest, SequentialSpecification } from './linearizability.ts';
import { changedState } from './state-words.ts';

/** Steps between two checks for cancellation. */
const stepsBetweenPolls = 256;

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

/** A frame of the search: the state after the placed operations, and the moves that may come next. */
interface SearchFrame<State, Result> {
  readonly state: State;
  /** The operations that are not placed, but whose predecessors all are, in ascending order. */
  readonly ready: readonly number[];
  readonly moves: readonly Move<State>[];
  readonly refused: readonly Refusal<Result>[];
  /** How many of `moves` have been tried. */
  tried: number;
}

interface Move<State> {
  readonly index: number;
  readonly state: State;
  readonly key: string;
}

type History<Operation, Result> = readonly HistoricOperation<Operation, Result>[];

/** Looks for an order of all operations that returned, together with any pending operations that it needs. */
export function searchOrder<State, Operation, Result>(
  operations: History<Operation, Result>,
  specification: SequentialSpecification<State, Operation, Result> &
    Pick<LinearizationRequest<State, Operation, Result>, 'stopped'>,
  stepsMax: number,
): Search<Result> {
  const { start, key, stopped } = specification;
  const followers = followersOf(operations);
  const unplacedPredecessors = Int32Array.from(operations, ({ after }) => new Set(after).size);
  let unplaced = operations.filter(({ result }) => result !== undefined).length;
  let steps = 0;
  let polledAtStep = 0;
  const seen = new Set<string>();
  const order: number[] = [];
  let longest: { order: readonly number[]; refused: readonly Refusal<Result>[]; unplaced: number } | undefined;

  const openFrame = (state: State, stateKey: string, ready: readonly number[]): SearchFrame<State, Result> => {
    const { moves, refused, tried } = movesFrom(operations, specification, { state, stateKey, ready });
    steps += tried;
    return { state, ready, moves, refused, tried: 0 };
  };

  const frames = [openFrame(start, key(start), readyAtFirst(unplacedPredecessors))];
  for (;;) {
    if (unplaced === 0) return { kind: 'found', order, steps };
    if (steps > stepsMax) return { kind: 'stopped', because: `no answer within ${stepsMax} steps` };
    if (steps - polledAtStep >= stepsBetweenPolls) {
      polledAtStep = steps;
      if (stopped?.() === true) return { kind: 'stopped', because: 'the time limit was reached' };
    }
    const frame = frames.at(-1)!;
    const move = frame.moves[frame.tried];
    if (move === undefined) {
      if (longest === undefined || unplaced < longest.unplaced) {
        longest = { order: [...order], refused: frame.refused, unplaced };
      }
      const last = order.pop();
      frames.pop();
      if (last === undefined) return { kind: 'stuck', order: longest.order, refused: longest.refused };
      for (const follower of followers[last]!) unplacedPredecessors[follower] = unplacedPredecessors[follower]! + 1;
      if (operations[last]!.result !== undefined) unplaced += 1;
      continue;
    }
    frame.tried += 1;
    const ready = readyAfter(move.index, frame.ready, followers, unplacedPredecessors);
    const memoKey = `${ready.join(',')}|${move.key}`;
    if (seen.has(memoKey)) {
      for (const follower of followers[move.index]!) {
        unplacedPredecessors[follower] = unplacedPredecessors[follower]! + 1;
      }
      continue;
    }
    seen.add(memoKey);
    order.push(move.index);
    if (operations[move.index]!.result !== undefined) unplaced -= 1;
    frames.push(openFrame(move.state, move.key, ready));
  }
}

/**
 * The moves that may come next, with the moves that leave the state unchanged first. A read-only operation that fits
 * can be placed at once without losing any order, so it becomes the only move. That does not hold for a write of the
 * current value, which may be needed later to restore that value. A pending operation that changes nothing is skipped.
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

function readyAtFirst(unplacedPredecessors: Int32Array): readonly number[] {
  const ready: number[] = [];
  for (const [index, count] of unplacedPredecessors.entries()) if (count === 0) ready.push(index);
  return ready;
}

/** The ready operations after `placed` has been placed. It also decrements the counts of unplaced predecessors. */
function readyAfter(
  placed: number,
  ready: readonly number[],
  followers: readonly (readonly number[])[],
  unplacedPredecessors: Int32Array,
): readonly number[] {
  const next = ready.filter((index) => index !== placed);
  for (const follower of followers[placed]!) {
    const remaining = unplacedPredecessors[follower]! - 1;
    unplacedPredecessors[follower] = remaining;
    if (remaining === 0) next.push(follower);
  }
  return next.sort((a, b) => a - b);
}
