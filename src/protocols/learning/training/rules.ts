/**
 * Arithmetic of training: the size of a quorum, the weight of an update, the aggregator that a node contacts.
 *
 * Pure functions. Which updates count, and how aggregators share them, is protocols/learning/work-sharing;
 * adding updates up is src/ml/merging/merge.ts.
 */
import { assertInteger } from '../../../kernel/assert.ts';
import { childKey, drawWord, purposes, seedKey } from '../../../kernel/draws.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';

/** Floating-point error in share × count is far below this, and no share is specified more precisely. */
const roundingSlack = 1e-9;

/** How many of `count` nodes a share of them is: ceil(share × count), and at least one. */
export function countQuorum(share: number, count: number): number {
  assertInteger(count, 'nodes of a quorum', 0, Number.MAX_SAFE_INTEGER);
  return Math.max(1, Math.ceil(share * count - roundingSlack));
}

/** The weight of an update: its claimed samples, capped at the samples assigned. */
export function cappedWeightOf(claimed: number, assigned: number): number {
  return Math.min(claimed, assigned);
}

/**
 * Rendezvous hashing: the candidate with the highest hash keyed by itself and `node` (Thaler and Ravishankar, "Using
 * name-based mappings to increase hit rates", 1998), so that removing a candidate moves only the nodes assigned to it.
 * Undefined when there is none.
 */
export function rendezvous(node: NodeId, candidates: readonly NodeId[]): NodeId | undefined {
  let best: NodeId | undefined;
  let highest = -1;
  const key = childKey(seedKey(0, 0), `rendezvous ${node}`);
  for (const candidate of inIdOrder(candidates)) {
    const rank = drawWord(childKey(key, candidate), purposes.rank);
    if (rank <= highest) continue;
    highest = rank;
    best = candidate;
  }
  return best;
}

/**
 * The node that `node` contacts after those in `avoided` did not answer it. Once no other candidate
 * is left, all are tried again, since a silent one may be back. Undefined when there is no
 * candidate.
 */
export function rendezvousAvoiding(
  node: NodeId,
  candidates: readonly NodeId[],
  avoided: readonly NodeId[],
): { readonly chosen: NodeId | undefined; readonly avoided: readonly NodeId[] } {
  const others = candidates.filter((candidate) => !avoided.includes(candidate));
  if (others.length > 0) return { chosen: rendezvous(node, others), avoided };
  return { chosen: rendezvous(node, candidates), avoided: [] };
}

/**
 * The most redirects followed immediately in one attempt. The first names the leader or the serving aggregator, the
 * second a newer leader. More mean that aggregators disagree, and looping between them at link speed would send a whole
 * update each time.
 */
export const redirectsAtOnceMax = 2;

/** What to do when workers are rounds ahead of their committee. A second update for a round could reveal their data. */
export const lostRoundsAdvice =
  'Workers repeat no round: if the aggregators have lost rounds, begin another training (docs/operate/recovery.md). ' +
  'If this is another training, stop each worker and run `orrery privacy reset` on its folder';
