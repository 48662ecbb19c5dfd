/**
 * Computes tasks on the thread of the event loop: always the small ones, and all of them where there are no
 * threads.
 *
 * A task is computed when its result is asked for, so the task of a node that has died meanwhile costs
 * nothing.
 */
import type { TaskJob, TaskAnswer, TaskRunner } from '../host/task-runner.ts';
import type { Value } from '../kernel/codec.ts';
import { TaskRefused, type OwnThread, type TaskContext, type TaskDefinition } from '../kernel/node/tasks.ts';
import type { BlobStore } from '../kernel/storage/blobs.ts';

type TaskBlobs = Pick<BlobStore, 'get' | 'put'> &
  Partial<Pick<BlobStore, 'sha256'>> & { readonly putTransient?: TaskContext['writeTransient'] };

/** Computes one task over a blob store. A refusal is an answer; any other error is a bug and thrown. */
export function runTask(task: TaskDefinition, input: Value, blobs: TaskBlobs, ownThread?: OwnThread): TaskAnswer {
  try {
    const context: TaskContext = {
      read: (ref) => blobs.get(ref),
      write: (bytes) => blobs.put(bytes),
      writeTransient: blobs.putTransient,
      sha256: blobs.sha256,
      ownThread,
    };
    return { result: task.run(input, context) };
  } catch (error) {
    if (error instanceof TaskRefused) return { refused: error.message };
    throw error;
  }
}

export class InlineRunner implements TaskRunner {
  readonly #blobs: BlobStore;
  readonly #ownThread: OwnThread | undefined;

  constructor(blobs: BlobStore, ownThread?: OwnThread) {
    this.#blobs = blobs;
    this.#ownThread = ownThread;
  }

  begin(task: TaskDefinition, input: Value): TaskJob {
    let answer: TaskAnswer | undefined;
    return {
      answer: () => (answer ??= runTask(task, input, this.#blobs, this.#ownThread)),
      ready: () => Promise.resolve(),
    };
  }
}
