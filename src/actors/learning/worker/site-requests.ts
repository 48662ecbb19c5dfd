/**
 * What the committee asks of a site besides training: to evaluate each committed model on the site's own test rows, and
 * to keep the last model as the result of the training.
 *
 * An aggregator announces such a request until the site has reported. The site asks for the weights only if it lacks
 * them.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { hasPersonalModels, predictsPersonally } from '../../../ml/strategies/algorithm.ts';
import { namePersonalScore } from '../../../ml/training/personal-scores.ts';
import type { TrainerReport } from '../../../ml/training/trainer-reports.ts';
import { addReleasedFigures } from '../../../protocols/learning/learner/comparison.ts';
import {
  judgeEvaluation,
  observeEvaluation,
  siteEvaluationCommand,
} from '../../../protocols/learning/learner/site-evaluation.ts';
import { requestSpending } from '../../../protocols/learning/learner/site-limit.ts';
import { continueScore } from '../../../protocols/learning/private-training/site-score.ts';
import { joinSpending, replaceSpending } from '../../../protocols/learning/private-training/spending.ts';
import { modelReceived } from '../../../protocols/learning/training/site-delivery.ts';
import type { SiteReport } from '../../../protocols/learning/training/site-figures.ts';
import { predictorFields } from '../../../protocols/learning/training/strategy.ts';
import { beginComparison, compareEarlyIfReleased, confirmFinalModel, recordComparison } from './comparing.ts';
import { learnerSiteOf, type SiteEvaluation, type WorkerArguments, type WorkerContext } from './context.ts';
import { settleState } from './settling.ts';
import type { EventOf, WorkerStep } from './step.ts';

/** Answers an announced request if the site has the result or the model already, and otherwise asks for the model. */
function answerAnnouncement(step: WorkerStep, { from, message }: EventOf<'ModelAnnounced'>): void {
  const { round, purpose } = message;
  // Once the next round has opened, the state is settled already.
  if (round >= step.state.round && parseNodeId(from)?.role === 'aggregator') settleState(step, round, message);
  const { options, evaluation, finishedModelRound, wanted, weights, pace } = step.state;
  if (options.sites === undefined) return;
  if (purpose === 'keep' && finishedModelRound === round) return confirmFinalModel(step, from, round);
  if (purpose === 'evaluate') {
    if (evaluation !== undefined && evaluation.round > round) return;
    const known = evaluation?.round === round ? evaluation : undefined;
    if (known?.phase === 'done') return reportEvaluation(step, from, known);
    if (known?.phase === 'computing') return step.set({ evaluation: { ...known, asker: from } });
    // The model that has opened the next round is the one to evaluate, so the site need not ask for it.
    if (step.state.round === round + 1 && weights !== null) return beginEvaluation(step, from, { round, weights });
  }
  // Announcements that waited behind a large frame arrive together, and one request for the model answers them all.
  const isRepeated = wanted?.round === round && wanted.purpose === purpose && step.mono < wanted.untilUs;
  if (isRepeated) return;
  const untilUs = step.mono + options.resendAfter + (pace?.smoothedUs ?? 0);
  step.set({ wanted: { round, purpose, untilUs } });
  step.send(from, { kind: 'ModelWanted', round, purpose });
}

// Evaluating a model.

/** The model that a round has committed. */
type ModelOfRound = { readonly round: number; readonly weights: BlobRef };

const evaluationKey = (round: number): string => `site-${round}`;

/** Whether the event ends the task of the site's present evaluation. */
export const isSiteEvaluationTask = ({ context: { evaluation }, event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') &&
  evaluation?.phase === 'computing' &&
  event.key === evaluationKey(evaluation.round);

/** Starts to evaluate the model of a round, unless the site has begun with that model or a later one already. */
function beginEvaluation(step: WorkerStep, asker: NodeId, { round, weights }: ModelOfRound): void {
  const { options, trained, kept, evaluation: earlier } = step.state;
  if (options.sites === undefined) return;
  const isRetry = earlier?.round === round && earlier.phase === 'interrupted';
  const lastEvaluated = earlier?.round ?? options.resumed?.round ?? 0;
  if (round <= lastEvaluated && !isRetry) return;

  const training = trained?.round === round ? trained.measured : undefined;
  const report = isRetry ? earlier.report : { ...(training && { training }) };
  const evaluation: SiteEvaluation = { round, asker, phase: 'computing', report };
  const task = siteEvaluationCommand(learnerSiteOf(step.state), evaluationKey(round), {
    round,
    weights,
    kept: kept?.trainer,
  });
  if (task === undefined) return finishEvaluation(step, evaluation, {});
  step.set({ evaluation: task.type === 'vault' ? { ...evaluation, weights } : evaluation });
  if (task.type !== 'compute') return step.issue(task);
  if (predictsPersonally(options.strategy)) return reportFigures(step, { loss: 0, accuracy: 0 });
  const input = { ...(task.input as ValueMap), ...predictorFields(options, undefined) };
  step.issue(compareEarlyIfReleased(step.state, { ...task, input }));
}

/** Starts the evaluation under differential privacy, once the vault has answered the request for its noise. */
function computeScore(step: WorkerStep, event: EventOf<'vaultDone' | 'vaultRefused'>): void {
  step.issue(continueScore(event));
}

function evaluateSentModel(step: WorkerStep, { from, message }: EventOf<'EvaluationRequested'>): void {
  beginEvaluation(step, from, message);
}

/** Where each site predicts in its own way, the figures of the shared weights would mislead. */
function addPersonalScore({ options, committed }: WorkerContext, result: Value): Value {
  if (!hasPersonalModels(options.strategy)) return result;
  const { sums: _, probabilities: __, ...plain } = result as TrainerReport;
  const personal = namePersonalScore(committed?.kept?.score);
  if (predictsPersonally(options.strategy)) return { ...plain, metrics: personal, unmeasured: ['loss', 'accuracy'] };
  return { ...(result as ValueMap), metrics: { ...plain.metrics, ...personal } };
}

function reportSiteMetrics(step: WorkerStep, { result }: EventOf<'computed'>): void {
  reportFigures(step, result);
}

function reportFigures(step: WorkerStep, result: Value): void {
  const evaluation = step.state.evaluation!;
  const measured = addPersonalScore(step.state, addReleasedFigures(step.state.options, result));
  const { report, warnings } = judgeEvaluation(learnerSiteOf(step.state), evaluation.round, measured);
  step.issue(...warnings);
  recordComparison(step, result);
  finishEvaluation(step, evaluation, report);
}

/**
 * Reports a failed evaluation without its reason, since a trainer's error may quote data. If only the device failed,
 * the site evaluates again when it is next asked.
 */
function handleFailedEvaluation(step: WorkerStep, { task, reason }: EventOf<'computeFailed'>): void {
  const evaluation = step.state.evaluation!;
  step.observe('task-failed', { task, round: evaluation.round, reason });
  if (reason === deviceFailed) step.set({ evaluation: { ...evaluation, phase: 'interrupted' } });
  else finishEvaluation(step, evaluation, { hasFailed: true });
}

function finishEvaluation(step: WorkerStep, pending: SiteEvaluation, measured: SiteReport): void {
  const evaluation: SiteEvaluation = { ...pending, phase: 'done', report: { ...pending.report, ...measured } };
  step.set({ evaluation });
  step.issue(observeEvaluation(evaluation.round, evaluation.report));
  reportEvaluation(step, evaluation.asker, evaluation);
}

function reportEvaluation(step: WorkerStep, to: NodeId, { round, report }: SiteEvaluation): void {
  step.send(to, { kind: 'SiteReported', round, purpose: 'evaluate', report });
}

// Making the round wait for a worker that still computes.

/** The model that opens a round is the result of the round before. A site evaluates it first, as Flower does. */
function beginComputing(step: WorkerStep): void {
  const { aggregator, round, weights, options } = step.state;
  if (aggregator !== null && weights !== null) beginEvaluation(step, aggregator, { round: round - 1, weights });
  if (options.computingMaxUs !== undefined) step.set({ isTraining: true });
}

function endComputing(step: WorkerStep): void {
  if (step.state.isTraining === true) step.set({ isTraining: false });
}

/**
 * Tells the aggregator which model the worker still evaluates, compares or trains on, so that the round waits for it.
 */
export function reportOngoingWork(step: WorkerStep): void {
  const { options, aggregator, isTraining, round, evaluation, comparing } = step.state;
  if (options.computingMaxUs === undefined || aggregator === null) return;
  if (comparing) step.send(aggregator, { kind: 'WorkContinued', round: comparing.round });
  else if (evaluation?.phase === 'computing') step.send(aggregator, { kind: 'WorkContinued', round: evaluation.round });
  // A training builds on the model of the round before.
  else if (isTraining === true) step.send(aggregator, { kind: 'WorkContinued', round: round - 1 });
}

// Keeping the finished model.

/** A live node writes the model's files when it observes `model-received`. A restarted site is sent the model again. */
function keepFinalModel(step: WorkerStep, { from, message: { result } }: EventOf<'ModelDelivered'>): void {
  const { options, finishedModelRound, spending } = step.state;
  if (options.sites === undefined) return;
  if (finishedModelRound !== result.round) {
    step.set({ finishedModelRound: result.round });
    const isFinished = true;
    step.issue(...requestSpending(learnerSiteOf(step.state), isFinished));
    step.issue(modelReceived(replaceSpending(result, joinSpending([result, spending]))));
    beginComparison(step, from, result);
  }
  confirmFinalModel(step, from, result.round);
}

/** The actions of this file, under their names in the chart. */
export const siteRequestActions = {
  answerAnnouncement,
  evaluateSentModel,
  computeScore,
  reportSiteMetrics,
  handleFailedEvaluation,
  beginComputing,
  endComputing,
  keepFinalModel,
};
