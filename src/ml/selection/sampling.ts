/**
 * Seeded samples of workers. Each worker has its own draw, so one that comes or goes changes at most one member of a
 * sample.
 */
import { log } from '../../kernel/arithmetic.ts';
import { childKey, drawUniform, numberedKey, purposes, seedKey, type DrawKey } from '../../kernel/draws.ts';
import { compareNodeIds, type NodeId } from '../../kernel/ids.ts';

/** The key of a round's draws under the seed of the training. */
export const selectionKey = (seed: number, round: number): DrawKey =>
  numberedKey(childKey(seedKey(seed, 0), 'selection'), round);

/**
 * Up to `count` workers without replacement, in proportion to their positive weights (Efraimidis and Spirakis,
 * "Weighted random sampling with a reservoir", 2006).
 */
export function sampleWorkers(
  workers: readonly NodeId[],
  count: number,
  key: DrawKey,
  weightOf: (worker: NodeId) => number = () => 1,
): NodeId[] {
  return workers
    .map((worker) => ({
      worker,
      rank: -log(1 - drawUniform(childKey(key, worker), purposes.selection)) / weightOf(worker),
    }))
    .sort((a, b) => a.rank - b.rank || compareNodeIds(a.worker, b.worker))
    .slice(0, count)
    .map(({ worker }) => worker);
}
