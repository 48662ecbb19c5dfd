/**
 * The local learner: the part of a node that trains on its own rows, as FedBuff, gossip and swarms call it. It takes
 * weights and an *order*, which says how to train, and gives an update or a refusal. Nothing that derives from rows may
 * leave a site otherwise.
 *
 * Every training is charged to the privacy budget on disk before it begins, and gets fresh noise. So work that a crash
 * interrupts is paid again, while one update can be sent any number of times.
 *
 * The worker of federated rounds keeps the learner's state in its chart, and enters at `beginAccess` of row-access.ts.
 * Federated rounds, the three methods above, data leases and peers' work all open enrolled rows in persons.ts and train
 * in training.ts.
 */
import { assert, present } from '../../../kernel/assert.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { ArmCommand, CancelCommand, Command, ComputeCommand, HostEvent } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { VaultCall, VaultEvent } from '../../../kernel/vault.ts';
import type { Revoked } from '../../personal-data/revocation.ts';
import { personalRowsKey } from '../../personal-data/store.ts';
import { answersScore, continueScore } from '../private-training/site-score.ts';
import { replaceSpending, spendingOf } from '../private-training/spending.ts';
import type { OwnSpending } from '../private-training/step-count.ts';
import { describeActRefusal, type Paid } from '../private-training/worker-acts.ts';
import type { SiteReport } from '../training/site-figures.ts';
import { batchOfSteps, siteDataOf } from '../training/site-options.ts';
import type { LeftOutReason } from './attendance.ts';
import { evaluateCommand, trainCommand, type LocalSteps, type OwnShard, type TrainedUpdate } from './commands.ts';
import { addComparison, addReleasedFigures, comparisonIn, isComparisonDue, observeComparison } from './comparison.ts';
import { observation, roundEvaluated, taskFailed } from './observations.ts';
import type { LearnerOptions } from './options.ts';
import { logRelease, releasableReport, reportEntry, updateEntry, warnOfSmallCount, whyNoUpdate } from './releases.ts';
import {
  beginAccess,
  beginRevocation,
  continueAccess,
  endsRevocation,
  finishRevocation,
  sealingCall,
  type Access,
  type RowAccessStage,
} from './row-access.ts';
import { judgeEvaluation, observeEvaluation, siteEvaluationCommand, type EvaluatedModel } from './site-evaluation.ts';
import { countingTicket, spendingCalls } from './site-limit.ts';
import { costsBudget, guardsRows, hostSettingsOf, type CommonTrainingOptions, type TrainingNode } from './site.ts';

/** What a learner with sites, consents or noise adds to its role's state. */
export type LocalState = Pick<TrainingNode, 'host' | 'sealedRows'> & {
  /** The round of the latest order. */
  readonly round: number;
  /** The noisy steps that this site has paid for in this training, also before a restart. */
  readonly stepsCharged: number;
  readonly isByPerson?: true;
  /** Why the site trains no more, and how many trainings in a row have failed (attendance.ts). */
  readonly leftOut?: LeftOutReason;
  readonly failedTrainings?: number;
  /** The key of the evaluation that also compares the last model. */
  readonly comparingKey?: string;
  /** The SHA-256 of the model that the site has last compared with one of its own. */
  readonly compared?: string;
  /**
   * Under `consent`: the training that persons have paid for and that has no result yet. If the erasure of a person's
   * rows interrupts it, it is repeated without a second charge.
   */
  readonly unfinished?: { readonly paid: Paid; readonly steps: number; readonly isInterrupted: boolean } | null;
};

/** The part of a role's step that the learner uses. It replaces `state.local`, and appends to `commands`. */
export interface LocalStep {
  readonly state: {
    readonly self: NodeId;
    readonly options: LearnerOptions & CommonTrainingOptions;
    local?: LocalState;
  };
  readonly commands: { push(...commands: Exclude<Command, ArmCommand | CancelCommand>[]): unknown };
  /** The wall clock, by which consents expire. It is read only under `consent`. */
  readonly at: Micros;
  /** Rewords the reason of a refusal by the vault. */
  readonly reword?: (reason: string) => string;
}

/** One training that a protocol asks for. */
export interface LocalTrainingOrder extends Omit<LocalSteps, 'worker'> {
  /** Options that differ in this training. */
  readonly overrides?: Partial<
    Pick<LearnerOptions, 'localSteps' | 'optimizer' | 'rate' | 'rateSchedule' | 'momentum' | 'weightDecay'>
  >;
  /** Further input of the task, such as `strategy` and `kept`. */
  readonly input?: ValueMap;
  /** The highest round of any site. After a privacy reset, it tells the vault whether the training is a new one. */
  readonly furthestRound?: number;
}

/** Why a learner gives no update. */
export interface LearnerRefusal {
  /** The key of the training that the vault refused. */
  readonly key?: string;
  /** The reason quotes nothing from the rows, so other nodes may hear it. */
  readonly reason: string;
  /** False if only the disk has failed. Nothing was charged then, and a later order may succeed. */
  readonly isFinal: boolean;
}

/** A training that waits for the vault. `input` is that of `learning/train`. */
type Pending = Pick<LocalTrainingOrder, 'round' | 'furthestRound'> &
  Readonly<{ key: string; steps: number; input: ValueMap }>;

/** The vault answers before any other input, so its ticket can carry the training in place of the role's state. */
type Ticket = Pending & { readonly awaits: 'sealing' | RowAccessStage };

/** The learner's fields of a role's first state. */
export function startLearner(config: ValueMap, options: CommonTrainingOptions): { local?: LocalState } {
  if (!guardsRows(options)) return {};
  return { local: { host: hostSettingsOf(config, options), sealedRows: null, round: 0, stepsCharged: 0 } };
}

/**
 * A site's own data; null where `shardCommand` must cut a share. If only the trainer or the vault knows the rows,
 * `samples` is 1, and each training's result has the count.
 */
export function ownShardOf(options: CommonTrainingOptions): OwnShard | null {
  if (options.consent?.rows === 'enrolled') return { shard: null, samples: 1 };
  if (options.sites === undefined) return null;
  const { train, samples } = siteDataOf(options);
  return { shard: train, samples: Math.max(1, samples) };
}

/** Observes that the site trains no more. Every final refusal comes from here. */
export function observeSiteLeft({ commands }: LocalStep, reason: string): LearnerRefusal {
  commands.push(observation('site-left', { reason, warning: `this site trains no more, because ${reason}` }));
  return { reason, isFinal: true };
}

/** Checks the site's data and policy against the scenario. Call it once at each start: it observes a refusal. */
export function checkSiteFits(step: LocalStep): LearnerRefusal | undefined {
  const reason = whyNoUpdate(step.state.options);
  return reason === undefined ? undefined : observeSiteLeft(step, reason);
}

/**
 * Begins a training. It ends with `computed` (a `TrainedUpdate`) or `computeFailed` under this key, unless
 * `handleLearnerEvent` gives a refusal. After a failure, call this again instead of repeating the task.
 */
export function requestTraining(step: LocalStep, key: string, order: LocalTrainingOrder): void {
  const { self, local } = step.state;
  const options = { ...step.state.options, ...order.overrides };
  const command = trainCommand({ ...options, batch: batchOfSteps(options, options.localSteps) }, key, {
    ...order,
    worker: self,
  });
  const input = { ...(command.input as ValueMap), ...order.input };
  if (local === undefined) return void step.commands.push({ ...command, input });
  requestGuardedTraining(step, key, { ...order, steps: options.localSteps, input });
}

/**
 * `requestTraining` at a learner with sites, consents or noise, for a caller that has made the whole `input` of
 * `learning/train`. Under `privacy`, the training takes and pays for so many noisy `steps`.
 */
export function requestGuardedTraining(
  step: LocalStep,
  key: string,
  order: Omit<Pending, 'key'> & Pick<LocalTrainingOrder, 'shard'>,
): void {
  const { options } = step.state;
  assert(whyNoUpdate(options) === undefined, 'a site that has refused a training does not train');
  assert(options.privacy?.mechanism !== 'dp-fedavg', 'only federated rounds add the noise of dp-fedavg');
  changeLocal(step, { round: order.round });
  const furthest = costsBudget(options) && { furthestRound: order.furthestRound ?? order.round };
  const pending = { key, round: order.round, steps: order.steps, input: order.input, ...furthest };
  const needsSealing = options.consent?.rows === 'dealt' && localOf(step).sealedRows === null;
  if (!needsSealing) return void step.commands.push(beginAccess(accessOf(step, pending)));

  askVault(step, { ...pending, awaits: 'sealing' }, [sealingCall(siteOf(step, pending), step.at, order.shard)]);
}

const localOf = ({ state }: LocalStep): LocalState => present(state.local, 'the state of a local learner');

export function changeLocal(step: LocalStep, changes: Partial<LocalState>): void {
  step.state.local = { ...localOf(step), ...changes };
}

/** The site with the steps of this training in its options, from which both the charge and the task take them. */
function siteOf(step: LocalStep, { steps }: Pending): TrainingNode {
  const { self, options } = step.state;
  const { host, sealedRows } = localOf(step);
  const privacy = options.privacy && { privacy: { ...options.privacy, steps } };
  return { self, host, sealedRows, options: { ...options, ...privacy } };
}

function askVault(step: LocalStep, ticket: Ticket | typeof countingTicket, calls: readonly VaultCall[]): void {
  step.commands.push({ type: 'vault', ticket, calls });
}

/** No call if the training costs no budget. */
function countingCalls(step: LocalStep, steps: number, round: number = 1): VaultCall[] {
  return spendingCalls({ options: step.state.options, host: localOf(step).host }, { steps, round });
}

function takeCount(step: LocalStep, [count]: readonly Value[]): void {
  step.state.local = replaceSpending(localOf(step), spendingOf(count as OwnSpending));
}

function accessOf(step: LocalStep, pending: Pending): Access {
  const { unfinished } = localOf(step);
  const paid = unfinished?.isInterrupted && unfinished.steps === pending.steps ? unfinished.paid : undefined;
  const callsWithCharge = countingCalls(step, paid ? 0 : pending.steps, pending.furthestRound);
  const ticketOf = (awaits: RowAccessStage): Ticket => ({ ...pending, awaits });
  return { ...pending, site: siteOf(step, pending), clock: step, paid, callsWithCharge, ticketOf };
}

/** The events that a role hands to `handleLearnerEvent`, in each of its states. `restored` goes there first. */
export type LearnerEvent = Extract<HostEvent, { type: 'restored' | 'operation' }> | VaultEvent;

/** Takes the learner's next step. It gives a refusal if a requested training will not take place. */
export function handleLearnerEvent(step: LocalStep, event: LearnerEvent): LearnerRefusal | undefined {
  if (event.type === 'restored') restore(step, event.records);
  else if (event.type === 'operation') step.commands.push(beginRevocation(localOf(step).sealedRows, event, step.at));
  else if (endsRevocation(event)) takeRevocation(step, event);
  else if (answersScore(event)) step.commands.push(addComparisonIfChosen(step, continueScore(event)));
  else if (event.type === 'vaultDone') takeVaultResults(step, event.ticket, event.results);
  else if (event.ticket !== countingTicket) return takeVaultRefusal(step, event);
  return undefined;
}

function takeRevocation(step: LocalStep, event: VaultEvent): void {
  const { round, unfinished } = localOf(step);
  const isErased = event.type === 'vaultDone' && (event.results[0] as Revoked).isErased === true;
  if (isErased && unfinished) changeLocal(step, { unfinished: { ...unfinished, isInterrupted: true } });
  step.commands.push(...finishRevocation(round, event));
}

function restore(step: LocalStep, records: ValueMap): void {
  const { options } = step.state;
  if (options.consent?.rows === 'enrolled') {
    changeLocal(step, { sealedRows: (records[personalRowsKey] ?? null) as BlobRef | null });
  }
  if (costsBudget(options)) askVault(step, countingTicket, countingCalls(step, 0));
}

function takeVaultResults(step: LocalStep, ticket: Value, results: readonly Value[]): void {
  if (ticket === countingTicket) return takeCount(step, results);
  const { awaits, ...pending } = ticket as Ticket;
  if (awaits === 'sealing') {
    changeLocal(step, { sealedRows: results[0] as BlobRef });
    return void step.commands.push(beginAccess(accessOf(step, pending)));
  }
  if (awaits === 'opening' && costsBudget(step.state.options)) takeCount(step, results);
  if (awaits === 'opening' && step.state.options.consent !== undefined) {
    const { persons } = results.at(-1) as Paid;
    changeLocal(step, { unfinished: { paid: { persons }, steps: pending.steps, isInterrupted: false } });
  }
  step.commands.push(...continueAccess(accessOf(step, pending), awaits, results.at(-1)!).commands);
}

function takeVaultRefusal(step: LocalStep, event: Extract<VaultEvent, { type: 'vaultRefused' }>): LearnerRefusal {
  const { key, round } = event.ticket as Ticket;
  const words = describeActRefusal(event.reason);
  const reason = step.reword?.(words) ?? words;
  const hasDiskFailed = event.call < 0;
  step.commands.push(observation('release-refused', { round, reason }));
  return hasDiskFailed ? { key, reason, isFinal: false } : { key, ...observeSiteLeft(step, reason) };
}

/** Checks a training's count of rows against the site's policy. With a refusal, the update must be dropped. */
export function checkUpdate(step: LocalStep, { samples }: Pick<TrainedUpdate, 'samples'>): LearnerRefusal | undefined {
  if (step.state.local?.unfinished) changeLocal(step, { unfinished: null });
  if (step.state.local?.failedTrainings) changeLocal(step, { failedTrainings: 0 });
  step.commands.push(...warnOfSmallCount(step.state, samples));
  const reason = whyNoUpdate(step.state.options, samples);
  return reason === undefined ? undefined : observeSiteLeft(step, reason);
}

/** Where something goes, for the owner's log. */
export type Destination = { readonly round: number; readonly to: NodeId | readonly NodeId[] };

/** Observes that an update, or what is computed from it, leaves the site. One training has one `update`. */
export function observeUpdateRelease(
  step: LocalStep,
  release: Destination & Pick<TrainedUpdate, 'update' | 'samples'>,
): void {
  const { options, local } = step.state;
  if (local === undefined) return;
  const { round, update, to } = release;
  step.commands.push(observation('update-released', { round, update: update.blob, isNoised: costsBudget(options) }));
  step.commands.push(...logRelease(options, to, updateEntry(options, release)));
}

/** Observes that other nodes are told the reason of a refusal. */
export function logRefusalRelease(
  step: LocalStep,
  { round, to, reason }: Destination & Pick<LearnerRefusal, 'reason'>,
): void {
  step.commands.push(...logRelease(step.state.options, to, { what: 'refusal', round, reason }));
}

/** The model of a round. It has an `owner` if it is another site's own. */
type Evaluated = EvaluatedModel & { readonly owner?: NodeId };

const addComparisonIfChosen = ({ state }: LocalStep, evaluation: ComputeCommand): ComputeCommand =>
  evaluation.key === state.local?.comparingKey ? addComparison(state, evaluation) : evaluation;

/** Begins an evaluation, at a site on its held-out rows. False if there is nothing to evaluate on, and so no task. */
export function requestEvaluation(step: LocalStep, key: string, model: Evaluated): boolean {
  const { state, commands } = step;
  const { self, options, local } = state;
  const command =
    options.sites === undefined
      ? evaluateCommand(options, key, model.weights, model.round)
      : siteEvaluationCommand({ self, options, host: local?.host ?? {} }, key, model);
  if (command === undefined) return false;

  // The other nodes wait for the last evaluation and for nothing after it, so a site compares its own model then.
  if (model.owner === undefined && isComparisonDue(options, model.round)) changeLocal(step, { comparingKey: key });
  commands.push(command.type === 'compute' ? addComparisonIfChosen(step, command) : command);
  return true;
}

/**
 * Observes the result of an evaluation: `round-evaluated`, or at a site `site-evaluated`. Gives the figures that the
 * site may send to `to`, which may be none.
 */
export function finishEvaluation(step: LocalStep, model: Evaluated & Destination, result: Value): SiteReport {
  const { state, commands } = step;
  const { round, weights, to } = model;
  if (state.options.sites === undefined) {
    commands.push(roundEvaluated(round, weights, result));
    return {};
  }

  const { report, warnings } = judgeEvaluation(state, round, addReleasedFigures(state.options, result));
  const releasable = releasableReport(state.options, report);
  commands.push(...warnings, observeEvaluation(round, report, model.owner));
  commands.push(...logRelease(state.options, to, reportEntry(round, releasable)));

  const comparison = comparisonIn(result);
  if (comparison !== undefined) {
    changeLocal(step, { compared: comparison.weights });
    commands.push(observeComparison(comparison));
  }
  return releasable;
}

/** How a task has ended, as `computed` or `computeFailed` says. */
export type TaskOutcome = { readonly key: string; readonly task: string } & ({ result: Value } | { reason: string });

/** `finishEvaluation` for a task that may have failed. The reason may quote rows, so it stays at the site. */
export function takeEvaluationOutcome(
  step: LocalStep,
  model: Evaluated & Destination,
  outcome: TaskOutcome,
): SiteReport {
  if ('result' in outcome) return finishEvaluation(step, model, outcome.result);
  step.commands.push(taskFailed(outcome.task, outcome.reason, model.round));
  return {};
}
