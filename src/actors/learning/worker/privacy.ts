/**
 * A worker in a private training: it keeps its rows sealed, asks its vault before each training, masks its update, and
 * answers the leader's requests for the secure sum. The vault decides all that concerns secrets
 * (protocols/learning/private-training/worker-acts).
 */
import {
  act,
  compute,
  observe,
  record,
  reject,
  save,
  stampOf,
  vault,
  type Effects,
} from '../../../authoring/actors/define.ts';
import type { Spending } from '../../../authoring/protocols/results/artifacts.ts';
import { present } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { VaultCall, VaultEvent } from '../../../kernel/vault.ts';
import { parameterCount } from '../../../ml/models/models.ts';
import { unreleasedRangesOf } from '../../../ml/models/tensor-kinds.ts';
import { describePublicly } from '../../../ml/training/public-failures.ts';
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
import { spendingOf } from '../../../protocols/learning/private-training/spending.ts';
import type { OwnSpending } from '../../../protocols/learning/private-training/step-count.ts';
import { zeroUpdateTask } from '../../../protocols/learning/private-training/tasks.ts';
import { checkSum, maskUpdate, describeActRefusal } from '../../../protocols/learning/private-training/worker-acts.ts';
import { answerRequest, type ClientAnswer } from '../../../protocols/learning/secure-sum/client.ts';
import type { Place } from '../../../protocols/learning/secure-sum/messages.ts';
import { maskedLengthOf } from '../../../protocols/learning/training/blob-sizes.ts';
import { followsNoPolicy, policyOf, siteDataOf, unitField } from '../../../protocols/learning/training/site-options.ts';
import { vectorsOfUpdate } from '../../../protocols/learning/training/strategy.ts';
import { personalRowsKey } from '../../../protocols/personal-data/store.ts';
import {
  basisOf,
  shardKey,
  siteOf,
  type StoredShard,
  type WorkerArguments,
  type WorkerContext,
  type WorkerEvent,
} from './context.ts';
import { sendOut } from './site-gate.ts';
import { trainingInput, trainTask } from './training.ts';

type Asked = Place & { readonly from: NodeId };

const isOfVault = (event: WorkerEvent): event is Extract<WorkerEvent, VaultEvent> =>
  event.type === 'vaultDone' || event.type === 'vaultRefused';
const ticketOf = (event: WorkerEvent): Value | undefined => (isOfVault(event) ? event.ticket : undefined);
const hasTicket =
  (...tickets: readonly string[]) =>
  ({ event }: WorkerArguments): boolean =>
    tickets.includes(ticketOf(event) as string);
const resultOf = <Result>(event: WorkerEvent): Result =>
  (event.type === 'vaultDone' ? event.results.at(-1) : null) as Result;

export const isSealing = hasTicket('seal');
export const isWithdrawal = hasTicket('withdraw');
export const isOpening = hasTicket('withdraw', 'open');
export const isCounting = hasTicket(countingTicket);
export const isMasking = hasTicket('mask');
export const isOfSum = ({ event }: WorkerArguments): boolean => typeof ticketOf(event) === 'object';
export const sumsSecurely = ({ context }: WorkerArguments): boolean => context.options.secureAggregation !== undefined;

export const isRevocation = ({ event }: WorkerArguments): boolean => isOfVault(event) && endsRevocation(event);

/** A refusal that the disk caused may not recur. */
export const diskRefused = (given: WorkerArguments): boolean =>
  given.event.type === 'vaultRefused' &&
  given.event.call < 0 &&
  ![isOfSum, isRevocation, isCounting].some((is) => is(given));

// Keeping rows.

/** Restores the enrolled rows, and asks the vault what has been spent. */
export const restoreEnrolled = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const enrolled = event.type === 'restored' ? (event.records[personalRowsKey] as BlobRef | undefined) : undefined;
  return { ...(enrolled && { context: { enrolled } }), commands: requestSpending(siteOf(context), false) };
});

/**
 * No plaintext reaches the disk. Rows that are sealed stay, so that another share cannot bring other persons or fresh
 * budgets.
 */
export function storePrivately(context: WorkerContext, event: WorkerEvent): Effects<WorkerContext> {
  const held = present(context.held, 'the shard to be saved');
  if (context.options.consent?.rows === 'dealt' && held.sealed === undefined) {
    return { commands: [vault('seal', sealingCall(siteOf(context), stampOf(event).at, held.shard))] };
  }
  return saving({ ...held, shard: null });
}

const saving = (held: StoredShard): Effects<WorkerContext> => ({ context: { held }, commands: [save(shardKey, held)] });

export const saveSealed = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const held = present(context.held, 'the shard that was sealed');
  return saving({
    ...held,
    shard: null,
    sealed: { rows: resultOf<BlobRef | null>(event), of: held.shard?.blob ?? null },
  });
});

// A revocation while the worker runs.

export const revoke = act<WorkerContext, WorkerEvent>(({ context: { enrolled, held }, event }) => {
  if (event.type !== 'operation') return {};
  return { commands: [beginRevocation(enrolled ?? held?.sealed?.rows ?? null, event, event.at)] };
});

/** Also drops the round's plaintext, so that a second attempt opens the rows again. */
export const answerRevocation = act<WorkerContext, WorkerEvent>(({ context: { round, opened }, event }) => {
  const commands = isOfVault(event) ? finishRevocation(round, event) : [];
  if (!opened?.rows || !('persons' in opened.rows)) return { commands };
  const { persons } = opened.rows;
  return { context: { opened: { ...opened, rows: null, paid: { persons } } }, commands };
});

// Spending.

const paidOf = ({ opened, round }: WorkerContext): Access['paid'] =>
  opened?.round === round ? opened.paid : undefined;

function countingCalls(context: WorkerContext): VaultCall[] {
  const { options, round } = context;
  // Only sites are told of a training's end.
  const isFinished = options.sites === undefined && round > 1 && round === options.rounds;
  return paidOf(context)
    ? []
    : spendingCalls(siteOf(context), { steps: options.privacy?.steps ?? 0, round, isFinished });
}

const countIn = (event: WorkerEvent): Pick<WorkerContext, 'spending'> =>
  event.type === 'vaultDone' ? { spending: event.results[0] as OwnSpending } : {};

/** Takes the vault's answer to `requestSpending`. */
export const takeSpending = act<WorkerContext, WorkerEvent>(({ event }) => ({ context: countIn(event) }));

/** The spending that goes with an update. Earlier releases reject it, so it is left out if the round implies it. */
export function statedSpending({ spending, round, options }: WorkerContext): Spending {
  if (spending === undefined || spending.stepsCharged === 0) return {};
  const hasRepeated = spending.stepsCharged > round * options.privacy!.steps;
  return hasRepeated || spending.spansReset || spending.isByPerson ? spendingOf(spending) : {};
}

// Training.

const accessOf = (context: WorkerContext, event: WorkerEvent): Access => ({
  site: siteOf(context),
  round: context.round,
  key: `round-${context.round}`,
  input: trainingInput(context),
  clock: stampOf(event),
  callsWithCharge: [
    ...countingCalls(context),
    ...(context.options.secureAggregation ? [checkSum.call(basisOf(context))] : []),
  ],
  paid: paidOf(context),
  ticketOf: (stage) => (stage === 'withdrawals' ? 'withdraw' : 'open'),
});

/** Hands the round to the learner. */
export const trainPrivately = (context: WorkerContext, event: WorkerEvent): Effects<WorkerContext> => ({
  commands: [beginAccess(accessOf(context, event), context.opened)],
});

/** Hands the vault's answer to the learner. */
export const continueTraining = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const stage = isWithdrawal({ context, event }) ? 'withdrawals' : 'opening';
  const { commands, opened } = continueAccess(accessOf(context, event), stage, resultOf(event));
  if (opened === undefined) return { commands };
  return { commands, context: { opened, ...(countingCalls(context).length > 0 && countIn(event)) } };
});

export const noteRefusal = act<WorkerContext, WorkerEvent>(({ context: { round }, event }) =>
  event.type === 'vaultRefused'
    ? { commands: [observe('release-refused', { round, reason: describeActRefusal(event.reason) })] }
    : {},
);

/**
 * Why there is no update, as the aggregators are told it. The reason of a task may quote the data, so it stays in the
 * worker's log. `trainer` is the name of the round's trainer, should the model have one.
 */
export function failureWords(
  event: Extract<WorkerEvent, { type: 'computeFailed' | 'vaultRefused' }>,
  trainer?: string,
): string {
  return event.type === 'vaultRefused' ? describeActRefusal(event.reason) : describePublicly(event.reason, trainer);
}

/**
 * A crafted model or rate can make one row fail a training, and neither the noise of DP-FedAvg nor the masks that an
 * owner requires would cover the refusal. Masks hide a zero update only if it weighs as much as a real one.
 */
export function hidesFailures({ options, requiresMasks }: WorkerContext): boolean {
  if (options.sites === undefined || followsNoPolicy(options)) return false;
  return options.privacy?.mechanism === 'dp-fedavg' || (requiresMasks === true && siteDataOf(options).samples > 0);
}

/** Whether the training of the round has failed at such a site. */
export function mustHideFailure({ context, event }: WorkerArguments): boolean {
  const hasFailed =
    event.type === 'computeFailed' && event.task === trainTask && event.key === `round-${context.round}`;
  return hasFailed && hidesFailures(context);
}

export const takeZeroUpdate = act<WorkerContext, WorkerEvent>(({ context: { options, round, presence } }) => {
  const warning = `a training of ${presence.self} has failed, and counts as an update of zero, which the others cannot tell`;
  const input = {
    length: parameterCount(options.model) * vectorsOfUpdate(options),
    samples: Math.max(siteDataOf(options).samples, policyOf(options).personsMin),
  };
  return {
    commands: [record('failure-hidden', { round, warning }), compute(zeroUpdateTask.name, `round-${round}`, input)],
  };
});

// Masking.

export const mask = act<WorkerContext, WorkerEvent>(({ context }) => {
  const { update, samples, basis = basisOf(context) } = present(context.trained, 'the result of a training');
  const { model, privacy = null } = context.options;
  const unreleased = privacy?.mechanism === 'dp-fedavg' ? unreleasedRangesOf(model) : [];
  const masking = { ...basis, update, samples, privacy, ...(unreleased.length > 0 && { unreleased }) };
  const alone = typeof context.epsilonMax === 'number' && { addsWholeNoise: true };
  return { commands: [vault('mask', maskUpdate.call({ ...masking, ...alone, ...unitField(context.options) }))] };
});

/** The worker sends these same bytes to every aggregator that asks in this round. */
export const takeMasked = act<WorkerContext, WorkerEvent>(({ context: { trained, round }, event }) => ({
  context: { trained: { ...present(trained, 'the result of a training'), update: resultOf<BlobRef>(event) } },
  commands: [observe('update-masked', { round })],
}));

// The secure sum.

/** A worker that could not release an update says so at the first step, so that no other worker masks with it. */
export const askVaultForAnswer = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'SumAsked') return {};
  const { from, message: request } = event;
  const { secureAggregation } = context.options;
  if (secureAggregation === undefined || parseNodeId(from)?.role !== 'aggregator') {
    return { commands: [reject('foreignSum', { from })] };
  }
  const { round, attempt, step } = request;
  const training = context.trainingNumber !== undefined && { training: context.trainingNumber };
  const client = { options: secureAggregation, self: context.presence.self, length: maskedLengthOf(context.options) };
  const checks = step === 'keys' ? checkingCalls(siteOf(context), event) : [];
  const answering = answerRequest.call({ ...client, request, ...training });
  return { commands: [vault({ from, round, attempt, step }, ...checks, answering)] };
});

export const answerSum = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const { from, ...place } = ticketOf(event) as Asked;
  if (event.type === 'vaultRefused') {
    if (event.reason === 'staleSum') return { commands: [reject(event.reason, { from })] };
    const declined = { ...place, reason: describeActRefusal(event.reason) };
    return {
      commands: [observe('sum-declined', declined), ...sendOut(context, from, { kind: 'SumDeclined', ...declined })],
    };
  }
  const { body, revealed } = resultOf<ClientAnswer>(event);
  const reply = sendOut(context, from, { kind: 'SumAnswered', ...place, body });
  return {
    commands:
      revealed === undefined ? reply : [observe('shares-revealed', { round: place.round, ...revealed }), ...reply],
  };
});
