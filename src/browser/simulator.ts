/** The page's side of a simulator in a worker: runs one scenario after another; each can be interrupted. */
import type { BrowserProgress, FromSimulator, SimulationEnd, ToSimulator } from './messages.ts';

export interface SimulateOptions extends Omit<Extract<ToSimulator, { kind: 'run' }>, 'kind'> {
  /** Ends the run as `interrupted`. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: BrowserProgress) => void;
}

export class BrowserSimulator {
  readonly #worker: Worker;
  #last: Promise<unknown> = Promise.resolve();

  /** `worker` runs worker.ts; only the bundler of a page knows its address. */
  constructor(worker: Worker) {
    this.#worker = worker;
  }

  /** Runs a scenario after the earlier ones have ended. Rejects when the worker failed, which is a bug. */
  run(options: SimulateOptions): Promise<SimulationEnd> {
    const run = this.#last.then(() => this.#run(options));
    this.#last = run.catch(() => {});
    return run;
  }

  #run({ signal, onProgress, ...request }: SimulateOptions): Promise<SimulationEnd> {
    const worker = this.#worker;
    const send = (message: ToSimulator): void => worker.postMessage(message, []);
    const over = new AbortController();
    return new Promise<SimulationEnd>((resolve, reject) => {
      worker.addEventListener(
        'message',
        ({ data }: MessageEvent<FromSimulator>) => {
          if (data.kind === 'progress') onProgress?.(data.progress);
          else resolve(data);
        },
        over,
      );
      worker.addEventListener('error', ({ message }) => reject(new Error(`the simulator failed: ${message}`)), over);
      send({ kind: 'run', ...request });
      signal?.addEventListener('abort', () => send({ kind: 'interrupt' }), over);
      if (signal?.aborted === true) send({ kind: 'interrupt' });
    }).finally(() => over.abort());
  }

  /** Ends the worker and the run in it, which gets no answer. */
  close(): void {
    this.#worker.terminate();
  }
}
