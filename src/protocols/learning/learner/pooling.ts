/**
 * Pools the metrics (*figures*) that sites measure on their held-out rows, in every way of training. Each figure is a
 * mean weighted by the sites' counts. A report may arrive twice, late, or before the node has the model.
 */
import * as Schema from 'effect/Schema';
import { CountSchema, DigestSchema } from '../../../authoring/protocols/message-definitions.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  evaluationOf,
  faultOfFigures,
  joinPools,
  poolOfSite,
  shownEvaluation,
  SiteReportSchema,
  type PooledEvaluation,
  type SiteReport,
} from '../training/site-figures.ts';
import type { Sites } from '../training/site-options.ts';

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

/** Why a site's report does not count; undefined if it does. */
export function faultOfReport({ test, training, hasFailed }: SiteReport, sites: Sites): string | undefined {
  if (hasFailed) return 'its evaluation failed, and its own log says why';
  return [test, training].map((figures) => figures && faultOfFigures(figures, sites)).find(Boolean);
}

/** Adds a site's report, replacing an earlier report on that model. A faulty report counts as a failed evaluation. */
export function addSiteReport(
  reports: ReportsBySite,
  site: NodeId,
  newReport: ModelReport,
  sites: Sites,
): ReportsBySite {
  const isFaulty = faultOfReport(newReport.report, sites) !== undefined;
  const checkedReport: ModelReport = isFaulty ? { ...newReport, report: { hasFailed: true } } : newReport;
  const otherReports = (reports[site] ?? []).filter((earlierReport) => !isSameModel(earlierReport, newReport));
  return { ...reports, [site]: [...otherReports, checkedReport].slice(-reportsKept) };
}

/** Whether a site has reported on this round or a later round, so that a pool need not wait for the site. */
export const hasReported = (reports: ReportsBySite, site: NodeId, round: number): boolean =>
  (reports[site] ?? []).some((report) => report.round >= round);

/** The pooled metrics of a model; undefined if no site has reported any. */
export function poolReports(reports: ReportsBySite, model: ModelName): PooledEvaluation | undefined {
  const pools = Object.keys(reports)
    .sort(compareNodeIds)
    .flatMap((site) =>
      reports[site]!.filter((modelReport) => isSameModel(modelReport, model)).map(({ report }) =>
        poolOfSite(site, report),
      ),
    );
  const evaluation = evaluationOf(model.round, joinPools(pools));
  return evaluation.means.length === 0 && evaluation.noised === undefined ? undefined : evaluation;
}

/** `round-evaluated` with pooled figures, and with how many `sites` and `samples` they cover. */
export function roundPooled(round: number, weights: BlobRef, evaluation: PooledEvaluation | undefined): RecordCommand {
  const data = { ...(evaluation && shownEvaluation(evaluation)), round, weights: weights.blob };
  return { type: 'record', kind: 'round-evaluated', data };
}
