/**
 * Decides whether a concurrent history is linearizable (Herlihy & Wing 1990).
 *
 * It is if its operations can be put into a sequence with two properties: an operation that returned before another
 * began comes first, and a sequential specification gives the results that were returned. This file splits a history by
 * object, asks linearization-search.ts for each object's order, and joins the orders. It knows no clock, client or run:
 * src/testing reads histories out of runs, and src/checker/actors keeps them in the states of a model. The calls of
 * roles' operations, which are many and often stay open, are judged in src/checker/history.
 */
import { assert, assertInteger } from '../kernel/assert.ts';
import { aBoolean, aString, isObject, withCheckedCalls } from '../kernel/user-code/user-calls.ts';
import { searchOrder } from './linearization-search.ts';
import { joinedOrder, orderWithin, topologicalPositions } from './precedence.ts';

/** One operation as its client saw it. */
export interface HistoricOperation<Operation, Result> {
  readonly operation: Operation;
  /** The operation's result. It is undefined for a pending operation, which may or may not have taken effect. */
  readonly result: Result | undefined;
  /**
   * The indices of the operations that had returned before this operation began. The relation must be an interval
   * order, as with a single clock: if a is before b and c before d, then a is before d or c before b. Entries that
   * follow by transitivity may be left out.
   */
  readonly after: readonly number[];
}

/** The behaviour of one object under sequential operations. `apply` must not change the state that it is given. */
export interface SequentialSpecification<State, Operation, Result> {
  readonly start: State;
  readonly apply: (state: State, operation: Operation) => { readonly state: State; readonly result: Result };
  /** A text that is equal for two states exactly if they behave the same under all further operations. */
  readonly key: (state: State) => string;
  readonly sameResult: (a: Result, b: Result) => boolean;
  /** Whether an operation never changes a state; where this is given, long histories take far fewer steps. */
  readonly onlyReads?: (operation: Operation) => boolean;
  /**
   * The object that an operation concerns, if objects are independent. Each object begins in `start` and is judged by
   * itself. Linearizability is local (Herlihy & Wing 1990, theorem 1; Horn & Kroening 2015 call it P-compositional),
   * and many short searches cost far less than a single long search.
   */
  readonly objectOf?: (operation: Operation) => string;
}

export interface LinearizationRequest<State, Operation, Result> extends SequentialSpecification<
  State,
  Operation,
  Result
> {
  readonly operations: readonly HistoricOperation<Operation, Result>[];
  /** The most applications of operations that the search may try; at least 1. */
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
      /** The object whose operations have no valid order; empty if the history was not split by object. */
      readonly object: string;
      /** Indices of the longest order found that explains a part of that object's history. */
      readonly longest: readonly number[];
      /** The operations that could follow `longest`, each with the result that it would have had to return there. */
      readonly refused: readonly { readonly index: number; readonly expected: Result }[];
    }
  | { readonly verdict: 'unknown'; readonly because: string };

const specificationAnswers = {
  apply: { words: '{ state, result }', accepts: (answer: unknown) => isObject(answer) && 'state' in answer },
  // Refuse a plain object as a key, because all plain objects convert to the same text.
  key: { words: aString.words, accepts: (answer: unknown) => answer !== undefined && String(answer) !== String({}) },
  sameResult: aBoolean,
  onlyReads: undefined,
  objectOf: undefined,
};

/**
 * Looks for an order that explains the history: Wing & Gong's search (1993) with Lowe's memoization of what was tried
 * (2017). The problem is NP-complete (Gibbons & Korach 1997), hence the bound. An assertion fails if an operation is
 * `after` a pending operation, or if `after` has a cycle.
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
    const isOnlyObject = members.length === operations.length;
    const objectHistory = isOnlyObject ? operations : historyOfObject(operations, members, positions);
    const search = searchOrder(objectHistory, request, stepsLeft);
    if (search.kind === 'stopped') return { verdict: 'unknown', because: search.because };
    const order = search.order.map((index) => members[index]!);
    if (search.kind === 'stuck') {
      const refused = search.refused.map(({ index, expected }) => ({ index: members[index]!, expected }));
      return { verdict: 'not-linearizable', object, longest: order, refused };
    }
    stepsLeft -= search.steps;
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

/**
 * The indices of each object's operations. Objects with fewer operations come first, so that a hard object does not use
 * up the steps that an easy object needs.
 */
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

/** The operations of one object as a history of its own, with `after` restricted to these operations. */
function historyOfObject<Operation, Result>(
  operations: readonly HistoricOperation<Operation, Result>[],
  members: readonly number[],
  positions: Int32Array,
): readonly HistoricOperation<Operation, Result>[] {
  const after = orderWithin(
    operations.map((operation) => operation.after),
    members,
    positions,
  );
  return members.map((index, rank) => ({ ...operations[index]!, after: after[rank]! }));
}
