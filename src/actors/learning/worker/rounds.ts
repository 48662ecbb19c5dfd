/**
 * A worker's plain round: it takes the model, trains on its shard, and submits the update until a receipt comes.
 *
 * training.ts, compressing.ts and privacy.ts have the optional steps between the training and the submission.
 */
import { present } from '../../../kernel/assert.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { nameTrainer } from '../../../ml/training/public-failures.ts';
import { isAtSites } from '../../../protocols/learning/private-training/options.ts';
import { failedTrialReason } from '../../../protocols/learning/private-training/trial.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import { lostRoundsAdvice } from '../../../protocols/learning/training/rules.ts';
import { lostWithLink, paceAfter, sentNow } from '../../../protocols/learning/training/transfers.ts';
import { afterAnAnswer, aggregatorOf, protectsUpdate, type WorkerContext } from './context.ts';
import { reportFailure } from './joining.ts';
import { publicFailureReason, statedSpending, beginPrivateTraining } from './privacy.ts';
import type { EventOf, WorkerStep } from './step.ts';
import { selectionMetrics, trainingInput, trainTaskName } from './training.ts';

// Opening a round.

/** Begins a round, and drops the update of the last one. The aggregator that has opened it now serves this worker. */
function takeRound(step: WorkerStep, { from, message }: EventOf<'RoundOpened'>): void {
  const { round, weights, witness, broadcast } = message;
  step.set({
    aggregator: from,
    witness,
    round,
    weights,
    update: null,
    failure: null,
    submitted: null,
    attempt: 0,
    ...afterAnAnswer,
  });
  if (broadcast !== undefined) step.set({ broadcast });
}

/** The worker knows this round already, but the aggregator that has opened it again may be another one. */
function adoptAggregator(step: WorkerStep, { from, message }: EventOf<'RoundOpened'>): void {
  step.set({ aggregator: from, witness: message.witness, ...afterAnAnswer });
}

/** Rejects an older round. A restarted worker notes the round for `describeWait` if its disk knows a later one. */
function refuseStale(step: WorkerStep, { type, from, message }: EventOf<'RoundOpened'>): void {
  const { round, trained } = step.state;
  step.reject(`stale${type}`, from);
  if (round === 0 && message.round < (trained?.round ?? 0)) step.set({ refusedRound: message.round });
}

/** A restarted worker reports round 0 in its heartbeats, so only the worker can say that it is ahead of the committee. */
export function describeWait({ presence, round, refusedRound }: WorkerContext): string | undefined {
  if (round > 0 || refusedRound === undefined) return undefined;
  return `${presence.self} is asked for round ${refusedRound}, and waits for a later one. ${lostRoundsAdvice}`;
}

// Training.

/** Starts the task that trains. A site that tries its trainer first (trial.ts) trains only once the trial has passed. */
function train(step: WorkerStep): void {
  const { trial, options, round } = step.state;
  if (trial === 'running' || trial === 'failed') return;
  if (protectsUpdate(step.state) || isAtSites(options)) return beginPrivateTraining(step);
  step.compute(trainTaskName, `round-${round}`, trainingInput(step.state));
}

/** Takes the result of a training that gave only an update. `takeTrained` of training.ts takes the other results. */
function takeUpdate(step: WorkerStep, { result }: EventOf<'computed'>): void {
  const { options, round } = step.state;
  const { update, samples } = result as unknown as { update: BlobRef; samples: number };
  step.set({ update, samples: options.samplesEach ?? samples, submitted: null, attempt: 0, redirects: 0 });
  step.observe('update-sent', { round, update: update.blob });
}

function recordFailure(step: WorkerStep, { task, reason }: EventOf<'computeFailed'>): void {
  step.observe('task-failed', { task, round: step.state.round, reason });
}

/** Gives up the round and reports why: a task or the vault has refused, and would refuse a second attempt too. */
function giveUpRound(step: WorkerStep, event: EventOf<'computeFailed' | 'vaultRefused'>): void {
  const { options, presence, round } = step.state;
  if (protectsUpdate(step.state) || options.sites !== undefined) {
    step.set({ opened: null, failure: toShortText(publicFailureReason(event, nameTrainer(presence.self, round))) });
  } else {
    step.set({ failure: toShortText(event.reason) });
  }
  reportFailure(step);
}

/** Gives up the round before any privacy budget is charged, because the trainer has failed its trial. */
function tellFailedTrial(step: WorkerStep): void {
  step.set({ failure: failedTrialReason });
  reportFailure(step);
}

// Submitting.

/**
 * Sends the update to the aggregator. A second aggregator, the witness, gets the update's digest, so that the
 * committee can expose a worker that sends two different updates in one round.
 */
function submit(step: WorkerStep): void {
  const { round, samples, witness, submitted, attempt } = step.state;
  const to = aggregatorOf(step.state);
  const update = present(step.state.update, 'the update to be sent');
  const optionalFields = { ...selectionMetrics(step.state), ...statedSpending(step.state) };
  step.send(to, { kind: 'UpdateSubmitted', round, update, samples, ...optionalFields });
  if (witness !== null) step.send(witness, { kind: 'UpdateClaimed', round, digest: update.blob, samples });
  const transfer = sentNow(submitted?.to === to ? submitted : null, update.bytes, step.mono);
  step.set({ attempt: attempt + 1, submitted: { to, ...transfer } });
}

/** The link that carried the update is gone, or has refused the update. */
function noteLostUpdate(step: WorkerStep): void {
  step.set({ submitted: lostWithLink(step.state.submitted) });
}

/** Ends the round. The time that the update took tells the worker how long to wait for the next receipt. */
function noteReceipt(step: WorkerStep): void {
  const { submitted, pace, round } = step.state;
  const isMeasured = submitted !== null && submitted.bytes > 0;
  const nextPace = isMeasured ? paceAfter(pace, submitted, step.mono) : pace;
  step.set({ answered: round, submitted: null, pace: nextPace, ...afterAnAnswer });
}

/**
 * Drops the model and the update of the worker's round. That round is committed, so no aggregator asks for the update
 * again, and the vectors of thousands of resting workers would fill the memory of a simulation.
 */
function forgetRound(step: WorkerStep): void {
  step.set({ weights: null, update: null });
}

function sayGoodbye(step: WorkerStep): void {
  const { round, aggregator } = step.state;
  if (aggregator !== null) step.send(aggregator, { kind: 'WorkerLeft', round });
}

/** The actions of this file, under their names in the chart. */
export const roundActions = {
  takeRound,
  takeServer: adoptAggregator,
  refuseStale,
  train,
  takeUpdate,
  recordFailure,
  giveUpRound,
  tellFailedTrial,
  submit,
  noteLostUpdate,
  noteReceipt,
  forgetRound,
  sayGoodbye,
};
