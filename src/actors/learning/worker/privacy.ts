/**
 * A worker in a private training: it keeps its rows sealed, asks its vault before each training, masks its update, and
 * answers the leader's requests for the secure sum.
 *
 * The vault decides all that concerns secrets (protocols/learning/private-training/worker-acts.ts). An action here asks
 * it with `step.vault` and a ticket. The answer is the next event, and the chart's guards tell answers apart by the
 * ticket.
 */
import type { PrivacySpending } from '../../../authoring/protocols/results/artifacts.ts';
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import { hasFunction } from '../../../ml/strategies/algorithm.ts';
import { listUnreleased } from '../../../ml/tasks/task-blobs.ts';
import { describePublicly } from '../../../ml/training/public-failures.ts';
import { whyNoUpdate } from '../../../protocols/learning/learner/releases.ts';
import {
  beginAccess,
  beginRevocation,
  checkingCalls,
  continueAccess,
  endsRevocation,
  finishRevocation,
  sealingCall,
  type Access,
} from '../../../protocols/learning/learner/row-access.ts';
import { countingTicket, requestSpending, spendingCalls } from '../../../protocols/learning/learner/site-limit.ts';
import { hasRealPersons } from '../../../protocols/learning/private-training/options.ts';
import { answersScore } from '../../../protocols/learning/private-training/site-score.ts';
import { spendingOf } from '../../../protocols/learning/private-training/spending.ts';
import type { OwnSpending } from '../../../protocols/learning/private-training/step-count.ts';
import { zeroUpdateTask } from '../../../protocols/learning/private-training/tasks.ts';
import { checkSum, maskUpdate, describeActRefusal } from '../../../protocols/learning/private-training/worker-acts.ts';
import { answerSumRequest, type ClientAnswer } from '../../../protocols/learning/secure-sum/client.ts';
import type { SumPlace } from '../../../protocols/learning/secure-sum/messages.ts';
import { maskedLengthOf, sumLayoutOf } from '../../../protocols/learning/training/blob-sizes.ts';
import { policyOf, siteDataOf, unitField } from '../../../protocols/learning/training/site-options.ts';
import { personalRowsKey } from '../../../protocols/personal-data/store.ts';
import {
  basisOf,
  shardKey,
  learnerSiteOf,
  type StoredShard,
  type WorkerArguments,
  type WorkerContext,
  type WorkerEvent,
} from './context.ts';
import type { EventOf, WorkerStep } from './step.ts';
import { noteIfAhead, trainingInput, trainTaskName } from './training.ts';

type VaultAnswer = EventOf<'vaultDone' | 'vaultRefused'>;

/**
 * The ticket of a step of the secure sum: who has asked, and for which step. The ticket of a noised score is an object
 * too, and all other tickets are strings.
 */
type SumTicket = SumPlace & { readonly from: NodeId };

const isVaultAnswer = (event: WorkerEvent): event is VaultAnswer =>
  event.type === 'vaultDone' || event.type === 'vaultRefused';
const ticketOf = (event: WorkerEvent): Value | undefined => (isVaultAnswer(event) ? event.ticket : undefined);
const hasTicket =
  (...tickets: readonly string[]) =>
  ({ event }: WorkerArguments): boolean =>
    tickets.includes(ticketOf(event) as string);

export const isSealingAnswer = hasTicket('seal');
export const isWithdrawalAnswer = hasTicket('withdraw');
export const isRowAccessAnswer = hasTicket('withdraw', 'open');
export const isSpendingAnswer = hasTicket(countingTicket);
export const isMaskingAnswer = hasTicket('mask');
export const isScoreNoiseAnswer = ({ event }: WorkerArguments): boolean => isVaultAnswer(event) && answersScore(event);
export const isSecureSumAnswer = (guardArguments: WorkerArguments): boolean =>
  typeof ticketOf(guardArguments.event) === 'object' && !isScoreNoiseAnswer(guardArguments);
export const hasSecureAggregation = ({ context }: WorkerArguments): boolean =>
  context.options.secureAggregation !== undefined;

export const isRevocationAnswer = ({ event }: WorkerArguments): boolean =>
  isVaultAnswer(event) && endsRevocation(event);

/**
 * Whether the vault could not write to the disk while the worker joined or trained. A retry may succeed, unlike after
 * other refusals.
 */
export function vaultFailedToSave(guardArguments: WorkerArguments): boolean {
  // `call` is the index of the refused call, or -1 if the disk has failed.
  const hasDiskFailed = guardArguments.event.type === 'vaultRefused' && guardArguments.event.call < 0;
  return (
    hasDiskFailed &&
    !isSecureSumAnswer(guardArguments) &&
    !isRevocationAnswer(guardArguments) &&
    !isSpendingAnswer(guardArguments) &&
    !isScoreNoiseAnswer(guardArguments)
  );
}

// Keeping rows.

/** Restores the enrolled rows, and asks the vault how much of the privacy budget has been spent. */
function restoreEnrolledRows(step: WorkerStep, { records }: EventOf<'restored'>): void {
  const enrolled = records[personalRowsKey] as BlobRef | undefined;
  if (enrolled) step.set({ enrolled });
  const isFinished = false;
  step.issue(...requestSpending(learnerSiteOf(step.state), isFinished));
}

/**
 * Saves the shard under `consent`, where no plaintext may reach the disk, so the vault seals the rows first. Rows that
 * are sealed already stay, so that another shard cannot bring other persons or fresh budgets.
 */
export function storePrivately(step: WorkerStep): void {
  const storedShard = present(step.state.storedShard, 'the shard to be saved');
  const needsSealing = step.state.options.consent?.rows === 'dealt' && storedShard.sealed === undefined;
  if (needsSealing) step.vault('seal', sealingCall(learnerSiteOf(step.state), step.at, storedShard.shard));
  else saveWithoutPlaintext(step, storedShard);
}

function saveSealedRows(step: WorkerStep, event: VaultAnswer): void {
  const storedShard = present(step.state.storedShard, 'the shard that was sealed');
  const rows = event.type === 'vaultDone' ? (event.results.at(-1) as BlobRef | null) : null;
  saveWithoutPlaintext(step, { ...storedShard, sealed: { rows, of: storedShard.shard?.blob ?? null } });
}

function saveWithoutPlaintext(step: WorkerStep, stored: StoredShard): void {
  const storedShard = { ...stored, shard: null };
  step.set({ storedShard });
  step.save(shardKey, storedShard);
}

// A person revokes a consent while the worker runs, through the operation `privacy.revoke`.

function revokeConsent(step: WorkerStep, operation: EventOf<'operation'>): void {
  const { enrolled, storedShard } = step.state;
  step.issue(beginRevocation(enrolled ?? storedShard?.sealed?.rows ?? null, operation, step.at));
}

/**
 * Answers the operation, and drops the round's plaintext, so that a second attempt opens the rows without that person.
 */
function answerRevocation(step: WorkerStep, event: VaultAnswer): void {
  const { round, opened } = step.state;
  step.issue(...finishRevocation(round, event));
  if (!opened?.rows || !('persons' in opened.rows)) return;
  step.set({ opened: { ...opened, rows: null, paid: { persons: opened.rows.persons } } });
}

// Counting what the worker has spent of its privacy budget.

/** The persons whose budget an earlier attempt at this round has charged already. */
const chargedPersonsOf = ({ opened, round }: WorkerContext): Access['paid'] =>
  opened?.round === round ? opened.paid : undefined;

/**
 * The calls that add this round's steps to the vault's privacy accounting; empty if an earlier attempt has added them.
 */
function accountingCalls(context: WorkerContext): VaultCall[] {
  const { options, round } = context;
  // A site closes its accounting when it receives the finished model. Other workers are not sent that model, so they
  // close their accounting with the last round.
  const isFinished = options.sites === undefined && round > 1 && round === options.rounds;
  return chargedPersonsOf(context)
    ? []
    : spendingCalls(learnerSiteOf(context), { steps: options.privacy?.steps ?? 0, round, isFinished });
}

/** Records the spent privacy budget, which is the vault's first result whenever a request has asked for it. */
function recordPrivacySpending(step: WorkerStep, event: VaultAnswer): void {
  if (event.type === 'vaultDone') step.set({ spending: event.results[0] as OwnSpending });
}

/** The privacy spending that goes with an update. */
export function spendingFields({ spending }: WorkerContext): PrivacySpending {
  return spending === undefined || spending.stepsCharged === 0 ? {} : spendingOf(spending);
}

// Training.

/** Describes this round's training for protocols/learning/learner/row-access.ts. */
function accessOf(step: WorkerStep): Access {
  const { state } = step;
  const sumChecks = state.options.secureAggregation ? [checkSum.call(basisOf(state))] : [];
  return {
    site: learnerSiteOf(state),
    round: state.round,
    key: `round-${state.round}`,
    input: trainingInput(state),
    clock: step,
    callsWithCharge: [...accountingCalls(state), ...sumChecks],
    paid: chargedPersonsOf(state),
    ticketOf: (stage) => (stage === 'withdrawals' ? 'withdraw' : 'open'),
  };
}

/**
 * Begins a training in stages: the vault applies withdrawn consents, then charges and opens the rows, then a task runs.
 */
export function beginPrivateTraining(step: WorkerStep): void {
  step.issue(beginAccess(accessOf(step), step.state.opened));
}

/** Handles the vault's answer to one stage of `beginPrivateTraining`, and begins the next stage. */
function continueTraining(step: WorkerStep, event: EventOf<'vaultDone'>): void {
  const stage = event.ticket === 'withdraw' ? 'withdrawals' : 'opening';
  const { commands, opened } = continueAccess(accessOf(step), stage, event.results.at(-1) as Value);
  step.issue(...commands);
  if (opened === undefined) return;
  if (accountingCalls(step.state).length > 0) recordPrivacySpending(step, event);
  step.set({ opened });
}

function recordVaultRefusal(step: WorkerStep, { reason }: EventOf<'vaultRefused'>): void {
  step.observe('release-refused', { round: step.state.round, reason: describeActRefusal(reason) });
}

/**
 * Why there is no update, as the aggregators are told it. The reason of a task may quote the data, so it stays in the
 * worker's log. `trainer` is the name of the round's trainer, should the model have one.
 */
export function publicFailureReason(event: EventOf<'computeFailed' | 'vaultRefused'>, trainer?: string): string {
  return event.type === 'vaultRefused' ? describeActRefusal(event.reason) : describePublicly(event.reason, trainer);
}

/**
 * Whether the worker sends an update of zero when its training fails. A malicious aggregator can craft a model or a
 * learning rate with which one particular row makes the training fail. A visible failure would then reveal that row, in
 * spite of the noise of DP-FedAvg or the masks that the site's owner requires. Masks hide a zero update only if it
 * weighs as much as a real update, so the site must know its number of samples.
 *
 * Without noise, an own function `local` promises exact sums, which zeros would make wrong. So its failure shows.
 */
export function hidesFailures({ options, requiresMasks }: WorkerContext): boolean {
  const isNoised = options.privacy?.mechanism === 'dp-fedavg';
  // Dealt rows are no secret, and their user is better served by the reason of a failure.
  if (options.sites === undefined) return isNoised && hasRealPersons(options.consent);
  if (isNoised || hasFunction(options.strategy, 'local')) return isNoised;
  return requiresMasks === true && siteDataOf(options).samples > 0;
}

/** Whether the round's training has failed at a worker that hides its failures. */
export function mustHideFailure({ context, event }: WorkerArguments): boolean {
  const hasFailed =
    event.type === 'computeFailed' && event.task === trainTaskName && event.key === `round-${context.round}`;
  return hasFailed && hidesFailures(context);
}

/** Starts the task that makes the update of zeros, with the weight of a real update (see `hidesFailures`). */
function computeZeroUpdate(step: WorkerStep): void {
  const { options, round, presence } = step.state;
  const warning = `a training of ${presence.self} has failed, and counts as an update of zero, which the others cannot tell`;
  const input = {
    length: sumLayoutOf(options).length,
    samples: Math.max(siteDataOf(options).samples, policyOf(options).personsMin),
  };
  step.observe('failure-hidden', { round, warning });
  step.compute(zeroUpdateTask.name, `round-${round}`, input);
}

// Masking.

/** Asks the vault to mask the update for the secure sum, and under DP-FedAvg to add the worker's noise first. */
function askVaultToMask(step: WorkerStep): void {
  const { options, trained, epsilonMax } = step.state;
  const { update, samples, basis = basisOf(step.state) } = present(trained, 'the result of a training');
  const { privacy = null } = options;
  const unreleased = privacy?.mechanism === 'dp-fedavg' ? listUnreleased(options) : [];
  const { length, wide } = sumLayoutOf(options);
  const input = {
    ...basis,
    update,
    samples,
    layout: {
      length,
      wide: wide.map((range) => ({ offset: range.offset, length: range.length })),
      ...unitField(options),
    },
    privacy,
    ...(unreleased.length > 0 && { unreleased }),
    // A site with its own limit on ε adds all of the noise itself, and does not rely on other workers' noise.
    ...(typeof epsilonMax === 'number' && { addsWholeNoise: true }),
  };
  step.vault('mask', maskUpdate.call(input));
}

/**
 * Replaces the update by the masked update. The worker sends these same bytes to every aggregator that asks in this
 * round.
 */
function useMaskedUpdate(step: WorkerStep, { results }: EventOf<'vaultDone'>): void {
  const trained = present(step.state.trained, 'the result of a training');
  const update = results.at(-1) as BlobRef;
  step.set({ trained: { ...trained, update } });
  step.observe('update-masked', { round: step.state.round, update: update.blob });
}

// The secure sum.

/**
 * Asks the vault to answer one step of the secure sum. A worker that may not release an update declines the first step,
 * so that no other worker shares a mask with it.
 */
function askVaultForSumAnswer(step: WorkerStep, { from, message: request }: EventOf<'SumAsked'>): void {
  const { options, presence, trainingNumber } = step.state;
  if (options.secureAggregation === undefined || parseNodeId(from)?.role !== 'aggregator') {
    return step.reject('foreignSum', from);
  }
  // A site that is about to leave must not raise the threshold of the others.
  if (whyNoUpdate(options) !== undefined) return;
  noteIfAhead(step, request.round);
  const checks = request.step === 'keys' ? checkingCalls(learnerSiteOf(step.state), step) : [];
  const answerCall = answerSumRequest.call({
    options: options.secureAggregation,
    self: presence.self,
    length: maskedLengthOf(options),
    request,
    ...(trainingNumber !== undefined && { training: trainingNumber }),
  });
  const ticket: SumTicket = { from, round: request.round, attempt: request.attempt, step: request.step };
  step.vault(ticket, ...checks, answerCall);
}

/** Passes the vault's answer, or its refusal, on to the aggregator that has asked. */
function sendSumAnswer(step: WorkerStep, event: VaultAnswer): void {
  const { from, ...sumStep } = event.ticket as SumTicket;
  if (event.type === 'vaultRefused') {
    if (event.reason === 'staleSum') return step.reject(event.reason, from);
    // The disk has failed, and may work when the leader asks again.
    if (event.call < 0) return;
    const refusal = { ...sumStep, reason: describeActRefusal(event.reason) };
    step.observe('sum-declined', refusal);
    return step.send(from, { kind: 'SumDeclined', ...refusal });
  }
  const { body, revealed } = event.results.at(-1) as ClientAnswer;
  if (revealed !== undefined) step.observe('shares-revealed', { round: sumStep.round, ...revealed });
  step.send(from, { kind: 'SumAnswered', ...sumStep, body });
}

/** The actions of this file, under their names in the chart. */
export const privacyActions = {
  restoreEnrolledRows,
  saveSealedRows,
  revokeConsent,
  answerRevocation,
  recordPrivacySpending,
  openRows: continueTraining,
  trainOnOpenedRows: continueTraining,
  recordVaultRefusal,
  computeZeroUpdate,
  askVaultToMask,
  useMaskedUpdate,
  askVaultForSumAnswer,
  sendSumAnswer,
};
