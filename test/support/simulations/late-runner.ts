/** A runner whose answers are not ready until somebody has waited for them. */
import { runTask } from '../../../src/compute/inline-runner.ts';
import type { TaskJob, TaskAnswer, TaskRunner } from '../../../src/host/task-runner.ts';
import type { BlobStore } from '../../../src/kernel/storage/blobs.ts';

export class LateRunner implements TaskRunner {
  readonly #blobs: BlobStore;
  begun = 0;

  constructor(blobs: BlobStore) {
    this.#blobs = blobs;
  }

  begin(...[task, input]: Parameters<TaskRunner['begin']>): TaskJob {
    this.begun += 1;
    let answer: TaskAnswer | undefined;
    return {
      answer: () => answer,
      ready: () => {
        answer ??= runTask(task, input, this.#blobs);
        return Promise.resolve();
      },
    };
  }
}
