/**
 * Optional steps between training and sending the update: a worker evaluates models on its own data, compresses the
 * update (compressing.ts), and saves its own state.
 *
 * The state is saved together with the update, before the update is sent. A worker that restarts in that round sends
 * the same update again and does not train, so a round advances its state once.
 */
import { act, compute, record, save, type Effects, type IssuedCommand } from '../../../authoring/actors/define.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { hyperparametersOf } from '../../../ml/strategies/schedules.ts';
import { makeStepsInput, type TrainResult } from '../../../ml/tasks/local-training.ts';
import { warnOfSmallCount } from '../../../protocols/learning/learner/releases.ts';
import { enrolledWeightOf, rowsMaxOf } from '../../../protocols/learning/private-training/enrolled-weights.ts';
import { selectionNeedsMetrics } from '../../../protocols/learning/training/options.ts';
import { measuredFiguresOf } from '../../../protocols/learning/training/site-figures.ts';
import { batchAtSite, batchOfSteps, policyOf, siteDataOf } from '../../../protocols/learning/training/site-options.ts';
import {
  basisOf,
  isPrivate,
  siteOf,
  trainedKey,
  type TrainedRound,
  type WorkerArguments,
  type WorkerContext,
  type WorkerEvent,
} from './context.ts';

export const trainTask = 'learning/train';
const evaluateTask = 'learning/evaluate';

/** The input of `learning/train` for the present round. */
export function trainingInput({ options, weights, round, held, presence, kept, broadcast }: WorkerContext): ValueMap {
  const { model, seed, strategy, clientTest, localSteps, workerMomentum } = options;
  const shard = options.sites ? siteDataOf(options).train : present(held, 'the shard of a worker that trains').shard;
  const { residual: _, ...ofTraining } = kept ?? {};
  const measure = options.clientMetrics === true ? 'models' : selectionNeedsMetrics(options) && 'training';
  const stepping = hyperparametersOf(options, round);
  const { samples, batchMin } = siteDataOf(options);
  // DP-SGD draws its own batches, and so does a trainer that reads the data itself.
  const hasBatches = samples > 0 && options.privacy?.mechanism !== 'dp-sgd';
  const readsKept = Boolean(workerMomentum || strategy || kept?.trainer);
  const takesSteps = localSteps !== undefined && options.privacy?.mechanism !== 'dp-sgd';
  return {
    model,
    weights,
    shard,
    seed,
    worker: presence.self,
    round,
    ...stepping,
    ...(hasBatches && { batch: batchAtSite(stepping.batch, samples, policyOf(options), batchMin) }),
    ...(takesSteps && planSteps(options, localSteps, options.sites ? samples : held!.samples)),
    ...(workerMomentum ? { workerMomentum } : {}),
    ...(options.withoutData?.includes(presence.self) && { claimedSamples: held!.samples }),
    ...(strategy && { strategy, ...(broadcast && { broadcast }) }),
    ...(kept && readsKept && { kept: ofTraining }),
    ...(clientTest !== undefined && { heldOut: clientTest }),
    ...(measure && { measure }),
    // DP-SGD measures nothing of its batches.
    ...(options.sites && options.privacy?.mechanism !== 'dp-sgd' && { isReported: true }),
  };
}

function planSteps(options: WorkerContext['options'], steps: number, rows: number): ValueMap {
  const batch = batchOfSteps(options, steps);
  return { ...makeStepsInput(steps, batch, rows), batch };
}

/** Whether a training gave more than an update. */
export function givesMore({ context, event }: WorkerArguments): boolean {
  if (isPrivate(context) || (context.options.compression ?? context.options.sites) !== undefined) return true;
  const { kept, metrics, numerics } = (event.type === 'computed' ? event.result : {}) as Partial<TrainResult>;
  return kept !== undefined || metrics !== undefined || numerics !== undefined;
}

const finite = (figures: Readonly<Record<string, number>>): Record<string, number> =>
  Object.fromEntries(Object.entries(figures).filter(([, figure]) => Number.isFinite(figure)));

const trainedOf = ({ trained }: WorkerContext): TrainedRound => present(trained, 'the result of a training');

/** The weight of an update from so many rows, and an observation if not all of them count. */
function weigh(
  { options, presence: { self } }: WorkerContext,
  rows: number,
): { weight: number; commands: IssuedCommand[] } {
  const { enrolledWeights, samplesEach = rows } = options;
  if (enrolledWeights === undefined) return { weight: samplesEach, commands: [] };
  const counted = rowsMaxOf(enrolledWeights, self);
  const unit = options.privacy === undefined ? 'rows' : 'persons';
  const warning = `only ${counted} of ${rows} enrolled ${unit} count in the mean: state them in training.consent.rowsAt`;
  return {
    weight: enrolledWeightOf(enrolledWeights, self, rows),
    commands: rows > counted ? [record('weight-limited', { rows, counted, warning })] : [],
  };
}

export const takeTrained = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'computed') return {};
  const { options, round, weights, opened } = context;
  const { update, samples, loss, kept = null, metrics, own, numerics, report } = event.result as unknown as TrainResult;
  const shared = present(weights, 'the model of the round');
  const test = options.sites === undefined ? (own?.test ?? null) : siteDataOf(options).test;
  const hasTest = test !== null || !options.sites?.format;
  const toEvaluate =
    own === undefined || !hasTest
      ? []
      : [
          { name: 'shared', weights: shared, test },
          { name: 'personal', ...own, test },
        ];
  const figures = finite({ rate: hyperparametersOf(options, round).rate, loss, ...metrics });
  const basis = options.secureAggregation && { basis: basisOf(context) };
  const tag = numerics === undefined ? {} : { numerics };
  const measured = report && { measured: measuredFiguresOf(report, samples) };
  const { weight, commands } = weigh(context, samples);
  const trained = { round, update, samples: weight, kept, figures, toEvaluate, ...basis, ...tag, ...measured };
  return {
    context: opened === undefined ? { trained } : { trained, opened: null },
    commands: [...commands, ...warnOfSmallCount(siteOf(context), samples)],
  };
});

// Evaluating.

const evaluationKey = ({ round, toEvaluate }: TrainedRound): string => `${toEvaluate[0]?.name}-${round}`;

export const hasModelToEvaluate = ({ context }: WorkerArguments): boolean => trainedOf(context).toEvaluate.length > 0;

export const isEvaluation = ({ context, event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key === evaluationKey(trainedOf(context));

export const evaluate = act<WorkerContext, WorkerEvent>(({ context }) => {
  const { model, seed } = context.options;
  const { weights, test } = trainedOf(context).toEvaluate[0]!;
  const place = context.options.sites && { worker: context.presence.self, round: context.round };
  const input = { model, weights, test, seed, ...place };
  return { commands: [compute(evaluateTask, evaluationKey(trainedOf(context)), input)] };
});

/** A failed evaluation only omits its metrics, which the round does not need. */
export const takeEvaluation = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const trained = trainedOf(context);
  const [evaluated, ...toEvaluate] = trained.toEvaluate;
  if (event.type !== 'computed') return { context: { trained: { ...trained, toEvaluate } } };
  const { loss, accuracy } = event.result as { readonly loss: number; readonly accuracy: number };
  const figures = finite({
    ...trained.figures,
    [`${evaluated!.name}Loss`]: loss,
    [`${evaluated!.name}Accuracy`]: accuracy,
  });
  return { context: { trained: { ...trained, toEvaluate, figures } } };
});

// Saving.

/**
 * Fresh noise, a revocation, a site's new data or the rounding of an accelerator changes an update, and sending two is
 * equivocation. A worker that masks sends none after a restart.
 */
export function hasStateToSave({ context }: WorkerArguments): boolean {
  const { kept, numerics } = trainedOf(context);
  const { consent, privacy, sites, secureAggregation } = context.options;
  return kept !== null || ((consent ?? privacy ?? sites ?? numerics) !== undefined && secureAggregation === undefined);
}

/** The disk may still be answering the save of an earlier round. */
export const isSaveOfRound = ({ context, event }: WorkerArguments): boolean =>
  (event.type === 'saved' || event.type === 'saveFailed') &&
  event.key === trainedKey &&
  event.ticket === `round-${context.round}`;

export const saveTrained = act<WorkerContext, WorkerEvent>(({ context }) => ({
  commands: [save(trainedKey, trainedOf(context), `round-${context.round}`)],
}));

export const restoreTrained = act<WorkerContext, WorkerEvent>(({ event }) => {
  const trained =
    event.type === 'restored' ? (event.records[trainedKey] as unknown as TrainedRound | undefined) : undefined;
  return trained === undefined ? {} : { context: { trained, kept: trained.kept } };
});

/** The update may be sent, and the next training builds on the state that goes with it. */
export const releaseUpdate = act<WorkerContext, WorkerEvent>(({ context }): Effects<WorkerContext> => {
  const { round, update, samples, kept, figures } = trainedOf(context);
  return {
    // The weight of a masked update is inside of it.
    context: {
      update,
      samples: context.options.secureAggregation === undefined ? samples : 1,
      kept,
      submitted: null,
      attempt: 0,
      redirects: 0,
    },
    commands: [
      ...(kept === null ? [] : [record('worker-state-kept', { round, kept })]),
      ...(context.options.clientMetrics === true ? [record('client-trained', { round, samples, ...figures })] : []),
      record('update-sent', { round, update: update.blob }),
    ],
  };
});

/** What goes with an update for the selection of workers. */
export function selectionMetrics({ options, trained }: WorkerContext): {
  readonly metrics?: { readonly lossRms: number };
} {
  const lossRms = trained?.figures['lossRms'];
  return lossRms !== undefined && selectionNeedsMetrics(options) ? { metrics: { lossRms } } : {};
}
