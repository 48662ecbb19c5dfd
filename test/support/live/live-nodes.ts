/**
 * A few transports that know each other, on loopback or in memory, and what each of them was told.
 *
 * Tests wait for what is to happen and not for a time: `until` looks again whenever something did.
 */
import { onTestFinished } from 'vitest';
import type { Frame } from '../../../src/host/frames.ts';
import { encode, type Value } from '../../../src/kernel/codec.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { makeNodeId, type NodeId } from '../../../src/kernel/ids.ts';
import { BlobStore, type BlobRef } from '../../../src/kernel/storage/blobs.ts';
import type { Medium, TransportLimits, TransportOptions } from '../../../src/live/node/transport/options.ts';
import { startTransport } from '../../../src/live/node/transport/start-transport.ts';
import type { ArrivedFrame, Peer, Transport } from '../../../src/live/node/transport/transport.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { freePort } from '../ports.ts';

/** Time-outs that a busy machine does not reach. A test that waits for one of them sets it. */
const patientLimits: Partial<TransportLimits> = {
  dialTimeoutMs: 120_000,
  handshakeTimeoutMs: 120_000,
  keepAliveTimeoutMs: 120_000,
};

/** The secrets of test nodes: anybody can work them out. */
export const secretOf = (node: NodeId): Uint8Array => sha256Node(encode(['a test node', node]));

export class LiveNode {
  readonly id: NodeId;
  readonly blobs = new BlobStore(sha256Node);
  readonly arrived: ArrivedFrame[] = [];
  /** What the transport logged. */
  readonly logged: string[] = [];
  /** Everything but frames, in words: `up peer-01`, `down peer-01 reset`, `refused queueFull`. */
  readonly happened: string[] = [];
  /** What a frame waits for before the next one is read. */
  taking: (frame: ArrivedFrame) => Promise<void> = async () => {};
  transport!: Transport;
  #sent = 0;
  #wake: (() => void)[] = [];

  constructor(id: NodeId) {
    this.id = id;
  }

  /** The options by which a transport reports to it. */
  get options(): Pick<TransportOptions, 'id' | 'blobs' | 'protocols' | 'events' | 'log'> {
    return {
      id: this.id,
      blobs: this.blobs,
      protocols: [
        { name: 'echo', version: 1 },
        { name: 'other', version: 2 },
      ],
      events: {
        arrived: async (frame) => {
          this.arrived.push(frame);
          this.wake();
          await this.taking(frame);
        },
        linkUp: (peer) => this.note(`up ${peer}`),
        linkDown: (peer, reason) => this.note(`down ${peer} ${reason}`),
        refused: (_frame, reason) => this.note(`refused ${reason}`),
        turnedAway: (reason, peer) => this.note(`turned away ${peer ?? 'somebody'} ${reason}`),
      },
      log: (line) => {
        this.logged.push(line);
        this.wake();
      },
    };
  }

  /** Sends a frame that says `value`. */
  send(to: NodeId, value: Value, protocol = 'echo'): void {
    this.#sent += 1;
    this.transport.send(this.frame(to, value, protocol));
  }

  /** Keeps a blob that a peer may fetch, as if a message to it had named the blob. */
  offer(to: NodeId, bytes: Uint8Array): BlobRef {
    const ref = this.blobs.put(bytes);
    this.blobs.share(ref, to);
    return ref;
  }

  frame(to: NodeId, value: Value, protocol = 'echo'): Frame {
    const message = { kind: 'Told', value };
    const bytes = encode(message);
    return {
      from: this.id,
      incarnation: 3,
      to,
      kind: 'Told',
      key: 'a=1',
      occurrence: this.#sent,
      drawKey: seedKey(1, 0),
      protocol,
      transport: 'stream',
      message,
      bytes,
      sizeBytes: bytes.length,
      blobBytes: 0,
      urgent: false,
      cause: 7,
    };
  }

  note(what: string): void {
    this.happened.push(what);
    this.wake();
  }

  wake(): void {
    const woken = this.#wake;
    this.#wake = [];
    for (const look of woken) look();
  }

  /** Resolves when a condition holds; asks again after each event of this node. */
  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await new Promise<void>((resolve) => this.#wake.push(resolve));
  }
}

export class LiveNodes {
  readonly #medium: Medium;
  readonly peers: readonly Peer[];

  private constructor(medium: Medium, peers: readonly Peer[]) {
    this.#medium = medium;
    this.peers = peers;
  }

  static async of(medium: Medium, count: number): Promise<LiveNodes> {
    const peers: Peer[] = [];
    for (let index = 0; index < count; index += 1) {
      const id = makeNodeId('peer', index);
      const address = medium === 'tcp' ? `/ip4/127.0.0.1/tcp/${await freePort()}` : newMemoryAddress();
      peers.push({ id, publicKey: ed25519Node.signerOf(secretOf(id)).publicKey, addresses: [address] });
    }
    return new LiveNodes(medium, peers);
  }

  /** Starts one of them, or starts it again. `start` may be that of another release. */
  async start(index: number, changes: Partial<TransportOptions> = {}, start = startTransport): Promise<LiveNode> {
    const { id, addresses } = this.peers[index]!;
    const node = new LiveNode(id);
    node.transport = await start({
      ...node.options,
      secret: secretOf(id),
      peers: this.peers,
      medium: this.#medium,
      listen: addresses,
      ...changes,
      limits: { ...patientLimits, ...changes.limits },
    });
    onTestFinished(() => node.transport.abort());
    return node;
  }

  /** Starts all of them. */
  startAll(): Promise<LiveNode[]> {
    return Promise.all(this.peers.map((_peer, index) => this.start(index)));
  }
}

let addressesMade = 0;

export const newMemoryAddress = (): string => `/memory/${(addressesMade += 1)}`;

/** Peers as a roster without addresses has them. */
export const withoutAddresses = (peers: readonly Peer[]): Peer[] => peers.map((peer) => ({ ...peer, addresses: [] }));
