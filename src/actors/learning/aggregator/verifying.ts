/**
 * How a member verifies the leader's result. This is the chart's region `verify`. The member recomputes the model from
 * the evidence, and only then keeps and acknowledges the entry. Its acknowledgement is its vote for the model's hash.
 *
 * For a mean, the member applies the total of all parts to the previous model. The parts' fingerprints show that the
 * total is their sum (ml/merging/fingerprint.ts), and each member checks the fingerprint of its own part.
 */
import { assert, present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { combineFingerprints } from '../../../ml/merging/fingerprint.ts';
import { stepsInTrainer } from '../../../ml/strategies/strategy.ts';
import { mergeTotalsTask } from '../../../protocols/learning/private-training/tasks.ts';
import { defined, serverStateOf, type ServerState } from '../../../protocols/learning/round-commit/carried.ts';
import {
  confirmEntry,
  disputeEntry,
  forgetEntriesFrom,
  nextEntryToVerify,
  offerEvidence,
  type CommitteeEntry,
} from '../../../protocols/learning/round-commit/committee.ts';
import { countTakingPart, takingPart } from '../../../protocols/learning/round-commit/ledger.ts';
import type {
  CountedUpdate,
  MergeEvidence,
  LogCommand,
  ModelName,
} from '../../../protocols/learning/round-commit/messages.ts';
import { countedLists } from '../../../protocols/learning/round-commit/worker-lists.ts';
import { sumClientsMax } from '../../../protocols/learning/secure-sum/options.ts';
import { compressionField } from '../../../protocols/learning/training/compression.ts';
import { toShortText } from '../../../protocols/learning/training/messages.ts';
import { mergeFields, mergesByOwnCode } from '../../../protocols/learning/training/strategy.ts';
import { isWitnessOf } from '../../../protocols/learning/work-sharing/rules.ts';
import { listRosterRows } from '../roster-tree.ts';
import {
  leads,
  ruleForRemainingGroups,
  type AggregatorArguments,
  type AggregatorContext,
  type MergeResult,
} from './context.ts';
import { fetchUpdates, findHeldUpdates } from './fetching-updates.ts';
import { applyRaftOutcome } from './raft-member.ts';
import { compareClaims } from './removing.ts';
import type { AggregatorStep, EventOf } from './step.ts';

export const initialModelTaskName = 'learning/first-weights';
export const applySumTaskName = 'learning/apply-sum';
export const mergeTaskName = 'learning/merge';

/** The next entry to verify; undefined if there is none, or if this member still lacks its evidence or its updates. */
function nextEntry(context: AggregatorContext): CommitteeEntry | undefined {
  const entry = nextEntryToVerify(context.agreement);
  if (entry?.decree.kind !== 'roundClosed') return entry;
  const { evidence } = entry;
  if (evidence === null) return undefined;
  return evidence.kind === 'updates' && findHeldUpdates(context, evidence.updates) === undefined ? undefined : entry;
}

export const hasEntryToVerify = ({ context }: AggregatorArguments): boolean => nextEntry(context) !== undefined;

/** The inputs on which an entry builds: the previous model, the strategy's state, and the model before that. */
function modelsBefore(
  { agreement }: AggregatorContext,
  index: number,
): Record<'weights' | 'before' | 'state', BlobRef | null> {
  const { checkpoint, log } = agreement;
  let { model: weights, modelBefore: before } = checkpoint;
  let state = checkpoint.carried?.state;
  for (const entry of log) {
    if (entry.index >= index || entry.model === null) continue;
    const resumed = entry.decree.kind === 'trainingBegun' ? entry.decree.resumed : undefined;
    before = resumed?.modelBefore ?? weights;
    state = resumed?.carried.state ?? entry.state;
    weights = entry.model;
  }
  return { weights, before, state: state ?? null };
}

/** Begins to recompute the next entry. If the evidence is the model itself, only its digest is compared. */
function beginVerifying(step: AggregatorStep): void {
  const context = step.state;
  const entry = nextEntry(context);
  if (entry === undefined) return;
  const { index, term, decree, evidence } = entry;
  const keyCount = context.keyCount + 1;
  const key = `verify-${index}-${keyCount}`;
  step.set({ keyCount, verifying: { index, term, key } });
  const { model, seed, start } = context.options;
  if (evidence?.kind === 'model') return acceptOrDispute(step, { model: evidence.model, server: evidence });
  if (decree.kind === 'trainingBegun') return step.compute(initialModelTaskName, key, { model, seed, start });
  if (decree.kind !== 'roundClosed' || evidence === null) return;
  if (evidence.kind !== 'totals' && evidence.lists !== undefined && evidence.isRead !== true) {
    // The evidence lists its updates in blobs, which must be read first. A sum is recomputed from its total, so this
    // member then needs only the digests of the workers whose witness it is.
    const only = evidence.kind === 'sums' ? listWitnessedWorkers(context) : null;
    return step.compute(countedLists.read.name, key, { lists: evidence.lists, only });
  }
  const { weights, before, state } = modelsBefore(context, index);
  const strategyFields = mergeFields(context.options, {
    round: decree.round,
    state,
    count: decree.attendance,
    member: context.agreement.self,
  });
  compareClaims(step, decree.round, evidence);
  if (evidence.kind === 'updates') {
    const updates = present(findHeldUpdates(context, evidence.updates), 'the updates of an entry that is recomputed');
    const input = {
      model,
      weights,
      before,
      updates,
      rule: context.options.aggregate,
      ...strategyFields,
      ...compressionField(context.options),
    };
    return step.compute(mergeTaskName, key, input);
  }
  if (evidence.kind === 'totals') {
    const input = { model, weights, before, ...strategyFields, ...totalsFields(context, evidence) };
    return step.compute(mergeTotalsTask.name, key, input);
  }
  const { total, samples } = evidence;
  step.compute(applySumTaskName, key, { model, weights, seed, round: decree.round, total, samples, ...strategyFields });
}

/**
 * The number of updates by which DP-FedAvg divides a group's sum in the open round. Sites join and leave, so the
 * scenario's number of workers would scale the step wrongly. Under Poisson sampling it is the expected size of the
 * sample, because the actual size is private and must not affect the model.
 */
export function expectedUpdatesPerGroup({ options, ledger }: AggregatorContext): number | undefined {
  const { sites, privacy, secureAggregation } = options;
  if (sites === undefined || privacy?.mechanism !== 'dp-fedavg') return undefined;
  const { count } = present(ledger.selection, 'the selection of a sum');
  const workers = privacy.samplingRate < 1 ? privacy.samplingRate * countTakingPart(ledger) : count;
  return Math.min(sumClientsMax, Math.max(1, workers / secureAggregation!.groups));
}

/** The fields of the merge task's input that describe the totals of a secure sum. */
export function totalsFields(
  context: AggregatorContext,
  { totals, exposed, clip, expected = context.options.privacy?.expected }: Extract<MergeEvidence, { kind: 'totals' }>,
): ValueMap {
  const { countShare } = context.options.privacy ?? {};
  return {
    totals,
    rule: ruleForRemainingGroups(context, exposed),
    ...(clip !== undefined && { clipping: defined({ clip, expected, countShare }) }),
  };
}

/** The workers whose witness this member is, or whose claims it holds. */
function listWitnessedWorkers(context: AggregatorContext): readonly NodeId[] {
  const { agreement, ledger } = context;
  const { self, bulletin } = agreement;
  const isWitnessed = isWitnessOf(self, bulletin.serving);
  const claimed = new Set(listRosterRows(context.claims).map(({ node }) => node));
  return takingPart(ledger).filter((worker) => claimed.has(worker) || isWitnessed(worker));
}

/**
 * Stores the lists of updates that a task has read from the evidence. The entry is recomputed next, unless it was
 * replaced meanwhile.
 */
function storeEvidenceRows(step: AggregatorStep, rows: readonly CountedUpdate[]): void {
  const { agreement, verifying } = step.state;
  step.set({ verifying: null });
  const entry = agreement.log.find(({ index, term }) => index === verifying?.index && term === verifying.term);
  if (entry === undefined) return;
  const { evidence } = entry;
  if (evidence?.kind !== 'sums' && evidence?.kind !== 'updates') return;
  const filled = evidence.kind === 'sums' ? { ...evidence, counted: rows } : { ...evidence, updates: rows };
  step.set({ agreement: offerEvidence(agreement, entry.index, { ...filled, isRead: true }) });
  fetchUpdates(step);
}

export const isVerificationTask = ({ context, event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key === context.verifying?.key;
export const noVerificationInProgress = ({ context }: AggregatorArguments): boolean => context.verifying === null;

function finishVerification(step: AggregatorStep, { task, result }: EventOf<'computed'>): void {
  if (task === countedLists.read.name) {
    return storeEvidenceRows(step, (result as { readonly rows: readonly CountedUpdate[] }).rows);
  }
  const merged = result as MergeResult;
  acceptOrDispute(step, { model: merged.weights, server: merged, fingerprint: merged.fingerprint ?? null });
}

const failedVerificationsMax = 3;

/** Disputes an entry that could not be recomputed, unless only the device failed and a retry may succeed. */
function handleFailedVerification(step: AggregatorStep, { key, task, reason }: EventOf<'computeFailed'>): void {
  const verifying = present(step.state.verifying, 'the entry that could not be recomputed');
  assert(key === verifying.key, 'the failed task is not the one that recomputes the entry');
  step.set({ verifying: null });
  step.observe('task-failed', { task, reason });
  if (reason === deviceFailed) return;
  // The process of a trainer may fail once, and must not end the training by that.
  const failedVerifications = (step.state.failedVerifications ?? 0) + 1;
  const mayRetry = stepsInTrainer(step.state.options.strategy) && failedVerifications < failedVerificationsMax;
  if (mayRetry) step.set({ failedVerifications });
  else dispute(step, verifying, reason);
}

/** What this member has recomputed from an entry's evidence. */
interface Recomputed {
  readonly model: BlobRef;
  /** The state of the strategy's server. */
  readonly server: ServerState;
  /** Only for a mean: the fingerprint of the total. */
  readonly fingerprint?: number | null;
}

/** Accepts the entry if it matches the recomputed result, and disputes it otherwise. */
function acceptOrDispute(step: AggregatorStep, { model, server, fingerprint = null }: Recomputed): void {
  const { agreement, verifying } = step.state;
  step.set({ verifying: null });
  const entry = agreement.log.find(({ index, term }) => index === verifying?.index && term === verifying.term);
  if (verifying === null || entry === undefined || entry.verified) return;
  const { index, term, decree } = entry;
  if (decree.kind !== 'roundClosed' && decree.kind !== 'trainingBegun') return;
  const reason =
    whyModelDiffers(step.state, decree.model, model) ??
    whyServerStateDiffers(decree, server) ??
    whyPartsAreInvalid(step.state, entry, fingerprint);
  if (step.state.failedVerifications !== undefined) step.set({ failedVerifications: 0 });
  if (reason === undefined) applyRaftOutcome(step, confirmEntry(agreement, index, term, model, server));
  else dispute(step, entry, reason);
}

/**
 * Refuses an entry. If a user's code has a part in the merge, that code is the likely cause, and no later round would
 * fare better. So the member also tells the leader, and forgets the entry: if the message is lost, the entry comes again.
 */
function dispute(step: AggregatorStep, { index, term }: Pick<CommitteeEntry, 'index' | 'term'>, reason: string): void {
  applyRaftOutcome(step, disputeEntry(step.state.agreement, index, term, reason));
  const { agreement, options } = step.state;
  const decree = agreement.log.find((entry) => entry.index === index && entry.disputed)?.decree;
  if (decree?.kind !== 'roundClosed' || !mergesByOwnCode(options)) return;
  if (agreement.leader !== null && agreement.leader !== agreement.self) {
    step.send(agreement.leader, { kind: 'ResultDisputed', round: decree.round, reason: toShortText(reason) });
  }
  applyRaftOutcome(step, forgetEntriesFrom(agreement, index));
}

/**
 * Stops the training after the disputed round. A stop can be committed only behind that round, so the leader sends its
 * own model in place of the evidence.
 */
function stopForDispute(step: AggregatorStep, { from, message }: EventOf<'ResultDisputed'>): void {
  let { agreement } = step.state;
  const isProposed = agreement.log.some(
    ({ decree }) => decree.kind === 'roundClosed' && decree.round === message.round,
  );
  if (!leads(step.state) || !agreement.members.includes(from) || !mergesByOwnCode(step.state.options) || !isProposed) {
    return;
  }
  for (const entry of agreement.log) {
    if (entry.model === null || entry.index <= step.state.ledger.index) continue;
    agreement = offerEvidence(agreement, entry.index, { kind: 'model', model: entry.model, ...serverStateOf(entry) });
  }
  const remedy = "make the server's functions depend on their arguments alone, or take one aggregator";
  const reason = `the aggregators compute different results in round ${message.round}: ${remedy} (${from}: ${message.reason})`;
  step.set({ agreement, stopReason: step.state.stopReason ?? toShortText(reason) });
}

function whyModelDiffers(
  { agreement }: AggregatorContext,
  proposed: ModelName,
  recomputed: BlobRef,
): string | undefined {
  if (proposed.digest === recomputed.blob && proposed.bytes === recomputed.bytes) return undefined;
  return `${agreement.leader ?? 'the leader'} says ${proposed.digest.slice(0, 12)}, and it is ${recomputed.blob.slice(0, 12)}`;
}

function whyServerStateDiffers(command: LogCommand, recomputed: ServerState): string | undefined {
  if (command.kind !== 'roundClosed') return undefined;
  const field = (['state', 'broadcast'] as const).find((name) => command[name] !== recomputed[name]?.blob);
  if (field === undefined) return undefined;
  const proposedDigest = command[field]?.slice(0, 12) ?? 'none';
  const recomputedDigest = recomputed[field]?.blob.slice(0, 12) ?? 'none';
  return `the leader says that the strategy's ${field} is ${proposedDigest}, and it is ${recomputedDigest}`;
}

/** What is wrong with the parts of a mean; undefined when nothing is. */
function whyPartsAreInvalid(
  { offers, agreement }: AggregatorContext,
  entry: CommitteeEntry,
  fingerprint: number | null,
): string | undefined {
  const { decree, evidence } = entry;
  if (evidence?.kind !== 'sums' || decree.kind !== 'roundClosed') return undefined;
  const { parts } = evidence;
  if (combineFingerprints(parts.map((part) => part.fingerprint)) !== fingerprint) {
    return 'the total is not the sum of its parts';
  }
  if (parts.reduce((sum, part) => sum + part.samples, 0) !== evidence.samples) {
    return 'the samples are not those of its parts';
  }
  const ownPart = parts.find(({ member }) => member === agreement.self);
  // A member that restarted has forgotten what it offered before, so it checks only the total.
  const ownOffers = offers.filter(({ round }) => round === decree.round);
  if (ownPart === undefined || ownPart.life !== agreement.life || ownOffers.length === 0) return undefined;
  const wasOffered = ownOffers.some(
    ({ samples, fingerprint: offered }) => samples === ownPart.samples && offered === ownPart.fingerprint,
  );
  return wasOffered ? undefined : `the part of ${agreement.self} is not one that it offered`;
}

export const verificationHandlers = { beginVerifying, finishVerification, handleFailedVerification, stopForDispute };
