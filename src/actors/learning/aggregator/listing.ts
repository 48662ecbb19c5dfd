import { compute, record } from '../../../authoring/actors/define.ts';
/**
 * How an aggregator of a large training writes and reads the lists of checkpoints, and reads those of offered parts.
 * The list of a round's selected workers is read in the same way, in a training of any size.
 *
 * Each takes a task, and nothing waits inside Raft for it. Until its checkpoint is read a member's ledger lags, as that
 * of a slow member does; until a part is read the leader does not merge. The next `lookAround` restarts tasks that
 * failed because of the device. Lists of its own parts are written in collecting.ts, those of evidence read in
 * verifying.ts.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed, type TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { saveCheckpoint } from '../../../protocols/learning/round-commit/committee.ts';
import type { AdmittedWorker, CountedUpdate } from '../../../protocols/learning/round-commit/messages.ts';
import { admittedLists, countedLists, selectedLists } from '../../../protocols/learning/round-commit/worker-lists.ts';
import { withoutRow, withRow } from '../roster.ts';
import { isNewestDraw, takeCohort } from './cohort.ts';
import {
  adopt,
  patch,
  step,
  type AggregatorArguments,
  type AggregatorContext,
  type Draft,
  type OfferedPart,
} from './context.ts';

/** Keys of the tasks of this file begin with this. */
const listing = 'list-';

/** Begins a task, and returns its key. */
function begin(draft: Draft, { name }: TaskDefinition, input: Value): string {
  const attempts = draft.context.attempts + 1;
  const key = `${listing}${attempts}`;
  patch(draft, { attempts });
  draft.commands.push(compute(name, key, input));
  return key;
}

/** Begins a checkpoint of the ledger, unless one is under way. */
export function writeCheckpoint(draft: Draft): void {
  const { ledger, agreement, writing = null } = draft.context;
  if (writing !== null || agreement.savingCheckpoint !== null) return;
  const key = begin(draft, admittedLists.write, { rows: ledger.workers });
  patch(draft, { writing: { key, checkpoint: { ...ledger, workers: [] } } });
}

/** Whether the log begins later than the ledger ends, because the checkpoint between them has yet to be read. */
export const ledgerLags = ({ agreement, ledger }: AggregatorContext): boolean =>
  agreement.checkpoint.index > ledger.index;

/** Begins to read the checkpoint that the ledger waits for, if there is one. */
export function readCheckpoint(draft: Draft): void {
  const { agreement, reading } = draft.context;
  const { list, ...checkpoint } = agreement.checkpoint;
  if (list === undefined || !ledgerLags(draft.context) || reading?.checkpoint.index === checkpoint.index) return;
  const key = begin(draft, admittedLists.read, { lists: [list], only: null });
  patch(draft, { reading: { key, checkpoint } });
}

/**
 * Sets the clock of availability traces by the newest selection, and begins to read its list if the open round needs
 * it.
 */
export function readCohort(draft: Draft): void {
  const { context, nowUs } = draft;
  const {
    ledger: { selection },
    cohort,
    readingCohort,
    firstSelectionUs = Infinity,
  } = context;
  if (selection === undefined) return;
  const { round, draw, list, atUs } = selection;
  if (nowUs - atUs < firstSelectionUs) patch(draft, { firstSelectionUs: nowUs - atUs });
  if (!isNewestDraw(context, selection) || isNewestDraw(context, cohort) || isNewestDraw(context, readingCohort)) {
    return;
  }
  const key = begin(draft, selectedLists.read, { lists: [list], only: null });
  patch(draft, { readingCohort: { key, round, draw } });
}

/** A part that counts no update names no list. */
export const isUnread = (part: OfferedPart): part is OfferedPart & { readonly list: BlobRef } =>
  part.list !== undefined && part.counted.length === 0;

export function readParts(draft: Draft): void {
  for (const part of draft.context.parts.rows) {
    if (!isUnread(part) || typeof part.reading === 'string') continue;
    const reading = begin(draft, countedLists.read, { lists: [part.list], only: null });
    patch(draft, { parts: withRow(draft.context.parts, { ...part, reading }) });
  }
}

export const isListing = ({ event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key.startsWith(listing);

/** Puts the result of a task where it is awaited; a newer part or checkpoint may have taken that place. */
export function placeList(draft: Draft, key: string, result: Value): void {
  const { writing, reading, readingCohort, parts, agreement, ledger } = draft.context;
  const part = parts.rows.find((one) => one.reading === key);
  if (part !== undefined) {
    const { rows } = result as { readonly rows: readonly CountedUpdate[] };
    patch(draft, { parts: withRow(parts, { ...part, counted: rows }) });
  } else if (readingCohort?.key === key) {
    const { rows } = result as { readonly rows: readonly { readonly worker: NodeId }[] };
    takeCohort(
      draft,
      readingCohort,
      rows.map(({ worker }) => worker),
    );
  } else if (writing?.key === key) {
    const checkpoint = { ...writing.checkpoint, list: (result as { readonly list: BlobRef }).list };
    patch(draft, { writing: null });
    adopt(draft, saveCheckpoint(agreement, checkpoint));
  } else if (reading?.key === key) {
    const { rows } = result as { readonly rows: readonly AdmittedWorker[] };
    patch(draft, {
      reading: null,
      ledger: reading.checkpoint.index > ledger.index ? { ...reading.checkpoint, workers: rows } : ledger,
    });
  }
}

/**
 * A list task failed. Only a device failure is retried; otherwise the part is dropped, or the checkpoint or cohort is
 * not read again.
 */
export const noteUnlisted = step((draft, event) => {
  if (event.type !== 'computeFailed') return;
  const { task, key, reason } = event;
  const { writing, reading, readingCohort, parts } = draft.context;
  const mayTryAgain = reason === deviceFailed;
  draft.commands.push(record('task-failed', { task, reason }));
  const part = parts.rows.find((one) => one.reading === key);
  if (part !== undefined) {
    patch(draft, { parts: mayTryAgain ? withRow(parts, { ...part, reading: null }) : withoutRow(parts, part.node) });
  } else if (writing?.key === key) patch(draft, { writing: null });
  else if (reading?.key === key && mayTryAgain) patch(draft, { reading: null });
  else if (readingCohort?.key === key && mayTryAgain) patch(draft, { readingCohort: null });
});
