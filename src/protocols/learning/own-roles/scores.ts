/** The field by which a user's roles send what a site has measured of a model, and how those metrics are pooled. */
import * as Schema from 'effect/Schema';
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { addSiteReport, poolReports, type ReportsBySite } from '../learner/pooling.ts';
import { joinCounts, spendingFields } from '../private-training/spending.ts';
import { SiteReportSchema, type PooledEvaluation } from '../training/site-figures.ts';
import type { Sites } from '../training/site-options.ts';

const ScoresSchema = Schema.Struct({ ...SiteReportSchema.fields, ...spendingFields });

/**
 * What the job `evaluate` lets a site tell other nodes about a model: the metrics that the site's policy allows, or
 * under `privacy` a noised score and the count of its noisy steps. Send the value unchanged, and give the scores of all
 * sites to `deliver`, which pools them. `{}` has no metrics.
 */
export const Scores: Schema.Codec<Scores> = ScoresSchema;
export type Scores = typeof ScoresSchema.Type;

/** The scores of one site. */
export type ScoresOfSite = { readonly from: NodeId; readonly scores: Scores };

/**
 * The pooled metrics of a model; undefined if no site has given any. If a site has several scores, its last score
 * counts.
 */
export function poolScores(
  siteScores: readonly ScoresOfSite[],
  round: number,
  sites: Sites,
): PooledEvaluation | undefined {
  let reports: ReportsBySite = {};
  for (const { from, scores } of siteScores) reports = addSiteReport(reports, from, { round, report: scores }, sites);
  return poolReports(reports, { round });
}

/** The highest count of noisy steps. The count holds for whole persons only if each of the `learners` has said so. */
export function poolSpending(siteScores: readonly ScoresOfSite[], learners: readonly NodeId[]): PrivacySpending {
  const { stepsCharged, isByPerson } = joinCounts(siteScores.map(({ scores }) => scores));
  const hasHeardAll = learners.every((learner) => siteScores.some(({ from }) => from === learner));
  return { stepsCharged, ...(isByPerson && hasHeardAll && { isByPerson }) };
}
