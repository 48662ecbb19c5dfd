/** The guards, delays and actions of the worker's chart, under the names by which the chart refers to them. */
import { roleSetup } from '../../../authoring/actors/define.ts';
import { perhapsLater, perhapsSooner, periodMs, retryDelayMs } from '../../../authoring/actors/delays.ts';
import { stepActions } from '../../../authoring/actors/step-actions.ts';
import { memoizeByText } from '../../../authoring/protocols/remembered.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { buggify } from '../../../kernel/node/buggify.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { trainPrivatelyTask, zeroUpdateTask } from '../../../protocols/learning/private-training/tasks.ts';
import { redirectsAtOnceMax } from '../../../protocols/learning/training/rules.ts';
import { isUnderWay, retransmissionTimeoutUs } from '../../../protocols/learning/training/transfers.ts';
import { presenceDelays } from '../presence.ts';
import { comparisonActions, isComparisonTask } from './comparing.ts';
import { compressionActions, hasUpdateToCompress, isCompressionTask } from './compressing.ts';
import {
  heldDigestOf,
  shardKey,
  storedShardOf,
  type WorkerArguments,
  type WorkerContext,
  type WorkerEvent,
} from './context.ts';
import { isSiteRefused, joiningActions } from './joining.ts';
import { optionalStepActions } from './optional-steps.ts';
import { plainRoundActions } from './plain-round.ts';
import {
  vaultFailedToSave,
  isSpendingAnswer,
  isScoreNoiseAnswer,
  isMaskingAnswer,
  isSecureSumAnswer,
  isRowAccessAnswer,
  isRevocationAnswer,
  isSealingAnswer,
  isWithdrawalAnswer,
  mustHideFailure,
  privacyActions,
  hasSecureAggregation,
} from './privacy.ts';
import { isSiteEvaluationTask, siteRequestActions } from './site-requests.ts';
import { WorkerStep } from './step.ts';
import {
  resultNeedsPostprocessing,
  hasModelToEvaluate,
  hasStateToSave,
  isLocalEvaluationTask,
  isSaveOfRound,
  trainingActions,
  trainTaskName,
} from './training.ts';
import { isTrialTask, trialActions } from './trial.ts';

/** Unanswered heartbeats after which the worker asks other aggregators which one serves it. */
const heartbeatsUnansweredMax = 5;

const isAggregator = memoizeByText(
  limits.nodesMax,
  (node: NodeId): boolean => parseNodeId(node)?.role === 'aggregator',
);

/** The round that the event opens; 0 unless it is RoundOpened from an aggregator. */
const roundOpenedBy = ({ event }: WorkerArguments): number =>
  event.type === 'RoundOpened' && isAggregator(event.from) ? event.message.round : 0;

const repeatsRound = ({ context, event }: WorkerArguments): boolean =>
  event.type === 'RoundOpened' && isAggregator(event.from) && event.message.round === context.round;

/** Whether the update is in flight to the sender of this event. */
const isUpdateInFlight = ({ context: { submitted, pace }, event }: WorkerArguments): boolean =>
  'from' in event &&
  submitted !== null &&
  submitted.to === event.from &&
  submitted.bytes > 0 &&
  isUnderWay(submitted, pace, 0, event.mono);

const acknowledgesUpdate = ({ context, event }: WorkerArguments): boolean =>
  event.type === 'UpdateReceived' && isAggregator(event.from) && event.message.round === context.round;

const isTrainingTask = ({ context, event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') &&
  [trainTaskName, trainPrivatelyTask.name, zeroUpdateTask.name].includes(event.task) &&
  event.key === `round-${context.round}`;

/** Whether a restarted worker is asked for the round whose update it has on disk. */
const reopensSavedRound = (given: WorkerArguments): boolean =>
  given.context.round === 0 && roundOpenedBy(given) === given.context.trained?.round;

const isShardSave = ({ event }: WorkerArguments): boolean =>
  (event.type === 'saved' || event.type === 'saveFailed') && event.key === shardKey;

/** Whether the worker has just joined again while its update is still unacknowledged. */
const rejoinsWithUpdate = ({ context, event }: WorkerArguments): boolean =>
  isShardSave({ context, event }) && context.update !== null && context.acknowledgedRound < context.round;

const privacyGuards = {
  isTrialTask,
  hasFailedTrial: ({ context }: WorkerArguments): boolean => context.trial === 'failed',
  isSealingAnswer,
  isWithdrawalAnswer,
  isRowAccessAnswer,
  isMaskingAnswer,
  mustHideFailure,
  isSecureSumAnswer,
  isRevocationAnswer,
  isSpendingAnswer,
  isScoreNoiseAnswer,
  vaultFailedToSave,
  hasSecureAggregation,
  reopensSavedSecureRound: (given: WorkerArguments): boolean => hasSecureAggregation(given) && reopensSavedRound(given),
  isSaveOfSecureRound: (given: WorkerArguments): boolean => hasSecureAggregation(given) && isSaveOfRound(given),
};

const compressionGuards = {
  hasUpdateToCompress,
  isCompressionTask,
  mayRetryCompression: (given: WorkerArguments): boolean =>
    isCompressionTask(given) && given.event.type === 'computeFailed' && given.event.reason === deviceFailed,
};

const guards = {
  // If buggify drops the stored shard, the aggregator sends it again.
  hasShard: ({ event }: WorkerArguments) =>
    event.type === 'restored' && storedShardOf(event.records) !== undefined && !buggify(event.dice, 'share dropped'),
  foundAggregator: ({ event }: WorkerArguments) => event.type === 'PeersFound' && event.message.peers.length > 0,
  isFromCommittee: ({ event }: WorkerArguments) => 'from' in event && isAggregator(event.from),
  // Only a few redirects are followed at once, because aggregators that disagree could send a worker in circles.
  mayFollowRedirect: ({ context, event }: WorkerArguments) =>
    event.type === 'Redirected' && isAggregator(event.from) && context.redirects < redirectsAtOnceMax,
  redirectsToOwnAggregator: ({ context, event }: WorkerArguments) =>
    event.type === 'Redirected' && isAggregator(event.from) && event.message.to === context.aggregator,
  isLinkToAggregator: ({ context, event }: WorkerArguments) =>
    (event.type === 'linkDown' && event.peer === context.aggregator) ||
    (event.type === 'sendRefused' && event.to === context.aggregator && event.kind === 'UpdateSubmitted'),
  // With `kept`, the message carries no shard; a worker whose disk has since lost the shard needs it sent.
  providesShard: ({ context, event }: WorkerArguments) =>
    event.type === 'JoinAccepted' &&
    isAggregator(event.from) &&
    (!event.message.kept || heldDigestOf(context.storedShard) !== null),
  isShardEmpty: ({ event }: WorkerArguments) =>
    event.type === 'JoinAccepted' && isAggregator(event.from) && event.message.samples === 0,
  // Every fourth attempt asks the bootstraps again, in case the aggregator has changed.
  shouldTryAnotherAggregator: ({ context }: WorkerArguments) => context.attempt % 4 === 0,
  isShardSave,
  rejoinsWithUpdate,
  // After a restart, only the disk knows which rounds the worker has trained in.
  opensNewRound: (given: WorkerArguments) =>
    roundOpenedBy(given) > Math.max(given.context.round, given.context.trained?.round ?? 0),
  reopensSavedRound,
  repeatsRound,
  ...privacyGuards,
  ...compressionGuards,
  // Whether the round is opened again although its update is ready. An update that is still in flight is not resent.
  shouldResendUpdate: ({ context, event }: WorkerArguments) =>
    repeatsRound({ context, event }) && context.update !== null && !isUpdateInFlight({ context, event }),
  isAggregatorSilent: ({ context }: WorkerArguments) => context.unansweredHeartbeats >= heartbeatsUnansweredMax,
  // The worker ignores a permission to rest that arrives after a later round has opened.
  mayRest: ({ context, event }: WorkerArguments) =>
    event.type === 'RestGranted' && isAggregator(event.from) && event.message.round === context.round,
  isLookingForAggregator: ({ context }: WorkerArguments) => context.isLookingForAggregator,
  isTrainingTask,
  isSiteRefused,
  // Whether a site's trainer has counted more samples than the scenario allows, or fewer than the policy requires.
  hasInvalidSampleCount: (given: WorkerArguments) => isTrainingTask(given) && isSiteRefused(given),
  needsPostprocessing: (given: WorkerArguments) => resultNeedsPostprocessing(given) && isTrainingTask(given),
  hasModelToEvaluate,
  isLocalEvaluationTask,
  hasStateToSave,
  isSiteEvaluationTask,
  isComparisonTask,
  isSaveOfRound,
  mayRetryTraining: ({ context, event }: WorkerArguments) =>
    isTrainingTask({ context, event }) && event.type === 'computeFailed' && event.reason === deviceFailed,
  acknowledgesUpdate,
  acknowledgesLastUpdate: ({ context, event }: WorkerArguments) =>
    acknowledgesUpdate({ context, event }) &&
    context.leaveAfterRound !== null &&
    context.round >= context.leaveAfterRound,
};

const { actions } = stepActions((context: WorkerContext, event: WorkerEvent) => new WorkerStep(context, event));

/** All actions of the chart, by name. */
export const workerActions = actions({
  ...joiningActions,
  ...plainRoundActions,
  ...optionalStepActions,
  ...trainingActions,
  ...compressionActions,
  ...privacyActions,
  ...siteRequestActions,
  ...comparisonActions,
  ...trialActions,
});

export function workerSetup() {
  return roleSetup<WorkerContext, WorkerEvent>().extend({
    guards,
    delays: {
      ...presenceDelays,
      heartbeatEvery: ({ context, event }) =>
        perhapsLater(periodMs(context.options.heartbeatEvery), event.dice, 'heartbeat late'),
      // Wait longer while an update may be in flight; all other requests are small.
      tryAgain: ({ context: { options, attempt, submitted, pace }, event }) => {
        const usualMs = retryDelayMs(options.retryAfter, attempt, event.dice);
        const inFlightMs = submitted === null ? 0 : retransmissionTimeoutUs(submitted, pace, 0) / 1_000;
        return perhapsSooner(Math.max(usualMs, inFlightMs), event.dice, 'asked again early');
      },
    },
    actions: workerActions,
  });
}
