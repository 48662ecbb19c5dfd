/**
 * The worker: it takes a share of the data, trains on it, and submits what it learned.
 *
 * It has three parallel regions: `presence` announces it, `heart` sends heartbeats, and `work` joins and trains.
 * Whichever aggregator opens a round for it serves it from then on.
 */
import { defineRole, raise } from '../../authoring/actors/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { notesOnDeclining, whySiteDeclines } from '../../protocols/learning/learner/site-limit.ts';
import { membershipProtocol } from '../../protocols/learning/membership/protocol.ts';
import { isAtSites, isPrivate } from '../../protocols/learning/private-training/options.ts';
import { privateTrainingProtocol } from '../../protocols/learning/private-training/protocol.ts';
import { workerRecovery } from '../../protocols/learning/private-training/recovery.ts';
import { countSpending } from '../../protocols/learning/private-training/step-count.ts';
import { workerActs } from '../../protocols/learning/private-training/worker-acts.ts';
import { trainingOptionsOf } from '../../protocols/learning/training/options.ts';
import { trainingProtocol } from '../../protocols/learning/training/protocol.ts';
import { revocationOperations, revokeSubject } from '../../protocols/personal-data/revocation.ts';
import { attackWorkerByFile } from './adversaries/attack-file.ts';
import { presencePoints, presenceRegion } from './presence.ts';
import { workerTasks } from './tasks.ts';
import { describeWait } from './worker/actions.ts';
import { firstContext, workerSection, type WorkerContext, type WorkerEvent } from './worker/context.ts';
import { workerSetup } from './worker/setup.ts';
import { errandTransitions } from './worker/site-errands.ts';

const raiseHeld = raise<WorkerContext, WorkerEvent>(() => ({ type: 'ShardHeld' }));
const raiseLeaving = raise<WorkerContext, WorkerEvent>(() => ({ type: 'Leaving' }));

/** Transitions on RoundOpened; a round older than the last one is rejected. */
const openings = [
  { guard: 'opensNewRound', target: 'training', actions: ['restoreResidual', 'takeRound'] },
  { guard: 'repeatsAnswered', target: 'submitting', reenter: true, actions: 'takeServer' },
  // Its training task was refused and a retry would be too, but another aggregator may serve this worker by now.
  { guard: 'repeatsRound', actions: 'takeServer' },
  { actions: 'refuseStale' },
] as const;
/** Another aggregator does not know that this worker holds its share. */
const acceptedAgain = { guard: 'isFromCommittee', actions: 'confirmAgain' } as const;
const redirected = { guard: 'isFromCommittee', actions: 'turnTo' } as const;
/** Follows a redirect immediately, unless this attempt has reached the redirect limit. */
const askingWhere = <Here extends 'joining' | 'submitting'>(target: Here) =>
  [{ guard: 'leadsOn', target, reenter: true, actions: 'turnTo' }, redirected] as const;
const invitedAgain = { guard: 'isFromCommittee', target: 'joining', actions: 'tryAnew' } as const;

const givenShare = [
  { guard: 'isEmptyShare', target: 'idle' },
  { guard: 'bringsShare', target: 'storing', actions: 'takeShare' },
] as const;

const leavingRefused = { target: 'refused', actions: ['noteSiteRefusal', raiseLeaving] } as const;
const refusedAgain = { guard: 'isFromCommittee', actions: 'tellSiteRefusal' } as const;

/** From the start until the shard is on disk. */
const joining = {
  restoring: {
    on: {
      restored: [
        {
          guard: 'hasShard',
          target: 'joining',
          actions: ['takeRecords', 'restoreTrained', 'restoreEnrolled', 'beginTrial'],
        },
        { target: 'seeking', actions: ['restoreTrained', 'restoreEnrolled', 'beginTrial'] },
      ],
    },
  },
  seeking: {
    entry: 'seek',
    on: {
      PeersFound: { guard: 'foundSomebody', target: 'joining', actions: 'chooseAggregator' },
      // A late answer over a slow link, from an aggregator that the worker gave up on too soon.
      JoinAccepted: givenShare,
    },
    after: { tryAgain: { target: 'seeking', reenter: true } },
  },
  joining: {
    entry: 'askToJoin',
    on: {
      JoinAccepted: givenShare,
      Redirected: askingWhere('joining'),
    },
    after: {
      tryAgain: [
        { guard: 'shouldLookElsewhere', target: 'seeking', actions: 'avoidAggregator' },
        { target: 'joining', reenter: true, actions: 'tryAnew' },
      ],
    },
  },
  storing: {
    entry: 'saveShard',
    on: {
      saved: [
        { guard: 'isSiteRefused', ...leavingRefused },
        // Its heartbeats say that it knows the round, so no aggregator would ask for this update again.
        { guard: 'rejoinsWithUpdate', target: 'submitting', actions: 'confirm' },
        { guard: 'isShard', target: 'resting', actions: ['confirm', raiseHeld] },
      ],
      saveFailed: { guard: 'isShard', target: 'storingDelayed' },
      vaultDone: { guard: 'isSealing', actions: 'saveSealed' },
      vaultRefused: [
        { guard: 'diskRefused', target: 'storingDelayed' },
        { guard: 'isSealing', actions: ['noteRefusal', 'saveSealed'] },
      ],
    },
  },
  storingDelayed: { after: { tryAgain: { target: 'storing' } } },
  /** There are more workers than parts of the data: nothing is left for this one. */
  idle: {},
  /** Its site's data or count do not fit the scenario. */
  refused: {
    entry: 'tellSiteRefusal',
    on: {
      RoundOpened: refusedAgain,
      JoinAccepted: refusedAgain,
      Redirected: redirected,
      SumAsked: {},
      ModelAnnounced: {},
    },
    after: { tryAgain: { target: 'refused', reenter: true } },
  },
} as const;

/** Messages that a worker handles before it has an update for its round. */
const whileInRound = {
  RoundOpened: [
    { guard: 'opensNewRound', target: 'training', reenter: true, actions: 'takeRound' },
    { guard: 'repeatsRound', actions: 'takeServer' },
    { actions: 'refuseStale' },
  ],
  JoinAccepted: acceptedAgain,
  Redirected: redirected,
} as const;

/** Messages that a worker handles while its update waits for a receipt. */
const whileSubmitting = {
  RoundOpened: openings,
  UpdateReceived: [
    { guard: 'mayLeave', target: 'left', actions: ['sayGoodbye', raiseLeaving] },
    { guard: 'isReceiptOfRound', target: 'resting', actions: ['restoreResidual', 'noteReceipt'] },
  ],
  JoinAccepted: acceptedAgain,
  // A redirect to its current aggregator only confirms it, so the update is not resent.
  Redirected: [{ guard: 'isToItsServer', actions: 'turnTo' }, ...askingWhere('submitting')],
  JoinInvited: invitedAgain,
} as const;

const submittingAgain = [
  { guard: 'shouldLookElsewhere', target: 'submitting', reenter: true, actions: ['tryAnew', 'askWhoServes'] },
  { target: 'submitting', reenter: true, actions: 'tryAnew' },
] as const;

const refusedByVault = { target: 'resting', actions: ['noteRefusal', 'giveUpRound'] } as const;

const endingTrial = { guard: 'isTrial', actions: 'endTrial' } as const;
const trainingAfterTrial = { guard: 'isTrial', actions: ['endTrial', 'train'] } as const;

/** The states of the training loop. */
const working = {
  resting: {
    on: {
      RoundOpened: [
        { guard: 'reopensSavedSum', target: 'masking', actions: 'takeRound' },
        { guard: 'reopensSavedRound', target: 'submitting', actions: ['takeRound', 'releaseUpdate'] },
        ...openings,
      ],
      JoinAccepted: acceptedAgain,
      Redirected: redirected,
      JoinInvited: invitedAgain,
    },
  },
  training: {
    entry: ['beginComputing', 'train'],
    exit: 'endComputing',
    always: { guard: 'hasFailedTrial', target: 'resting', actions: 'tellFailedTrial' },
    on: {
      ...whileInRound,
      computed: [
        trainingAfterTrial,
        { guard: 'gaveUnfitCount', ...leavingRefused },
        { guard: 'gaveMoreThanUpdate', target: 'trained', actions: 'takeTrained' },
        { guard: 'isTrainingOfRound', target: 'submitting', actions: 'takeUpdate' },
      ],
      computeFailed: [
        trainingAfterTrial,
        { guard: 'mayTrainAgain', target: 'recovering', actions: 'recordFailure' },
        { guard: 'mustHideFailure', actions: ['recordFailure', 'takeZeroUpdate'] },
        { guard: 'isTrainingOfRound', target: 'resting', actions: ['recordFailure', 'giveUpRound'] },
      ],
      vaultDone: [
        { guard: 'isWithdrawal', actions: 'openRows' },
        { guard: 'isOpening', actions: 'trainOnOpened' },
      ],
      vaultRefused: [
        { guard: 'diskRefused', target: 'recovering' },
        { guard: 'isOpening', ...refusedByVault },
      ],
    },
  },
  /** Its device failed, and not the training: the round may still need the update. */
  recovering: { on: whileInRound, after: { tryAgain: { target: 'training' } } },
  trained: {
    always: [
      { guard: 'hasModelToEvaluate', target: 'evaluating' },
      { guard: 'hasUpdateToCompress', target: 'compressing' },
      { guard: 'hasStateToSave', target: 'saving' },
      { guard: 'sumsSecurely', target: 'masking' },
      { target: 'submitting', actions: 'releaseUpdate' },
    ],
  },
  evaluating: {
    entry: 'evaluate',
    on: {
      ...whileInRound,
      computed: { guard: 'isEvaluation', target: 'trained', actions: 'takeEvaluation' },
      computeFailed: { guard: 'isEvaluation', target: 'trained', actions: ['recordFailure', 'takeEvaluation'] },
    },
  },
  compressing: {
    entry: 'compress',
    on: {
      ...whileInRound,
      computed: { guard: 'isCompression', target: 'trained', actions: 'takeCompressed' },
      computeFailed: [
        { guard: 'mayCompressAgain', target: 'compressingDelayed', actions: 'recordFailure' },
        { guard: 'isCompression', target: 'resting', actions: ['recordFailure', 'giveUpRound'] },
      ],
    },
  },
  compressingDelayed: { on: whileInRound, after: { tryAgain: { target: 'compressing' } } },
  saving: {
    entry: 'saveTrained',
    on: {
      ...whileInRound,
      saved: [
        { guard: 'isSaveOfSum', target: 'masking' },
        { guard: 'isSaveOfRound', target: 'submitting', actions: 'releaseUpdate' },
      ],
      saveFailed: { guard: 'isSaveOfRound', target: 'savingDelayed' },
    },
  },
  savingDelayed: { on: whileInRound, after: { tryAgain: { target: 'saving' } } },
  masking: {
    entry: 'mask',
    on: {
      vaultDone: { guard: 'isMasking', target: 'submitting', actions: ['takeMasked', 'releaseUpdate'] },
      vaultRefused: [
        { guard: 'diskRefused', target: 'maskingDelayed', actions: 'noteRefusal' },
        { guard: 'isMasking', ...refusedByVault },
      ],
    },
  },
  /** The vault could not save, and has released nothing. The disk may have room again before the round times out. */
  maskingDelayed: { on: whileInRound, after: { tryAgain: { target: 'masking' } } },
  submitting: {
    entry: 'submit',
    on: {
      ...whileSubmitting,
      linkDown: { guard: 'isLinkToServer', target: 'interrupted', actions: 'noteLostUpdate' },
      sendRefused: { guard: 'isLinkToServer', target: 'interrupted', actions: 'noteLostUpdate' },
    },
    after: { tryAgain: submittingAgain },
  },
  /** The link broke while the update was in flight, or there is no link. */
  interrupted: { on: whileSubmitting, after: { tryAgain: submittingAgain } },
  left: { type: 'final' },
} as const;

const vaultAnswers = [
  { guard: 'isOfSum', actions: 'answerSum' },
  { guard: 'isRevocation', actions: 'answerRevocation' },
  { guard: 'isCounting', actions: 'takeSpending' },
] as const;

function workerChart() {
  return workerSetup().createMachine({
    id: 'worker',
    type: 'parallel',
    context: ({ input }) => firstContext(input),
    on: {
      ...errandTransitions,
      deviceRead: { actions: 'takeReading' },
      ReachProbed: { actions: 'confirmReach' },
      SumAsked: { actions: 'askVaultForAnswer' },
      operation: { actions: 'revoke' },
      vaultDone: vaultAnswers,
      vaultRefused: vaultAnswers,
    },
    states: {
      presence: presenceRegion<WorkerContext, WorkerEvent>(),
      heart: {
        initial: 'silent',
        on: { Leaving: { target: '.still' } },
        states: {
          silent: { on: { ShardHeld: { target: 'beating' } } },
          beating: {
            on: { PeersFound: { guard: 'isWondering', actions: 'askAnother' } },
            after: {
              heartbeatEvery: [
                { guard: 'isUnheard', target: 'beating', reenter: true, actions: ['beat', 'askWhoServes'] },
                { target: 'beating', reenter: true, actions: 'beat' },
              ],
            },
          },
          still: { type: 'final' },
        },
      },
      work: {
        initial: 'restoring',
        on: { computed: endingTrial, computeFailed: endingTrial },
        states: { ...joining, ...working },
      },
    },
  });
}

export const worker = defineRole({
  name: 'worker',
  about: 'Trains on its share of the data and submits what it learned.',
  machine: workerChart(),
  protocols: [membershipProtocol, trainingProtocol, privateTrainingProtocol],
  knows: ['bootstrap'],
  recovery: workerRecovery,
  describeWait: (context) => describeWait(context as WorkerContext),
  ticks: true,
  tasks: workerTasks,
  makeFileAdversary: attackWorkerByFile,
  acts: [...workerActs, countSpending, revokeSubject],
  operations: revocationOperations,
  hasOwnToken: true,
  needsVault: (config) => isPrivate(config) || isAtSites((config['training'] ?? {}) as ValueMap),
  whyUnwilling: whySiteDeclines,
  notesIfUnwilling: notesOnDeclining,
  sensesDevice: (config) => trainingOptionsOf(config).selection?.devices !== undefined,
  section: workerSection,
  buggifyPoints: {
    'share dropped': 'a restarted worker ignores the shard on its disk',
    'heartbeat late': 'the next heartbeat comes after twice the time',
    'asked again early': 'a request is repeated after an eighth of the time',
    ...presencePoints,
  },
});
