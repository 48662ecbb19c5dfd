/**
 * Whether a concurrent history could have happened one operation after another.
 *
 * A history is linearizable when its operations can be put into one order that keeps who returned
 * before whom began and in which a sequential specification gives the results that were returned
 * (Herlihy & Wing 1990). This file takes a history apart by object, asks linearization-search for each
 * object's order, and joins the orders into one. It knows no clock, client or run: src/testing reads
 * histories out of runs, src/checker/actors keeps them in the states of a model. The calls of operations,
 * which are many and often stay open, are judged in src/checker/history.
 */
import { assert, assertInteger } from '../kernel/assert.ts';
import { aBoolean, aString, isObject, withCheckedCalls } from '../kernel/user-code/user-calls.ts';
import { searchOrder } from './linearization-search.ts';
import { joinedOrder, orderWithin, topologicalPositions } from './precedence.ts';

/** One operation as its client saw it. */
export interface HistoricOperation<Operation, Result> {
  readonly operation: Operation;
  /** What it returned; undefined while it is pending, so that it may have taken effect or not. */
  readonly result: Result | undefined;
  /**
   * Indices of operations that had returned before this one began, as an observer with one clock saw it: of
   * two such pairs a before b and c before d, a is before d or c before b. What follows from others
   * through the same lists may be left out.
   */
  readonly after: readonly number[];
}

/** What one object does when its operations come one after another. States are values: `apply` changes none. */
export interface SequentialSpecification<State, Operation, Result> {
  readonly start: State;
  readonly apply: (state: State, operation: Operation) => { readonly state: State; readonly result: Result };
  /** Equal exactly for states that behave alike forever. */
  readonly key: (state: State) => string;
  readonly sameResult: (a: Result, b: Result) => boolean;
  /** Whether an operation never changes a state; where this is given, long histories take far fewer steps. */
  readonly onlyReads?: (operation: Operation) => boolean;
  /**
   * The object that an operation concerns, where objects do not concern each other: each begins in `start`
   * and is judged by itself. Linearizability is local (Herlihy & Wing 1990, theorem 1; Horn & Kroening
   * 2015 call it P-compositional), and many short searches cost far less than a long one.
   */
  readonly objectOf?: (operation: Operation) => string;
}

export interface LinearizationRequest<State, Operation, Result> extends SequentialSpecification<
  State,
  Operation,
  Result
> {
  readonly operations: readonly HistoricOperation<Operation, Result>[];
  /** Applications of operations that may be tried in all, 1 or more. */
  readonly stepsMax: number;
  /** Polled every few hundred steps; true ends the search as unknown. */
  readonly stopped?: () => boolean;
}

export type Linearization<Result> =
  | {
      readonly verdict: 'linearizable';
      /** Indices in an order that explains the history; pending operations without effect are left out. */
      readonly order: readonly number[];
    }
  | {
      readonly verdict: 'not-linearizable';
      /** The object that has no order; empty where the history was not taken apart. */
      readonly object: string;
      /** Indices of the longest order found that explains a part of that object's history. */
      readonly longest: readonly number[];
      /** What would have to follow `longest`, and the result that it would have to give there. */
      readonly refused: readonly { readonly index: number; readonly expected: Result }[];
    }
  | { readonly verdict: 'unknown'; readonly because: string };

const specificationAnswers = {
  apply: { words: '{ state, result }', accepts: (answer: unknown) => isObject(answer) && 'state' in answer },
  // All objects would give the same text.
  key: { words: aString.words, accepts: (answer: unknown) => answer !== undefined && String(answer) !== String({}) },
  sameResult: aBoolean,
  onlyReads: undefined,
  objectOf: undefined,
};

/**
 * Looks for an order that explains the history: Wing & Gong's search (1993) with Lowe's memoization of
 * what was tried (2017). The problem is NP-complete (Gibbons & Korach 1997), hence the bound. An operation
 * that is `after` a pending one, or after itself through others, is a contradiction and an assertion.
 */
export function linearize<State, Operation, Result>(
  given: LinearizationRequest<State, Operation, Result>,
): Linearization<Result> {
  const request = withCheckedCalls('the specification', given, specificationAnswers);
  const { operations, stepsMax } = request;
  assertInteger(stepsMax, 'stepsMax', 1, Number.MAX_SAFE_INTEGER);
  for (const { after } of operations) {
    for (const index of after) {
      assert(operations[index]?.result !== undefined, 'an operation is after one that had returned');
    }
  }
  const positions = topologicalPositions(operations.map(({ after }) => after));
  const objects = operationsByObject(request);
  const orders: (readonly number[])[] = [];
  let stepsLeft = stepsMax;
  for (const [object, members] of objects) {
    const whole = members.length === operations.length;
    const own = whole ? operations : within(operations, members, positions);
    const found = searchOrder(own, request, stepsLeft);
    if (found.kind === 'stopped') return { verdict: 'unknown', because: found.because };
    const order = found.order.map((index) => members[index]!);
    if (found.kind === 'stuck') {
      const refused = found.refused.map(({ index, expected }) => ({ index: members[index]!, expected }));
      return { verdict: 'not-linearizable', object, longest: order, refused };
    }
    stepsLeft -= found.steps;
    orders.push(order);
  }
  if (orders.length < 2) return { verdict: 'linearizable', order: orders[0] ?? [] };
  return {
    verdict: 'linearizable',
    order: joinedOrder(
      operations.map(({ after }) => after),
      orders,
    ),
  };
}

/** Indices of each object's operations; the object with the fewest first, so that a hard one starves no easy one. */
function operationsByObject<State, Operation, Result>({
  operations,
  objectOf,
}: LinearizationRequest<State, Operation, Result>): readonly (readonly [string, readonly number[]])[] {
  const objects = new Map<string, number[]>();
  for (const [index, { operation }] of operations.entries()) {
    const object = objectOf === undefined ? '' : objectOf(operation);
    const members = objects.get(object);
    if (members === undefined) objects.set(object, [index]);
    else members.push(index);
  }
  return [...objects].sort(([, a], [, b]) => a.length - b.length);
}

/** The operations of one object as a history of its own, with what their order in time says about one another. */
function within<Operation, Result>(
  operations: readonly HistoricOperation<Operation, Result>[],
  members: readonly number[],
  positions: Int32Array,
): readonly HistoricOperation<Operation, Result>[] {
  const after = orderWithin(
    operations.map((one) => one.after),
    members,
    positions,
  );
  return members.map((index, rank) => ({ ...operations[index]!, after: after[rank]! }));
}
