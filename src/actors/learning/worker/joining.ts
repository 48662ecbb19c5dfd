/**
 * How a worker joins a training, and stays in touch with the aggregator that serves it.
 *
 * The worker asks a bootstrap for the aggregators, asks one of them for a shard of the data, saves the shard, and
 * confirms that. From then on it sends heartbeats, and looks for another aggregator if that aggregator falls silent.
 */
import { present } from '../../../kernel/assert.ts';
import { choose } from '../../../kernel/draws.ts';
import { fitReport, reportAfter } from '../../../protocols/device-policy/rules.ts';
import { whyNoUpdate } from '../../../protocols/learning/learner/releases.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import { rendezvousAvoiding } from '../../../protocols/learning/training/rules.ts';
import { siteDataOf } from '../../../protocols/learning/training/site-options.ts';
import { askForPeers, avoidAggregator, confirmReach, resetRedirects, seekAggregator } from '../presence.ts';
import {
  resetOnAnswer,
  aggregatorOf,
  heldDigestOf,
  shardKey,
  storedShardOf,
  type StoredShard,
  type WorkerArguments,
  type WorkerContext,
  type WorkerEvent,
} from './context.ts';
import { storePrivately } from './privacy.ts';
import { reportOngoingWork } from './site-requests.ts';
import type { EventOf, WorkerStep } from './step.ts';

// Finding an aggregator.

function chooseAggregator(step: WorkerStep, { message: { peers } }: EventOf<'PeersFound'>): void {
  // An aggregator that did not answer may be dead or cut off, although bootstraps have yet to notice.
  const { chosen, avoided } = rendezvousAvoiding(step.state.presence.self, peers, step.state.avoided);
  step.set({ aggregator: present(chosen, 'an aggregator among those found'), avoided, redirects: 0 });
  step.observe('peers-found', { role: 'aggregator', peers });
}

/**
 * Switches to another aggregator. That aggregator may be down, so `avoided` and `redirects` are not reset until it
 * answers.
 */
function followRedirect(step: WorkerStep, { message }: EventOf<'Redirected'>): void {
  step.set({
    aggregator: message.to,
    unansweredHeartbeats: 0,
    isLookingForAggregator: false,
    redirects: step.state.redirects + 1,
  });
}

// Getting a shard.

/** A site has its own rows. The aggregator's number is only the most samples that the site may claim. */
function countOwnSamples({ state: { options } }: WorkerStep, shard: StoredShard): number {
  return options.sites === undefined ? shard.samples : siteDataOf(options).samples;
}

/** Restores the shard from disk, so that no aggregator has to compute or send it again. */
function restoreShard(step: WorkerStep, { records }: EventOf<'restored'>): void {
  const storedShard = storedShardOf(records);
  if (storedShard === undefined) return;
  step.set({ storedShard, aggregator: storedShard.aggregator });
  step.observe('worker-resumed', { samples: countOwnSamples(step, storedShard) });
}

function askToJoin(step: WorkerStep): void {
  const attempt = step.state.attempt + 1;
  step.set({ attempt, submitted: null });
  reportDevice(step);
  step.send(aggregatorOf(step.state), {
    kind: 'JoinRequested',
    attempt,
    holding: heldDigestOf(step.state.storedShard),
  });
}

/**
 * Accepts the shard in the message. With `kept`, the message carries no shard, because the worker already has it on
 * disk.
 */
function acceptShard(step: WorkerStep, { from, message }: EventOf<'JoinAccepted'>): void {
  const previousShard = step.state.storedShard;
  const storedShard: StoredShard = {
    aggregator: from,
    shard: message.kept ? (previousShard?.shard ?? null) : message.shard,
    samples: message.samples,
    ...(previousShard?.sealed && { sealed: previousShard.sealed }),
  };
  step.set({ storedShard, aggregator: from, ...resetOnAnswer });
}

function saveShard(step: WorkerStep): void {
  if (step.state.options.consent !== undefined) return storePrivately(step);
  step.save(shardKey, present(step.state.storedShard, 'the shard to be saved'));
}

/** Confirms that the shard is on disk. Only then may the aggregator count on this worker. */
function confirmJoin(step: WorkerStep): void {
  const { storedShard, attempt } = step.state;
  const samples = countOwnSamples(step, present(storedShard, 'the shard that was saved'));
  step.set({ attempt: 0, ...resetOnAnswer });
  step.observe('shard-stored', { samples });
  step.send(aggregatorOf(step.state), { kind: 'JoinConfirmed', attempt });
}

/** Answers an aggregator that does not know yet that this worker holds its shard. */
function confirmJoinAgain(step: WorkerStep, { from, message }: EventOf<'JoinAccepted'>): void {
  step.set({ aggregator: from, ...resetOnAnswer });
  step.send(from, { kind: 'JoinConfirmed', attempt: message.attempt });
}

// A site whose data or count of samples cannot be used says why and leaves, so that the quorum does not count it.

function siteRefusalOf({ options }: WorkerContext, event: WorkerEvent): string | undefined {
  const trained = event.type === 'computed' ? (event.result as { readonly samples: number }) : undefined;
  return whyNoUpdate(options, trained?.samples);
}

/** Whether this site must leave. The event is the save of the worker's admission, or the result of a training. */
export const isSiteRefused = ({ context, event }: WorkerArguments): boolean =>
  siteRefusalOf(context, event) !== undefined;

function recordSiteRefusal(step: WorkerStep, event: EventOf<'saved' | 'computed'>): void {
  const reason = toShortText(present(siteRefusalOf(step.state, event), 'the refusal of a site'));
  const warning = `this site leaves the training, because ${reason}: correct that, and start the node again`;
  step.set({ failure: reason, attempt: 0 });
  step.observe('site-left', { reason, warning });
}

/**
 * Tells an aggregator why this site leaves. The site repeats this, because that aggregator may fail before the rest of
 * the committee has heard of it.
 */
function sendSiteRefusal(step: WorkerStep, event: WorkerEvent): void {
  const { attempt, round, failure } = step.state;
  const aggregator = 'from' in event ? event.from : aggregatorOf(step.state);
  step.set({ aggregator, attempt: attempt + 1 });
  step.send(aggregator, { kind: 'WorkerLeft', round, reason: present(failure, 'the refusal of a site') });
}

// Heartbeats.

/** The report of the device is repeated after this many heartbeats, because a broken link or a restart loses it. */
export const heartbeatsPerDeviceReport = 8;

/** After this many submissions without a receipt, the worker concludes that it cannot reach its aggregator. */
const submissionsUnansweredMax = 4;

const nextHeartbeat = ({ heartbeats, round, acknowledgedRound }: WorkerContext) =>
  ({ kind: 'HeartbeatSent', sequence: heartbeats + 1, round, answered: acknowledgedRound }) as const;

function sendHeartbeat(step: WorkerStep): void {
  const { heartbeats, unansweredHeartbeats } = step.state;
  step.send(aggregatorOf(step.state), nextHeartbeat(step.state));
  step.set({ heartbeats: heartbeats + 1, unansweredHeartbeats: unansweredHeartbeats + 1 });
  reportFailure(step);
  if (heartbeats % heartbeatsPerDeviceReport === 0) reportDevice(step);
  reportOngoingWork(step);
}

/**
 * If the worker has given up the present round, sends the reason in an extra heartbeat. Every heartbeat repeats the
 * reason, because another aggregator may serve the worker by then.
 */
export function reportFailure(step: WorkerStep): void {
  const { failure, heartbeats } = step.state;
  if (failure === null) return;
  step.send(aggregatorOf(step.state), { ...nextHeartbeat(step.state), failure });
  step.set({ heartbeats: heartbeats + 1 });
}

/**
 * Asks a bootstrap for the aggregators, because the worker's own aggregator is silent. `probeAnotherAggregator` handles
 * the answer.
 */
function requestAggregatorList(step: WorkerStep): void {
  step.set({ isLookingForAggregator: true });
  askForPeers(step, 'aggregator', step.state.attempt + step.state.heartbeats);
}

/**
 * Sends one heartbeat to another aggregator, which will say who serves this worker. The worker's own aggregator may
 * just have nothing to say, so it still gets every regular heartbeat until a redirect comes.
 */
function probeAnotherAggregator(step: WorkerStep, { message }: EventOf<'PeersFound'>): void {
  const { aggregator, submitted, round, heartbeats } = step.state;
  const otherAggregators = message.peers.filter((peer) => peer !== aggregator);
  const otherAggregator =
    otherAggregators[choose(step.dice, 'another aggregator', Math.max(1, otherAggregators.length))];
  if (otherAggregator === undefined) return;
  // A worker that cannot deliver its update claims to be a round behind, so that the other aggregator opens the round
  // for it, and takes the update.
  const isStuck = (submitted?.tries ?? 0) >= submissionsUnansweredMax;
  step.send(otherAggregator, { ...nextHeartbeat(step.state), round: isStuck ? round - 1 : round });
  step.set({ isLookingForAggregator: false, heartbeats: heartbeats + 1 });
}

// Under `resting: silent`, a worker that no round needs sends no heartbeats. aggregator/cohort.ts has the other side.

/** Adopts the aggregator that allowed the pause. The worker watches the link to it instead of sending heartbeats. */
function pauseHeartbeats(step: WorkerStep, { from }: EventOf<'RestGranted'>): void {
  step.set({ aggregator: from, ...resetOnAnswer });
}

/**
 * Answers `HeartbeatRequested` at once. A request does not show that heartbeats arrive, so repeated requests do not
 * keep the worker from looking for another aggregator.
 */
function answerHeartbeatRequest(step: WorkerStep, { from }: EventOf<'HeartbeatRequested'>): void {
  if (from !== step.state.aggregator) step.set({ aggregator: from, unansweredHeartbeats: 0 });
  sendHeartbeat(step);
}

// Under `selection.devices`, the leader selects the workers of a round by the state of their devices.

/** Tells the aggregator the state of this worker's device, if the worker has read it. */
export function reportDevice(step: WorkerStep): void {
  const { device, aggregator, presence } = step.state;
  if (device === undefined || aggregator === null) return;
  step.send(aggregator, { kind: 'DeviceReported', worker: presence.self, device });
}

function updateDeviceReport(step: WorkerStep, { device: reading }: EventOf<'deviceRead'>): void {
  const { device: previousReport, options } = step.state;
  const device = reportAfter(previousReport ?? fitReport, reading, options.selection?.devices ?? null);
  if (device === previousReport) return;
  step.set({ device });
  step.observe('worker-device-changed', device);
  reportDevice(step);
}

/** The actions of this file, under their names in the chart. */
export const joiningActions = {
  seekAggregator,
  chooseAggregator,
  avoidAggregator,
  followRedirect,
  resetRedirects,
  restoreShard,
  askToJoin,
  acceptShard,
  saveShard,
  confirmJoin,
  confirmJoinAgain,
  recordSiteRefusal,
  sendSiteRefusal,
  sendHeartbeat,
  requestAggregatorList,
  probeAnotherAggregator,
  pauseHeartbeats,
  answerHeartbeatRequest,
  confirmReach,
  updateDeviceReport,
};
