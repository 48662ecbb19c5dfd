import { record, reject, send } from '../../../authoring/actors/define.ts';
/**
 * How workers join and leave: requests, shares of the data, confirmations, departures.
 *
 * Any member may be asked. The member that serves the worker answers. The leader registers a worker that no member
 * serves yet, and the other members redirect such a worker to the leader. While the first round is awaited, requests
 * are only collected, so that the data is divided among all who asked.
 */
import { assert } from '../../../kernel/assert.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { refusalOf } from '../../../ml/rules/aggregation-rule.ts';
import { recordHeartbeat, firstPulse } from '../../../protocols/learning/membership/suspicion.ts';
import { enrolledWeightOf } from '../../../protocols/learning/private-training/enrolled-weights.ts';
import { admissionOf, countTakingPart, takesPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { workersPerEntryMax } from '../../../protocols/learning/round-commit/messages.ts';
import type { JoinRequested } from '../../../protocols/learning/training/messages.ts';
import { quorumOf } from '../../../protocols/learning/training/rules.ts';
import { isUnderWay, paceAfter, sentNow } from '../../../protocols/learning/training/transfers.ts';
import type { ServedWorker } from '../../../protocols/learning/work-sharing/rules.ts';
import { putRow, rowsIn, sizeOf } from '../roster-tree.ts';
import { rosterOf, rowOf, withRow } from '../roster.ts';
import { proposeCommand } from './agreement.ts';
import { withWorker } from './attendance.ts';
import {
  applicantsOf,
  isLarge,
  leads,
  patch,
  step,
  type AggregatorArguments,
  type AggregatorContext,
  type Applicant,
  type Draft,
} from './context.ts';
import { cutManyTask, cutShares, cutTask, isBeingCut, knowing, openFor, serverOf, workerOfCut } from './dividing.ts';
import { takeFailure } from './failures.ts';
import { ledgerLags } from './listing.ts';
import { noteStrayHeartbeat, noteStrayRequest } from './reaching.ts';
import { askForRemoval } from './removing.ts';

/** Replaces what is known of a served worker. */
export function update(draft: Draft, row: ServedWorker): void {
  draft.context = { ...draft.context, workers: withWorker(draft.context.workers, row) };
}

// Requests.

/** A worker asks to take part. It may ask again and again, and after a restart. */
export const takeApplicant = step((draft, event) => {
  if (event.type !== 'JoinRequested') return;
  const { from, message } = event;
  if (parseNodeId(from)?.role !== 'worker') return void draft.commands.push(reject('foreignApplicant', { from }));
  const row = rowOf(draft.context.workers, from);
  if (row !== undefined) return answerApplicant(draft, row, message);
  if (draft.context.ledger.model !== null) noteStrayRequest(draft, from, message.attempt);
  const admitted = admissionOf(draft.context.ledger, from);
  if (admitted === undefined || admitted.removed === 'left') return apply(draft, from, message);
  if (admitted.removed === 'emptyShare') return refuseShare(draft, from, message.attempt);
  if (admitted.removed !== '') draft.commands.push(reject('foreignApplicant', { from }));
  else redirect(draft, from);
});

/** Answers a worker that this aggregator serves with its shard, now or once that is computed. */
function answerApplicant(draft: Draft, row: ServedWorker, { attempt, holding }: JoinRequested): void {
  // A restarted worker has forgotten the open round, so it may be sent again at once.
  update(draft, { ...row, asked: { attempt, holding }, opened: null, knownRound: 0, holds: false });
  tellShare(draft, row.node);
}

/**
 * Tells a worker of its share, if it asked and the share is known; one that it holds, or that is on its way, is not
 * sent again.
 */
function tellShare(draft: Draft, worker: NodeId): void {
  const row = rowOf(draft.context.workers, worker);
  if (row === undefined || row.asked === null || row.cut !== 'known' || row.leaving !== null) return;
  const { shard, samples, asked, given, pace } = row;
  const kept = shard !== null && shard.blob === asked.holding;
  const { nowUs } = draft;
  if (!kept && isUnderWay(given, pace, 0, nowUs)) return;
  draft.commands.push(
    send(worker, { kind: 'JoinAccepted', attempt: asked.attempt, shard: kept ? null : shard, samples, kept }),
  );
  update(draft, { ...row, asked: null, given: kept || shard === null ? null : sentNow(given, shard.bytes, nowUs) });
}

function refuseShare(draft: Draft, worker: NodeId, attempt: number): void {
  draft.commands.push(send(worker, { kind: 'JoinAccepted', attempt, shard: null, samples: 0, kept: false }));
}

/** A worker that no member serves yet: the leader notes it, the others say which member leads. */
function apply(draft: Draft, from: NodeId, { attempt }: JoinRequested): void {
  if (!leads(draft.context)) return redirect(draft, from);
  if (isLarge(draft.context)) {
    patch(draft, { manyApplicants: putRow(applicantsOf(draft.context), { node: from, attempt }) });
  } else patch(draft, { applicants: withRow(draft.context.applicants, { node: from, attempt }) });
  if (!isLarge(draft.context)) admitLate(draft);
}

/**
 * Admits workers that came after the first ones. In a large training they wait until the leader's next `lookAround`;
 * otherwise each would have an entry of the log and a division of the data to itself.
 */
export function admitLate(draft: Draft): void {
  const { context } = draft;
  const { ledger, removedWorkers = [] } = context;
  // The first ones may all have been removed from the roster.
  const hasBegun =
    countTakingPart(ledger) > 0 || removedWorkers.some((node) => admissionOf(ledger, node) !== undefined);
  if (leads(context) && sizeOf(applicantsOf(context)) > 0 && hasBegun && !ledgerLags(context)) admit(draft);
}

/**
 * Redirects a worker to the member that serves it, or to the leader if it is not admitted. Does nothing if that member
 * is unknown.
 */
export function redirect(draft: Draft, from: NodeId): void {
  const { ledger, agreement } = draft.context;
  const to = takesPart(ledger, from) ? serverOf(draft.context, from)?.server : agreement.leader;
  if (to === undefined || to === null || to === agreement.self) return;
  draft.commands.push(send(from, { kind: 'Redirected', to }));
}

// Admission.

/** Proposes that all applicants take part, in as few log entries as possible. */
export const admitApplicants = step((draft) => admit(draft));

function admit(draft: Draft): void {
  const { ledger } = draft.context;
  const applicants = applicantsOf(draft.context);
  const proposed = new Set(proposedWorkers(draft.context));
  const fresh = rowsIn(applicants)
    .map(({ node }) => node)
    .filter((node) => !proposed.has(node) && !takesPart(ledger, node));
  patch(
    draft,
    isLarge(draft.context) ? { manyApplicants: rosterOf<Applicant>([]) } : { applicants: rosterOf<Applicant>([]) },
  );
  const among =
    ledger.workers.length + [...proposed, ...fresh].filter((node) => admissionOf(ledger, node) === undefined).length;
  for (let first = 0; first < fresh.length; first += workersPerEntryMax) {
    proposeCommand(draft, { kind: 'workersAdmitted', workers: fresh.slice(first, first + workersPerEntryMax), among });
  }
}

/** Workers in commands that are proposed and not committed yet. */
function proposedWorkers({ agreement, ledger }: AggregatorContext): readonly NodeId[] {
  return agreement.log.flatMap(({ index, decree }) =>
    index > ledger.index && decree.kind === 'workersAdmitted' ? decree.workers : [],
  );
}

/**
 * Whether this many workers may begin without the others: they are a quorum, and the aggregation rule works with that
 * many.
 */
const enough = (count: number, { options, declaredWorkers }: AggregatorContext): boolean =>
  count >= quorumOf(options.quorum, declaredWorkers) && refusalOf(options.aggregate, count) === undefined;

export const everybodyApplied = ({ context }: AggregatorArguments): boolean =>
  sizeOf(applicantsOf(context)) >= context.declaredWorkers;
export const enoughApplied = ({ context }: Pick<AggregatorArguments, 'context'>): boolean =>
  enough(sizeOf(applicantsOf(context)), context);
export const somebodyTakesPart = ({ context }: AggregatorArguments): boolean => countTakingPart(context.ledger) > 0;

// Shares.

const isCut = (task: string): boolean => task === cutTask || task === cutManyTask;

export const isCutEvent = ({ event }: AggregatorArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') && isCut(event.task);

type Share = Pick<ServedWorker, 'shard' | 'samples'>;
type Shares = { readonly shares: readonly (Share & { readonly worker: NodeId })[] };

/** Shards were computed. A worker with an empty one has nothing to train on. */
export const takeShare = step((draft, event) => {
  if (event.type !== 'computed') return;
  if (event.task === cutManyTask) {
    for (const share of (event.result as Shares).shares) giveShare(draft, share.worker, share);
  } else giveShare(draft, workerOfCut(event.key), event.result as Share);
  cutShares(draft);
});

function giveShare(draft: Draft, worker: NodeId, { shard, samples }: Share): void {
  const row = rowOf(draft.context.workers, worker);
  if (row === undefined || row.cut !== 'underWay') return;
  const { enrolledWeights, sites, samplesEach = sites?.samplesMax ?? samples, consent } = draft.context.options;
  const weightMax = enrolledWeights === undefined ? samplesEach : enrolledWeightOf(enrolledWeights, worker);
  update(draft, { ...row, cut: 'known', shard, samples: weightMax });
  // A worker with enrolled rows does not train on its share of the public data.
  if (samples === 0 && consent?.rows !== 'enrolled') {
    refuseShare(draft, worker, row.asked?.attempt ?? 0);
    dismiss(draft, worker);
  } else {
    tellShare(draft, worker);
    openFor(draft, worker);
  }
}

/** A worker has nothing to train on: no round waits for it from now on, and the committee is asked to remove it. */
function dismiss(draft: Draft, worker: NodeId): void {
  draft.commands.push(record('share-empty', { worker }));
  askForRemoval(draft, worker, 'emptyShare', []);
}

/**
 * Computing a shard failed. After a device failure, the next `lookAround` retries it. Any other failure would recur on
 * the same data, so the worker has nothing to train on.
 */
export const noteUncut = step((draft, event) => {
  if (event.type !== 'computeFailed') return;
  const { task, key, reason } = event;
  assert(isCut(task), 'the failed task does not cut a shard');
  const owners =
    task === cutTask ? [workerOfCut(key)] : draft.context.workers.rows.filter(isBeingCut).map(({ node }) => node);
  for (const worker of owners) {
    draft.commands.push(record('task-failed', { task, worker, reason }));
    const row = rowOf(draft.context.workers, worker);
    if (reason !== deviceFailed) dismiss(draft, worker);
    else if (row?.cut === 'underWay') update(draft, { ...row, cut: 'wanted' });
  }
  if (reason !== deviceFailed) cutShares(draft);
});

/** A worker has its share on disk and takes part from now on. */
export const takeConfirmation = step((draft, event) => {
  if (event.type !== 'JoinConfirmed') return;
  const row = rowOf(draft.context.workers, event.from);
  if (row === undefined) return redirect(draft, event.from);
  const { given, pace } = row;
  const heard = {
    ...heardOf(draft, row),
    holds: true,
    given: null,
    pace: given === null ? pace : paceAfter(pace, given, draft.nowUs),
  };
  // It may have lost the round while it joined.
  update(draft, row.holds ? heard : { ...heard, opened: null, knownRound: 0 });
  openFor(draft, event.from);
});

// Heartbeats and departures.

/** Clears the suspicion of a worker that has just been heard from. */
function heardOf({ commands, nowUs, context }: Draft, row: ServedWorker): ServedWorker {
  if (!row.suspected) return row;
  commands.push(record('worker-returned', { worker: row.node }));
  // Heartbeat intervals from before the silence do not predict later ones, and the worker may have lost the round.
  return {
    ...row,
    suspected: false,
    opened: null,
    knownRound: 0,
    pulse: firstPulse(nowUs, context.options.heartbeatEvery ?? 1),
  };
}

/** Handles a worker's heartbeat, whose round numbers show whether it has received the open round. */
export const hearHeartbeat = step((draft, event) => {
  if (event.type !== 'HeartbeatSent') return;
  const { from, message } = event;
  const row = rowOf(draft.context.workers, from);
  if (row === undefined) return answerStranger(draft, from, message.round);
  const { openRound } = draft.context;
  if (message.failure !== undefined) return takeFailure(draft, row, message.round, message.failure);
  // It sends heartbeats only with its share on disk.
  const heard = heardOf(draft, { ...row, holds: true, pulse: recordHeartbeat(row.pulse, draft.nowUs) });
  update(draft, knowing(heard, message.round, draft.nowUs));
  if (heard.update === null) openFor(draft, from, message.answered >= openRound);
});

/** A heartbeat of a worker that another member serves, or that takes no part. */
function answerStranger(draft: Draft, from: NodeId, round: number): void {
  const admitted = admissionOf(draft.context.ledger, from);
  if (admitted !== undefined && admitted.removed === '') {
    noteStrayHeartbeat(draft, from, round);
    return redirect(draft, from);
  }
  if (!leads(draft.context)) return redirect(draft, from);
  draft.commands.push(reject('foreignHeartbeat', { from }));
  if (admitted === undefined) draft.commands.push(send(from, { kind: 'JoinInvited' }));
}

/** The others go on without a site whose data or count do not fit. It may join again when that is corrected. */
export function refuseSite(draft: Draft, worker: NodeId, reason: string): void {
  if (rowOf(draft.context.workers, worker)?.leaving !== null) return;
  const warning = `${worker} is refused: ${printable(reason)}`;
  draft.commands.push(record('site-refused', { worker, reason, warning }));
  askForRemoval(draft, worker, 'left', []);
}

/** A worker leaves gracefully: it is no longer awaited, and the committee is asked to remove it. */
export const letGo = step((draft, event) => {
  if (event.type !== 'WorkerLeft') return;
  if (rowOf(draft.context.workers, event.from) === undefined) return;
  if (event.message.reason !== undefined) return refuseSite(draft, event.from, event.message.reason);
  draft.commands.push(record('worker-left', { worker: event.from }));
  askForRemoval(draft, event.from, 'left', []);
});
