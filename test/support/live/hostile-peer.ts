/**
 * A program that mistreats one node on loopback, in one way after another.
 *
 * Its parent sends a `Target`, then the names of attacks; each one goes on until the next name comes, and
 * `enough` is sent when it has been made a good many times. Without a parent, and after ten minutes in any
 * case, the program ends. Each attack comes from an address of its own, as if from somebody else.
 */
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection } from '@libp2p/interface';
import { encode } from '../../../src/kernel/codec.ts';
import { limits } from '../../../src/kernel/limits.ts';
import { encodeEnvelope } from '../../../src/live/node/transport/envelope.ts';
import { joinPieces } from '../../../src/live/node/transport/framing.ts';
import { seededRandom } from '../seeded-random.ts';
import { portOf } from './loopback-proxy.ts';
import { RawPeer } from './raw-peer.ts';

export interface Target {
  readonly address: string;
  /** A secret in the roster of the target, and one that nobody knows. */
  readonly known: string;
  readonly unknown: string;
  /** What an honest peer once said to the target, to be said again. */
  readonly recorded: string;
  /** A blob that the target has. */
  readonly blob: { readonly blob: string; readonly bytes: number };
}

/** Where the attack under way comes from. */
let ownAddress = '127.0.0.2';
const frames = '/orrery/echo/1';
const told = encode({ kind: 'Told', value: 'x'.repeat(1_000) });
const envelope = encodeEnvelope({ incarnation: 0, key: 'a=1', occurrence: 0, cause: 0, bytes: told });

/** One attempt; it may fail, because the target defends itself. It goes on for no longer than it is wanted. */
type Attack = (target: Target, isWanted: () => boolean) => Promise<void>;

function rawSocket({ address }: Target): Promise<Socket> {
  return new Promise((resolve, reject) => {
    const socket = connect({ port: portOf(address), host: '127.0.0.1', localAddress: ownAddress }, () =>
      resolve(socket),
    );
    socket.on('error', reject).setTimeout(20_000, () => socket.destroy());
  });
}

const { randomBytes, randomInt } = seededRandom('hostile peer');
const noise = (length: number): Uint8Array => new Uint8Array(randomBytes(length));

/** A frame that names one more blob, as large as blobs may be. */
function largeBlobNamed(): Uint8Array {
  const value = { blob: Buffer.from(noise(32)).toString('hex'), bytes: limits.blobBytesMax };
  return encodeEnvelope({
    incarnation: 0,
    key: 'a=1',
    occurrence: 0,
    cause: 0,
    bytes: encode({ kind: 'Told', value }),
  });
}

let member: Promise<RawPeer> | undefined;

/** One that begins to answer every question for a blob, and thinks about the rest. */
async function memberOf({ known }: Target): Promise<RawPeer> {
  const peer = await RawPeer.of(Buffer.from(known, 'hex'), ownAddress);
  await peer.node.handle('/orrery/blobs/1', (stream) => void stream.send(joinPieces([noise(1_000)])));
  return peer;
}

/** A connection under a key that the target knows, made anew where the target has ended the last one. */
async function inside(target: Target): Promise<Connection> {
  const { address } = target;
  member ??= memberOf(target);
  const peer = await member;
  const open = peer.node.getConnections().find(({ status }) => status === 'open');
  return open ?? peer.connect(address);
}

const breakOff = (connection: Connection): void => connection.abort(new Error('in the middle of it'));

const attacks: Readonly<Record<string, Attack>> = {
  garbage: async (target) => {
    const socket = await rawSocket(target);
    socket.end(noise(1 + randomInt(60_000)));
  },
  halfOpen: async (target) => {
    const socket = await rawSocket(target);
    // It begins to speak and thinks about the rest for a while.
    socket.write('\u0013/multistream/1.0.0');
  },
  replay: async (target) => {
    const socket = await rawSocket(target);
    socket.end(Buffer.from(target.recorded, 'hex'));
  },
  stranger: async (target) => {
    const peer = await RawPeer.of(Buffer.from(target.unknown, 'hex'), ownAddress);
    await peer.connect(target.address).finally(() => peer.stop());
  },
  malformed: async (target) => {
    const connection = await inside(target);
    const stream = await connection.newStream(frames);
    stream.send(joinPieces([envelope, noise(500)]));
    await new Promise((resolve) => stream.addEventListener('close', resolve));
  },
  oversized: async (target) => {
    const connection = await inside(target);
    const stream = await connection.newStream(frames);
    stream.send(Uint8Array.of(0x7f, 0xff, 0xff, 0xff));
    stream.send(noise(60_000));
    await new Promise((resolve) => stream.addEventListener('close', resolve));
  },
  truncated: async (target) => {
    const connection = await inside(target);
    const stream = await connection.newStream(frames);
    stream.send(joinPieces([envelope, envelope]).subarray(0, 1_500));
    breakOff(connection);
  },
  keptBlobs: async (target, isWanted) => {
    const connection = await inside(target);
    for (const protocol of [frames, '/orrery/other/2']) {
      const stream = await connection.newStream(protocol);
      stream.send(joinPieces(Array.from({ length: 5 }, largeBlobNamed)));
    }
    while (isWanted()) await sleep(50);
    breakOff(connection);
  },
  floodOfFrames: async (target, isWanted) => {
    const connection = await inside(target);
    const stream = await connection.newStream(frames);
    const batch = joinPieces(Array.from({ length: 60 }, () => envelope));
    while (isWanted() && stream.status === 'open' && stream.writeBufferLength < 50_000_000) {
      stream.send(batch);
      if (stream.writableNeedsDrain) await sleep(1);
    }
  },
  floodOfStreams: async (target) => {
    const connection = await inside(target);
    const names = [frames, '/orrery/directory/1', '/orrery/pulse/1', '/orrery/nothing/9', '/orrery/versions/1'];
    await Promise.allSettled(names.map((name) => connection.newStream(name)));
  },
  unreadAnswers: async (target) => {
    const connection = await inside(target);
    const stream = await connection.newStream('/orrery/blobs/1');
    stream.pause();
    stream.send(joinPieces([encode(target.blob)]));
  },
};

/** How often each attack is made before it counts as one. */
const roundsMin = 30;

async function attack(target: Target, name: string, isWanted: () => boolean): Promise<void> {
  ownAddress = `127.0.0.${2 + attackNames.indexOf(name)}`;
  for (let round = 0; isWanted(); round += 1) {
    if (round === roundsMin) process.send!('enough');
    const isOver = sleep(50);
    await Promise.race([attacks[name]!(target, isWanted).catch(() => {}), isOver]);
    // The attack goes on but slows down. Otherwise the two processes' shares of the processor would decide whether a
    // dial ends in time.
    await sleep(Math.max(0, round - 3 * roundsMin));
  }
}

/** The names of all attacks. */
export const attackNames: readonly string[] = Object.keys(attacks);

if (process.send !== undefined && process.argv[1] === import.meta.filename) {
  let target: Target | undefined;
  let wanted = '';
  // What the target does to this program must not end it: it is the guest here that misbehaves.
  process.on('uncaughtException', () => {});
  process.on('disconnect', () => process.exit(0));
  setTimeout(() => process.exit(0), 600_000).unref();
  process.on('message', (message: Target | string) => {
    if (typeof message !== 'string') target = message;
    else {
      wanted = message;
      void attack(target!, message, () => wanted === message);
    }
  });
  process.send('ready');
}
