/**
 * Messages by which the aggregators of a committee share the work of a round.
 *
 * Each collects the updates of its own workers and offers them as one part; the leader adds the parts
 * up. For a mean a part is one packed sum (src/ml/merging/packed-sums.ts), for other rules the updates by name,
 * which members then ask each other for.
 */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../../kernel/blobs.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { BlobRefSchema, CountSchema, defineMessage, DigestSchema, NodeIdSchema } from '../../define.ts';
import { SignedFrameSchema, type SignedFrame } from '../../signed-frames.ts';
import { CountedUpdateSchema, workersPerFrameMax, type CountedUpdate } from '../round-commit/messages.ts';
import { orList } from '../round-commit/sizes.ts';
import { largestModel, largestSum } from '../training/blob-sizes.ts';
import { WordsSchema } from '../training/messages.ts';

/**
 * Member to leader: the merged updates of my workers for this round, in the leader's own term and version of the
 * list of serving members. `complete`: none of these workers is awaited any more.
 */
export type PartOffered = {
  kind: 'PartOffered';
  term: number;
  version: number;
  round: number;
  attempt: number;
  /** The incarnation of the member in which it made the part; a later one knows nothing of it. */
  life: number;
  complete: boolean;
  samples: number;
  /** The packed sum of a mean; null for other rules, and where nothing was counted. */
  sum: BlobRef | null;
  fingerprint: number;
  /** Which updates are in it. */
  counted: readonly CountedUpdate[];
  /** The same as a blob, where lists are blobs (round-commit/sizes.ts): `counted` then travels empty. */
  list?: BlobRef;
  /**
   * How many of its workers reported that they cannot deliver, and the most common reason. Sent in a separate frame,
   * like their reports.
   */
  failed?: FailedWorkers;
  /** With selection: the draw that `complete` refers to. */
  draw?: number;
  /**
   * For selection by utility, in the order of the counted updates: the utility of each, and how long it took to arrive.
   */
  utilities?: readonly number[];
  tookUs?: readonly number[];
};
export type FailedWorkers = { readonly workers: number; readonly reason: string };
/** Leader to member: offer what you have now, complete or not. */
export type PartRequested = { kind: 'PartRequested'; term: number; version: number; round: number; attempt: number };
/** Member to member, for rules that are not sums: I lack these updates. */
export type UpdatesRequested = { kind: 'UpdatesRequested'; round: number; attempt: number; digests: readonly string[] };
/** The reply, with the requested updates that the sender has. */
export type UpdatesSent = { kind: 'UpdatesSent'; round: number; attempt: number; updates: readonly BlobRef[] };
/** Witness to the member that counted an update: its worker sent the witness a conflicting claim. */
export type ClaimReported = { kind: 'ClaimReported'; worker: NodeId; round: number; claim: SignedFrame };
/** Member to leader: remove this worker; for an equivocation the two frames prove it. */
export type RemovalRequested = {
  kind: 'RemovalRequested';
  worker: NodeId;
  reason: 'left' | 'emptyShare' | 'equivocation';
  proof: readonly SignedFrame[];
};
/** Member to member: this worker or client keeps asking me, although I send it to you. */
export type NodeStranded = { kind: 'NodeStranded'; node: NodeId };
/** Member to all members: I do not reach my workers; give them to others. */
export type ServingDeclined = { kind: 'ServingDeclined' };

export type WorkSharingMessage =
  | PartOffered
  | PartRequested
  | UpdatesRequested
  | UpdatesSent
  | ClaimReported
  | RemovalRequested
  | NodeStranded
  | ServingDeclined;

const listOf = <S extends Schema.Constraint>(item: S, max: number) => Schema.Array(item).check(Schema.isMaxLength(max));

/** Updates that one answer may bring. */
export const updatesPerAnswerMax = 64;

/** Updates whose utilities and durations fit into the frame of one part. */
export const trialsPerPartMax = 3_000;
/** Larger claims are clamped to this, so that sums of them stay finite. */
export const utilityMax = 1e30;

export const workSharingMessages = [
  defineMessage(
    'PartOffered',
    {
      term: CountSchema,
      version: CountSchema,
      round: CountSchema,
      attempt: CountSchema,
      life: CountSchema,
      complete: Schema.Boolean,
      samples: CountSchema,
      sum: Schema.NullOr(BlobRefSchema),
      fingerprint: CountSchema,
      counted: listOf(CountedUpdateSchema, workersPerFrameMax),
      list: Schema.optionalKey(BlobRefSchema),
      failed: Schema.optionalKey(Schema.Struct({ workers: CountSchema, reason: WordsSchema })),
      draw: Schema.optionalKey(CountSchema),
      utilities: Schema.optionalKey(
        listOf(Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: utilityMax })), trialsPerPartMax),
      ),
      tookUs: Schema.optionalKey(listOf(CountSchema, trialsPerPartMax)),
    },
    ['term', 'version', 'round', 'attempt'],
    { largestBlob: orList(largestSum) },
  ),
  defineMessage(
    'PartRequested',
    { term: CountSchema, version: CountSchema, round: CountSchema, attempt: CountSchema },
    ['term', 'version', 'round', 'attempt'],
  ),
  defineMessage(
    'UpdatesRequested',
    { round: CountSchema, attempt: CountSchema, digests: listOf(DigestSchema, updatesPerAnswerMax) },
    ['round', 'attempt'],
  ),
  defineMessage(
    'UpdatesSent',
    { round: CountSchema, attempt: CountSchema, updates: listOf(BlobRefSchema, updatesPerAnswerMax) },
    ['round', 'attempt'],
    { largestBlob: largestModel },
  ),
  // A claim names no blob, and each of two frames that contradict each other may name an update.
  defineMessage(
    'ClaimReported',
    { worker: NodeIdSchema, round: CountSchema, claim: SignedFrameSchema },
    ['worker', 'round'],
    { blobsMax: 0 },
  ),
  defineMessage(
    'RemovalRequested',
    {
      worker: NodeIdSchema,
      reason: Schema.Literals(['left', 'emptyShare', 'equivocation']),
      proof: listOf(SignedFrameSchema, 2),
    },
    ['worker'],
    { largestBlob: largestModel, blobsMax: 2 },
  ),
  defineMessage('NodeStranded', { node: NodeIdSchema }, ['node']),
  defineMessage('ServingDeclined', {}),
];
