/**
 * Computes tasks on the thread of the event loop.
 *
 * It is for processes that host one node each: a thread of their own would load every module once more and take another
 * hundred megabytes, and with fifty such processes on a machine no processor is idle anyway. A node receives nothing
 * while it computes; a training step takes some hundredths of a second. Only large resident tasks get a thread.
 */
import type { TaskRunner } from '../host/task-runner.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';
import { startBackends } from './backends.ts';
import { inlineRunnerOfOneNode } from './task-runners.ts';
import type { ThreadPool } from './threads.ts';

/**
 * Makes runners that put results into the blob store of their caller. The backends are started with the
 * first large task.
 */
export function ownThreadRunners(pool: ThreadPool): (blobs: BlobStore) => TaskRunner {
  let started: Promise<void> | undefined;
  return (blobs) => {
    const inline = inlineRunnerOfOneNode(blobs);
    return {
      begin(task, input, caller, asker) {
        if (task.small(input)) return inline.begin(task, input, caller, asker);
        if (task.isResident === true) return pool.runner(blobs).begin(task, input, undefined, asker);
        const job = inline.begin(task, input, caller, asker);
        return { answer: () => job.answer(), ready: () => (started ??= startBackends()) };
      },
    };
  };
}
