/** Which workers of an aggregator have delivered, and whether a part has all of their updates. */
import { expect, it } from 'vitest';
import {
  awaitsAnyWorker,
  includesAllUpdates,
  listWorkersWithUpdate,
  withWorker,
} from '../../../../src/actors/learning/aggregator/worker-table.ts';
import { makeRosterTree } from '../../../../src/actors/learning/roster-tree.ts';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import type { ServedWorker, TakenUpdate } from '../../../../src/protocols/learning/work-sharing/rules.ts';

const accepted = { samples: 1 } as TakenUpdate;

const workerOf = (index: number, fields: Partial<ServedWorker>): ServedWorker =>
  ({ node: makeNodeId('worker', index), suspected: false, leaving: null, update: accepted, ...fields }) as ServedWorker;

const countedOf = (workers: readonly ServedWorker[]) =>
  workers.map(({ node }) => ({ worker: node, digest: '', samples: 1 }));

const conditions: readonly Partial<ServedWorker>[] = [{}, { suspected: true }, { leaving: 'left' }, { resting: true }];

// A table of 300 workers has branches, and one of 3 has none.
it.each([3, 300])('a part of %i workers is outdated by a further update only if that was accepted', (count) => {
  const all = Array.from({ length: count }, (_, index) => workerOf(index, {}));
  for (const late of [0, count >> 1, count - 1]) {
    const others = all.toSpliced(late, 1);
    const [before, counted] = [makeRosterTree(others), countedOf(others)];
    expect(includesAllUpdates(before, counted)).toBe(true);

    for (const condition of conditions) {
      for (const update of [null, 'refused', accepted] as const) {
        const workers = withWorker(before, workerOf(late, { ...condition, update }));
        const isAccepted = update === accepted;
        const found = {
          isIncluded: includesAllUpdates(workers, counted),
          isIncludedInNextPart: includesAllUpdates(workers, countedOf(all)),
          updates: listWorkersWithUpdate(workers).length,
          isAwaited: awaitsAnyWorker(workers),
        };
        expect(found, JSON.stringify({ late, condition, update })).toEqual({
          isIncluded: !isAccepted,
          isIncludedInNextPart: true,
          updates: isAccepted ? count : count - 1,
          isAwaited: update === null && condition === conditions[0],
        });
      }
    }
  }
});
