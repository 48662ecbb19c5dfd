/**
 * Linearizability as a property over two observations: an operation begins, and an operation returns.
 *
 * The property's state is the history with its real-time order. As in Stateright's tester, each operation stores how
 * many operations of every other client had returned when it began. The same property can thus judge a run and every
 * state of a checked system. linearizability.ts searches for an order.
 */
import { assert } from '../kernel/assert.ts';
import type { Value } from '../kernel/codec.ts';
import { inIdOrder, type NodeId } from '../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  satisfied,
  violated,
  type Observation,
  type PropertyOutcome,
  type Property,
} from '../kernel/properties.ts';
import { linearize, type HistoricOperation, type SequentialSpecification } from './linearizability.ts';

/** The kind that a client observes when it begins an operation, with the data `{ operation }`. */
export const operationInvoked = 'operation-invoked';
/** The kind that a client observes when its operation returns, with the data `{ result }`. */
export const operationReturned = 'operation-returned';

interface ClientOperation {
  readonly operation: Value;
  /**
   * The result in a list of one item, or an empty list while the operation is pending. A result may be any value, even
   * null.
   */
  result: Value[];
  /** How many operations of each client had returned when this operation began. Clients with none are left out. */
  readonly after: Readonly<Record<NodeId, number>>;
}

/**
 * A history: each client's operations in their order. A client has one operation in progress at a time. An operation
 * that was in progress at a crash stays pending, even when the next incarnation begins further operations.
 */
type History = { clients: Record<NodeId, ClientOperation[]> };

export interface LinearizableDeclaration<State, Operation extends Value, Result extends Value> {
  readonly name: string;
  readonly specification: Omit<SequentialSpecification<State, Operation, Result>, 'sameResult'>;
  /** Steps of one search for an order; 1,000,000 by default. */
  readonly stepsMax?: number;
}

const stepsDefault = 1_000_000;

/**
 * The property that what clients saw could have happened one operation after another. A history that takes too many
 * steps fails an assertion: it must not count as judged.
 *
 * @example
 * ```ts
 * import { linearizableProperty } from 'orrery/checker';
 *
 * export const counts = linearizableProperty<number, 'increment', number>({
 *   name: 'the counter is linearizable',
 *   specification: { start: 0, apply: (total) => ({ state: total + 1, result: total + 1 }), key: String },
 * });
 * ```
 */
export function linearizableProperty<State, Operation extends Value, Result extends Value>(
  declaration: LinearizableDeclaration<State, Operation, Result>,
): Property {
  const { name, specification, stepsMax = stepsDefault } = declaration;
  const judge = (history: History, observation: Observation): PropertyOutcome => {
    const { operations, clients } = inOneList<Operation, Result>(history);
    const linearization = linearize({ ...specification, sameResult: isSameValue, operations, stepsMax });
    const unjudged = (): string =>
      `"${name}" cannot be judged: ${operations.length} operations have no order within ${stepsMax} steps`;
    assert(linearization.verdict !== 'unknown', unjudged);
    if (linearization.verdict === 'linearizable') return satisfied;
    const descriptions = operations.map(
      ({ operation, result }, index) => `${clients[index]} ${textOf(operation)} → ${textOf(result)}`,
    );
    return violated(
      `no order of the operations explains their results: ${descriptions.join('; ')}`,
      factOf(observation, `${observation.node} was told ${textOf(observation.data['result']!)}`),
    );
  };
  const property: Property<never> = {
    name,
    kind: 'always',
    watches: [operationInvoked, operationReturned],
    start: () => ({ clients: {} }) as never,
    observe(state: unknown, observation) {
      const history = state as History;
      if (observation.kind === operationInvoked) {
        begin(history, observation.node, observation.data['operation']!);
        return irrelevant;
      }
      history.clients[observation.node]!.at(-1)!.result.push(observation.data['result']!);
      return judge(history, observation);
    },
  };
  return property as unknown as Property;
}

function begin({ clients }: History, client: NodeId, operation: Value): void {
  const after: Record<NodeId, number> = {};
  for (const [other, begun] of Object.entries(clients)) {
    const returned = begun.filter(hasReturned).length;
    // The client's own count always grows by one, so it is omitted.
    if (returned > 0 && other !== client) after[other] = returned;
  }
  (clients[client] ??= []).push({ operation, result: [], after });
}

const hasReturned = ({ result }: ClientOperation): boolean => result.length > 0;

/** All operations, client by client in id order, with the operations before each as indices. */
function inOneList<Operation, Result>({
  clients,
}: History): {
  readonly operations: readonly HistoricOperation<Operation, Result>[];
  readonly clients: readonly NodeId[];
} {
  const all = inIdOrder(Object.keys(clients)).flatMap((client) => clients[client]!.map((entry) => ({ client, entry })));
  const returnedOf: Record<NodeId, number[]> = {};
  for (const [index, { client, entry }] of all.entries()) {
    const returned = (returnedOf[client] ??= []);
    if (hasReturned(entry)) returned.push(index);
  }
  const operations = all.map(({ client, entry: { operation, result, after } }, index) => ({
    operation: operation as Operation,
    result: result[0] as Result | undefined,
    after: [
      ...returnedOf[client]!.filter((ownIndex) => ownIndex < index).slice(-1),
      ...Object.entries(after).map(([other, returned]) => returnedOf[other]![returned - 1]!),
    ],
  }));
  return { operations, clients: all.map(({ client }) => client) };
}

const textOf = (value: unknown): string => (value === undefined ? '…' : JSON.stringify(value));

/** Results are small plain values, so equal results have the same JSON. */
const isSameValue = (a: Value, b: Value): boolean => JSON.stringify(a) === JSON.stringify(b);
