/** The options of the WebSocket transport, and its limits. */
import type { Frame } from '../../../host/frames.ts';
import { limits } from '../../../kernel/limits.ts';
import type { MonotonicClock, TokenRate } from '../../../kernel/network/token-bucket.ts';
import type { BlobStore } from '../../../kernel/storage/blobs.ts';
import type { Endpoint, Proxy } from '../proxy/proxy.ts';
import type { SpokenProtocol } from '../transport/options.ts';
import type { TransportEvents } from '../transport/transport.ts';
import type { WireFormat } from './packets.ts';

export interface WebSocketOptions {
  /** Without it the node only dials. */
  readonly listen?: Endpoint | undefined;
  readonly events: TransportEvents;
  readonly blobs: BlobStore;
  readonly protocols: readonly SpokenProtocol[];
  readonly proxy?: Proxy | undefined;
  /** Wraps Orrery's own format, once for each connection, to speak that of another network. */
  readonly format?: (own: WireFormat) => WireFormat;
  /**
   * Whether the role ends a link with this frame. It is written, the connection is closed, and no `linkDown` follows.
   */
  readonly isLast?: (frame: Frame) => boolean;
  readonly limits?: Partial<WebSocketLimits>;
  /** The clock of rates and bans. */
  readonly now?: MonotonicClock;
  readonly log?: (line: string) => void;
}

export interface WebSocketLimits {
  /** With this many connections, pending ones included, callers get HTTP 503. The node may itself dial as many. */
  readonly connectionsMax: number;
  readonly connectionsOfAddressMax: number;
  readonly connectionsOfAddress: TokenRate;
  /** One WebSocket message; and all blobs of one frame. */
  readonly messageBytesMax: number;
  readonly blobBytesMax: number;
  /** A faster peer is read more slowly. Dropping its frames would break the order that a session relies on. */
  readonly framesOfConnection: TokenRate;
  readonly messagesOfAddress: TokenRate;
  /** An address that breaks the rules more often is banned for `banMs`. */
  readonly offencesOfAddress: TokenRate;
  readonly banMs: number;
  readonly dialTimeoutMs: number;
  /** Time for a proxy to connect, before `dialTimeoutMs` begins. Tor may have to build circuits first. */
  readonly proxyTimeoutMs: number;
  /** Time for a caller's HTTP request, and again for a first frame that the role answers. */
  readonly handshakeTimeoutMs: number;
  /** The interval of pings, and how much longer a peer may be silent. */
  readonly keepAliveMs: number;
  readonly keepAliveTimeoutMs: number;
  /** The deadline of one write. */
  readonly stallLimitMs: number;
  readonly closeTimeoutMs: number;
  /** What may wait for one connection. */
  readonly sendQueueFramesMax: number;
  readonly sendQueueBytesMax: number;
}

const mebibyte = 1_024 * 1_024;

export const webSocketPath = '/ws';

export const defaultWebSocketLimits: WebSocketLimits = {
  connectionsMax: 100,
  connectionsOfAddressMax: 16,
  connectionsOfAddress: { perSecond: 5, burst: 200 },
  messageBytesMax: mebibyte,
  blobBytesMax: 4 * mebibyte,
  framesOfConnection: { perSecond: 50, burst: 100 },
  messagesOfAddress: { perSecond: 500, burst: 1_000 },
  offencesOfAddress: { perSecond: 0.1, burst: 10 },
  banMs: 60_000,
  dialTimeoutMs: 10_000,
  proxyTimeoutMs: 30_000,
  handshakeTimeoutMs: 10_000,
  keepAliveMs: 30_000,
  keepAliveTimeoutMs: 10_000,
  stallLimitMs: 10_000,
  closeTimeoutMs: 3_000,
  sendQueueFramesMax: limits.sendQueueFramesMax,
  sendQueueBytesMax: 16 * mebibyte,
};
