/**
 * What the parties of a job give each other off the chain. The ledger holds the digests against which the receiver
 * verifies it.
 */
import type { BlobRef } from '../../../kernel/blobs.ts';
import type { Digest } from '../../chain/simplex/votes.ts';
import { between, BlobRefSchema, CountSchema, defineMessage, DigestSchema } from '../../define.ts';
import { samplesMax } from '../parameters.ts';
import { openingBytesMax } from '../work-proof/audits.ts';
import { witnessBytesMax } from '../work-proof/referee.ts';

/** The contract and all batches of a job. */
export const bundleBytesMax = 64 * 1024 * 1024;
/** Each batch costs memory and a hash, even an empty one. */
export const bundleBatchesMax = 65_536;

export type BundleWanted = { readonly kind: 'BundleWanted'; readonly job: Digest };
export type BundleGiven = { readonly kind: 'BundleGiven'; readonly job: Digest; readonly bundle: BlobRef };
/** The job's current model, or the result of its lease. */
export type StateWanted = { readonly kind: 'StateWanted'; readonly job: Digest; readonly state: Digest };
export type StateGiven = { readonly kind: 'StateGiven'; readonly job: Digest; readonly state: BlobRef };
/** `place` is that of a segment among the sampled ones. */
export type OpeningWanted = {
  readonly kind: 'OpeningWanted';
  readonly job: Digest;
  readonly lease: number;
  readonly place: number;
};
export type OpeningGiven = Omit<OpeningWanted, 'kind'> & { readonly kind: 'OpeningGiven'; readonly opening: BlobRef };

export type Wanted = BundleWanted | StateWanted | OpeningWanted;
export type Given = BundleGiven | StateGiven | OpeningGiven;

const job = DigestSchema;
const ofOpening = { job, lease: CountSchema, place: between(0, samplesMax - 1) };
const inline = { exact: true, blobsMax: 0 };
const upTo = (bytes: number) => ({ exact: true, largestBlob: () => bytes });

export const exchangeMessages = [
  defineMessage('BundleWanted', { job }, [], inline),
  defineMessage('BundleGiven', { job, bundle: BlobRefSchema }, [], upTo(bundleBytesMax)),
  defineMessage('StateWanted', { job, state: DigestSchema }, [], inline),
  defineMessage('StateGiven', { job, state: BlobRefSchema }, [], upTo(witnessBytesMax)),
  defineMessage('OpeningWanted', ofOpening, [], inline),
  defineMessage('OpeningGiven', { ...ofOpening, opening: BlobRefSchema }, [], upTo(openingBytesMax)),
];
