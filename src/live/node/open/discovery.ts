/**
 * Finds the nodes of an open network by their ids.
 *
 * A node gives its signed addresses (transport/directory.ts) to the nodes of the roster that Kademlia finds closest to
 * it, and a seeker asks those. Any node shows a newcomer some nodes of the roster, with which its routing table begins.
 */
import { publicKeyFromRaw } from '@libp2p/crypto/keys';
import type { Connection, PeerId } from '@libp2p/interface';
import { peerIdFromPublicKey } from '@libp2p/peer-id';
import { encode, type Value } from '../../../kernel/codec.ts';
import { isStrangerId, type NodeId } from '../../../kernel/ids.ts';
import type { Link } from '../transport/link.ts';
import { ask } from '../transport/questions.ts';
import type { KnownPeer } from '../transport/roster.ts';
import { addressBookOf, writeAddressBook } from './address-book.ts';
import { rangesThrough } from './announced.ts';
import { holdersCount, streamNameIn } from './kademlia.ts';
import type { OpenOptions } from './options.ts';
import { isVisitor } from './stranger-keys.ts';
import { rangesOfPeerAt, type Strangers, type StrangersParts } from './strangers.ts';

export interface DiscoveryParts extends StrangersParts {
  readonly self: NodeId;
  readonly open: OpenOptions;
  readonly bootstrap: readonly string[];
  /** The links to the nodes of the roster. */
  readonly links: ReadonlyMap<NodeId, Link>;
}

/** The bootstrap node belongs to another network. */
export class OtherNetwork extends Error {}

const recordsOfAnswerMax = 12;
const searchesOfKindMax = 8;
const publicKeyBytes = 32;
/** A node looks for its holders again after this many rounds of upkeep, and whenever its connections have changed. */
const renewalRounds = 30;

export class Discovery {
  readonly #parts: DiscoveryParts;
  readonly #strangers: Strangers;
  readonly #members: ReadonlyMap<NodeId, KnownPeer>;
  readonly #searches = new Map<NodeId, Promise<void>>();
  #rounds = 0;
  #connected = '';
  #addressBook = '';

  constructor(parts: DiscoveryParts, strangers: Strangers) {
    this.#parts = parts;
    this.#strangers = strangers;
    this.#members = new Map(Array.from(parts.roster.peers(), (peer) => [peer.id, peer]));
  }

  /**
   * Answers for the named node, or for null for some nodes of the roster, with its key, its record, and the ranges in
   * which this node has met it.
   */
  async reply(wanted: Value | undefined): Promise<Value> {
    const { self, node, directory, links } = this.#parts;
    const isUp = ({ id }: KnownPeer): number => Number(links.get(id)!.isUp);
    const peers =
      typeof wanted === 'string'
        ? [this.#members.get(wanted) ?? this.#strangers.links.get(wanted)?.peer ?? []].flat()
        : [...this.#members.values()].sort((a, b) => isUp(b) - isUp(a));
    const records = peers.flatMap(({ peerId, publicKey }) => {
      const record = directory.recordOf(peerId);
      const metIn = [...(this.#strangers.linkOf(peerId)?.metIn ?? [])];
      return record === undefined ? [] : [[publicKey, record, metIn]];
    });
    if (wanted === null || wanted === self) {
      records.unshift([node.peerId.publicKey!.raw, await directory.ownRecord(), ['loopback']]);
    }
    return records.slice(0, recordsOfAnswerMax);
  }

  async #ask(connection: Connection, wanted: NodeId | null): Promise<void> {
    const { open, limits, directory } = this.#parts;
    const deadline = AbortSignal.timeout(limits.questionTimeoutMs);
    const answer = await ask(connection, streamNameIn(open, 'records'), wanted, deadline);
    const entries = Array.isArray(answer) ? answer.slice(0, recordsOfAnswerMax) : [];
    for (const entry of entries) {
      const [key, record, told]: readonly Value[] = Array.isArray(entry) ? entry : [];
      if (!(key instanceof Uint8Array && key.length === publicKeyBytes && record instanceof Uint8Array)) continue;
      const peerId = peerIdFromPublicKey(publicKeyFromRaw(key));
      const link = this.#strangers.idOf(peerId) === wanted ? this.#strangers.linkFor(peerId) : undefined;
      for (const range of rangesThrough(rangesOfPeerAt(connection.remoteAddr.toString()), told)) link?.metIn.add(range);
      await directory.learn(record, peerId);
    }
  }

  /** Exchanges addresses with a node of the roster or a bootstrap node. Throws `OtherNetwork`, or a stream's error. */
  async greet(connection: Connection): Promise<void> {
    const { self, directory } = this.#parts;
    await this.#ask(connection, null).catch((error: Error) => {
      throw error.name === 'UnsupportedProtocolError' ? new OtherNetwork() : error;
    });
    if (isVisitor(self)) return;
    this.#remember();
    await directory.tell(connection);
  }

  /** Never rejects. Searches for one node are joined, and are at least `bootstrapRetryMs` apart. */
  search(id: NodeId): Promise<void> {
    const running = this.#searches.get(id);
    if (running !== undefined) return running;
    const alike = [...this.#searches.keys()].filter((other) => isStrangerId(other) === isStrangerId(id));
    if (alike.length >= searchesOfKindMax && id !== this.#parts.self) return Promise.resolve();
    const search = this.#askHolders(id)
      .catch(() => {}) // The dial that needs the address reports that the node is unreachable.
      .finally(() => setTimeout(() => this.#searches.delete(id), this.#parts.limits.bootstrapRetryMs).unref());
    this.#searches.set(id, search);
    return search;
  }

  /** A walk to the node's own id connects it to its holders, and each new connection is greeted. */
  async #askHolders(id: NodeId): Promise<void> {
    const { self, node } = this.#parts;
    const peerId: PeerId = this.#members.get(id)?.peerId ?? node.peerId;
    const key = isStrangerId(id) ? encode(id) : peerId.toMultihash().bytes;
    const questions: Promise<unknown>[] = [];
    await this.walk(key, (_, connection) => {
      // Another holder may answer where this one fails.
      if (id !== self) questions.push(Promise.allSettled([this.#ask(connection, id)]));
    });
    await Promise.all(questions);
  }

  /** Calls `reached` for each node of the roster that answers on Kademlia's way to a key. Rejects if time runs out. */
  async walk(key: Uint8Array, reached: (holder: NodeId, connection: Connection) => void): Promise<void> {
    const { node, roster, limits, over } = this.#parts;
    const signal = AbortSignal.any([over, AbortSignal.timeout(limits.dialTimeoutMs)]);
    for await (const event of node.services.kademlia!.getClosestPeers(key, { signal })) {
      if (event.name === 'QUERY_ERROR') this.#connectIfLearned(event.from);
      const [connection] = event.name === 'PEER_RESPONSE' ? node.getConnections(event.from) : [];
      const holder = connection && roster.nodeOf(connection.remotePeer);
      if (holder !== undefined) reached(holder, connection!);
    }
  }

  /** Kademlia may not dial a learned node by its name. Its link resolves the name first. */
  #connectIfLearned(peer: PeerId): void {
    const { roster, open, links } = this.#parts;
    const id = roster.nodeOf(peer);
    if (id !== undefined && open.learned?.has(id) === true) void links.get(id)!.connect();
  }

  /** The links to those nodes of the roster of which an address is known. */
  located(): Link[] {
    const { directory, links } = this.#parts;
    return [...this.#members.values()]
      .filter(({ peerId, addresses }) => addresses.length + directory.addressesOf(peerId).length > 0)
      .map(({ id }) => links.get(id)!);
  }

  /** One round of upkeep. A holder that has restarted has lost its records, so the node connects to it again. */
  tend(): void {
    const { self, links } = this.#parts;
    const connected = [...links.values()].filter(({ isUp }) => isUp).map(({ nodeId }) => nodeId);
    const absent = this.located().filter(({ isUp }) => !isUp);
    this.#rounds += 1;
    if (connected.length === 0) for (const link of absent) void link.connect();
    else if (connected.length < holdersCount) void absent[this.#rounds % absent.length]?.connect();
    const isDue = connected.join() !== this.#connected || this.#rounds % renewalRounds === 0;
    if (isDue && !this.#searches.has(self)) {
      this.#connected = connected.join();
      void this.search(self);
    }
    this.#remember();
  }

  #remember(): void {
    const { open, directory, log, over } = this.#parts;
    if (open.folder === undefined || over.aborted) return;
    const peers = Array.from(this.#members.values(), (peer) => {
      const signed = directory.addressesOf(peer.peerId).map(String);
      return signed.length === 0 ? peer : { ...peer, addresses: signed };
    });
    const text = addressBookOf(peers);
    if (text === this.#addressBook) return;
    this.#addressBook = text;
    try {
      writeAddressBook(open.folder, text);
    } catch (error) {
      log(`the next start needs a bootstrap address, because no others are remembered: ${(error as Error).message}`);
    }
  }
}
