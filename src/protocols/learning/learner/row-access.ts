/**
 * How a learner comes to use its rows, in this order: the vault applies withdrawn consents, the vault charges the
 * budget and opens the rows, and a task trains on them. The vault's functions for this (its *acts*) are in
 * ../private-training/worker-acts.ts.
 */
import { present } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { AnswerCommand, ComputeCommand, DeclineCommand, RecordCommand } from '../../../kernel/contract.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { VaultCall, VaultCommand, VaultEvent } from '../../../kernel/vault.ts';
import { revocationCall, type Revoked } from '../../personal-data/revocation.ts';
import { hasRealPersons, isAtSites } from '../private-training/options.ts';
import { trainPrivatelyTask } from '../private-training/tasks.ts';
import {
  applyWithdrawals,
  chargeSite,
  checkRows,
  checkSite,
  openShard,
  sealShard,
  type ChargedSite,
  type Holding,
  type OpenedShard,
  type Paid,
  type ConsentContext,
  type Withdrawn,
} from '../private-training/worker-acts.ts';
import { siteDataOf } from '../training/site-options.ts';
import { observation } from './observations.ts';
import { siteUseOf } from './site-limit.ts';
import { costsBudget, type CommonTrainingOptions, type TrainingNode } from './site.ts';

/** The result of the last of `openingCalls`. It is null without consents and noise. */
export type OpenedRows = OpenedShard | ChargedSite | null;

/** The input that all acts on persons share. */
const consentTermsOf = ({ self, options }: TrainingNode, atUs: Micros): ConsentContext => ({
  node: self,
  consent: present(options.consent, 'the options of consent'),
  privacy: options.privacy ?? null,
  atUs,
});

/** The input of the acts that use sealed rows. */
const holdingAt = (site: TrainingNode, atUs: Micros): Holding => ({
  ...consentTermsOf(site, atUs),
  rows: site.sealedRows,
});

/** The act that divides dealt rows among made-up persons, or takes the persons of a table, and seals the rows. */
export const sealingCall = (site: TrainingNode, atUs: Micros, shard: BlobRef | null): VaultCall =>
  sealShard.call({ ...consentTermsOf(site, atUs), shard: site.options.ownPersons ?? shard });

/** The acts that refuse if `openingCalls` would, and charge nothing. */
export const checkingCalls = (site: TrainingNode, clock: Access['clock']): VaultCall[] => [
  ...(isAtSites(site.options) ? [checkSite.call(siteUseOf(site))] : []),
  ...(site.options.consent?.rows === 'enrolled' || site.sealedRows ? [checkRows.call(holdingAt(site, clock.at))] : []),
];

/** Observes the consents that ended before a round. */
const observeWithdrawals = (round: number, { revoked, deleted }: Withdrawn): RecordCommand[] => [
  ...(revoked.length === 0 ? [] : [observation('consent-revoked', { round, persons: revoked })]),
  ...(deleted.length === 0 ? [] : [observation('rows-deleted', { round, persons: deleted })]),
];

/** The acts that pay for one training, and give its rows and the seed of its noise. */
function openingCalls({ site, clock, paid }: Access): VaultCall[] {
  if (site.options.consent !== undefined) {
    return [openShard.call({ ...holdingAt(site, clock.at), ...(paid && { paid }) })];
  }
  return isAtSites(site.options) ? [chargeSite.call(siteUseOf(site))] : [];
}

/** Observes whose rows a round uses, and what has been spent with it. */
function observeOpening(options: CommonTrainingOptions, round: number, opened: OpenedRows): RecordCommand[] {
  if (opened === null) return [];
  const persons = 'persons' in opened ? opened.persons : [];
  const isCharged = costsBudget(options) && !('isRepeated' in opened);
  const observations = [observation('rows-opened', { round, persons, isCharged })];
  if (options.privacy !== undefined && opened.epsilon !== null) {
    observations.push(
      observation('budget-charged', { round, epsilon: opened.epsilon, budget: options.privacy.epsilon }),
    );
  }
  return observations;
}

/** Under `privacy.drift`, a site with few persons takes only a part of the rate, in every round of its schedule. */
function lowerRate(options: CommonTrainingOptions, { rate }: ValueMap): ValueMap {
  const highestRate = (options.ratePerPerson ?? Infinity) * Math.max(1, siteDataOf(options).samples);
  return highestRate < options.rate ? { rate: (Number(rate) * highestRate) / options.rate } : {};
}

/**
 * The task that trains on opened rows, by DP-SGD if the options ask for it. `plainInput` is an input of
 * `learning/train`.
 */
function trainingOn(
  options: CommonTrainingOptions,
  opened: OpenedRows,
  key: string,
  plainInput: ValueMap,
): ComputeCommand {
  const { privacy, consent } = options;
  const unsealed = opened !== null && 'shard' in opened ? opened : undefined;
  const input: ValueMap = { ...plainInput, ...(unsealed && { shard: unsealed.shard }) };
  if (privacy?.mechanism !== 'dp-sgd') return { type: 'compute', task: 'learning/train', key, input };

  const { clip, samplingRate, steps } = privacy;
  const { entropy } = present(opened, 'the charge of a private training');
  const persons = unsealed && {
    rowsOfPersons: unsealed.rowsOfPersons,
    ...(hasRealPersons(consent) && { countsPersons: true }),
  };
  const noiseMultiplier = privacy.mock === true ? 0 : privacy.noiseMultiplier;
  const noise = { clip, noiseMultiplier, samplingRate, steps, ...persons, entropy };
  // `steps` would choose the batches by the public seed. DP-SGD must draw them in secret, from all rows.
  const { steps: _, ...onAllRows } = input;
  return {
    type: 'compute',
    task: trainPrivatelyTask.name,
    key,
    input: { ...onAllRows, ...lowerRate(options, plainInput), privacy: noise },
  };
}

/** What a training waits for. */
export type RowAccessStage = 'withdrawals' | 'opening';

/** One training of a site, in any way of training. */
export interface Access {
  readonly site: TrainingNode;
  readonly round: number;
  /** The key and the input of `learning/train`. */
  readonly key: string;
  readonly input: ValueMap;
  /** The wall clock. It is read only under `consent`. */
  readonly clock: { readonly at: Micros };
  /** Acts that succeed or fail together with the charge. */
  readonly callsWithCharge: readonly VaultCall[];
  /** Who has already paid for this training, in an attempt that gave no result. */
  readonly paid: Paid | undefined;
  readonly ticketOf: (stage: RowAccessStage) => Value;
}

/** What the vault has opened for a round. A revocation drops `rows`, and keeps in `paid` who was charged already. */
export type OpenedForRound = { readonly round: number; readonly rows: OpenedRows; readonly paid?: Paid };

function chargeAndOpen(access: Access): VaultCommand {
  const calls = [...access.callsWithCharge, ...openingCalls(access)];
  return { type: 'vault', ticket: access.ticketOf('opening'), calls };
}

/** Begins a training. If an `earlier` attempt at the round has opened the rows, the training is not charged again. */
export function beginAccess(access: Access, earlier?: OpenedForRound | null): VaultCommand | ComputeCommand {
  const { site, round, key, input, clock } = access;
  if (earlier?.round === round && !access.paid) return trainingOn(site.options, earlier.rows, key, input);
  if (site.options.consent === undefined) return chargeAndOpen(access);

  // This is a separate command, because a refusal to open the rows must not undo a revocation.
  const calls = [applyWithdrawals.call({ ...holdingAt(site, clock.at), round })];
  return { type: 'vault', ticket: access.ticketOf('withdrawals'), calls };
}

/** Takes the result of a stage's last act, and begins the next stage or the task. */
export function continueAccess(
  access: Access,
  stage: RowAccessStage,
  result: Value,
): { readonly commands: (RecordCommand | VaultCommand | ComputeCommand)[]; readonly opened?: OpenedForRound } {
  const { site, round, key, input } = access;
  if (stage === 'withdrawals') {
    return { commands: [...observeWithdrawals(round, result as Withdrawn), chargeAndOpen(access)] };
  }
  const rows = result as OpenedRows;
  const commands = [...observeOpening(site.options, round, rows), trainingOn(site.options, rows, key, input)];
  return { commands, opened: { round, rows } };
}

// A revocation while the node runs. Each training opens the rows again, so the next training leaves the person out.

const revocationPrefix = 'revoke ';

/** Whether the vault answers `beginRevocation`. */
export const endsRevocation = ({ ticket }: VaultEvent): boolean =>
  typeof ticket === 'string' && ticket.startsWith(revocationPrefix);

/** Hands the operation `privacy.revoke` to the vault. */
export function beginRevocation(
  rows: TrainingNode['sealedRows'],
  operation: { readonly id: string; readonly input: ValueMap },
  atUs: Micros,
): VaultCommand {
  const calls = [revocationCall(operation.input, rows, atUs)];
  return { type: 'vault', ticket: revocationPrefix + operation.id, calls };
}

/** Ends that operation with the vault's answer. */
export function finishRevocation(round: number, event: VaultEvent): (RecordCommand | AnswerCommand | DeclineCommand)[] {
  const id = (event.ticket as string).slice(revocationPrefix.length);
  if (event.type === 'vaultRefused') return [{ type: 'decline', id, reason: event.reason }];
  const { revocations, places, isErased } = event.results[0] as Revoked;
  const withdrawn = { revoked: places, deleted: isErased ? places : [] };
  return [...observeWithdrawals(round, withdrawn), { type: 'answer', id, result: revocations }];
}
