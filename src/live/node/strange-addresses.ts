/** Finds configured addresses whose libp2p peer id belongs to no key of the roster. */
import { publicKeyFromRaw } from '@libp2p/crypto/keys';
import { peerIdFromPublicKey } from '@libp2p/peer-id';
import type { Peer } from './transport/transport.ts';

const peerIdPattern = /\/p2p\/([^/]+)$/u;

/** The addresses that end with a peer id without a key in the roster: this node would reject every connection there. */
export function strangeAddresses(addresses: readonly string[], peers: readonly Peer[]): string[] {
  const named = addresses.filter((address) => peerIdPattern.test(address));
  if (named.length === 0) return [];
  const known = new Set(peers.map(({ publicKey }) => peerIdFromPublicKey(publicKeyFromRaw(publicKey)).toString()));
  return named.filter((address) => !known.has(peerIdPattern.exec(address)![1]!));
}
