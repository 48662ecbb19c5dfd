/** The guards, delays and actions of the worker's chart, under the names by which the chart refers to them. */
import { roleSetup } from '../../../authoring/actors/define.ts';
import { perhapsLater, perhapsSooner, periodMs, retryDelayMs } from '../../../authoring/actors/delays.ts';
import { rememberedByText } from '../../../authoring/protocols/remembered.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import { buggify } from '../../../kernel/node/buggify.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { trainPrivatelyTask, zeroUpdateTask } from '../../../protocols/learning/private-training/tasks.ts';
import { redirectsAtOnceMax } from '../../../protocols/learning/training/rules.ts';
import { isUnderWay, retransmissionTimeoutUs } from '../../../protocols/learning/training/transfers.ts';
import { takeReading } from '../device-reports.ts';
import { presenceDelays } from '../presence.ts';
import {
  askAnother,
  askToJoin,
  askWhoServes,
  avoidAggregator,
  beat,
  chooseAggregator,
  confirm,
  confirmAgain,
  giveUpRound,
  noteLostUpdate,
  noteReceipt,
  recordFailure,
  refuseStale,
  sayGoodbye,
  saveShard,
  seek,
  submit,
  takeRecords,
  takeRound,
  takeServer,
  takeShare,
  takeUpdate,
  tellFailedTrial,
  train,
  tryAnew,
  turnTo,
  confirmReach,
} from './actions.ts';
import { compress, hasUpdateToCompress, isCompression, restoreResidual, takeCompressed } from './compressing.ts';
import {
  holdingOf,
  shardKey,
  storedShardOf,
  type WorkerArguments,
  type WorkerContext,
  type WorkerEvent,
} from './context.ts';
import {
  answerRevocation,
  answerSum,
  askVaultForAnswer,
  continueTraining,
  diskRefused,
  isMasking,
  isOfSum,
  isOpening,
  isRevocation,
  isCounting,
  isSealing,
  isWithdrawal,
  mask,
  mustHideFailure,
  noteRefusal,
  restoreEnrolled,
  takeSpending,
  revoke,
  saveSealed,
  sumsSecurely,
  takeMasked,
  takeZeroUpdate,
} from './privacy.ts';
import { errandActions, isSiteEvaluation } from './site-errands.ts';
import { isSiteRefused, noteSiteRefusal, tellSiteRefusal } from './site-refusal.ts';
import {
  evaluate,
  givesMore,
  hasModelToEvaluate,
  hasStateToSave,
  isEvaluation,
  isSaveOfRound,
  releaseUpdate,
  restoreTrained,
  saveTrained,
  takeEvaluation,
  takeTrained,
  trainTask,
} from './training.ts';
import { beginTrial, endTrial, isTrial } from './trial.ts';

/** Unanswered heartbeats after which the worker asks other aggregators which one serves it. */
const heartbeatsUnheardMax = 5;

const isAggregator = rememberedByText(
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
  [trainTask, trainPrivatelyTask.name, zeroUpdateTask.name].includes(event.task) &&
  event.key === `round-${context.round}`;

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
  isMasking,
  mustHideFailure,
  isOfSum,
  isRevocation,
  isCounting,
  diskRefused,
  sumsSecurely,
  reopensSavedSum: (given: WorkerArguments): boolean => sumsSecurely(given) && reopensSavedRound(given),
  isSaveOfSum: (given: WorkerArguments): boolean => sumsSecurely(given) && isSaveOfRound(given),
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
  leadsOn: ({ context, event }: WorkerArguments) =>
    event.type === 'Redirected' && isAggregator(event.from) && context.redirects < redirectsAtOnceMax,
  isToItsServer: ({ context, event }: WorkerArguments) =>
    event.type === 'Redirected' && isAggregator(event.from) && event.message.to === context.aggregator,
  isLinkToServer: ({ context, event }: WorkerArguments) =>
    (event.type === 'linkDown' && event.peer === context.aggregator) ||
    (event.type === 'sendRefused' && event.to === context.aggregator && event.kind === 'UpdateSubmitted'),
  // With `kept`, the message carries no shard; a worker whose disk has since lost the shard needs it sent.
  bringsShare: ({ context, event }: WorkerArguments) =>
    event.type === 'JoinAccepted' &&
    isAggregator(event.from) &&
    (!event.message.kept || holdingOf(context.held) !== null),
  isEmptyShare: ({ event }: WorkerArguments) =>
    event.type === 'JoinAccepted' && isAggregator(event.from) && event.message.samples === 0,
  // Every fourth try asks the bootstraps again, in case the aggregator has changed.
  shouldLookElsewhere: ({ context }: WorkerArguments) => context.attempt % 4 === 0,
  isShard,
  rejoinsWithUpdate,
  // After a restart only its disk knows which rounds it has trained in.
  opensNewRound: (given: WorkerArguments) =>
    roundOpenedBy(given) > Math.max(given.context.round, given.context.trained?.round ?? 0),
  reopensSavedRound,
  repeatsRound,
  ...privacyGuards,
  ...compressionGuards,
  // Do not resend while the update is in flight: the aggregator may just not have received it yet.
  repeatsAnswered: ({ context, event }: WorkerArguments) =>
    repeatsRound({ context, event }) && context.update !== null && !isOnItsWay({ context, event }),
  isUnheard: ({ context }: WorkerArguments) => context.unheard >= heartbeatsUnheardMax,
  isWondering: ({ context }: WorkerArguments) => context.wondering,
  isTrainingOfRound,
  isSiteRefused,
  gaveUnfitCount: (given: WorkerArguments) => isTrainingOfRound(given) && isSiteRefused(given),
  gaveMoreThanUpdate: (given: WorkerArguments) => givesMore(given) && isTrainingOfRound(given),
  hasModelToEvaluate,
  isEvaluation,
  hasStateToSave,
  isSiteEvaluation,
  isSaveOfRound,
  mayTrainAgain: ({ context, event }: WorkerArguments) =>
    isTrainingOfRound({ context, event }) && event.type === 'computeFailed' && event.reason === deviceFailed,
  isReceiptOfRound,
  mayLeave: ({ context, event }: WorkerArguments) =>
    isReceiptOfRound({ context, event }) &&
    context.leaveAfterRound !== null &&
    context.round >= context.leaveAfterRound,
};

const actions = {
  ...errandActions,
  beginTrial,
  endTrial,
  tellFailedTrial,
  noteSiteRefusal,
  tellSiteRefusal,
  takeRecords,
  seek,
  chooseAggregator,
  askToJoin,
  takeShare,
  saveShard,
  confirm,
  confirmAgain,
  avoidAggregator,
  turnTo,
  tryAnew,
  askWhoServes,
  askAnother,
  beat,
  takeRound,
  takeServer,
  train,
  takeUpdate,
  recordFailure,
  giveUpRound,
  submit,
  noteLostUpdate,
  noteReceipt,
  sayGoodbye,
  refuseStale,
  restoreTrained,
  takeTrained,
  evaluate,
  takeEvaluation,
  saveTrained,
  releaseUpdate,
  restoreEnrolled,
  takeSpending,
  revoke,
  saveSealed,
  openRows: continueTraining,
  trainOnOpened: continueTraining,
  noteRefusal,
  mask,
  takeMasked,
  takeZeroUpdate,
  askVaultForAnswer,
  answerRevocation,
  answerSum,
  compress,
  takeCompressed,
  restoreResidual,
  takeReading,
  confirmReach,
};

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
    actions,
  });
}
