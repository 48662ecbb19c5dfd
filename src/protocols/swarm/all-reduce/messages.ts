/** Messages of all-reduce. A part and a member are both named by their place in the group: member i reduces part i. */
import * as Schema from 'effect/Schema';
import {
  between,
  BlobRefSchema,
  CountSchema,
  defineMessage,
  listOf,
  type LargestBlob,
  type MessageIn,
} from '../../../authoring/protocols/message-definitions.ts';
import { limits } from '../../../kernel/limits.ts';

export const membersMax: number = 64;
/** The largest weight of one member. It is low enough that the weights of a whole group add up exactly. */
export const weightMax: number = 1_000_000_000_000;
/** The numbers in the sketch of one part. */
export const sketchBuckets: number = 32;

/** No method takes more than an index and a value for each coordinate, beside a short header. */
export const partBytesMax = (length: number): number => 8 * length + 16;

/** The prepared section `swarm` holds the settings under `allReduce`. */
const largestPart: LargestBlob = (config) => {
  const length = (config as { swarm?: { allReduce?: { length: number } } }).swarm?.allReduce?.length;
  return length === undefined ? limits.blobBytesMax : Math.min(limits.blobBytesMax, partBytesMax(length));
};

const group = Schema.String.check(Schema.isMaxLength(200));
const part = between(0, membersMax - 1);

/** The weighted mean of some members' values of one part, compressed. Without contributors it has no values. */
export type Mean = Schema.Struct.Type<typeof mean>;
const mean = {
  values: Schema.NullOr(BlobRefSchema),
  weight: between(0, membersMax * weightMax),
  contributors: listOf(part, membersMax),
};

const withPart = { largestBlob: largestPart, exact: true };
const urgent = { isUrgent: () => true };

/** A member's own values, to a member that reduces the part. */
export type AllReducePartOffered = typeof partOffered.Type;
const partOffered = defineMessage(
  'PartOffered',
  { group, part, values: BlobRefSchema, weight: between(1, weightMax) },
  ['group', 'part'],
  withPart,
);

/** Asks for a `PartOffered`. */
const partRequested = defineMessage('PartRequested', { group, part }, ['group', 'part'], urgent);

/**
 * Reduce-scatter: the mean so far, to the successor in the ring. The reducer starts it empty, and gets it back last.
 */
export type PartPassed = typeof partPassed.Type;
const partPassed = defineMessage('PartPassed', { group, part, ...mean }, ['group', 'part'], withPart);

/**
 * The result of a part. `relay` asks the receiver to pass it along the ring. Without values, its reducer had too few
 * contributions.
 */
export type PartReduced = typeof partReduced.Type;
const partReduced = defineMessage(
  'PartReduced',
  { group, part, ...mean, relay: Schema.Boolean },
  ['group', 'part'],
  withPart,
);

/** Asks a reducer for the result that the ring did not bring. */
export type ResultRequested = typeof resultRequested.Type;
const resultRequested = defineMessage('ResultRequested', { group }, ['group'], urgent);

/** Answers the first message that came along the ring from a member. */
export type HopConfirmed = typeof hopConfirmed.Type;
const hopConfirmed = defineMessage('HopConfirmed', { group }, ['group'], urgent);

/** Asks for sketches under a seed that the sender kept secret until it held all results. */
export type SketchRequested = typeof sketchRequested.Type;
const sketchRequested = defineMessage('SketchRequested', { group, seed: CountSchema }, ['group'], urgent);

export type SketchOffered = typeof sketchOffered.Type;
const sketchOffered = defineMessage('SketchOffered', { group, sketches: BlobRefSchema }, ['group'], {
  largestBlob: () => 2 * 4 * sketchBuckets * membersMax,
  exact: true,
});

export const allReduceMessages = [
  partOffered,
  partRequested,
  partPassed,
  partReduced,
  resultRequested,
  hopConfirmed,
  sketchRequested,
  sketchOffered,
];
export type AllReduceMessage = MessageIn<typeof allReduceMessages>;
