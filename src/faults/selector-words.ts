/** The scenario syntax of node selectors, and conversion of resolved selections back to it. */
import type { Selection } from './faults.ts';

/** A selector: `all`, the `rest` beside other sides, or keys that say which nodes. */
export type SelectorWords = 'all' | 'rest' | SelectorKeys;
export type SelectorKeys = { readonly id?: string; readonly ids?: readonly string[]; readonly region?: string } & {
  readonly [role: string]: OfRoleWords | readonly string[];
};
/** How many nodes of a role, which, or in what state. */
export type OfRoleWords = number | string;

/** A selection in scenario syntax. */
export function selectorWordsOf(selection: Selection): SelectorWords {
  return selection.kind === 'state' ? { [selection.role]: selection.state } : { ids: selection.nodes };
}
