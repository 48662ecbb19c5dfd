/**
 * libp2p's Kademlia (Maymounkov and Mazières, 2002) under a name of the network's own.
 *
 * The nodes of the roster are its servers, and strangers its clients. Keys cost nothing, so strangers in routing tables
 * could surround any key. It only finds nodes, and stores no values.
 */
import { identify } from '@libp2p/identify';
import type { PeerId } from '@libp2p/interface';
import { kadDHT, MessageType, type KadDHT, type KadDHTComponents } from '@libp2p/kad-dht';
import { ping } from '@libp2p/ping';
import type { Libp2pOptions } from 'libp2p';
import type { NetworkOpening } from '../../../authoring/protocols/define.ts';
import { encode } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import type { Roster } from '../transport/roster.ts';

/** Kademlia's k: this many nodes of the roster hold the addresses of a stranger. */
export const holdersCount = 8;

/** A libp2p protocol name that belongs to one open network, by a digest of that network's identity. */
export function streamNameIn({ identity }: NetworkOpening, purpose: 'kad' | 'records'): string {
  return `/orrery/${toHex(sha256Node(encode(['orrery/open/1', identity]))).slice(0, 32)}/${purpose}/1`;
}

export interface KademliaParts {
  readonly opening: NetworkOpening;
  readonly roster: Roster;
  readonly isServer: boolean;
  /** Resolves when a request of the peer may be answered. */
  readonly pace: (peer: PeerId) => Promise<void>;
}

/** The library has no option to refuse values, or to limit the requests within one stream. */
function restrictRequests(dht: object, pace: KademliaParts['pace']): void {
  const { rpc } = dht as { rpc: { handleMessage(peer: PeerId, message: { type: MessageType }): Promise<unknown> } };
  const handle = rpc.handleMessage.bind(rpc);
  rpc.handleMessage = async (peer, message) => {
    if (message.type !== MessageType.FIND_NODE) throw new Error('this network stores no values');
    await pace(peer);
    return handle(peer, message);
  };
}

export function kademliaServices(parts: KademliaParts): NonNullable<Libp2pOptions['services']> {
  const { opening, roster, isServer, pace } = parts;
  const create = kadDHT({
    protocol: streamNameIn(opening, 'kad'),
    clientMode: !isServer,
    kBucketSize: holdersCount,
    alpha: 3,
    allowQueryWithZeroPeers: true,
    // The library's own mapper would drop loopback and private addresses.
    peerInfoMapper: (peer) => (roster.nodeOf(peer.id) === undefined ? { ...peer, multiaddrs: [] } : peer),
  });
  const kademlia = (components: object): KadDHT => {
    const dht = create(components as KadDHTComponents);
    restrictRequests(dht, pace);
    return dht;
  };
  return { identify: identify(), ping: ping(), kademlia };
}
