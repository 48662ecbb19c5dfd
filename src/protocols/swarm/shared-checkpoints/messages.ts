/**
 * The messages of shared checkpoints. Only `CheckpointShareGiven` carries blobs; the others pass those that wait for
 * theirs.
 */
import * as Schema from 'effect/Schema';
import { erasureSharesMax } from '../../../crypto/erasure-code.ts';
import type { BlobRef } from '../../../kernel/blobs.ts';
import {
  between,
  BlobRefSchema,
  CountSchema,
  defineMessage,
  DigestSchema,
  listOf,
  type LargestBlob,
  type MessageDefinition,
} from '../../define.ts';
import type { CheckpointName } from './rules.ts';

export const holdersMax = erasureSharesMax;
/** The most shares that a peer keeps on its disk, and again in memory for peers that are fetching. */
export const keptMax = 16;
/** A manifest of the most holders with the longest ids fits, and so does a state without its blobs. */
export const manifestBytesMax = 65_536;

/** A peer's word that it has a share of a checkpoint with so many `holders`. */
export type Offer = CheckpointName & { readonly holders: number; readonly isComplete: boolean };

/** With `asks`, the sender has not heard the receiver's own announcement. */
export type CheckpointShareSaved = {
  readonly kind: 'CheckpointShareSaved';
  readonly id: string;
  readonly asks: boolean;
};
export type CheckpointsWanted = { readonly kind: 'CheckpointsWanted'; readonly request: number };
export type CheckpointsOffered = {
  readonly kind: 'CheckpointsOffered';
  readonly request: number;
  readonly offers: readonly Offer[];
};
export type CheckpointShareWanted = { readonly kind: 'CheckpointShareWanted'; readonly id: string };
export type CheckpointShareGiven = {
  readonly kind: 'CheckpointShareGiven';
  readonly id: string;
  readonly manifest: BlobRef;
  readonly share: BlobRef;
};
export type CheckpointShareGone = { readonly kind: 'CheckpointShareGone'; readonly id: string };
export type CheckpointMessage =
  | CheckpointShareSaved
  | CheckpointsWanted
  | CheckpointsOffered
  | CheckpointShareWanted
  | CheckpointShareGiven
  | CheckpointShareGone;

const OfferSchema = Schema.Struct({
  step: CountSchema,
  id: DigestSchema,
  holders: between(1, holdersMax),
  isComplete: Schema.Boolean,
});
const urgent = { isUrgent: () => true, exact: true };

/** `stateBytes` gives the bytes of all blobs in a state. */
export const checkpointMessages = (stateBytes: LargestBlob): readonly MessageDefinition[] => [
  defineMessage('CheckpointShareSaved', { id: DigestSchema, asks: Schema.Boolean }, [], urgent),
  defineMessage('CheckpointsWanted', { request: CountSchema }, ['request'], urgent),
  defineMessage(
    'CheckpointsOffered',
    { request: CountSchema, offers: listOf(OfferSchema, keptMax) },
    ['request'],
    urgent,
  ),
  defineMessage('CheckpointShareWanted', { id: DigestSchema }, [], urgent),
  defineMessage('CheckpointShareGiven', { id: DigestSchema, manifest: BlobRefSchema, share: BlobRefSchema }, [], {
    exact: true,
    blobsMax: 2,
    largestBlob: (config) => stateBytes(config) + manifestBytesMax,
  }),
  defineMessage('CheckpointShareGone', { id: DigestSchema }, [], urgent),
];
