/**
 * A listener on loopback with honest clients, and a second process that floods it.
 *
 * Behind the libp2p and WebSocket listeners is a live node with a journal on disk, whose role answers questions. The
 * tunnel's echoes.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { on, once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import type { CarrierLimits } from '../../../src/apps/tunnels/carriers/carrier.ts';
import { makeCertificate } from '../../../src/apps/tunnels/carriers/certificate.ts';
import { dial } from '../../../src/apps/tunnels/carriers/dial.ts';
import { listen } from '../../../src/apps/tunnels/carriers/listen.ts';
import { floodKinds, type FloodKind } from '../../../src/faults/kinds/flood.ts';
import { decode, encode } from '../../../src/kernel/codec.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { toHex } from '../../../src/kernel/encoding/bytes.ts';
import { makeNodeId, type NodeId } from '../../../src/kernel/ids.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import type { TransportLimits } from '../../../src/live/node/transport/options.ts';
import { startTransport } from '../../../src/live/node/transport/start-transport.ts';
import type { Peer, Transport, TransportEvents } from '../../../src/live/node/transport/transport.ts';
import { WebSocketTransport } from '../../../src/live/node/websocket/transport.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { asking, startAnswerer } from './answering-node.ts';
import type { ListenerName, Order } from './flooding-program.ts';

/** The kinds of load that have a meaning at each listener. */
export const loadsOfListeners: Readonly<Record<ListenerName, readonly FloodKind[]>> = {
  libp2p: floodKinds,
  websocket: ['sybil', 'eclipse', 'slowloris', 'replay', 'dials', 'oversize', 'duplicates', 'forgeries'],
  tunnel: ['sybil', 'eclipse', 'slowloris', 'replay', 'dials'],
};

export interface Client {
  /** Connects if necessary. Resolves to false if the connection fails or ends before the answer. */
  ask(): Promise<boolean>;
  hangUp(): Promise<void>;
}

export interface FloodedListener {
  readonly clients: readonly Client[];
  /** The listener's refusals, by reason. */
  refused(): Readonly<Record<string, number>>;
  /** Resolves when the load has begun, to a count of its attempts. */
  flood(kind: FloodKind): Promise<() => number>;
  close(): Promise<void>;
}

/** Those of a listener and its clients. Each listener reads its own. */
type Limits = Partial<TransportLimits & Pick<CarrierLimits, 'openMs'>>;
type Cleanups = (() => unknown)[];
type Opened = Pick<FloodedListener, 'refused'> &
  Pick<Order, 'port' | 'address' | 'blob'> & {
    /** A client that connects to this port. */
    client(index: number, port: number): Promise<Client>;
  };

const clientCount = 8;
const secretOf = (node: NodeId): Uint8Array => sha256Node(encode(['a flooded listener', node]));
const peerOf = (id: NodeId, addresses: string[] = []): Peer => ({
  id,
  publicKey: ed25519Node.signerOf(secretOf(id)).publicKey,
  addresses,
});
const server = makeNodeId('answerer', 0);
const members = [0, 1, 2, 3].map((index) => makeNodeId('member', index));
const protocols = [asking];

/** A client over a transport, which knows the node by the name `to`. */
async function clientOf(
  to: NodeId,
  start: (events: TransportEvents) => Promise<Transport>,
  cleanups: Cleanups,
): Promise<Client> {
  const waiting = new Map<number, (isAnswered: boolean) => void>();
  let [number, down] = [0, (): void => {}];
  const transport = await start({
    arrived: async ({ bytes }) => waiting.get((decode(bytes) as { number: number }).number)?.(true),
    linkDown: () => {
      for (const settle of waiting.values()) settle(false);
      down();
    },
    linkUp: () => {},
    refused: () => {},
    turnedAway: () => {},
  });
  cleanups.push(() => transport.abort());
  return {
    ask: () => {
      const message = { kind: 'Asked', number: (number += 1) };
      const answer = new Promise<boolean>((resolve) => waiting.set(message.number, resolve));
      transport.send({
        from: '',
        incarnation: 0,
        to,
        kind: message.kind,
        key: '',
        occurrence: number,
        drawKey: seedKey(1, 0),
        protocol: asking.name,
        transport: 'stream',
        message,
        bytes: encode(message),
        sizeBytes: 0,
        blobBytes: 0,
        urgent: false,
        cause: 0,
      });
      return answer.finally(() => waiting.delete(message.number));
    },
    hangUp: () =>
      new Promise((resolve) => {
        if (transport.connected.length === 0) return resolve();
        down = resolve;
        transport.disconnect(to);
      }),
  };
}

async function openNode(name: ListenerName, limits: Limits, cleanups: Cleanups): Promise<Opened> {
  const folder = mkdtempSync(join(tmpdir(), 'orrery-flood-'));
  cleanups.push(() => rmSync(folder, { recursive: true }));
  const honest = Array.from({ length: clientCount + 1 }, (_, index) => makeNodeId('client', index));
  const peers = [...honest, ...members].map((id) => peerOf(id));
  const blobs = new BlobStore(sha256Node);
  const blob = blobs.put(new Uint8Array(4_000_000));
  for (const { id } of peers) blobs.share(blob, id);
  const libp2p = (id: NodeId, known: readonly Peer[], events: TransportEvents): Promise<Transport> =>
    startTransport({
      id,
      secret: secretOf(id),
      peers: known,
      protocols,
      medium: 'tcp',
      events,
      blobs,
      limits,
      listen: id === server ? ['/ip4/127.0.0.1/tcp/0'] : [],
    });
  const node = await startAnswerer({
    id: server,
    folder,
    peers,
    blobs,
    pinned: [blob],
    startTransport: (events) =>
      name === 'libp2p'
        ? libp2p(server, peers, events)
        : WebSocketTransport.start({ listen: { host: '127.0.0.1', port: 0 }, events, blobs, protocols, limits }),
  });
  cleanups.push(() => node.kill());
  const address = node.endpoints!.addresses[0]!;
  return {
    address,
    blob,
    port: Number(/(?:tcp\/|1:)(\d+)/u.exec(address)![1]),
    refused: () => Object.fromEntries(node.counters.rejected),
    client: (index, port) =>
      name === 'libp2p'
        ? clientOf(
            server,
            (events) => libp2p(honest[index]!, [peerOf(server, [`/ip4/127.0.0.1/tcp/${port}`])], events),
            cleanups,
          )
        : clientOf(
            `ws://127.0.0.1:${port}/ws`,
            (events) => WebSocketTransport.start({ events, blobs, protocols, limits }),
            cleanups,
          ),
  };
}

/** Each question is one byte, and answers come in order. */
function tunnelClient(address: string, trust: string, limits: Limits, cleanups: Cleanups): Client {
  let line: { readonly pipe: Promise<Duplex>; readonly waiting: ((isAnswered: boolean) => void)[] } | undefined;
  const open = (): NonNullable<typeof line> => {
    const made: typeof line = { pipe: dial(address, { ticket: Uint8Array.of(1), trust, limits }), waiting: [] };
    const answer = (count: number, isAnswered: boolean): void =>
      made.waiting.splice(0, count).forEach((settle) => settle(isAnswered));
    const end = (): void => {
      if (line === made) line = undefined;
      answer(Infinity, false);
    };
    made.pipe.then(
      (pipe) =>
        pipe
          .on('data', (bytes: Buffer) => answer(bytes.length, true))
          .on('error', end)
          .on('close', end),
      end,
    );
    return made;
  };
  const hangUp = async (): Promise<void> => {
    const pipe = line?.pipe;
    line = undefined;
    await pipe?.then(
      (opened) => opened.destroy(),
      () => {},
    );
  };
  cleanups.push(hangUp);
  return {
    hangUp,
    ask: () =>
      new Promise((resolve) => {
        (line ??= open()).waiting.push(resolve);
        line.pipe.then(
          (pipe) => pipe.write(Uint8Array.of(0)),
          () => {},
        );
      }),
  };
}

async function openTunnel(limits: Limits, cleanups: Cleanups): Promise<Opened> {
  const certificate = await makeCertificate(['127.0.0.1']);
  const refused: Record<string, number> = {};
  const listener = await listen('websocket://127.0.0.1:0/feed', {
    certificate,
    limits,
    admit: async () => (pipe) => void pipe.on('error', () => {}).pipe(pipe),
    refused: (reason) => void (refused[reason] = (refused[reason] ?? 0) + 1),
  });
  cleanups.push(() => listener.close());
  return {
    address: listener.address,
    port: Number(new URL(listener.address).port),
    blob: { blob: '', bytes: 0 },
    refused: () => refused,
    client: async (_index, port) =>
      tunnelClient(`websocket://127.0.0.1:${port}/feed`, certificate.cert, limits, cleanups),
  };
}

/** The bytes that an honest client sends to connect and to ask once. */
async function overhear(opened: Opened): Promise<string> {
  const heard: Buffer[] = [];
  const tap = createServer((socket) => {
    socket.on('data', (bytes: Buffer) => heard.push(bytes)).on('error', () => {});
    socket.pipe(connect(opened.port, '127.0.0.1').on('error', () => {})).pipe(socket);
  });
  await once(tap.listen(0, '127.0.0.1'), 'listening');
  const client = await opened.client(clientCount, (tap.address() as AddressInfo).port);
  await client.ask();
  await client.hangUp();
  tap.close();
  return Buffer.concat(heard).toString('hex');
}

/** The process that floods. It can serve one listener after another. */
export class Flooder {
  readonly #child: ChildProcess = fork(join(import.meta.dirname, 'flooding-program.ts'), { execArgv: [] });
  readonly ready = once(this.#child, 'message');
  readonly #gone = once(this.#child, 'exit');
  attempts = 0;

  constructor() {
    this.#child.on('message', (count) => (this.attempts = typeof count === 'number' ? count : 0));
  }

  async begin(order: Order): Promise<void> {
    this.#child.send(order);
    await once(this.#child, 'message');
  }

  async stop(): Promise<void> {
    this.#child.send('stop');
    for await (const [answer] of on(this.#child, 'message', { close: ['exit'] })) if (answer === 'stopped') return;
  }

  async end(): Promise<void> {
    this.#child.kill('SIGKILL');
    await this.#gone;
  }
}

/** Without `shared`, the listener has a flooder of its own. */
export async function openFloodedListener(
  name: ListenerName,
  limits: Limits = {},
  shared?: Flooder,
): Promise<FloodedListener> {
  const flooder = shared ?? new Flooder();
  const cleanups: Cleanups = [];
  const opened = await (name === 'tunnel' ? openTunnel(limits, cleanups) : openNode(name, limits, cleanups));
  const recorded = await overhear(opened);
  const clients = await Promise.all(
    Array.from({ length: clientCount }, (_, index) => opened.client(index, opened.port)),
  );
  await Promise.all([flooder.ready, ...clients.map((client) => client.ask())]);
  return {
    clients,
    refused: opened.refused,
    flood: async (kind) => {
      const { port, address, blob } = opened;
      const secrets = members.map((id) => toHex(secretOf(id)));
      await flooder.begin({ name, kind, port, address, blob, recorded, members: secrets });
      return () => flooder.attempts;
    },
    close: async () => {
      await (shared === undefined ? flooder.end() : flooder.stop());
      for (const cleanup of cleanups.toReversed()) await cleanup();
    },
  };
}
