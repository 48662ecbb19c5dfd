/**
 * A layer server's state for the placement of layers. Nothing is saved: a server that restarts measures its speed and
 * fetches its weights again.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { DeviceReading } from '../../../kernel/node/device.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { DevicePolicy } from '../../device-policy/options.ts';
import type { DeviceReport } from '../../device-policy/rules.ts';
import type { Offer, Plan } from './messages.ts';
import type { Span } from './spans.ts';
import type { PlacementStep, Watch, WatchSetup } from './view.ts';

export type PlacementSetup = WatchSetup & {
  readonly incarnation: number;
  /** The clients that get the server's first offer without asking, because they may not know this server. */
  readonly clients: readonly NodeId[];
  readonly hasAllWeights: boolean;
  /** For how many tokens each block keeps keys and values. */
  readonly cacheTokens: number;
  readonly devicePolicy: DevicePolicy | null;
  /** Whether requests need two holders of each layer. */
  readonly needsTwo?: boolean;
};

export type Fetch = { readonly sha256: string; readonly askedAt: Micros; readonly dueBeat: number };
/** `sent` is null while the request waits for its turn. */
export type Upload = {
  readonly asker: NodeId;
  readonly piece: BlobRef;
  readonly sent: { readonly at: Micros; readonly dueBeat: number } | null;
};

export type Placement = Watch & {
  readonly setup: PlacementSetup;
  readonly beats: number;
  /** The beat in which each node last asked for this server's offer. These nodes are notified of changes. */
  readonly listeners: Readonly<Record<NodeId, number>>;
  /** The latest offer that this server announced; null until it knows its speed and its device. */
  readonly offer: Offer | null;

  readonly reading: DeviceReading | null;
  readonly device: DeviceReport;
  /** The memory that this server offers, which never rises. */
  readonly memoryBytes: number;
  readonly flopsPerSecond: number | null;
  readonly bitsPerSecond: number | null;
  readonly roundTripUs: Micros | null;

  readonly plan: Plan;
  /** `members` is everything that the order of plans depends on, as text. `epoch` counts how often it has changed. */
  readonly members: string;
  readonly epoch: number;
  readonly hasGathered: boolean;
  /** Everything that the last search for a better plan depended on, except the plan itself, as text. */
  readonly searched: string;
  /** For each server, the changes of its figures that are not yet forgotten. */
  readonly penalties: Readonly<Record<NodeId, number>>;
  /** For each server, how many new offers it has made in this beat. */
  readonly offersInBeat: Readonly<Record<NodeId, number>>;
  /** The beat since which each server, including this server, has not served its planned span. */
  readonly lateSince: Readonly<Record<NodeId, number>>;
  /** The shortage that this server reported last. */
  readonly shortage: string | null;

  readonly serving: Span | null;
  /** The pieces of weights that this server has. The references keep the blobs in the node's store. */
  readonly pieces: Readonly<Record<string, BlobRef>>;
  /** The task under way: either of the two measurements of speed, or the loading of `span`. */
  readonly task: { readonly key: string; readonly startedAt: Micros; readonly span: Span | null } | null;
  readonly tasksBegun: number;
  readonly isWarm: boolean;
  /** After a failure of its device, this server begins no task before this beat. */
  readonly restsUntil: number;

  /** The fetch under way from each holder of weights. */
  readonly fetches: Readonly<Record<NodeId, Fetch>>;
  /** For each holder, how many fetches have failed since its last blob arrived, and the beat of the last failure. */
  readonly failures: Readonly<Record<NodeId, { readonly count: number; readonly beat: number }>>;
  readonly uploads: readonly Upload[];
  readonly givenBytes: Readonly<Record<NodeId, number>>;
};

export type ServerStep = PlacementStep<Placement>;

export const beatsOf = ({ setup }: Placement, durationUs: Micros): number =>
  Math.ceil(durationUs / setup.options.askEvery);
