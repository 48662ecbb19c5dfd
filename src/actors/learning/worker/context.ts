/** The worker's context, its events, its two records on disk, and its section of a scenario. */
import * as Schema from 'effect/Schema';
import type { GuardArguments, RoleEvent } from '../../../authoring/actors/define.ts';
import type { SectionDefinition } from '../../../authoring/protocols/define.ts';
import { CountOrOff, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import { present } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { StartInput } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Kept } from '../../../ml/tasks/local-training.ts';
import type { DeviceReport } from '../../../protocols/device-policy/rules.ts';
import type { OpenedForRound } from '../../../protocols/learning/learner/row-access.ts';
import { hostSettingsOf, type HostSettings, type TrainingNode } from '../../../protocols/learning/learner/site.ts';
import type { MembershipMessage } from '../../../protocols/learning/membership/messages.ts';
import type { OwnSpending } from '../../../protocols/learning/private-training/step-count.ts';
import type { TrainingBasis } from '../../../protocols/learning/private-training/worker-acts.ts';
import type { SecureSumMessage } from '../../../protocols/learning/secure-sum/messages.ts';
import { onlyWithinRounds } from '../../../protocols/learning/training/idle-keys.ts';
import type { TrainingMessage } from '../../../protocols/learning/training/messages.ts';
import { trainingOptionsOf, type TrainingConfig } from '../../../protocols/learning/training/options.ts';
import { restsSilently } from '../../../protocols/learning/training/participation.ts';
import { resumedStateOf } from '../../../protocols/learning/training/resumed.ts';
import type { MeasuredFigures, SiteReport } from '../../../protocols/learning/training/site-figures.ts';
import type { SiteRequest } from '../../../protocols/learning/training/site-messages.ts';
import type { TransferPace, Transfer } from '../../../protocols/learning/training/transfers.ts';
import { firstPresence, type Leaving, type WithPresence } from '../presence.ts';

/** The key of the record on disk that holds the worker's shard, and the aggregator that sent it. */
export const shardKey = 'shard';
export type StoredShard = {
  readonly aggregator: NodeId;
  readonly shard: BlobRef | null;
  readonly samples: number;
  /**
   * Under `consent`, this replaces the shard. `rows` has the shard's rows, encrypted for each person, or null if the
   * vault refused. `of` is the shard's digest.
   */
  readonly sealed?: { readonly rows: BlobRef | null; readonly of: string | null };
};

/** The digest of the shard on a worker's disk, which an aggregator therefore need not send again. */
export const heldDigestOf = (storedShard: StoredShard | null): string | null =>
  storedShard?.sealed?.of ?? storedShard?.shard?.blob ?? null;

/**
 * What a worker carries from round to round: the state of its local training, such as personal layers or control
 * variates, and the residual of error feedback.
 */
export type WorkerState = Kept & { readonly residual?: BlobRef };

/** A worker's state after the last round that has counted it (settling.ts). */
export type CommittedState = {
  readonly round: number;
  readonly kept: WorkerState | null;
  /** Set if a round has counted a state that the worker no longer has. */
  readonly isLost?: boolean;
};

/**
 * The key of the record on disk that holds the result of the last training. Only some workers save it (training.ts).
 */
export const trainedKey = 'trained';
export type TrainedRound = {
  readonly round: number;
  readonly update: BlobRef;
  readonly samples: number;
  readonly kept: WorkerState | null;
  /** The state to which the worker returns if the round does not count the update. */
  readonly before?: CommittedState;
  /** Under an algorithm at a site: names the rows from which these states were computed. Null once they are dropped. */
  readonly rowsName?: string | null;
  /**
   * Set if repeating the training may give another update, as on an accelerator. It names the arithmetic that was used.
   */
  readonly numerics?: string;
  /** Set once the update is compressed. */
  readonly compressed?: true;
  /**
   * With secure sums: the model that the worker trained on. After a restart the round may be opened with another model.
   */
  readonly basis?: TrainingBasis;
  /** The metrics for the `client-trained` observation. */
  readonly figures: Readonly<Record<string, number>>;
  /** A site's training metrics, which it reports together with its evaluation of this round. */
  readonly measured?: MeasuredFigures;
  /** Models that remain to be evaluated; always empty on disk. */
  readonly toEvaluate: readonly { readonly name: string; readonly weights: BlobRef; readonly test: BlobRef | null }[];
};

export { hostSettingsOf, type HostSettings };

/** A site's evaluation of the model of a round. The report goes to `asker`, the aggregator that asked for it last. */
export type SiteEvaluation = {
  readonly round: number;
  readonly asker: NodeId;
  readonly phase: 'computing' | 'interrupted' | 'done';
  readonly report: SiteReport;
  /** Holds the model while the vault is asked for the noise of its score. */
  readonly weights?: BlobRef;
};

export interface WorkerContext extends WithPresence, HostSettings {
  readonly options: TrainingConfig;
  /** The round after whose update the worker leaves; null if it stays. */
  readonly leaveAfterRound: number | null;
  /** The aggregator that serves this worker: it gets the heartbeats and the updates. */
  readonly aggregator: NodeId | null;
  /** The aggregators that have failed to answer since the worker last got an answer from any aggregator. */
  readonly avoided: readonly NodeId[];
  /** Redirects that were followed in the present attempt. */
  readonly redirects: number;
  /** A second aggregator, which receives the digest of the update. */
  readonly witness: NodeId | null;
  /** The worker's shard; null until it has received a shard. For the quadratic model, a shard has no data. */
  readonly storedShard: StoredShard | null;
  /** Attempts of the current request, from 1; the count continues from seeking an aggregator through joining. */
  readonly attempt: number;
  /** The newest round that was opened for this worker, and the model of that round. */
  readonly round: number;
  readonly weights: BlobRef | null;
  /** What the strategy's server sent with that model. */
  readonly broadcast?: BlobRef;
  /** What it sent to this worker alone. */
  readonly addressed?: BlobRef;
  /** The strategy's state, the personal layers and the residual. From a reply to the next round, it is provisional. */
  readonly kept?: WorkerState | null;
  /** The state that belongs to `settledRound`, the newest committed round of which the worker has heard. */
  readonly committed?: CommittedState;
  readonly settledRound?: number;
  /** The result of the last training, if that needed further steps (training.ts). */
  readonly trained?: TrainedRound;
  /** The sealed rows that the node's owner has enrolled. */
  readonly enrolled?: BlobRef;
  /** The rows that the vault has opened for a round. They are dropped when the training ends. */
  readonly opened?: OpenedForRound | null;
  /** What the vault has counted as spent of the privacy budget. The finished model states it. */
  readonly spending?: OwnSpending;
  /** The update of the present round, once it may be sent, and its weight. */
  readonly update: BlobRef | null;
  readonly samples: number;
  /** Why there will be no update in this round; null while one is still possible. */
  readonly failure: string | null;
  /** The transfer of the update, while the worker waits for a receipt. */
  readonly submitted: (Transfer & { readonly to: NodeId }) | null;
  /** How long updates take to reach the aggregator; null until a transfer has been measured. */
  readonly pace: TransferPace | null;
  /** The number of heartbeats that the worker has sent since it last heard from an aggregator. */
  readonly unansweredHeartbeats: number;
  /** Whether the worker's aggregator is silent, so that the worker is about to ask another aggregator who serves it. */
  readonly isLookingForAggregator: boolean;
  /** The newest round in which the worker's update was acknowledged. */
  readonly acknowledgedRound: number;
  /** The number of heartbeats sent so far, which is also the sequence number of the last heartbeat. */
  readonly heartbeats: number;
  /** The last round that the worker refused after a restart, because its disk has a later round. */
  readonly refusedRound?: number;
  /** The last report of the worker's device; only with `selection.devices`. */
  readonly device?: DeviceReport;
  /** The state of the test of a site's trainer on made-up rows (trial.ts); undefined if there is no such test. */
  readonly trial?: 'running' | 'passed' | 'failed';
  /** Whether a training runs. It is set only if rounds wait for workers that still compute. */
  readonly isTraining?: boolean;
  /** The site's newest evaluation of a committed model. */
  readonly evaluation?: SiteEvaluation;
  /** The model that the site has asked an aggregator to send. The site does not ask again before `untilUs`. */
  readonly wanted?: SiteRequest & { readonly untilUs: Micros };
  /** The round of the finished model that the site has received. */
  readonly finishedModelRound?: number;
  /** The finished model while the site compares it, and the aggregator that awaits the site's confirmation. */
  readonly comparing?: { readonly round: number; readonly weights: BlobRef; readonly asker: NodeId } | null;
  /** The round of the model that the site has compared. */
  readonly comparedRound?: number;
}

export type WorkerEvent = RoleEvent<MembershipMessage | TrainingMessage | SecureSumMessage, Leaving | ShardHeld>;
/** What the worker's guards are called with. */
export type WorkerArguments = GuardArguments<WorkerContext, WorkerEvent>;
/** The shard is on disk, so the worker takes part from now on. */
export type ShardHeld = { readonly type: 'ShardHeld' };

/** The fields that any answer of an aggregator resets. Spread them last, because V8 is slow to add fields to a copy. */
export const resetOnAnswer = {
  unansweredHeartbeats: 0,
  isLookingForAggregator: false,
  avoided: [],
  redirects: 0,
} as const;

/** The aggregator that serves a worker. Call it only once the worker has found an aggregator. */
export const aggregatorOf = ({ aggregator }: WorkerContext): NodeId =>
  present(aggregator, 'the aggregator of a worker');

/** The context of a worker that has just started, and has yet to read its disk. */
export function firstWorkerContext(input: StartInput): WorkerContext {
  const { leaveAfterRound } = input.config[workerSection.key] as { leaveAfterRound: number | null };
  const options = trainingOptionsOf(input.config);
  const presence = firstPresence(input);
  const kept = resumedStateOf(input.config, presence.self) as WorkerState | undefined;
  return {
    // A worker that rests silently does not announce itself to the bootstraps, because it would have to keep repeating
    // the announcement. No node needs to look the worker up there.
    presence: restsSilently(options) ? { ...presence, isUnlisted: true } : presence,
    options,
    leaveAfterRound,
    aggregator: null,
    avoided: [],
    redirects: 0,
    witness: null,
    storedShard: null,
    attempt: 0,
    round: 0,
    weights: null,
    update: null,
    samples: 0,
    failure: null,
    submitted: null,
    pace: options.firstPace ?? null,
    unansweredHeartbeats: 0,
    isLookingForAggregator: false,
    acknowledgedRound: 0,
    heartbeats: 0,
    ...(kept && { kept }),
    ...(kept && options.isTransactional && { committed: { round: options.resumed!.round, kept } }),
    ...hostSettingsOf(input.config),
  };
}

/** The record of the shard among those that a worker has read from its disk. */
export function storedShardOf(records: ValueMap): StoredShard | undefined {
  return records[shardKey] as unknown as StoredShard | undefined;
}

/** The section `worker` of a scenario. */
export const workerSection: SectionDefinition = {
  key: 'worker',
  about: 'Options of the workers alone.',
  schema: Schema.Struct({
    leaveAfterRound: withDefault(CountOrOff, 'off').annotateKey({
      description: 'The round after whose update every worker leaves in order.',
    }),
  }),
  idleKeys: [onlyWithinRounds('leaveAfterRound')],
};

/**
 * Whether the scenario asks for consent, differential privacy or secure aggregation. A site asks its vault before it
 * trains even without these.
 */
export const protectsUpdate = ({ options }: WorkerContext): boolean =>
  options.consent !== undefined || options.privacy !== undefined || options.secureAggregation !== undefined;

/** The round and the model that an update belongs to. */
export const basisOf = ({ round, weights, broadcast }: WorkerContext): TrainingBasis => ({
  round,
  model: present(weights, 'the model of the round').blob,
  broadcast: broadcast?.blob ?? '',
});

/** Describes this worker for the functions of protocols/learning/learner, which all learning roles share. */
export function learnerSiteOf(context: WorkerContext): TrainingNode {
  const { presence, options, enrolled, storedShard } = context;
  const sealedRows = options.consent?.rows === 'enrolled' ? enrolled : storedShard?.sealed?.rows;
  return { self: presence.self, options, host: context, sealedRows: sealedRows ?? null };
}
