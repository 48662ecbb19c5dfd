/** The ratings of peers. A peer's changes are saved together, five seconds after the first. */
import { microsPerSecond } from '../../../kernel/time.ts';
import type { Neighbour } from '../../../protocols/peers/requests/kd-tree.ts';
import {
  nearestPeers,
  scored,
  unrated,
  type Rating,
  type RequestOutcome,
} from '../../../protocols/peers/requests/rules.ts';
import { after, continuation } from './continuations.ts';
import { saveRecord } from './records.ts';
import { nameOf, put, type WorkNode } from './state.ts';

const saveDelay = 5 * microsPerSecond;

export const ratingOf = (node: WorkNode, key: string): Rating => node.state.ratings[key] ?? unrated;

const saveRating = continuation('saveRating', (node, key: string) =>
  saveRecord(node, `rating/${key}`, node.state.ratings[key] ?? null),
);

export function score(node: WorkNode, key: string, outcome: RequestOutcome, measured: Partial<Rating> = {}): void {
  if (node.contactByKey(key) === undefined) return;
  const rating = { ...scored(ratingOf(node, key), outcome), ...measured };
  put(node, 'ratings', key, rating);
  node.observe('peer-scored', { peer: nameOf(node, key), outcome, score: rating.score });
  after(node, `rating/${nameOf(node, key)}`, saveDelay, saveRating(key));
}

export function nearest(
  node: WorkNode,
  keys: readonly string[],
  count: number,
): (Neighbour & { readonly key: string })[] {
  const byName = new Map(keys.map((key) => [nameOf(node, key), key]));
  const ratings = Array.from(byName, ([name, key]) => [name, ratingOf(node, key)] as const);
  return nearestPeers(ratings, count).map(({ name, distance }) => ({ name, distance, key: byName.get(name)! }));
}
