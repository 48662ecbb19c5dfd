import { expect, it, onTestFinished } from 'vitest';
import { runTask } from '../../src/compute/inline-runner.ts';
import { ownThreadRunners } from '../../src/compute/own-thread.ts';
import { cachedRunners, computeThreads, runnersOfOneNode } from '../../src/compute/task-runners.ts';
import { TaskRefused, type TaskDefinition } from '../../src/kernel/node/tasks.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../src/platform/sha256.ts';

const servesOneNode: TaskDefinition = {
  name: 'test/serves-one-node',
  version: 1,
  isResident: true,
  work: () => 0,
  small: () => true,
  run: (_, { ownThread }) => ownThread !== undefined,
};

it.each([
  ['a deployed node', runnersOfOneNode, true],
  ['a process of a live run', ownThreadRunners, true],
  ['several nodes', cachedRunners, false],
])('a small task of %s knows whether its caches follow the limits of one node', (_, runnersOver, result) => {
  const pool = computeThreads(1, []);
  onTestFinished(() => pool.close());
  expect(runnersOver(pool)(new BlobStore(sha256Node)).begin(servesOneNode, null).answer()).toEqual({ result });
});

it('a refusal that quotes half a character becomes text that a trace can hold', () => {
  const run = () => {
    throw new TaskRefused('😀😀'.slice(0, 3));
  };
  expect(runTask({ ...servesOneNode, run }, null, new BlobStore(sha256Node))).toEqual({ refused: '😀\uFFFD' });
});
