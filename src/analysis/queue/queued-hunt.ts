/**
 * Executes the work of a hunt through a queue, like local execution but with other machines helping.
 *
 * The hunting process coordinates, and also acts as a worker unless `jobs` is 0. Its own results are added to the hunt
 * at once and delivered in the background, so that an outage loses nothing.
 */
import { makeWork, type WorkMaker } from '../hunt/make-work.ts';
import { Coordinator } from './coordinator.ts';
import { workerName, type QueueLink } from './link.ts';
import type { ServingOptions } from './served-work.ts';
import { Worker } from './worker.ts';

export interface QueuedHuntOptions extends ServingOptions {
  readonly link: QueueLink;
  /** Seeds of one batch: what a worker takes at one time. */
  readonly seedsPerBatch: number;
  /** How long a worker may be silent before its batches go to others; whole seconds. */
  readonly takeOverAfterSeconds: number;
  readonly tell: (words: string) => void;
}

/** A `WorkMaker` that uses a queue. The database errors that it throws contain no password. */
export function queuedWorkMaker({
  link,
  seedsPerBatch,
  takeOverAfterSeconds,
  tell,
  ...serving
}: QueuedHuntOptions): WorkMaker {
  return async (plan, source, sink, options) => {
    const { queue, results, patience } = link;
    const over = new AbortController();
    const signal = AbortSignal.any([options.signal, over.signal]);
    const coordinator = new Coordinator(plan, source, sink, {
      queue,
      results,
      patience,
      seedsPerBatch,
      takeOverAfterSeconds,
      tell,
      signal,
      folder: serving.folder,
      repeats: options.repeats,
      isTimeUp: options.isTimeUp,
    });
    const worker = new Worker({
      queue,
      results,
      patience,
      serving,
      tell,
      signal,
      worker: workerName(),
      makeRuns: (served, batches, delivery, ends) => makeWork(served, batches, delivery, { ...options, signal: ends }),
      keep: (entry) => coordinator.fold(entry),
      recall: () => undefined,
      idleMsMax: Infinity,
      timeMsBudget: Infinity,
    });
    // Whichever ends first stops the other: the coordinator when it has all results, or either of them on an error.
    const end = (): void => over.abort();
    const parts = [coordinator.run().finally(end), ...(options.jobs === 0 ? [] : [worker.run().finally(end)])];
    const failed = (await Promise.allSettled(parts)).find((part) => part.status === 'rejected');
    if (failed !== undefined) throw link.refusal(failed.reason);
  };
}
