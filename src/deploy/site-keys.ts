/**
 * Finds the public keys that sites made themselves and put into a roster. A repeated `orrery deploy` keeps them.
 *
 * A key that it has never written is such a key. A key that it did write is replaced when its file in `keys` is gone.
 */
import * as Schema from 'effect/Schema';
import type { NodeId } from '../kernel/ids.ts';

/** Public keys in hexadecimal. */
export const KeyHistory = Schema.Struct({
  /** All keys that were ever written into a roster. */
  written: Schema.Array(Schema.String),
  ofSites: Schema.Record(Schema.String, Schema.String),
});
export type KeyHistory = typeof KeyHistory.Type;

export interface FoundRoster {
  readonly keys: ReadonlyMap<NodeId, string>;
  /** The nodes whose lines the user has deleted. */
  readonly deleted: readonly NodeId[];
}

export type SiteKeys =
  | { readonly kind: 'found'; readonly ofSites: KeyHistory['ofSites'] }
  | { readonly kind: 'ambiguous'; readonly node: NodeId };

/** `held` are the keys whose secrets are in the folder `keys`. An edit of one machine's roster suffices. */
export function siteKeysIn(
  rosters: readonly FoundRoster[],
  history: KeyHistory,
  held: ReadonlyMap<NodeId, string>,
): SiteKeys {
  const written = new Set(history.written);
  const ofSites = new Map(Object.entries(history.ofSites));
  for (const node of rosters.flatMap(({ deleted }) => deleted)) ofSites.delete(node);
  for (const node of new Set(rosters.flatMap(({ keys }) => [...keys.keys()]))) {
    const listed = new Set(rosters.flatMap(({ keys }) => keys.get(node) ?? []));
    const [added, another] = [...listed].filter((key) => !written.has(key));
    if (another !== undefined) return { kind: 'ambiguous', node };
    const key = added ?? ofSites.get(node);
    if (key !== undefined && listed.has(key) && key !== held.get(node)) ofSites.set(node, key);
    else ofSites.delete(node);
  }
  return { kind: 'found', ofSites: Object.fromEntries(ofSites) };
}
