import { expect, test } from 'vitest';
import { cachedRunners } from '../../src/compute/task-runners.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { allocateReusable, dropSpares } from '../../src/kernel/storage/reused-buffers.ts';
import { allocateBlob, isSharedBlob } from '../../src/kernel/storage/shared-bytes.ts';
import { sha256Node } from '../../src/platform/sha256.ts';

const updateBytes = 64 * 1024;
const light = { name: 'test/light', version: 1, hasReliableWork: true, work: () => 1, small: () => false };

/** A runner whose threads answer 'thread', and that has waited for them `waits` times. */
async function createRunner(waits) {
  const job = { answer: () => ({ result: 'thread' }), ready: () => Promise.resolve() };
  const pool = { runner: () => ({ begin: () => job }), lendsBlobsTo: ({ name }) => name !== 'test/own' };
  const blobs = new BlobStore(sha256Node);
  const runner = cachedRunners(pool, { over: (inner) => inner })(blobs);
  for (let wait = 0; wait < waits; wait += 1) await runner.begin(light, wait).ready();
  return { blobs, compute: (task) => runner.begin({ run: () => 'here', ...task }, null).answer().result };
}

test('a run computes light tasks itself only after it has often waited for them', async () => {
  expect((await createRunner(19)).compute(light)).toBe('thread');
  expect((await createRunner(20)).compute(light)).toBe('here');
});

test.each([
  ['much work', { work: () => 10_000_000 }],
  ['an unreliable estimate', { hasReliableWork: false }],
  ["a user's code", { name: 'test/own' }],
])('a task with %s stays on the threads', async (_, change) => {
  const { compute } = await createRunner(20);
  expect(compute({ ...light, ...change })).toBe('thread');
});

test('updates lie in shared memory, which is reused only after the store has freed them', async () => {
  dropSpares();
  const { blobs, compute } = await createRunner(20);
  const buffers = [];
  const train = (value) => {
    const run = (_, { write }) => {
      const bytes = allocateReusable(updateBytes).fill(value);
      buffers.push(bytes.buffer);
      return write(bytes);
    };
    return compute({ ...light, run });
  };

  train(1);
  const kept = train(2);
  blobs.collect([kept]);
  for (const value of [3, 4]) train(value);
  expect(buffers.map((buffer) => buffers.indexOf(buffer))).toEqual([0, 1, 0, 3]);
  expect(buffers[0]).toBeInstanceOf(SharedArrayBuffer);
  expect(blobs.get(kept)[0]).toBe(2);
  expect(isSharedBlob(allocateBlob(updateBytes))).toBe(false);
});
