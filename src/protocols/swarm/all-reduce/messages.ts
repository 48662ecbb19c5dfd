/** Messages of all-reduce. A part and a member are both named by their place in the group: member i reduces part i. */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../../kernel/blobs.ts';
import { limits } from '../../../kernel/limits.ts';
import { between, BlobRefSchema, CountSchema, defineMessage, listOf, type LargestBlob } from '../../define.ts';

export const membersMax: number = 64;
/** Of one member. The weights of a whole group add up exactly. */
export const weightMax: number = 1_000_000_000_000;
/** The numbers in the sketch of one part. */
export const sketchBuckets: number = 32;

/** The weighted mean of some members' values of one part, compressed. Without contributors it has no values. */
export type Mean = {
  readonly values: BlobRef | null;
  readonly weight: number;
  readonly contributors: readonly number[];
};

type OfPart = { readonly group: string; readonly part: number };

/** A member's own values, to a member that reduces the part. */
export type PartOffered = OfPart & { readonly kind: 'PartOffered'; readonly values: BlobRef; readonly weight: number };
/** Asks for a `PartOffered`. */
export type PartRequested = OfPart & { readonly kind: 'PartRequested' };
/**
 * Reduce-scatter: the mean so far, to the successor in the ring. The reducer starts it empty, and gets it back last.
 */
export type PartPassed = OfPart & Mean & { readonly kind: 'PartPassed' };
/**
 * The result of a part. `relay` asks the receiver to pass it along the ring. Without values, its reducer had too few
 * contributions.
 */
export type PartReduced = OfPart & Mean & { readonly kind: 'PartReduced'; readonly relay: boolean };
/** Asks a reducer for the result that the ring did not bring. */
export type ResultRequested = { readonly kind: 'ResultRequested'; readonly group: string };
/** Answers the first message that came along the ring from a member. */
export type HopConfirmed = { readonly kind: 'HopConfirmed'; readonly group: string };
/** Asks for sketches under a seed that the sender kept secret until it held all results. */
export type SketchRequested = { readonly kind: 'SketchRequested'; readonly group: string; readonly seed: number };
export type SketchOffered = { readonly kind: 'SketchOffered'; readonly group: string; readonly sketches: BlobRef };

export type AllReduceMessage =
  | PartOffered
  | PartRequested
  | PartPassed
  | PartReduced
  | ResultRequested
  | HopConfirmed
  | SketchRequested
  | SketchOffered;

/** No method takes more than an index and a value for each coordinate, beside a short header. */
export const partBytesMax = (length: number): number => 8 * length + 16;

/** The prepared section `swarm` holds the settings under `allReduce`. */
const largestPart: LargestBlob = (config) => {
  const length = (config as { swarm?: { allReduce?: { length: number } } }).swarm?.allReduce?.length;
  return length === undefined ? limits.blobBytesMax : Math.min(limits.blobBytesMax, partBytesMax(length));
};

const group = Schema.String.check(Schema.isMaxLength(200));
const part = between(0, membersMax - 1);
const mean = {
  values: Schema.NullOr(BlobRefSchema),
  weight: between(0, membersMax * weightMax),
  contributors: listOf(part, membersMax),
};
const withPart = { largestBlob: largestPart, exact: true };
const urgent = { isUrgent: () => true };

export const allReduceMessages = [
  defineMessage(
    'PartOffered',
    { group, part, values: BlobRefSchema, weight: between(1, weightMax) },
    ['group', 'part'],
    withPart,
  ),
  defineMessage('PartRequested', { group, part }, ['group', 'part'], urgent),
  defineMessage('PartPassed', { group, part, ...mean }, ['group', 'part'], withPart),
  defineMessage('PartReduced', { group, part, ...mean, relay: Schema.Boolean }, ['group', 'part'], withPart),
  defineMessage('ResultRequested', { group }, ['group'], urgent),
  defineMessage('HopConfirmed', { group }, ['group'], urgent),
  defineMessage('SketchRequested', { group, seed: CountSchema }, ['group'], urgent),
  defineMessage('SketchOffered', { group, sketches: BlobRefSchema }, ['group'], {
    largestBlob: () => 4 * sketchBuckets * membersMax,
    exact: true,
  }),
];
