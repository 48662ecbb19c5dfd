/**
 * Messages of round commit: those of Raft (protocols/raft), with the entries of a committee of aggregators.
 *
 * Entries stay small: they identify a round's model only by its SHA-256. The data from which a member obtains that
 * model are called evidence. Evidence is sent with the entry but is not part of what is committed.
 */
import * as Schema from 'effect/Schema';
import {
  between,
  BlobRefSchema,
  CountSchema,
  DigestSchema,
  listOf,
  NodeIdSchema,
  numberBetween,
} from '../../../authoring/protocols/message-definitions.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { PersonalScore } from '../../../ml/training/personal-scores.ts';
import type { Checkpoint, Entry as RaftEntry } from '../../raft/member.ts';
import {
  entriesPerFrameMax,
  membersMax,
  raftMessages,
  type CheckpointSent as RaftCheckpointSent,
  type EntriesAppended as RaftEntriesAppended,
  type RaftMessage,
} from '../../raft/messages.ts';
import { spendingFields } from '../private-training/spending.ts';
import { sumClientsMax } from '../secure-sum/options.ts';
import { largestModel, largestState, largestSum } from '../training/blob-sizes.ts';
import { listedSitesMax, WeighedSiteSchema } from '../training/contributions.ts';
import { BestSchema, EarlyEndSchema, EvaluationSchema } from '../training/early-stopping.ts';
import { PooledEvaluationSchema } from '../training/site-figures.ts';
import { FinishedModelSchema } from '../training/site-messages.ts';
import { CarriedSchema, optionalClip, SelectionSchema, serverStateFields } from './carried.ts';
import { orList, workersPerCheckpointMax, workersPerFrameMax } from './sizes.ts';

/** The most workers that one command admits: with their ids the record of an entry stays below 1 KiB. */
export const workersPerEntryMax = 32;

/** The name of a model: SHA-256 of its bytes in lower-case hexadecimal, and its length. */
export type ModelName = typeof ModelNameSchema.Type;
const ModelNameSchema = Schema.Struct({
  digest: DigestSchema,
  bytes: between(0, limits.modelBlobBytesMax),
});

/** Where a training continues an earlier one. */
export type TrainingContinuation = typeof ContinuationSchema.Type;
const ContinuationSchema = Schema.Struct({
  round: CountSchema,
  modelBefore: Schema.NullOr(BlobRefSchema),
  carried: CarriedSchema,
});

/**
 * A round's results other than its model. Members recompute `state` and `broadcast`, which are digests, and take the
 * rest from the leader.
 */
export type RoundFindings = Schema.Struct.Type<typeof roundFindings>;
const roundFindings = {
  state: Schema.optionalKey(DigestSchema),
  broadcast: Schema.optionalKey(DigestSchema),
  history: Schema.optionalKey(BlobRefSchema),
  lastCounted: Schema.optionalKey(BlobRefSchema),
  /** The pooled score of the personal models of the round's workers. */
  personal: Schema.optionalKey(PersonalScore),
  evaluation: Schema.optionalKey(EvaluationSchema),
  best: Schema.optionalKey(BestSchema),
  clip: optionalClip,
  earlyEnd: Schema.optionalKey(EarlyEndSchema),
};

/** At sites: the sites that count in a round, and those that failed. Null if they are too many, or earlier ones are unknown. */
export type RoundSites = typeof RoundSitesSchema.Type;
const RoundSitesSchema = Schema.NullOr(
  Schema.Struct({ counted: listOf(WeighedSiteSchema, listedSitesMax), failed: listOf(NodeIdSchema, listedSitesMax) }),
);

const RemovalReasonSchema = Schema.Literals(['left', 'emptyShare', 'equivocation']);

export type LogCommand = typeof LogCommandSchema.Type;
export const LogCommandSchema = Schema.Union([
  /** The no-op entry: a new leader commits one to learn what earlier terms committed (Raft §8). */
  Schema.Struct({ kind: Schema.Literal('termBegun') }),
  /** The training begins with this model, as round 0 unless it is resumed. */
  Schema.Struct({
    kind: Schema.Literal('trainingBegun'),
    model: ModelNameSchema,
    resumed: Schema.optionalKey(ContinuationSchema),
  }),
  Schema.Struct({ kind: Schema.Literal('workersSelected'), selection: SelectionSchema }),
  /**
   * These workers take part. Data are divided among the first `among` workers ever admitted, in the order of admission;
   * a worker admitted earlier keeps its share.
   */
  Schema.Struct({
    kind: Schema.Literal('workersAdmitted'),
    workers: Schema.Array(NodeIdSchema).check(Schema.isMinLength(1), Schema.isMaxLength(workersPerEntryMax)),
    among: CountSchema,
  }),
  Schema.Struct({
    kind: Schema.Literal('workerRemoved'),
    worker: NodeIdSchema,
    reason: RemovalReasonSchema,
  }),
  /** The one model of a round, learned from the updates of `attendance` of `admitted` workers. */
  Schema.Struct({
    kind: Schema.Literal('roundClosed'),
    round: CountSchema,
    model: ModelNameSchema,
    attendance: CountSchema,
    admitted: CountSchema,
    ...roundFindings,
    sites: Schema.optionalKey(RoundSitesSchema),
    ...spendingFields,
  }),
  /** What the sites found of the newest model. */
  Schema.Struct({
    kind: Schema.Literal('roundEvaluated'),
    evaluation: PooledEvaluationSchema,
    best: roundFindings.best,
    earlyEnd: roundFindings.earlyEnd,
  }),
  /** The training ends before its last round. */
  Schema.Struct({
    kind: Schema.Literal('trainingStopped'),
    reason: Schema.String.check(Schema.isMaxLength(512)),
    /** The client that has asked for the stop. Any other stop is a failure. */
    askedBy: Schema.optionalKey(NodeIdSchema),
    ...spendingFields,
  }),
]);

/** Whether a command names a model, which every member recomputes before it acknowledges the entry. */
export function namesModel(decree: LogCommand): boolean {
  return decree.kind === 'trainingBegun' || decree.kind === 'roundClosed';
}

export type WeighedUpdateRef = { readonly worker: NodeId; readonly update: BlobRef; readonly samples: number };

/** An update that a model was learned from: who sent it, its digest, and the samples that it was given. */
export type CountedUpdate = typeof CountedUpdateSchema.Type;
export const CountedUpdateSchema = Schema.Struct({ worker: NodeIdSchema, digest: DigestSchema, samples: CountSchema });

/** `among`: see workersAdmitted; `removed` is empty while the worker takes part. */
export type AdmittedWorker = typeof AdmittedWorkerSchema.Type;
export const AdmittedWorkerSchema = Schema.Struct({
  worker: NodeIdSchema,
  among: CountSchema,
  removed: Schema.String.check(Schema.isMaxLength(32)),
});

/** The part of a mean that one member collected in its incarnation `life`, as listed in the evidence of a round. */
const CollectedPartSchema = Schema.Struct({
  member: NodeIdSchema,
  life: CountSchema,
  samples: CountSchema,
  fingerprint: CountSchema,
});

/** Where lists are blobs (sizes.ts), evidence travels with no rows and names the list of each part. */
const lists = Schema.optionalKey(listOf(BlobRefSchema, membersMax));

/** `isRead` is set by a member that has filled in the rows that it needs. It is never sent. */
type WithReadMark<Sent> = Sent extends { kind: 'sums' | 'updates' } ? Sent & { readonly isRead?: true } : Sent;

/**
 * What a member recomputes the model of an entry from before it acknowledges the entry:
 * - `sums`: the sum of all parts, which added to the model before gives the model of the round;
 * - `updates`: all updates by name, for rules that are not sums; their bytes are sent separately;
 * - `totals`: the unmasked total of each group of a secure sum, but for `exposed` ones with a wrong vector or share;
 * - `model`: the model itself with the strategy's state, for a lagging member: others have recomputed it.
 */
export type MergeEvidence = WithReadMark<typeof MergeEvidenceSchema.Type>;
export const MergeEvidenceSchema = Schema.Union([
  Schema.Struct({
    kind: Schema.Literal('sums'),
    total: BlobRefSchema,
    samples: CountSchema,
    parts: listOf(CollectedPartSchema, membersMax),
    counted: listOf(CountedUpdateSchema, workersPerFrameMax),
    lists,
  }),
  Schema.Struct({
    kind: Schema.Literal('updates'),
    updates: listOf(CountedUpdateSchema, workersPerFrameMax),
    lists,
  }),
  Schema.Struct({
    kind: Schema.Literal('totals'),
    totals: listOf(BlobRefSchema, workersPerCheckpointMax),
    exposed: CountSchema,
    clip: optionalClip,
    /** Under DP-FedAvg at sites: by how many updates each total is divided, in place of the planned number. */
    expected: Schema.optionalKey(numberBetween(1, sumClientsMax)),
  }),
  Schema.Struct({ kind: Schema.Literal('model'), model: BlobRefSchema, ...serverStateFields }),
]);

/** Sent with every leader frame: the versioned list of members that serve workers. */
export type Bulletin = typeof BulletinSchema.Type;
const BulletinSchema = Schema.Struct({ version: CountSchema, serving: listOf(NodeIdSchema, membersMax) });

/** Committed state up to an entry, for a member whose log begins later (Figure 13). */
export type CheckpointState = Checkpoint & Schema.Struct.Type<typeof checkpointFields>;
const checkpointFields = {
  round: CountSchema,
  model: Schema.NullOr(BlobRefSchema),
  /** The model of the round before: an aggregation rule may use the last change. Null until a round was closed. */
  modelBefore: Schema.NullOr(BlobRefSchema),
  /** Every worker ever admitted, in the order of admission. */
  workers: listOf(AdmittedWorkerSchema, workersPerCheckpointMax),
  /** Where lists are blobs, Raft's checkpoint has no rows and names this list. A ledger always has its rows. */
  list: Schema.optionalKey(BlobRefSchema),
  stopReason: Schema.NullOr(Schema.String.check(Schema.isMaxLength(512))),
  stopAskedBy: Schema.optionalKey(NodeIdSchema),
  carried: Schema.optionalKey(CarriedSchema),
  /** The newest selection, which may be of a round that is closed. */
  selection: Schema.optionalKey(SelectionSchema),
  /** Only with sites: their newest evaluation, and the model that early stopping found best. */
  evaluation: Schema.optionalKey(PooledEvaluationSchema),
  bestModel: FinishedModelSchema.fields.best,
  lineage: FinishedModelSchema.fields.lineage,
  ...spendingFields,
  earlyEnd: Schema.optionalKey(EarlyEndSchema),
};

/** A log entry as it is sent. Its `decree` is the command that the committee applies to its state (ledger.ts). */
export type SentEntry = RaftEntry & { readonly decree: LogCommand };
export type EntriesAppended = RaftEntriesAppended<SentEntry> & {
  /** Evidence of entries of this frame, by their index. */
  readonly evidence: readonly { readonly index: number; readonly evidence: MergeEvidence }[];
  readonly bulletin: Bulletin;
};
export type CheckpointSent = RaftCheckpointSent<CheckpointState> & { readonly bulletin: Bulletin };
export type RoundCommitMessage = RaftMessage<EntriesAppended, CheckpointSent>;

export const roundCommitMessages = raftMessages({
  entry: { decree: LogCommandSchema },
  checkpoint: checkpointFields,
  announced: { bulletin: BulletinSchema },
  sentWith: {
    evidence: listOf(Schema.Struct({ index: CountSchema, evidence: MergeEvidenceSchema }), entriesPerFrameMax),
  },
  largestBlob: { ofEntries: orList(largestSum, largestState), ofCheckpoint: orList(largestModel, largestState) },
});
