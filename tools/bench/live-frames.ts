/**
 * Frames of 1 KiB through one connection between two live nodes, beside raw libp2p streams of the same
 * medium in the same run. Both ends run in this one thread, so that figures are of work and not of a wire.
 */
import type { Frame } from '../../src/host/frames.ts';
import { BlobStore } from '../../src/kernel/blobs.ts';
import { encode } from '../../src/kernel/codec.ts';
import { seedKey } from '../../src/kernel/draws.ts';
import type { Medium } from '../../src/live/node/transport/options.ts';
import { startTransport } from '../../src/live/node/transport/start-transport.ts';
import type { Peer, Transport, TransportEvents } from '../../src/live/node/transport/transport.ts';
import { ed25519Node } from '../../src/platform/ed25519.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import type { Figure } from './figure.ts';
import { rawStreams } from './raw-streams.ts';
import { spreadOf } from './spread.ts';

const framesPerRun = 24_000;
/** Frames that are on their way at once, fewer than a queue holds. */
const underWayMax = 2_000;
/** An envelope adds some twenty bytes to a message. */
const message = { kind: 'Told', value: 'x'.repeat(1_000) };
const bytes = encode(message);
const kibibyte = 1_024;

const secretOf = (id: string): Uint8Array => sha256Node(new TextEncoder().encode(id));

const silent: TransportEvents = {
  arrived: async () => {},
  linkUp: () => {},
  linkDown: () => {},
  refused: () => {},
  turnedAway: () => {},
};

class Pair {
  readonly #from: Transport;
  readonly #to: Transport;
  #taken = 0;
  #onTaken = (): void => {};

  private constructor(from: Transport, to: Transport) {
    this.#from = from;
    this.#to = to;
  }

  static async of(medium: Medium): Promise<Pair> {
    const ids = ['peer-00', 'peer-01'];
    const any = medium === 'tcp' ? '/ip4/127.0.0.1/tcp/0' : '/memory/';
    const peerOf = (id: string, addresses: readonly string[]): Peer => ({
      id,
      publicKey: ed25519Node.signerOf(secretOf(id)).publicKey,
      addresses,
    });
    const framesOfPeer = { perSecond: 1e9, burst: 1e9 };
    const start = (id: string, peers: readonly Peer[], events: TransportEvents): Promise<Transport> =>
      startTransport({
        id,
        secret: secretOf(id),
        peers,
        medium,
        events,
        protocols: [{ name: 'echo', version: 1 }],
        blobs: new BlobStore(sha256Node),
        listen: [medium === 'tcp' ? any : `${any}${id}`],
        limits: { framesOfPeer },
      });
    const pairs: Pair[] = [];
    const arrived = async (): Promise<void> => pairs[0]!.#take();
    const to = await start(ids[1]!, [peerOf(ids[0]!, [])], { ...silent, arrived });
    const from = await start(ids[0]!, [peerOf(ids[1]!, to.addresses)], silent);
    pairs.push(new Pair(from, to));
    return pairs[0]!;
  }

  #take(): void {
    this.#taken += 1;
    this.#onTaken();
  }

  /** Frames a second. */
  async run(count: number): Promise<number> {
    const frame: Frame = {
      from: 'peer-00',
      incarnation: 0,
      to: 'peer-01',
      kind: 'Told',
      key: '',
      occurrence: 0,
      drawKey: seedKey(1, 0),
      protocol: 'echo',
      transport: 'stream',
      message,
      bytes,
      sizeBytes: bytes.length,
      blobBytes: 0,
      urgent: false,
      cause: 0,
    };
    this.#taken = 0;
    const startedAt = performance.now();
    await new Promise<void>((resolve) => {
      let sent = 0;
      this.#onTaken = () => {
        for (; sent < count && sent - this.#taken < underWayMax; sent += 1) this.#from.send(frame);
        if (this.#taken === count) resolve();
      };
      this.#onTaken();
    });
    return (count * 1_000) / (performance.now() - startedAt);
  }

  async stop(): Promise<void> {
    await Promise.all([this.#from.abort(), this.#to.abort()]);
  }
}

async function framesOver(medium: Medium, repeat: number): Promise<readonly Figure[]> {
  const pair = await Pair.of(medium);
  const raw = await rawStreams(medium);
  const rates = { frames: [] as number[], single: [] as number[], joined: [] as number[] };
  // The first run of each warms the code up and is not counted.
  for (let run = 0; run <= repeat; run += 1) {
    const frames = await pair.run(framesPerRun);
    const single = await raw.run(framesPerRun, kibibyte);
    const joined = (await raw.run(framesPerRun / 60, 60 * kibibyte)) * 60;
    if (run === 0) continue;
    rates.frames.push(frames);
    rates.single.push(single);
    rates.joined.push(joined);
  }
  await Promise.all([pair.stop(), raw.stop()]);
  const name = 'frames';
  const share = (of: readonly number[]): readonly number[] => rates.frames.map((rate, run) => (100 * rate) / of[run]!);
  return [
    { name, what: `of 1 KiB over ${medium}`, unit: '1/s', digits: 0, spread: spreadOf(rates.frames) },
    {
      name,
      what: `over ${medium}, share of raw writes of 1 KiB`,
      unit: '%',
      digits: 0,
      spread: spreadOf(share(rates.single)),
    },
    {
      name,
      what: `over ${medium}, share of raw writes of 60 KiB`,
      unit: '%',
      digits: 0,
      spread: spreadOf(share(rates.joined)),
    },
  ];
}

export async function liveFrames(repeat: number): Promise<readonly Figure[]> {
  return [...(await framesOver('memory', repeat)), ...(await framesOver('tcp', repeat))];
}
