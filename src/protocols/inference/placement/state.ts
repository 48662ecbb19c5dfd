/** What a layer server keeps of placement. Nothing is saved: a server that restarts measures and fetches again. */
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
  /** The clients that get the server's first offer unasked, because they may not know this server. */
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
  /** The beat in which each node last asked. These nodes hear of changes. */
  readonly listeners: Readonly<Record<NodeId, number>>;
  /** The latest that it announced; null until it knows its speed and its device. */
  readonly offer: Offer | null;

  readonly reading: DeviceReading | null;
  readonly device: DeviceReport;
  /** This amount never rises. */
  readonly memoryBytes: number;
  readonly flopsPerSecond: number | null;
  readonly bitsPerSecond: number | null;
  readonly roundTripUs: Micros | null;

  readonly plan: Plan;
  /** All that the order of plans depends on, as text, and how often that has changed. */
  readonly members: string;
  readonly epoch: number;
  readonly hasGathered: boolean;
  /** All that its last search for a better plan depended on, except the plan, as text. */
  readonly searched: string;
  /** By server: the changes of its figures that are not yet forgotten, and its new offers in this beat. */
  readonly penalties: Readonly<Record<NodeId, number>>;
  readonly offersInBeat: Readonly<Record<NodeId, number>>;
  /** Since which beat each server, this one included, has not served its planned span. */
  readonly lateSince: Readonly<Record<NodeId, number>>;
  /** What it last said was lacking. */
  readonly shortage: string | null;

  readonly serving: Span | null;
  /** The weights that it has. The references keep the blobs in the node's store. */
  readonly pieces: Readonly<Record<string, BlobRef>>;
  /** The task under way: the two measurements of speed, or the loading of `span`. */
  readonly task: { readonly key: string; readonly startedAt: Micros; readonly span: Span | null } | null;
  readonly tasksBegun: number;
  readonly isWarm: boolean;
  /** After a failure of the device it begins no task before this beat. */
  readonly restsUntil: number;

  /** By holder. */
  readonly fetches: Readonly<Record<NodeId, Fetch>>;
  /** How often each holder has failed it since its last blob, and the last beat in which it did. */
  readonly failures: Readonly<Record<NodeId, { readonly count: number; readonly beat: number }>>;
  readonly uploads: readonly Upload[];
  readonly givenBytes: Readonly<Record<NodeId, number>>;
};

export type ServerStep = PlacementStep<Placement>;

export const beatsOf = ({ setup }: Placement, durationUs: Micros): number =>
  Math.ceil(durationUs / setup.options.askEvery);
