/**
 * Computes the light tasks of a simulation on the event loop's thread.
 *
 * The training of a worker with a few samples is due almost at once. The run would wait for a thread after each one,
 * and the two messages and the new slice of the watchdog cost a large part of what the training costs.
 */
import type { TaskAnswer, TaskRunner } from '../host/task-runner.ts';
import type { Value } from '../kernel/codec.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import { forEachBlobRef, type BlobRef, type BlobStore } from '../kernel/storage/blobs.ts';
import { withSharedBytesMin } from '../kernel/storage/shared-bytes.ts';
import { startBackends, wideModules } from './backends.ts';
import { eventLoopGarbage } from './blob-garbage.ts';
import { runTaskOnBorrowedBlobs } from './borrowed-blobs.ts';
import { sharedBytesMinFor } from './thread-messages.ts';

/** Starts the kernels on this thread, and gives a runner for tasks that keep no blobs. */
export async function startLightRunner(blobs: BlobStore): Promise<TaskRunner> {
  await startBackends(wideModules());
  return {
    begin(task, input) {
      let answer: TaskAnswer | undefined;
      return { answer: () => (answer ??= compute(task, input, blobs)), ready: () => Promise.resolve() };
    },
  };
}

/** Updates go into shared memory, as they do on a thread, so that the thread that merges them needs no copy. */
function compute(task: TaskDefinition, input: Value, blobs: BlobStore): TaskAnswer {
  const answer = withSharedBytesMin(sharedBytesMinFor(true), () => runTaskOnBorrowedBlobs(task, input, blobs));
  const made: [BlobRef][] = [];
  forEachBlobRef(answer, (ref) => made.push([ref]));
  eventLoopGarbage.count(made);
  return answer;
}
