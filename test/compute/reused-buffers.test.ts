import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import { TaskCache } from '../../src/compute/task-cache.ts';
import { storeMade } from '../../src/compute/thread-messages.ts';
import type { TaskJob, TaskAnswer, TaskRunner } from '../../src/host/task-runner.ts';
import type { TaskDefinition } from '../../src/kernel/node/tasks.ts';
import { BlobStore, type BlobRef } from '../../src/kernel/storage/blobs.ts';
import {
  adoptBuffer,
  countReusedBytes,
  dropSpares,
  releaseBuffer,
  takeSpare,
} from '../../src/kernel/storage/reused-buffers.ts';
import { sha256Node } from '../../src/platform/sha256.ts';

const length = 16;
const task: TaskDefinition = { name: 'fill', version: 1, work: () => 0, small: () => false, run: () => null };
const nameOf = (bytes: Uint8Array) => new BlobStore(sha256Node).put(bytes.slice());

/** Fills reused memory, as a compute thread does. Different inputs may give the same blob. */
const fillerOf = (blobs: BlobStore): TaskRunner => ({
  begin(_task, input) {
    const bytes = (takeSpare(length) ?? new Uint8Array(length)).fill(Number(input) % 4);
    adoptBuffer(bytes);
    const ref = nameOf(bytes);
    const deliver = () => (storeMade([[ref, bytes]], blobs), { result: ref });
    let answer: TaskAnswer | undefined;
    return { ready: () => Promise.resolve(), answer: () => (answer ??= deliver()) };
  },
});

const step = fc.tuple(fc.constantFrom('begin', 'answer', 'collect', 'borrow', 'release', 'read'), fc.nat(5));

test('no blob changes while a store, a cache, a job or a reader has it, and memory is reused', async () => {
  onTestFinished(dropSpares);
  const reusedBefore = countReusedBytes();
  const property = fc.property(fc.array(step, { minLength: 150, maxLength: 200 }), fc.nat(2), (steps, cached) => {
    const blobs = new BlobStore(sha256Node);
    const runner = new TaskCache({ sha256: sha256Node, bytesMax: cached * 600 }).over(fillerOf(blobs), blobs);
    const jobs: TaskJob[] = [];
    const borrowed: [BlobRef, Uint8Array][] = [];
    const read: typeof borrowed = [];
    let roots: BlobRef[] = [];
    for (const [action, number] of steps) {
      const root = roots[number % roots.length];
      if (action === 'begin') jobs.push(runner.begin(task, number));
      if (action === 'answer' && jobs.length > 0) {
        roots.push((jobs.splice(number % jobs.length, 1)[0]!.answer() as { result: BlobRef }).result);
      }
      if (action === 'collect') blobs.collect((roots = roots.slice(number)));
      if (action === 'borrow' && root) borrowed.push([root, blobs.borrow(root)]);
      if (action === 'read' && root && number === 0) read.push([root, blobs.get(root)]);
      if (action === 'release' && borrowed.length > 0) {
        const [ref, bytes] = borrowed.shift()!;
        read.push([ref, bytes.slice()]);
        releaseBuffer(bytes);
      }
    }
    for (const [ref, bytes] of [...borrowed, ...read]) expect(nameOf(bytes)).toEqual(ref);
  });
  await fc.assert(property);
  expect(countReusedBytes() - reusedBefore).toBeGreaterThan(100 * length);
});
