/**
 * Finds the addresses of peers: each node signs a record of its own addresses.
 *
 * A node sends its record to bootstraps, and asks them and other connected peers about the peers that it
 * looks for. A peer that forwards a record cannot change it, and the newer of two records wins. So a node
 * that returns with another address is found again as soon as one peer has its new record.
 */
import type { Connection, Libp2p, PeerId, PeerRouting, PrivateKey } from '@libp2p/interface';
import { PeerRecord, RecordEnvelope } from '@libp2p/peer-record';
import type { Multiaddr } from '@multiformats/multiaddr';
import type { Value } from '../../../kernel/codec.ts';
import type { TransportLimits } from './options.ts';
import { ask } from './questions.ts';
import type { Roster } from './roster.ts';

export const directoryStreamName = '/orrery/directory/1';

/** Size limit of a record; one with about twenty addresses takes half of it. */
const recordBytesMax = 4_096;

/** Maximum number of peers looked up in one request, and (below) of connected peers that the request is sent to. */
const recordsPerAnswerMax = 64;
const askedMax = 3;

/** The asker's own record or null, and the peer ids that it asks about. */
type Question = readonly [told: Uint8Array | null, wanted: readonly Uint8Array[]];

interface KnownRecord {
  readonly sequence: bigint;
  readonly addresses: readonly Multiaddr[];
  readonly bytes: Uint8Array;
}

interface OwnRecord {
  readonly addresses: string;
  readonly sequence: bigint;
  readonly bytes: Uint8Array;
}

export interface DirectoryParts {
  readonly key: PrivateKey;
  readonly roster: Roster;
  readonly limits: TransportLimits;
  /** Milliseconds since 1970. */
  readonly wallClock: () => number;
  /** Called if the connected peers have no new record of a peer that is dialed. */
  readonly missed?: (peer: PeerId) => void;
  /** The node of this directory, which is created after it. */
  node(): Libp2p;
}

export class Directory {
  readonly #parts: DirectoryParts;
  /** The newest known record of each peer of the roster, by peer id. */
  readonly #records = new Map<string, KnownRecord>();
  /** Peers that many others know, by peer id; they are asked first. */
  readonly #wellKnown = new Set<string>();
  /**
   * The peers to look up in the next round of requests, by peer id. `#next` is that round; `#round` is the current or
   * last one.
   */
  #wanted = new Map<string, PeerId>();
  #next: Promise<ReadonlySet<string>> | undefined;
  #round: Promise<ReadonlySet<string>> | undefined;
  #own: OwnRecord | undefined;
  /** The sequence number of this node's newest record: the time of the wall clock, as long as that increases. */
  #sequence = 0n;

  constructor(parts: DirectoryParts) {
    this.#parts = parts;
  }

  /** libp2p calls this to dial a peer without an address. */
  get routing(): PeerRouting {
    return {
      findPeer: async (id) => {
        await this.ask(id);
        return { id, multiaddrs: [...this.addressesOf(id)] };
      },
      // libp2p's search for relays walks from peer to peer, without a pause where there are none. Here all
      // peers are in the roster, and libp2p finds relays among the connected ones by itself, so the walk has
      // nothing to do and waits.
      async *getClosestPeers(_key, options) {
        await new Promise((resolve) => options?.signal?.addEventListener('abort', resolve, { once: true }));
        yield* [];
      },
    };
  }

  addressesOf(peer: PeerId): readonly Multiaddr[] {
    return this.#records.get(peer.toString())?.addresses ?? [];
  }

  recordOf(peer: PeerId): Uint8Array | undefined {
    return this.#records.get(peer.toString())?.bytes;
  }

  async ownRecord(): Promise<Uint8Array> {
    return (await this.#ownRecord()).bytes;
  }

  forget(peer: PeerId): void {
    this.#records.delete(peer.toString());
    this.#wellKnown.delete(peer.toString());
  }

  /** Sends this node's record to a bootstrap. All nodes do so, and therefore bootstraps are asked before others. */
  async tell(connection: Connection): Promise<void> {
    this.#wellKnown.add(connection.remotePeer.toString());
    const self = this.#parts.node().peerId.toMultihash().bytes;
    try {
      const told = await this.#ownRecord();
      const answer = await this.#question(connection, [told.bytes, [self]]);
      const [held] = (Array.isArray(answer) ? answer : []) as readonly Value[];
      if (held instanceof Uint8Array && (await this.#isOvertaken(told.sequence, held))) {
        await this.#question(connection, [(await this.#ownRecord()).bytes, []]);
      }
    } catch {
      // A peer that does not receive it now gets it with the next connection.
    }
  }

  /** Sends this node's record to connected bootstraps, if its addresses have changed. */
  async tellNews(): Promise<void> {
    const node = this.#parts.node();
    if (this.#own?.addresses === node.getMultiaddrs().join(' ')) return;
    const wellKnown = node.getPeers().filter((peer) => this.#wellKnown.has(peer.toString()));
    const connections = wellKnown.flatMap((peer) => node.getConnections(peer).slice(0, 1));
    await Promise.all(connections.map((connection) => this.tell(connection)));
  }

  /**
   * Asks connected peers about one peer; returns whether there was a new record. When a cluster starts, every
   * node looks for all others at once, so requests during a round are combined into the next one.
   */
  async ask(wanted: PeerId): Promise<boolean> {
    this.#wanted.set(wanted.toString(), wanted);
    const askNow = (): Promise<ReadonlySet<string>> => this.#ask();
    this.#next ??= (this.#round ?? Promise.resolve()).then(askNow, askNow);
    const isNew = (await this.#next).has(wanted.toString());
    if (!isNew) this.#parts.missed?.(wanted);
    return isNew;
  }

  /** One round of requests; returns the peers with a new record. */
  async #ask(): Promise<ReadonlySet<string>> {
    this.#round = this.#next;
    this.#next = undefined;
    const wanted = [...this.#wanted.values()].slice(0, recordsPerAnswerMax);
    for (const peer of wanted) this.#wanted.delete(peer.toString());
    const node = this.#parts.node();
    const peers = node.getPeers();
    const isWellKnown = (peer: PeerId): boolean => this.#wellKnown.has(peer.toString());
    // A silent stranger would delay every round.
    const others = peers.filter((peer) => !isWellKnown(peer) && this.#parts.roster.strangerOf(peer) === undefined);
    const asked = [...peers.filter(isWellKnown), ...others].slice(0, askedMax);
    const question: Question = [null, wanted.map((peer) => peer.toMultihash().bytes)];
    const news = new Set<string>();
    await Promise.all(
      asked.map(async (peer) => {
        const connection = node.getConnections(peer)[0];
        const answer =
          connection === undefined ? undefined : await this.#question(connection, question).catch(() => {});
        if (!Array.isArray(answer)) return;
        for (const record of (answer as readonly Value[]).slice(0, wanted.length)) {
          const about = record instanceof Uint8Array ? await this.learn(record) : undefined;
          if (about !== undefined) news.add(about);
        }
      }),
    );
    return news;
  }

  #question(connection: Connection, question: Question): Promise<Value | undefined> {
    return ask(connection, directoryStreamName, question, AbortSignal.timeout(this.#parts.limits.questionTimeoutMs));
  }

  /** Answers a peer's request, and stores the record that it sent about itself. */
  async reply(question: Value | undefined, asker: PeerId): Promise<Value> {
    // A gateway gives a link to the carrier of a guest, but no addresses.
    if (this.#parts.roster.guestOf(asker) !== undefined) return [];
    const [told, wanted] = (Array.isArray(question) ? question : []) as readonly Value[];
    if (told instanceof Uint8Array) await this.learn(told, asker);
    const peers = Array.isArray(wanted) ? (wanted as readonly Value[]).slice(0, recordsPerAnswerMax) : [];
    return peers.flatMap((peer) => {
      const peerId = peer instanceof Uint8Array ? this.#parts.roster.peerIdOf(peer) : undefined;
      const record = peerId === undefined ? undefined : this.#records.get(peerId.toString());
      return record === undefined ? [] : [record.bytes];
    });
  }

  /**
   * Stores a record if it is newer than the known one, and signed by the peer that it is about. Returns the
   * id of that peer; undefined when there was nothing new. `signer` is the peer whose record it must be.
   */
  async learn(bytes: Uint8Array, signer?: PeerId): Promise<string | undefined> {
    const record = await signedRecord(bytes, ({ peerId, seqNumber }) => {
      if (!this.#parts.roster.knows(peerId) || signer?.equals(peerId) === false) return false;
      const known = this.#records.get(peerId.toString());
      return known === undefined || known.sequence < seqNumber;
    });
    if (record === undefined || !this.#parts.roster.knows(record.peerId)) return undefined;
    const about = record.peerId.toString();
    this.#records.set(about, { sequence: record.seqNumber, addresses: record.multiaddrs, bytes: bytes.slice() });
    return about;
  }

  /**
   * Whether a peer has an earlier record of this node with a higher number, because this node's wall clock
   * was set back since. The next record then gets a higher number than that.
   */
  async #isOvertaken(told: bigint, held: Uint8Array): Promise<boolean> {
    const { peerId } = this.#parts.node();
    const earlier = await signedRecord(held, (record) => record.peerId.equals(peerId) && record.seqNumber > told);
    if (earlier === undefined) return false;
    // Another peer may have reported it already.
    if (earlier.seqNumber >= this.#sequence) {
      this.#sequence = earlier.seqNumber;
      this.#own = undefined;
    }
    return true;
  }

  /** This node's own record, made again when its addresses have changed. */
  async #ownRecord(): Promise<OwnRecord> {
    const { key, node } = this.#parts;
    const { peerId } = node();
    const multiaddrs = node().getMultiaddrs();
    const addresses = multiaddrs.join(' ');
    if (this.#own?.addresses === addresses) return this.#own;
    const now = BigInt(Math.floor(this.#parts.wallClock()));
    const sequence = (this.#sequence = now > this.#sequence ? now : this.#sequence + 1n);
    const envelope = await RecordEnvelope.seal(new PeerRecord({ peerId, multiaddrs, seqNumber: sequence }), key);
    const record = { addresses, sequence, bytes: envelope.marshal() };
    // A newer record may have been made meanwhile.
    if (sequence === this.#sequence) this.#own = record;
    return record;
  }
}

/**
 * Parses a record, if it is of interest and signed by the peer that it is about; undefined otherwise.
 * Checking a signature is the most expensive part, so `isOfInterest` comes first.
 */
async function signedRecord(
  bytes: Uint8Array,
  isOfInterest: (record: PeerRecord) => boolean,
): Promise<PeerRecord | undefined> {
  if (bytes.length > recordBytesMax) return undefined;
  try {
    const envelope = RecordEnvelope.createFromProtobuf(bytes);
    const record = PeerRecord.createFromProtobuf(envelope.payload);
    if (!isOfInterest(record) || record.peerId.publicKey?.equals(envelope.publicKey) !== true) return undefined;
    record.multiaddrs.map(String); // An address that cannot be written as text throws here, and not at a later use.
    return (await envelope.validate(PeerRecord.DOMAIN)) ? record : undefined;
  } catch {
    return undefined; // The bytes are not a valid record.
  }
}
