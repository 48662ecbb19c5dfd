/**
 * The worker: it holds a shard of the data, trains the shared model on it, and submits the change (its update).
 *
 * A worker first joins: it finds an aggregator, is given a shard, and saves it. A worker at a site, such as a hospital,
 * brings its own rows instead. Then each round takes it through three states:
 *
 * 1. `resting`, until an aggregator sends the model in `RoundOpened`. That aggregator serves the worker from then on.
 * 2. `training`, while a task computes the update. Depending on the scenario, the worker then evaluates its own model,
 *    compresses the update, saves its state, or masks the update for a secure sum.
 * 3. `submitting`, where it sends `UpdateSubmitted` until `UpdateReceived` comes. A newer round ends the attempt.
 *
 * This file has the chart. Its region `work` does the above, `heart` sends heartbeats, and `presence` (presence.ts)
 * announces the node to the bootstraps. The guards and actions that the chart names are in worker/:
 *
 * - context.ts: what the worker remembers and saves.
 * - step.ts: the step that actions take, and how to add a message. setup.ts: guards, delays, all actions.
 * - joining.ts: joining and heartbeats. rounds.ts: the plain round.
 * - training.ts, compressing.ts, privacy.ts: the optional steps of a round.
 * - site-gate.ts: what a site may send. site-requests.ts: its evaluations and final model.
 * - comparing.ts: a site's comparison of that model with one of its own rows alone.
 * - trial.ts: a test of a site's training program on made-up rows, at each start.
 *
 * Traces contain the names of guards and actions, so these cannot change. In them, `Share` means the shard, `Server` the
 * aggregator that serves this worker, and `Sum` a secure sum. `turnTo` follows a redirect, and `tryAnew` resets the
 * count of redirects. `Residual` is what compression has left out of earlier updates, and adds to the next one.
 */
import { defineRole, raise } from '../../authoring/actors/define.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { notesOnDeclining, whySiteDeclines } from '../../protocols/learning/learner/site-limit.ts';
import { membershipProtocol } from '../../protocols/learning/membership/protocol.ts';
import { isAtSites, isPrivate } from '../../protocols/learning/private-training/options.ts';
import { privateTrainingProtocol } from '../../protocols/learning/private-training/protocol.ts';
import { workerRecovery } from '../../protocols/learning/private-training/recovery.ts';
import { grantScore } from '../../protocols/learning/private-training/site-score.ts';
import { countSpending } from '../../protocols/learning/private-training/step-count.ts';
import { workerActs } from '../../protocols/learning/private-training/worker-acts.ts';
import { trainingOptionsOf } from '../../protocols/learning/training/options.ts';
import { trainingProtocol } from '../../protocols/learning/training/protocol.ts';
import { revocationOperations, revokeSubject } from '../../protocols/personal-data/revocation.ts';
import { attackWorkerByFile } from './adversaries/attack-file.ts';
import { presencePoints, presenceRegion } from './presence.ts';
import { workerTasks } from './tasks.ts';
import { firstWorkerContext, workerSection, type WorkerContext, type WorkerEvent } from './worker/context.ts';
import { describeWait } from './worker/rounds.ts';
import { workerSetup } from './worker/setup.ts';

// These events tell the other regions of the chart to start their heartbeats, or to end.
const raiseShardHeld = raise<WorkerContext, WorkerEvent>(() => ({ type: 'ShardHeld' }));
const raiseLeaving = raise<WorkerContext, WorkerEvent>(() => ({ type: 'Leaving' }));

/** How a worker that is not computing takes `RoundOpened`. It rejects a round that is older than the last one. */
const onRoundOpened = [
  { guard: 'opensNewRound', target: 'training', actions: ['restoreResidual', 'takeRound'] },
  // The same round is opened again, and its update is ready but not in flight to the sender, so the worker resends it.
  { guard: 'repeatsAnswered', target: 'submitting', reenter: true, actions: 'takeServer' },
  // The update is in flight, or the worker has given up the round. Another aggregator may serve the worker by now.
  { guard: 'repeatsRound', actions: 'takeServer' },
  { actions: 'refuseStale' },
] as const;
/** An aggregator accepts the worker a second time if it does not know that the worker holds its shard. */
const acceptedAgain = { guard: 'isFromCommittee', actions: 'confirmAgain' } as const;
const redirected = { guard: 'isFromCommittee', actions: 'turnTo' } as const;
/** Follows a redirect immediately, unless this attempt has reached the redirect limit. */
const redirectedWhile = <Here extends 'joining' | 'submitting'>(target: Here) =>
  [{ guard: 'leadsOn', target, reenter: true, actions: 'turnTo' }, redirected] as const;
/** An aggregator invites a worker to join again if the committee does not count it as admitted. */
const invitedAgain = { guard: 'isFromCommittee', target: 'joining', actions: 'tryAnew' } as const;

const onJoinAccepted = [
  { guard: 'isEmptyShare', target: 'idle' },
  { guard: 'bringsShare', target: 'storing', actions: 'takeShare' },
] as const;

const leaveAsRefused = { target: 'refused', actions: ['noteSiteRefusal', raiseLeaving] } as const;
const refusedAgain = { guard: 'isFromCommittee', actions: 'tellSiteRefusal' } as const;

/** The states from the start until the shard is on disk. */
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
      JoinAccepted: onJoinAccepted,
    },
    after: { tryAgain: { target: 'seeking', reenter: true } },
  },
  joining: {
    entry: 'askToJoin',
    on: {
      JoinAccepted: onJoinAccepted,
      Redirected: redirectedWhile('joining'),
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
        { guard: 'isSiteRefused', ...leaveAsRefused },
        // The worker's heartbeats say that it knows the round, so no aggregator would ask for this update again.
        { guard: 'rejoinsWithUpdate', target: 'submitting', actions: 'confirm' },
        { guard: 'isShard', target: 'resting', actions: ['confirm', raiseShardHeld] },
      ],
      saveFailed: { guard: 'isShard', target: 'storingDelayed' },
      // Under `consent`, no plaintext may reach the disk, so the vault encrypts (seals) the rows before they are saved.
      vaultDone: { guard: 'isSealing', actions: 'saveSealed' },
      vaultRefused: [
        { guard: 'diskRefused', target: 'storingDelayed' },
        // The vault has refused to seal the rows, so the worker saves the record of its shard without any rows.
        { guard: 'isSealing', actions: ['noteRefusal', 'saveSealed'] },
      ],
    },
  },
  /** The disk has refused the shard, and may have room later. */
  storingDelayed: { after: { tryAgain: { target: 'storing' } } },
  /** There are more workers than parts of the data: nothing is left for this one. */
  idle: {},
  /** The site's data or its count of samples do not fit the scenario. The worker only repeats that it has left. */
  refused: {
    entry: 'tellSiteRefusal',
    on: {
      RoundOpened: refusedAgain,
      JoinAccepted: refusedAgain,
      Redirected: redirected,
      // An empty transition keeps the root of the chart from handling the message.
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
  RoundOpened: onRoundOpened,
  UpdateReceived: [
    { guard: 'mayLeave', target: 'left', actions: ['sayGoodbye', raiseLeaving] },
    { guard: 'isReceiptOfRound', target: 'resting', actions: ['restoreResidual', 'noteReceipt'] },
  ],
  JoinAccepted: acceptedAgain,
  // A redirect to its current aggregator only confirms it, so the update is not resent.
  Redirected: [{ guard: 'isToItsServer', actions: 'turnTo' }, ...redirectedWhile('submitting')],
  JoinInvited: invitedAgain,
} as const;

const submittingAgain = [
  { guard: 'shouldLookElsewhere', target: 'submitting', reenter: true, actions: ['tryAnew', 'askWhoServes'] },
  { target: 'submitting', reenter: true, actions: 'tryAnew' },
] as const;

const refusedByVault = { target: 'resting', actions: ['noteRefusal', 'giveUpRound'] } as const;

// A round may open during the trial. `train` then does nothing, so `training` runs it again when the trial ends.
const endingTrial = { guard: 'isTrial', actions: 'endTrial' } as const;
const trainingAfterTrial = { guard: 'isTrial', actions: ['endTrial', 'train'] } as const;

/** The states of the training loop. */
const working = {
  resting: {
    on: {
      RoundOpened: [
        // A restarted worker is asked for the round whose update it has on disk, so it does not train again.
        { guard: 'reopensSavedSum', target: 'masking', actions: 'takeRound' },
        { guard: 'reopensSavedRound', target: 'submitting', actions: ['takeRound', 'releaseUpdate'] },
        ...onRoundOpened,
      ],
      JoinAccepted: acceptedAgain,
      Redirected: redirected,
      JoinInvited: invitedAgain,
      RestGranted: { guard: 'mayRest', actions: 'forgetRound' },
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
        { guard: 'gaveUnfitCount', ...leaveAsRefused },
        // The result needs an optional step, such as compression, before the update is submitted.
        { guard: 'gaveMoreThanUpdate', target: 'trained', actions: 'takeTrained' },
        { guard: 'isTrainingOfRound', target: 'submitting', actions: 'takeUpdate' },
      ],
      computeFailed: [
        trainingAfterTrial,
        { guard: 'mayTrainAgain', target: 'recovering', actions: 'recordFailure' },
        // A visible failure could reveal the row that caused it, so such a site submits an update of zeros instead.
        { guard: 'mustHideFailure', actions: ['recordFailure', 'takeZeroUpdate'] },
        { guard: 'isTrainingOfRound', target: 'resting', actions: ['recordFailure', 'giveUpRound'] },
      ],
      vaultDone: [
        // Before a private training, the vault applies withdrawn consents, then charges the budget and opens the rows.
        { guard: 'isWithdrawal', actions: 'openRows' },
        { guard: 'isOpening', actions: 'trainOnOpened' },
      ],
      vaultRefused: [
        { guard: 'diskRefused', target: 'recovering' },
        { guard: 'isOpening', ...refusedByVault },
      ],
    },
  },
  /** The device or the disk has failed, and not the training itself, so the worker trains again after a while. */
  recovering: { on: whileInRound, after: { tryAgain: { target: 'training' } } },
  /** Chooses the next optional step, in this order. Evaluating and compressing come back here. */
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
  /** The vault's answer is always the next input, so no message can come in this state. */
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

/**
 * Answers of the vault that may come in any state: about a secure sum, a revoked consent, the spent budget, or a score.
 */
const vaultAnswers = [
  { guard: 'isOfSum', actions: 'answerSum' },
  { guard: 'isRevocation', actions: 'answerRevocation' },
  { guard: 'isCounting', actions: 'takeSpending' },
  { guard: 'isOfScore', actions: 'computeScore' },
] as const;

const endingComparison = { guard: 'isComparison', actions: 'endComparison' } as const;

const askingAnother = { guard: 'isWondering', actions: 'askAnother' } as const;
const resumingHeartbeats = { guard: 'isFromCommittee', target: 'beating' } as const;

/** The region that sends heartbeats, from the moment that the shard is on disk until the worker leaves. */
const heartRegion = {
  initial: 'silent',
  on: { Leaving: { target: '.still' } },
  states: {
    silent: { on: { ShardHeld: { target: 'beating' } } },
    beating: {
      on: {
        PeersFound: askingAnother,
        HeartbeatRequested: { guard: 'isFromCommittee', actions: 'answerCall' },
        RestGranted: { guard: 'mayRest', target: 'excused', actions: 'beginSilence' },
      },
      after: {
        heartbeatEvery: [
          { guard: 'isUnheard', target: 'beating', reenter: true, actions: ['beat', 'askWhoServes'] },
          { target: 'beating', reenter: true, actions: 'beat' },
        ],
      },
    },
    /**
     * Only with `resting: silent`. The aggregator expects no heartbeats until it calls, or until the link to it breaks.
     */
    excused: {
      on: {
        PeersFound: askingAnother,
        HeartbeatRequested: { ...resumingHeartbeats, actions: 'answerCall' },
        RoundOpened: resumingHeartbeats,
        JoinAccepted: resumingHeartbeats,
        Redirected: resumingHeartbeats,
        linkDown: { guard: 'isLinkToServer', target: 'beating' },
      },
    },
    still: { type: 'final' },
  },
} as const;

function workerChart() {
  return workerSetup().createMachine({
    id: 'worker',
    type: 'parallel',
    context: ({ input }) => firstWorkerContext(input),
    // The worker handles these events in every state, unless a state has a transition of its own for them.
    on: {
      ModelAnnounced: { guard: 'isFromCommittee', actions: 'hearAnnouncement' },
      EvaluationRequested: { guard: 'isFromCommittee', actions: 'evaluateSent' },
      ModelDelivered: { guard: 'isFromCommittee', actions: 'keepModel' },
      computed: [{ guard: 'isSiteEvaluation', actions: 'takeFigures' }, endingComparison],
      computeFailed: [{ guard: 'isSiteEvaluation', actions: 'noteFailedEvaluation' }, endingComparison],
      deviceRead: { actions: 'takeReading' },
      ReachProbed: { actions: 'confirmReach' },
      SumAsked: { actions: 'askVaultForAnswer' },
      operation: { actions: 'revoke' },
      vaultDone: vaultAnswers,
      vaultRefused: vaultAnswers,
    },
    states: {
      presence: presenceRegion<WorkerContext, WorkerEvent>(),
      heart: heartRegion,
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
  acts: [...workerActs, grantScore, countSpending, revokeSubject],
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
