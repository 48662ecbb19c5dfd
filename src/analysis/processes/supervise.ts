/** Supervises the worker processes of a study, or of a hunt of either kind, from their start to their end. */
import { setMaxListeners } from 'node:events';
import { stopIdlePrograms } from '../../platform/subprocesses/program-pool.ts';
import { WorkerProcess, type ProcessOptions, type WorkerMessage } from './worker-process.ts';

/**
 * Gives `jobs` workers to `startTasks`, waits for the tasks that it returns, and ends all processes. An error of one
 * task aborts `signal`, and is thrown once the others have stored what they have.
 */
export async function superviseWorkers<Question extends WorkerMessage, Answer extends WorkerMessage>(
  options: ProcessOptions<Question> & { readonly jobs: number },
  startTasks: (workers: WorkerProcess<Question, Answer>[], signal: AbortSignal) => Promise<Promise<void>[]>,
): Promise<void> {
  void stopIdlePrograms(); // Planning may have started one; each worker starts its own.
  const failure = new AbortController();
  const signal = AbortSignal.any([options.signal, failure.signal]);
  setMaxListeners(0, signal); // Each worker listens.
  const workers = Array.from(
    { length: options.jobs },
    () => new WorkerProcess<Question, Answer>({ ...options, signal }),
  );

  try {
    const tasks = await startTasks(workers, signal);
    await Promise.all(tasks.map((task) => task.catch(() => failure.abort())));
    await Promise.all(tasks);
  } finally {
    await Promise.all(workers.map((worker) => worker.end()));
  }
}
