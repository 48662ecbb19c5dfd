/**
 * How workers join, get their shards of the data, send heartbeats, and leave.
 *
 * A worker may ask any member. If that member serves the worker, it answers. The leader registers a worker that no
 * member serves yet, and the other members redirect such a worker to the leader. Before the first round the leader only
 * collects requests, so that the data is divided among all workers that have asked.
 */
import { assert } from '../../../kernel/assert.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { refusalOf } from '../../../ml/rules/aggregation-rule.ts';
import { siteRefused } from '../../../protocols/learning/learner/coordinator.ts';
import { recordHeartbeat, firstPulse } from '../../../protocols/learning/membership/suspicion.ts';
import { enrolledWeightOf } from '../../../protocols/learning/private-training/enrolled-weights.ts';
import { admissionOf, countTakingPart, takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { workersPerEntryMax } from '../../../protocols/learning/round-commit/messages.ts';
import type { JoinRequested } from '../../../protocols/learning/training/messages.ts';
import { countQuorum } from '../../../protocols/learning/training/rules.ts';
import { trainsAtSites } from '../../../protocols/learning/training/site-metrics.ts';
import { isUnderWay, paceAfter, sentNow } from '../../../protocols/learning/training/transfers.ts';
import type { ServedWorker } from '../../../protocols/learning/work-sharing/rules.ts';
import { putRow, listRosterRows, rowCountOf } from '../roster-tree.ts';
import { makeNodeTable } from '../roster.ts';
import {
  cutManyTaskName,
  cutMissingShards,
  cutTaskName,
  isBeingCut,
  withKnownRound,
  openRoundFor,
  membersOfWorker,
  workerOfCut,
} from './assigning-workers.ts';
import { trackStrayHeartbeat, trackStrayRequest } from './bypassing-members.ts';
import { grantRest } from './cohort.ts';
import {
  isLargeTraining,
  leads,
  type AggregatorArguments,
  type AggregatorContext,
  type JoiningWorker,
} from './context.ts';
import { handleTrainingFailure } from './failures.ts';
import { ledgerLags } from './list-tasks.ts';
import { proposeCommand } from './raft-member.ts';
import { askForRemoval } from './removing.ts';
import type { AggregatorStep, EventOf } from './step.ts';
import { findWorker, withWorker } from './worker-table.ts';

/** Replaces the row of a worker that this member serves. */
export function setWorker(step: AggregatorStep, row: ServedWorker): void {
  step.set({ workers: withWorker(step.state.workers, row) });
}

// Requests.

/** Handles a worker's request to join. A worker repeats the request until it is answered, and after each restart. */
function handleJoinRequest(step: AggregatorStep, { from, message }: EventOf<'JoinRequested'>): void {
  if (parseNodeId(from)?.role !== 'worker') return step.reject('foreignApplicant', from);
  const row = findWorker(step.state.workers, from);
  if (row !== undefined) return answerJoinRequest(step, row, message);
  if (step.state.ledger.model !== null) trackStrayRequest(step, from, message.attempt);
  const admitted = admissionOf(step.state.ledger, from);
  if (admitted === undefined || admitted.removed === 'left') return registerJoiningWorker(step, from, message);
  if (admitted.removed === 'emptyShare') return sendEmptyShard(step, from, message.attempt);
  if (admitted.removed !== '') step.reject('foreignApplicant', from);
  else redirectWorker(step, from);
}

/** Sends a worker that this aggregator serves its shard, either now or once the shard is computed. */
function answerJoinRequest(step: AggregatorStep, row: ServedWorker, { attempt, holding }: JoinRequested): void {
  // A restarted worker has forgotten the open round, so the round may be sent to it again at once.
  setWorker(step, { ...row, asked: { attempt, holding }, opened: null, knownRound: 0, holds: false });
  sendShard(step, row.node);
}

/**
 * Answers a worker's request to join once its shard is computed. A shard that the worker holds, or that is on its way,
 * is not sent again.
 */
function sendShard(step: AggregatorStep, worker: NodeId): void {
  const row = findWorker(step.state.workers, worker);
  if (row === undefined || row.asked === null || row.cut !== 'known' || row.leaving !== null) return;
  const { shard, samples, asked, given, pace } = row;
  const kept = shard !== null && shard.blob === asked.holding;
  const isShardInFlight = isUnderWay(given, pace, 0, step.mono);
  if (!kept && isShardInFlight) return;
  step.send(worker, { kind: 'JoinAccepted', attempt: asked.attempt, shard: kept ? null : shard, samples, kept });
  setWorker(step, {
    ...row,
    asked: null,
    given: kept || shard === null ? null : sentNow(given, shard.bytes, step.mono),
  });
}

function sendEmptyShard(step: AggregatorStep, worker: NodeId, attempt: number): void {
  step.send(worker, { kind: 'JoinAccepted', attempt, shard: null, samples: 0, kept: false });
}

/** Handles a worker that no member serves yet. The leader registers it, and other members redirect it. */
function registerJoiningWorker(step: AggregatorStep, from: NodeId, { attempt }: JoinRequested): void {
  if (!leads(step.state)) return redirectWorker(step, from);
  step.set({ applicants: putRow(step.state.applicants, { node: from, attempt }) });
  if (!isLargeTraining(step.state)) admitLateWorkers(step);
}

/**
 * Admits workers that asked after the first admission. In a large training they wait for the leader's next periodic
 * check, because each would otherwise need its own log entry and its own division of the data.
 */
export function admitLateWorkers(step: AggregatorStep): void {
  const context = step.state;
  const { ledger, removedWorkers = [] } = context;
  // The workers of the first admission may all have been removed from the roster since.
  const hasBegun =
    countTakingPart(ledger) > 0 || removedWorkers.some((node) => admissionOf(ledger, node) !== undefined);
  if (leads(context) && rowCountOf(context.applicants) > 0 && hasBegun && !ledgerLags(context)) {
    admitJoiningWorkers(step);
  }
}

/**
 * Redirects a worker to the member that serves it, or to the leader if it is not admitted. Does nothing if that member
 * is unknown.
 */
export function redirectWorker(step: AggregatorStep, from: NodeId): void {
  const { ledger, agreement } = step.state;
  const to = takesPart(ledger, from) ? membersOfWorker(step.state, from)?.server : agreement.leader;
  if (to === undefined || to === null || to === agreement.self) return;
  step.send(from, { kind: 'Redirected', to });
}

// Admission.

/** Proposes the admission of all workers that have asked to join, in as few log entries as possible. */
function admitJoiningWorkers(step: AggregatorStep): void {
  const { ledger, applicants } = step.state;
  const proposed = new Set(proposedWorkers(step.state));
  const newcomers = listRosterRows(applicants)
    .map(({ node }) => node)
    .filter((node) => !proposed.has(node) && !takesPart(ledger, node));
  step.set({ applicants: makeNodeTable<JoiningWorker>([]) });
  // The data are divided among this many workers: all that were admitted before, and all that are being admitted.
  const among =
    ledger.workers.length +
    [...proposed, ...newcomers].filter((node) => admissionOf(ledger, node) === undefined).length;
  for (let first = 0; first < newcomers.length; first += workersPerEntryMax) {
    proposeCommand(step, {
      kind: 'workersAdmitted',
      workers: newcomers.slice(first, first + workersPerEntryMax),
      among,
    });
  }
}

/** The workers whose admission is proposed but not committed yet. */
function proposedWorkers({ agreement, ledger }: AggregatorContext): readonly NodeId[] {
  return agreement.log.flatMap(({ index, decree }) =>
    index > ledger.index && decree.kind === 'workersAdmitted' ? decree.workers : [],
  );
}

/** Whether this many workers are a quorum of the declared workers, and enough for the aggregation rule. */
const areEnoughToBegin = (count: number, { options, declaredWorkers }: AggregatorContext): boolean =>
  count >= countQuorum(options.quorum, declaredWorkers) && refusalOf(options.aggregate, count) === undefined;

export const allWorkersAskedToJoin = ({ context }: AggregatorArguments): boolean =>
  rowCountOf(context.applicants) >= context.declaredWorkers;
export const enoughWorkersAskedToJoin = ({ context }: Pick<AggregatorArguments, 'context'>): boolean =>
  areEnoughToBegin(rowCountOf(context.applicants), context);
export const hasParticipants = ({ context }: AggregatorArguments): boolean => countTakingPart(context.ledger) > 0;

// Shards.

const isShardTaskName = (task: string): boolean => task === cutTaskName || task === cutManyTaskName;

export const isShardTask = ({ event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && isShardTaskName(event.task);

type CutShard = Pick<ServedWorker, 'shard' | 'samples'>;
type CutShards = { readonly shares: readonly (CutShard & { readonly worker: NodeId })[] };

/** Hands the shards that a task has cut to their workers, and starts to cut the next ones. */
function distributeShards(step: AggregatorStep, { task, result, key }: EventOf<'computed'>): void {
  if (task === cutManyTaskName) {
    for (const shard of (result as CutShards).shares) assignShard(step, shard.worker, shard);
  } else assignShard(step, workerOfCut(key), result as CutShard);
  cutMissingShards(step);
}

/** Stores a worker's shard and the most that its update may weigh, then sends it the shard and the open round. */
function assignShard(step: AggregatorStep, worker: NodeId, { shard, samples }: CutShard): void {
  const row = findWorker(step.state.workers, worker);
  if (row === undefined || row.cut !== 'underWay') return;
  const { enrolledWeights, sites, samplesEach = sites?.samplesMax ?? samples, consent } = step.state.options;
  const weightMax = enrolledWeights === undefined ? samplesEach : enrolledWeightOf(enrolledWeights, worker);
  setWorker(step, { ...row, cut: 'known', shard, samples: weightMax });
  // A worker with enrolled rows trains on those, so an empty shard of the public data does not matter to it.
  if (samples === 0 && consent?.rows !== 'enrolled') {
    sendEmptyShard(step, worker, row.asked?.attempt ?? 0);
    removeWorkerWithoutData(step, worker);
  } else {
    sendShard(step, worker);
    openRoundFor(step, worker);
  }
}

/** Asks the committee to remove a worker that has nothing to train on. No round waits for that worker any more. */
function removeWorkerWithoutData(step: AggregatorStep, worker: NodeId): void {
  step.observe('share-empty', { worker });
  askForRemoval(step, worker, 'emptyShare');
}

/**
 * Handles a failed task that should have computed shards. After a device failure, the next periodic check retries the
 * task. Any other failure would recur on the same data, so the workers of those shards are removed.
 */
function handleFailedShardTask(step: AggregatorStep, { task, key, reason }: EventOf<'computeFailed'>): void {
  assert(isShardTaskName(task), 'the failed task does not cut a shard');
  const owners =
    task === cutTaskName
      ? [workerOfCut(key)]
      : listRosterRows(step.state.workers)
          .filter(isBeingCut)
          .map(({ node }) => node);
  for (const worker of owners) {
    step.observe('task-failed', { task, worker, reason });
    const row = findWorker(step.state.workers, worker);
    if (reason !== deviceFailed) removeWorkerWithoutData(step, worker);
    else if (row?.cut === 'underWay') setWorker(step, { ...row, cut: 'wanted' });
  }
  if (reason !== deviceFailed) cutMissingShards(step);
}

/**
 * Whether a worker's shard may still be on its way over a slow line. A worker sends no heartbeat before it has its
 * shard, so its silence says nothing yet. A broken link ends the transfer at once. One worker's line may be slower than
 * the network that the defaults follow from, so the transfer may take all the time that the first round has.
 */
export function isReceivingShard({ state, mono }: AggregatorStep, { holds, given }: ServedWorker): boolean {
  const { shardsGraceUs = 0, resendAfter, joinTimeout } = state.options;
  const transferMaxUs = Math.max(shardsGraceUs, resendAfter, joinTimeout ?? Infinity);
  return !holds && given !== null && mono - given.firstUs < transferMaxUs;
}

/** A worker confirms that its shard is on its disk, so it can be sent the open round. */
function handleJoinConfirmation(step: AggregatorStep, { from }: EventOf<'JoinConfirmed'>): void {
  const row = findWorker(step.state.workers, from);
  if (row === undefined) return redirectWorker(step, from);
  const { given, pace } = row;
  const periodUs = step.state.options.heartbeatEvery ?? Infinity;
  const hasWaitedForShard = isReceivingShard(step, row) && step.mono - row.pulse.heardUs > periodUs;
  const updatedRow = {
    ...clearSuspicion(step, row),
    // That wait must not count as silence before the first heartbeat.
    ...(hasWaitedForShard && { pulse: firstPulse(step.mono, periodUs) }),
    holds: true,
    given: null,
    pace: given === null ? pace : paceAfter(pace, given, step.mono),
  };
  // The worker may have lost the open round while it joined.
  setWorker(step, row.holds ? updatedRow : { ...updatedRow, opened: null, knownRound: 0 });
  openRoundFor(step, from);
}

// Heartbeats and departures.

/** Clears the suspicion of a worker that has just been heard from. */
function clearSuspicion(step: AggregatorStep, row: ServedWorker): ServedWorker {
  if (!row.suspected) return row;
  step.observe('worker-returned', { worker: row.node });
  // Heartbeat intervals from before the silence do not predict later ones, and the worker may have lost the round.
  return {
    ...row,
    suspected: false,
    opened: null,
    knownRound: 0,
    pulse: firstPulse(step.mono, step.state.options.heartbeatEvery ?? 1),
  };
}

/** Handles a worker's heartbeat, whose round numbers show whether it has received the open round. */
function handleHeartbeat(step: AggregatorStep, { from, message }: EventOf<'HeartbeatSent'>): void {
  const row = findWorker(step.state.workers, from);
  if (row === undefined) return answerUnservedWorker(step, from, message.round);
  const { openRound } = step.state;
  if (message.failure !== undefined) return handleTrainingFailure(step, row, message.round, message.failure);
  // A worker sends heartbeats only once its shard is on its disk.
  const updatedRow = clearSuspicion(step, { ...row, holds: true, pulse: recordHeartbeat(row.pulse, step.mono) });
  setWorker(step, withKnownRound(updatedRow, message.round, step.mono));
  // A worker that has a receipt for the open round will not send its update again unless it is asked to.
  const mustResend = message.answered >= openRound;
  if (updatedRow.update === null) openRoundFor(step, from, mustResend);
  grantRest(step, from, message.round);
}

/** Answers the heartbeat of a worker that another member serves, or that is not admitted. */
function answerUnservedWorker(step: AggregatorStep, from: NodeId, round: number): void {
  const admitted = admissionOf(step.state.ledger, from);
  if (admitted !== undefined && admitted.removed === '') {
    trackStrayHeartbeat(step, from, round);
    return redirectWorker(step, from);
  }
  if (!leads(step.state)) return redirectWorker(step, from);
  step.reject('foreignHeartbeat', from);
  // A site that was dropped for its silence does not know that it has left.
  const wasDropped = admitted?.removed === 'left' && trainsAtSites(step.state.options);
  if (admitted === undefined || wasDropped) step.send(from, { kind: 'JoinInvited' });
}

/** Removes a site whose data or sample count does not fit the training. It may join again once that is corrected. */
export function refuseSite(step: AggregatorStep, worker: NodeId, reason: string): void {
  if (findWorker(step.state.workers, worker)?.leaving !== null) return;
  step.issue(siteRefused(worker, reason));
  askForRemoval(step, worker, 'left');
}

/** Asks the committee to remove a worker that has announced its departure. No round waits for that worker any more. */
function removeWorker(step: AggregatorStep, { from, message }: EventOf<'WorkerLeft'>): void {
  if (findWorker(step.state.workers, from) === undefined) return;
  if (message.reason !== undefined) return refuseSite(step, from, message.reason);
  step.observe('worker-left', { worker: from });
  askForRemoval(step, from, 'left');
}

export const joiningHandlers = {
  handleJoinRequest,
  admitJoiningWorkers,
  distributeShards,
  handleFailedShardTask,
  handleJoinConfirmation,
  handleHeartbeat,
  removeWorker,
};
