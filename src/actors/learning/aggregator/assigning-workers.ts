/**
 * Works out which workers this aggregator serves, cuts their shards of the data, and sends them the open round.
 *
 * The assignment follows from the committed list of workers and from the leader's list of serving members, so every
 * member computes the same assignment without further messages. A member that takes over a worker asks it for its
 * update again. It recomputes the worker's shard from the same list of workers, which gives the same bytes.
 */
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { firstPulse } from '../../../protocols/learning/membership/suspicion.ts';
import { defined } from '../../../protocols/learning/round-commit/carried.ts';
import {
  admissionOf,
  changedWorkers,
  countTakingPart,
  takesPart,
  takingPart,
} from '../../../protocols/learning/round-commit/ledger.ts';
import type { CheckpointState } from '../../../protocols/learning/round-commit/messages.ts';
import { isUnderWay, lostWithLink, paceAfter, sentNow } from '../../../protocols/learning/training/transfers.ts';
import {
  isAwaitedInRound,
  membersFor,
  workersOf,
  type ServedWorker,
} from '../../../protocols/learning/work-sharing/rules.ts';
import { listRosterRows, makeRosterTree } from '../roster-tree.ts';
import { requestHeartbeatsOfSelected, withHeartbeatsExpected, withRestingFlag, withRestingFlags } from './cohort.ts';
import { isLargeTraining, isOver, leads, type AggregatorContext } from './context.ts';
import { findStanding, readStandings } from './standings.ts';
import type { AggregatorStep, EventOf } from './step.ts';
import {
  countWorkers,
  findWorker,
  withoutWorker,
  withWorker,
  workerFilter,
  workerSearch,
  workerUpdate,
} from './worker-table.ts';

export const cutTaskName = 'learning/cut-shard';
export const cutManyTaskName = 'learning/cut-shards';

/** The most shards computed concurrently; well below a node's limit on running tasks. */
const shardTasksMax = 64;

/** The member that serves a worker, and the worker's witness; undefined until a leader has listed the members. */
export function membersOfWorker(
  { agreement }: AggregatorContext,
  worker: NodeId,
): { server: NodeId; witness: NodeId | null } | undefined {
  const [server, witness] = membersFor(worker, agreement.bulletin.serving);
  return server === undefined ? undefined : { server, witness: witness ?? null };
}

/** Reassigns workers when the participants or the serving members have changed. */
export function reassignWorkers(step: AggregatorStep, contextBefore: AggregatorContext): void {
  const { agreement, ledger, assignedUnder } = step.state;
  const { bulletin, leader } = agreement;
  // Until the new term has a leader, the list is still the last leader's list. It keeps its old term, because the next
  // leader may give its first list the same version.
  const currentList = leader === null ? assignedUnder : { term: agreement.term, version: bulletin.version };
  const isSameList = assignedUnder.term === currentList.term && assignedUnder.version === currentList.version;
  if (bulletin.serving.length === 0 || (isSameList && ledger.workers === contextBefore.ledger.workers)) return;
  if (isSameList && isLargeTraining(step.state)) {
    return reassignChangedWorkers(step, changedWorkers(contextBefore.ledger, ledger));
  }
  const servedWorkers = workersOf(agreement.self, takingPart(ledger), bulletin.serving);
  const rows = servedWorkers.map(
    (node) =>
      findWorker(step.state.workers, node) ??
      newWorkerRow(step, node, { isNewlyAdmitted: !takesPart(contextBefore.ledger, node) }),
  );
  const takenOver = rows.filter(
    ({ node }) => findWorker(step.state.workers, node) === undefined && takesPart(contextBefore.ledger, node),
  );
  const excusedWorkers = listExcused(step.state.workers);
  step.set({ workers: makeRosterTree(rows), assignedUnder: currentList });
  redirectHandedOver(step, excusedWorkers);
  if (takenOver.length > 0) step.observe('workers-taken-over', { workers: takenOver.map(({ node }) => node) });
  // A resting worker may get no round for a long time. Unless it is told of its new member, its heartbeats go to the
  // old member, and this member suspects it.
  for (const { node, resting } of takenOver) {
    if (resting === true) step.send(node, { kind: 'Redirected', to: agreement.self });
  }
  cutMissingShards(step);
}

const listExcused = workerFilter(({ isExcused }) => isExcused === true);

/**
 * Tells silent workers that another member serves them now. That member tells them too, but it may be unable to reach
 * them, and only their heartbeats can reveal that (bypassing-members.ts).
 */
function redirectHandedOver(step: AggregatorStep, excusedWorkers: readonly ServedWorker[]): void {
  for (const { node } of excusedWorkers) {
    if (findWorker(step.state.workers, node) !== undefined || !takesPart(step.state.ledger, node)) continue;
    step.send(node, { kind: 'Redirected', to: present(membersOfWorker(step.state, node), 'a serving member').server });
  }
}

/**
 * The incremental form of `reassignWorkers`: thousands of workers are admitted by hundreds of entries, each of which
 * affects only a few workers.
 */
function reassignChangedWorkers(step: AggregatorStep, changedAdmissions: CheckpointState['workers']): void {
  const { agreement, ledger } = step.state;
  const nodes = changedAdmissions.map(({ worker }) => worker);
  for (const node of workersOf(agreement.self, nodes, agreement.bulletin.serving)) {
    const { workers } = step.state;
    const row = takesPart(ledger, node) ? newWorkerRow(step, node, { isNewlyAdmitted: true }) : undefined;
    step.set({ workers: row === undefined ? withoutWorker(workers, node) : withWorker(workers, row) });
  }
  cutMissingShards(step);
}

/**
 * The row of a worker that is new to this member. A newly admitted worker lacks its shard, whereas a worker that is
 * taken over from another member is assumed to hold it.
 */
function newWorkerRow(
  { state: context, mono }: AggregatorStep,
  node: NodeId,
  { isNewlyAdmitted }: { readonly isNewlyAdmitted: boolean },
): ServedWorker {
  const among = present(admissionOf(context.ledger, node), 'the admission of a worker').among;
  return withRestingFlag(context, {
    node,
    among,
    cut: 'wanted',
    shard: null,
    samples: 0,
    asked: isNewlyAdmitted ? { attempt: 0, holding: null } : null,
    holds: !isNewlyAdmitted,
    pulse: firstPulse(mono, context.options.heartbeatEvery ?? 1),
    suspected: false,
    given: null,
    opened: null,
    knownRound: 0,
    pace: context.options.firstPace ?? null,
    update: null,
    failure: null,
    previous: null,
    leaving: null,
  });
}

function shardTaskFields({
  model,
  train,
  seed,
  partition,
  sites,
  withoutData,
}: AggregatorContext['options']): ValueMap {
  return { model, train, seed, partition, ...(sites && { isAtSites: true }), ...(withoutData && { withoutData }) };
}

const lacksShard = ({ cut }: ServedWorker): boolean => cut === 'wanted';
const hasMissingShard = workerSearch(lacksShard);
const listMissingShards = workerFilter(lacksShard);
const updateMissingShards = workerUpdate(lacksShard);

/** Starts computing the missing shards, up to the concurrency limit. */
export function cutMissingShards(step: AggregatorStep): void {
  const { ledger, options, workers } = step.state;
  if (!hasMissingShard(workers)) return;
  if (isLargeTraining(step.state)) return cutShardsTogether(step);
  let underWay = listRosterRows(step.state.workers).filter(({ cut }) => cut === 'underWay').length;
  for (const row of listRosterRows(step.state.workers)) {
    if (row.cut !== 'wanted' || underWay >= shardTasksMax || ledger.workers.length < row.among) continue;
    underWay += 1;
    const keyCount = step.state.keyCount + 1;
    step.set({ keyCount, workers: withWorker(step.state.workers, { ...row, cut: 'underWay' }) });
    const input = { ...shardTaskFields(options), workers: workersOfPartition(step.state, row.among), worker: row.node };
    step.compute(cutTaskName, cutKey(row.node, keyCount), input);
  }
}

/**
 * Computes the missing shards of a large training. A task's input lists all workers among which the data are divided,
 * so one task computes all shards of that partition, and only one such task runs at a time.
 */
function cutShardsTogether(step: AggregatorStep): void {
  const { ledger, options, workers } = step.state;
  if (isAnyBeingCut(workers)) return;
  const among = listMissingShards(workers).find((row) => row.among <= ledger.workers.length)?.among;
  if (among === undefined) return;
  const markedWorkers = updateMissingShards(workers, (row) =>
    row.among === among ? { ...row, cut: 'underWay' } : row,
  );
  const keyCount = step.state.keyCount + 1;
  step.set({ keyCount, workers: markedWorkers });
  const owners = listRosterRows(markedWorkers)
    .filter(isBeingCut)
    .map(({ node }) => node);
  const input = { ...shardTaskFields(options), workers: workersOfPartition(step.state, among), owners };
  step.compute(cutManyTaskName, `shares-${keyCount}`, input);
}

/** Whether a task is computing the shard of a worker that still takes part. */
export const isBeingCut = ({ cut, leaving }: ServedWorker): boolean => cut === 'underWay' && leaving === null;
const isAnyBeingCut = workerSearch(isBeingCut);

/**
 * The workers among which the data are divided for a worker that was admitted as one of the first `among`. A declared
 * worker that is late is among them too, so that no fault changes the rows of any worker.
 */
function workersOfPartition({ ledger, options, declaredWorkers }: AggregatorContext, among: number): readonly NodeId[] {
  const admitted = ledger.workers.slice(0, among).map(({ worker }) => worker);
  const declared = options.train === null ? [] : (options.dealtTo ?? Array(declaredWorkers).keys());
  return [...new Set([...admitted, ...Array.from(declared, (index) => makeNodeId('worker', index))])];
}

/** A worker may be reassigned away and back while its shard is being computed, so the key includes the attempt. */
const cutKey = (worker: NodeId, attempt: number): string => `${worker}/${attempt}`;
/** The worker whose shard the task with this key computes. */
export const workerOfCut = (key: string): NodeId => key.slice(0, key.indexOf('/'));

/** Changes the rows of the workers that still hold an update, a failure or a signed frame of an earlier round. */
const updateWorkersOfLastRound = workerUpdate(
  ({ update, failure, previous }) => update !== null || failure !== null || previous !== null,
);

const listAwaited = workerFilter(isAwaitedInRound);

/** Opens the round after the last committed round, unless it is already open. */
export function openNextRound(step: AggregatorStep): void {
  const context = step.state;
  const { ledger, workers, openRound } = context;
  const round = ledger.round + 1;
  if (isOver(context)) {
    if (openRound !== 0) step.set({ openRound: 0, offered: null });
    return;
  }
  if (ledger.model === null || countTakingPart(ledger) === 0) return;
  if (openRound !== round) {
    const clearedWorkers = updateWorkersOfLastRound(workers, (row) => ({
      ...row,
      previous: signedUpdateOf(row),
      update: null,
      failure: null,
    }));
    step.set({ openRound: round, workers: withRestingFlags(context, clearedWorkers), offered: null });
    if (countWorkers(workers) > 0 || leads(context)) step.observe('round-opened', { round });
    else step.set({ unobservedRound: round });
  } else if (context.unobservedRound === round && leads(context)) {
    // The previous leader may have died without opening this round, so that no member has observed it.
    step.set({ unobservedRound: null });
    step.observe('round-opened', { round });
  }
  requestHeartbeatsOfSelected(step);
  for (const row of listAwaited(step.state.workers)) {
    const updatedRow = sendOpenRound(step, row);
    if (updatedRow !== undefined) step.set({ workers: withWorker(step.state.workers, updatedRow) });
  }
}

const signedUpdateOf = ({ update }: ServedWorker) => (update === null || update === 'refused' ? null : update.frame);

/** Sends the open round to one worker, under the conditions of `sendOpenRound`. */
export function openRoundFor(step: AggregatorStep, worker: NodeId, mustResend = false): void {
  const { workers } = step.state;
  const row = findWorker(workers, worker);
  const updatedRow = row === undefined ? undefined : sendOpenRound(step, row, mustResend);
  if (updatedRow !== undefined) step.set({ workers: withWorker(workers, updatedRow) });
}

/**
 * Sends the open round to a worker that owes an update, and returns the worker's new row if it has sent anything.
 *
 * Nothing is sent if the worker knows of the round or soon will. While the model of an earlier round occupies the
 * worker's link, the new model waits; otherwise a slow link would fall further and further behind. `mustResend` means
 * that the worker gave its update to another member, so it must be asked again although it knows the round.
 */
function sendOpenRound(step: AggregatorStep, row: ServedWorker, mustResend = false): ServedWorker | undefined {
  const { openRound, ledger, options } = step.state;
  if (openRound === 0 || ledger.model === null || row.resting === true) return undefined;
  if (row.cut !== 'known' || !row.holds || row.suspected || row.update !== null || row.leaving !== null) {
    return undefined;
  }
  const { opened, knownRound, pace } = row;
  if (knownRound >= openRound && !mustResend) return undefined;
  const isSameRound = opened?.round === openRound;
  const occupiesLink = opened !== null && opened.bytes > 0 && opened.round > knownRound;
  const leastWaitUs = isSameRound ? options.resendAfter : 0;
  if ((isSameRound || occupiesLink) && isUnderWay(opened, pace, leastWaitUs, step.mono)) return undefined;
  const standing = findStanding(step.state, row);
  if (standing === undefined) return void readStandings(step, () => listAwaited(step.state.workers));
  const witness = membersOfWorker(step.state, row.node)?.witness ?? null;
  const message = { kind: 'RoundOpened', round: openRound, weights: ledger.model, witness } as const;
  const broadcast = ledger.carried?.broadcast;
  step.send(row.node, { ...message, ...defined({ broadcast }), ...standing });
  const bytes = ledger.model.bytes + (broadcast?.bytes ?? 0) + (standing.addressed?.bytes ?? 0);
  const transfer = sentNow(isSameRound ? opened : null, bytes, step.mono);
  return { ...row, opened: { round: openRound, ...transfer } };
}

/** A worker's row with the newest round that it reports. If that confirms a transfer, its pace is updated too. */
export function withKnownRound(row: ServedWorker, round: number, nowUs: Micros): ServedWorker {
  const { opened, pace, knownRound } = row;
  if (round === knownRound) return row;
  const hasArrived = opened !== null && opened.bytes > 0 && opened.round === round;
  return { ...row, knownRound: round, pace: hasArrived ? paceAfter(pace, opened, nowUs) : pace };
}

/**
 * Handles a link to a worker that went down or refused a frame. Whatever was in flight to that worker may be resent,
 * and its heartbeats are expected again.
 */
export function handleLostLink(step: AggregatorStep, event: EventOf<'linkDown' | 'sendRefused'>): void {
  const node = event.type === 'linkDown' ? event.peer : event.to;
  const row = findWorker(step.state.workers, node);
  if (row === undefined) return;
  step.set({
    workers: withWorker(step.state.workers, {
      ...withHeartbeatsExpected(step, row),
      given: null,
      opened: lostWithLink(row.opened),
    }),
  });
}
