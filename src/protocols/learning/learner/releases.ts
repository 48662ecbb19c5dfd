/**
 * Applies the policy of a site's owner to each *release*: anything that derives from the site's rows and is sent to
 * another node. Each release is observed as `site-released`, from which a live node writes its owner's log.
 */
import { assert } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { allows, defaultPolicy } from '../../../ml/data/sites/site-policy.ts';
import type { ProbabilityScores } from '../../../ml/training/held-out-scores.ts';
import type { HeldOutSums } from '../../../ml/training/held-out-sums.ts';
import { figuresByName, type MeasuredFigures, type SiteReport } from '../training/site-figures.ts';
import { noisesMetrics, sharesMetrics } from '../training/site-metrics.ts';
import { faultOfCount, federatedRounds, policyOf, siteDataOf } from '../training/site-options.ts';
import { observation } from './observations.ts';
import type { CommonTrainingOptions, TrainingNode } from './site.ts';

/**
 * The fewest samples from which a site releases anything. A simulated site without a policy.yaml whose trainer reads
 * the data needs only 1, because trainers in tests often report a dummy count. `warnOfSmallCount` warns instead.
 */
function samplesMinOf(options: CommonTrainingOptions): number {
  const isRehearsed = options.policy === undefined && options.sites?.format === null;
  return isRehearsed ? 1 : policyOf(options).personsMin;
}

/** A warning for the owner if a trainer that reads the data itself has counted too few samples. */
export function warnOfSmallCount(
  { options, self }: Pick<TrainingNode, 'self' | 'options'>,
  samples: number,
): RecordCommand[] {
  const { personsMin } = options.policy ?? defaultPolicy;
  if (options.sites?.format !== null || samples >= personsMin) return [];
  const effect =
    options.policy === undefined ? 'a deployed site would release nothing of them' : 'their figures stay here';
  const warning = `the trainer of ${self} counts ${counted(samples, 'sample')}, and personsMin is ${personsMin}: ${effect}`;
  return [observation('site-too-small', { samples, warning })];
}

/**
 * With a δ above 1 / n, publishing the rows of one of a site's n persons would satisfy the guarantee. `trained` is as
 * `samples` in `whyNoUpdate`. The text omits the site's size, which masks hide.
 */
function faultOfDelta(options: CommonTrainingOptions, trained?: number): string | undefined {
  const { privacy, sites } = options;
  if (privacy === undefined || privacy.mock === true) return undefined;
  const { samples, testSamples, batchMin, noisedPersons } = siteDataOf(options);
  // Where a person may have several rows, the held-out rows do not tell their number.
  const persons = noisedPersons ?? (trained ?? samples) + (batchMin === undefined ? testSamples : 0);
  if (privacy.delta <= 1 / persons) return undefined;
  const key = `${sites?.sectionKey ?? federatedRounds.key}.privacy.delta`;
  return `it has too many persons for δ = ${privacy.delta}, which would allow publishing one of them: lower ${key} below 1 / persons`;
}

/** Why a site sends no update; undefined if it may. `samples` is the count of a training that it has made. */
export function whyNoUpdate(options: CommonTrainingOptions, samples?: number): string | undefined {
  const { site, sites } = options;
  if (site !== undefined && 'refused' in site) return site.refused;
  if (sites === undefined) return undefined;
  const deltaFault = faultOfDelta(options, samples);
  if (deltaFault !== undefined || samples === undefined) return deltaFault;
  const isTooFew = samples < samplesMinOf(options);
  return faultOfCount(samples, sites) ?? (isTooFew ? 'it has fewer samples than its policy requires' : undefined);
}

/** The figures that the scenario and the policy let out. */
export function releasableReport(options: CommonTrainingOptions, report: SiteReport): SiteReport {
  if (whyNoUpdate(options) !== undefined) return {};
  if (noisesMetrics(options)) return releasableScores(options, report);
  if (!sharesMetrics(options)) return {};
  const mayTest = siteDataOf(options).keepsTestFigures !== true;
  const test = mayTest ? releasableFigures(options, report.test, '') : undefined;
  const training = releasableFigures(options, report.training, 'train.');
  // A loss that overflows fails the evaluation, so that is a figure too.
  const hasFailed = mayTest && allows(policyOf(options).metrics, 'loss') && report.hasFailed;
  return { ...(training && { training }), ...(test && { test }), ...(hasFailed === true && { hasFailed }) };
}

/**
 * What leaves under `siteMetrics: noised`. Without masks, the count of trained persons may always leave, because every
 * update states it anyway. A masked update does not, so under masks that count stays at the site.
 */
function releasableScores(options: CommonTrainingOptions, { noised }: SiteReport): SiteReport {
  if (noised === undefined) return {};
  const { scores, ...count } = noised;
  const isAllowed = (name: string): boolean => allows(policyOf(options).metrics, name);
  // An R² needs the spread of the targets.
  const mayLeave = scores !== undefined && isAllowed('accuracy') && (!scores.isRegression || isAllowed('trivial'));
  if (options.secureAggregation !== undefined) return mayLeave ? { noised: { scores } } : {};
  return { noised: mayLeave ? noised : count };
}

/** The policy names the figures of a training with `prefix`. A count leaves only beside a figure. */
function releasableFigures(
  options: CommonTrainingOptions,
  figures: MeasuredFigures | undefined,
  prefix: string,
): MeasuredFigures | undefined {
  const { metrics: allowed } = policyOf(options);
  if (figures === undefined || figures.samples < samplesMinOf(options)) return undefined;
  const { samples, scoredTokens, metrics = {}, sums, isNamed, probabilities: _, ...common } = figures;
  const probabilities = releasableProbabilities(options, figures.probabilities);
  const beside = {
    ...(scoredTokens !== undefined && { scoredTokens }),
    ...(sums && { sums: releasableSums(options, sums) }),
    ...(isNamed && { isNamed }),
    ...(probabilities && { probabilities }),
  };
  if (allowed === undefined) return { samples, ...common, ...(figures.metrics && { metrics }), ...beside };

  const allowedOf = (all: Readonly<Record<string, number>>): Record<string, number> =>
    Object.fromEntries(Object.entries(all).filter(([name]) => allowed.includes(prefix + name)));
  const kept = allowedOf(common);
  const own = allowedOf(metrics);
  const isEmpty = Object.keys({ ...kept, ...own, ...probabilities }).length === 0;
  return isEmpty ? undefined : { samples, ...kept, metrics: own, ...beside };
}

/**
 * The AUC of a small class would show the ranks of its few persons. A site's own calibration error never leaves,
 * because its bins may hold single persons.
 */
function releasableProbabilities(
  options: CommonTrainingOptions,
  { auc, brier }: ProbabilityScores = {},
): ProbabilityScores | undefined {
  const isAllowed = (name: string): boolean => allows(policyOf(options).metrics, name);
  const { releasesClasses = false } = siteDataOf(options);
  const released = {
    ...(auc !== undefined && releasesClasses && isAllowed('auc') && { auc }),
    ...(brier !== undefined && (isAllowed('brier') || isAllowed('calibration')) && { brier }),
  };
  return Object.keys(released).length === 0 ? undefined : released;
}

/**
 * The metric `trivial` allows the sums that describe the labels. If one class is small, all class counts are withheld,
 * since subtraction would reveal the small one. Groups of scores give both the AUC and the calibration, so a policy
 * must allow both. The groups then also show the class counts, and roughly the recall, as the policy's manual says.
 */
function releasableSums(
  options: CommonTrainingOptions,
  { isRegression, classRows, recall, targets, scoreGroups }: HeldOutSums,
): HeldOutSums {
  const isAllowed = (name: string): boolean => allows(policyOf(options).metrics, name);
  const { releasesClasses = false } = siteDataOf(options);
  return {
    isRegression,
    ...(classRows && releasesClasses && isAllowed('trivial') && { classRows }),
    ...(recall && releasesClasses && isAllowed('recall') && { recall }),
    ...(targets && isAllowed('trivial') && isAllowed('accuracy') && { targets }),
    ...(scoreGroups && releasesClasses && isAllowed('auc') && isAllowed('calibration') && { scoreGroups }),
  };
}

/** Observes an entry of the log, if there is one. A simulated site without a policy.yaml has no owner to tell. */
export function logRelease(
  { policy }: Pick<CommonTrainingOptions, 'policy'>,
  to: NodeId | readonly NodeId[],
  entry: ValueMap | undefined,
): RecordCommand[] {
  if (entry === undefined || policy === undefined) return [];
  return [observation('site-released', { ...entry, to: [to].flat().join(', ') })];
}

/** The log's entry for an update. */
export function updateEntry(
  options: CommonTrainingOptions,
  { round, update, samples }: { readonly round: number; readonly update: BlobRef; readonly samples: number },
): ValueMap {
  assert(whyNoUpdate(options) === undefined, 'a site that has refused a training sends no update');
  const { model, privacy } = options;
  const isMasked = options.secureAggregation !== undefined;
  return {
    what: `${isMasked ? 'masked ' : ''}${model.name === 'statistics' ? `statistics of ${model.of}` : 'update'}`,
    round,
    sha256: update.blob,
    bytes: update.bytes,
    noise: privacy?.mock === true ? 'none' : (privacy?.mechanism ?? 'none'),
    ...(!isMasked && { samples }),
  };
}

/** The log's entry for a releasable report; undefined for an empty one. */
export function reportEntry(round: number, report: SiteReport): ValueMap | undefined {
  const { test, training, hasFailed, noised } = report;
  if (noised !== undefined) {
    const { trainedPersons: samples, scores } = noised;
    const entry = { round, ...(samples !== undefined && { samples }) };
    return scores ? { what: 'noised scores', ...entry, scores } : { what: 'count of persons', ...entry };
  }
  if (test === undefined && training === undefined && hasFailed === undefined) return undefined;
  return {
    what: 'metrics',
    round,
    figures: figuresByName(report),
    ...(test && { testSamples: test.samples }),
    ...(test?.scoredTokens !== undefined && { testTokens: test.scoredTokens }),
    ...(test?.sums && { sums: test.sums }),
    ...(training && { samples: training.samples }),
    ...(training?.scoredTokens !== undefined && { tokens: training.scoredTokens }),
    ...(hasFailed && { hasFailed }),
  };
}
