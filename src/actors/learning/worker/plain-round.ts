/**
 * A worker's plain round, as in FedAvg: the worker receives the model, trains it on its shard, and submits the update
 * until the aggregator acknowledges it. The states come first, and their actions follow. The guards are in setup.ts.
 *
 * optional-steps.ts extends these states for scenarios that need more than this.
 */
import { raise } from '../../../authoring/actors/define.ts';
import { present } from '../../../kernel/assert.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { toShortText, type UpdateSubmitted } from '../../../protocols/learning/training/messages.ts';
import { lostRoundsAdvice } from '../../../protocols/learning/training/rules.ts';
import { lostWithLink, paceAfter, sentNow } from '../../../protocols/learning/training/transfers.ts';
import { aggregatorOf, resetOnAnswer, type WorkerContext, type WorkerEvent } from './context.ts';
import { reportFailure } from './joining.ts';
import { settleState } from './settling.ts';
import type { EventOf, WorkerStep } from './step.ts';
import { noteIfAhead, trainingInput, trainTaskName } from './training.ts';

/** Tells the other regions of the chart that the worker leaves. */
export const raiseLeaving = raise<WorkerContext, WorkerEvent>(() => ({ type: 'Leaving' }));

/** An aggregator redirects a worker that another aggregator serves. */
export const onRedirect = { guard: 'isFromCommittee', actions: 'followRedirect' } as const;
/**
 * The transitions that follow a redirect in the state `target`. They repeat the state's request at once, unless this
 * attempt has reached the limit of redirects.
 */
export const onRedirectIn = <State extends 'joining' | 'submitting'>(target: State) =>
  [{ guard: 'mayFollowRedirect', target, reenter: true, actions: 'followRedirect' }, onRedirect] as const;
/** An aggregator accepts the worker a second time if it does not know that the worker holds its shard. */
const onAcceptedAgain = { guard: 'isFromCommittee', actions: 'confirmJoinAgain' } as const;
/** An aggregator invites a worker to join again if the committee does not count it as admitted. */
const onInvited = { guard: 'isFromCommittee', target: 'joining', actions: 'resetRedirects' } as const;

/** How a worker that is not computing handles `RoundOpened`. */
export const onRoundOpened = [
  { guard: 'opensNewRound', target: 'training', actions: 'beginRound' },
  { guard: 'shouldResendUpdate', target: 'submitting', reenter: true, actions: 'adoptAggregator' },
  // The update is still in flight, or the worker has abandoned the round.
  { guard: 'repeatsRound', actions: 'adoptAggregator' },
  { actions: 'rejectStaleRound' },
] as const;

/** The messages that a worker handles before its update is ready. A newer round ends the current one. */
export const whileComputing = {
  RoundOpened: [
    { guard: 'opensNewRound', target: 'training', reenter: true, actions: 'beginRound' },
    { guard: 'repeatsRound', actions: 'adoptAggregator' },
    { actions: 'rejectStaleRound' },
  ],
  JoinAccepted: onAcceptedAgain,
  Redirected: onRedirect,
} as const;

/** The messages that a worker handles until its update is acknowledged. */
export const whileSubmitting = {
  RoundOpened: onRoundOpened,
  UpdateReceived: [
    { guard: 'acknowledgesLastUpdate', target: 'left', actions: ['announceDeparture', raiseLeaving] },
    { guard: 'acknowledgesUpdate', target: 'resting', actions: 'finishRound' },
  ],
  JoinAccepted: onAcceptedAgain,
  // A redirect to the worker's own aggregator changes nothing, so the update is not resent.
  Redirected: [{ guard: 'redirectsToOwnAggregator', actions: 'followRedirect' }, ...onRedirectIn('submitting')],
  JoinInvited: onInvited,
} as const;

const submitAgain = { target: 'submitting', reenter: true, actions: 'resetRedirects' } as const;
const onNoAcknowledgement = [
  { guard: 'shouldTryAnotherAggregator', ...submitAgain, actions: ['resetRedirects', 'requestAggregatorList'] },
  submitAgain,
] as const;

/** A round without failures goes from `resting` through `training` and `submitting` back to `resting`. */
export const plainRound = {
  resting: {
    on: {
      RoundOpened: onRoundOpened,
      JoinAccepted: onAcceptedAgain,
      Redirected: onRedirect,
      JoinInvited: onInvited,
      RestGranted: { guard: 'mayRest', actions: 'freeModelAndUpdate' },
    },
  },
  training: {
    entry: 'train',
    on: {
      ...whileComputing,
      computed: { guard: 'isTrainingTask', target: 'submitting', actions: 'prepareUpdate' },
      computeFailed: [
        { guard: 'mayRetryTraining', target: 'recovering', actions: 'recordFailure' },
        { guard: 'isTrainingTask', target: 'resting', actions: ['recordFailure', 'abandonRound'] },
      ],
    },
  },
  /** The device or the disk has failed, and not the training itself, so the worker trains again after a while. */
  recovering: { on: whileComputing, after: { tryAgain: { target: 'training' } } },
  submitting: {
    entry: 'submitUpdate',
    on: {
      ...whileSubmitting,
      linkDown: { guard: 'isLinkToAggregator', target: 'interrupted', actions: 'markUpdateLost' },
      sendRefused: { guard: 'isLinkToAggregator', target: 'interrupted', actions: 'markUpdateLost' },
    },
    after: { tryAgain: onNoAcknowledgement },
  },
  /** The link broke while the update was in flight, or there is no link. */
  interrupted: { on: whileSubmitting, after: { tryAgain: onNoAcknowledgement } },
  left: { type: 'final' },
} as const;

// Opening a round.

/** Begins a round, and drops the update of the last one. The aggregator that has opened it now serves this worker. */
function beginRound(step: WorkerStep, { from, message }: EventOf<'RoundOpened'>): void {
  const { round, weights, witness, broadcast, addressed } = message;
  settleState(step, round - 1, message);
  step.set({
    aggregator: from,
    witness,
    round,
    weights,
    update: null,
    failure: null,
    submitted: null,
    attempt: 0,
    ...resetOnAnswer,
  });
  if (broadcast !== undefined) step.set({ broadcast });
  if (addressed !== undefined) step.set({ addressed });
}

/** Switches to the aggregator that has opened the current round again, since it may have taken this worker over. */
function adoptAggregator(step: WorkerStep, { from, message }: EventOf<'RoundOpened'>): void {
  step.set({ aggregator: from, witness: message.witness, ...resetOnAnswer });
}

function rejectStaleRound(step: WorkerStep, { type, from, message }: EventOf<'RoundOpened'>): void {
  step.reject(`stale${type}`, from);
  noteIfAhead(step, message.round);
}

/** Says that a restarted worker is ahead of the committee, which sees only round 0 in the worker's heartbeats. */
export function describeWait({ presence, round, refusedRound }: WorkerContext): string | undefined {
  if (round > 0 || refusedRound === undefined) return undefined;
  return `${presence.self} is asked for round ${refusedRound}, and waits for a later one. ${lostRoundsAdvice}`;
}

// Training.

/** Starts the task that runs the local epochs on the worker's shard. */
export function train(step: WorkerStep): void {
  step.compute(trainTaskName, `round-${step.state.round}`, trainingInput(step.state));
}

/** Keeps the update that the training has computed, and its number of samples, which is its weight in the mean. */
function prepareUpdate(step: WorkerStep, { result }: EventOf<'computed'>): void {
  const { options, round } = step.state;
  const { update, samples } = result as unknown as { update: BlobRef; samples: number };
  step.set({ update, samples: options.samplesEach ?? samples, submitted: null, attempt: 0, redirects: 0 });
  step.observe('update-sent', { round, update: update.blob });
}

function recordFailure(step: WorkerStep, { task, reason }: EventOf<'computeFailed'>): void {
  step.observe('task-failed', { task, round: step.state.round, reason });
}

/** Gives up the round after a failure that would recur, and tells the aggregator why. */
export function abandonRound(step: WorkerStep, { reason }: { readonly reason: string }): void {
  step.set({ failure: toShortText(reason) });
  reportFailure(step);
}

// Submitting.

/**
 * Sends the update to the aggregator. A second aggregator, the witness, gets the update's digest, so that the
 * committee can expose a worker that sends two different updates in one round.
 */
export function submitUpdate(step: WorkerStep, optionalFields: Partial<UpdateSubmitted>): void {
  const { round, samples, witness, submitted, attempt } = step.state;
  const to = aggregatorOf(step.state);
  const update = present(step.state.update, 'the update to be sent');
  step.send(to, { kind: 'UpdateSubmitted', round, update, samples, ...optionalFields });
  if (witness !== null) step.send(witness, { kind: 'UpdateClaimed', round, digest: update.blob, samples });
  const transfer = sentNow(submitted?.to === to ? submitted : null, update.bytes, step.mono);
  step.set({ attempt: attempt + 1, submitted: { to, ...transfer } });
}

/** Records that the update is no longer in flight, because the link broke or refused it. */
function markUpdateLost(step: WorkerStep): void {
  step.set({ submitted: lostWithLink(step.state.submitted) });
}

/** Ends the round. The time that the update took tells the worker how long to wait for the next receipt. */
function finishRound(step: WorkerStep): void {
  const { submitted, pace, round } = step.state;
  const isMeasured = submitted !== null && submitted.bytes > 0;
  const nextPace = isMeasured ? paceAfter(pace, submitted, step.mono) : pace;
  step.set({ acknowledgedRound: round, submitted: null, pace: nextPace, ...resetOnAnswer });
}

/**
 * Drops the model and the update of the worker's round. That round is committed, so no aggregator asks for the update
 * again, and the vectors of thousands of resting workers would fill the memory of a simulation.
 */
function freeModelAndUpdate(step: WorkerStep): void {
  step.set({ weights: null, update: null });
}

function announceDeparture(step: WorkerStep): void {
  const { round, aggregator } = step.state;
  if (aggregator !== null) step.send(aggregator, { kind: 'WorkerLeft', round });
}

/** The actions that the chart uses as they are. optional-steps.ts wraps `train`, `abandonRound` and `submitUpdate`. */
export const plainRoundActions = {
  beginRound,
  adoptAggregator,
  rejectStaleRound,
  prepareUpdate,
  recordFailure,
  markUpdateLost,
  finishRound,
  freeModelAndUpdate,
  announceDeparture,
};
