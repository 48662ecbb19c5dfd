/** The options of a transport, and its limits of time and memory. */
import { guardLimits, type GuardLimits } from '../../../host/guard.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { MonotonicClock } from '../../../kernel/network/token-bucket.ts';
import type { BlobStore } from '../../../kernel/storage/blobs.ts';
import { openLimits, type OpenLimits, type OpenOptions } from '../open/options.ts';
import type { Proxy } from '../proxy/proxy.ts';
import type { ChangingRoster } from './changing-roster.ts';
import type { HearReach } from './reach.ts';
import type { SettingsExchange } from './settings.ts';
import type { MayTalk, Peer, TransportEvents } from './transport.ts';
import type { WallClock } from './wall-clock.ts';

/** Sockets, or queues between nodes of one process. */
export type Medium = 'tcp' | 'memory';

/** A protocol that the node accepts, and its major version. A `ProtocolDefinition` fits this type. */
export interface SpokenProtocol {
  readonly name: string;
  readonly version: number;
}

/** Settings for peers that cannot be dialed. */
export interface Relaying {
  /** Whether this node relays connections between other nodes. */
  readonly serves: boolean;
  /** Whether this node looks for relays among its peers, and is reached through them. */
  readonly isServed: boolean;
}

export interface TransportOptions {
  readonly id: NodeId;
  /** The secret seed of this node's Ed25519 key, 32 bytes. */
  readonly secret: Uint8Array;
  /** All nodes that may connect to this node, by key. Any other node is rejected. */
  readonly peers: readonly Peer[];
  /** Set if `peers` can change while the node runs. */
  readonly changing?: ChangingRoster | undefined;
  /** Set if strangers may connect too. */
  readonly open?: OpenOptions | undefined;
  /** Answers to the questions that peers `ask`, by name. */
  readonly answers?: Readonly<Record<string, (peer: NodeId, question: Value) => Value | Promise<Value>>>;
  readonly protocols: readonly SpokenProtocol[];
  readonly settings?: SettingsExchange | undefined;
  readonly medium: Medium;
  /** Multiaddrs to listen on, such as `/ip4/127.0.0.1/tcp/0` or `/memory/worker-00`. */
  readonly listen: readonly string[];
  /** The multiaddrs at which peers reach this node, if they cannot use the addresses in `listen`. */
  readonly announce?: readonly string[];
  /** The multiaddrs of the nodes through which other peers are found. A peer id at their end is optional. */
  readonly bootstrap?: readonly string[];
  readonly events: TransportEvents;
  readonly blobs: BlobStore;
  readonly mayTalk?: MayTalk;
  /**
   * If some nodes of a network cannot be dialed, all of its nodes need this, to dial addresses that lead
   * through a relay. Over sockets only.
   */
  readonly relaying?: Relaying;
  /** A secret of 32 bytes that all nodes of a private network share; without it a handshake fails. */
  readonly networkKey?: Uint8Array;
  /**
   * The proxy through which all outgoing connections are made. The node then announces only onion and relay addresses,
   * and never attempts a direct connection.
   */
  readonly proxy?: Proxy;
  readonly limits?: Partial<TransportLimits>;
  /** A monotonic clock in milliseconds, for rates and time limits. */
  readonly now?: MonotonicClock;
  /** This node's wall clock, which is compared with each peer's wall clock. */
  readonly wallClock?: WallClock;
  /** A callback that learns whether peers can dial this node. Without it, no peer is asked to try. */
  readonly reach?: HearReach;
  /** Called when a dialed peer has proved its key. If no link follows, that peer has refused this node's key. */
  readonly proved?: (peer: NodeId) => void;
  /** Receives log lines about errors that the node survived. */
  readonly log?: (line: string) => void;
}

/** The number of peers for which a transport has room. */
export const peersMaxOf = ({ peers, changing }: Pick<TransportOptions, 'peers' | 'changing'>): number =>
  changing?.peersMax ?? peers.length;

export interface TransportLimits extends GuardLimits, OpenLimits {
  /** Maximum number of concurrent dials. */
  readonly dialsMax: number;
  /** Time limit for dialing a peer, after which it counts as unreachable. */
  readonly dialTimeoutMs: number;
  /** Interval between attempts within that time for a peer that does not answer, as for a lost SYN. */
  readonly dialRetryMs: number;
  /**
   * Time limit for a peer's answer to a short request, such as for another peer's address or the version of a protocol.
   */
  readonly questionTimeoutMs: number;
  /** Delay before a bootstrap address is dialed again after a failure or a closed connection. */
  readonly bootstrapRetryMs: number;
  /** How many dials of a bootstrap address may fail in a row before a failure is logged. */
  readonly bootstrapQuietFailures: number;
  /**
   * How long a node waits for an incoming connection before it asks peers to dial it; each further wait is
   * twice as long.
   */
  readonly reachPatienceMs: number;
  /** How often a peer is checked for liveness, and how long its answer may take. */
  readonly keepAliveMs: number;
  readonly keepAliveTimeoutMs: number;
  /** How long `close` waits for peers to receive what was sent. */
  readonly closeTimeoutMs: number;
  /** Time limit from the request for a message's blobs to their last byte. Each kB adds a second. */
  readonly blobTimeoutMs: number;
  /** How long a node waits for a blob from one peer before it also asks another peer that referred to the blob. */
  readonly blobPatienceMs: number;
  /** Maximum number of frames that wait for one peer. */
  readonly sendQueueFramesMax: number;
  /** How long that queue may be full before the peer is disconnected. */
  readonly stallLimitMs: number;
  readonly blobBytesMax: number;
}

export const defaultLimits: TransportLimits = {
  ...guardLimits,
  ...openLimits,
  dialsMax: 8,
  dialTimeoutMs: 10_000,
  dialRetryMs: 250,
  questionTimeoutMs: 5_000,
  bootstrapRetryMs: 2_000,
  bootstrapQuietFailures: 0,
  reachPatienceMs: 15_000,
  keepAliveMs: 5_000,
  keepAliveTimeoutMs: 10_000,
  closeTimeoutMs: 3_000,
  blobTimeoutMs: 60_000,
  blobPatienceMs: 2_000,
  sendQueueFramesMax: limits.sendQueueFramesMax,
  stallLimitMs: 10_000,
  blobBytesMax: limits.modelBlobBytesMax,
};

/** Tor may have to build circuits before it connects. */
export const proxyLimits: Partial<TransportLimits> = { dialTimeoutMs: 90_000 };
