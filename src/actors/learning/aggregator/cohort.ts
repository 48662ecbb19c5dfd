/**
 * How a member learns the cohort of a round, which is the set of workers that were selected for it.
 *
 * The committee commits the cohort as a blob (selecting.ts), which each member reads with a task. Until a member has
 * read the blob, it asks none of its workers to train, and offers no part. A cohort only grows within its round, so an
 * update that was counted stays valid.
 *
 * With `resting: silent`, a member answers the heartbeat of a resting worker with `RestGranted`. The worker is then
 * *excused*: it sends nothing, and is not suspected for that. The member watches it again, and asks for its heartbeats,
 * once it is selected. A broken link ends the silence at both ends, so a worker that dies at rest is suspected too.
 */
import { memoizeByIdentity } from '../../../authoring/protocols/remembered.ts';
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { firstPulse } from '../../../protocols/learning/membership/suspicion.ts';
import { openSelection } from '../../../protocols/learning/round-commit/ledger.ts';
import { restsSilently } from '../../../protocols/learning/training/participation.ts';
import type { ServedWorker } from '../../../protocols/learning/work-sharing/rules.ts';
import type { RosterTree } from '../roster-tree.ts';
import { isOver, type AggregatorContext, type DrawOfRound } from './context.ts';
import type { AggregatorStep } from './step.ts';
import { findWorker, withWorker, workerFilter, workerUpdate } from './worker-table.ts';

const setOf = memoizeByIdentity((workers: readonly NodeId[]) => new Set(workers));

/** Whether a draw is the newest selection of the open round. A round selects again if its workers are too few. */
export function isNewestDraw({ ledger }: AggregatorContext, knownDraw: DrawOfRound | null | undefined): boolean {
  const selection = openSelection(ledger);
  return selection !== undefined && knownDraw?.round === selection.round && knownDraw.draw === selection.draw;
}

/** Whether this member knows which workers the open round waits for. */
export const knowsCohort = (context: AggregatorContext): boolean =>
  context.options.selection === undefined || isNewestDraw(context, context.cohort);

/** Whether this member knows that the worker is selected for the open round. Without selection, every worker is. */
export const isSelected = ({ options, cohort, ledger }: AggregatorContext, worker: NodeId): boolean =>
  options.selection === undefined || (cohort?.round === ledger.round + 1 && setOf(cohort.workers).has(worker));

/** The row of a worker, marked as resting unless it is known to be selected for the open round. */
export function withRestingFlag(context: AggregatorContext, row: ServedWorker): ServedWorker {
  if (context.options.selection === undefined) return row;
  const resting = !isSelected(context, row.node);
  return row.resting === resting ? row : { ...row, resting };
}

const updateSelectedWorkers = workerUpdate(({ resting }) => resting !== true);

/** Applies `withRestingFlag` to a table. Only the workers of the last cohort and of the present cohort can change. */
export function withRestingFlags(
  context: AggregatorContext,
  workers: RosterTree<ServedWorker>,
): RosterTree<ServedWorker> {
  if (context.options.selection === undefined) return workers;
  let markedWorkers = updateSelectedWorkers(workers, (row) => withRestingFlag(context, row));
  if (context.cohort?.round !== context.ledger.round + 1) return markedWorkers;
  for (const node of context.cohort.workers) {
    const row = findWorker(markedWorkers, node);
    if (row?.resting === true) markedWorkers = withWorker(markedWorkers, withRestingFlag(context, row));
  }
  return markedWorkers;
}

/** Stores the workers of a draw once their list has been read, and marks all other workers as resting. */
export function storeCohort(step: AggregatorStep, { round, draw }: DrawOfRound, workers: readonly NodeId[]): void {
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

// Pausing the heartbeats of workers that are not selected.

/** Answers the heartbeat of a worker that no round needs now. `round` is the newest round that the worker knows. */
export function grantRest(step: AggregatorStep, worker: NodeId, round: number): void {
  const { options, workers, openRound } = step.state;
  if (!restsSilently(options)) return;
  const row = present(findWorker(workers, worker), 'the row of a served worker');
  // A worker that knows the open round may have been selected in a draw that this member has yet to read.
  const isUnneeded = isOver(step.state) || (row.resting === true && round < openRound);
  if (!isUnneeded) return;
  step.send(worker, { kind: 'RestGranted', round });
  step.set({ workers: withWorker(workers, { ...row, isExcused: true }) });
}

/** Returns a worker's row with its permission to be silent withdrawn, so that the failure detector watches it again. */
export function withHeartbeatsExpected({ state, mono }: AggregatorStep, row: ServedWorker): ServedWorker {
  if (row.isExcused !== true) return row;
  return { ...row, isExcused: false, pulse: firstPulse(mono, state.options.heartbeatEvery ?? 1) };
}

/** Lists the selected workers that have not delivered an update in the open round, and that are not leaving. */
const listSelectedWithoutUpdate = workerFilter(
  ({ resting, update, leaving }) => resting !== true && update === null && leaving === null,
);

/** A selected worker that stays silent is asked again after this many periods of heartbeats. */
const periodsBetweenRequests = 2;

/**
 * Asks the selected workers that are silent for heartbeats. The requests precede the round's models, because a model
 * may take longer to arrive than a worker may be silent.
 */
export function requestHeartbeatsOfSelected(step: AggregatorStep): void {
  const { options, workers, openRound } = step.state;
  if (!restsSilently(options) || options.heartbeatEvery === null) return;
  for (const row of listSelectedWithoutUpdate(workers)) {
    const latestUs = Math.max(row.pulse.heardUs, row.calledUs ?? 0);
    const isOverdue = step.mono - latestUs >= periodsBetweenRequests * options.heartbeatEvery;
    if (row.isExcused !== true && !isOverdue) continue;
    step.send(row.node, { kind: 'HeartbeatRequested', round: openRound });
    step.set({
      workers: withWorker(step.state.workers, { ...withHeartbeatsExpected(step, row), calledUs: step.mono }),
    });
  }
}
