/**
 * How a world shows the states of its nodes to properties.
 *
 * A state reaches the judge as an observation of the kind `world-state:ROLE`, and only if a property watches that kind.
 * No trace or journal holds these observations, and they trigger nothing.
 */
import type { Value, ValueMap } from '../codec.ts';
import { isList } from '../collections/sparse-tree.ts';
import { equalBytes } from '../encoding/bytes.ts';
import type { Observation } from '../properties.ts';
import { copyOf } from '../values/plain-values.ts';
import { isRecord } from '../values/rich-values.ts';

const statePrefix = 'world-state:';

/** The kind of the observations that carry the states of a role's nodes. */
export const stateKindOf = (role: string): string => statePrefix + role;

/** Whether observations of this kind carry a state. */
export const isStateKind = (kind: string): boolean => kind.startsWith(statePrefix);

/** The roles whose states a property reads. */
export const rolesReadBy = ({ watches }: { readonly watches: readonly string[] }): string[] =>
  watches.filter(isStateKind).map((kind) => kind.slice(statePrefix.length));

/** The data of an observation that carries a state. */
export type StateData = {
  /** Null once the node has stopped. A node that has finished keeps its last state. */
  readonly state: ValueMap | null;
  /**
   * Set only in live runs, whose steps overlap. `states` means that the states shown so far are not a consistent cut:
   * they include the receipt of a message, but not its sending. `observations` means that the states are a consistent
   * cut, but not the same cut as the observations so far.
   */
  readonly inconsistent?: 'states' | 'observations';
};

/** Whether an observation carries a state. */
export const carriesState = (observation: Observation): observation is Observation & { readonly data: StateData } =>
  isStateKind(observation.kind);

/**
 * The state of a node as a value that never changes: `node.state` for a role of handlers, and for a chart its context,
 * with the active states under `chart`. `previous` is the result for the step before, if there is one.
 */
export function readNodeState(
  { value, context }: { readonly value: Value; readonly context: Value },
  previous?: ValueMap,
): ValueMap {
  const fields = isRecord(context) ? context : {};
  // The actions of a chart may change its context in place, so it is copied.
  return handlerStateIn(fields) ?? (copyChanged({ chart: value, ...fields }, previous) as ValueMap);
}

/** A deep copy of a value that shares each unchanged part with its previous copy. */
function copyChanged(value: Value, previous: Value | undefined): Value {
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Uint8Array) {
    return previous instanceof Uint8Array && equalBytes(value, previous) ? previous : copyOf(value);
  }

  if (isList(value)) {
    if (!isList(previous)) return copyOf(value);
    const items = value.map((item, index) => copyChanged(item, previous[index]));
    const isSame = items.length === previous.length && items.every((item, index) => Object.is(item, previous[index]));
    return isSame ? previous : items;
  }

  if (!isRecord(previous)) return copyOf(value);
  const fields = Object.entries(value).map(([key, part]) => [key, copyChanged(part!, previous[key])] as const);
  const isSame =
    fields.length === Object.keys(previous).length && fields.every(([key, part]) => Object.is(part, previous[key]));
  return isSame ? previous : Object.fromEntries(fields);
}

/** `node.state` in the context of a role of handlers; undefined for the context of any other chart. */
export function handlerStateIn(context: ValueMap): ValueMap | undefined {
  const { state } = context;
  return isRecord(state) && 'periods' in context && 'saving' in context ? state : undefined;
}
