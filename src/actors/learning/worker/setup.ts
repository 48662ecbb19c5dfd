/**
 * The guards, delays and actions of the worker's chart, under the names by which the chart refers to them.
 *
 * Traces and checkpoints contain these names, so they never change, even where the function behind one has a better name.
 */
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
import { comparisonActions, isComparison } from './comparing.ts';
import { compressionActions, hasUpdateToCompress, isCompression } from './compressing.ts';
import {
  heldDigestOf,
  shardKey,
  storedShardOf,
  type WorkerArguments,
  type WorkerContext,
  type WorkerEvent,
} from './context.ts';
import { isSiteRefused, joiningActions } from './joining.ts';
import {
  diskRefused,
  isCounting,
  isOfScore,
  isOfMask,
  isOfSum,
  isOpening,
  isRevocation,
  isSealing,
  isWithdrawal,
  mustHideFailure,
  privacyActions,
  hasSecureAggregation,
} from './privacy.ts';
import { roundActions } from './rounds.ts';
import { isSiteEvaluation, siteRequestActions } from './site-requests.ts';
import { WorkerStep } from './step.ts';
import {
  needsFurtherSteps,
  hasModelToEvaluate,
  hasStateToSave,
  isLocalEvaluation,
  isSaveOfRound,
  trainingActions,
  trainTaskName,
} from './training.ts';
import { isTrial, trialActions } from './trial.ts';

/** Unanswered heartbeats after which the worker asks other aggregators which one serves it. */
const heartbeatsUnheardMax = 5;

const isAggregator = memoizeByText(
  limits.nodesMax,
  (node: NodeId): boolean => parseNodeId(node)?.role === 'aggregator',
);

/** The round that the event opens; 0 unless it is RoundOpened from an aggregator. */
const roundOpenedBy = ({ event }: WorkerArguments): number =>
  event.type === 'RoundOpened' && isAggregator(event.from) ? event.message.round : 0;

const repeatsRound = ({ context, event }: WorkerArguments): boolean =>
  event.type === 'RoundOpened' && isAggregator(event.from) && event.message.round === context.round;

/** Whether the update is on its way to the sender of this event. */
const isOnItsWay = ({ context: { submitted, pace }, event }: WorkerArguments): boolean =>
  'from' in event &&
  submitted !== null &&
  submitted.to === event.from &&
  submitted.bytes > 0 &&
  isUnderWay(submitted, pace, 0, event.mono);

const isReceiptOfRound = ({ context, event }: WorkerArguments): boolean =>
  event.type === 'UpdateReceived' && isAggregator(event.from) && event.message.round === context.round;

const isTrainingOfRound = ({ context, event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') &&
  [trainTaskName, trainPrivatelyTask.name, zeroUpdateTask.name].includes(event.task) &&
  event.key === `round-${context.round}`;

/** Whether a restarted worker is asked for the round whose update it has on disk. */
const reopensSavedRound = (given: WorkerArguments): boolean =>
  given.context.round === 0 && roundOpenedBy(given) === given.context.trained?.round;

const isShard = ({ event }: WorkerArguments): boolean =>
  (event.type === 'saved' || event.type === 'saveFailed') && event.key === shardKey;

/** Whether the worker has joined again, by an invitation that came while its update waited for a receipt. */
const rejoinsWithUpdate = ({ context, event }: WorkerArguments): boolean =>
  isShard({ context, event }) && context.update !== null && context.answered < context.round;

const privacyGuards = {
  isTrial,
  hasFailedTrial: ({ context }: WorkerArguments): boolean => context.trial === 'failed',
  isSealing,
  isWithdrawal,
  isOpening,
  isMasking: isOfMask,
  mustHideFailure,
  isOfSum,
  isRevocation,
  isCounting,
  isOfScore,
  diskRefused,
  sumsSecurely: hasSecureAggregation,
  reopensSavedSum: (given: WorkerArguments): boolean => hasSecureAggregation(given) && reopensSavedRound(given),
  isSaveOfSum: (given: WorkerArguments): boolean => hasSecureAggregation(given) && isSaveOfRound(given),
};

const compressionGuards = {
  hasUpdateToCompress,
  isCompression,
  mayCompressAgain: (given: WorkerArguments): boolean =>
    isCompression(given) && given.event.type === 'computeFailed' && given.event.reason === deviceFailed,
};

const guards = {
  // If buggify drops the stored shard, the aggregator sends it again.
  hasShard: ({ event }: WorkerArguments) =>
    event.type === 'restored' && storedShardOf(event.records) !== undefined && !buggify(event.dice, 'share dropped'),
  foundSomebody: ({ event }: WorkerArguments) => event.type === 'PeersFound' && event.message.peers.length > 0,
  isFromCommittee: ({ event }: WorkerArguments) => 'from' in event && isAggregator(event.from),
  // Whether a redirect may be followed at once. Aggregators that disagree could send a worker in circles.
  leadsOn: ({ context, event }: WorkerArguments) =>
    event.type === 'Redirected' && isAggregator(event.from) && context.redirects < redirectsAtOnceMax,
  // In these names, the server is the aggregator that serves this worker.
  isToItsServer: ({ context, event }: WorkerArguments) =>
    event.type === 'Redirected' && isAggregator(event.from) && event.message.to === context.aggregator,
  isLinkToServer: ({ context, event }: WorkerArguments) =>
    (event.type === 'linkDown' && event.peer === context.aggregator) ||
    (event.type === 'sendRefused' && event.to === context.aggregator && event.kind === 'UpdateSubmitted'),
  // With `kept`, the message carries no shard; a worker whose disk has since lost the shard needs it sent.
  bringsShare: ({ context, event }: WorkerArguments) =>
    event.type === 'JoinAccepted' &&
    isAggregator(event.from) &&
    (!event.message.kept || heldDigestOf(context.held) !== null),
  isEmptyShare: ({ event }: WorkerArguments) =>
    event.type === 'JoinAccepted' && isAggregator(event.from) && event.message.samples === 0,
  // Every fourth attempt asks the bootstraps again, in case the aggregator has changed.
  shouldLookElsewhere: ({ context }: WorkerArguments) => context.attempt % 4 === 0,
  isShard,
  rejoinsWithUpdate,
  // After a restart, only the disk knows which rounds the worker has trained in.
  opensNewRound: (given: WorkerArguments) =>
    roundOpenedBy(given) > Math.max(given.context.round, given.context.trained?.round ?? 0),
  reopensSavedRound,
  repeatsRound,
  ...privacyGuards,
  ...compressionGuards,
  // Whether the round is opened again although its update is ready. An update that is still in flight is not resent.
  repeatsAnswered: ({ context, event }: WorkerArguments) =>
    repeatsRound({ context, event }) && context.update !== null && !isOnItsWay({ context, event }),
  isUnheard: ({ context }: WorkerArguments) => context.unheard >= heartbeatsUnheardMax,
  // A grant for an earlier round was overtaken by the opening of a later one.
  mayRest: ({ context, event }: WorkerArguments) =>
    event.type === 'RestGranted' && isAggregator(event.from) && event.message.round === context.round,
  isWondering: ({ context }: WorkerArguments) => context.wondering,
  isTrainingOfRound,
  isSiteRefused,
  // Whether a site's trainer has counted more samples than the scenario allows, or fewer than the policy requires.
  gaveUnfitCount: (given: WorkerArguments) => isTrainingOfRound(given) && isSiteRefused(given),
  gaveMoreThanUpdate: (given: WorkerArguments) => needsFurtherSteps(given) && isTrainingOfRound(given),
  hasModelToEvaluate,
  isEvaluation: isLocalEvaluation,
  hasStateToSave,
  isSiteEvaluation,
  isComparison,
  isSaveOfRound,
  mayTrainAgain: ({ context, event }: WorkerArguments) =>
    isTrainingOfRound({ context, event }) && event.type === 'computeFailed' && event.reason === deviceFailed,
  isReceiptOfRound,
  mayLeave: ({ context, event }: WorkerArguments) =>
    isReceiptOfRound({ context, event }) &&
    context.leaveAfterRound !== null &&
    context.round >= context.leaveAfterRound,
};

const { actions } = stepActions((context: WorkerContext, event: WorkerEvent) => new WorkerStep(context, event));

/** All actions of the chart, by name. */
export const workerActions = actions({
  ...joiningActions,
  ...roundActions,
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
        const onItsWayMs = submitted === null ? 0 : retransmissionTimeoutUs(submitted, pace, 0) / 1_000;
        return perhapsSooner(Math.max(usualMs, onItsWayMs), event.dice, 'asked again early');
      },
    },
    actions: workerActions,
  });
}
