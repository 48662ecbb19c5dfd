/** What a worker does: looks for an aggregator, joins, keeps its shard, trains, submits, leaves. */
import {
  act,
  compute,
  record,
  reject,
  save,
  stampOf,
  type Effects,
  type IssuedCommand,
} from '../../../authoring/actors/define.ts';
import { present } from '../../../kernel/assert.ts';
import { choose } from '../../../kernel/draws.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { nameTrainer } from '../../../ml/training/public-failures.ts';
import { isAtSites } from '../../../protocols/learning/private-training/options.ts';
import { failedTrialReason } from '../../../protocols/learning/private-training/trial.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import { lostRoundsAdvice, rendezvousAvoiding } from '../../../protocols/learning/training/rules.ts';
import { siteDataOf } from '../../../protocols/learning/training/site-options.ts';
import { lostWithLink, paceAfter, sentNow } from '../../../protocols/learning/training/transfers.ts';
import { deviceReportOf, repeatedDeviceReport } from '../device-reports.ts';
import { askForPeers } from '../presence.ts';
import {
  holdingOf,
  isPrivate,
  shardKey,
  storedShardOf,
  type StoredShard,
  type WorkerContext,
  type WorkerEvent,
} from './context.ts';
import { failureWords, statedSpending, storePrivately, trainPrivately } from './privacy.ts';
import { signOfWork } from './site-errands.ts';
import { sendOut } from './site-gate.ts';
import { selectionMetrics, trainingInput, trainTask } from './training.ts';

/** The fields that an aggregator's answer resets. It is spread last: V8 is slow to add fields to a copy. */
const afterAnAnswer = { unheard: 0, wondering: false, avoided: [], redirects: 0 } as const;

const toAggregator = ({ aggregator }: WorkerContext) => present(aggregator, 'the aggregator of a worker');

/** Restores the shard from disk, so it need not be computed or sent again. */
export const takeRecords = act<WorkerContext, WorkerEvent>(({ event }) => {
  const held = event.type === 'restored' ? storedShardOf(event.records) : undefined;
  if (held === undefined) return {};
  return {
    context: { held, aggregator: held.aggregator },
    commands: [record('worker-resumed', { samples: held.samples })],
  };
});

// Joining.

export const seek = act<WorkerContext, WorkerEvent>(({ context }) => {
  const attempt = context.attempt + 1;
  return { context: { attempt }, commands: askForPeers(context.presence, 'aggregator', attempt) };
});

export const chooseAggregator = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'PeersFound') return {};
  const { peers } = event.message;
  // An aggregator that did not answer may be dead or cut off, although bootstraps have yet to notice.
  const { chosen, avoided } = rendezvousAvoiding(context.presence.self, peers, context.avoided);
  const aggregator = present(chosen, 'an aggregator among those found');
  return {
    context: { aggregator, avoided, redirects: 0 },
    commands: [record('peers-found', { role: 'aggregator', peers })],
  };
});

export const askToJoin = act<WorkerContext, WorkerEvent>(({ context }) => {
  const attempt = context.attempt + 1;
  const holding = holdingOf(context.held);
  const request = sendOut(context, toAggregator(context), { kind: 'JoinRequested', attempt, holding });
  return { context: { attempt, submitted: null }, commands: [...deviceReportOf(context), ...request] };
});

/** The share that was given, which may be the one that is on disk already. */
export const takeShare = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'JoinAccepted') return {};
  const { shard, samples, kept } = event.message;
  const sealed = context.held?.sealed;
  const held: StoredShard = {
    aggregator: event.from,
    shard: kept ? (context.held?.shard ?? null) : shard,
    samples,
    ...(sealed && { sealed }),
  };
  return { context: { held, aggregator: event.from, ...afterAnAnswer } };
});

export const saveShard = act<WorkerContext, WorkerEvent>(({ context, event }) =>
  context.options.consent === undefined
    ? { commands: [save(shardKey, present(context.held, 'the shard to be saved'))] }
    : storePrivately(context, event),
);

/** The shard is on disk; only now may the aggregator count on this worker. */
export const confirm = act<WorkerContext, WorkerEvent>(({ context }) => {
  const { held, attempt } = context;
  const samples = present(held, 'the shard that was saved').samples;
  // For a site that number is only the limit of its count.
  const stored = context.options.sites === undefined ? samples : siteDataOf(context.options).samples;
  return {
    context: { attempt: 0, ...afterAnAnswer },
    commands: [
      record('shard-stored', { samples: stored }),
      ...sendOut(context, toAggregator(context), { kind: 'JoinConfirmed', attempt }),
    ],
  };
});

/** The aggregator does not answer: avoid it in the next choice. It still gets heartbeats until another is found. */
export const avoidAggregator = act<WorkerContext, WorkerEvent>(({ context }) => ({
  context: { avoided: [...context.avoided, toAggregator(context)] },
}));

/** Follows a redirect. Its target may be down, so this does not count as an answer yet. */
export const turnTo = act<WorkerContext, WorkerEvent>(({ context, event }) =>
  event.type === 'Redirected'
    ? { context: { aggregator: event.message.to, unheard: 0, wondering: false, redirects: context.redirects + 1 } }
    : {},
);

/** Resets the redirect count when a timer starts a new attempt. */
export const tryAnew = act<WorkerContext, WorkerEvent>(() => ({ context: { redirects: 0 } }));

/** The aggregator that serves this worker did not know that it holds its share. */
export const confirmAgain = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'JoinAccepted') return {};
  return {
    context: { aggregator: event.from, ...afterAnAnswer },
    commands: sendOut(context, event.from, { kind: 'JoinConfirmed', attempt: event.message.attempt }),
  };
});

// Taking part.

const heartbeatOf = ({ heartbeats, round, answered }: WorkerContext) =>
  ({ kind: 'HeartbeatSent', sequence: heartbeats + 1, round, answered }) as const;

export const beat = act<WorkerContext, WorkerEvent>(({ context }) => {
  const next = { ...context, heartbeats: context.heartbeats + 1, unheard: context.unheard + 1 };
  const told = tellFailure(next);
  const heartbeat = sendOut(context, toAggregator(context), heartbeatOf(context));
  return {
    wholeContext: told.context,
    commands: [...heartbeat, ...told.commands, ...repeatedDeviceReport(context), ...signOfWork(context)],
  };
});

/**
 * Says why there will be no update of the present round. Repeated with each heartbeat, since another aggregator may
 * serve it by now.
 */
function tellFailure(context: WorkerContext): { context: WorkerContext; commands: readonly IssuedCommand[] } {
  const { failure } = context;
  if (failure === null) return { context, commands: [] };
  const heartbeats = context.heartbeats + 1;
  return {
    context: { ...context, heartbeats },
    commands: sendOut(context, toAggregator(context), { ...heartbeatOf(context), failure }),
  };
}

/**
 * A new round: what was computed for an earlier one is of no use any more. The aggregator that opens it serves this
 * worker.
 */
export const takeRound = act<WorkerContext, WorkerEvent>(({ event }) => {
  if (event.type !== 'RoundOpened') return {};
  const { round, weights, witness, broadcast } = event.message;
  const aggregator = event.from;
  const opened = {
    aggregator,
    witness,
    round,
    weights,
    update: null,
    failure: null,
    submitted: null,
    attempt: 0,
    ...afterAnAnswer,
  };
  return { context: broadcast === undefined ? opened : { ...opened, broadcast } };
});

/** The round is known; another aggregator may serve this worker by now. */
export const takeServer = act<WorkerContext, WorkerEvent>(({ event }) =>
  event.type === 'RoundOpened'
    ? { context: { aggregator: event.from, witness: event.message.witness, ...afterAnAnswer } }
    : {},
);

export const train = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if ((context.trial ?? 'passed') !== 'passed') return {};
  return isPrivate(context) || isAtSites(context.options)
    ? trainPrivately(context, event)
    : { commands: [compute(trainTask, `round-${context.round}`, trainingInput(context))] };
});

/** Gives up the round before any budget is charged. */
export const tellFailedTrial = act<WorkerContext, WorkerEvent>(({ context }) => {
  const told = tellFailure({ ...context, failure: failedTrialReason });
  return { wholeContext: told.context, commands: told.commands };
});

export const takeUpdate = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'computed') return {};
  const { update, samples: trained } = event.result as unknown as { update: BlobRef; samples: number };
  const samples = context.options.samplesEach ?? trained;
  const said = record('update-sent', { round: context.round, update: update.blob });
  return { context: { update, samples, submitted: null, attempt: 0, redirects: 0 }, commands: [said] };
});

export const recordFailure = act<WorkerContext, WorkerEvent>(({ context, event }) =>
  event.type === 'computeFailed'
    ? { commands: [record('task-failed', { task: event.task, round: context.round, reason: event.reason })] }
    : {},
);

/** Gives up the round and reports why: the training task or the vault refused, and a retry would be refused too. */
export const giveUpRound = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'computeFailed' && event.type !== 'vaultRefused') return {};
  const trainer = nameTrainer(context.presence.self, context.round);
  const told = tellFailure(
    isPrivate(context) || context.options.sites !== undefined
      ? { ...context, opened: null, failure: toShortText(failureWords(event, trainer)) }
      : { ...context, failure: toShortText(event.reason) },
  );
  return { wholeContext: told.context, commands: told.commands };
});

export const submit = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const { round, samples, witness, submitted } = context;
  const to = toAggregator(context);
  const update = present(context.update, 'the update to be sent');
  const beside = { ...selectionMetrics(context), ...statedSpending(context) };
  const message = { kind: 'UpdateSubmitted', round, update, samples, ...beside } as const;
  const claim = { kind: 'UpdateClaimed', round, digest: update.blob, samples } as const;
  const commands = [...sendOut(context, to, message), ...(witness === null ? [] : sendOut(context, witness, claim))];
  const transfer = sentNow(submitted?.to === to ? submitted : null, update.bytes, stampOf(event).mono);
  return { context: { attempt: context.attempt + 1, submitted: { to, ...transfer } }, commands };
});

/** The link that carried the update is gone, or refused it. */
export const noteLostUpdate = act<WorkerContext, WorkerEvent>(({ context }) => ({
  context: { submitted: lostWithLink(context.submitted) },
}));

export const noteReceipt = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const { submitted, pace, round } = context;
  const isMeasured = submitted !== null && submitted.bytes > 0;
  const next = isMeasured ? paceAfter(pace, submitted, stampOf(event).mono) : pace;
  return { context: { answered: round, submitted: null, pace: next, ...afterAnAnswer } };
});

/** Its aggregator has been silent for so long that another one may serve this worker. */
export const askWhoServes = act<WorkerContext, WorkerEvent>(({ context }) => ({
  context: { wondering: true },
  commands: askForPeers(context.presence, 'aggregator', context.attempt + context.heartbeats),
}));

const submissionsUnansweredMax = 4;

/**
 * A heartbeat to another aggregator, which will say who serves this worker. Its own aggregator may
 * just have nothing to say, so that it goes on getting every heartbeat until a redirect comes.
 */
export const askAnother = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'PeersFound') return {};
  const others = event.message.peers.filter((peer) => peer !== context.aggregator);
  const other = others[choose(event.dice, 'another aggregator', Math.max(1, others.length))];
  if (other === undefined) return {};
  // A worker that cannot deliver needs the round from another aggregator, like one that never got it.
  const isStuck = (context.submitted?.tries ?? 0) >= submissionsUnansweredMax;
  const heartbeat = { ...heartbeatOf(context), round: isStuck ? context.round - 1 : context.round };
  return {
    context: { wondering: false, heartbeats: context.heartbeats + 1 },
    commands: sendOut(context, other, heartbeat),
  };
});

export const confirmReach = act<WorkerContext, WorkerEvent>(({ context, event }) =>
  event.type === 'ReachProbed' ? { commands: sendOut(context, event.from, { kind: 'ReachConfirmed' }) } : {},
);

export const sayGoodbye = act<WorkerContext, WorkerEvent>(({ context }): Effects<WorkerContext> => {
  const { round, aggregator } = context;
  return { commands: aggregator === null ? [] : sendOut(context, aggregator, { kind: 'WorkerLeft', round }) };
});

export const refuseStale = act<WorkerContext, WorkerEvent>(({ context, event }): Effects<WorkerContext> => {
  if (!('from' in event)) return {};
  const commands = [reject(`stale${event.type}`, { from: event.from })];
  if (event.type !== 'RoundOpened' || context.round > 0) return { commands };

  const { round } = event.message;
  return round < (context.trained?.round ?? 0) ? { context: { refusedRound: round }, commands } : { commands };
});

/** A restarted worker reports round 0 in its heartbeats, so only it can say that it is ahead of its aggregator. */
export function describeWait({ presence, round, refusedRound }: WorkerContext): string | undefined {
  if (round > 0 || refusedRound === undefined) return undefined;
  return `${presence.self} is asked for round ${refusedRound}, and waits for a later one. ${lostRoundsAdvice}`;
}
