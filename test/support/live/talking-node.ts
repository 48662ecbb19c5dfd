/**
 * A transport as a program: `node talking-node.ts INDEX ADDRESS` is one of three peers that meet at the address, which
 * is that of the first. The second and the third greet each other when something comes in, and from then on each
 * answers the other. What happens is printed, a line each: `heard`, what the links say, and how many addresses the node
 * has, how many peers it is connected with, and how many of them through a relay.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { encode } from '../../../src/kernel/codec.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { makeNodeId, type NodeId } from '../../../src/kernel/ids.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { startTransport } from '../../../src/live/node/transport/start-transport.ts';
import { ed25519Node } from '../../../src/platform/ed25519.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';

const [index, address] = [Number(process.argv[2]), process.argv[3]!];
const ids = [0, 1, 2].map((number) => makeNodeId('peer', number));
const secretOf = (node: NodeId): Uint8Array => sha256Node(encode(['a talking node', node]));
const [self, serves] = [ids[index]!, index === 0];
const say = (words: string): void => void process.stdout.write(`${words}\n`);
let count = 0;

function tell(to: NodeId): void {
  const message = { kind: 'Counted', count: (count += 1) };
  const bytes = encode(message);
  transport.send({
    from: self,
    incarnation: 0,
    to,
    kind: message.kind,
    key: '',
    occurrence: count,
    drawKey: seedKey(1, 0),
    protocol: 'echo',
    transport: 'stream',
    message,
    bytes,
    sizeBytes: bytes.length,
    blobBytes: 0,
    urgent: false,
    cause: 0,
  });
}

const transport = await startTransport({
  id: self,
  secret: secretOf(self),
  medium: 'tcp',
  blobs: new BlobStore(sha256Node),
  peers: ids.map((id) => ({ id, publicKey: ed25519Node.signerOf(secretOf(id)).publicKey, addresses: [] })),
  protocols: [{ name: 'echo', version: 1 }],
  listen: serves ? [address] : [],
  bootstrap: serves ? [] : [address],
  relaying: { serves, isServed: !serves },
  limits: { keepAliveMs: 200 },
  events: {
    arrived: async ({ from }) => {
      say('heard');
      await sleep(20);
      tell(from);
    },
    linkUp: (peer) => say(`up ${peer}`),
    linkDown: (peer, reason) => say(`down ${peer} ${reason}`),
    refused: (_frame, reason) => say(`refused ${reason}`),
    turnedAway: (reason) => say(`turned away ${reason}`),
  },
});
say('listening');
process.stdin.once('data', () => tell(ids[3 - index]!));
let before = '';
setInterval(() => {
  const now = `addresses ${transport.addresses.length}, connected ${transport.connected.length}, relayed ${transport.relayed.length}`;
  if (now !== before) say(now);
  before = now;
}, 50);
