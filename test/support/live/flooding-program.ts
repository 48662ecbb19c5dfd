/**
 * A program that puts one kind of load on a listener on loopback, until its parent stops that load or leaves.
 *
 * It is sent an `Order`, and reports the number of its attempts several times a second. After the message `stop` it
 * answers `stopped`, and takes the next order. Strangers call from 127.1.0.0/16.
 */
import { setMaxListeners } from 'node:events';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectSecurely } from 'node:tls';
import type { Connection } from '@libp2p/interface';
import { WebSocket } from 'ws';
import type { FloodKind } from '../../../src/faults/kinds/flood.ts';
import { encode } from '../../../src/kernel/codec.ts';
import type { Message } from '../../../src/kernel/contract.ts';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { encodeEnvelope } from '../../../src/live/node/transport/envelope.ts';
import { joinPieces } from '../../../src/live/node/transport/framing.ts';
import { seededRandom } from '../seeded-random.ts';
import { RawPeer } from './raw-peer.ts';

const { randomBytes } = seededRandom('flood');

export type ListenerName = 'libp2p' | 'websocket' | 'tunnel';

export interface Order {
  readonly name: ListenerName;
  readonly kind: FloodKind;
  readonly port: number;
  /** The multiaddr of a libp2p listener. */
  readonly address: string;
  /** Secrets of keys in the roster, and the first bytes of an honest connection, in hexadecimal. */
  readonly members: readonly string[];
  readonly recorded: string;
  /** A large blob that the node has. */
  readonly blob: BlobRef;
}

let attempts = 0;
const ignore = (): void => {};

/** Is aborted when the present load stops. Nothing may connect after that, because the port may have a new owner. */
let load = new AbortController();

function closeWithLoad(close: () => unknown): () => void {
  const { signal } = load;
  signal.addEventListener('abort', close);
  return () => signal.removeEventListener('abort', close);
}

/** A peer that stops with the load. Rejects if the load has stopped meanwhile. */
async function startPeer(secret: Uint8Array, from: string): Promise<{ peer: RawPeer; stop: () => Promise<void> }> {
  const { signal } = load;
  const peer = await RawPeer.of(secret, from);
  if (signal.aborted) await peer.stop();
  signal.throwIfAborted();
  const forget = closeWithLoad(() => peer.stop());
  return { peer, stop: () => peer.stop().finally(forget) };
}

/** One of 250 addresses in each of so many /24 networks. */
const addressOf = (number: number, networks: number): string =>
  `127.1.${number % networks}.${1 + (Math.floor(number / networks) % 250)}`;

/**
 * New connections a second, at most. No listener serves new clients while it has more connections than it can refuse.
 */
const connectionsPerSecond = 500;
let nextTurnMs = 0;

function turn(): Promise<void> {
  nextTurnMs = Math.max(nextTurnMs, performance.now() - 20) + 1_000 / connectionsPerSecond;
  return sleep(Math.max(0, nextTurnMs - performance.now()));
}

/** Keeps so many connections under way. */
function repeat(workers: number, attempt: (number: number) => Promise<unknown>): void {
  const { signal } = load;
  const work = async (): Promise<void> => {
    for (await turn(); !signal.aborted; await turn()) {
      await attempt((attempts += 1)).catch(ignore);
    }
  };
  for (let worker = 0; worker < workers; worker += 1) void work();
}

const closed = (socket: Socket | WebSocket): Promise<unknown> =>
  new Promise((resolve) => void socket.once('close', resolve));

function call({ port }: Order, localAddress: string): Socket {
  return connect({ host: '127.0.0.1', port, localAddress, signal: load.signal }).on('error', ignore).resume();
}

function webSocket({ port }: Order, localAddress: string): WebSocket {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/ws`, { localAddress }).on('error', ignore);
  const forget = closeWithLoad(() => socket.terminate());
  return socket.once('close', forget);
}

const envelope = (message: Message, signature?: string): Uint8Array =>
  encodeEnvelope({
    incarnation: 0,
    key: '',
    occurrence: 0,
    cause: 0,
    bytes: encode(message),
    ...(signature && { signature }),
  });

const asked = envelope({ kind: 'Asked', number: 0 });
/** The last byte keeps the scalar in range, so that the whole check runs. */
const forged = envelope({ kind: 'Sworn' }, `58${'66'.repeat(31)}${randomBytes(31).toString('hex')}00`);
const frames = '/orrery/asking/1';

/**
 * Goes through the handshake of a listener as far as a stranger can. At a WebSocket listener it then stays, and says
 * nothing.
 */
async function shakeHands(order: Order, from: string): Promise<unknown> {
  if (order.name === 'websocket') return closed(webSocket(order, from));
  if (order.name === 'tunnel') {
    const socket = connectSecurely({ socket: call(order, from), rejectUnauthorized: false })
      .on('error', ignore)
      .resume();
    return closed(socket.end('GET / HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n'));
  }
  const { peer, stop } = await startPeer(randomBytes(32), from);
  return peer.connect(order.address).finally(stop);
}

/** Has each member repeat an attempt on its connection, which it opens again when the node has ended it. */
async function asMembers(
  order: Order,
  workers: number,
  attempt: (connection: Connection) => Promise<unknown>,
): Promise<void> {
  const { signal } = load;
  for (const [index, secret] of order.members.entries()) {
    const { peer } = await startPeer(Buffer.from(secret, 'hex'), `127.2.${index}.1`);
    await peer.node.handle('/orrery/blobs/1', (stream) => stream.close());
    await peer.node.handle(frames, (stream) => stream.addEventListener('message', ignore));
    signal.throwIfAborted();
    repeat(1, async () => {
      const connection = await peer.connect(order.address);
      await Promise.all(
        Array.from({ length: workers }, async () => {
          for (; connection.status === 'open'; attempts += 1) {
            await attempt(connection)
              .catch(ignore)
              .then(() => sleep(1));
          }
        }),
      );
    });
  }
}

/** Writes batches of frames as fast as the node reads them. */
async function pour(connection: Connection, frame: () => Uint8Array): Promise<void> {
  const count = Math.min(100, Math.ceil(64_000 / frame().length));
  const stream = await connection.newStream(frames);
  while (stream.status === 'open') {
    if (!stream.writableNeedsDrain) {
      stream.send(joinPieces(Array.from({ length: count }, frame)));
      attempts += count;
    }
    await sleep(2);
  }
}

async function want(connection: Connection, { blob }: Order): Promise<void> {
  const stream = await connection.newStream('/orrery/blobs/1');
  stream.addEventListener('message', ignore);
  stream.send(joinPieces([encode(blob)]));
  await stream.close();
  await new Promise((resolve) => stream.addEventListener('close', resolve));
}

/** Sends a packet again and again from a few addresses, as fast as the node reads. */
function pourOverWebSockets(order: Order, packet: Uint8Array): void {
  repeat(16, async (number) => {
    const socket = webSocket(order, addressOf(number % 4, 4));
    await Promise.race([closed(socket), new Promise((resolve) => socket.once('open', resolve))]);
    while (socket.readyState === WebSocket.OPEN) {
      for (let count = 0; count < 100 && socket.bufferedAmount < 65_536; count += 1, attempts += 1) socket.send(packet);
      await sleep(2);
    }
  });
}

function sendFrames(order: Order, frame: Uint8Array): unknown {
  if (order.name === 'libp2p') return asMembers(order, 1, (connection) => pour(connection, () => frame));
  return pourOverWebSockets(order, Buffer.concat([Uint8Array.of(1, 8), Buffer.from('asking/1'), frame]));
}

const loads: Readonly<Record<FloodKind, (order: Order) => unknown>> = {
  sybil: (order) =>
    repeat(order.name === 'websocket' ? 150 : 32, (number) => shakeHands(order, addressOf(number, 250))),
  eclipse: (order) => repeat(1_200, (number) => closed(call(order, addressOf(number, 250)))),
  slowloris: (order) =>
    repeat(1_200, (number) => {
      const socket = call(order, addressOf(number % 32, 32));
      const start = Buffer.from(order.recorded, 'hex');
      let sent = 0;
      const drip = setInterval(() => socket.write(start.subarray(sent, (sent += 1))), 1_000);
      return closed(socket).finally(() => clearInterval(drip));
    }),
  replay: (order) =>
    repeat(32, (number) => closed(call(order, addressOf(number % 32, 32)).end(Buffer.from(order.recorded, 'hex')))),
  dials: (order) => repeat(32, (number) => closed(call(order, addressOf(number % 32, 32)).end())),
  wants: async (order) => {
    const unsent = (): Uint8Array =>
      envelope({ kind: 'Offered', blob: { blob: randomBytes(32).toString('hex'), bytes: 1_000 } });
    await asMembers({ ...order, members: order.members.slice(0, 1) }, 1, (connection) => pour(connection, unsent));
    await asMembers({ ...order, members: order.members.slice(1) }, 12, (connection) => want(connection, order));
  },
  grafts: (order) =>
    asMembers(order, 16, async (connection) => {
      const stream = await connection.newStream([frames, '/orrery/directory/1', '/orrery/unknown/1'][attempts % 3]!);
      stream.abort(new Error('once more'));
    }),
  oversize: (order) => sendFrames(order, new Uint8Array(order.name === 'libp2p' ? 100_000 : 2_000_000)),
  duplicates: (order) => sendFrames(order, asked),
  forgeries: (order) => sendFrames(order, forged),
};

process.on('uncaughtException', ignore); // The node breaks connections at any moment.
process.on('disconnect', () => process.exit(0));
process.on('message', (order: Order | 'stop') => {
  if (order === 'stop') {
    load.abort();
    process.send!('stopped');
    return;
  }

  load = new AbortController();
  setMaxListeners(0, load.signal);
  attempts = 0;
  nextTurnMs = 0;
  const reporting = setInterval(() => process.send!(attempts), 100);
  closeWithLoad(() => clearInterval(reporting));
  void loads[order.kind](order);
});
process.send!(0);
