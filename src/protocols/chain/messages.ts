/**
 * Messages around consensus: validators catch up with each other, take transactions, and prove things to light clients.
 */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../kernel/blobs.ts';
import type { Value } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { BlobRefSchema, CountSchema, defineMessage, DigestSchema, listOf } from '../define.ts';
import { CheckpointSchema, handoversMax, HeadSchema, type Checkpoint, type Head } from './heads.ts';
import { HeaderSchema, type Header } from './ledger/blocks.ts';
import { keyLengthMax, stateBytesMax, StateProofSchema, type StateProof } from './ledger/state-tree.ts';
import { TransactionSchema, type Transaction } from './ledger/transactions.ts';
import {
  BallotSchema,
  CertificateSchema,
  EpochSchema,
  SignatureSchema,
  ViewSchema,
  type Certificate,
  type Digest,
  type SignedBallot,
} from './simplex/votes.ts';

/** Blocks in one answer, which has to fit into an entry of a live node's journal. */
export const batchBlocksMax = 200;
/** A stored block or handover, and a snapshot with the framing of its entries. */
export const storedBytesMax = 2 * limits.frameBytesMax;
export const snapshotBytesMax = stateBytesMax + 2 * 1024 * 1024;

/** Where a validator stands. `yours` is the newest vote that it holds of the receiver, which may have forgotten it. */
export type ChainStatus = {
  readonly kind: 'ChainStatus';
  readonly height: number;
  readonly epoch: number;
  readonly view: number;
  readonly asks: boolean;
  readonly yours: SignedBallot | null;
};
/** Asks for what follows `height`; null asks for a snapshot. `epoch` is that of the set which the sender trusts. */
export type HistoryWanted = { readonly kind: 'HistoryWanted'; readonly height: number | null; readonly epoch: number };
/** Final blocks of one epoch, in order. The last one has its finalization. */
export type BlocksGiven = { readonly kind: 'BlocksGiven'; readonly blocks: readonly BlobRef[] };
export type SnapshotGiven = {
  readonly kind: 'SnapshotGiven';
  readonly handovers: readonly BlobRef[];
  readonly snapshot: BlobRef;
};

/**
 * `epoch` is that of the set which the sender trusts. With `follows`, it gets each new head for `followTicks` status
 * periods.
 */
export type HeadWanted = { readonly kind: 'HeadWanted'; readonly epoch: number; readonly follows: boolean };
/** The newest head, after the handovers that lead from the receiver's epoch to that of the head. */
export type HeadGiven = { readonly kind: 'HeadGiven'; readonly handovers: readonly BlobRef[]; readonly head: Head };
export const followTicks = 10;

export type CheckpointWanted = { readonly kind: 'CheckpointWanted' };
export type CheckpointGiven = { readonly kind: 'CheckpointGiven'; readonly checkpoint: Checkpoint };

/** Asks for an entry of the newest final state. A validator does not answer before its first final block. */
export type ProofWanted = { readonly kind: 'ProofWanted'; readonly key: string };
/** `value` is null where the proof shows that the state has no such entry. */
export type ProofGiven = {
  readonly kind: 'ProofGiven';
  readonly header: Header;
  readonly certificate: Certificate;
  readonly key: string;
  readonly value: Value;
  readonly proof: StateProof;
};

/**
 * The receiver passes it on to all validators as `TransactionPassed`, or answers `TransactionRefused`. Send it again
 * until it is final.
 */
export type TransactionSubmitted = { readonly kind: 'TransactionSubmitted'; readonly transaction: Transaction };
export type TransactionPassed = { readonly kind: 'TransactionPassed'; readonly transaction: Transaction };
export type TransactionRefused = { readonly kind: 'TransactionRefused'; readonly id: Digest; readonly reason: string };

export type ChainMessage =
  | ChainStatus
  | HistoryWanted
  | BlocksGiven
  | SnapshotGiven
  | HeadWanted
  | HeadGiven
  | CheckpointWanted
  | CheckpointGiven
  | ProofWanted
  | ProofGiven
  | TransactionSubmitted
  | TransactionPassed
  | TransactionRefused;

export const StateKeySchema = Schema.String.check(Schema.isMaxLength(keyLengthMax));

const inline = { exact: true, blobsMax: 0 };
const upTo = (bytes: number) => ({ exact: true, largestBlob: () => bytes });
const handovers = listOf(BlobRefSchema, handoversMax);
const yours = Schema.NullOr(Schema.Struct({ ballot: BallotSchema, signature: SignatureSchema }));
const proved = {
  header: HeaderSchema,
  certificate: CertificateSchema,
  key: StateKeySchema,
  value: Schema.Unknown,
  proof: StateProofSchema,
};

export const chainMessages = [
  defineMessage(
    'ChainStatus',
    { height: CountSchema, epoch: EpochSchema, view: ViewSchema, asks: Schema.Boolean, yours },
    [],
    inline,
  ),
  defineMessage('HistoryWanted', { height: Schema.NullOr(CountSchema), epoch: EpochSchema }, [], inline),
  defineMessage(
    'BlocksGiven',
    { blocks: listOf(BlobRefSchema, batchBlocksMax).check(Schema.isMinLength(1)) },
    [],
    upTo(storedBytesMax),
  ),
  defineMessage('SnapshotGiven', { handovers, snapshot: BlobRefSchema }, [], upTo(snapshotBytesMax)),
  defineMessage('HeadWanted', { epoch: EpochSchema, follows: Schema.Boolean }, [], inline),
  defineMessage('HeadGiven', { handovers, head: HeadSchema }, [], upTo(storedBytesMax)),
  defineMessage('CheckpointWanted', {}, [], inline),
  defineMessage('CheckpointGiven', { checkpoint: CheckpointSchema }, [], inline),
  defineMessage('ProofWanted', { key: StateKeySchema }, [], inline),
  defineMessage('ProofGiven', proved, [], inline),
  defineMessage('TransactionSubmitted', { transaction: TransactionSchema }, [], inline),
  defineMessage('TransactionPassed', { transaction: TransactionSchema }, [], inline),
  defineMessage(
    'TransactionRefused',
    { id: DigestSchema, reason: Schema.String.check(Schema.isPattern(/^[A-Za-z]{1,64}$/u)) },
    [],
    inline,
  ),
];
