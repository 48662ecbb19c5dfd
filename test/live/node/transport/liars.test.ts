import { generateKeyPairFromSeed } from '@libp2p/crypto/keys';
import { peerIdFromPrivateKey } from '@libp2p/peer-id';
import { PeerRecord, RecordEnvelope } from '@libp2p/peer-record';
import { multiaddr } from '@multiformats/multiaddr';
import { expect, it, onTestFinished } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { joinPieces } from '../../../../src/live/node/transport/framing.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { LiveNodes, secretOf, withoutAddresses } from '../../../support/live/live-nodes.ts';
import { RawPeer } from '../../../support/live/raw-peer.ts';

async function rawPeer(name: string): Promise<RawPeer> {
  const peer = await RawPeer.of(secretOf(name));
  onTestFinished(() => peer.stop());
  return peer;
}

it('takes no bytes under the name of others, and asks the next peer', async () => {
  const nodes = await LiveNodes.of('tcp', 3);
  const a = await nodes.start(0);
  const b = await nodes.start(1);
  const liar = await rawPeer('peer-02');
  await liar.node.handle('/orrery/blobs/1', (stream) => void stream.send(joinPieces([Uint8Array.of(3, 2, 1)])));
  await liar.connect(a.transport.addresses[0]!);
  await a.until(() => a.happened.length === 1);
  const blob = b.offer(a.id, Uint8Array.of(1, 2, 3));
  const lied = a.transport.fetch('peer-02', [blob]);
  const told = a.transport.fetch(b.id, [blob]);
  await expect(lied).rejects.toThrow('blobs that peer-02 named did not arrive: the received data is not');
  await told;
  expect(a.blobs.residentBytes).toBe(3);
});

it.each([
  ['with the last piece', [600, 600]],
  ['behind the last piece', [1_000, 600]],
])('cuts off a peer that sends more than it has announced, %s', async (_when, lengths) => {
  const nodes = await LiveNodes.of('tcp', 2);
  const a = await nodes.start(0);
  const chatterbox = await rawPeer('peer-01');
  const ended = Promise.withResolvers<string>();
  const fetched = Promise.withResolvers<void>();
  await chatterbox.node.handle('/orrery/blobs/1', async (stream) => {
    stream.addEventListener('close', () => ended.resolve(stream.status));
    for (const length of lengths) {
      if (stream.status === 'open') stream.send(joinPieces([new Uint8Array(length)]));
      if (length === 1_000) await fetched.promise;
    }
  });
  await chatterbox.connect(a.transport.addresses[0]!);
  await a.until(() => a.happened.length === 1);
  const zeros = new BlobStore(sha256Node).put(new Uint8Array(1_000));
  await a.transport.fetch('peer-01', [zeros]).catch(() => {});
  fetched.resolve();
  expect(await ended.promise).toBe('reset');
  expect(a.blobs.has(zeros)).toBe(lengths[0] === 1_000);
});

it.each(['shared', 'private'])(
  'waits for nobody who keeps back a blob that another has, in a %s store',
  async (kind) => {
    const nodes = await LiveNodes.of('tcp', 3);
    const blobPatienceMs = kind === 'private' ? 3_600_000 : 10;
    const a = await nodes.start(0, { limits: { blobPatienceMs, blobTimeoutMs: 3_600_000 } });
    if (kind === 'private') a.blobs.keepPrivate();
    const b = await nodes.start(1);
    const miser = await rawPeer('peer-02');
    await miser.node.handle('/orrery/blobs/1', () => {});
    await miser.connect(a.transport.addresses[0]!);
    await a.until(() => a.happened.length === 1);
    const blob = b.offer(a.id, Uint8Array.of(1, 2, 3));
    void a.transport.fetch('peer-02', [blob]).catch(() => {}); // It is still waiting when the test is over.
    await a.transport.fetch(b.id, [blob]);
    expect(a.blobs.has(blob)).toBe(true);
  },
);

it('believes nobody about where others are', async () => {
  const nodes = await LiveNodes.of('tcp', 3);
  const a = await nodes.start(0, { peers: withoutAddresses(nodes.peers), limits: { dialTimeoutMs: 1_000 } });
  const b = await nodes.start(1);
  const liar = await rawPeer('peer-02');
  // The truth about peer-01, but under the key of another.
  const own = await generateKeyPairFromSeed('Ed25519', secretOf('peer-02'));
  const wanted = await generateKeyPairFromSeed('Ed25519', secretOf(b.id));
  const record = new PeerRecord({
    peerId: peerIdFromPrivateKey(wanted),
    multiaddrs: b.transport.addresses.map((one) => multiaddr(one)),
  });
  const answerWith = async (key: typeof own): Promise<void> => {
    const bytes = (await RecordEnvelope.seal(record, key)).marshal();
    await liar.node.unhandle('/orrery/directory/1');
    await liar.node.handle('/orrery/directory/1', (stream) => void stream.send(joinPieces([encode([bytes])])));
  };
  await answerWith(own);
  await liar.connect(a.transport.addresses[0]!);
  a.send(b.id, 'lost');
  await a.until(() => a.happened.length === 2);
  expect(a.happened).toEqual(['up peer-02', `down ${b.id} unreachable`]);
  await answerWith(wanted);
  // On a busy machine one dial may take longer than it has, so it sends once more, as actors do.
  const sending = setInterval(() => a.send(b.id, 'found'), 100);
  onTestFinished(() => clearInterval(sending));
  await b.until(() => b.arrived.length > 0);
});
