/** Addresses of live nodes, with and without the peer id. */
import { isIPv4 } from 'node:net';
import { publicKeyFromRaw } from '@libp2p/crypto/keys';
import { peerIdFromPublicKey } from '@libp2p/peer-id';

export interface NodePlace {
  /** A host name, or an IPv4 address. */
  readonly host: string;
  readonly port: number;
}

/** `/dns4/HOST/tcp/PORT`, or `/ip4/…`. */
export const addressAt = ({ host, port }: NodePlace): string => `/${isIPv4(host) ? 'ip4' : 'dns4'}/${host}/tcp/${port}`;

/** Like `addressAt`, but adds the peer id of an Ed25519 public key, so that no other node is accepted there. */
export function addressOfPeer(place: NodePlace, publicKey: Uint8Array): string {
  return `${addressAt(place)}/p2p/${peerIdFromPublicKey(publicKeyFromRaw(publicKey)).toString()}`;
}
