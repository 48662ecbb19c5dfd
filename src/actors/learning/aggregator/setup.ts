/** The guards, delays and actions of the aggregator's chart, under the names by which the chart refers to them. */
import { roleSetup } from '../../../authoring/actors/define.ts';
import { perhapsSooner, periodMs, retryDelayMs } from '../../../authoring/actors/delays.ts';
import { seatDelays } from '../../raft/seat.ts';
import { takeDeviceReport } from '../device-reports.ts';
import { presenceDelays } from '../presence.ts';
import {
  askWhereAllStand,
  beatAsLeader,
  hearCommittee,
  isCommitteeSave,
  noteFailedSave,
  restartsElectionWait,
  restoreSeat,
  standForElection,
  stands,
  takeList,
  takeSave,
  tryToSaveAgain,
} from './agreement.ts';
import { assess, assessmentIsDue } from './assessing.ts';
import {
  giveUpPart,
  isPart,
  makePart,
  nothingIsMade,
  noteRequest,
  partIsDue,
  takePart,
  takeUpdate,
} from './collecting.ts';
import type { AggregatorContext, AggregatorEvent } from './context.ts';
import { noteLostLink } from './dividing.ts';
import { giveUpdates, takeUpdates } from './exchanging.ts';
import { followRoster } from './following-roster.ts';
import {
  admitApplicants,
  enoughApplied,
  everybodyApplied,
  hearHeartbeat,
  isCutEvent,
  letGo,
  noteUncut,
  somebodyTakesPart,
  takeApplicant,
  takeConfirmation,
  takeShare,
} from './joining.ts';
import {
  computeFirstWeights,
  hasBegun,
  isFinished,
  isFirstWeights,
  isMerge,
  isSettled,
  isStopped,
  leadsNoMore,
  leadsNow,
  merge,
  mergeAddsUp,
  noteAbandoned,
  nothingIsProposed,
  proposeBeginning,
  proposeRound,
  proposeStop,
  requestIsAnswered,
  requestParts,
  roundIsComplete,
  stopIsAsked,
  takeOffer,
  onlyEvaluationFailed,
} from './leading.ts';
import { isListing, noteUnlisted } from './listing.ts';
import { takeDecline, takeProbeAnswer, takeStranded } from './reaching.ts';
import { takeClaim, takeRemoval, takeReport } from './removing.ts';
import {
  evaluate,
  evaluationIsDue,
  isEvaluation,
  lastIsEvaluated,
  noteFailure,
  noteFollower,
  noteStop,
  noteWrongMerge,
  reportRound,
  sendToLeader,
  tellAllFinished,
  tellAllStopped,
  tellFinished,
  tellStarted,
  tellStopped,
  welcomeFollower,
} from './reporting.ts';
import {
  drawFoundWorkers,
  isDraw,
  noteFruitlessDraw,
  proposeSelection,
  replacementsAreDue,
  select,
  selectionIsDue,
} from './selecting.ts';
import { siteActions, siteGuards } from './site-leading.ts';
import {
  beginSum,
  isAwaitedAnswer,
  noteLateAnswer,
  nothingIsSummed,
  overdueSumIsDue,
  sumIsDue,
  sumIsProposed,
  sumIsUnmasked,
  takeAnswer,
  takeProgress,
  timeOutStep,
} from './summing.ts';
import {
  beginVerifying,
  failVerification,
  isVerification,
  hasEntryToVerify,
  nothingIsVerified,
  takeVerification,
} from './verifying.ts';
import { lookAround, watchEveryUs } from './watching.ts';

/** The pause after a draw that found too few workers. */
const selectAgainMs = 1_000;

const guards = {
  ...siteGuards,
  isReturning: stands('returning'),
  isFollower: stands('follower'),
  isAsking: stands('asking'),
  isCandidate: stands('candidate'),
  leadsNow,
  leadsNoMore,
  restartsElectionWait,
  isCommitteeSave,
  isCutEvent,
  isListing,
  isPart,
  nothingIsMade,
  partIsDue,
  hasEntryToVerify,
  isVerification,
  nothingIsVerified,
  everybodyApplied,
  enoughApplied,
  somebodyTakesPart,
  isFirstWeights,
  isSettled,
  hasBegun,
  isStopped,
  isFinished,
  roundIsComplete,
  requestIsAnswered,
  isMerge,
  mergeAddsUp,
  nothingIsProposed,
  stopIsAsked,
  isEvaluation,
  evaluationIsDue,
  lastIsEvaluated,
  selectionIsDue,
  replacementsAreDue,
  isDraw,
  drawFoundWorkers,
  assessmentIsDue,
  onlyEvaluationFailed,
  sumIsDue,
  overdueSumIsDue,
  isAwaitedAnswer,
  sumIsUnmasked,
  sumIsProposed,
  nothingIsSummed,
};

const actions = {
  ...siteActions,
  restoreSeat,
  hearCommittee,
  standForElection,
  askWhereAllStand,
  beatAsLeader,
  takeSave,
  noteFailedSave,
  tryToSaveAgain,
  takeApplicant,
  takeConfirmation,
  takeShare,
  noteUncut,
  admitApplicants,
  hearHeartbeat,
  letGo,
  takeRemoval,
  lookAround,
  noteLostLink,
  takeUpdate,
  giveUpdates,
  takeUpdates,
  takeClaim,
  takeReport,
  makePart,
  takePart,
  giveUpPart,
  noteRequest,
  beginVerifying,
  takeVerification,
  failVerification,
  takeList,
  noteUnlisted,
  computeFirstWeights,
  proposeBeginning,
  takeOffer,
  requestParts,
  merge,
  noteAbandoned,
  proposeRound,
  proposeStop,
  noteFollower,
  welcomeFollower,
  sendToLeader,
  tellStarted,
  evaluate,
  reportRound,
  tellAllFinished,
  tellFinished,
  tellAllStopped,
  tellStopped,
  noteStop,
  noteFailure,
  noteWrongMerge,
  select,
  proposeSelection,
  noteFruitlessDraw,
  assess,
  takeDeviceReport,
  beginSum,
  takeAnswer,
  noteLateAnswer,
  takeProgress,
  timeOutStep,
  takeStranded,
  takeProbeAnswer,
  takeDecline,
  followRoster,
};

/** Names of everything that the chart refers to: its guards, delays and actions. */
export function aggregatorSetup() {
  return roleSetup<AggregatorContext, AggregatorEvent>().extend({
    guards,
    delays: {
      ...presenceDelays,
      ...seatDelays<AggregatorContext>(({ committee }) => committee),
      joinTimeout: ({ context }) => periodMs(context.options.joinTimeout),
      // The first round uses `joinTimeout`, because it also distributes the shards.
      roundTimeout: ({ context, event }) => {
        const { joinTimeout, roundTimeout, resumed, sites, computingMaxUs } = context.options;
        const isFirst = sites === undefined && context.ledger.round === (resumed?.round ?? 0);
        const stretchedMs = isFirst && computingMaxUs !== undefined ? periodMs(roundTimeout) : 0;
        // A round does not wait for suspected workers, so only living ones get the grace.
        const { roundGraceUs = 0, shardsGraceUs = 0 } = context.options;
        const graceMs = (roundGraceUs + (isFirst ? shardsGraceUs : 0)) / 1_000;
        return perhapsSooner(
          Math.max(stretchedMs, graceMs, periodMs(isFirst ? joinTimeout : roundTimeout)),
          event.dice,
          'round overdue early',
        );
      },
      watchEvery: ({ context }) => watchEveryUs(context) / 1_000,
      requestAgain: ({ context, event }) =>
        perhapsSooner(
          retryDelayMs(context.options.retryAfter, context.requests, event.dice),
          event.dice,
          'part requested again early',
        ),
      stepTimeout: ({ context }) => periodMs(context.options.secureAggregation?.stepTimeout ?? null),
      selectAgain: () => selectAgainMs,
      computeAgain: ({ context, event }) => retryDelayMs(context.options.retryAfter, 1, event.dice),
      saveAgain: ({ context, event }) => retryDelayMs(context.options.retryAfter, context.failedSaves, event.dice),
    },
    actions,
  });
}
