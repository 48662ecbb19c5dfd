/**
 * What a member tells each of its workers about the last committed round: whether it has counted that worker's reply, and
 * what the strategy has for that worker alone. Both are in blobs (round-commit/attendance.ts), so a task reads them.
 */
import {
  readStandingsTask,
  type ReadStandingsInput,
  type WorkerStanding,
} from '../../../protocols/learning/round-commit/attendance.ts';
import type { ServedWorker } from '../../../protocols/learning/work-sharing/rules.ts';
import type { AggregatorContext } from './context.ts';
import { startListTask } from './list-tasks.ts';
import type { AggregatorStep } from './step.ts';

/** What is sent to a worker beside the model; undefined until it has been read. */
export function findStanding(
  { options, ledger }: AggregatorContext,
  row: ServedWorker,
): Partial<WorkerStanding> | undefined {
  if (options.isTransactional !== true) return {};
  const { lastCounted, hasCountedNobody = ledger.round === 0 } = ledger.carried ?? {};
  // Rounds of an earlier version of Orrery have left no table.
  if (lastCounted === undefined) return hasCountedNobody ? { counted: 0 } : {};
  if (row.standing?.round !== ledger.round) return undefined;
  const { round: _, ...standing } = row.standing;
  return standing;
}

/** Begins to read the standings that these workers lack, unless a task does. Its end repeats the attempts to send. */
export function readStandings(step: AggregatorStep, listWorkers: () => readonly ServedWorker[]): void {
  const context = step.state;
  const { ledger, options, readingStandings } = context;
  if (readingStandings?.round === ledger.round) return;
  const workers = listWorkers().flatMap((row) => (findStanding(context, row) === undefined ? [row.node] : []));
  if (workers.length === 0) return;
  const { lastCounted, state } = ledger.carried!;
  const names = options.strategy?.algorithm?.addressed ?? [];
  const input: ReadStandingsInput = {
    lastCounted: lastCounted!,
    workers,
    ...(state !== undefined && names.length > 0 && { addressed: { state, names } }),
  };
  const key = startListTask(step, readStandingsTask, input);
  step.set({ readingStandings: { key, round: ledger.round, workers } });
}
