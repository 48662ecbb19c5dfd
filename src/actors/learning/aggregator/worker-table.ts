/**
 * Reads and changes the table of an aggregator's workers, and tells which of them have delivered in the open round.
 *
 * An aggregator may serve thousands of workers, of which a heartbeat concerns one and a round a few. So the table is a
 * tree (roster-tree.ts), and these functions touch only the rows that they need.
 */
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import type { CountedUpdate } from '../../../protocols/learning/round-commit/messages.ts';
import {
  isAwaitedInRound,
  type ServedWorker,
  type TakenUpdate,
} from '../../../protocols/learning/work-sharing/rules.ts';
import {
  findRow,
  putRow,
  removeRow,
  rowCountOf,
  treeFilter,
  treeSearch,
  treeUpdate,
  type RosterTree,
} from '../roster-tree.ts';

type Workers = RosterTree<ServedWorker>;

/** The row of a worker; undefined if this member does not serve it. */
export const findWorker = findRow<ServedWorker>;

/** How many workers this member serves. */
export const countWorkers: (workers: Workers) => number = rowCountOf;

/** The table with one worker's row replaced or added. */
export const withWorker = putRow<ServedWorker>;

/** The table without one worker's row. */
export const withoutWorker = removeRow<ServedWorker>;

/** Makes a function that lists the workers that meet a condition, in id order. It has a cache, so make it only once. */
export const workerFilter = treeFilter<ServedWorker>;

/** Like `workerFilter`, for a function that tells whether any worker meets the condition. */
export const workerSearch = treeSearch<ServedWorker>;

/** Like `workerFilter`, for a function that changes the rows that meet the condition. Its result is a new table. */
export const workerUpdate = treeUpdate<ServedWorker>;

/** Whether the open round waits for any of these workers. */
export const awaitsAnyWorker: (workers: Workers) => boolean = workerSearch(isAwaitedInRound);

type WorkerWithUpdate = ServedWorker & { readonly update: TakenUpdate };

/** Whether the worker's update was accepted in the open round. */
export const hasUpdate = (row: ServedWorker): row is WorkerWithUpdate =>
  row.update !== null && row.update !== 'refused';

/** The workers whose updates were accepted in the open round. */
export const listWorkersWithUpdate = workerFilter(hasUpdate) as (workers: Workers) => readonly WorkerWithUpdate[];

/** Makes the search for a worker whose accepted update is missing from a part's list of `counted` updates. */
const searchForUncounted = memoizeByIdentity((counted: readonly CountedUpdate[]) => {
  const includedWorkers = new Set(counted.map(({ worker }) => worker));
  return workerSearch((row) => hasUpdate(row) && !includedWorkers.has(row.node));
});

/**
 * Whether a part includes every accepted update. A part lacks the update of a worker that was admitted, or that
 * returned, after the part was made.
 */
export function includesAllUpdates(workers: Workers, counted: readonly CountedUpdate[]): boolean {
  return !searchForUncounted(counted)(workers);
}
