/**
 * How the sites of a training are coordinated, in federated rounds, FedBuff, swarms and gossip alike: what is said of
 * sites that do not train, which of their reports count, why a training stops, and what comes with its last model.
 *
 * These functions keep no state. A committee of aggregators agrees on its sites through Raft
 * (../round-commit/ledger.ts), and the nodes of the other three ways each keep a table (site-table.ts). All four judge
 * a site's silence by silence.ts. Each way has its own messages, and its own rule for how many sites it needs.
 */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { spendingOf } from '../private-training/spending.ts';
import { defined } from '../round-commit/carried.ts';
import { addReasons, failingReason, type ModelLineage } from '../training/contributions.ts';
import { toShortText } from '../training/messages.ts';
import { faultOfFigures, joinPools, poolOfSite, type Pool, type SiteReport } from '../training/site-figures.ts';
import type { FinishedModel } from '../training/site-messages.ts';
import type { Sites } from '../training/site-options.ts';

// Attendance

/** Why a site trains no more, and whether its latest training has failed. */
export type SiteAttendance = {
  readonly site: NodeId;
  readonly leftOut: { readonly reason: string } | null;
  readonly isFailing?: boolean;
};

export const namesOf = (sites: readonly SiteAttendance[]): NodeId[] => sites.map(({ site }) => site);

/** The observation that a site no longer trains. The node's log and the summary of a run then name the site. */
export function siteRefused(worker: NodeId, reason: string): RecordCommand {
  const warning = `${worker} is left out, because ${printable(reason)}`;
  return { type: 'record', kind: 'site-refused', data: { worker, reason, warning } };
}

/** Notes in a model's lineage why these sites have missed rounds. */
export function noteAttendance(lineage: ModelLineage, sites: readonly SiteAttendance[]): ModelLineage {
  const reasons = sites.map(
    ({ site, leftOut, isFailing }) => [site, leftOut?.reason ?? (isFailing ? failingReason : undefined)] as const,
  );
  return addReasons(lineage, reasons);
}

// Pooling

/** A site's report as it counts. One with a `fault` counts as a failed evaluation, and so changes no metric. */
export function checkReport(
  report: SiteReport,
  sites: Sites,
): { readonly report: SiteReport; readonly fault?: string } {
  const fault = report.hasFailed
    ? 'its evaluation failed, and its own log says why'
    : [report.test, report.training].map((figures) => figures && faultOfFigures(figures, sites)).find(Boolean);
  return fault === undefined ? { report } : { report: { hasFailed: true }, fault };
}

/** Pools the checked reports of one model. Their order decides the last bits of the sums, so callers must fix it. */
export const poolSites = (reports: readonly (readonly [NodeId, SiteReport])[]): Pool =>
  joinPools(reports.map(([site, report]) => poolOfSite(site, report)));

// Stopping

/**
 * Names sites that do not train, grouped by their reasons. Those that are not left out are silent. A committee's leader
 * hears only how many workers have failed, and so gives their number instead (../work-sharing/rules.ts).
 */
export function describeMissingSites(missing: readonly SiteAttendance[]): string {
  const byReason = Map.groupBy(missing, ({ leftOut }) => leftOut?.reason ?? 'no answer');
  return Array.from(byReason, ([reason, sites]) => `${fewOf(namesOf(sites))}: ${reason}`).join('; ');
}

export const describeLackOfSites = (missing: readonly SiteAttendance[]): string =>
  toShortText(`too few sites can train (${describeMissingSites(missing)})`);

// Delivery

/** What a node knows when its training is over. */
export interface TrainingEnd extends Pick<FinishedModel, 'round' | 'weights'> {
  readonly best?: FinishedModel['best'] | undefined;
  readonly evaluation?: FinishedModel['evaluation'] | undefined;
  readonly lineage?: ModelLineage | undefined;
  readonly spending: PrivacySpending;
  /** Why the training has ended before its last round. */
  readonly stopped: string | null;
}

/** The last model as every site gets it. What the training does not have is left out, since messages are exact. */
export function finishModel({ round, weights, best, evaluation, lineage, ...end }: TrainingEnd): FinishedModel {
  const details = defined({ best, evaluation, lineage, stopped: end.stopped ?? undefined });
  return { round, weights, ...details, ...spendingOf(end.spending) };
}
