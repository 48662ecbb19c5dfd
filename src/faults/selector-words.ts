/** The scenario syntax of node selectors, and conversion of resolved selections back to it. */
import type { Selection } from './faults.ts';

/** A selector: `all`, the `rest` beside other sides, or keys that say which nodes. */
export type SelectorWords = 'all' | 'rest' | SelectorKeys;
export type SelectorKeys = { readonly id?: string; readonly ids?: readonly string[]; readonly region?: string } & {
  readonly [role: string]: OfRoleWords | readonly string[];
};
/** How many nodes of a role, which, or in what state. */
export type OfRoleWords = number | string;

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
  return selection.kind === 'state' ? { [selection.role]: selection.state } : { ids: selection.nodes };
}
