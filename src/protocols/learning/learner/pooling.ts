/**
 * Keeps and pools the metrics (*figures*) that sites measure on their held-out rows, where no committee agrees on them.
 * Each figure is a mean weighted by the sites' counts. A report may arrive twice, late, or before the node has the model.
 */
import * as Schema from 'effect/Schema';
import { CountSchema, DigestSchema } from '../../../authoring/protocols/message-definitions.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { evaluationOf, shownEvaluation, SiteReportSchema, type PooledEvaluation } from '../training/site-figures.ts';
import type { Sites } from '../training/site-options.ts';
import { checkReport, poolSites } from './coordinator.ts';

/**
 * What a site tells other nodes about one model. `weights` is the model's digest, needed if a round can have several
 * models.
 */
export type ModelReport = typeof ModelReportSchema.Type;
export const ModelReportSchema = Schema.Struct({
  round: CountSchema,
  weights: Schema.optionalKey(DigestSchema),
  report: SiteReportSchema,
});

type ModelName = Omit<ModelReport, 'report'>;

/** The latest reports of each site, the oldest first. */
export type ReportsBySite = Readonly<Record<NodeId, readonly ModelReport[]>>;

/** How many reports of one site are kept. */
export const reportsKept = 8;

const isSameModel = (a: ModelName, b: ModelName): boolean => a.round === b.round && a.weights === b.weights;

/** Adds a site's report, replacing an earlier report on that model. A faulty report counts as a failed evaluation. */
export function addSiteReport(
  reports: ReportsBySite,
  site: NodeId,
  newReport: ModelReport,
  sites: Sites,
): ReportsBySite {
  const checkedReport: ModelReport = { ...newReport, report: checkReport(newReport.report, sites).report };
  const otherReports = (reports[site] ?? []).filter((earlierReport) => !isSameModel(earlierReport, newReport));
  return { ...reports, [site]: [...otherReports, checkedReport].slice(-reportsKept) };
}

/** Whether a site has reported on this round or a later round, so that a pool need not wait for the site. */
export const hasReported = (reports: ReportsBySite, site: NodeId, round: number): boolean =>
  (reports[site] ?? []).some((report) => report.round >= round);

/** The pooled metrics of a model; undefined if no site has reported any. */
export function poolReports(reports: ReportsBySite, model: ModelName): PooledEvaluation | undefined {
  const ofModel = Object.keys(reports)
    .sort(compareNodeIds)
    .flatMap((site) =>
      reports[site]!.filter((modelReport) => isSameModel(modelReport, model)).map(
        ({ report }) => [site, report] as const,
      ),
    );
  const evaluation = evaluationOf(model.round, poolSites(ofModel));
  return evaluation.means.length === 0 && evaluation.noised === undefined ? undefined : evaluation;
}

/** `round-evaluated` with pooled figures, and with how many `sites` and `samples` they cover. */
export function roundPooled(round: number, weights: BlobRef, evaluation: PooledEvaluation | undefined): RecordCommand {
  const data = { ...(evaluation && shownEvaluation(evaluation)), round, weights: weights.blob };
  return { type: 'record', kind: 'round-evaluated', data };
}
