/**
 * Handles workers that cannot deliver an update. The round closes without them. If the other workers are too few for
 * any round, the training stops with the reason that the failed workers gave.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { refusalOf } from '../../../ml/rules/aggregation-rule.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import { countTakingPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { whyNoQuorum, type ServedWorker } from '../../../protocols/learning/work-sharing/rules.ts';
import { offeredParts } from './serving-members.ts';
import type { AggregatorStep } from './step.ts';
import { findWorker, withWorker } from './worker-table.ts';

/** User-facing explanations for updates that cannot be summed. */
const faultExplanations: Readonly<Record<string, string>> = {
  nonFiniteUpdate: 'training diverged: updates hold numbers that are not finite; lower the learning rate',
  overflowingUpdate: 'training diverged: updates are too large to be merged; lower the learning rate',
  uncountableUpdate: 'their updates could not be added up',
};

/**
 * Stops waiting for a worker in the open round. `reason` is a code, such as `nonFiniteUpdate`. `failure` is the
 * worker's own account of it, and `detail` says what is wrong with the bytes of a compressed update.
 */
export function refuseUpdate(
  step: AggregatorStep,
  worker: NodeId,
  reason: string,
  explanation: { failure?: string; detail?: string | undefined } = {},
): void {
  const { detail, failure = detail ?? faultExplanations[reason] ?? reason } = explanation;
  const row = findWorker(step.state.workers, worker);
  if (row !== undefined) {
    step.set({ workers: withWorker(step.state.workers, { ...row, update: 'refused', failure }) });
  }
  const round = step.state.openRound;
  step.reject(reason, { from: worker, round });
  step.observe('update-refused', { round, worker, reason, ...defined({ detail }) });
}

/** A worker reports that its training for the open round has failed, so the round stops waiting for it. */
export function handleTrainingFailure(step: AggregatorStep, row: ServedWorker, round: number, failure: string): void {
  if (round !== step.state.openRound || row.update !== null || row.resting === true) return;
  refuseUpdate(step, row.node, 'failedTraining', { failure });
}

/** Stops the training if so many workers have failed that no round can reach its quorum any more. */
export function stopIfQuorumIsLost(step: AggregatorStep): void {
  const { ledger, options } = step.state;
  // Selected workers that fail are replaced for as long as there are others (selecting.ts).
  if (options.selection === undefined) {
    stopIfTooManyFailed(step, { admitted: countTakingPart(ledger), share: options.quorum });
  }
}

/** Stops the training if the failures leave less than `share` of the `admitted` workers. */
export function stopIfTooManyFailed(
  step: AggregatorStep,
  { admitted, share }: { readonly admitted: number; readonly share: number },
): void {
  const { options, stopReason } = step.state;
  const failed = offeredParts(step.state)
    .map((part) => part.failed)
    .filter((workers) => workers !== undefined);
  if (failed.length === 0 || stopReason !== null) return;
  const reason = whyNoQuorum(failed, {
    admitted,
    share,
    byzantine: options.byzantine,
    canServe: (updates) => refusalOf(options.aggregate, updates) === undefined,
  });
  if (reason !== undefined) step.set({ stopReason: reason });
}
