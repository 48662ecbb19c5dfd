/** The guards, delays and actions of the aggregator's chart, under the names by which the chart refers to them. */
import { roleSetup } from '../../../authoring/actors/define.ts';
import { perhapsSooner, periodMs, retryDelayMs } from '../../../authoring/actors/delays.ts';
import { seatDelays } from '../../raft/seat.ts';
import { takeDeviceReport } from '../device-reports.ts';
import { presenceDelays } from '../presence.ts';
import { clientHandlers, evaluationIsDue, isEvaluationTask, isFinalModelEvaluated } from './answering-clients.ts';
import { mergeNeedsMetrics, computeMergeMetrics } from './assessing.ts';
import { handleLostLink } from './assigning-workers.ts';
import { reachabilityHandlers } from './bypassing-members.ts';
import {
  hasBegun,
  hasFinishedRounds,
  isInitialModelTask,
  isMergeTask,
  isLogCommitted,
  isStopped,
  leadsNoMore,
  leadsNow,
  mergeMatchesParts,
  noProposalPending,
  onlyEvaluationFailed,
  partRequestIsAnswered,
  roundHandlers,
  roundIsComplete,
  shouldStop,
} from './closing-rounds.ts';
import type { AggregatorContext, AggregatorEvent } from './context.ts';
import { stopForEmptyMerge } from './contributions.ts';
import { exchangeHandlers } from './fetching-updates.ts';
import { followRoster } from './following-roster.ts';
import {
  enoughWorkersAskedToJoin,
  allWorkersAskedToJoin,
  isShardTask,
  joiningHandlers,
  hasParticipants,
} from './joining.ts';
import { isListTask, handleFailedListTask } from './list-tasks.ts';
import { isPartTask, noPartInProgress, partIsDue, updateHandlers } from './making-parts.ts';
import { runPeriodicCheck, watchEveryUs } from './periodic-check.ts';
import { committeeHandlers, isCommitteeSave, restartsElectionWait, stands } from './raft-member.ts';
import { removalHandlers } from './removing.ts';
import {
  isAwaitedSumAnswer,
  noSecureSumInProgress,
  secureSumIsDueAfterTimeout,
  secureSumHandlers,
  secureSumIsDue,
  sumIsProposed,
  sumIsUnmasked,
} from './secure-sums.ts';
import {
  selectedEnoughWorkers,
  isSelectionTask,
  replacementsAreDue,
  selectionHandlers,
  selectionIsDue,
} from './selecting.ts';
import { siteGuards, siteLeaderHandlers } from './site-leading.ts';
import { siteRequestHandlers } from './site-requests.ts';
import { actionsOf } from './step.ts';
import { hasEntryToVerify, isVerificationTask, noVerificationInProgress, verificationHandlers } from './verifying.ts';

/** How long the leader waits before it selects again, after a selection that found too few workers. */
const selectAgainMs = 1_000;

/** Each function becomes the chart's guard of the same name. */
export const aggregatorGuards = {
  ...siteGuards,
  isReturning: stands('returning'),
  isFollower: stands('follower'),
  isAsking: stands('asking'),
  isCandidate: stands('candidate'),
  leadsNow,
  leadsNoMore,
  restartsElectionWait,
  isCommitteeSave,
  isShardTask,
  isListTask,
  isPartTask,
  noPartInProgress,
  partIsDue,
  hasEntryToVerify,
  isVerificationTask,
  noVerificationInProgress,
  allWorkersAskedToJoin,
  enoughWorkersAskedToJoin,
  hasParticipants,
  isInitialModelTask,
  isLogCommitted,
  hasBegun,
  isStopped,
  hasFinishedRounds,
  roundIsComplete,
  partRequestIsAnswered,
  isMergeTask,
  mergeMatchesParts,
  noProposalPending,
  shouldStop,
  isEvaluationTask,
  evaluationIsDue,
  isFinalModelEvaluated,
  selectionIsDue,
  replacementsAreDue,
  isSelectionTask,
  selectedEnoughWorkers,
  mergeNeedsMetrics,
  onlyEvaluationFailed,
  secureSumIsDue,
  secureSumIsDueAfterTimeout,
  isAwaitedSumAnswer,
  sumIsUnmasked,
  sumIsProposed,
  noSecureSumInProgress,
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
  computeMergeMetrics,
  stopForEmptyMerge,
  handleLostLink,
  followRoster,
  handleFailedListTask,
  runPeriodicCheck,
};

/** Binds the names of the chart's guards, delays and actions to their code. */
export function aggregatorSetup() {
  return roleSetup<AggregatorContext, AggregatorEvent>().extend({
    guards: aggregatorGuards,
    delays: {
      ...presenceDelays,
      ...seatDelays<AggregatorContext>(({ committee }) => committee),
      joinTimeout: ({ context }) => periodMs(context.options.joinTimeout),
      // The first round uses `joinTimeout`, because it also distributes the shards.
      roundTimeout: ({ context, event }) => {
        const { joinTimeout, roundTimeout, resumed, sites, computingMaxUs } = context.options;
        const isFirst = sites === undefined && context.ledger.round === (resumed?.round ?? 0);
        const stretchedMs = isFirst && computingMaxUs !== undefined ? periodMs(roundTimeout) : 0;
        // The grace period delays a round only for live workers, because no round waits for a suspected one.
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
