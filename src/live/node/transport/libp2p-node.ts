/** Creates the libp2p node of a transport: its key, medium, encryption and limits. */
import { circuitRelayServer, circuitRelayTransport, type CircuitRelayService } from '@libp2p/circuit-relay-v2';
import { identify } from '@libp2p/identify';
import type {
  ConnectionEncrypter,
  Libp2p,
  MessageStream,
  PeerId,
  PeerRouting,
  PrivateKey,
  SecuredConnection,
  StreamMuxerFactory,
} from '@libp2p/interface';
import type { KadDHT } from '@libp2p/kad-dht';
import { memory } from '@libp2p/memory';
import { noise } from '@libp2p/noise';
import { preSharedKey } from '@libp2p/pnet';
import { tcp } from '@libp2p/tcp';
import { yamux } from '@libp2p/yamux';
import type { Multiaddr } from '@multiformats/multiaddr';
import { createLibp2p, type Libp2pOptions } from 'libp2p';
import { assert } from '../../../kernel/assert.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { isOnionAddress } from '../address-form.ts';
import type { ProxyDialer } from '../proxy/proxy-dialer.ts';
import { memberBufferLimits, outsiderBufferLimits, type BufferLimits, type Buffers } from './buffers.ts';
import type { Gater } from './connection-gater.ts';
import { withHandshakeLimit } from './handshake-bytes.ts';
import { HolePunching, type HolePunchingComponents } from './hole-punching.ts';
import { leanCrypto } from './lean-cipher.ts';
import { joinWrites } from './lean-frames.ts';
import { peersMaxOf, type Relaying, type TransportLimits, type TransportOptions } from './options.ts';
import { proxiedTcp } from './proxied-tcp.ts';
import { withFlowControl } from './relay-flow.ts';
import type { Roster } from './roster.ts';
import type { SharedPorts } from './shared-ports.ts';

/** libp2p resets a paused stream whose buffer exceeds its limit, so the window has to stay below that. */
const streamOptionsOf = ({ windowBytesMax }: BufferLimits) => ({
  maxStreamWindowSize: windowBytesMax,
  maxReadBufferLength: 2 * windowBytesMax,
});

/** Maximum number of streams, of all kinds, that a peer may have open at once. */
const streamsMax = 64;

/** Each relayed connection is one more stream between a node and its relay, and a pair may have two while both dial. */
const circuitsMaxOf = (peers: number): number => 2 * peers;

/**
 * Maximum number of unread bytes of a peer that sends requests and does not read the answers; then its
 * connection ends.
 */
const unreadBytesMax = 16 * 1_024 * 1_024;

/** Encrypting a longer write part by part costs less than joining it first. */
const joinedPlaintextBytesMax = 16 * 1_024;

/** The peer of each encrypted connection, which libp2p does not tell the multiplexer. */
const peersOfStreams = new WeakMap<MessageStream, PeerId>();

type NoiseParts = Parameters<ReturnType<typeof noise>>[0];

/**
 * Noise without early negotiation of the multiplexer. With it the dialing end would consider a connection
 * open before the other end has accepted it, and a refusal would look like a link that comes and goes.
 */
function unhurriedNoise(parts: NoiseParts): ConnectionEncrypter {
  const inner = noise({ crypto: leanCrypto })(parts);
  const bounded = <Secured extends SecuredConnection>(stream: MessageStream, secured: Secured): Secured => {
    joinWrites(stream);
    joinWrites(secured.connection, joinedPlaintextBytesMax);
    secured.connection.maxWriteBufferLength = unreadBytesMax;
    peersOfStreams.set(secured.connection, secured.remotePeer);
    return secured;
  };
  const unhurried = { skipStreamMuxerNegotiation: true };
  return {
    protocol: inner.protocol,
    secureInbound: async (stream, options) =>
      bounded(stream, await inner.secureInbound(stream, { ...options, ...unhurried })),
    secureOutbound: async (stream, options) =>
      bounded(stream, await inner.secureOutbound(stream, { ...options, ...unhurried })),
  };
}

/**
 * Yamux whose connections can be aborted at any time. Its own `abort` sends a goodbye over a connection that
 * may be closed already, and throws; libp2p does not catch that error, and the socket stays open.
 */
function patientYamux(circuitsMax: number, { streamOpened, roster, buffersOf }: NodeParts): StreamMuxerFactory {
  // 1,000 is yamux's own limit for the streams that this end opens.
  const inner = yamux({
    maxInboundStreams: streamsMax + circuitsMax,
    maxOutboundStreams: 1_000 + circuitsMax,
    streamOptions: streamOptionsOf(memberBufferLimits),
  })();
  const narrow = yamux({ maxInboundStreams: streamsMax, streamOptions: streamOptionsOf(outsiderBufferLimits) })();
  return {
    protocol: inner.protocol,
    createStreamMuxer: (stream) => {
      const peer = peersOfStreams.get(stream)!;
      const muxer = (roster.nodeOf(peer) === undefined ? narrow : inner).createStreamMuxer(stream);
      catchWindowUpdates(muxer);
      onRemoteStream(muxer, () => streamOpened(peer));
      buffersOf(peer).watch(stream, muxer);
      const abort = muxer.abort.bind(muxer);
      muxer.abort = (error) => {
        try {
          abort(error);
        } catch {
          // All streams have been ended by then; only the goodbye was not sent.
        }
      };
      return muxer;
    },
  };
}

/**
 * Yamux announces a stream of this end by a window update in a microtask, where an error would end the process. That
 * write throws if the connection has closed meanwhile, or the stream to its relay has.
 */
function catchWindowUpdates(muxer: object): void {
  const hooked = muxer as { onCreateStream(): { sendWindowUpdate(): void } };
  const create = hooked.onCreateStream.bind(muxer);
  hooked.onCreateStream = () => {
    const stream = create();
    const update = stream.sendWindowUpdate.bind(stream);
    stream.sendWindowUpdate = () => {
      try {
        update();
      } catch {
        // A write that fails aborts its connection, which ends this stream too.
      }
    };
    return stream;
  };
}

/**
 * Reports each stream that the peer opens, also one that never names a protocol. A listener would take early streams
 * from libp2p.
 */
function onRemoteStream(muxer: object, opened: () => void): void {
  const hooked = muxer as { onRemoteStream(stream: unknown): void };
  const take = hooked.onRemoteStream.bind(muxer);
  hooked.onRemoteStream = (stream) => {
    take(stream);
    opened();
  };
}

export interface NodeParts {
  readonly streamOpened: (peer: PeerId) => void;
  readonly roster: Roster;
  /** What bounds a new connection of the peer. */
  readonly buffersOf: (peer: PeerId) => Buffers;
  /** The libp2p services that an open network needs. */
  readonly services?: Libp2pOptions['services'];
  readonly key: PrivateKey;
  readonly gater: Gater;
  readonly routing: PeerRouting;
  readonly limits: TransportLimits;
  /** The local ports for outgoing connections; set only if this node is reached through relays. */
  readonly ports: SharedPorts | undefined;
  readonly proxy?: ProxyDialer | undefined;
  /** Aborts when this node has ended. */
  readonly over: AbortSignal;
}

/** The services that Orrery adds to libp2p's own. */
export type OwnServices = {
  /** Only where this node is reached through relays. */
  readonly punching?: HolePunching;
  readonly relay?: CircuitRelayService;
  readonly kademlia?: KadDHT;
};

/** Creates libp2p's connection protector from the pre-shared key of a private network. */
function protectorOf(networkKey: Uint8Array): NonNullable<Libp2pOptions['connectionProtector']> {
  assert(networkKey.length === 32, `the key of a private network has 32 bytes, got ${networkKey.length}`);
  return preSharedKey({ psk: new TextEncoder().encode(`/key/swarm/psk/1.0.0/\n/base16/\n${toHex(networkKey)}`) });
}

/**
 * The additional services of a network with relays. Nodes of the roster may use a relay without the limits
 * that libp2p sets for strangers.
 */
function relayingOf(
  { serves }: Relaying,
  peers: number,
  { ports, limits, over }: NodeParts,
): NonNullable<Libp2pOptions['services']> {
  const reservations = { applyDefaultLimit: false, maxReservations: peers };
  const streams = { maxInboundHopStreams: circuitsMaxOf(peers), maxOutboundStopStreams: circuitsMaxOf(peers) };
  const createRelay = circuitRelayServer({ reservations, ...streams });
  const relay: typeof createRelay = (components) => withFlowControl(createRelay(components));
  return {
    identify: identify(),
    ...(serves ? { relay } : {}),
    ...(ports === undefined
      ? {}
      : {
          punching: (components: HolePunchingComponents) => new HolePunching(components, { ports, limits, over }),
        }),
  };
}

/**
 * The transport through relays. It has no setting for the connections that it dials, of which libp2p allows 64 unless a
 * dial says more.
 */
function relayedTransport(circuitsMax: number): ReturnType<typeof circuitRelayTransport> {
  const streams = { maxOutboundStreams: circuitsMax };
  return (components) => {
    const transport = circuitRelayTransport({ maxInboundStopStreams: circuitsMax })(components);
    const dial = transport.dial.bind(transport);
    transport.dial = (address, options) => dial(address, { ...options, ...streams });
    return transport;
  };
}

const hidesLocation = (address: Multiaddr): boolean =>
  isOnionAddress(address.toString()) || address.toString().includes('/p2p-circuit');

/** Creates a node without starting it. */
export function createNode(options: TransportOptions, parts: NodeParts): Promise<Libp2p<OwnServices>> {
  const { key, gater, routing, limits, ports, proxy } = parts;
  const { medium, listen, announce = [], networkKey, relaying } = options;
  const peers = peersMaxOf(options) + (options.open === undefined ? 0 : limits.strangersMax);
  assert(relaying === undefined || medium === 'tcp', 'a relay carries connections over sockets only');
  const sockets = proxy === undefined ? (ports?.transport ?? tcp()) : proxiedTcp(proxy);
  const wire = medium === 'tcp' ? sockets : memory();
  const settings: Libp2pOptions = {
    start: false,
    privateKey: key,
    addresses: {
      listen: relaying?.isServed === true ? [...listen, '/p2p-circuit'] : [...listen],
      announce: [...announce],
      ...(proxy === undefined ? {} : { announceFilter: (addresses: Multiaddr[]) => addresses.filter(hidesLocation) }),
    },
    transports: relaying === undefined ? [wire] : [wire, relayedTransport(circuitsMaxOf(peers))],
    services: {
      ...(medium === 'tcp' ? { publicAddresses } : {}),
      ...(relaying === undefined ? {} : relayingOf(relaying, peers, parts)),
      ...parts.services,
    },
    connectionEncrypters: [unhurriedNoise],
    streamMuxers: [() => patientYamux(relaying === undefined ? 0 : circuitsMaxOf(peers), parts)],
    ...(networkKey === undefined ? {} : { connectionProtector: protectorOf(networkKey) }),
    connectionGater: {
      ...withHandshakeLimit(gater),
      // RFC 7686 §2: an onion name must not reach the DNS.
      denyDialMultiaddr: (address) =>
        (proxy === undefined && isOnionAddress(address.toString())) || gater.denyDialMultiaddr(address),
    },
    peerRouters: [() => routing],
    // By default, libp2p hides an address after an hour, until it is stored again, and a peer cannot be dialed
    // meanwhile. Nothing needs to expire: the store holds only admitted peers and relays, each with at most 100
    // addresses, and a dial replaces those of its peer.
    peerStore: { maxAddressAge: Infinity, maxPeerAge: Infinity },
    // Links check by themselves whether a peer is alive (pulse), because they must report why they end.
    connectionMonitor: { enabled: false },
    connectionManager: {
      // libp2p would look up a /dnsaddr that a peer announces.
      ...(proxy === undefined ? {} : { resolvers: {} }),
      inboundUpgradeTimeout: limits.handshakeTimeoutMs,
      dialTimeout: limits.dialTimeoutMs,
      // One address that does not answer leaves time for another.
      addressDialTimeout: limits.dialTimeoutMs / 2,
      // Above this limit libp2p would close connections; each pair may have two while both dial.
      maxConnections: 2 * peers + 100,
      // Nodes of one machine share its address, and a cluster starts all at once.
      inboundConnectionThreshold: 1_000,
      // The guard limits handshakes. libp2p would refuse the newest, so that idle sockets could keep all peers out.
      maxIncomingPendingConnections: Infinity,
    },
  };
  return createLibp2p<OwnServices>(settings);
}

// Makes a node announce its public addresses. libp2p withholds them until AutoNAT has found a peer that can
// dial them; here they are announced like private ones, and `Reach` reports where they cannot be dialed.

/** The components of libp2p that are needed here. */
interface Components {
  readonly events: Pick<Libp2p, 'addEventListener'>;
  readonly addressManager: { confirmObservedAddr(address: Multiaddr, kind: { readonly type: 'transport' }): void };
}

/** A libp2p service that marks every listen address as confirmed. */
export function publicAddresses({ events, addressManager }: Components): object {
  events.addEventListener('transport:listening', ({ detail: listener }) => {
    for (const address of listener.getAddrs()) addressManager.confirmObservedAddr(address, { type: 'transport' });
  });
  return {};
}
