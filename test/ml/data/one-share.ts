/** One worker's samples, for tests of partitions. */
import { assert } from '../../../src/kernel/assert.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import type { Labels } from '../../../src/ml/data/dataset.ts';
import { samplesOfShares, type Division } from '../../../src/ml/data/partitions.ts';

/** The share of one of the division's workers. */
export function samplesOfShare(division: Division, data: Labels, worker: NodeId): readonly number[] {
  assert(division.workers.includes(worker), `worker ${worker} is not among those that share the data`);
  return samplesOfShares(division, data).get(worker)!;
}
