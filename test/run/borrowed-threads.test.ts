/** Runs of one process take over each other's threads; what cannot serve the next run is ended. */
import { expect, test } from 'vitest';
import { borrowThreads } from '../../src/compute/task-runners.ts';
import type { ThreadPool } from '../../src/compute/threads.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { firstWeightsTask } from '../../src/ml/tasks/training-tasks.ts';
import { sha256Node } from '../../src/platform/sha256.ts';

function beginTask(pool: ThreadPool, dimensions = 3) {
  return pool
    .runner(new BlobStore(sha256Node))
    .begin(firstWeightsTask, { model: { name: 'bowl', dimensions }, seed: 1, start: null });
}

test('the next run takes over the threads of the last, and they still answer', async () => {
  const first = borrowThreads(1, []);
  await beginTask(first.pool).ready();
  await first.giveBack();
  const second = borrowThreads(1, []);
  expect(second.pool).toBe(first.pool);
  const job = beginTask(second.pool);
  await job.ready();
  expect(job.answer()).toHaveProperty('result.weights');
  await second.giveBack();
});

test('two runs at one time never share threads, and another number of threads is another pool', async () => {
  const borrowed = [borrowThreads(1, []), borrowThreads(1, []), borrowThreads(2, [])];
  expect(new Set(borrowed.map(({ pool }) => pool)).size).toBe(3);
  for (const { giveBack } of borrowed) await giveBack();
});

test('threads that are still computing when their run ends, as a cancelled one does, are not handed on', async () => {
  const cancelled = borrowThreads(1, []);
  const job = beginTask(cancelled.pool, 1_000_000); // Threads of an earlier test would have a small one done by now.
  await cancelled.giveBack();
  expect(cancelled.pool.threads).toEqual([]);
  expect(job.answer()).toBeUndefined();
  const next = borrowThreads(1, []);
  expect(next.pool).not.toBe(cancelled.pool);
  await next.giveBack();
});
