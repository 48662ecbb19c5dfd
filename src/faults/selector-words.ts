/** The scenario syntax of node selectors, and conversion of resolved selections back to it. */
import type { Selection } from './faults.ts';

/** A selector: `all`, the `rest` beside other sides, the `observer` of a trigger, or keys that say which nodes. */
export type SelectorWords = 'all' | 'rest' | 'observer' | SelectorKeys;
export type SelectorKeys = { readonly id?: string; readonly ids?: readonly string[]; readonly region?: string } & {
  readonly [role: string]: RoleSelection | readonly string[];
};
/** How many nodes of a role, which, or in what state. */
export type RoleSelection = number | string;

/**
 * The node that made the observation of a trigger. Like a selection by state, it is known only during the run, so it
 * has that form, without a role.
 */
export const observerSelection: Selection = { kind: 'state', role: '', state: 'observer' };

/** Whether a selection is `observerSelection`, or a stored copy of it. */
export const isObserver = (selection: Selection): boolean => selection.kind === 'state' && selection.role === '';

/**
 * A selection of nodes in scenario syntax, for the `write` of a kind of fault.
 *
 * @example
 * ```ts
 * import { selectorWordsOf, type Selection } from 'orrery';
 *
 * export const write = ({ who }: { who: Selection }) => ({ nodes: selectorWordsOf(who) });
 * ```
 */
export function selectorWordsOf(selection: Selection): SelectorWords {
  if (isObserver(selection)) return 'observer';
  return selection.kind === 'state' ? { [selection.role]: selection.state } : { ids: selection.nodes };
}
