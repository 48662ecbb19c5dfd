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

/** The size limit of a record. A record with about twenty addresses takes half of it. */
const recordBytesMax = 4_096;

/** The most peers that one request looks up, and the most connected peers to which it is sent. */
const recordsPerAnswerMax = 64;
const askedPeersMax = 3;

/** A request: the asker's own record or null, and the ids of the peers that it looks up. */
type Question = readonly [ownRecord: Uint8Array | null, wanted: readonly Uint8Array[]];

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
  /** Called when a peer is dialed, and no connected peer has a new record of it. */
  readonly missed?: (peer: PeerId) => void;
  /** The libp2p node that uses this directory. It is a function because the node is created later. */
  node(): Libp2p;
}

export class Directory {
  readonly #parts: DirectoryParts;
  /** The newest known record of each peer of the roster, by peer id. */
  readonly #records = new Map<string, KnownRecord>();
  /** The ids of the bootstraps, which know many peers and are therefore asked first. */
  readonly #bootstrapIds = new Set<string>();
  /**
   * The peers to look up in the next round of requests, by peer id. `#nextRound` is that round, and `#latestRound` the
   * current or last round.
   */
  #wanted = new Map<string, PeerId>();
  #nextRound: Promise<ReadonlySet<string>> | undefined;
  #latestRound: Promise<ReadonlySet<string>> | undefined;
  #latestOwnRecord: OwnRecord | undefined;
  /**
   * The sequence number of this node's newest record. It is the wall clock's time, or the previous number plus 1 if
   * that is higher.
   */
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
      // libp2p searches for relays by a random walk over peers, which spins without a pause if it finds no peers. Here
      // all peers are in the roster, and libp2p finds relays among the connected peers by itself. So the walk only
      // waits until it is aborted.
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
    this.#bootstrapIds.delete(peer.toString());
  }

  /**
   * Sends this node's record to a bootstrap. All nodes do so, and therefore bootstraps are asked before other peers.
   */
  async tell(connection: Connection): Promise<void> {
    this.#bootstrapIds.add(connection.remotePeer.toString());
    const self = this.#parts.node().peerId.toMultihash().bytes;
    try {
      const sentRecord = await this.#ownRecord();
      const answer = await this.#sendQuestion(connection, [sentRecord.bytes, [self]]);
      const [storedRecord] = (Array.isArray(answer) ? answer : []) as readonly Value[];
      if (storedRecord instanceof Uint8Array && (await this.#isOvertaken(sentRecord.sequence, storedRecord))) {
        await this.#sendQuestion(connection, [(await this.#ownRecord()).bytes, []]);
      }
    } catch {
      // A peer that does not receive the record now gets it with the next connection.
    }
  }

  /** Sends this node's record to connected bootstraps, if its addresses have changed. */
  async tellNews(): Promise<void> {
    const node = this.#parts.node();
    if (this.#latestOwnRecord?.addresses === node.getMultiaddrs().join(' ')) return;
    const bootstraps = node.getPeers().filter((peer) => this.#bootstrapIds.has(peer.toString()));
    const connections = bootstraps.flatMap((peer) => node.getConnections(peer).slice(0, 1));
    await Promise.all(connections.map((connection) => this.tell(connection)));
  }

  /**
   * Asks the connected peers for the record of `wanted`, and returns whether a new record came. When a cluster starts,
   * every node looks for all other nodes at once, so the look-ups that arise during a round are combined into the next
   * round.
   */
  async ask(wanted: PeerId): Promise<boolean> {
    this.#wanted.set(wanted.toString(), wanted);
    const askNow = (): Promise<ReadonlySet<string>> => this.#runRound();
    this.#nextRound ??= (this.#latestRound ?? Promise.resolve()).then(askNow, askNow);
    const isNew = (await this.#nextRound).has(wanted.toString());
    if (!isNew) this.#parts.missed?.(wanted);
    return isNew;
  }

  /** One round of requests; returns the peers with a new record. */
  async #runRound(): Promise<ReadonlySet<string>> {
    this.#latestRound = this.#nextRound;
    this.#nextRound = undefined;
    const wanted = [...this.#wanted.values()].slice(0, recordsPerAnswerMax);
    for (const peer of wanted) this.#wanted.delete(peer.toString());
    const node = this.#parts.node();
    const peers = node.getPeers();
    const isBootstrap = (peer: PeerId): boolean => this.#bootstrapIds.has(peer.toString());
    // Strangers are not asked, because a silent stranger would delay every round.
    const otherPeers = peers.filter((peer) => !isBootstrap(peer) && this.#parts.roster.strangerOf(peer) === undefined);
    const askedPeers = [...peers.filter(isBootstrap), ...otherPeers].slice(0, askedPeersMax);
    const question: Question = [null, wanted.map((peer) => peer.toMultihash().bytes)];
    const updatedPeerIds = new Set<string>();
    await Promise.all(
      askedPeers.map(async (peer) => {
        const connection = node.getConnections(peer)[0];
        const answer =
          connection === undefined ? undefined : await this.#sendQuestion(connection, question).catch(() => {});
        if (!Array.isArray(answer)) return;
        for (const record of (answer as readonly Value[]).slice(0, wanted.length)) {
          const peerIdText = record instanceof Uint8Array ? await this.learn(record) : undefined;
          if (peerIdText !== undefined) updatedPeerIds.add(peerIdText);
        }
      }),
    );
    return updatedPeerIds;
  }

  #sendQuestion(connection: Connection, question: Question): Promise<Value | undefined> {
    return ask(connection, directoryStreamName, question, AbortSignal.timeout(this.#parts.limits.questionTimeoutMs));
  }

  /** Answers a peer's request, and stores the record that it sent about itself. */
  async reply(question: Value | undefined, asker: PeerId): Promise<Value> {
    // A gateway gives a link to the carrier of a guest, but no addresses.
    if (this.#parts.roster.guestOf(asker) !== undefined) return [];
    const [askerRecord, wanted] = (Array.isArray(question) ? question : []) as readonly Value[];
    if (askerRecord instanceof Uint8Array) await this.learn(askerRecord, asker);
    const peers = Array.isArray(wanted) ? (wanted as readonly Value[]).slice(0, recordsPerAnswerMax) : [];
    return peers.flatMap((peer) => {
      const peerId = peer instanceof Uint8Array ? this.#parts.roster.peerIdOf(peer) : undefined;
      const record = peerId === undefined ? undefined : this.#records.get(peerId.toString());
      return record === undefined ? [] : [record.bytes];
    });
  }

  /**
   * Stores a record if it is newer than the known record, and signed by the peer that it describes. If `signer` is
   * given, the record must be that peer's. Returns the peer's id, or undefined if nothing was stored.
   */
  async learn(bytes: Uint8Array, signer?: PeerId): Promise<string | undefined> {
    const record = await signedRecord(bytes, ({ peerId, seqNumber }) => {
      if (!this.#parts.roster.knows(peerId) || signer?.equals(peerId) === false) return false;
      const knownRecord = this.#records.get(peerId.toString());
      return knownRecord === undefined || knownRecord.sequence < seqNumber;
    });
    if (record === undefined || !this.#parts.roster.knows(record.peerId)) return undefined;
    const peerIdText = record.peerId.toString();
    this.#records.set(peerIdText, { sequence: record.seqNumber, addresses: record.multiaddrs, bytes: bytes.slice() });
    return peerIdText;
  }

  /**
   * Whether a peer holds an earlier record of this node with a higher number than the record just sent. That happens
   * after this node's wall clock was set back. The next record then gets a still higher number.
   */
  async #isOvertaken(sentSequence: bigint, storedBytes: Uint8Array): Promise<boolean> {
    const { peerId } = this.#parts.node();
    const earlier = await signedRecord(
      storedBytes,
      (record) => record.peerId.equals(peerId) && record.seqNumber > sentSequence,
    );
    if (earlier === undefined) return false;
    // Another peer may already have reported the same record.
    if (earlier.seqNumber >= this.#sequence) {
      this.#sequence = earlier.seqNumber;
      this.#latestOwnRecord = undefined;
    }
    return true;
  }

  /** This node's own record, made again when its addresses have changed. */
  async #ownRecord(): Promise<OwnRecord> {
    const { key, node } = this.#parts;
    const { peerId } = node();
    const multiaddrs = node().getMultiaddrs();
    const addresses = multiaddrs.join(' ');
    if (this.#latestOwnRecord?.addresses === addresses) return this.#latestOwnRecord;
    const now = BigInt(Math.floor(this.#parts.wallClock()));
    const sequence = (this.#sequence = now > this.#sequence ? now : this.#sequence + 1n);
    const envelope = await RecordEnvelope.seal(new PeerRecord({ peerId, multiaddrs, seqNumber: sequence }), key);
    const record = { addresses, sequence, bytes: envelope.marshal() };
    // A newer record may have been made meanwhile.
    if (sequence === this.#sequence) this.#latestOwnRecord = record;
    return record;
  }
}

/**
 * Parses a record. Returns undefined unless it is of interest and signed by the peer that it describes. `isOfInterest`
 * is called first, because checking the signature is the most expensive part.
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
