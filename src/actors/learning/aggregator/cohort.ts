/**
 * How a member learns the cohort of a round, which is the set of workers that were selected for it.
 *
 * The committee commits the cohort as a blob (selecting.ts), which each member reads with a task. Until a member has
 * read the blob, it asks none of its workers to train, and offers no part. A cohort only grows within its round, so an
 * update that was counted stays valid.
 */
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { openSelection } from '../../../protocols/learning/round-commit/ledger.ts';
import type { ServedWorker } from '../../../protocols/learning/work-sharing/rules.ts';
import type { NodeTable } from '../roster.ts';
import { findWorker, withWorker, workerUpdate } from './attendance.ts';
import type { AggregatorContext, DrawOfRound } from './context.ts';
import type { AggregatorStep } from './step.ts';

const setOf = memoizeByIdentity((workers: readonly NodeId[]) => new Set(workers));

/** Whether this is the newest draw of the open round. */
export function isNewestDraw({ ledger }: AggregatorContext, known: DrawOfRound | null | undefined): boolean {
  const selection = openSelection(ledger);
  return selection !== undefined && known?.round === selection.round && known.draw === selection.draw;
}

/** Whether this member knows which workers the open round waits for. */
export const knowsCohort = (context: AggregatorContext): boolean =>
  context.options.selection === undefined || isNewestDraw(context, context.cohort);

/** Whether the open round is known to want an update of this worker. */
export const isSelected = ({ options, cohort, ledger }: AggregatorContext, worker: NodeId): boolean =>
  options.selection === undefined || (cohort?.round === ledger.round + 1 && setOf(cohort.workers).has(worker));

/** The row of a worker, marked as resting unless it is known to be selected for the open round. */
export function withRestingFlag(context: AggregatorContext, row: ServedWorker): ServedWorker {
  if (context.options.selection === undefined) return row;
  const resting = !isSelected(context, row.node);
  return row.resting === resting ? row : { ...row, resting };
}

const updateSelectedWorkers = workerUpdate(({ resting }) => resting !== true);

/** Applies `withRestingFlag` to a table. Only the workers of the last cohort and of the present one can change. */
export function withRestingFlags(
  context: AggregatorContext,
  workers: NodeTable<ServedWorker>,
): NodeTable<ServedWorker> {
  if (context.options.selection === undefined) return workers;
  let marked = updateSelectedWorkers(workers, (row) => withRestingFlag(context, row));
  if (context.cohort?.round !== context.ledger.round + 1) return marked;
  for (const node of context.cohort.workers) {
    const row = findWorker(marked, node);
    if (row?.resting === true) marked = withWorker(marked, withRestingFlag(context, row));
  }
  return marked;
}

/** Stores the workers of a draw once their list has been read, and marks all others as resting. */
export function takeCohort(step: AggregatorStep, { round, draw }: DrawOfRound, workers: readonly NodeId[]): void {
  const { cohort } = step.state;
  step.set({
    readingCohort: null,
    cohort: { round, draw, workers, sinceUs: cohort?.round === round ? cohort.sinceUs : step.mono },
  });
  step.set({ workers: withRestingFlags(step.state, step.state.workers) });
  step.observe('workers-selected', { round, draw, workers });
}

/** How long this member has waited for the updates of the round's cohort. */
export const cohortWaitUsOf = ({ state, mono }: AggregatorStep): number =>
  Math.round(mono - (state.cohort?.sinceUs ?? mono));
