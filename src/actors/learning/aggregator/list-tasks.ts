/**
 * Runs the tasks that write and read lists of workers as blobs. A large training needs them for checkpoints and for
 * offered parts, because its lists do not fit into a frame. Any training needs them for the workers selected for a
 * round.
 *
 * Raft does not wait for these tasks. Until a member has read its checkpoint, its ledger lags like that of a slow
 * member. Until the leader has read a part's list, it does not merge. The periodic check restarts tasks that failed
 * because of the device. making-parts.ts writes the list of this member's own part, and verifying.ts reads the lists of
 * evidence.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed, type TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { WorkerStanding } from '../../../protocols/learning/round-commit/attendance.ts';
import { saveCheckpoint } from '../../../protocols/learning/round-commit/committee.ts';
import type { AdmittedWorker, CountedUpdate } from '../../../protocols/learning/round-commit/messages.ts';
import { admittedLists, countedLists, selectedLists } from '../../../protocols/learning/round-commit/worker-lists.ts';
import { withoutRow, withRow } from '../roster.ts';
import { isNewestDraw, storeCohort } from './cohort.ts';
import type { AggregatorArguments, AggregatorContext, OfferedPart, StandingsRequest } from './context.ts';
import { storeRaftOutcome, type AggregatorStep, type EventOf } from './step.ts';
import { findWorker, withWorker } from './worker-table.ts';

/** Keys of the tasks of this file begin with this. */
const listKeyPrefix = 'list-';

/** Begins a task, and returns its key. */
export function startListTask(step: AggregatorStep, { name }: TaskDefinition, input: Value): string {
  const keyCount = step.state.keyCount + 1;
  const key = `${listKeyPrefix}${keyCount}`;
  step.set({ keyCount });
  step.compute(name, key, input);
  return key;
}

/** Begins a checkpoint of the ledger, unless one is under way. */
export function writeCheckpointList(step: AggregatorStep): void {
  const { ledger, agreement, writing = null } = step.state;
  if (writing !== null || agreement.savingCheckpoint !== null) return;
  const key = startListTask(step, admittedLists.write, { rows: ledger.workers });
  step.set({ writing: { key, checkpoint: { ...ledger, workers: [] } } });
}

/** Whether the ledger is behind Raft's checkpoint, because the checkpoint's list of workers has yet to be read. */
export const ledgerLags = ({ agreement, ledger }: AggregatorContext): boolean =>
  agreement.checkpoint.index > ledger.index;

/** Begins to read the checkpoint that the ledger waits for, if there is one. */
export function readCheckpointList(step: AggregatorStep): void {
  const { agreement, reading } = step.state;
  const { list, ...checkpoint } = agreement.checkpoint;
  if (list === undefined || !ledgerLags(step.state) || reading?.checkpoint.index === checkpoint.index) return;
  const key = startListTask(step, admittedLists.read, { lists: [list], only: null });
  step.set({ reading: { key, checkpoint } });
}

/**
 * Begins to read the list of the newest selection, if the open round needs it. Also estimates `firstSelectionUs` from
 * that selection, so that a new leader reads the workers' availability traces on the same clock as the last one.
 */
export function readCohort(step: AggregatorStep): void {
  const context = step.state;
  const { ledger, cohort, readingCohort, firstSelectionUs = Infinity } = context;
  const { selection } = ledger;
  if (selection === undefined) return;
  const { round, draw, list, atUs } = selection;
  if (step.mono - atUs < firstSelectionUs) step.set({ firstSelectionUs: step.mono - atUs });
  if (!isNewestDraw(context, selection) || isNewestDraw(context, cohort) || isNewestDraw(context, readingCohort)) {
    return;
  }
  const key = startListTask(step, selectedLists.read, { lists: [list], only: null });
  step.set({ readingCohort: { key, round, draw } });
}

/** Whether a part's list has yet to be read. A part without updates names no list, so no list is ever empty. */
export const hasUnreadList = (part: OfferedPart): part is OfferedPart & { readonly list: BlobRef } =>
  part.list !== undefined && part.counted.length === 0;

/** Begins to read the lists of updates of those offered parts that name them by a blob. */
export function readParts(step: AggregatorStep): void {
  for (const part of step.state.parts.rows) {
    if (!hasUnreadList(part) || typeof part.reading === 'string') continue;
    const reading = startListTask(step, countedLists.read, { lists: [part.list], only: null });
    step.set({ parts: withRow(step.state.parts, { ...part, reading }) });
  }
}

export const isListTask = ({ event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key.startsWith(listKeyPrefix);

/** Stores the result of a task, unless a newer part or checkpoint has replaced the one that it was for. */
export function storeListResult(step: AggregatorStep, key: string, result: Value): void {
  const { writing, reading, readingCohort, readingStandings, parts, agreement, ledger } = step.state;
  const part = parts.rows.find((one) => one.reading === key);
  if (part !== undefined) {
    const { rows } = result as { readonly rows: readonly CountedUpdate[] };
    step.set({ parts: withRow(parts, { ...part, counted: rows }) });
  } else if (readingCohort?.key === key) {
    const { rows } = result as { readonly rows: readonly { readonly worker: NodeId }[] };
    storeCohort(
      step,
      readingCohort,
      rows.map(({ worker }) => worker),
    );
  } else if (readingStandings?.key === key) {
    storeStandings(step, readingStandings, (result as { readonly standings: readonly WorkerStanding[] }).standings);
  } else if (writing?.key === key) {
    const checkpoint = { ...writing.checkpoint, list: (result as { readonly list: BlobRef }).list };
    step.set({ writing: null });
    storeRaftOutcome(step, saveCheckpoint(agreement, checkpoint));
  } else if (reading?.key === key) {
    const { rows } = result as { readonly rows: readonly AdmittedWorker[] };
    step.set({
      reading: null,
      ledger: reading.checkpoint.index > ledger.index ? { ...reading.checkpoint, workers: rows } : ledger,
    });
  }
}

function storeStandings(step: AggregatorStep, read: StandingsRequest, standings: readonly WorkerStanding[]): void {
  let { workers } = step.state;
  for (const [place, node] of read.workers.entries()) {
    const row = findWorker(workers, node);
    if (row !== undefined) {
      workers = withWorker(workers, { ...row, standing: { round: read.round, ...standings[place]! } });
    }
  }
  step.set({ workers, readingStandings: null });
}

/**
 * Handles a failed task of this file. After a device failure the task is retried. Otherwise the part is dropped, or the
 * checkpoint or cohort is not read again.
 */
export function handleFailedListTask(step: AggregatorStep, { task, key, reason }: EventOf<'computeFailed'>): void {
  const { writing, reading, readingCohort, readingStandings, parts } = step.state;
  const mayTryAgain = reason === deviceFailed;
  step.observe('task-failed', { task, reason });
  const part = parts.rows.find((one) => one.reading === key);
  if (part !== undefined) {
    step.set({ parts: mayTryAgain ? withRow(parts, { ...part, reading: null }) : withoutRow(parts, part.node) });
  } else if (writing?.key === key) step.set({ writing: null });
  else if (reading?.key === key && mayTryAgain) step.set({ reading: null });
  else if (readingCohort?.key === key && mayTryAgain) step.set({ readingCohort: null });
  else if (readingStandings?.key === key && mayTryAgain) step.set({ readingStandings: null });
}
