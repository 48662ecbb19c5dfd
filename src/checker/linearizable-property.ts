/**
 * Linearizability as a property over observations: an operation begins, an operation returns.
 *
 * Its state is the history itself, with the real-time order that linearizability is about: for each
 * operation, how many of every other client's had returned when it began, as Stateright's tester keeps
 * it. The same property so judges a run and every state of a checked system. How an order is looked
 * for is in linearizability.ts.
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
  /** As a list of one, or of none while it is pending: a result may be anything, null too. */
  result: Value[];
  /** How many operations of each client had returned when this one began; clients without any are left out. */
  readonly after: Readonly<Record<NodeId, number>>;
}

/**
 * A history, by client in the order of its operations. A client has one under way at a time; one
 * that it had under way when it crashed stays pending, also when the next incarnation begins
 * others.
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
 * steps fails an assertion: it must not be taken for one that was judged.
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
    const found = linearize({ ...specification, sameResult: isSameValue, operations, stepsMax });
    const unjudged = (): string =>
      `"${name}" cannot be judged: ${operations.length} operations have no order within ${stepsMax} steps`;
    assert(found.verdict !== 'unknown', unjudged);
    if (found.verdict === 'linearizable') return satisfied;
    const told = operations.map(
      ({ operation, result }, index) => `${clients[index]} ${textOf(operation)} → ${textOf(result)}`,
    );
    return violated(
      `no order of the operations explains their results: ${told.join('; ')}`,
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
  const all = inIdOrder(Object.keys(clients)).flatMap((client) => clients[client]!.map((one) => ({ client, one })));
  const returnedOf: Record<NodeId, number[]> = {};
  for (const [index, { client, one }] of all.entries()) {
    const returned = (returnedOf[client] ??= []);
    if (hasReturned(one)) returned.push(index);
  }
  const operations = all.map(({ client, one: { operation, result, after } }, index) => ({
    operation: operation as Operation,
    result: result[0] as Result | undefined,
    after: [
      ...returnedOf[client]!.filter((own) => own < index).slice(-1),
      ...Object.entries(after).map(([other, returned]) => returnedOf[other]![returned - 1]!),
    ],
  }));
  return { operations, clients: all.map(({ client }) => client) };
}

const textOf = (value: unknown): string => (value === undefined ? '…' : JSON.stringify(value));

/** Results are small plain values, and equal ones are written alike. */
const isSameValue = (a: Value, b: Value): boolean => JSON.stringify(a) === JSON.stringify(b);
