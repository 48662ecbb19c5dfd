/** A transfer that a broken link cuts goes on where it stopped. */
import type { Stream } from '@libp2p/interface';
import { expect, it, onTestFinished, vi } from 'vitest';
import { decode, encode, type ValueMap } from '../../../../src/kernel/codec.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { blobStreamName } from '../../../../src/live/node/transport/blob-exchange.ts';
import { joinPieces, piecesOf } from '../../../../src/live/node/transport/framing.ts';
import { PartialBlobs, partialBlobKeptMs } from '../../../../src/live/node/transport/partial-blobs.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { patternedBytes, startCutLink } from '../../../support/live/cut-link.ts';
import { LiveNodes, secretOf } from '../../../support/live/live-nodes.ts';
import { RawPeer } from '../../../support/live/raw-peer.ts';

it('a blob arrives over a link that never lasts for it, and the cuts do not use up the allowance', async () => {
  const { sender, receiver, proxy, tryFetch } = await startCutLink();
  const blob = sender.offer(receiver.id, patternedBytes(24_000_000));
  proxy.breaksAfterBytes = 3_000_000;
  while (!(await tryFetch(blob))) expect(proxy.breaks).toBeLessThan(20);

  expect(sha256Node.hex!(receiver.blobs.get(blob))).toBe(blob.blob);
  expect(proxy.breaks).toBeGreaterThanOrEqual(7);
  // A cut loses at most a window of 1 MiB.
  expect(proxy.carriedBytes).toBeLessThan(blob.bytes + 1_200_000 * proxy.breaks);
  expect(sender.happened.filter((what) => what.includes('repeated'))).toEqual([]);
});

/** A node, and a peer that gives one of `answers` to each request and then ends the stream. */
async function startAnswering(answers: readonly (readonly Uint8Array[])[]) {
  const nodes = await LiveNodes.of('tcp', 3);
  const node = await nodes.start(0);
  const peer = await RawPeer.of(secretOf('peer-01'));
  onTestFinished(() => peer.stop());
  const offsets: unknown[] = [];
  await peer.node.handle(blobStreamName, async (stream) => {
    const { value: request } = await piecesOf(stream, 256).next();
    const answer = answers[offsets.length]!;
    offsets.push((decode(request!) as ValueMap)['from']);
    stream.send(joinPieces(answer));
    await stream.close().catch(() => {});
  });
  const connection = await peer.connect(node.transport.addresses[0]!);
  await node.until(() => node.happened.length === 1);
  return { nodes, node, peer, connection, offsets, fetch: () => node.transport.fetch('peer-01', [ref]) };
}

const bytes = patternedBytes(100_000);
const ref = new BlobStore(sha256Node).put(bytes);
const [first, rest, confirmation] = [bytes.subarray(0, 64_000), bytes.subarray(64_000), new Uint8Array(0)];

it('takes the second answer of a peer that confirms the offset', async () => {
  const { node, offsets, fetch } = await startAnswering([[first], [confirmation, rest]]);
  await expect(fetch()).rejects.toThrow('the connection broke');
  await fetch();
  expect(offsets).toEqual([undefined, 64_000]);
  expect(node.blobs.has(ref)).toBe(true);
});

it.each([
  ['a wrong beginning', [[new Uint8Array(64_000)], [confirmation, rest]]],
  ['an unconfirmed offset', [[first], [first, rest]]],
  ['too long a rest', [[first], [confirmation, first]]],
])('stores nothing after %s, and starts again', async (_what, answers) => {
  const { node, offsets, fetch } = await startAnswering([...answers, [first, rest]]);
  await expect(fetch()).rejects.toThrow('did not arrive');
  await expect(fetch()).rejects.toThrow('did not arrive');
  expect(node.blobs.residentBytes).toBe(0);
  await fetch();
  expect(offsets).toEqual([undefined, 64_000, undefined]);
});

it("does not let one peer's wrong beginning spoil the transfer of another", async () => {
  const { nodes, node, fetch } = await startAnswering([[new Uint8Array(64_000)]]);
  await expect(fetch()).rejects.toThrow('the connection broke');
  const honest = await nodes.start(2);
  await node.transport.fetch(honest.id, [honest.offer(node.id, bytes)]);
  expect(node.blobs.has(ref)).toBe(true);
});

async function readLengths(stream: Stream): Promise<number[]> {
  return (await Array.fromAsync(piecesOf(stream, 64_000))).map(({ length }) => length);
}

it('answers an offset within the blob, and no other', async () => {
  const { node, peer, connection } = await startAnswering([]);
  node.offer('peer-01', bytes);
  const ask = async (from: ValueMap[string]): Promise<number[]> =>
    readLengths(await peer.say(connection, blobStreamName, joinPieces([encode({ ...ref, from })])));
  expect(await ask(0)).toEqual([64_000, 36_000]);
  expect(await ask(99_999)).toEqual([0, 1]);
  for (const from of [-1, 0.5, 100_001, '1', null, [1]]) expect(await ask(from)).toEqual([]);
});

it('does not let short beginnings of large blobs push out a longer one', () => {
  const kept = new PartialBlobs();
  const large = { ...ref, bytes: Math.floor(limits.blobBytesComingMax / 2) };
  for (const [peer, length] of [
    ['peer-00', 200_000],
    ['peer-01', 70_000],
    ['peer-02', 70_000],
  ] as const) {
    const partial = kept.take(large, peer);
    partial.append(new Uint8Array(length));
    kept.keep(partial);
  }
  expect(kept.take(large, 'peer-00').receivedBytes).toBe(200_000);
  kept.dropWhere(() => true);
});

it('keeps beginnings for a limited time, and within a limit of memory', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const kept = new PartialBlobs();
  const listKept = (length: number, waitMs: number): boolean[] => {
    const peers = ['peer-00', 'peer-01', 'peer-02', 'peer-03'];
    const large = { ...ref, bytes: length };
    for (const peer of peers) {
      const partial = kept.take(large, peer);
      partial.append(first);
      kept.keep(partial);
    }
    vi.advanceTimersByTime(waitMs);
    return peers.map((peer) => kept.take(large, peer).receivedBytes > 0);
  };
  expect(listKept(ref.bytes, partialBlobKeptMs - 1)).toEqual([true, true, true, true]);
  expect(listKept(ref.bytes, partialBlobKeptMs)).toEqual([false, false, false, false]);
  expect(listKept(Math.floor(limits.blobBytesComingMax / 3), 0)).toEqual([false, true, true, true]);
  expect(listKept(limits.blobBytesComingMax, 0)).toEqual([false, false, true, true]);
});
