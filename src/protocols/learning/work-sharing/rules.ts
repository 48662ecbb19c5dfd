/**
 * Arithmetic of shared work: which member serves which worker, which updates count, which parts complete a round.
 *
 * Pure functions over plain values in id order. The aggregator's chart decides what to do with the answers;
 * src/ml adds updates up.
 */
import { memoizeByText } from '../../../authoring/protocols/remembered.ts';
import type { SignedFrame } from '../../../authoring/protocols/signed-frames.ts';
import { childKey, drawWord, purposes, seedKey } from '../../../kernel/draws.ts';
import { compareNodeIds, inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { PersonalScore } from '../../../ml/training/personal-scores.ts';
import type { HeartbeatStatistics } from '../membership/suspicion.ts';
import type { WorkerStanding } from '../round-commit/attendance.ts';
import { trainingMessages, toShortText, type UpdateClaimed, type UpdateSubmitted } from '../training/messages.ts';
import { countQuorum } from '../training/rules.ts';
import type { TransferPace, Transfer } from '../training/transfers.ts';
import type { FailedWorkers, PartOffered } from './messages.ts';

/** An update of the open round, with the weight that it was given and the frame that proves it. */
export type TakenUpdate = {
  readonly update: BlobRef;
  readonly samples: number;
  readonly frame: SignedFrame;
  /** Only for selection by utility. */
  readonly utility?: number;
  readonly tookUs?: number;
  readonly personal?: PersonalScore;
};

/** A round with its model, on the way to a worker. */
export type RoundInTransfer = Transfer & { readonly round: number };

/** What an aggregator knows about a worker that it serves. */
export type ServedWorker = {
  readonly node: NodeId;
  /** The number of workers among which the data were divided when this worker's share was made. */
  readonly among: number;
  /** Whether the task that computes the worker's shard is yet to be requested, in progress, or done. */
  readonly cut: 'wanted' | 'underWay' | 'known';
  readonly shard: BlobRef | null;
  /** The number of samples in the worker's share, which is the greatest weight that its update may have. */
  readonly samples: number;
  /** The worker's request to join, which is answered once the share is known; null if no request is waiting. */
  readonly asked: { readonly attempt: number; readonly holding: string | null } | null;
  /** Whether the worker is known to have its share on disk. This is assumed after a takeover from another member. */
  readonly holds: boolean;
  readonly pulse: HeartbeatStatistics;
  readonly suspected: boolean;
  /** The transfer of the share to the worker; null if the share was not sent, or may be sent again. */
  readonly given: Transfer | null;
  /** The last round that was sent to the worker; null if no round was sent, or if the worker has forgotten it. */
  readonly opened: RoundInTransfer | null;
  /** The newest round that the worker has reported knowing. */
  readonly knownRound: number;
  /** How long models take to reach the worker. */
  readonly pace: TransferPace | null;
  /** The worker's update for the open round; `refused` if it sent an update that cannot be counted. */
  readonly update: TakenUpdate | 'refused' | null;
  /** Why no update of this worker can count in the open round; null while an update still can. */
  readonly failure: string | null;
  /** The worker's signed frame of the previous round; null if no frame arrived. */
  readonly previous: SignedFrame | null;
  /** Why the worker is being removed, until the removal is committed; null if no removal is pending. */
  readonly leaving: 'left' | 'emptyShare' | 'equivocation' | null;
  /** Only if workers have state: what this one is told of the committed `round`. */
  readonly standing?: WorkerStanding & { readonly round: number };
  /** Only with selection: whether the open round goes on without this worker. */
  readonly resting?: boolean;
  /** Only with `resting: silent`: whether the worker was told to send no heartbeats, so that silence is no failure. */
  readonly isExcused?: boolean;
  /** Only with `resting: silent`: when the worker was last asked to send heartbeats again. */
  readonly calledUs?: number;
};

/**
 * Members in the order in which they serve a worker: by rendezvous hashing (D. G. Thaler, C. V. Ravishankar, "Using
 * name-based mappings to increase hit rates", 1998), so that a member's failure moves only its own workers. The first
 * serves, the second is the witness.
 */
export function membersFor(worker: NodeId, serving: readonly NodeId[]): readonly NodeId[] {
  return orderAmong(serving)(worker).slice();
}

/** Returns a test of whether `member` is a worker's witness, which is the second of the worker's `membersFor`. */
export function isWitnessOf(member: NodeId, serving: readonly NodeId[]): (worker: NodeId) => boolean {
  const orderOf = orderAmong(serving);
  return (worker) => orderOf(worker)[1] === member;
}

const root = seedKey(0, 0);

function rankMembers(worker: NodeId, serving: readonly NodeId[]): readonly NodeId[] {
  const key = childKey(root, `serve ${worker}`);
  return serving
    .map((member) => ({ member, rank: drawWord(childKey(key, member), purposes.rank) }))
    .sort((a, b) => b.rank - a.rank || compareNodeIds(a.member, b.member))
    .map(({ member }) => member);
}

/** Rankings are cached per member list: every member looks up every worker, and its own workers in each round. */
const listsRememberedMax = 32;
const orderAmongListed = memoizeByText(listsRememberedMax, (names) => {
  const serving = JSON.parse(names) as readonly NodeId[];
  return memoizeByText(limits.nodesMax, (worker) => rankMembers(worker, serving));
});

let lastLookup = { serving: [] as readonly NodeId[], orderOf: orderAmongListed('[]') };

/**
 * Compares lists by content, since a caller may have mutated one. Usually the list is the same as in the previous call.
 */
function orderAmong(serving: readonly NodeId[]): (worker: NodeId) => readonly NodeId[] {
  if (
    serving.length !== lastLookup.serving.length ||
    serving.some((member, place) => member !== lastLookup.serving[place])
  ) {
    lastLookup = { serving: [...serving], orderOf: orderAmongListed(JSON.stringify(serving)) };
  }
  return lastLookup.orderOf;
}

/** Lists the `workers` that `member` serves, in id order. */
export function workersOf(member: NodeId, workers: readonly NodeId[], serving: readonly NodeId[]): readonly NodeId[] {
  const orderOf = orderAmong(serving);
  return inIdOrder(workers.filter((worker) => orderOf(worker)[0] === member));
}

/** Whether the open round waits for this worker. */
export function isAwaitedInRound({ suspected, update, leaving, resting }: ServedWorker): boolean {
  return !suspected && update === null && leaving === null && resting !== true;
}

/** Why an update is not counted as submitted. `overweightUpdate` is counted, with the assigned weight. */
export type UpdateFault =
  | 'foreignUpdate'
  | 'lateUpdate'
  | 'futureUpdate'
  | 'unselectedUpdate'
  | 'duplicateUpdate'
  | 'conflictingUpdate'
  | 'unknownShare'
  | 'oversizedUpdate'
  | 'misshapenUpdate'
  | 'emptyUpdate'
  | 'overweightUpdate';

/** What is wrong with an update for the open round; undefined when nothing is. */
export function faultOfUpdate(
  message: Pick<UpdateSubmitted, 'round' | 'update' | 'samples'>,
  worker: ServedWorker | undefined,
  openRound: number,
  modelBytes: number,
): UpdateFault | undefined {
  if (worker === undefined || worker.leaving !== null) return 'foreignUpdate';
  if (message.round < openRound) return 'lateUpdate';
  if (message.round > openRound) return 'futureUpdate';
  if (worker.resting === true) return 'unselectedUpdate';
  if (worker.update === 'refused') return 'duplicateUpdate';
  if (worker.update !== null) return isRepeated(worker.update, message) ? 'duplicateUpdate' : 'conflictingUpdate';
  if (worker.cut !== 'known') return 'unknownShare';
  if (message.update.bytes > modelBytes) return 'oversizedUpdate';
  if (message.update.bytes < modelBytes) return 'misshapenUpdate';
  if (message.samples === 0) return 'emptyUpdate';
  return message.samples > worker.samples ? 'overweightUpdate' : undefined;
}

function isRepeated({ frame }: TakenUpdate, message: Pick<UpdateSubmitted, 'update' | 'samples'>): boolean {
  const firstStatement = statementOf(frame);
  return firstStatement?.digest === message.update.blob && firstStatement.samples === message.samples;
}

/** Whether an update is counted although something may be wrong with it. */
export function isTaken(fault: UpdateFault | undefined): boolean {
  return fault === undefined || fault === 'overweightUpdate';
}

/** Whether the sender should hear that it need not send this update again. */
export function isAcknowledged(fault: UpdateFault | undefined): boolean {
  return isTaken(fault) || fault === 'lateUpdate' || fault === 'duplicateUpdate';
}

/** What a worker has signed about its update of a round, in either kind of frame. */
export type UpdateStatement = {
  readonly worker: NodeId;
  readonly round: number;
  readonly digest: string;
  readonly samples: number;
};

/** The statement of a signed frame; undefined when it makes none, or when its message is malformed. */
export function statementOf({ from, message }: SignedFrame): UpdateStatement | undefined {
  const accepted = trainingMessages.find(({ kind }) => kind === message.kind)?.accepts(message) === true;
  const signedMessage = message as UpdateSubmitted | UpdateClaimed;
  if (!accepted || (signedMessage.kind !== 'UpdateClaimed' && signedMessage.kind !== 'UpdateSubmitted')) {
    return undefined;
  }
  const digest = signedMessage.kind === 'UpdateClaimed' ? signedMessage.digest : signedMessage.update.blob;
  return { worker: from, round: signedMessage.round, digest, samples: signedMessage.samples };
}

/**
 * Whether two frames prove that their sender contradicted itself about one round: the same worker, the same round,
 * another digest or another number of samples. Training is a function of worker, round and model, so that a restarted
 * worker sends the same statement again. Signatures are checked separately (signed-frames.ts).
 */
export function areEquivocal(first: SignedFrame, second: SignedFrame): boolean {
  // The common case; returning early saves two schema checks.
  if (first === second || first.message['round'] !== second.message['round']) return false;
  const a = statementOf(first);
  const b = statementOf(second);
  if (a === undefined || b === undefined || a.worker !== b.worker || a.round !== b.round) return false;
  return a.digest !== b.digest || a.samples !== b.samples;
}

/** Keeps the parts that count now: those that serving members made for this term, list version and round. */
export function partsNow<Part extends Pick<PartOffered, 'term' | 'version' | 'round'> & { readonly node: NodeId }>(
  parts: readonly Part[],
  now: { readonly term: number; readonly version: number; readonly round: number; readonly serving: readonly NodeId[] },
): readonly Part[] {
  return parts.filter(
    ({ node, term, version, round }) =>
      term === now.term && version === now.version && round === now.round && now.serving.includes(node),
  );
}

/** The kind of a failure is the text before the colon: the numbers and names after it differ between workers. */
const kindOfFailure = (reason: string): string => reason.split(':', 1)[0]!;

/**
 * Counts a member's workers that cannot deliver, and gives a reason of the most common kind; undefined if no worker has
 * failed.
 */
export function failedAmong(workers: readonly Pick<ServedWorker, 'failure'>[]): FailedWorkers | undefined {
  const reasons = workers.map(({ failure }) => failure).filter((failure) => failure !== null);
  if (reasons.length === 0) return undefined;
  return { workers: reasons.length, reason: mostCommon(reasons.map((reason) => ({ workers: 1, reason }))) };
}

/** The first reason of the kind that most workers report. */
function mostCommon(failed: readonly FailedWorkers[]): string {
  const counts = new Map<string, number>();
  for (const { workers, reason } of failed) {
    counts.set(kindOfFailure(reason), (counts.get(kindOfFailure(reason)) ?? 0) + workers);
  }
  const highestCount = Math.max(...counts.values());
  return failed.find(({ reason }) => counts.get(kindOfFailure(reason)) === highestCount)!.reason;
}

/**
 * Why a round can never close, because too few workers can deliver to form a quorum; undefined if it can close.
 *
 * A task that refuses its input always does, so waiting changes nothing. Byzantine workers that claim a failure have
 * the same effect as silent workers: if the remaining workers are a quorum, the round closes without them. More workers
 * must report a failure than may be Byzantine (`byzantine`).
 */
export function whyNoQuorum(
  failed: readonly FailedWorkers[],
  {
    admitted,
    share,
    byzantine,
    canServe,
  }: {
    readonly admitted: number;
    readonly share: number;
    readonly byzantine: number;
    /** Whether the aggregation rule works with this many updates. */
    readonly canServe: (updates: number) => boolean;
  },
): string | undefined {
  const unableCount = Math.min(
    admitted,
    failed.reduce((sum, { workers }) => sum + workers, 0),
  );
  const ableCount = admitted - unableCount;
  if (unableCount <= byzantine || (hasQuorum(ableCount, admitted, share) && canServe(ableCount))) return undefined;
  return toShortText(`${unableCount} of ${admitted} workers cannot train: ${mostCommon(failed)}`);
}

/** Whether `counted` updates reach the quorum, which is the fraction `share` of the `admitted` workers. */
export function hasQuorum(counted: number, admitted: number, share: number): boolean {
  return counted >= countQuorum(share, admitted);
}
