/** The messages of placement. Only `WeightsGiven` carries a blob; the others pass frames that wait for theirs. */
import * as Schema from 'effect/Schema';
import type { BlobRef } from '../../../kernel/blobs.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { pieceBytesMax } from '../../../ml/transformer/shape.ts';
import {
  between,
  BlobRefSchema,
  CountSchema,
  defineMessage,
  DigestSchema,
  listOf,
  NodeIdSchema,
} from '../../define.ts';
import { DeviceReportSchema, type DeviceReport } from '../../device-policy/rules.ts';
import type { Figures, Hop, Span } from './spans.ts';

export const serverRole = 'layer-server';
export const serversMax = 64;
export const layersMax = 258;

/** The span of each server that has one, in id order. */
export type Plan = readonly Hop[];

/** What a server says of itself. Its `roundTripUs` is 0 until another server has answered it. */
export type Offer = Figures & {
  /** The digest of the manifest. */
  readonly model: string;
  readonly incarnation: number;
  /** Rises with every change within an incarnation. */
  readonly revision: number;
  readonly memoryBytes: number;
  readonly device: DeviceReport;
  readonly hasAllWeights: boolean;
  /** What it has loaded. */
  readonly serving: Span | null;
  /** Null if it goes where the plan says. Otherwise it holds `span` in every plan: it is pinned, or may not fetch. */
  readonly fixed: { readonly span: Span | null } | null;
  /** The best plan that it knows. */
  readonly plan: Plan;
};

const doubtReasons = ['silent', 'refuses', 'lies', 'overdue', 'unreachable'] as const;
export type DoubtReason = (typeof doubtReasons)[number];

/** A claim that one incarnation of a server does not serve its layers. `unreachable` means the present one. */
export type Doubt = { readonly server: NodeId; readonly incarnation: number; readonly reason: DoubtReason };

/**
 * `sentAt` is on the asker's clock. The answer repeats it as `askedAt`, which is null when a server announces a change.
 */
export type LayersAsked = { readonly kind: 'LayersAsked'; readonly sentAt: Micros; readonly doubts: readonly Doubt[] };
export type LayersOffered = { readonly kind: 'LayersOffered'; readonly askedAt: Micros | null; readonly offer: Offer };
export type WeightsWanted = { readonly kind: 'WeightsWanted'; readonly sha256: string };
export type WeightsGiven = { readonly kind: 'WeightsGiven'; readonly piece: BlobRef };
export type WeightsTaken = { readonly kind: 'WeightsTaken'; readonly sha256: string };
export type WeightsRefused = { readonly kind: 'WeightsRefused'; readonly sha256: string };
export type PlacementMessage =
  | LayersAsked
  | LayersOffered
  | WeightsWanted
  | WeightsGiven
  | WeightsTaken
  | WeightsRefused;

/** Bounds of what a server may claim. */
export const rateMax = 1e15;
export const roundTripUsMax = 60_000_000;

const span = { from: between(0, layersMax), to: between(1, layersMax) };
const SpanOrNull = Schema.NullOr(Schema.Struct(span));
const OfferSchema = Schema.Struct({
  model: DigestSchema,
  incarnation: CountSchema,
  revision: CountSchema,
  memoryBytes: CountSchema,
  flopsPerSecond: between(1, rateMax),
  bitsPerSecond: between(1, rateMax),
  roundTripUs: between(0, roundTripUsMax),
  device: DeviceReportSchema,
  hasAllWeights: Schema.Boolean,
  serving: SpanOrNull,
  fixed: Schema.NullOr(Schema.Struct({ span: SpanOrNull })),
  plan: listOf(Schema.Struct({ ...span, server: NodeIdSchema }), serversMax),
});
const DoubtSchema = Schema.Struct({
  server: NodeIdSchema,
  incarnation: CountSchema,
  reason: Schema.Literals(doubtReasons),
});
const Time = Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0));
const urgent = { isUrgent: () => true, exact: true };

export const placementMessages = [
  defineMessage('LayersAsked', { sentAt: Time, doubts: listOf(DoubtSchema, serversMax) }, [], urgent),
  defineMessage('LayersOffered', { askedAt: Schema.NullOr(Time), offer: OfferSchema }, [], urgent),
  defineMessage('WeightsWanted', { sha256: DigestSchema }, ['sha256'], urgent),
  defineMessage('WeightsGiven', { piece: BlobRefSchema }, [], {
    exact: true,
    blobsMax: 1,
    largestBlob: () => pieceBytesMax,
  }),
  defineMessage('WeightsTaken', { sha256: DigestSchema }, ['sha256'], urgent),
  defineMessage('WeightsRefused', { sha256: DigestSchema }, ['sha256'], urgent),
];
