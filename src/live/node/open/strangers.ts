/**
 * Tracks the *strangers* that a node of an open network knows: the peers outside its roster. Their number, their dials
 * and the work that they cause are limited separately from those of the roster's nodes.
 */
import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Libp2p, PeerId } from '@libp2p/interface';
import type { Multiaddr } from '@multiformats/multiaddr';
import { assert } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { AddressRange } from '../../../kernel/network/address-ranges.ts';
import { addressPrefixOf } from '../../../kernel/network/admission.ts';
import { mostCrowded, subnetOf } from '../../../kernel/network/crowding.ts';
import { TokenBucket } from '../../../kernel/network/token-bucket.ts';
import { hostOf } from '../transport/connection-gater.ts';
import type { OwnServices } from '../transport/libp2p-node.ts';
import type { LinkParts } from '../transport/link.ts';
import type { Holder } from '../transport/memory-budget.ts';
import type { Roster } from '../transport/roster.ts';
import { Turns } from '../transport/turns.ts';
import { rangesMetAt, withoutNames } from './announced.ts';
import { markOf, strangerWithKey, visitorRole } from './stranger-keys.ts';
import { StrangerLink, type Charge } from './stranger-link.ts';

export interface StrangersParts extends LinkParts {
  readonly node: Libp2p<OwnServices>;
  readonly roster: Roster;
  /** Drops what else the transport holds of a stranger. */
  readonly forgotten: (id: NodeId) => void;
}

export function rangesOfPeerAt(remote: string): AddressRange[] {
  try {
    const interfaces = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
    return rangesMetAt(
      remote,
      interfaces.map(({ address }) => address),
    );
  } catch {
    return rangesMetAt(remote, []); // A sandbox may hide the interfaces.
  }
}

/** Replaces names by the IP addresses that the system's resolver gives. */
export const resolveNames = (addresses: readonly Multiaddr[]): Promise<Multiaddr[]> =>
  withoutNames(addresses, (name) => lookup(name, { all: true }));

export class Strangers {
  /** The oldest comes first. */
  readonly links = new Map<NodeId, StrangerLink>();
  readonly #parts: StrangersParts;
  readonly #roles: readonly string[];
  readonly #work: TokenBucket;
  readonly #grew: (bytes: number) => void;

  constructor(roles: readonly string[], parts: StrangersParts, grew: (bytes: number) => void) {
    this.#parts = {
      ...parts,
      turns: new Turns(parts.limits.dialsMax),
      ...(!parts.hasProxy && { resolve: resolveNames }),
    };
    this.#grew = grew;
    this.#roles = [visitorRole, ...roles];
    this.#work = new TokenBucket(parts.limits.workOfStrangers, parts.now);
    const areDistinct = new Set(this.#roles.map(markOf)).size === this.#roles.length;
    assert(areDistinct, `two of the roles ${this.#roles.join(', ')} have keys of one form: rename one`);
    parts.over.addEventListener('abort', () => this.links.forEach((link) => link.end()), { once: true });
  }

  /** Work that would wait longer than a question does is refused, so that the queue has an end. */
  readonly charge: Charge = async (work) => {
    if (this.#work.waitMs > this.#parts.limits.questionTimeoutMs) throw new Error('strangers ask for too much');
    const waitMs = this.#work.borrow(work);
    if (waitMs > 0) await sleep(waitMs, undefined, { ref: false });
  };

  /** Undefined for a node of the roster, and for a key of no open role. */
  idOf(peerId: PeerId): NodeId | undefined {
    if (peerId.type !== 'Ed25519' || this.#parts.roster.nodeOf(peerId) !== undefined) return undefined;
    return strangerWithKey(this.#roles, peerId.publicKey.raw);
  }

  /** Decides about a connection that has proved a key outside the roster. */
  admits(peerId: PeerId, remote: string): boolean {
    const link = this.linkFor(peerId);
    if (link === undefined) return false;
    link.network = subnetOf(addressPrefixOf(hostOf(remote) ?? ''));
    for (const range of rangesOfPeerAt(remote)) link.metIn.add(range);
    const refusal = link.guard.prove(link.peer.id, undefined);
    return refusal === undefined;
  }

  linkOf(peerId: PeerId | string): StrangerLink | undefined {
    return this.links.get(this.#parts.roster.strangerOf(peerId) ?? '');
  }

  get holders(): Holder[] {
    return Array.from(this.links.values(), (link) => ({
      heldBytes: link.buffers.bytes + link.frameBytes,
      shed: () => this.#forget(link),
    }));
  }

  /** Gives the stranger a place, unless it has one. */
  linkFor(peerId: PeerId): StrangerLink | undefined {
    const { roster, limits, now, over } = this.#parts;
    const id = this.idOf(peerId);
    if (id === undefined || over.aborted) return undefined;
    let link = this.links.get(id);
    if (link === undefined) {
      if (this.links.size >= limits.strangersMax) this.#forget(this.#leastNeeded());
      link = new StrangerLink(id, peerId, this.#parts, { charge: this.charge, grew: this.#grew });
      this.links.set(id, link);
      roster.addStranger(link.peer);
    }
    link.seenAtMs = now();
    return link;
  }

  /** Chooses the link to give up: that of a stranger who has left, or else one from the network with the most links. */
  #leastNeeded(): StrangerLink {
    const { limits, now } = this.#parts;
    const all = [...this.links.values()];
    const absent = all.find(({ isUp, seenAtMs }) => !isUp && now() - seenAtMs > limits.dialTimeoutMs);
    if (absent !== undefined) return absent;
    const oldest = mostCrowded(all, ({ network }) => network)!;
    return all.find(({ network, isAddressed }) => network === oldest.network && !isAddressed) ?? oldest;
  }

  #forget(link: StrangerLink): void {
    const { node, roster, directory, events, forgotten, log } = this.#parts;
    const { id, peerId } = link.peer;
    if (link.isUp) events.turnedAway('evicted', id);
    link.end();
    for (const connection of node.getConnections(peerId)) connection.abort(new Error('another takes its place'));
    this.links.delete(id);
    roster.removeStranger(link.peer);
    directory.forget(peerId);
    forgotten(id);
    const reservations = node.services.relay?.reservations;
    reservations?.get(peerId)?.signal.clear();
    reservations?.delete(peerId);
    node.peerStore.delete(peerId).catch((error: Error) => log(`the addresses of ${id} stay: ${error.message}`));
  }
}
