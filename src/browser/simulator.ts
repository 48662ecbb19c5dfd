/**
 * The simulator in a web page. It runs one scenario after another in a worker; each can be interrupted.
 *
 * @module orrery/browser/simulator
 */
import type { BrowserProgress, FromSimulator, SimulationEnd, ToSimulator } from './messages.ts';

/** The scenario of a run in the browser, and how to follow it. */
export interface SimulateOptions extends Omit<Extract<ToSimulator, { kind: 'run' }>, 'kind'> {
  /** Ends the run as `interrupted`. */
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: BrowserProgress) => void;
}

/**
 * Runs scenarios in a web worker, which has to load `orrery/browser/worker`.
 *
 * @example
 * ```ts
 * import { BrowserSimulator } from 'orrery/browser/simulator';
 *
 * export async function verdictOf(scenario: string, worker: Worker) {
 *   const end = await new BrowserSimulator(worker).run({ scenario, replayLine: 'npx orrery run my.yaml' });
 *   return end.kind === 'done' ? end.verdict.verdict : end.messages;
 * }
 * ```
 */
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
