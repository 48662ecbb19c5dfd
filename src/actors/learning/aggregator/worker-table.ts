/**
 * Reads and changes the table of an aggregator's workers, and tells which of them have delivered in the open round.
 *
 * An aggregator may serve thousands of workers, of which a heartbeat concerns one and a round a few. So the table has a
 * tree behind it (roster-tree.ts), and these functions touch only the rows that they need. Reading `workers.rows` gives
 * the same rows, but lists them all.
 */
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import type { NodeId } from '../../../kernel/ids.ts';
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
  tableOfTree,
  treeFilter,
  treeOfTable,
  treeSearch,
  treeUpdate,
} from '../roster-tree.ts';
import type { NodeTable } from '../roster.ts';

type Workers = NodeTable<ServedWorker>;
type Condition = (row: ServedWorker) => boolean;

/** The row of a worker; undefined if this member does not serve it. */
export const findWorker = (workers: Workers, node: NodeId): ServedWorker | undefined =>
  findRow(treeOfTable(workers), node);

/** How many workers this member serves. */
export const countWorkers = (workers: Workers): number => rowCountOf(treeOfTable(workers));

/** The table with one worker's row replaced or added. */
export const withWorker = (workers: Workers, row: ServedWorker): Workers =>
  tableOfTree(putRow(treeOfTable(workers), row));

/** The table without one worker's row. */
export const withoutWorker = (workers: Workers, node: NodeId): Workers =>
  tableOfTree(removeRow(treeOfTable(workers), node));

/** Makes a function that lists the workers that meet a condition, in id order. It has a cache, so make it only once. */
export function workerFilter(isWanted: Condition): (workers: Workers) => readonly ServedWorker[] {
  const filter = treeFilter(isWanted);
  return (workers) => {
    const tree = treeOfTable(workers);
    return 'rows' in tree ? tree.rows.filter(isWanted) : filter(tree);
  };
}

/** Like `workerFilter`, for a function that tells whether any worker meets the condition. */
export function workerSearch(isWanted: Condition): (workers: Workers) => boolean {
  const search = treeSearch(isWanted);
  return (workers) => search(treeOfTable(workers));
}

/** Like `workerFilter`, for a function that changes the rows that meet the condition. Its result is a new table. */
export function workerUpdate(
  isWanted: Condition,
): (workers: Workers, change: (row: ServedWorker) => ServedWorker) => Workers {
  const update = treeUpdate(isWanted);
  return (workers, change) => tableOfTree(update(treeOfTable(workers), change));
}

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
