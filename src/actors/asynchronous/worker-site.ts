/**
 * What a worker adds in a training with sites, noise or consents. It answers the server's polls, evaluates models on
 * its held-out rows, says when it trains no more, and keeps the last model.
 */
import { present } from '../../kernel/assert.ts';
import { deviceFailed } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import {
  failedTrainingsMax,
  failedTrainingsReason,
  leaveTraining,
  type LeftOutReason,
} from '../../protocols/learning/learner/attendance.ts';
import { observeFinalModel } from '../../protocols/learning/learner/delivery.ts';
import {
  finishEvaluation,
  handleLearnerEvent,
  observeSiteLeft,
  logRefusalRelease,
  requestEvaluation,
  type LearnerEvent,
  type LearnerRefusal,
} from '../../protocols/learning/learner/local-learner.ts';
import { taskFailed } from '../../protocols/learning/learner/observations.ts';
import { failingReason } from '../../protocols/learning/training/contributions.ts';
import type { SiteReport } from '../../protocols/learning/training/site-figures.ts';
import { hasAllFigures, trainsAtSites } from '../../protocols/learning/training/site-metrics.ts';
import type { AsynchronousStep, EventOf } from './step.ts';
import type { Worker } from './worker.ts';

type WorkerStep = AsynchronousStep<Worker>;

/** The state of these duties. A restart loses it, and the server asks again. */
export interface SiteState {
  readonly leftOut: LeftOutReason | null;
  /** Trainings in a row that the task has refused. */
  readonly failedTrainings: number;
  /** The latest evaluation. Its report is null while the task runs. */
  readonly evaluation: {
    readonly version: number;
    readonly weights: BlobRef;
    readonly report: SiteReport | null;
  } | null;
  /** The first model that the server has sent as the last one. No other gets groups of scores. */
  readonly groupedDigest?: string;
  /** Held so that the host can write it to a file. */
  readonly lastModel: BlobRef | null;
}

export const firstSiteState: SiteState = { leftOut: null, failedTrainings: 0, evaluation: null, lastModel: null };

/** The key of the task that evaluates, which may run beside any other. */
export const evaluationKey = 'evaluate';

const siteOf = ({ state }: WorkerStep): SiteState => present(state.site, 'the state of a site');

function change(step: WorkerStep, changes: Partial<SiteState>): void {
  step.set({ site: { ...siteOf(step), ...changes } });
}

/** Tells the server how this site is doing. `poll` is 0 if the server has not asked. */
export function answerServer(step: WorkerStep, poll: number = 0): void {
  const { leftOut, failedTrainings, evaluation: own } = siteOf(step);
  const failing = trainsAtSites(step.state.options) && failedTrainings > 0 && ({ isFailing: true } as const);
  const evaluation = own && { version: own.version, digest: own.weights.blob, report: own.report };
  step.send(step.state.server, { kind: 'SiteAnswered', poll, leftOut, evaluation, ...failing });
}

/** After a final refusal, the site trains no more. */
export function leaveIfFinal(step: WorkerStep, refusal: LearnerRefusal | undefined): void {
  if (refusal?.isFinal !== true) return;
  const { version, server, turn } = step.state;
  const leaving = { round: version + 1, to: server, reason: refusal.reason, hasTrained: turn > 0 };
  const leftOut = leaveTraining(step, leaving);
  // A site that evaluates the last model has it anyway.
  change(step, { leftOut: leftOut.evaluates === true ? { ...leftOut, wantsModel: true } : leftOut });
}

/** Hands an event to the local learner. */
export function passToLearner(step: WorkerStep, event: LearnerEvent): void {
  const refusal = handleLearnerEvent(step, event);
  if (refusal === undefined) return;
  step.set({ failures: step.state.failures + 1 });
  leaveIfFinal(step, refusal);
}

/** Counts the trainings in a row that failed for another reason than the device. */
export function countFailedTrainings(step: WorkerStep, event: EventOf<'computed' | 'computeFailed'>): void {
  if (step.state.site === undefined || (event.type === 'computeFailed' && event.reason === deviceFailed)) return;
  const failedTrainings = event.type === 'computed' ? 0 : siteOf(step).failedTrainings + 1;
  change(step, { failedTrainings });
  const { options, version, server } = step.state;
  if (trainsAtSites(options) && failedTrainings > 0) {
    logRefusalRelease(step, { round: version + 1, to: server, reason: failingReason });
  }
  if (failedTrainings >= failedTrainingsMax) leaveIfFinal(step, observeSiteLeft(step, failedTrainingsReason));
}

/** Evaluates one model at a time. The server sends a model again that was passed over. */
export function evaluateAtSite(
  step: WorkerStep,
  { message: { version, weights } }: EventOf<'EvaluationAssigned'>,
): void {
  const { evaluation, leftOut } = siteOf(step);
  if (evaluation?.report === null || leftOut?.wantsModel === false) return;

  const { options } = step.state;
  const isLast = hasAllFigures(options) && version === options.rounds;
  if (isLast) change(step, { groupedDigest: siteOf(step).groupedDigest ?? weights.blob });
  const skipsGroups = isLast && siteOf(step).groupedDigest !== weights.blob;
  const isRunning = requestEvaluation(step, evaluationKey, { round: version, weights, skipsGroups });
  change(step, { evaluation: { version, weights, report: isRunning ? null : {} } });
  if (!isRunning) answerServer(step);
}

/** Sends the figures that may leave. The reason of a failure stays here, and a failed device is tried again. */
export function reportFigures(step: WorkerStep, event: EventOf<'computed' | 'computeFailed'>): void {
  const { version, weights } = present(siteOf(step).evaluation, 'the evaluation under way');
  if (event.type === 'computeFailed') {
    step.issue(taskFailed(event.task, event.reason, version));
    if (event.reason === deviceFailed) return change(step, { evaluation: null });
  }

  const model = { round: version, weights, to: step.state.server };
  const report = event.type === 'computed' ? finishEvaluation(step, model, event.result) : {};
  change(step, { evaluation: { version, weights, report } });
  answerServer(step);
}

/** Observes the last model, of which a live node then writes the files. */
export function keepModel(step: WorkerStep, { message: { result } }: EventOf<'LastModelGiven'>): void {
  change(step, { lastModel: result.weights });
  step.issue(...observeFinalModel(step.state, result));
}
