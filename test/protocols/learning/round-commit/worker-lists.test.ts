import { expect, it } from 'vitest';
import { runTask } from '../../../../src/compute/inline-runner.ts';
import { encode } from '../../../../src/kernel/codec.ts';
import { BlobStore, type BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { spokenWith, streamNameOf } from '../../../../src/live/node/transport/versions.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { roundCommitProtocol } from '../../../../src/protocols/learning/round-commit/protocol.ts';
import { listBytesMax, workersMax } from '../../../../src/protocols/learning/round-commit/sizes.ts';
import { countedLists } from '../../../../src/protocols/learning/round-commit/worker-lists.ts';
import { workSharingProtocol } from '../../../../src/protocols/learning/work-sharing/protocol.ts';

const blobs = new BlobStore(sha256Node);
const digest = 'a'.repeat(64);
const row = (worker: string, samples = 3) => ({ worker, digest, samples });
const written = (...rows: ReturnType<typeof row>[]): BlobRef =>
  (runTask(countedLists.write, { rows }, blobs) as unknown as { result: { list: BlobRef } }).result.list;

it('lists are read in their order, whole or for some workers', () => {
  const lists = [written(row('worker-07'), row('worker-09')), written(row('worker-01'))];
  const read = (only: readonly string[] | null) => runTask(countedLists.read, { lists, only }, blobs);
  expect(read(null)).toEqual({ result: { rows: [row('worker-07'), row('worker-09'), row('worker-01')] } });
  expect(read(['worker-01', 'worker-02'])).toEqual({ result: { rows: [row('worker-01')] } });
});

it.each([
  ['no encoding', Uint8Array.of(0xff, 0), 'is no array'],
  ['too many rows', encode(Array.from({ length: workersMax + 1 }, () => 0)), 'at most 16384 rows'],
  ['no row', encode([]), 'is empty'],
  ['a short row', encode([['worker-01', digest]]), 'in row 0'],
  [
    'a wrong cell',
    encode([
      ['worker-01', digest, 1],
      ['worker-02', 'abc', 1],
    ]),
    'in row 1',
  ],
  [
    'one worker twice',
    encode([
      ['worker-01', digest, 1],
      ['worker-01', digest, 1],
    ]),
    'twice',
  ],
])('a list with %s is refused', (_, bytes, words) => {
  const answer = runTask(countedLists.read, { lists: [blobs.put(bytes)], only: null }, blobs);
  expect(answer).toEqual({ refused: expect.stringContaining(words) });
});

it('lists are bounded together', () => {
  const list = written(...Array.from({ length: 600 }, (_, index) => row(`worker-${100 + index}`)));
  const answer = runTask(countedLists.read, { lists: Array.from({ length: 31 }, () => list), only: null }, blobs);
  expect(answer).toEqual({ refused: expect.stringContaining('more than 16384 rows') });
});

it('the longest rows fit the bound on a list', () => {
  expect(written(row(`${'w'.repeat(41)}-999999`, Number.MAX_SAFE_INTEGER)).bytes * workersMax).toBeLessThanOrEqual(
    listBytesMax,
  );
});

it.each([
  [400, 15, 1],
  [401, 3, 2],
  [10, 16, 2],
])('%d workers and %d aggregators speak version %d', (worker, aggregator, version) => {
  const config = { counts: { worker, aggregator }, training: { model: { name: 'bowl', dimensions: 4 }, train: null } };
  const spoken = spokenWith(config, [roundCommitProtocol, workSharingProtocol]);
  expect(spoken.map(streamNameOf)).toEqual([`/orrery/round-commit/${version}`, `/orrery/work-sharing/${version}`]);
  const takingLists = spoken
    .flatMap(({ messages }) => messages)
    .filter(({ largestBlob }) => largestBlob?.(config) === listBytesMax);
  expect(takingLists.map(({ kind }) => kind)).toEqual(
    worker > 400 ? ['EntriesAppended', 'CheckpointSent', 'PartOffered'] : [],
  );
});
