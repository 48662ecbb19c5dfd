/** The environment of a run: network, devices, disks and clocks, as data. */
import type { Micros } from '../kernel/time.ts';
import type { DeviceGroup } from './device-model.ts';

/** One-way latency of a link. */
export type Latency =
  | { readonly kind: 'constant'; readonly valueUs: Micros }
  | { readonly kind: 'uniform'; readonly minUs: Micros; readonly maxUs: Micros }
  | { readonly kind: 'exponential'; readonly meanUs: Micros; readonly minUs: Micros }
  | { readonly kind: 'logNormal'; readonly medianUs: Micros; readonly sigma: number }
  | {
      /** A median for each pair of regions; nodes are spread over the regions by keyed rank. */
      readonly kind: 'regions';
      readonly regions: readonly string[];
      /** medianUs[i][j] from region i to region j. */
      readonly medianUs: readonly (readonly Micros[])[];
      readonly sigma: number;
    };

export interface NetworkEnvironment {
  readonly latency: Latency;
  /** Chance that a transmission is lost: retransmitted on a stream, gone on a datagram. */
  readonly loss: number;
  /** The bandwidth of each node's ingress and egress, and of each pair of nodes. */
  readonly bandwidthBitsPerSecond: number;
  /** Datagrams only. */
  readonly duplicate: number;
  readonly reorder: number;
  readonly corrupt: number;
  readonly mtuBytes: number;
  /** First retransmission time-out of a stream; the k-th waits rto · 2^k. */
  readonly retransmitUs: Micros;
  /** A stream that could not deliver for this long breaks. */
  readonly stallLimitUs: Micros;
  /** Silence after which an end of a connection declares it down. */
  readonly keepAliveUs: Micros;
  /** How long a dial may take. */
  readonly dialTimeoutUs: Micros;
  /** False lets floods meet nodes without abuse controls. */
  readonly isGuarded?: boolean;
}

export interface DeviceEnvironment {
  /** Median speed of a node, and how much nodes differ (sigma of a log-normal factor). */
  readonly flopsPerSecond: number;
  readonly sigma: number;
  /** Time that a node needs for one input of any kind. */
  readonly serviceUs: Micros;
}

export interface DiskEnvironment {
  /** Time until a save is acknowledged. */
  readonly saveUs: Micros;
  readonly bytesMax: number;
}

export interface ClockEnvironment {
  /** Largest offset of a node's wall clock at the start, either way. */
  readonly skewMaxUs: Micros;
  /** Largest rate error, either way. */
  readonly driftMaxPpm: number;
}

/** A short-range radio (simulator/devices/radio). */
export interface RadioEnvironment {
  readonly widthMeters: number;
  readonly heightMeters: number;
  readonly rangeMeters: number;
  /** Discs in which crowds gather, in metres. */
  readonly places: readonly { readonly x: number; readonly y: number; readonly radius: number }[];
  /** Share of the points that are drawn from the whole area although there are places. */
  readonly strays: number;
  /** Null if no device moves. */
  readonly walk: {
    readonly share: number;
    readonly pauseUs: Micros;
    readonly slowestMetersPerSecond: number;
    readonly fastestMetersPerSecond: number;
  } | null;
  readonly linksMax: number;
  /** How many of its links a device may have opened itself. */
  readonly opensMax: number;
  readonly scanOnUs: Micros;
  readonly scanOffUs: Micros;
  readonly stepUs: Micros;
  /** What differs from the network. With any of it, datagrams over the radio have wires of their own. */
  readonly link?: Partial<Pick<NetworkEnvironment, 'latency' | 'loss' | 'bandwidthBitsPerSecond'>>;
  /** Null for unlimited power. */
  readonly battery: {
    readonly leastJoules: number;
    readonly mostJoules: number;
    readonly idleWatts: number;
    readonly scanWatts: number;
    readonly sendJoulesPerByte: number;
    readonly receiveJoulesPerByte: number;
  } | null;
}

export interface Environment {
  /** Left out where every node can reach every other. */
  readonly radio?: RadioEnvironment;
  /** Left out where no node has a memory limit, battery, heat or metered link of its own. */
  readonly devices?: readonly DeviceGroup[];
  readonly network: NetworkEnvironment;
  readonly device: DeviceEnvironment;
  readonly disk: DiskEnvironment;
  readonly clock: ClockEnvironment;
  /** Time between the starts of two nodes, in id order. */
  readonly startStaggerUs: Micros;
}
