/**
 * A node that has only the transport of live nodes, with its default limits. It sends numbered frames to its peers,
 * some of which name a blob, and prints what happens.
 *
 * It is an ordinary program: `node peer.ts ID LISTEN IDS MULTIADDRS`, where the last two list the roster, with commas.
 */
import { randomBytes, randomInt } from 'node:crypto';
import type { Frame } from '../../../src/host/frames.ts';
import { decode, encode } from '../../../src/kernel/codec.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { BlobStore, type BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { startTransport } from '../../../src/live/node/transport/start-transport.ts';
import type { ArrivedFrame, Peer } from '../../../src/live/node/transport/transport.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import type { Printed } from './properties.ts';

type Numbered = { readonly kind: 'Numbered'; readonly number: number; readonly blob: BlobRef | null };

const protocol = { name: 'numbers', version: 1 };
/** Longer than the transport's `keepAliveMs`, so that links fall silent and are checked. */
const pauseMs = { min: 10_000, max: 30_000 };
const burstFramesMax = 3;
const framesPerBlob = 100;
/** Several pieces of the blob exchange, and more than the first window of a stream. */
const blobBytesMax = 300_000;
const blobsKept = 8;

const [self, listen, ids, addresses] = process.argv.slice(2) as [string, string, string, string];
const secretOf = (id: string): Uint8Array => sha256Node(encode(['a test node', id]));
const peers = ids.split(',').map((id, index): Peer => ({
  id,
  publicKey: ed25519Node.signerOf(secretOf(id)).publicKey,
  addresses: [addresses.split(',')[index]!],
}));
/** The program has no disk on which it could count its starts. */
const incarnation = Date.now();
const blobs = new BlobStore(sha256Node);
const offered: BlobRef[] = [];

function print<Kind extends keyof Printed>(kind: Kind, data: Printed[Kind]): void {
  console.log(JSON.stringify({ kind, ...data }));
}

async function arrived({ from: peer, incarnation: life, bytes }: ArrivedFrame): Promise<void> {
  const { number, blob } = decode(bytes) as Numbered;
  print('received', { peer, life, number });
  if (blob === null) return;
  await transport.fetch(peer, [blob]).then(
    () => print('blob-fetched', { peer, bytes: blobs.get(blob).length }),
    (error: Error) => print('trouble', { what: error.message }),
  );
}

function newBlob(): BlobRef {
  offered.splice(0, offered.length - blobsKept);
  blobs.collect(offered);
  offered.push(blobs.put(new Uint8Array(randomBytes(randomInt(1, blobBytesMax)))));
  return offered.at(-1)!;
}

function frameTo(to: string, number: number): Frame {
  const message: Numbered = { kind: 'Numbered', number, blob: randomInt(framesPerBlob) === 0 ? newBlob() : null };
  const bytes = encode(message);
  const identity = { from: self, incarnation, to, kind: message.kind, key: '', occurrence: number };
  const carriage = { protocol: protocol.name, transport: 'stream', urgent: false, cause: 0 } as const;
  return { ...identity, ...carriage, drawKey: seedKey(1, 0), message, bytes, sizeBytes: bytes.length, blobBytes: 0 };
}

function sendBursts(peer: string, first: number): void {
  const last = first + randomInt(burstFramesMax);
  print('sent', { peer, first, last });
  for (let number = first; number <= last; number += 1) transport.send(frameTo(peer, number));
  setTimeout(() => sendBursts(peer, last + 1), randomInt(pauseMs.min, pauseMs.max));
}

print('started', {});
const transport = await startTransport({
  id: self,
  secret: secretOf(self),
  peers,
  protocols: [protocol],
  medium: 'tcp',
  listen: [listen],
  blobs,
  events: {
    arrived,
    linkUp: (peer) => print('link-up', { peer }),
    linkDown: (peer, reason) => print('link-down', { peer, reason }),
    refused: ({ to }, reason) => print('trouble', { what: `a frame to ${to} was refused: ${reason}` }),
    turnedAway: (reason, peer) => print('trouble', { what: `${peer ?? 'a connection'} was turned away: ${reason}` }),
  },
  log: (line) => console.error(line),
});
for (const { id } of peers) if (id !== self) sendBursts(id, 1);
