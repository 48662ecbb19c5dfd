/** What others can make a live node keep: on its disk, and in its memory. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { aggregator } from '../../../../src/actors/learning/aggregator.ts';
import { Vocabulary } from '../../../../src/host/frames.ts';
import type { HostedNode } from '../../../../src/host/node.ts';
import { encode } from '../../../../src/kernel/codec.ts';
import type { Message } from '../../../../src/kernel/contract.ts';
import type { NodeId } from '../../../../src/kernel/ids.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import type { BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { Arrivals } from '../../../../src/live/node/host/arrivals.ts';
import { NodeJournal } from '../../../../src/live/node/host/node-journal.ts';
import type { Transport } from '../../../../src/live/node/transport/transport.ts';
import { packedSumBytesMax } from '../../../../src/ml/merging/packed-sums.ts';
import { parameterCount } from '../../../../src/ml/models/models.ts';
import { keyOf } from '../open/open-nodes.ts';

const life = { entry: 'life', node: 'worker-00', role: 'worker', incarnation: 0, configuration: '', code: '' } as const;

/** A journal in memory, and how many entries reached it and its watcher. */
function countedJournal(): { journal: NodeJournal; counts: { written: number; watched: number } } {
  const counts = { written: 0, watched: 0 };
  const writer = { append: () => void (counts.written += 1), flush: () => {}, close: () => {} };
  return {
    counts,
    journal: new NodeJournal(writer, () => 0, life, { wrote: () => void (counts.watched += 1), settled: () => {} }),
  };
}

test('strangers who knock without end do not fill the disk, and are all counted', () => {
  const { journal, counts } = countedJournal();
  for (let knock = 0; knock < 100_000; knock += 1) journal.rejectedStranger('flood');
  expect(counts.watched).toBe(100_001);
  expect(counts.written).toBeLessThan(1_100);
  expect(journal.counters.rejected.get('flood')).toBe(100_000);
});

/** The door of a node whose actor takes whatever comes, and what it was asked to fetch. */
function connectionGaterOf(blobsOf: HostedNode['blobsOf'], fetch: Transport['fetch'] = async () => {}) {
  const { journal } = countedJournal();
  const fetched: BlobRef[] = [];
  const [stored, received]: [Set<string>, number[]] = [new Set(), []];
  const arrivals = new Arrivals({
    journal,
    hosted: {
      id: 'worker-00',
      refusalOf: () => 'missingBlob',
      isSealed: () => false,
      role: { kindsOfStrangers: ['UpdatesGiven'], protocols: [{ messages: [{ large: true }] }] },
      blobsOf,
    } as unknown as HostedNode,
    hasBlob: ({ blob }) => stored.has(blob),
    received: (bytes) => received.push(bytes),
    transport: () =>
      ({
        fetch: (peer, refs) => {
          fetched.push(...refs);
          return fetch(peer, refs);
        },
      }) as Transport,
    mailbox: { full: false, put: async () => {} },
  });
  const hear = (from: NodeId, message: Message): Promise<void> =>
    arrivals.take(
      { from, incarnation: 0, protocol: 'training', key: '', occurrence: 0, cause: 0, bytes: encode(message) },
      stays,
    );
  return { arrivals, hear, fetched, stored, received, rejected: journal.counters.rejected };
}

const stays = new AbortController().signal;
const anything = { blobsMax: Infinity, bytesMax: limits.blobBytesMax };
const blobOf = (bytes: number, digit = 'a'): BlobRef => ({ blob: digit.repeat(64), bytes });

test('nothing is fetched for a message whose blobs together are larger than one may be', async () => {
  const { hear, fetched, rejected } = connectionGaterOf(() => anything);
  const [one, other] = [blobOf(limits.blobBytesMax), blobOf(limits.blobBytesMax, 'b')];
  await hear('worker-01', { kind: 'UpdatesGiven', blobs: [one, other] });
  // What a frame inside of a message names has no schema, and a length below nothing would make room for another.
  await hear('worker-01', { kind: 'UpdatesGiven', blobs: [one, other, blobOf(-limits.blobBytesMax, 'c')] });
  expect(fetched).toEqual([]);
  expect(rejected).toEqual(new Map([['tooLarge', 2]]));
});

test('strangers together name at most 128 MiB at once, and hold up no node of the roster', async () => {
  const mebibyte = 1_048_576;
  const { promise, resolve } = Promise.withResolvers<void>();
  const { arrivals, hear, fetched, rejected } = connectionGaterOf(
    () => anything,
    () => promise,
  );
  const naming = (from: NodeId, bytes: number, digit: string): Promise<void> =>
    hear(from, { kind: 'UpdatesGiven', blobs: [blobOf(bytes, digit)] });
  await naming(keyOf().id, 64 * mebibyte + 1, '0');
  expect(rejected).toEqual(new Map([['tooLarge', 1]]));
  const heard = ['1', '2', '3'].map((digit) => naming(keyOf().id, 64 * mebibyte, digit));
  heard.push(naming('worker-01', 256 * mebibyte, '4'));
  await nextTurn();
  expect(fetched.map(({ blob }) => blob[0])).toEqual(['1', '2', '4']);
  resolve();
  await Promise.all(heard);
  expect(fetched).toHaveLength(4);
  const isRoomFor = (peer: NodeId): Promise<boolean> => arrivals.withRoom(peer, mebibyte, stays, async () => {});
  expect([await isRoomFor(keyOf().id), await isRoomFor('worker-01')]).toEqual([false, true]);
});

test('a metered link counts the frame and the blobs that came, and none that a peer only names', async () => {
  const [sent, named] = [blobOf(5_000), blobOf(1_000_000, 'b')];
  const { hear, stored, received } = connectionGaterOf(
    () => anything,
    async () => void stored.add(sent.blob),
  );
  const message = { kind: 'UpdatesGiven', blobs: [sent, named] };
  await hear('worker-01', message);
  expect(received).toEqual([encode(message).length, sent.bytes]);
});

test('nothing is fetched that is larger than what honest nodes of a training name', async () => {
  const model = { name: 'softmax', inputs: 64, classes: 10 } as const;
  const config = { training: { model, train: blobOf(100_000) } };
  const vocabulary = new Vocabulary(aggregator);
  const { hear, fetched, rejected } = connectionGaterOf((kind) => vocabulary.blobsOf(kind, config));
  const modelBytes = 4 * parameterCount(model);
  const largestSum = packedSumBytesMax(parameterCount(model));
  const honest: readonly (readonly [string, number])[] = [
    ['TrainingFinished', modelBytes],
    ['JoinAccepted', 100_000],
    ['RoundOpened', modelBytes],
    ['UpdateSubmitted', modelBytes],
    ['PartOffered', largestSum],
    ['UpdatesSent', modelBytes],
    ['RemovalRequested', modelBytes],
    ['EntriesAppended', largestSum],
    ['CheckpointSent', modelBytes],
  ];
  for (const [kind, bytes] of honest) {
    await hear('worker-01', { kind, blob: blobOf(bytes) });
    await hear('worker-01', { kind, blob: blobOf(bytes + 1) });
  }
  expect(fetched.map(({ bytes }) => bytes)).toEqual(honest.map(([, bytes]) => bytes));
  expect(rejected.get('tooLarge')).toBe(honest.length);
  // Frames of others that a message shows have no schema that would bound what they name.
  await hear('worker-01', { kind: 'ClaimReported', claim: { message: { kind: 'UpdateClaimed', blob: blobOf(1) } } });
  await hear('worker-01', { kind: 'RemovalRequested', proof: ['a', 'b', 'c'].map((digit) => blobOf(1, digit)) });
  expect(rejected.get('tooLarge')).toBe(honest.length + 2);
});

test('peers who name blobs and keep them back have a node wait for no more than there is room for', async () => {
  const { hear, fetched } = connectionGaterOf(
    () => anything,
    () => new Promise(() => {}),
  );
  for (const peer of ['worker-01', 'worker-02', 'worker-03']) {
    for (let message = 0; message < 4; message += 1) {
      void hear(peer, { kind: 'UpdateSubmitted', update: blobOf(100_000_000) });
    }
  }
  await new Promise((resolve) => setImmediate(resolve));
  expect(fetched.length).toBe(5);
});
