import { record, reject } from '../../../authoring/actors/define.ts';
/**
 * Handles a round in which workers cannot deliver: it closes without them, and where the others are too few for any
 * round, the training ends with the reason that they gave.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { refusalOf } from '../../../ml/rules/aggregation-rule.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import { countTakingPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { whyNoQuorum, type ServedWorker } from '../../../protocols/learning/work-sharing/rules.ts';
import { rowOf } from '../roster.ts';
import { withWorker } from './attendance.ts';
import { patch, type Draft } from './context.ts';
import { offeredParts } from './leadership.ts';

/** User-facing explanations for updates that cannot be summed. */
const wordsOfFaults: Readonly<Record<string, string>> = {
  nonFiniteUpdate: 'training diverged: updates hold numbers that are not finite; lower the learning rate',
  overflowingUpdate: 'training diverged: updates are too large to be merged; lower the learning rate',
  uncountableUpdate: 'their updates could not be added up',
};

/** `detail` says what is wrong with the bytes of a compressed update. */
export function refuse(
  draft: Draft,
  worker: NodeId,
  reason: string,
  said: { failure?: string; detail?: string | undefined } = {},
): void {
  const { detail, failure = detail ?? wordsOfFaults[reason] ?? reason } = said;
  const row = rowOf(draft.context.workers, worker);
  if (row !== undefined) {
    patch(draft, { workers: withWorker(draft.context.workers, { ...row, update: 'refused', failure }) });
  }
  const round = draft.context.openRound;
  draft.commands.push(
    reject(reason, { from: worker, round }),
    record('update-refused', { round, worker, reason, ...defined({ detail }) }),
  );
}

/** A worker says that it has no update of the open round and never will: the round does not wait for one. */
export function takeFailure(draft: Draft, row: ServedWorker, round: number, failure: string): void {
  if (round !== draft.context.openRound || row.update !== null || row.resting === true) return;
  refuse(draft, row.node, 'failedTraining', { failure });
}

/** Stops the training where so many workers cannot deliver that no round closes any more. */
export function noteFailedWorkers(draft: Draft): void {
  const { ledger, options } = draft.context;
  // Selected workers that fail are replaced for as long as there are others (selecting.ts).
  if (options.selection === undefined) stopIfTooManyFailed(draft, countTakingPart(ledger), options.quorum);
}

/** The same, where a round needs this share of this many workers. */
export function stopIfTooManyFailed(draft: Draft, admitted: number, share: number): void {
  const { options, stopReason } = draft.context;
  const failed = offeredParts(draft.context)
    .map((part) => part.failed)
    .filter((workers) => workers !== undefined);
  if (failed.length === 0 || stopReason !== null) return;
  const reason = whyNoQuorum(failed, {
    admitted,
    share,
    byzantine: options.byzantine,
    canServe: (updates) => refusalOf(options.aggregate, updates) === undefined,
  });
  if (reason !== undefined) patch(draft, { stopReason: reason });
}
