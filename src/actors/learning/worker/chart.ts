/**
 * The worker's whole state chart: how it joins, how it sends heartbeats, and the events that it handles in any state.
 * The states of a round come from plain-round.ts and optional-steps.ts. setup.ts binds the names in the chart to code.
 *
 * Scenarios select nodes by the names of states, so keep those names. `hunt --mutants` selects transitions by their
 * position, so keep their order too.
 */
import { raise } from '../../../authoring/actors/define.ts';
import { presenceRegion } from '../presence.ts';
import { firstWorkerContext, type WorkerContext, type WorkerEvent } from './context.ts';
import { leaveAsRefused, roundStates } from './optional-steps.ts';
import { onRedirect, onRedirectIn } from './plain-round.ts';
import { workerSetup } from './setup.ts';

/** Tells the region `heart` to start the heartbeats. */
const raiseShardHeld = raise<WorkerContext, WorkerEvent>(() => ({ type: 'ShardHeld' }));

const onJoinAccepted = [
  { guard: 'isShardEmpty', target: 'idle' },
  { guard: 'providesShard', target: 'storing', actions: 'acceptShard' },
] as const;

const repeatRefusal = { guard: 'isFromCommittee', actions: 'sendSiteRefusal' } as const;

/** The states from the start until the shard is on disk. */
const joiningStates = {
  restoring: {
    on: {
      restored: [
        {
          guard: 'hasShard',
          target: 'joining',
          actions: ['restoreShard', 'restoreTrainingResult', 'restoreEnrolledRows', 'beginTrial'],
        },
        { target: 'seeking', actions: ['restoreTrainingResult', 'restoreEnrolledRows', 'beginTrial'] },
      ],
    },
  },
  seeking: {
    entry: 'seekAggregator',
    on: {
      PeersFound: { guard: 'foundAggregator', target: 'joining', actions: 'chooseAggregator' },
      // Over a slow link, an aggregator's answer may arrive after the worker has begun to look for another one.
      JoinAccepted: onJoinAccepted,
    },
    after: { tryAgain: { target: 'seeking', reenter: true } },
  },
  joining: {
    entry: 'askToJoin',
    on: {
      JoinAccepted: onJoinAccepted,
      Redirected: onRedirectIn('joining'),
    },
    after: {
      tryAgain: [
        { guard: 'shouldTryAnotherAggregator', target: 'seeking', actions: 'avoidAggregator' },
        { target: 'joining', reenter: true, actions: 'resetRedirects' },
      ],
    },
  },
  storing: {
    entry: 'saveShard',
    on: {
      saved: [
        { guard: 'isSiteRefused', ...leaveAsRefused },
        // The worker's heartbeats say that it knows the round, so no aggregator would ask for this update again.
        { guard: 'rejoinsWithUpdate', target: 'submitting', actions: 'confirmJoin' },
        { guard: 'isShardSave', target: 'resting', actions: ['confirmJoin', raiseShardHeld] },
      ],
      saveFailed: { guard: 'isShardSave', target: 'storingDelayed' },
      // Under `consent`, no plaintext may reach the disk, so the vault encrypts (seals) the rows before they are saved.
      vaultDone: { guard: 'isSealingAnswer', actions: 'saveSealedRows' },
      vaultRefused: [
        { guard: 'vaultFailedToSave', target: 'storingDelayed' },
        // The vault has refused to seal the rows, so the worker saves the record of its shard without any rows.
        { guard: 'isSealingAnswer', actions: ['recordVaultRefusal', 'saveSealedRows'] },
      ],
    },
  },
  /** The shard could not be saved. The worker tries again, because the disk may have room later. */
  storingDelayed: { after: { tryAgain: { target: 'storing' } } },
  /** This worker's shard is empty, because there are more workers than the data can be divided among. */
  idle: {},
  /** The site's data or its number of samples do not fit the scenario, so the worker only repeats that it has left. */
  refused: {
    entry: 'sendSiteRefusal',
    on: {
      RoundOpened: repeatRefusal,
      JoinAccepted: repeatRefusal,
      Redirected: onRedirect,
      // An empty transition keeps the root of the chart from handling the message.
      SumAsked: {},
      ModelAnnounced: {},
    },
    after: { tryAgain: { target: 'refused', reenter: true } },
  },
} as const;

/** The vault's answers that may arrive in any state, because they do not belong to the worker's own training. */
const vaultAnswers = [
  { guard: 'isSecureSumAnswer', actions: 'sendSumAnswer' },
  { guard: 'isRevocationAnswer', actions: 'answerRevocation' },
  { guard: 'isSpendingAnswer', actions: 'recordPrivacySpending' },
  { guard: 'isScoreNoiseAnswer', actions: 'computeScore' },
] as const;

const endingTrial = { guard: 'isTrialTask', actions: 'endTrial' } as const;
const endingComparison = { guard: 'isComparisonTask', actions: 'endComparison' } as const;

const onAggregatorList = { guard: 'isLookingForAggregator', actions: 'probeAnotherAggregator' } as const;
const resumingHeartbeats = { guard: 'isFromCommittee', target: 'beating' } as const;

/** The region that sends heartbeats. It is `silent` until the shard is on disk, and `still` once the worker leaves. */
const heartRegion = {
  initial: 'silent',
  on: { Leaving: { target: '.still' } },
  states: {
    silent: { on: { ShardHeld: { target: 'beating' } } },
    beating: {
      on: {
        PeersFound: onAggregatorList,
        HeartbeatRequested: { guard: 'isFromCommittee', actions: 'answerHeartbeatRequest' },
        RestGranted: { guard: 'mayRest', target: 'excused', actions: 'pauseHeartbeats' },
      },
      after: {
        heartbeatEvery: [
          {
            guard: 'isAggregatorSilent',
            target: 'beating',
            reenter: true,
            actions: ['sendHeartbeat', 'requestAggregatorList'],
          },
          { target: 'beating', reenter: true, actions: 'sendHeartbeat' },
        ],
      },
    },
    /**
     * Under `resting: silent`, a worker that no round needs pauses its heartbeats. It resumes them when an aggregator
     * sends it anything that needs an answer, or when the link to its aggregator breaks.
     */
    excused: {
      on: {
        PeersFound: onAggregatorList,
        HeartbeatRequested: { ...resumingHeartbeats, actions: 'answerHeartbeatRequest' },
        RoundOpened: resumingHeartbeats,
        JoinAccepted: resumingHeartbeats,
        Redirected: resumingHeartbeats,
        linkDown: { guard: 'isLinkToAggregator', target: 'beating' },
      },
    },
    still: { type: 'final' },
  },
} as const;

/**
 * Makes the chart. `work` joins and trains, `heart` sends heartbeats, and `presence` tells the bootstraps of the node.
 */
export function workerChart() {
  return workerSetup().createMachine({
    id: 'worker',
    type: 'parallel',
    context: ({ input }) => firstWorkerContext(input),
    // The worker handles these events in every state, unless a state has a transition of its own for them.
    on: {
      ModelAnnounced: { guard: 'isFromCommittee', actions: 'answerAnnouncement' },
      EvaluationRequested: { guard: 'isFromCommittee', actions: 'evaluateSentModel' },
      ModelDelivered: { guard: 'isFromCommittee', actions: 'keepFinalModel' },
      computed: [{ guard: 'isSiteEvaluationTask', actions: 'reportSiteMetrics' }, endingComparison],
      computeFailed: [{ guard: 'isSiteEvaluationTask', actions: 'handleFailedEvaluation' }, endingComparison],
      deviceRead: { actions: 'updateDeviceReport' },
      ReachProbed: { actions: 'confirmReach' },
      SumAsked: { actions: 'askVaultForSumAnswer' },
      operation: { actions: 'revokeConsent' },
      vaultDone: vaultAnswers,
      vaultRefused: vaultAnswers,
    },
    states: {
      presence: presenceRegion<WorkerContext, WorkerEvent>(),
      heart: heartRegion,
      work: {
        initial: 'restoring',
        on: { computed: endingTrial, computeFailed: endingTrial },
        states: { ...joiningStates, ...roundStates },
      },
    },
  });
}
