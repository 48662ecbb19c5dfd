/**
 * Tracks which of an aggregator's workers have delivered in the open round.
 *
 * The chart queries this after every input. So that a heartbeat does not scan all workers, the tally is cached for the
 * newest table of workers and updated when one row changes. It depends only on the table: any other is counted again.
 */
import type { CountedUpdate } from '../../../protocols/learning/round-commit/messages.ts';
import {
  isAwaitedInRound,
  type ServedWorker,
  type TakenUpdate,
} from '../../../protocols/learning/work-sharing/rules.ts';
import { rowOf, withRow, type NodeTable } from '../roster.ts';

type Workers = NodeTable<ServedWorker>;

interface Tally {
  /** The rows that were counted. */
  rows: readonly ServedWorker[];
  awaited: number;
  /** A part's list of updates that is known to include every accepted update of these rows. */
  allIn: readonly CountedUpdate[] | undefined;
}

/** The cached tallies. Their key is a table's index `place`, which stays the same object when rows are replaced. */
const tallies = new WeakMap<Workers['place'], Tally>();

function tallyOf({ rows, place }: Workers): Tally {
  let tally = tallies.get(place);
  if (tally?.rows !== rows) {
    tally = { rows, awaited: rows.filter(isAwaitedInRound).length, allIn: undefined };
    tallies.set(place, tally);
  }
  return tally;
}

/** The table with one worker's row replaced. Unlike `withRow`, this keeps the cached tally up to date. */
export function withWorker(workers: Workers, row: ServedWorker): Workers {
  const next = withRow(workers, row);
  const tally = tallies.get(next.place);
  if (tally?.rows !== workers.rows) return next;
  const before = rowOf(workers, row.node)!;
  tally.rows = next.rows;
  tally.awaited += Number(isAwaitedInRound(row)) - Number(isAwaitedInRound(before));
  if (row.update !== before.update) tally.allIn = undefined;
  return next;
}

export const awaitsAny = (workers: Workers): boolean => tallyOf(workers).awaited > 0;

export const hasUpdate = (row: ServedWorker): row is ServedWorker & { readonly update: TakenUpdate } =>
  row.update !== null && row.update !== 'refused';

/**
 * Whether a part includes every accepted update. A part lacks the update of a worker that was admitted, or that
 * returned, after the part was made.
 */
export function countsAllTaken(workers: Workers, counted: readonly CountedUpdate[]): boolean {
  const tally = tallyOf(workers);
  if (tally.allIn === counted) return true;
  const held = new Set(counted.map(({ worker }) => worker));
  if (workers.rows.some((row) => hasUpdate(row) && !held.has(row.node))) return false;
  tally.allIn = counted;
  return true;
}
