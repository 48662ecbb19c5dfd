/**
 * The state of an aggregator: its Raft member, the workers that it serves, and, while it leads, the parts that the
 * other members offer.
 *
 * Only committed state is durable (protocols/learning/round-commit keeps it on disk): the model of each round, the
 * admitted workers, and the end of the training. The updates of an open round are held in memory. A worker keeps its
 * update until the next round opens, so an aggregator that takes the worker over can ask for the update again.
 */
import type { GuardArguments, RoleEvent } from '../../../authoring/actors/define.ts';
import type { SignedFrame } from '../../../authoring/protocols/signed-frames.ts';
import type { StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import { leastUpdates, type AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { sendsReplies } from '../../../ml/strategies/algorithm.ts';
import { noteBytesOf } from '../../../ml/strategies/strategy.ts';
import type { DeviceReport } from '../../../protocols/device-policy/rules.ts';
import type { MembershipMessage } from '../../../protocols/learning/membership/messages.ts';
import type { HeartbeatStatistics } from '../../../protocols/learning/membership/suspicion.ts';
import type { UnmaskedTotal } from '../../../protocols/learning/private-training/leader-acts.ts';
import type { ServerState } from '../../../protocols/learning/round-commit/carried.ts';
import type { RoundCommitState } from '../../../protocols/learning/round-commit/committee.ts';
import { firstLedger } from '../../../protocols/learning/round-commit/ledger.ts';
import type {
  CheckpointState,
  MergeEvidence,
  RoundCommitMessage,
} from '../../../protocols/learning/round-commit/messages.ts';
import { committeeOptionsOf, type CommitteeOptions } from '../../../protocols/learning/round-commit/options.ts';
import { listsAreBlobs } from '../../../protocols/learning/round-commit/sizes.ts';
import type { SecureSumMessage } from '../../../protocols/learning/secure-sum/messages.ts';
import type { Bodies, Serving } from '../../../protocols/learning/secure-sum/server.ts';
import { updateBytesOf } from '../../../protocols/learning/training/blob-sizes.ts';
import type { TrainingMessage } from '../../../protocols/learning/training/messages.ts';
import {
  declaredCount,
  declinersOf,
  trainingOptionsOf,
  type TrainingConfig,
} from '../../../protocols/learning/training/options.ts';
import { hasAllSums } from '../../../protocols/learning/training/statistics.ts';
import type { PartOffered, WorkSharingMessage } from '../../../protocols/learning/work-sharing/messages.ts';
import type { ServedWorker } from '../../../protocols/learning/work-sharing/rules.ts';
import { seatGuards } from '../../raft/seat.ts';
import { firstPresence, type Leaving, type WithPresence } from '../presence.ts';
import type { RosterTree } from '../roster-tree.ts';
import { makeNodeTable, type NodeTable } from '../roster.ts';
import { initialRaftState } from './committee-members.ts';
import type { SiteContext } from './site-context.ts';

/** A worker that has asked to join, and whose admission the leader has yet to propose. */
export type JoiningWorker = { readonly node: NodeId; readonly attempt: number };
/** Another member, as the leader's failure detector sees it. */
export type WatchedMember = { readonly node: NodeId; readonly pulse: HeartbeatStatistics; readonly suspected: boolean };
/**
 * A node that keeps sending its requests to this member, although `member` should answer them. `round` is the newest
 * round that the node knows.
 */
export type Stray = {
  readonly node: NodeId;
  readonly member: NodeId;
  readonly round: number;
  readonly sinceUs: Micros;
  readonly latestUs: Micros;
  /** The time from `sinceUs` until the node is reported. */
  readonly waitUs: Micros;
};
/** A member whose workers were assigned to other members, because it could not reach them. */
export type BypassedMember = { readonly node: NodeId; readonly sinceUs: Micros };
/** The signed digest of a worker's update, which the worker has sent to this member as its witness. */
export type WitnessClaim = { readonly node: NodeId; readonly round: number; readonly frame: SignedFrame };
/** A part as the leader holds it. While a task reads the part's list of updates, `reading` is that task's key. */
export type OfferedPart = PartOffered & { readonly node: NodeId; readonly reading?: string | null };
/** The result of the task that sums or inspects a member's updates. */
export type PartSum = {
  readonly sum?: BlobRef | null;
  readonly samples?: number;
  readonly fingerprint?: number;
  readonly counted: readonly NodeId[];
  readonly refused: readonly { readonly worker: NodeId; readonly reason: string; readonly detail?: string }[];
};
/** The results of the leader's tasks for a round: the merge, and the tasks of assessing.ts. */
export type MergeResult = ServerState & {
  readonly weights: BlobRef;
  readonly total?: BlobRef;
  readonly samples?: number;
  readonly fingerprint?: number;
  readonly accuracy?: number;
  readonly loss?: number;
  readonly history?: BlobRef;
  readonly lastCounted?: BlobRef;
  readonly unclipped?: number;
};
/** The secure sum that a leader is running (secure-sums.ts). */
export type SecureSumState = {
  /** The parts that are being unmasked. */
  readonly parts: readonly OfferedPart[];
  /** Once the parts are unmasked: the total of each group of workers. */
  readonly totals?: readonly UnmaskedTotal[];
  /** The number of groups that were dropped, because a worker in them sent a wrong vector or share. */
  readonly exposed?: number;
  /** The number of workers that were invited to the sum. The quorum is a fraction of this number. */
  readonly invited: number;
  /** The workers that sent no keys in an earlier attempt, and without which the sum was formed anew. */
  readonly passedOver?: readonly NodeId[];
  /**
   * The step of the protocol that is under way; null before the first step. The next fields track that step's requests.
   */
  readonly serving: Serving | null;
  readonly answers: Bodies;
  readonly declined: { readonly [worker: NodeId]: string };
  readonly unsent: readonly NodeId[];
  readonly inFlight: readonly NodeId[];
  readonly tries: number;
  /** Set once enough workers have answered a step, which shows that the exchange of keys has succeeded. */
  readonly hadKeys?: true;
};
/** Names one selection of workers. A round has further draws if the first draw yields too few workers. */
export type DrawOfRound = { readonly round: number; readonly draw: number };
/** The draw that a leader began last. `partRequests` is how often it had requested the round's parts by then. */
export type PendingDraw = {
  readonly key: string;
  readonly term: number;
  readonly round: number;
  readonly atUs: Micros;
  readonly partRequests: number;
};
/** The task that reads what these workers are told of a committed round (standings.ts). */
export type StandingsRequest = { readonly key: string; readonly round: number; readonly workers: readonly NodeId[] };
/** A checkpoint without its list of workers, and the key of the task that writes or reads that list. */
export type ListedCheckpoint = { readonly key: string; readonly checkpoint: CheckpointState };
/** A request for updates that is under way; its attempt is 0 until it is sent. */
export type UpdateFetch = {
  readonly node: NodeId;
  readonly round: number;
  readonly attempt: number;
  readonly digests: readonly string[];
  readonly askedUs: Micros;
};
/** Two signed frames in which a worker names different updates for one round. */
export type EquivocationProof = { readonly node: NodeId; readonly frames: readonly SignedFrame[] };

export interface AggregatorContext extends WithPresence, SiteContext {
  readonly options: TrainingConfig;
  readonly committee: CommitteeOptions;
  readonly publicKeys: { readonly [node: NodeId]: string };
  /** The number of workers that the training expects to join. */
  readonly declaredWorkers: number;
  /** In a submitted training, the nodes that have declined it. */
  readonly decliners?: readonly NodeId[];
  /**
   * The scenario's number of workers. It is set once the roster changes, because `declaredWorkers` then follows the
   * roster.
   */
  readonly foundingWorkers?: number;
  readonly removedWorkers?: readonly NodeId[];
  /**
   * This member's Raft state. Its `standing` is the member's Raft role, and its `bulletin` is the leader's list of the
   * members that serve workers.
   */
  readonly agreement: RoundCommitState;
  /** The committed state, as far as this member has applied it. */
  readonly ledger: CheckpointState;
  /**
   * The last leader that this member has heard of; null if it has heard of no leader, or if it was the leader itself.
   */
  readonly lastLeader: NodeId | null;

  // As a member.
  /** The workers that this member serves. */
  readonly workers: RosterTree<ServedWorker>;
  /** The term and version of the list of serving members from which `workers` was computed. */
  readonly assignedUnder: { readonly term: number; readonly version: number };
  /** The round whose updates this member collects; 0 while no round is open. */
  readonly openRound: number;
  /** The last round that this member opened without observing `round-opened`, since it neither served nor led. */
  readonly unobservedRound?: number | null;
  /** The part that was offered last; null before the first. */
  readonly offered: OfferedPart | null;
  /** Every part that this member offered for the open round, since the leader may have merged an earlier offer. */
  readonly offers: readonly { readonly round: number; readonly samples: number; readonly fingerprint: number }[];
  /** The leader's newest request for a part, which this member answers even if some updates are missing. */
  readonly requested: { readonly term: number; readonly round: number; readonly attempt: number };
  /** The part that a task is making, and the request that it answers; null while no part is being made. */
  readonly making: {
    readonly key: string;
    readonly term: number;
    readonly version: number;
    readonly round: number;
    readonly attempt: number;
    /** The workers whose updates the task was given. */
    readonly workers: readonly NodeId[];
    /** The sum, while the list of its updates is written as a blob. */
    readonly summed?: PartSum;
  } | null;
  /** Numbers tasks and requests, so that no two of them have the same key. */
  readonly keyCount: number;
  /** Updates of recent rounds, for rules that are not sums: from its own workers, and fetched from other members. */
  readonly heldUpdates: readonly { readonly round: number; readonly update: BlobRef }[];
  /** Requests for updates, at most one per peer. */
  readonly fetches: NodeTable<UpdateFetch>;
  /** Which peers failed to supply which updates. */
  readonly lacking: readonly { readonly node: NodeId; readonly digest: string }[];
  /** The newest claim of each worker whose witness this member is (removing.ts). */
  readonly claims: RosterTree<WitnessClaim>;
  readonly proofs: NodeTable<EquivocationProof>;
  /** The entry that is being recomputed, or null. */
  readonly verifying: { readonly index: number; readonly term: number; readonly key: string } | null;
  /**
   * `writing` is the checkpoint whose list of workers a task is writing to a blob. `reading` is the checkpoint whose
   * list a task is reading (list-tasks.ts).
   */
  readonly writing?: ListedCheckpoint | null;
  readonly reading?: ListedCheckpoint | null;
  /** Only with selection: the workers of the draw that was read last, and when its round's first draw was read. */
  readonly cohort?: DrawOfRound & { readonly workers: readonly NodeId[]; readonly sinceUs: Micros };
  readonly readingCohort?: (DrawOfRound & { readonly key: string }) | null;
  readonly readingStandings?: StandingsRequest | null;
  /** How often in a row a trainer has failed to recompute a round. */
  readonly failedVerifications?: number;
  /** When the first selection of the training was made, on this node's monotonic clock. */
  readonly firstSelectionUs?: Micros;
  /** Only with `selection.devices`: the last report of each worker. */
  readonly devices?: RosterTree<{ readonly node: NodeId; readonly device: DeviceReport }>;

  // Only once a node has failed to reach a member (bypassing-members.ts).
  /** The nodes that keep asking this member, although another member should answer them. */
  readonly strays?: RosterTree<Stray>;
  /**
   * The node that this member is probing, because another member has reported that the node cannot reach this member.
   */
  readonly probe?: { readonly node: NodeId; readonly sentUs: Micros } | null;
  /** The bypassed members, oldest first. */
  readonly bypassed?: readonly BypassedMember[];
  /** After giving up the lead, this member does not stand for election before this time. */
  readonly abstainsUntilUs?: Micros;

  // As the leader.
  readonly drawing?: PendingDraw;
  /**
   * Only with secure sums: the sum under way, the workers that sent no keys for the last sum, and the number of sums
   * that have failed in a row.
   */
  readonly secureSum?: SecureSumState | null;
  readonly absent?: readonly NodeId[];
  readonly failedSums?: number;
  /** Attempts in the open round that failed before masking, although enough workers sent keys. */
  readonly failedAttempts?: number;
  /** The workers that have asked to join, and whose admission the leader has yet to propose. */
  readonly applicants: RosterTree<JoiningWorker>;
  /** The other members, as the leader's failure detector sees them. */
  readonly watched: NodeTable<WatchedMember>;
  readonly parts: NodeTable<OfferedPart>;
  /** Counts requests for parts in one round. */
  readonly partRequests: number;
  /** Whether the open round has timed out. */
  readonly overdue: boolean;
  /** The merge that is under way, with its parts, or null. */
  readonly merging: {
    readonly key: string;
    readonly parts: readonly OfferedPart[];
    readonly merged?: MergeResult;
    /** Only a secure sum sets this field, because its evidence cannot be derived from the parts. */
    readonly evidence?: MergeEvidence;
  } | null;
  /** The clients that have subscribed to reports of the rounds and of the end. */
  readonly subscribers: readonly NodeId[];
  /** The round whose model is being evaluated; 0 while no evaluation runs. */
  readonly evaluating: number;
  /** The newest round whose evaluation has ended, with a result or with a lasting failure. */
  readonly evaluated: number;
  readonly failedSaves: number;
  /** When this node last checked for silent nodes; null before the first check. */
  readonly checkedUs: Micros | null;
  /** Why the training must stop before its last round, or the client that has asked for that; null if it need not stop. */
  readonly stopReason: string | { readonly askedBy: NodeId } | null;
}

export type AggregatorMessage =
  | MembershipMessage
  | TrainingMessage
  | RoundCommitMessage
  | WorkSharingMessage
  | SecureSumMessage;
export type AggregatorEvent = RoleEvent<AggregatorMessage, Leaving>;
/** What the aggregator's guards are called with. */
export type AggregatorArguments = GuardArguments<AggregatorContext, AggregatorEvent>;

/** The context of an aggregator that has just started, and has yet to read its disk. */
export function firstAggregatorContext(input: StartInput): AggregatorContext {
  const { config } = input;
  const options = trainingOptionsOf(config);
  const committee = committeeOptionsOf(config);
  return {
    presence: firstPresence(input),
    options,
    committee,
    publicKeys: config['publicKeys'] as { readonly [node: NodeId]: string },
    declaredWorkers: declaredCount(config, 'worker'),
    ...declinersOf(config),
    agreement: initialRaftState(input),
    ledger: firstLedger(),
    lastLeader: null,
    workers: makeNodeTable<ServedWorker>([]),
    assignedUnder: { term: 0, version: 0 },
    openRound: 0,
    offered: null,
    offers: [],
    requested: { term: 0, round: 0, attempt: 0 },
    making: null,
    keyCount: 0,
    heldUpdates: [],
    fetches: makeNodeTable<UpdateFetch>([]),
    lacking: [],
    claims: makeNodeTable<WitnessClaim>([]),
    proofs: makeNodeTable<EquivocationProof>([]),
    verifying: null,
    applicants: makeNodeTable<JoiningWorker>([]),
    watched: makeNodeTable<WatchedMember>([]),
    parts: makeNodeTable<OfferedPart>([]),
    partRequests: 0,
    overdue: false,
    merging: null,
    subscribers: [],
    evaluating: 0,
    evaluated: options.resumed?.round ?? 0,
    failedSaves: 0,
    checkedUs: null,
    stopReason: null,
  };
}

/** The guards that tell this member's Raft role. */
export const seat = seatGuards<AggregatorContext>(({ agreement }) => agreement);

/** Whether this member leads the committee. */
export const leads = ({ agreement }: AggregatorContext): boolean => agreement.standing === 'leader';
/** Whether the training has so many workers that a list of them does not fit into one message. */
export const isLargeTraining = ({ declaredWorkers }: AggregatorContext): boolean => listsAreBlobs(declaredWorkers);
/** Whether the last round is committed. */
export const hasAllRounds = ({ ledger, options }: AggregatorContext): boolean =>
  options.statistics === undefined
    ? ledger.round >= options.rounds || ledger.earlyEnd !== undefined
    : hasAllSums(options, ledger);
/** The length of a well-formed update. A single reply may have any length, up to the limit on blobs. */
export function expectedUpdateBytes({ options }: AggregatorContext, sent: BlobRef): number {
  if (sendsReplies(options.strategy)) return sent.bytes;
  return updateBytesOf(options) + (options.secureAggregation === undefined ? noteBytesOf(options.strategy) : 0);
}
/** Whether the model is so large that the aggregator avoids holding further copies of it. */
export const hasLargeModel = ({ ledger }: AggregatorContext): boolean =>
  (ledger.model?.bytes ?? 0) > limits.blobBytesMax;
/** Whether a single aggregator merges a large model's updates directly, to avoid packing and checking a sum. */
export const mergesAlone = (context: AggregatorContext): boolean =>
  context.committee.quorum === 1 && hasLargeModel(context);
/** Whether the leader merges single updates, as a rule that compares them needs. */
export const needsEachUpdate = (context: AggregatorContext): boolean =>
  (context.options.aggregate.name !== 'mean' || mergesAlone(context) || sendsReplies(context.options.strategy)) &&
  context.options.secureAggregation === undefined;
/** The fewest workers with which enough groups of a secure sum reach their threshold; 0 without secure sums. */
export const secureSumWorkersMin = ({ options: { secureAggregation, aggregate } }: AggregatorContext): number =>
  secureAggregation === undefined ? 0 : secureAggregation.threshold * leastUpdates(aggregate);
/**
 * The aggregation rule for the remaining groups of a secure sum. Each `exposed` group had a wrong vector or share, and
 * so held a Byzantine worker whom the rule need no longer tolerate.
 */
export const ruleForRemainingGroups = (
  { options: { aggregate } }: AggregatorContext,
  exposed: number,
): AggregationRule =>
  aggregate.name === 'mean' ? aggregate : { ...aggregate, byzantine: Math.max(0, aggregate.byzantine - exposed) };
/** The clipping norm of the open round under DP-FedAvg. */
export function clipOf({ options: { privacy }, ledger }: AggregatorContext): number | undefined {
  if (privacy?.mechanism !== 'dp-fedavg') return undefined;
  const adapted = privacy.adaptiveClip && ledger.carried?.clip;
  return adapted ?? privacy.clip;
}
/** Whether the end of the training is committed. */
export const isOver = (context: AggregatorContext): boolean =>
  context.ledger.stopReason !== null || hasAllRounds(context);
