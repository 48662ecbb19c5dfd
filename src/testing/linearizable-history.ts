/**
 * Checks whether the operations of a run's clients are linearizable.
 *
 * A history is a list of invocations and returns in the order in which they were observed; an adapter turns a
 * run's observations into one. The search itself is in checker/linearizability; this file adds the time
 * limit.
 */
import {
  linearize,
  type HistoricOperation,
  type Linearization,
  type SequentialSpecification,
} from '../checker/linearizability.ts';
import { assert } from '../kernel/assert.ts';
import type { Observation } from '../kernel/properties.ts';
import { callUser, UserMistake } from '../kernel/user-code/user-calls.ts';

/** An invocation or return of a client; events are in the order of time. */
export type HistoryEvent<Operation, Result> =
  | { readonly kind: 'invoke'; readonly client: string; readonly operation: Operation }
  /** An operation without a result returns null: undefined would mean that it has not returned. */
  | { readonly kind: 'return'; readonly client: string; readonly result: Result }
  /**
   * The operation failed without effect, so it never happened. One that may have had an effect stays pending
   * instead.
   */
  | { readonly kind: 'fail'; readonly client: string };

/** When `checkLinearizable` gives up. */
export interface LinearizabilityLimits {
  /** Milliseconds of real time, above 0; 10 s where it is left out. */
  readonly timeMsMax?: number;
  /**
   * Maximum number of operations that the search tries in all, which bounds its memory; ten million where it
   * is left out.
   */
  readonly stepsMax?: number;
}

/** A verdict about the history in `operations`. */
export type HistoryVerdict<Operation, Result> = Linearization<Result> & {
  /** The operations to which the indices of the verdict refer. */
  readonly operations: readonly (HistoricOperation<Operation, Result> & { readonly client: string })[];
};

const timeMsDefault = 10_000;
const stepsDefault = 10_000_000;

/**
 * Searches for an order of all operations that explains the history; `unknown` when a limit is reached. A client has
 * one operation at a time: a second one while the first is pending is an error and throws.
 *
 * @example
 * ```ts
 * import { checkLinearizable, type HistoryEvent } from 'orrery/testing';
 *
 * const counter = {
 *   start: 0,
 *   apply: (total: number) => ({ state: total + 1, result: total + 1 }),
 *   key: String,
 *   sameResult: Object.is,
 * };
 * const history: HistoryEvent<'increment', number>[] = [
 *   { kind: 'invoke', client: 'a', operation: 'increment' },
 *   { kind: 'invoke', client: 'b', operation: 'increment' },
 *   { kind: 'return', client: 'a', result: 2 },
 * ];
 * checkLinearizable(history, counter).verdict; // => 'linearizable'
 * ```
 */
export function checkLinearizable<State, Operation, Result>(
  history: readonly HistoryEvent<Operation, Result>[],
  specification: SequentialSpecification<State, Operation, Result>,
  { timeMsMax = timeMsDefault, stepsMax = stepsDefault }: LinearizabilityLimits = {},
): HistoryVerdict<Operation, Result> {
  const operations = operationsOf(history);
  const until = performance.now() + timeMsMax;
  const answer = linearize({ ...specification, operations, stepsMax, stopped: () => performance.now() >= until });
  return { ...answer, operations };
}

interface Timed<Operation, Result> {
  readonly client: string;
  readonly operation: Operation;
  readonly from: number;
  result: Result | undefined;
  to: number;
}

function operationsOf<Operation, Result>(
  history: readonly HistoryEvent<Operation, Result>[],
): HistoryVerdict<Operation, Result>['operations'] {
  const open = new Map<string, Timed<Operation, Result>>();
  const failed = new Set<Timed<Operation, Result>>();
  const all: Timed<Operation, Result>[] = [];
  for (const [at, event] of history.entries()) {
    const { client } = event;
    const own = open.get(client);
    if (event.kind === 'invoke') {
      assert(own === undefined, () => `${client} invoked an operation while another of its own was pending`);
      const operation = { client, operation: event.operation, from: at, result: undefined, to: Infinity };
      open.set(client, operation);
      all.push(operation);
      continue;
    }
    assert(own !== undefined, () => `${client} was given an answer although it had invoked nothing`);
    open.delete(client);
    if (event.kind === 'fail') {
      failed.add(own);
      continue;
    }
    // Undefined marks a pending operation, so a return without a value would be read as no return.
    assert(
      event.result !== undefined,
      () => `${client} was given undefined: use null for an operation without a result`,
    );
    Object.assign(own, { result: event.result, to: at });
  }
  const happened = all.filter((operation) => !failed.has(operation));
  const after = directPredecessors(happened);
  return happened.map(({ client, operation, result }, index) => ({ client, operation, result, after: after[index]! }));
}

/**
 * The direct predecessors of each operation in real time: those that had returned when it began, without the
 * ones that precede another of them. Operations are in the order of their beginnings.
 */
function directPredecessors(
  operations: readonly Pick<Timed<unknown, unknown>, 'from' | 'to'>[],
): readonly (readonly number[])[] {
  const byReturn = [...operations.keys()]
    .filter((index) => operations[index]!.to < Infinity)
    .sort((a, b) => operations[a]!.to - operations[b]!.to);
  let returned = 0;
  let latestBeginning = -1;
  let direct: number[] = [];
  return operations.map(({ from }) => {
    for (; returned < byReturn.length && operations[byReturn[returned]!]!.to < from; returned += 1) {
      const index = byReturn[returned]!;
      latestBeginning = Math.max(latestBeginning, operations[index]!.from);
      direct.push(index);
    }
    direct = direct.filter((index) => operations[index]!.to > latestBeginning);
    return [...direct];
  });
}

/** The event that an observation stands for, if any. */
export type HistoryReader<Operation, Result> = (
  observation: Observation,
) => HistoryEvent<Operation, Result> | undefined;

/**
 * The history in a run's observations, which are in the order of time. It omits observations of adversaries. `read`
 * must give each life of a restarting client its own name, because an operation of an earlier life stays pending for
 * ever.
 *
 * @example
 * ```ts
 * import { historyOf, type ScenarioRun } from 'orrery/testing';
 *
 * export const incrementsOf = ({ observations }: ScenarioRun) =>
 *   historyOf(observations, ({ kind, node, data }) => {
 *     if (kind === 'asked') return { kind: 'invoke', client: node, operation: 'increment' };
 *     return kind === 'answered' ? { kind: 'return', client: node, result: data['total'] } : undefined;
 *   });
 * ```
 */
export function historyOf<Operation, Result>(
  observations: readonly Observation[],
  read: HistoryReader<Operation, Result>,
): readonly HistoryEvent<Operation, Result>[] {
  const what = 'the reader of `historyOf`';
  const honest = observations.filter((observation) => observation.honest);
  const history = honest.flatMap((observation) => callUser(what, () => read(observation)) ?? []);
  if (history.length === 0) {
    throw new UserMistake(`${what} returned no event, so nothing would be checked: return one for each operation`);
  }
  return history;
}
