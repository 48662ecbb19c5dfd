/**
 * How an aggregator accepts the updates of its own workers, combines them into a partial aggregate (a part), and
 * offers that part to the leader. This is the chart's region `serve`.
 *
 * For a mean, a part holds the sum of the updates. For a rule that compares updates, it only lists their digests. A
 * part belongs to one term and one version of the list of serving members, so that no worker can be in two parts that
 * are merged.
 */
import type { SignedFrame } from '../../../authoring/protocols/signed-frames.ts';
import { assert, present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { hasPersonalModels } from '../../../ml/strategies/algorithm.ts';
import { poolPersonalScores } from '../../../ml/training/personal-scores.ts';
import { joinSpending } from '../../../protocols/learning/private-training/spending.ts';
import { addMaskedTask } from '../../../protocols/learning/private-training/tasks.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import type { CountedUpdate, WeighedUpdateRef } from '../../../protocols/learning/round-commit/messages.ts';
import { countedLists } from '../../../protocols/learning/round-commit/worker-lists.ts';
import { compressionField, describeWrongLength } from '../../../protocols/learning/training/compression.ts';
import type { UpdateSubmitted } from '../../../protocols/learning/training/messages.ts';
import { selectionNeedsMetrics } from '../../../protocols/learning/training/options.ts';
import { findRowsMax } from '../../../protocols/learning/training/row-claims.ts';
import { cappedWeightOf } from '../../../protocols/learning/training/rules.ts';
import { faultOfCount } from '../../../protocols/learning/training/site-options.ts';
import { updateFields } from '../../../protocols/learning/training/strategy.ts';
import { trialsPerPartMax, utilityMax, type PartOffered } from '../../../protocols/learning/work-sharing/messages.ts';
import {
  faultOfUpdate,
  isAcknowledged,
  isTaken,
  type ServedWorker,
  type TakenUpdate,
} from '../../../protocols/learning/work-sharing/rules.ts';
import { withRow } from '../roster.ts';
import { withKnownRound } from './assigning-workers.ts';
import { knowsCohort, cohortWaitUsOf } from './cohort.ts';
import {
  isLargeTraining,
  isOver,
  leads,
  needsEachUpdate,
  expectedUpdateBytes,
  type AggregatorArguments,
  type AggregatorContext,
  type PartSum,
} from './context.ts';
import { listFailed } from './contributions.ts';
import { stopIfQuorumIsLost, refuseUpdate } from './failures.ts';
import { holdUpdate } from './fetching-updates.ts';
import { redirectWorker, refuseSite, setWorker } from './joining.ts';
import { accuseIfContradicted } from './removing.ts';
import type { AggregatorStep, EventOf } from './step.ts';
import { awaitsAnyWorker, includesAllUpdates, findWorker, listWorkersWithUpdate } from './worker-table.ts';

export const sumTaskName = 'learning/sum-updates';
export const inspectTaskName = 'learning/inspect-updates';

// Updates.

/** Counts a worker's update in the open round, or rejects it with a reason. */
function receiveUpdate(step: AggregatorStep, { from, message, signed }: EventOf<'UpdateSubmitted'>): void {
  const row = findWorker(step.state.workers, from);
  const rejection = faultOfUpdate(
    message,
    row,
    awaitedRound(step.state),
    expectedUpdateBytes(step.state, message.update),
  );
  const { options } = step.state;
  if (row && options.privacy) step.set({ spending: joinSpending([step.state.spending, message]) });
  const whyCountIsInvalid = row && options.sites && faultOfCount(message.samples, options.sites);
  if (whyCountIsInvalid !== undefined) return refuseSite(step, from, whyCountIsInvalid);
  // A worker that compresses in another way would only repeat this update, so the round stops waiting for it.
  const isMisencoded =
    options.compression !== undefined && (rejection === 'oversizedUpdate' || rejection === 'misshapenUpdate');
  if (isMisencoded) refuseUpdate(step, from, rejection, { detail: describeWrongLength(options, message.update.bytes) });
  else if (rejection !== undefined) step.reject(rejection, { from, round: message.round });
  if (row === undefined) redirectWorker(step, from);
  // A late or repeated update gets a receipt too, so that the worker stops resending it.
  if (isMisencoded || isAcknowledged(rejection)) step.send(from, { kind: 'UpdateReceived', round: message.round });
  const frame = present(signed, 'the signed frame of an update');
  if (row !== undefined && isTaken(rejection)) {
    countUpdate(step, withKnownRound(row, message.round, step.mono), message, frame);
  }
  accuseIfContradicted(step, from, frame);
}

/** The round whose updates count; once the training is over, every update is late. */
function awaitedRound(context: AggregatorContext): number {
  if (isOver(context)) return Number.MAX_SAFE_INTEGER;
  return context.openRound === 0 ? context.ledger.round + 1 : context.openRound;
}

/** Adds what Oort selects workers by: the update's statistical utility, and the time since the model was sent. */
function withUtility(step: AggregatorStep, { opened }: ServedWorker, taken: TakenUpdate, lossRms = 0): TakenUpdate {
  const tookUs = opened?.round === step.state.openRound ? Math.round(step.mono - opened.firstUs) : cohortWaitUsOf(step);
  return { ...taken, utility: Math.min(utilityMax, taken.samples * lossRms), tookUs };
}

/** Accepts an update for the open round. Its weight is the claimed number of samples, up to the worker's limit. */
function countUpdate(step: AggregatorStep, row: ServedWorker, message: UpdateSubmitted, frame: SignedFrame): void {
  const { update: sent, samples: claimed, metrics, personal } = message;
  const samples = cappedWeightOf(claimed, findRowsMax(step.state.options, row.node, row.samples));
  const taken = { update: sent, samples, frame, ...(personal && { personal }) };
  const needsUtility = selectionNeedsMetrics(step.state.options);
  setWorker(step, { ...row, update: needsUtility ? withUtility(step, row, taken, metrics?.lossRms) : taken });
  if (needsEachUpdate(step.state)) holdUpdate(step, step.state.openRound, sent);
  step.observe('update-counted', { round: step.state.openRound, worker: row.node, samples, update: sent.blob });
}

// The part.

/** Whether the part that was offered last still answers the leader, so that no new part is needed. */
function isOfferCurrent(context: AggregatorContext): boolean {
  const { offered, agreement, openRound, requested } = context;
  if (offered === null || offered.term !== agreement.term || offered.version !== agreement.bulletin.version) {
    return false;
  }
  if (offered.round !== openRound || offered.draw !== context.cohort?.draw) return false;
  const isRequestedAgain =
    requested.term === agreement.term && requested.round === openRound && requested.attempt > offered.attempt;
  if (isRequestedAgain) return false;
  const isUpToDate = offered.complete && includesAllUpdates(context.workers, offered.counted);
  // While updates are still awaited, only a new request calls for a new part.
  return isUpToDate || !awaitsNoWorker(context);
}

/** Whether none of the workers that this member serves is awaited. */
export function awaitsNoWorker({ workers }: AggregatorContext): boolean {
  return !awaitsAnyWorker(workers);
}

function isRequested({ requested, agreement, openRound }: AggregatorContext): boolean {
  return requested.term === agreement.term && requested.round === openRound;
}

/** Whether to make a part now: no update is awaited, or the leader has requested those received so far. */
export const partIsDue = ({ context }: AggregatorArguments): boolean => {
  const { agreement, openRound, assignedUnder } = context;
  if (openRound === 0 || isOver(context) || agreement.leader === null || !knowsCohort(context)) return false;
  if (!agreement.bulletin.serving.includes(agreement.self)) return false;
  if (assignedUnder.term !== agreement.term || assignedUnder.version !== agreement.bulletin.version) return false;
  return (awaitsNoWorker(context) || isRequested(context)) && !isOfferCurrent(context);
};

/** Whether a part belongs to the present term, serving members, round and draw, and holds exactly these updates. */
function holdsSameUpdates(
  { agreement, openRound, cohort }: AggregatorContext,
  { term, version, round, draw, counted }: PartOffered,
  updates: readonly WeighedUpdateRef[],
): boolean {
  const isCurrent = term === agreement.term && version === agreement.bulletin.version && round === openRound;
  if (!isCurrent || draw !== cohort?.draw || counted.length !== updates.length) return false;
  // Both lists are in the order of the workers' ids.
  return updates.every(
    ({ worker, update }, at) => counted[at]!.worker === worker && counted[at]!.digest === update.blob,
  );
}

/** Starts the task that makes a part of the accepted updates. An empty or unchanged part is offered at once. */
function makePart(step: AggregatorStep): void {
  const context = step.state;
  const { openRound: round, options, agreement, requested } = context;
  const keyCount = context.keyCount + 1;
  const { term, bulletin } = agreement;
  const attempt = requested.term === term && requested.round === round ? requested.attempt : 0;
  const updates = listWorkersWithUpdate(context.workers).map(({ node, update: taken }) => ({
    worker: node,
    update: taken.update,
    samples: taken.samples,
  }));
  const workers = updates.map(({ worker }) => worker);
  const making = { key: `part-${round}-${keyCount}`, term, version: bulletin.version, round, attempt, workers };
  step.set({ keyCount, making });
  if (updates.length === 0) return offerPart(step, { sum: null, samples: 0, fingerprint: 0, counted: [], refused: [] });
  const { offered } = context;
  if (offered !== null && holdsSameUpdates(context, offered, updates)) {
    return offerPart(step, { ...offered, counted: workers, refused: [] }, offered.list);
  }
  if (options.secureAggregation !== undefined) {
    const transcript = present(context.ledger.selection?.sum, 'the transcript of a secure sum');
    return step.compute(addMaskedTask.name, making.key, { options: options.secureAggregation, transcript, updates });
  }
  const task = needsEachUpdate(context) ? inspectTaskName : sumTaskName;
  const updateFormat = { model: options.model, ...updateFields(options), ...compressionField(options) };
  step.compute(task, making.key, { ...updateFormat, seed: options.seed, round, updates });
}

export const isPartTask = ({ context, event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && event.key === context.making?.key;
export const noPartInProgress = ({ context }: AggregatorArguments): boolean => context.making === null;

/** Offers the part that a task has made. In a large training, a second task first writes its list of updates. */
function offerComputedPart(step: AggregatorStep, { result }: EventOf<'computed'>): void {
  const making = present(step.state.making, 'what a part is made for');
  if (making.summed !== undefined) {
    return offerPart(step, making.summed, (result as { readonly list: BlobRef }).list);
  }
  const summed = result as unknown as PartSum;
  if (!isLargeTraining(step.state) || summed.counted.length === 0) return offerPart(step, summed);
  step.set({ making: { ...making, summed } });
  step.compute(countedLists.write.name, making.key, { rows: updatesOf(step.state, summed.counted) });
}

/** The updates that these workers have in the open round. */
function updatesOf({ workers }: AggregatorContext, counted: readonly NodeId[]): readonly CountedUpdate[] {
  const inSum = new Set(counted);
  return listWorkersWithUpdate(workers)
    .filter(({ node }) => inSum.has(node))
    .map(({ node, update: taken }) => ({ worker: node, digest: taken.update.blob, samples: taken.samples }));
}

/**
 * Handles a failed task that should have made a part. After a device failure the task is retried. Otherwise the updates
 * that it was given are refused, so that the round continues without them. Later updates go into the next part.
 */
function handleFailedPartTask(step: AggregatorStep, { key, task, reason }: EventOf<'computeFailed'>): void {
  const { workers, openRound } = step.state;
  const making = present(step.state.making, 'the part that could not be made');
  assert(key === making.key, 'the failed task is not the one that makes the part');
  step.set({ making: null });
  step.observe('task-failed', { task, round: making.round, reason });
  if (reason === deviceFailed || making.round !== openRound) return;
  const workersInTask = new Set(making.workers);
  for (const { node } of listWorkersWithUpdate(workers)) {
    if (workersInTask.has(node)) refuseUpdate(step, node, 'uncountableUpdate');
  }
}

/** The fields of a part that worker selection needs. */
function selectionFields(
  { cohort, options, workers }: AggregatorContext,
  counted: readonly CountedUpdate[],
): Pick<PartOffered, 'draw' | 'utilities' | 'tookUs'> {
  if (cohort === undefined) return {};
  if (!selectionNeedsMetrics(options)) return { draw: cohort.draw };
  const taken = counted
    .slice(0, trialsPerPartMax)
    .map(({ worker }) => findWorker(workers, worker)!.update as TakenUpdate);
  return {
    draw: cohort.draw,
    utilities: taken.map(({ utility = 0 }) => utility),
    tookUs: taken.map(({ tookUs = 0 }) => tookUs),
  };
}

function poolPersonal(
  { options, workers }: AggregatorContext,
  counted: readonly CountedUpdate[],
): Pick<PartOffered, 'personal'> {
  if (!hasPersonalModels(options.strategy)) return {};
  const scores = counted.map(({ worker }) => (findWorker(workers, worker)!.update as TakenUpdate).personal);
  return defined({ personal: poolPersonalScores(scores) });
}

/** Offers the part to the leader, unless the term, the list of serving members or the round has changed meanwhile. */
function offerPart(
  step: AggregatorStep,
  { sum = null, samples = 0, fingerprint = 0, counted, refused }: PartSum,
  list?: BlobRef,
): void {
  const making = present(step.state.making, 'what a part is made for');
  step.set({ making: null });
  const { agreement, openRound } = step.state;
  const { term, bulletin } = agreement;
  if (making.term !== term || making.version !== bulletin.version || making.round !== openRound) return;
  for (const { worker, reason, detail } of refused) refuseUpdate(step, worker, reason, { detail });
  // The sum still contains the update of a worker that was refused meanwhile, so another sum is made without it.
  const taken = updatesOf(step.state, counted);
  if (taken.length < counted.length) return;
  const complete = awaitsNoWorker(step.state) && listWorkersWithUpdate(step.state.workers).length === taken.length;
  const part: PartOffered = {
    kind: 'PartOffered',
    term,
    version: making.version,
    round: making.round,
    attempt: making.attempt,
    life: agreement.life,
    complete,
    samples,
    sum,
    fingerprint,
    ...(list === undefined ? { counted: taken } : { counted: [], list }),
    ...selectionFields(step.state, taken),
    ...poolPersonal(step.state, taken),
    ...step.state.spending,
  };
  const offered = { node: agreement.self, ...part, counted: taken };
  // Remember the offer, so that this member can recognize its own part in the leader's evidence (verifying.ts).
  const offers = step.state.offers.filter(({ round }) => round === making.round);
  const isKnown = offers.some((earlier) => earlier.samples === samples && earlier.fingerprint === fingerprint);
  step.set({ offered, offers: isKnown ? offers : [...offers, { round: making.round, samples, fingerprint }] });
  const failed = listFailed(step.state);
  if (leads(step.state)) {
    step.set({ parts: withRow(step.state.parts, failed === undefined ? offered : { ...offered, failed }) });
    stopIfQuorumIsLost(step);
  } else if (agreement.leader !== null) {
    step.send(agreement.leader, failed === undefined ? part : { ...part, failed });
  }
}

/** Records the leader's request for the updates received so far, which makes `partIsDue` true. */
function recordPartRequest(step: AggregatorStep, { from, message }: EventOf<'PartRequested'>): void {
  if (from !== step.state.agreement.leader) return;
  const { term, round, attempt } = message;
  step.set({ requested: { term, round, attempt } });
}

export const updateHandlers = { receiveUpdate, makePart, offerComputedPart, handleFailedPartTask, recordPartRequest };
