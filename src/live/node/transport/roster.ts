/**
 * Maps names of nodes to the libp2p peer ids that follow from their keys, and back.
 *
 * An Ed25519 peer id contains the whole key, so the peer that proves it in the handshake is the node with
 * that key, and no frame can claim another sender.
 */
import { publicKeyFromRaw } from '@libp2p/crypto/keys';
import type { PeerId } from '@libp2p/interface';
import { peerIdFromPublicKey } from '@libp2p/peer-id';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId, KeyedNode } from '../../../kernel/ids.ts';
import type { Peer } from './transport.ts';

export interface KnownPeer extends Peer {
  readonly peerId: PeerId;
  /** How many places after this node the peer comes in the list of peers, wrapping around at the end. */
  readonly rank: number;
}

/** A key outside the roster that may connect for a moment. */
export interface Guest extends KeyedNode {
  /** When it expires, in ms since 1970. */
  readonly untilMs?: number;
  /** Whether it is a spare key of the registrar, which may also be dialled, and may bring a whole roster. */
  readonly isSuccessor?: boolean;
}

const peerIdOfKey = ({ publicKey }: KeyedNode): PeerId => peerIdFromPublicKey(publicKeyFromRaw(publicKey));

export class Roster {
  readonly #byPeerId = new Map<string, KnownPeer>();
  readonly #byBytes = new Map<string, PeerId>();
  readonly #strangers = new Map<string, NodeId>();
  readonly #self: NodeId;
  #guests = new Map<string, Guest>();

  /** `self` may be among the peers, as in lists that all nodes share, and is left out. */
  constructor(self: NodeId, peers: readonly Peer[]) {
    this.#self = self;
    this.replace(peers, []);
  }

  replace(peers: readonly Peer[], guests: readonly Guest[]): void {
    this.#guests = new Map(guests.map((guest) => [peerIdOfKey(guest).toString(), guest]));
    this.#byPeerId.clear();
    this.#byBytes.clear();
    const own = peers.findIndex(({ id }) => id === this.#self);
    for (const [index, peer] of peers.entries()) {
      if (index === own) continue;
      const rank = (index - own + peers.length) % peers.length;
      const known: KnownPeer = { ...peer, rank, peerId: peerIdOfKey(peer) };
      this.#byPeerId.set(known.peerId.toString(), known);
      this.#byBytes.set(toHex(known.peerId.toMultihash().bytes), known.peerId);
    }
  }

  /** The node with the key of a peer id; undefined for unknown keys. */
  nodeOf(peerId: PeerId | string): NodeId | undefined {
    return this.#byPeerId.get(peerId.toString())?.id;
  }

  /** A key that may connect only to ask about its place in the roster (changing-roster.ts). */
  guestOf(peerId: PeerId): Guest | undefined {
    const guest = this.#guests.get(peerId.toString());
    return Date.now() < (guest?.untilMs ?? Infinity) ? guest : undefined;
  }

  /** A node outside the roster that has a place at this one (open/strangers.ts). */
  strangerOf(peerId: PeerId | string): NodeId | undefined {
    return this.#strangers.get(peerId.toString());
  }

  /** Whether the peer is a node of the roster or such a stranger. */
  knows(peerId: PeerId): boolean {
    return (this.nodeOf(peerId) ?? this.strangerOf(peerId)) !== undefined;
  }

  addStranger({ id, peerId }: KnownPeer): void {
    this.#strangers.set(peerId.toString(), id);
    this.#byBytes.set(toHex(peerId.toMultihash().bytes), peerId);
  }

  removeStranger({ peerId }: KnownPeer): void {
    this.#strangers.delete(peerId.toString());
    this.#byBytes.delete(toHex(peerId.toMultihash().bytes));
  }

  /** The peer id with the given bytes; undefined for unknown keys. */
  peerIdOf(bytes: Uint8Array): PeerId | undefined {
    return this.#byBytes.get(toHex(bytes));
  }

  peers(): Iterable<KnownPeer> {
    return this.#byPeerId.values();
  }
}
