/** The guards, delays and actions of the aggregator's chart, under the names by which the chart refers to them. */
import { roleSetup } from '../../../authoring/actors/define.ts';
import { perhapsSooner, periodMs, retryDelayMs } from '../../../authoring/actors/delays.ts';
import { seatDelays } from '../../raft/seat.ts';
import { recordDeviceReport } from '../device-reports.ts';
import { presenceDelays } from '../presence.ts';
import { clientHandlers, evaluationIsDue, isEvaluationTask, isFinalModelEvaluated } from './answering-clients.ts';
import { mergeNeedsMetrics, computeMergeMetrics } from './assessing.ts';
import { handleLostLink } from './assigning-workers.ts';
import { bypassHandlers } from './bypassing-members.ts';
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
import { fetchHandlers } from './fetching-updates.ts';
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
import { runPeriodicCheck, checkIntervalUs } from './periodic-check.ts';
import { raftHandlers, isCommitteeSave, restartsElectionWait, stands } from './raft-member.ts';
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
  // The Raft roles, under the names that ../../raft/seat.ts expects. A member that is `asking` runs a pre-vote, and one
  // that is `returning` may have lost its records.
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
  ...raftHandlers,
  ...updateHandlers,
  ...fetchHandlers,
  ...joiningHandlers,
  ...roundHandlers,
  ...bypassHandlers,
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
  recordDeviceReport,
  handleFailedListTask,
  runPeriodicCheck,
};

/** How long the leader waits for the updates of the open round. */
function roundTimeoutMs({ options, ledger }: AggregatorContext): number {
  // The grace periods delay a round only for live workers, because no round waits for a suspected one.
  const { joinTimeout, roundTimeout, resumed, sites, computingMaxUs, roundGraceUs = 0, shardsGraceUs = 0 } = options;
  const distributesShards = sites === undefined && ledger.round === (resumed?.round ?? 0);
  if (!distributesShards) return Math.max(periodMs(roundTimeout), roundGraceUs / 1_000);
  // The first round waits for the shards too, so it has `joinTimeout`. If rounds wait for workers that still compute,
  // it is no shorter than a later round.
  const leastMs = computingMaxUs === undefined ? 0 : periodMs(roundTimeout);
  return Math.max(periodMs(joinTimeout), leastMs, (roundGraceUs + shardsGraceUs) / 1_000);
}

/** Binds the names of the chart's guards, delays and actions to their code. */
export function aggregatorSetup() {
  return roleSetup<AggregatorContext, AggregatorEvent>().extend({
    guards: aggregatorGuards,
    delays: {
      ...presenceDelays,
      ...seatDelays<AggregatorContext>(({ committee }) => committee),
      joinTimeout: ({ context }) => periodMs(context.options.joinTimeout),
      roundTimeout: ({ context, event }) => perhapsSooner(roundTimeoutMs(context), event.dice, 'round overdue early'),
      watchEvery: ({ context }) => checkIntervalUs(context) / 1_000,
      requestAgain: ({ context, event }) =>
        perhapsSooner(
          retryDelayMs(context.options.retryAfter, context.partRequests, event.dice),
          event.dice,
          'part requested again early',
        ),
      stepTimeout: ({ context }) => periodMs(context.options.secureAggregation?.stepTimeout ?? null),
      selectAgain: () => selectAgainMs,
      computeAgain: ({ context, event }) => retryDelayMs(context.options.retryAfter, 1, event.dice),
      saveAgain: ({ context, event }) => retryDelayMs(context.options.retryAfter, context.failedSaves, event.dice),
    },
    actions: actionsOf(aggregatorHandlers),
  });
}
