/**
 * What a worker adds in a training with sites, noise or consents. It answers the server's polls, evaluates models on
 * its held-out rows, says when it trains no more, and keeps the last model.
 */
import { present } from '../../kernel/assert.ts';
import { deviceFailed } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import {
  canEvaluate,
  countFailedTraining,
  isFailing,
  leaveTraining,
} from '../../protocols/learning/learner/attendance.ts';
import { observeFinalModel } from '../../protocols/learning/learner/delivery.ts';
import {
  handleLearnerEvent,
  requestEvaluation,
  takeEvaluationOutcome,
  type LearnerEvent,
  type LearnerRefusal,
} from '../../protocols/learning/learner/local-learner.ts';
import type { SiteReport } from '../../protocols/learning/training/site-figures.ts';
import { hasAllFigures } from '../../protocols/learning/training/site-metrics.ts';
import type { AsynchronousStep, EventOf } from './step.ts';
import type { Worker } from './worker.ts';

type WorkerStep = AsynchronousStep<Worker>;

/** The state of these duties. A restart loses it, and the server asks again. */
export interface SiteState {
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

export const firstSiteState: SiteState = { evaluation: null, lastModel: null };

/** The key of the task that evaluates, which may run beside any other. */
export const evaluationKey = 'evaluate';

const siteOf = ({ state }: WorkerStep): SiteState => present(state.site, 'the state of a site');

function change(step: WorkerStep, changes: Partial<SiteState>): void {
  step.set({ site: { ...siteOf(step), ...changes } });
}

/** Tells the server how this site is doing. `poll` is 0 if the server has not asked. */
export function answerServer(step: WorkerStep, poll: number = 0): void {
  const { leftOut: reason = null } = step.state.local!;
  // The server sends models only to a site that wants the last one, and a site that evaluates that model has it anyway.
  const leftOut = reason && { ...reason, wantsModel: canEvaluate(reason) };
  const failing = isFailing(step.state) && ({ isFailing: true } as const);
  const { evaluation: own } = siteOf(step);
  const evaluation = own && { version: own.version, digest: own.weights.blob, report: own.report };
  step.send(step.state.server, { kind: 'SiteAnswered', poll, leftOut, evaluation, ...failing });
}

/** After a final refusal, the site trains no more. */
export function leaveIfFinal(step: WorkerStep, refusal: LearnerRefusal | undefined): void {
  if (refusal?.isFinal !== true) return;
  const { version, server, turn } = step.state;
  leaveTraining(step, { round: version + 1, to: server, reason: refusal.reason, hasTrained: turn > 0 });
}

/** Hands an event to the local learner. */
export function passToLearner(step: WorkerStep, event: LearnerEvent): void {
  const refusal = handleLearnerEvent(step, event);
  if (refusal === undefined) return;
  step.set({ failures: step.state.failures + 1 });
  leaveIfFinal(step, refusal);
}

/** Counts a training that has failed for another reason than the device. */
export function takeFailedTraining(step: WorkerStep, { reason }: EventOf<'computeFailed'>): void {
  const { site, version, server } = step.state;
  if (site === undefined || reason === deviceFailed) return;
  leaveIfFinal(step, countFailedTraining(step, { round: version + 1, to: server }));
}

/** Evaluates one model at a time. The server sends a model again that was passed over. */
export function evaluateAtSite(
  step: WorkerStep,
  { message: { version, weights } }: EventOf<'EvaluationAssigned'>,
): void {
  const { options, local } = step.state;
  if (siteOf(step).evaluation?.report === null || !canEvaluate(local?.leftOut)) return;

  const isLast = hasAllFigures(options) && version === options.rounds;
  if (isLast) change(step, { groupedDigest: siteOf(step).groupedDigest ?? weights.blob });
  const skipsGroups = isLast && siteOf(step).groupedDigest !== weights.blob;
  const isRunning = requestEvaluation(step, evaluationKey, { round: version, weights, skipsGroups });
  change(step, { evaluation: { version, weights, report: isRunning ? null : {} } });
  if (!isRunning) answerServer(step);
}

/** Sends the figures that may leave. After a failure of the device, the server sends the model again. */
export function reportFigures(step: WorkerStep, event: EventOf<'computed' | 'computeFailed'>): void {
  const { version, weights } = present(siteOf(step).evaluation, 'the evaluation under way');
  const report = takeEvaluationOutcome(step, { round: version, weights, to: step.state.server }, event);
  if (event.type === 'computeFailed' && event.reason === deviceFailed) return change(step, { evaluation: null });
  change(step, { evaluation: { version, weights, report } });
  answerServer(step);
}

/** Observes the last model, of which a live node then writes the files. */
export function keepModel(step: WorkerStep, { message: { result } }: EventOf<'LastModelGiven'>): void {
  change(step, { lastModel: result.weights });
  step.issue(...observeFinalModel(step.state, result));
}
