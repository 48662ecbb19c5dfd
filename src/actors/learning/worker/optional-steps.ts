/**
 * Extends the plain round (plain-round.ts) with what only some scenarios need:
 *
 * - Before the training, the vault charges the privacy budget and decrypts the rows (privacy.ts).
 * - After the training, the worker postprocesses the result. It evaluates its own model (training.ts), compresses the
 *   update (compressing.ts), saves its state (training.ts), and masks the update for a secure sum (privacy.ts).
 *
 * The first transition whose guard holds is taken, so the added transitions stand before those of the plain round.
 */
import { nameTrainer } from '../../../ml/training/public-failures.ts';
import { isAtSites } from '../../../protocols/learning/private-training/options.ts';
import { failedTrialReason } from '../../../protocols/learning/private-training/trial.ts';
import { protectsUpdate } from './context.ts';
import { reportFailure } from './joining.ts';
import {
  abandonRound,
  onRoundOpened,
  plainRound,
  raiseLeaving,
  submitUpdate,
  train,
  whileComputing,
} from './plain-round.ts';
import { beginPrivateTraining, publicFailureReason, spendingFields } from './privacy.ts';
import type { EventOf, WorkerStep } from './step.ts';
import { personalScoreField, selectionMetrics } from './training.ts';

/** A site leaves the training if its data or its number of samples do not fit the scenario. */
export const leaveAsRefused = { target: 'refused', actions: ['recordSiteRefusal', raiseLeaving] } as const;
const abandonAsRefused = { target: 'resting', actions: ['recordVaultRefusal', 'abandonRound'] } as const;

// A round may open during the trial. `train` then does nothing, so it runs again when the trial ends.
const trainAfterTrial = { guard: 'isTrialTask', actions: ['endTrial', 'train'] } as const;

const [retryTraining, abandonTraining] = plainRound.training.on.computeFailed;

const training = {
  entry: ['beginComputing', plainRound.training.entry],
  exit: 'endComputing',
  always: { guard: 'hasFailedTrial', target: 'resting', actions: 'reportFailedTrial' },
  on: {
    ...plainRound.training.on,
    computed: [
      trainAfterTrial,
      { guard: 'hasInvalidSampleCount', ...leaveAsRefused },
      { guard: 'needsPostprocessing', target: 'trained', actions: 'recordTrainingResult' },
      plainRound.training.on.computed,
    ],
    computeFailed: [
      trainAfterTrial,
      retryTraining,
      // A visible failure could reveal the row that caused it, so such a site submits an update of zeros instead.
      { guard: 'mustHideFailure', actions: ['recordFailure', 'computeZeroUpdate'] },
      abandonTraining,
    ],
    vaultDone: [
      // Before a private training, the vault applies withdrawn consents, then charges the budget and opens the rows.
      { guard: 'isWithdrawalAnswer', actions: 'openRows' },
      { guard: 'isRowAccessAnswer', actions: 'trainOnOpenedRows' },
    ],
    vaultRefused: [
      { guard: 'vaultFailedToSave', target: 'recovering' },
      { guard: 'isRowAccessAnswer', ...abandonAsRefused },
    ],
  },
} as const;

/** The states between `training` and `submitting`. */
const postprocessing = {
  /** Chooses the next optional step, in this order. Evaluating and compressing come back here. */
  trained: {
    always: [
      { guard: 'hasModelToEvaluate', target: 'evaluating' },
      { guard: 'hasUpdateToCompress', target: 'compressing' },
      { guard: 'hasStateToSave', target: 'saving' },
      { guard: 'hasSecureAggregation', target: 'masking' },
      { target: 'submitting', actions: 'releaseUpdate' },
    ],
  },
  evaluating: {
    entry: 'evaluateNextModel',
    on: {
      ...whileComputing,
      computed: { guard: 'isLocalEvaluationTask', target: 'trained', actions: 'recordLocalMetrics' },
      computeFailed: {
        guard: 'isLocalEvaluationTask',
        target: 'trained',
        actions: ['recordFailure', 'recordLocalMetrics'],
      },
    },
  },
  compressing: {
    entry: 'compress',
    on: {
      ...whileComputing,
      computed: { guard: 'isCompressionTask', target: 'trained', actions: 'useCompressedUpdate' },
      computeFailed: [
        { guard: 'mayRetryCompression', target: 'compressingDelayed', actions: 'recordFailure' },
        { guard: 'isCompressionTask', target: 'resting', actions: ['recordFailure', 'abandonRound'] },
      ],
    },
  },
  compressingDelayed: { on: whileComputing, after: { tryAgain: { target: 'compressing' } } },
  saving: {
    entry: 'saveTrainingResult',
    on: {
      ...whileComputing,
      saved: [
        { guard: 'isSaveOfSecureRound', target: 'masking' },
        { guard: 'isSaveOfRound', target: 'submitting', actions: 'releaseUpdate' },
      ],
      saveFailed: { guard: 'isSaveOfRound', target: 'savingDelayed' },
    },
  },
  savingDelayed: { on: whileComputing, after: { tryAgain: { target: 'saving' } } },
  /** The vault answers before any other event arrives, so this state need not handle messages. */
  masking: {
    entry: 'askVaultToMask',
    on: {
      vaultDone: { guard: 'isMaskingAnswer', target: 'submitting', actions: ['useMaskedUpdate', 'releaseUpdate'] },
      vaultRefused: [
        { guard: 'vaultFailedToSave', target: 'maskingDelayed', actions: 'recordVaultRefusal' },
        { guard: 'isMaskingAnswer', ...abandonAsRefused },
      ],
    },
  },
  /** The vault could not save, and has released nothing. The disk may have room again before the round times out. */
  maskingDelayed: { on: whileComputing, after: { tryAgain: { target: 'masking' } } },
} as const;

/** All states of a round. */
export const roundStates = {
  resting: {
    on: {
      ...plainRound.resting.on,
      RoundOpened: [
        // A restarted worker is asked for the round whose update it has on disk, so it does not train again.
        { guard: 'reopensSavedSecureRound', target: 'masking', actions: 'beginRound' },
        { guard: 'reopensSavedRound', target: 'submitting', actions: ['beginRound', 'releaseUpdate'] },
        ...onRoundOpened,
      ],
    },
  },
  training,
  recovering: plainRound.recovering,
  ...postprocessing,
  submitting: plainRound.submitting,
  interrupted: plainRound.interrupted,
  left: plainRound.left,
} as const;

/**
 * Starts a private or a plain training. A site that tests its trainer (trial.ts) trains only once the test has passed.
 */
function trainIfAllowed(step: WorkerStep): void {
  const { trial, options } = step.state;
  if (trial === 'running' || trial === 'failed') return;
  if (protectsUpdate(step.state) || isAtSites(options)) beginPrivateTraining(step);
  else train(step);
}

/**
 * Abandons the round. A worker with private rows also drops their plaintext, and gives a reason that quotes no data.
 */
function abandonRoundPrivately(step: WorkerStep, event: EventOf<'computeFailed' | 'vaultRefused'>): void {
  const { options, presence, round } = step.state;
  if (!protectsUpdate(step.state) && options.sites === undefined) return abandonRound(step, event);
  step.set({ opened: null });
  abandonRound(step, { reason: publicFailureReason(event, nameTrainer(presence.self, round)) });
}

/** Submits the update with the loss that client selection needs, the personal score, and the privacy budget that was spent. */
function submitUpdateWithMetadata(step: WorkerStep): void {
  submitUpdate(step, {
    ...selectionMetrics(step.state),
    ...personalScoreField(step.state),
    ...spendingFields(step.state),
  });
}

/** Abandons the round before any privacy budget is charged, because the trainer has failed its trial. */
function reportFailedTrial(step: WorkerStep): void {
  step.set({ failure: failedTrialReason });
  reportFailure(step);
}

/** The actions of this file, under their names in the chart. */
export const optionalStepActions = {
  train: trainIfAllowed,
  abandonRound: abandonRoundPrivately,
  submitUpdate: submitUpdateWithMetadata,
  reportFailedTrial,
};
