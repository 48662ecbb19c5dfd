/**
 * Decides when a site compares the federated model with a model that is trained on the site's rows alone, and which
 * metrics (*figures*) of that comparison the site may send to other nodes.
 *
 * The comparison is an observation for the site's owner, and is part of no message. Only a figure that the site's
 * policy names, such as `alone.loss`, is added to the site's evaluation of the last round. The policy then screens it
 * together with that evaluation.
 */
import * as Schema from 'effect/Schema';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { ComputeCommand, RecordCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { parameterCount, type DataModel } from '../../../ml/models/models.ts';
import { hasFunction } from '../../../ml/strategies/algorithm.ts';
import type { Strategy } from '../../../ml/strategies/strategy.ts';
import { OwnMetrics, type TrainerReport } from '../../../ml/training/trainer-reports.ts';
import type { StepSettings } from '../../../ml/training/training-alone.ts';
import { defined } from '../round-commit/carried.ts';
import { alonePrefix } from '../training/site-figures.ts';
import { sharesMetrics, trainsAtSites } from '../training/site-metrics.ts';
import { policyOf, siteDataOf } from '../training/site-options.ts';
import { compareTask, estimateWork, type Comparison } from './comparison-task.ts';
import { observation } from './observations.ts';
import { siteEvaluationCommand } from './site-evaluation.ts';
import type { CommonTrainingOptions } from './site.ts';

/** The key of every way of training that can have sites. */
export const comparisonOptionFields = {
  trainAlone: Schema.optionalKey(Schema.Literals(['auto', 'always', 'never'])).annotateKey({
    description:
      'Whether each site compares the model with one of its own rows alone. The default, auto, omits costly ones.',
  }),
} as const;

/** Adds the default of `trainAlone` to a section. */
export const withDefaultComparison = (section: ValueMap): ValueMap =>
  trainsAtSites(section) ? { trainAlone: 'auto', ...section } : section;

type Options = CommonTrainingOptions &
  Schema.Struct.Type<typeof comparisonOptionFields> &
  StepSettings & {
    readonly rounds: number;
    readonly start: BlobRef | null;
    readonly strategy?: Strategy;
    readonly resumed?: unknown;
  };

/** A site that may compare. */
export type ComparingSite = { readonly self: NodeId; readonly options: Options };

/** A federated model, and the values of the site's personal layers if it has any. */
export type ModelToCompare = {
  readonly round: number;
  readonly weights: BlobRef;
  readonly personal?: BlobRef | undefined;
};

/** Whether the scenario asks this site for a comparison. */
export function wantsComparison({ trainAlone = 'never', sites, site, model }: Options): boolean {
  const isRefused = site !== undefined && 'refused' in site;
  return trainAlone !== 'never' && sites !== undefined && !isRefused && model.name !== 'statistics';
}

/**
 * Under `trainAlone: auto`, a site makes no comparison that takes more operations, or whose trainer has more weights.
 * The weights are limited because a run stores them after each of up to a hundred calls of the trainer.
 */
const workMax = 1e11;
const trainerWeightsMax = 200_000;

function isCostly(model: DataModel, train: BlobRef): boolean {
  // The operations of a frozen base are not counted.
  if ('base' in model && model.base !== undefined) return true;
  if (model.name === 'process' && parameterCount(model) > trainerWeightsMax) return true;
  return estimateWork(model, train) > workMax;
}

/** Why a site that is asked for a comparison cannot make a fair one; undefined if it can. */
export function whyNoComparison(options: Options): string | undefined {
  const { model, resumed, trainAlone } = options;
  const { train, test } = siteDataOf(options);
  if (model.name === 'process' && model.plan !== undefined) return 'a Flower client trains only as its server orders';
  if (hasFunction(options.strategy, 'predict')) {
    return 'the strategy predicts by its own function, which a site alone lacks';
  }
  if (train === null) return 'its trainer reads the data itself, so no rows can be set aside to find how long to train';
  if (test === null) return 'it holds out no rows';
  if (resumed !== undefined) return 'the training was resumed, so its first weights have learned from other sites';
  if (trainAlone === 'always' || !isCostly(model as DataModel, train)) return undefined;
  return 'training this model again is costly, and needs trainAlone: always in the scenario';
}

/** The task that compares, at a site that can. */
export function comparisonCommand(site: ComparingSite, key: string, compared: ModelToCompare): ComputeCommand {
  // These figures stay at the site, so they include the sums that a scenario asks for only where they may be pooled.
  const { privacy: _, ...options } = site.options;
  const withSums = { ...options, siteMetrics: 'shared' } as const;
  const { rate, momentum, batch, optimizer, weightDecay, start, strategy } = options;
  const scoring = siteEvaluationCommand(
    { self: site.self, options: withSums, host: {} },
    key,
    compared,
  ) as ComputeCommand;
  const input = {
    scoring: scoring.input,
    train: siteDataOf(options).train,
    start,
    federated: { rate, momentum, batch, ...defined({ optimizer, weightDecay }) },
    ...(strategy && compared.personal && { personal: { strategy, values: compared.personal } }),
  };
  return { type: 'compute', task: compareTask.name, key, input };
}

/** Whether the model of this round is the last one, and the site can compare it. */
export const isComparisonDue = (options: Options, round: number): boolean =>
  round >= options.rounds && wantsComparison(options) && whyNoComparison(options) === undefined;

/** Makes the evaluation of the last round's model compare it too. Any other evaluation stays as it is. */
export function addComparison(site: ComparingSite, evaluation: ComputeCommand, personal?: BlobRef): ComputeCommand {
  const { task, key, input } = evaluation;
  const { round, weights } = input as ValueMap & ModelToCompare;
  if (!isComparisonDue(site.options, round)) return evaluation;
  const command = comparisonCommand(site, key, { round, weights, personal });
  return { ...command, input: { ...(command.input as ValueMap), evaluation: { task, input } } };
}

/**
 * The figures of the model alone that the site's policy names. A policy without a list of metrics names none. As in
 * releases.ts, the AUC of a small class and a site's own calibration error never leave.
 */
export function listReleasedFigures(options: Options): string[] {
  const { metrics = [] } = policyOf(options);
  const withheld = new Set(['calibrationError', ...(siteDataOf(options).releasesClasses === true ? [] : ['auc'])]);
  const mayLeave = (name: string): boolean =>
    name.startsWith(alonePrefix) && !withheld.has(name.slice(alonePrefix.length));
  return sharesMetrics(options) ? metrics.filter(mayLeave) : [];
}

/** The comparison in the result of a task; undefined if that was a plain evaluation. */
export const comparisonIn = (result: Value): Comparison | undefined =>
  (result as { readonly comparison?: Comparison }).comparison;

/** The result of an evaluation, with those figures of the model alone among its metrics that the policy names. */
export function addReleasedFigures(options: Options, result: Value): Value {
  const comparison = comparisonIn(result);
  if (comparison === undefined || 'whyNot' in comparison) return result;

  const named = listReleasedFigures(options);
  const all = Object.entries(comparison.figures.alone).map(([name, figure]) => [alonePrefix + name, figure] as const);
  const released = all.filter(([name]) => named.includes(name));
  const metrics = { ...(result as TrainerReport).metrics, ...Object.fromEntries(released) };
  // A report with too many metrics would be rejected whole.
  return released.length > 0 && Schema.is(OwnMetrics)(metrics) ? { ...(result as ValueMap), metrics } : result;
}

/** Shows a comparison to the person who runs the site. */
export const observeComparison = (comparison: Comparison): RecordCommand => observation('site-compared', comparison);

/** Tells the person who runs the site why a model was not compared. */
export const explainNoComparison = ({ round, weights }: ModelToCompare, whyNot: string): RecordCommand =>
  observeComparison({ round, weights: weights.blob, whyNot });
