/** The guards, delays and actions of the aggregator's chart, under the names by which the chart refers to them. */
import { roleSetup } from '../../../authoring/actors/define.ts';
import { perhapsSooner, periodMs, retryDelayMs } from '../../../authoring/actors/delays.ts';
import { seatDelays } from '../../raft/seat.ts';
import { takeDeviceReport } from '../device-reports.ts';
import { presenceDelays } from '../presence.ts';
import { clientHandlers, evaluationIsDue, isEvaluation, lastIsEvaluated } from './answering-clients.ts';
import { assessmentIsDue, assessMerge } from './assessing.ts';
import { noteLostLink } from './assigning-workers.ts';
import { reachabilityHandlers } from './bypassing-members.ts';
import {
  hasBegun,
  hasFinishedRounds,
  isFirstWeights,
  isMerge,
  isSettled,
  isStopped,
  leadsNoMore,
  leadsNow,
  mergeAddsUp,
  nothingIsProposed,
  onlyEvaluationFailed,
  requestIsAnswered,
  roundHandlers,
  roundIsComplete,
  stopIsAsked,
} from './closing-rounds.ts';
import type { AggregatorContext, AggregatorEvent } from './context.ts';
import { noteEmptyMerge } from './contributions.ts';
import { exchangeHandlers } from './fetching-updates.ts';
import { followRoster } from './following-roster.ts';
import { enoughApplied, everybodyApplied, isCutEvent, joiningHandlers, somebodyTakesPart } from './joining.ts';
import { isListing, noteUnlisted } from './list-tasks.ts';
import { isPart, nothingIsMade, partIsDue, updateHandlers } from './making-parts.ts';
import { lookAround, watchEveryUs } from './periodic-check.ts';
import { committeeHandlers, isCommitteeSave, restartsElectionWait, stands } from './raft-member.ts';
import { removalHandlers } from './removing.ts';
import {
  isAwaitedAnswer,
  nothingIsSummed,
  overdueSumIsDue,
  secureSumHandlers,
  sumIsDue,
  sumIsProposed,
  sumIsUnmasked,
} from './secure-sums.ts';
import { drawFoundWorkers, isDraw, replacementsAreDue, selectionHandlers, selectionIsDue } from './selecting.ts';
import { siteGuards, siteLeaderHandlers } from './site-leading.ts';
import { siteRequestHandlers } from './site-requests.ts';
import { actionsOf } from './step.ts';
import { hasEntryToVerify, isVerification, nothingIsVerified, verificationHandlers } from './verifying.ts';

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
  isFinished: hasFinishedRounds,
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

/** Each handler becomes the chart's action of the same name. */
export const aggregatorHandlers = {
  ...committeeHandlers,
  ...updateHandlers,
  ...exchangeHandlers,
  ...joiningHandlers,
  ...roundHandlers,
  ...reachabilityHandlers,
  ...removalHandlers,
  ...clientHandlers,
  ...selectionHandlers,
  ...siteRequestHandlers,
  ...siteLeaderHandlers,
  ...secureSumHandlers,
  ...verificationHandlers,
  assess: assessMerge,
  noteEmptyMerge,
  noteLostLink,
  followRoster,
  noteUnlisted,
  lookAround,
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
    actions: actionsOf({ ...aggregatorHandlers, takeDeviceReport }),
  });
}
