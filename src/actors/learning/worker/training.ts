/**
 * The input of a worker's training, and the optional steps between the training and the submission: the worker
 * evaluates models on its own data, compresses the update (compressing.ts), and saves its own state.
 *
 * The state is saved together with the update, before the update is sent. A worker that restarts in that round sends
 * the same update again and does not train, so a round advances the worker's state only once. settling.ts undoes that
 * advance if the round does not count the update.
 */
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { hasFunction, hasPersonalModels } from '../../../ml/strategies/algorithm.ts';
import { hyperparametersOf } from '../../../ml/strategies/schedules.ts';
import { makeStepsInput, type TrainResult } from '../../../ml/tasks/local-training.ts';
import { type PersonalScore, namePersonalScore } from '../../../ml/training/personal-scores.ts';
import { warnOfSmallCount } from '../../../protocols/learning/learner/releases.ts';
import { enrolledWeightOf, rowsMaxOf } from '../../../protocols/learning/private-training/enrolled-weights.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import { chooseSteps } from '../../../protocols/learning/training/local-work.ts';
import { selectionNeedsMetrics } from '../../../protocols/learning/training/options.ts';
import { measuredFiguresOf } from '../../../protocols/learning/training/site-figures.ts';
import {
  batchAtSite,
  batchOfSteps,
  policyOf,
  siteDataOf,
  unitField,
} from '../../../protocols/learning/training/site-options.ts';
import {
  basisOf,
  protectsUpdate,
  learnerSiteOf,
  trainedKey,
  type TrainedRound,
  type WorkerArguments,
  type WorkerContext,
} from './context.ts';
import type { EventOf, WorkerStep } from './step.ts';

export const trainTaskName = 'learning/train';
const evaluateTask = 'learning/evaluate';

/** The input of `learning/train` for the present round. */
export function trainingInput({
  options,
  weights,
  round,
  storedShard,
  presence,
  kept,
  broadcast,
  addressed,
  committed,
}: WorkerContext): ValueMap {
  const { model, seed, strategy, clientTest, workerMomentum } = options;
  const shard = options.sites
    ? siteDataOf(options).train
    : present(storedShard, 'the shard of a worker that trains').shard;
  // The residual belongs to the compression, which adds it to the update after the training.
  const { residual: _, score: __, ...trainingState } = kept ?? {};
  const measure = whatToMeasure(options);
  const hyperparameters = hyperparametersOf(options, round);
  const { samples, batchMin } = siteDataOf(options);
  // A site chooses its batch size, unless DP-SGD draws the batches, or a trainer that reads the data itself does.
  const siteChoosesBatch = samples > 0 && options.privacy?.mechanism !== 'dp-sgd';
  const needsTrainingState = Boolean(workerMomentum || strategy || kept?.trainer);
  const rows = options.sites ? samples : storedShard!.samples;
  // Only the vault knows the number of enrolled rows, and `chooseSteps` takes 0 for an unknown number.
  const knownRows = options.consent?.rows === 'enrolled' ? 0 : rows;
  const steps = options.privacy?.mechanism === 'dp-sgd' ? undefined : chooseSteps(options, knownRows);
  const isSummed = options.aggregate.name === 'mean' && options.privacy === undefined;
  // Later updates may rightly vanish, when the model has converged or the rate has fallen.
  const checksRounding = options.sites !== undefined && isSummed && round === 1;
  return {
    model,
    weights,
    shard,
    seed,
    worker: presence.self,
    round,
    ...hyperparameters,
    ...(siteChoosesBatch && { batch: batchAtSite(hyperparameters.batch, samples, policyOf(options), batchMin) }),
    ...(steps !== undefined && localStepsFields(options, steps, rows)),
    ...(workerMomentum ? { workerMomentum } : {}),
    ...(options.withoutData?.includes(presence.self) && { claimedSamples: storedShard!.samples }),
    ...(strategy && { strategy, ...(broadcast && { broadcast }) }),
    // Under masks all workers must get the same, or an aggregator could make all sums but one known.
    ...(addressed && options.secureAggregation === undefined && { addressed }),
    ...(committed?.isLost === true && { isStateLost: true }),
    ...(options.sites && hasPersonalModels(strategy) && { test: siteDataOf(options).test }),
    ...(kept && needsTrainingState && { kept: trainingState }),
    ...(clientTest !== undefined && { heldOut: clientTest }),
    ...(measure && { measure }),
    ...(checksRounding && unitField(options)),
    // A site reports the metrics of its training, except under DP-SGD, which does not measure its batches.
    ...(options.sites && options.privacy?.mechanism !== 'dp-sgd' && { isReported: true }),
  };
}

/** What a training measures: the shared and the personal model, only its own loss, or nothing. */
function whatToMeasure(options: WorkerContext['options']): 'models' | 'training' | undefined {
  if (options.clientMetrics === true) return 'models';
  return selectionNeedsMetrics(options) ? 'training' : undefined;
}

/** The input fields for a training that takes a fixed number of steps instead of whole epochs. */
function localStepsFields(options: WorkerContext['options'], steps: number, rows: number): ValueMap {
  const batch = batchOfSteps(options, steps);
  return { ...makeStepsInput(steps, batch, rows), batch };
}

/** Whether the result of a training needs further steps before its update may be sent. */
export function resultNeedsPostprocessing({ context, event }: WorkerArguments): boolean {
  const { compression, sites, strategy } = context.options;
  if (protectsUpdate(context) || (compression ?? sites ?? strategy?.algorithm) !== undefined) return true;
  const { kept, metrics, numerics } = (event.type === 'computed' ? event.result : {}) as Partial<TrainResult>;
  return kept !== undefined || metrics !== undefined || numerics !== undefined;
}

const finiteMetrics = (figures: Readonly<Record<string, number>>): Record<string, number> =>
  Object.fromEntries(Object.entries(figures).filter(([, value]) => Number.isFinite(value)));

const trainingResultOf = ({ trained }: WorkerContext): TrainedRound => present(trained, 'the result of a training');

/**
 * Returns the weight of an update that was trained on this number of rows. Warns the owner if not all of the rows
 * count.
 */
function weighUpdate(step: WorkerStep, rows: number): number {
  const { options, presence } = step.state;
  const { enrolledWeights, samplesEach = rows } = options;
  if (enrolledWeights === undefined) return samplesEach;
  const counted = rowsMaxOf(enrolledWeights, presence.self);
  if (rows > counted) {
    const unit = options.privacy === undefined ? 'rows' : 'persons';
    const warning = `only ${counted} of ${rows} enrolled ${unit} count in the mean: state them in training.consent.rowsAt`;
    step.observe('weight-limited', { rows, counted, warning });
  }
  return enrolledWeightOf(enrolledWeights, presence.self, rows);
}

/** A worker that has a personal model evaluates that model and the shared one, if it has test rows. */
function modelsToEvaluate({ options, weights }: WorkerContext, own: TrainResult['own']): TrainedRound['toEvaluate'] {
  if (own === undefined) return [];
  const test = options.sites === undefined ? (own.test ?? null) : siteDataOf(options).test;
  if (test === null && options.sites?.format) return [];
  return [
    { name: 'shared', weights: present(weights, 'the model of the round'), test },
    ...(own.weights === undefined ? [] : [{ name: 'personal', weights: own.weights, test }]),
  ];
}

function nameRows(options: WorkerContext['options']): string | undefined {
  return hasFunction(options.strategy, 'local') ? siteDataOf(options).train?.blob.slice(0, 16) : undefined;
}

/** Keeps the result of a training in `trained` for the postprocessing, and drops the rows that the vault has opened. */
function recordTrainingResult(step: WorkerStep, { result }: EventOf<'computed'>): void {
  const { options, round, opened, committed: before } = step.state;
  const { update, samples, loss, kept: changed, metrics, own, numerics, report } = result as unknown as TrainResult;
  // An update of zero, which hides a failure, leaves the state as it is.
  const kept = changed ?? before?.kept ?? null;
  const weight = weighUpdate(step, samples);
  const trained = {
    round,
    update,
    samples: weight,
    kept,
    ...(before && { before }),
    ...defined({ rowsName: nameRows(options) }),
    figures: finiteMetrics({
      rate: hyperparametersOf(options, round).rate,
      loss,
      ...metrics,
      ...namePersonalScore(changed?.score),
    }),
    toEvaluate: modelsToEvaluate(step.state, own),
    ...(options.secureAggregation && { basis: basisOf(step.state) }),
    ...(numerics !== undefined && { numerics }),
    ...(report && { measured: measuredFiguresOf(report, samples) }),
  };
  step.set(opened === undefined ? { trained } : { trained, opened: null });
  step.issue(...warnOfSmallCount(learnerSiteOf(step.state), samples));
}

// Evaluating.

const evaluationKey = ({ round, toEvaluate }: TrainedRound): string => `${toEvaluate[0]?.name}-${round}`;

export const hasModelToEvaluate = ({ context }: WorkerArguments): boolean =>
  trainingResultOf(context).toEvaluate.length > 0;

export const isLocalEvaluationTask = ({ context, event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') &&
  event.key === evaluationKey(trainingResultOf(context));

function evaluateNextModel(step: WorkerStep): void {
  const { options, presence, round } = step.state;
  const { model, seed } = options;
  const trained = trainingResultOf(step.state);
  const { weights, test } = trained.toEvaluate[0]!;
  const siteFields = options.sites && { worker: presence.self, round };
  step.compute(evaluateTask, evaluationKey(trained), { model, weights, test, seed, ...siteFields });
}

/**
 * Adds the loss and accuracy of the evaluated model to the result. If the evaluation failed, the round goes on without
 * them.
 */
function recordLocalMetrics(step: WorkerStep, event: EventOf<'computed' | 'computeFailed'>): void {
  const trained = trainingResultOf(step.state);
  const [evaluated, ...toEvaluate] = trained.toEvaluate;
  if (event.type !== 'computed') return step.set({ trained: { ...trained, toEvaluate } });
  const { loss, accuracy } = event.result as { readonly loss: number; readonly accuracy: number };
  const figures = finiteMetrics({
    ...trained.figures,
    [`${evaluated!.name}Loss`]: loss,
    [`${evaluated!.name}Accuracy`]: accuracy,
  });
  step.set({ trained: { ...trained, toEvaluate, figures } });
}

// Saving.

/**
 * Whether the worker must save before it submits, because it has state of its own, or because a restart could change
 * its update. Fresh noise, a revocation, a site's new data or the rounding of an accelerator would change it, and to
 * send two different updates in a round is equivocation. Secure aggregation rules that out already, because a worker
 * masks only one update in a round. But a worker that stays in its sum after a restart needs that very update again.
 */
export function hasStateToSave({ context }: WorkerArguments): boolean {
  const { kept, numerics } = trainingResultOf(context);
  if (kept !== null) return true;
  const { consent, privacy, sites, secureAggregation } = context.options;
  const mayDiffer = consent !== undefined || privacy !== undefined || sites !== undefined || numerics !== undefined;
  return mayDiffer && (secureAggregation === undefined || secureAggregation.followsPresent === true);
}

/** Whether the event ends the save of this round. The disk may still be answering the save of an earlier one. */
export const isSaveOfRound = ({ context, event }: WorkerArguments): boolean =>
  (event.type === 'saved' || event.type === 'saveFailed') &&
  event.key === trainedKey &&
  event.ticket === `round-${context.round}`;

function saveTrainingResult(step: WorkerStep): void {
  step.save(trainedKey, trainingResultOf(step.state), `round-${step.state.round}`);
}

function restoreTrainingResult(step: WorkerStep, { records }: EventOf<'restored'>): void {
  const trained = records[trainedKey] as unknown as TrainedRound | undefined;
  if (trained === undefined) return;
  // The state of an algorithm may hold rows themselves, and so must not outlast the erasure of a person.
  const hasOtherRows = trained.rowsName !== undefined && trained.rowsName !== nameRows(step.state.options);
  const { before: _, ...withoutBefore } = trained;
  const restored = hasOtherRows ? { ...withoutBefore, kept: null, rowsName: null } : trained;
  step.set({ trained: restored, kept: restored.kept });
}

/** If a restarted worker has a later round on disk than it is asked for, it keeps the number for `describeWait`. */
export function noteIfAhead(step: WorkerStep, askedRound: number): void {
  const { round, trained } = step.state;
  if (round === 0 && askedRound < (trained?.round ?? 0)) step.set({ refusedRound: askedRound });
}

/** Makes the update ready to be submitted. The next training builds on the state that goes with this update. */
function releaseUpdate(step: WorkerStep): void {
  const { options } = step.state;
  const { round, update, samples, kept, figures } = trainingResultOf(step.state);
  // A masked update was multiplied by its weight before it was masked.
  const weight = options.secureAggregation === undefined ? samples : 1;
  step.set({ update, samples: weight, submitted: null, attempt: 0, redirects: 0 });
  // The last round may have been committed without this worker while it trained.
  if (round > (step.state.settledRound ?? 0)) step.set({ kept });
  if (kept !== null) step.observe('worker-state-kept', { round, kept });
  if (options.clientMetrics === true || kept?.score !== undefined) {
    step.observe('client-trained', { round, samples, ...figures });
  }
  step.observe('update-sent', { round, update: update.blob });
}

/** The metrics that go with an update, if the leader selects workers by their loss. */
export function selectionMetrics({ options, trained }: WorkerContext): {
  readonly metrics?: { readonly lossRms: number };
} {
  const lossRms = trained?.figures['lossRms'];
  return lossRms !== undefined && selectionNeedsMetrics(options) ? { metrics: { lossRms } } : {};
}

/** The score of the personal model, if the rows were dealt. A site reports its score with its evaluations instead. */
export function personalScoreField({ options, kept }: WorkerContext): { readonly personal?: PersonalScore } {
  const isDealt = options.sites === undefined && options.consent === undefined;
  return isDealt && kept?.score !== undefined ? { personal: kept.score } : {};
}

/** The actions of this file, under their names in the chart. */
export const trainingActions = {
  recordTrainingResult,
  evaluateNextModel,
  recordLocalMetrics,
  saveTrainingResult,
  restoreTrainingResult,
  releaseUpdate,
};
