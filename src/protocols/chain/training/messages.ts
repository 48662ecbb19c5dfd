/**
 * Models and updates travel between sponsor and contributors. The chain holds their digests, which are the names of
 * their blobs.
 */
import type { BlobRef } from '../../../kernel/blobs.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { parameterCount } from '../../../ml/models/models.ts';
import { between, BlobRefSchema, defineMessage, DigestSchema } from '../../define.ts';
import { roundsMax } from '../ledger/transactions.ts';
import type { Digest } from '../simplex/votes.ts';
import { chainTrainingOptionsOf } from './options.ts';

/** The receiver trusts the id only as far as a proof of the job confirms it. */
export type JobNamed = { readonly kind: 'JobNamed'; readonly job: Digest };
export type ModelWanted = { readonly kind: 'ModelWanted'; readonly model: Digest };
export type ModelGiven = { readonly kind: 'ModelGiven'; readonly weights: BlobRef };
export type UpdateWanted = { readonly kind: 'UpdateWanted'; readonly round: number };
export type UpdateGiven = { readonly kind: 'UpdateGiven'; readonly round: number; readonly update: BlobRef };

/** Of a model, and of an update. */
export function vectorBytesOf(config: ValueMap): number {
  const { model } = chainTrainingOptionsOf(config);
  return typeof model === 'object' && 'name' in model ? 4 * parameterCount(model) : 0;
}

const round = between(1, roundsMax);
const inline = { exact: true, blobsMax: 0 };
const withVector = { exact: true, largestBlob: vectorBytesOf };

export const chainTrainingMessages = [
  defineMessage('JobWanted', {}, [], inline),
  defineMessage('JobNamed', { job: DigestSchema }, [], inline),
  defineMessage('ModelWanted', { model: DigestSchema }, [], inline),
  defineMessage('ModelGiven', { weights: BlobRefSchema }, [], withVector),
  defineMessage('UpdateWanted', { round }, ['round'], inline),
  defineMessage('UpdateGiven', { round, update: BlobRefSchema }, ['round'], withVector),
];
