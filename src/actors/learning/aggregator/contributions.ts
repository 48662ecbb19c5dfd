/** Works out, for the entry that closes a round, which sites contributed or failed, and how much privacy was spent. */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { hyperparametersOf } from '../../../ml/strategies/schedules.ts';
import { joinSpending } from '../../../protocols/learning/private-training/spending.ts';
import type { RoundSites } from '../../../protocols/learning/round-commit/messages.ts';
import { listedSitesMax } from '../../../protocols/learning/training/contributions.ts';
import { trainsAtSites } from '../../../protocols/learning/training/site-metrics.ts';
import type { FailedWorkers } from '../../../protocols/learning/work-sharing/messages.ts';
import { failedAmong } from '../../../protocols/learning/work-sharing/rules.ts';
import { mergeResultWith } from './assessing.ts';
import type { AggregatorArguments, AggregatorContext, OfferedPart } from './context.ts';
import type { AggregatorStep } from './step.ts';
import { workerFilter } from './worker-table.ts';

const listWorkersWithFailure = workerFilter(({ failure }) => failure !== null);

/** A member's workers that cannot deliver in the open round. */
export function listFailed({ workers, options }: AggregatorContext): FailedWorkers | undefined {
  const failed = failedAmong(listWorkersWithFailure(workers));
  if (failed === undefined || !trainsAtSites(options)) return failed;
  const sites = listWorkersWithFailure(workers).map(({ node }) => node);
  return { ...failed, sites: sites.slice(0, listedSitesMax) };
}

/**
 * Whether a merge left the model unchanged because every site failed. Under secure sums a site hides its failure by
 * sending an update of zero, so only the model can show this. The default masks must not stop a training whose updates
 * are zero for another reason, such as a model whose layers are all personal.
 */
function maskedUpdatesAreZero({ options, ledger }: AggregatorContext, merged: BlobRef): boolean {
  const { sites, secureAggregation, statistics } = options;
  if (sites === undefined || secureAggregation === undefined || statistics !== undefined) return false;
  if (secureAggregation.followsPresent === true) return false;
  return merged.blob === ledger.model?.blob && hyperparametersOf(options, ledger.round + 1).rate > 0;
}

/**
 * Whether a stored training has rounds with updates whose sites were not counted. Its last round has changed the model,
 * which a skipped round does not.
 */
function hasUncountedRounds({ ledger, options }: AggregatorContext): boolean {
  const { lineage, round, model, modelBefore } = ledger;
  return lineage === undefined && round > (options.resumed?.round ?? 0) && model?.blob !== modelBefore?.blob;
}

/** Whether a round of this training at sites has had updates. Unlike a leader's own counts, this outlasts its term. */
export const haveSitesContributed = (context: AggregatorContext): boolean =>
  context.ledger.lineage !== undefined || hasUncountedRounds(context);

/** The field `sites` of the command that closes a round. */
export function listRoundSites(
  context: AggregatorContext,
  parts: readonly OfferedPart[],
  merged: BlobRef,
): { readonly sites?: RoundSites } {
  if (!trainsAtSites(context.options)) return {};
  if (context.ledger.workers.length > listedSitesMax || hasUncountedRounds(context)) return { sites: null };

  const updates = maskedUpdatesAreZero(context, merged) ? [] : parts.flatMap((part) => part.counted);
  const counted = updates.map(({ worker, samples }) => ({ site: worker, weight: samples }));
  return { sites: { counted, failed: parts.flatMap(({ failed }) => failed?.sites ?? []).slice(0, listedSitesMax) } };
}

/** Joins the privacy spending of earlier rounds, of these parts, and of the updates that the leader has seen. */
export function totalSpending(context: AggregatorContext, parts: readonly OfferedPart[]): PrivacySpending {
  const { ledger, options, spending } = context;
  const hasRoundWithUpdates = trainsAtSites(options) ? haveSitesContributed(context) : ledger.round > 0;
  const partsWithSpending = parts.filter(
    ({ counted, stepsCharged }) => counted.length > 0 || stepsCharged !== undefined,
  );
  // The ledger also counts if all rounds so far were skipped, because workers may have spent privacy budget on them.
  return joinSpending([
    hasRoundWithUpdates || ledger.stepsCharged !== undefined ? ledger : undefined,
    spending,
    ...partsWithSpending,
  ]);
}

/**
 * Whether the merge shows that no site has ever contributed. A merge that changes nothing shows this only while the
 * model is still the initial one, because a trained model may simply have converged.
 */
export function firstMergeIsEmpty({ context, event }: AggregatorArguments): boolean {
  if (event.type !== 'computed' || event.key !== context.merging?.key) return false;
  const isModelStillInitial = context.ledger.lineage?.hasMoved !== true && !hasUncountedRounds(context);
  return isModelStillInitial && maskedUpdatesAreZero(context, mergeResultWith(context, event.result).weights);
}

/** Stops the training, as happens without secure sums when every site fails. */
export function stopForEmptyMerge(step: AggregatorStep): void {
  const stopReason = "no site contributed: the masked updates add up to zero, as when every site's training fails";
  step.set({ stopReason: `${stopReason} (their own logs say why)`, merging: null });
}
