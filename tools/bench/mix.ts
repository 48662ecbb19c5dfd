/**
 * The packets that a whole live mix forwards in a second of its processor time.
 *
 * The mix is an `orrery node` process with the defaults of a deployment, so the figure includes its network, its steps,
 * its disk and its garbage collector. This process plays all its peers on loopback: the directory, one client, and the
 * mix of the next layer. It wraps the packets beforehand, and sends them all over one link.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { decodeMessage, type Frame } from '../../src/host/frames.ts';
import { encode } from '../../src/kernel/codec.ts';
import { exponential, seedKey, uniform } from '../../src/kernel/draws.ts';
import type { NodeId } from '../../src/kernel/ids.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { startTransport } from '../../src/live/node/transport/start-transport.ts';
import type { Peer, Transport } from '../../src/live/node/transport/transport.ts';
import { keyFileOf, seedOf } from '../../src/live/service/network/key-files.ts';
import { rosterText } from '../../src/live/service/network/roster.ts';
import { ed25519Node } from '../../src/platform/ed25519.ts';
import { primitivesNode } from '../../src/platform/primitives.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { primitivesSodium } from '../../src/platform/sodium.ts';
import { inPieces, type MixnetMessage, type MixPacket } from '../../src/protocols/mixnet/messages.ts';
import { geometryFor } from '../../src/protocols/mixnet/packet-acts.ts';
import { mixnetProtocol } from '../../src/protocols/mixnet/protocol.ts';
import { longestDelay } from '../../src/protocols/mixnet/routes.ts';
import { idBytes, type SphinxFormat } from '../../src/protocols/mixnet/sphinx/geometry.ts';
import { wrap } from '../../src/protocols/mixnet/sphinx/packet.ts';
import { configure, writeNodes } from '../../test/support/live/live-network-folder.ts';
import { freePorts } from '../../test/support/ports.ts';
import { inTemporaryFolder, launcher } from './commands.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const mix = 'mix-00';
const nextMix = 'mix-01';
const client = 'mix-client-00';
const directory = 'mix-directory-00';
const nodes = [mix, nextMix, 'mix-02', client, 'mix-client-01', directory];

/** These are the defaults of the section `mixnet`. */
const shape = { layers: 3, size: 1_024 };
const meanDelayUs = 50_000;

const warmUpPackets = bySize(6_000, 10);
const measuredPackets = bySize(6_000, 10);
/** So many packets are under way at most. That keeps the mix busy, and is half of what its queue holds. */
const windowPackets = 512;
/** The pace of the second figure, at which the mix has time to spare. */
const steadyPerSecond = 200;
const steadyPackets = bySize(600, 10);
/** A mix that has lost a packet never completes its measurement, which then ends after this time. */
const measurementMsMax = 300_000;
const token = 'the-token-of-the-benchmark';

const primitives = primitivesSodium() ?? primitivesNode;
const random = (bytes: number): Uint8Array => new Uint8Array(randomBytes(bytes));
const ignore = (): void => {};

function wrapPackets(format: SphinxFormat, publicKey: Uint8Array, count: number): MixPacket[] {
  const geometry = geometryFor({ format, ...shape });
  const idOf = (node: NodeId): Uint8Array => new TextEncoder().encode(node.padEnd(idBytes, '\0'));
  const lastHop = { id: idOf(nextMix), publicKey: primitives.publicKey(random(32)) };
  const payload = random(geometry.payloadBytes);
  return Array.from({ length: count }, (_, dice) => {
    const delay = Math.min(Math.round(exponential(uniform(dice, 'delay'), meanDelayUs)), longestDelay(meanDelayUs));
    const packet = wrap(primitives, geometry, [{ id: idOf(mix), publicKey, delay }, lastHop], payload, random);
    return { kind: 'MixPacket', packet: inPieces(packet) };
  });
}

function frameToMix(from: NodeId, message: MixnetMessage): Frame {
  const bytes = encode(message);
  return {
    from,
    to: mix,
    incarnation: 0,
    kind: message.kind,
    key: '',
    occurrence: 0,
    drawKey: seedKey(1, 0),
    protocol: mixnetProtocol.name,
    transport: 'stream',
    message,
    bytes,
    sizeBytes: bytes.length,
    blobBytes: 0,
    urgent: false,
    cause: 0,
  };
}

/** A running mix, and the peers that this process plays for it. */
class MixUnderLoad {
  readonly #transports = new Map<NodeId, Transport>();
  readonly #publicKey = Promise.withResolvers<Uint8Array>();
  readonly #log: string[] = [];
  #process: ChildProcess | undefined;
  #closed: Promise<unknown> = Promise.resolve();
  #controlPort = 0;
  #sent = 0;
  #forwarded = 0;
  #onForwarded = ignore;

  /** Resolves to the key of the mix, once it has announced one. */
  async start(folder: string, format: SphinxFormat): Promise<Uint8Array> {
    const [controlPort, ...ports] = await freePorts(nodes.length + 1);
    this.#controlPort = controlPort!;
    writeNodes(folder, nodes);
    const secretOf = (id: NodeId): Uint8Array => seedOf(readFileSync(join(folder, 'keys', keyFileOf(id)), 'utf8'));
    const peers = nodes.map((id, index) => ({
      id,
      publicKey: ed25519Node.signerOf(secretOf(id)).publicKey,
      addresses: [`/ip4/127.0.0.1/tcp/${ports[index]}`],
    }));
    for (const id of [directory, client, nextMix]) await this.#play(id, secretOf(id), peers);
    this.#spawn(folder, format, peers);
    return this.#unlessStuck(this.#publicKey.promise);
  }

  async #play(id: NodeId, secret: Uint8Array, peers: readonly Peer[]): Promise<void> {
    const transport = await startTransport({
      id,
      secret,
      peers,
      medium: 'tcp',
      listen: peers.find((peer) => peer.id === id)!.addresses,
      blobs: new BlobStore(sha256Node),
      protocols: [mixnetProtocol],
      events: {
        arrived: async ({ bytes }) => this.#hear(decodeMessage(bytes) as MixnetMessage),
        linkUp: ignore,
        linkDown: ignore,
        refused: ignore,
        turnedAway: ignore,
      },
    });
    this.#transports.set(id, transport);
  }

  #spawn(folder: string, format: SphinxFormat, peers: readonly Peer[]): void {
    const scenario = {
      name: 'loaded-mix',
      nodes: { 'mix-directory': 1, mix: 3, 'mix-client': 2 },
      mixnet: { format },
      expect: [{ sometimes: 'mix-forwarded' }],
    };
    writeFileSync(join(folder, 'loaded-mix.yaml'), JSON.stringify(scenario));
    writeFileSync(join(folder, 'roster.json'), rosterText(peers));
    writeFileSync(join(folder, 'token'), token, { mode: 0o600 });
    configure(folder, mix, {
      scenario: 'loaded-mix.yaml',
      listen: peers.find(({ id }) => id === mix)!.addresses,
      control: `127.0.0.1:${this.#controlPort}`,
      tokenFile: 'token',
    });
    const words = [launcher, 'node', '--config', `${mix}.yaml`];
    const child = spawn(process.execPath, words, { cwd: folder, stdio: ['ignore', 'ignore', 'pipe'] });
    createInterface(child.stderr).on('line', (line) => this.#log.push(line));
    this.#process = child;
    this.#closed = once(child, 'close');
  }

  #hear(message: MixnetMessage): void {
    if (message.kind === 'MixPacket') {
      this.#forwarded += 1;
      this.#onForwarded();
    } else if (message.epoch === 0) {
      this.#send(directory, { kind: 'MixKeysPublished', epoch: 1, keys: [] });
    } else {
      this.#publicKey.resolve(message.keys[0]!.publicKey);
    }
  }

  #send(from: NodeId, message: MixnetMessage): void {
    this.#transports.get(from)!.send(frameToMix(from, message));
  }

  /** Rejects with the log of the mix if the mix ends, or if it has lost a packet and so never answers. */
  async #unlessStuck<Result>(waiting: Promise<Result>): Promise<Result> {
    const stuck = Promise.race([this.#closed, sleep(measurementMsMax, undefined, { ref: false })]).then(() => {
      throw new Error(`the mix forwarded ${this.#forwarded} of ${this.#sent} packets:\n${this.#log.join('\n')}`);
    });
    return Promise.race([waiting, stuck]);
  }

  async #waitForRoom(underWayMax: number): Promise<void> {
    while (this.#sent - this.#forwarded > underWayMax) {
      await new Promise<void>((resolve) => (this.#onForwarded = resolve));
    }
  }

  async #readProcessorSeconds(): Promise<number> {
    const headers = { authorization: `Bearer ${token}` };
    const answer = await fetch(`http://127.0.0.1:${this.#controlPort}/metrics`, { headers });
    const seconds = /^process_cpu_seconds_total\S* (\S+)$/mu.exec(await answer.text())?.[1];
    if (seconds === undefined) throw new Error(`the mix gave no processor time, with status ${answer.status}`);
    return Number(seconds);
  }

  async #sendAll(packets: readonly MixPacket[], gapMs: number): Promise<void> {
    for (const packet of packets) {
      await this.#waitForRoom(windowPackets - 1);
      if (gapMs > 0) await sleep(gapMs);
      this.#sent += 1;
      this.#send(client, packet);
    }
    await this.#waitForRoom(0);
  }

  /** Sends the packets with a pause of `gapMs` before each, and gives the rate a processor second of the mix. */
  async measure(packets: readonly MixPacket[], gapMs = 0): Promise<number> {
    const before = await this.#readProcessorSeconds();
    await this.#unlessStuck(this.#sendAll(packets, gapMs));
    return packets.length / ((await this.#readProcessorSeconds()) - before);
  }

  async stop(): Promise<void> {
    this.#process?.kill('SIGTERM');
    await this.#closed;
    await Promise.all([...this.#transports.values()].map((transport) => transport.abort()));
  }
}

/** Each repetition has a new mix, so that no key fills. */
function measureOnce(format: SphinxFormat): Promise<{ readonly busy: number; readonly steady: number }> {
  return inTemporaryFolder(async (folder) => {
    const node = new MixUnderLoad();
    try {
      const publicKey = await node.start(folder, format);
      await node.measure(wrapPackets(format, publicKey, warmUpPackets));
      const busy = await node.measure(wrapPackets(format, publicKey, measuredPackets));
      const steady = await node.measure(wrapPackets(format, publicKey, steadyPackets), 1_000 / steadyPerSecond);
      return { busy, steady };
    } finally {
      await node.stop();
    }
  });
}

/** For each Sphinx format, the rate of a mix that always has packets waiting, and that of one with time to spare. */
export async function measureMix(repeat: number): Promise<readonly Figure[]> {
  const library = primitivesSodium() === undefined ? 'node:crypto' : 'sodium-native';
  const figures: Figure[] = [];
  for (const format of firstIfTiny(['nike', 'kem'] as const)) {
    const runs: Awaited<ReturnType<typeof measureOnce>>[] = [];
    while (runs.length < repeat) runs.push(await measureOnce(format));
    const figure = (load: string, rates: readonly number[]): Figure => ({
      name: 'mix',
      what: `${format} with ${library}, ${load}`,
      unit: 'packets/processor s',
      digits: 0,
      spread: spreadOf(rates),
    });
    const busyRates = runs.map(({ busy }) => busy);
    const steadyRates = runs.map(({ steady }) => steady);
    figures.push(
      figure('one full link', busyRates),
      figure(`at most ${steadyPerSecond} packets a second`, steadyRates),
    );
  }
  return figures;
}
