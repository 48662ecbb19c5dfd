/**
 * A worker in a private training: it keeps its rows sealed, asks its vault before each training, masks its update, and
 * answers the leader's requests for the secure sum. The vault decides all that concerns secrets
 * (protocols/learning/private-training/worker-acts).
 */
import { present } from '../../../kernel/assert.ts';
import type { BlobRef } from '../../../kernel/blobs.ts';
import type { Value } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import { parameterCount } from '../../../ml/models/models.ts';
import { unreleasedRangesOf } from '../../../ml/models/tensor-kinds.ts';
import { isAtSites } from '../../../protocols/learning/private-training/options.ts';
import { trainPrivatelyTask, zeroUpdateTask } from '../../../protocols/learning/private-training/tasks.ts';
import {
  applyWithdrawals,
  chargeSite,
  checkRows,
  checkSite,
  checkSum,
  maskUpdate,
  openShard,
  refusalWords,
  sealShard,
  type ChargedSite,
  type Holding,
  type OpenedShard,
  type Terms,
  type Withdrawn,
} from '../../../protocols/learning/private-training/worker-acts.ts';
import { answerRequest, type ClientAnswer } from '../../../protocols/learning/secure-sum/client.ts';
import type { Place } from '../../../protocols/learning/secure-sum/messages.ts';
import { maskedLengthOf } from '../../../protocols/learning/training/blob-sizes.ts';
import { policyOf, siteDataOf, unitField } from '../../../protocols/learning/training/site-options.ts';
import { vectorsOfUpdate } from '../../../protocols/learning/training/strategy.ts';
import { revokeSubject, type Revoked } from '../../../protocols/personal-data/revocation.ts';
import { personalRowsKey } from '../../../protocols/personal-data/store.ts';
import {
  act,
  answer,
  compute,
  decline,
  observe,
  record,
  reject,
  save,
  stampOf,
  vault,
  type Effects,
  type IssuedCommand,
} from '../../define.ts';
import {
  basisOf,
  shardKey,
  type StoredShard,
  type WorkerArguments,
  type WorkerContext,
  type WorkerEvent,
} from './context.ts';
import { sendOut } from './site-gate.ts';
import { siteUseOf } from './site-limit.ts';
import { trainingInput, trainTask } from './training.ts';

type Asked = Place & { readonly from: NodeId };

const ticketOf = (event: WorkerEvent): Value | undefined =>
  event.type === 'vaultDone' || event.type === 'vaultRefused' ? event.ticket : undefined;
const hasTicket =
  (...tickets: readonly string[]) =>
  ({ event }: WorkerArguments): boolean =>
    tickets.includes(ticketOf(event) as string);
const resultOf = <Result>(event: WorkerEvent): Result =>
  (event.type === 'vaultDone' ? event.results.at(-1) : null) as Result;

export const isSealing = hasTicket('seal');
export const isWithdrawal = hasTicket('withdraw');
export const isOpening = hasTicket('withdraw', 'open');
export const isMasking = hasTicket('mask');
export const isOfSum = ({ event }: WorkerArguments): boolean => typeof ticketOf(event) === 'object';
export const sumsSecurely = ({ context }: WorkerArguments): boolean => context.options.secureAggregation !== undefined;

const revoking = 'revoke ';
export const isRevocation = ({ event }: WorkerArguments): boolean => {
  const ticket = ticketOf(event);
  return typeof ticket === 'string' && ticket.startsWith(revoking);
};

/** A refusal that the disk caused may not recur. */
export const diskRefused = (given: WorkerArguments): boolean =>
  given.event.type === 'vaultRefused' && given.event.call < 0 && !isOfSum(given) && !isRevocation(given);

const termsOf = ({ options: { consent, privacy }, presence }: WorkerContext, atUs: Micros): Terms => ({
  node: presence.self,
  consent: present(consent, 'the options of consent'),
  privacy: privacy ?? null,
  atUs,
});

const rowsOf = (context: WorkerContext, atUs: Micros): Holding => ({
  ...termsOf(context, atUs),
  rows: (context.options.consent?.rows === 'enrolled' ? context.enrolled : context.held?.sealed?.rows) ?? null,
});

// Keeping rows.

export const restoreEnrolled = act<WorkerContext, WorkerEvent>(({ event }) => {
  const enrolled = event.type === 'restored' ? (event.records[personalRowsKey] as BlobRef | undefined) : undefined;
  return enrolled === undefined ? {} : { context: { enrolled } };
});

/**
 * No plaintext reaches the disk. Rows that are sealed stay, so that another share cannot bring other persons or fresh
 * budgets.
 */
export function storePrivately(context: WorkerContext, event: WorkerEvent): Effects<WorkerContext> {
  const held = present(context.held, 'the shard to be saved');
  if (context.options.consent?.rows === 'dealt' && held.sealed === undefined) {
    return { commands: [vault('seal', sealShard.call({ ...termsOf(context, stampOf(event).at), shard: held.shard }))] };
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

// A revocation while the worker runs. Each round opens the rows again, so the next one leaves the person out.

export const revoke = act<WorkerContext, WorkerEvent>(({ context: { enrolled, held }, event }) => {
  if (event.type !== 'operation') return {};
  const { subject = null, dataProduct = null } = event.input;
  const rows = enrolled ?? held?.sealed?.rows ?? null;
  return { commands: [vault(revoking + event.id, revokeSubject.call({ subject, dataProduct, rows, atUs: event.at }))] };
});

export const answerRevocation = act<WorkerContext, WorkerEvent>(({ context: { round }, event }) => {
  const call = (ticketOf(event) as string).slice(revoking.length);
  if (event.type === 'vaultRefused') return { commands: [decline(call, event.reason)] };
  const { revocations, places: persons } = resultOf<Revoked>(event);
  const observed = persons.length === 0 ? [] : [observe('consent-revoked', { round, persons })];
  return { commands: [...observed, answer(call, revocations)] };
});

// Training.

const sumChecks = (context: WorkerContext): VaultCall[] =>
  context.options.secureAggregation === undefined ? [] : [checkSum.call(basisOf(context))];

/** The vault goes first, unless the round's rows are open already and only the device failed. */
export function trainPrivately(context: WorkerContext, event: WorkerEvent): Effects<WorkerContext> {
  const { round, opened, options } = context;
  if (opened?.round === round) return { commands: [trainingOf(context)] };
  if (options.consent === undefined) {
    const charges = isAtSites(options) ? [chargeSite.call(siteUseOf(context))] : [];
    return { commands: [vault('open', ...sumChecks(context), ...charges)] };
  }
  // A command of its own, because a refusal to open the rows must not undo a revocation.
  return { commands: [vault('withdraw', applyWithdrawals.call({ ...rowsOf(context, stampOf(event).at), round }))] };
}

export const openRows = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const { round } = context;
  const { revoked, deleted } = resultOf<Withdrawn>(event);
  return {
    commands: [
      ...(revoked.length === 0 ? [] : [observe('consent-revoked', { round, persons: revoked })]),
      ...(deleted.length === 0 ? [] : [observe('rows-deleted', { round, persons: deleted })]),
      vault('open', ...sumChecks(context), openShard.call(rowsOf(context, stampOf(event).at))),
    ],
  };
});

function trainingOf(context: WorkerContext): IssuedCommand {
  const {
    round,
    opened,
    options: { privacy },
  } = context;
  const [key, rows] = [`round-${round}`, opened?.rows];
  const unsealed = rows && 'shard' in rows ? rows : undefined;
  const input = { ...trainingInput(context), ...(unsealed && { shard: unsealed.shard }) };
  if (!rows || privacy?.mechanism !== 'dp-sgd') return compute(trainTask, key, input);
  const { clip, samplingRate, steps } = privacy;
  const persons = unsealed && { rowsOfPersons: unsealed.rowsOfPersons };
  const noiseMultiplier = privacy.mock === true ? 0 : privacy.noiseMultiplier;
  return compute(trainPrivatelyTask.name, key, {
    ...input,
    privacy: { clip, noiseMultiplier, samplingRate, steps, ...persons, entropy: rows.entropy },
  });
}

export const trainOnOpened = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const {
    round,
    options: { privacy },
  } = context;
  const rows = resultOf<OpenedShard | ChargedSite | null>(event);
  const next = { ...context, opened: { round, rows } };
  const commands: IssuedCommand[] = [];
  if (rows !== null) {
    const persons = 'persons' in rows ? rows.persons : [];
    commands.push(observe('rows-opened', { round, persons, isCharged: privacy !== undefined && !privacy.mock }));
  }
  if (privacy !== undefined && typeof rows?.epsilon === 'number') {
    commands.push(observe('budget-charged', { round, epsilon: rows.epsilon, budget: privacy.epsilon }));
  }
  return { wholeContext: next, commands: [...commands, trainingOf(next)] };
});

export const noteRefusal = act<WorkerContext, WorkerEvent>(({ context: { round }, event }) =>
  event.type === 'vaultRefused'
    ? { commands: [observe('release-refused', { round, reason: refusalWords(event.reason) })] }
    : {},
);

/**
 * Why there is no update, as the aggregators are told it. The details of a plain task or a trainer may quote the data,
 * so they stay in the worker's log.
 */
export function failureWords(event: Extract<WorkerEvent, { type: 'computeFailed' | 'vaultRefused' }>): string {
  if (event.type === 'vaultRefused') return refusalWords(event.reason);
  return event.task === trainPrivatelyTask.name && !event.reason.startsWith('the trainer')
    ? event.reason
    : `${event.reason.split(/:| "/u, 1)[0]}, so nothing is released`;
}

/**
 * A crafted model or rate can make one row fail a training, and neither the noise of DP-FedAvg nor the masks that an
 * owner requires would cover the refusal. Masks hide a zero update only if it weighs as much as a real one.
 */
export function mustHideFailure({ context: { options, round, requiresMasks }, event }: WorkerArguments): boolean {
  const hasFailed = event.type === 'computeFailed' && event.task === trainTask && event.key === `round-${round}`;
  if (!hasFailed || options.sites === undefined) return false;
  return options.privacy?.mechanism === 'dp-fedavg' || (requiresMasks === true && siteDataOf(options).samples > 0);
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
  const {
    options,
    presence: { self },
    held,
  } = context;
  const { secureAggregation, consent } = options;
  if (secureAggregation === undefined || parseNodeId(from)?.role !== 'aggregator') {
    return { commands: [reject('foreignSum', { from })] };
  }
  const { round, attempt, step } = request;
  const training = context.trainingNumber !== undefined && { training: context.trainingNumber };
  const calls: VaultCall[] = [
    answerRequest.call({ options: secureAggregation, self, length: maskedLengthOf(options), request, ...training }),
  ];
  if (step === 'keys' && (consent?.rows === 'enrolled' || held?.sealed !== undefined)) {
    calls.unshift(checkRows.call(rowsOf(context, event.at)));
  }
  if (step === 'keys' && isAtSites(options)) calls.unshift(checkSite.call(siteUseOf(context)));
  return { commands: [vault({ from, round, attempt, step }, ...calls)] };
});

export const answerSum = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  const { from, ...place } = ticketOf(event) as Asked;
  if (event.type === 'vaultRefused') {
    if (event.reason === 'staleSum') return { commands: [reject(event.reason, { from })] };
    const declined = { ...place, reason: refusalWords(event.reason) };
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
