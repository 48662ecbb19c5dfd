/** A site evaluates a model on the rows that it has held out. releases.ts decides which figures may leave it. */
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { ComputeCommand, RecordCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { TrainerReport } from '../../../ml/training/trainer-reports.ts';
import { figuresRefused } from '../training/site-delivery.ts';
import { figuresByName, faultOfFigures, measuredFiguresOf, type SiteReport } from '../training/site-figures.ts';
import { hasFullResult, sharesMetrics } from '../training/site-metrics.ts';
import { siteDataOf } from '../training/site-options.ts';
import { observation } from './observations.ts';
import { warnOfSmallCount } from './releases.ts';
import type { TrainingNode } from './site.ts';

/** The task; undefined if the site has no test data. `kept` is the state of the site's trainer. */
export function siteEvaluationCommand(
  { self, options }: Pick<TrainingNode, 'self' | 'options'>,
  key: string,
  { round, weights, kept }: { readonly round: number; readonly weights: BlobRef; readonly kept?: BlobRef | undefined },
): ComputeCommand | undefined {
  const { model, seed, sites, site = {} } = options;
  const { test } = siteDataOf(options);
  const trainerHasData = sites?.format === null && !('refused' in site);
  if (test === null && !trainerHasData) return undefined;
  const sums = hasFullResult(options) && sharesMetrics(options) && { wantsSums: true };
  const input = { model, weights, test, seed, worker: self, round, ...(kept && { kept }), ...sums };
  return { type: 'compute', task: 'learning/evaluate', key, input };
}

/** Takes the figures from the task's result, unless they are absurd. */
export function judgeEvaluation(
  site: Pick<TrainingNode, 'self' | 'options'>,
  round: number,
  result: Value,
): { readonly report: SiteReport; readonly warnings: readonly RecordCommand[] } {
  const measured = result as TrainerReport;
  const test = measuredFiguresOf(measured, measured.samples ?? siteDataOf(site.options).testSamples);
  // A trainer that evaluates nothing counts no samples.
  if (test.samples === 0) return { report: {}, warnings: [] };

  const fault = faultOfFigures(test, present(site.options.sites, 'the options of sites'));
  if (fault !== undefined) return { report: { hasFailed: true }, warnings: [figuresRefused(round, site.self, fault)] };
  const named = hasFullResult(site.options) && { isNamed: true as const };
  return { report: { test: { ...test, ...named } }, warnings: warnOfSmallCount(site, test.samples) };
}

/**
 * Shows the person who runs the site all figures, including those that may not leave it. `owner` is given only when the
 * evaluated model is another site's own, and names that site.
 */
export const observeEvaluation = (round: number, report: SiteReport, owner?: NodeId): RecordCommand =>
  observation('site-evaluated', {
    round,
    samples: report.test?.samples ?? 0,
    figures: figuresByName(report),
    ...(owner && { owner }),
  });
