/// <reference types="vite/client" />
/** The client of the simulator worker, which starts at the first request and is reused. */
import type { SimulationEnd } from '../../src/browser/messages.ts';
import type { BranchRequest } from '../../src/explorer/api.ts';
import type { FromWorker, KnownRun, SimulationProgress, ToWorker, Wanted } from './messages.ts';

interface Asking {
  readonly signal?: AbortSignal;
  readonly onProgress?: (progress: SimulationProgress) => void;
}

export class PageSimulator {
  #worker: Worker | undefined;
  #asked = 0;

  /** Prepares for a scenario; returns the reason why it cannot be run here, or null. */
  prepare(text: string): Promise<string | null> {
    return this.#ask({ kind: 'prepare', text });
  }

  /** Whether `repeat` would accept the scenario. */
  canRepeat(text: string, accelerator?: 'webgpu'): Promise<boolean> {
    return this.#ask({ kind: 'can-repeat', text, accelerator });
  }

  /** Runs a scenario that was prepared. */
  repeat(text: string, accelerator: 'webgpu' | undefined, asking: Asking): Promise<SimulationEnd> {
    return this.#ask({ kind: 'repeat', text, accelerator }, asking);
  }

  /** Makes a branch of a run whose scenario was prepared, and returns its name. */
  branch(of: KnownRun, request: BranchRequest, asking: Asking): Promise<string> {
    return this.#ask({ kind: 'branch', of, request }, asking);
  }

  /** Answers a request about runs that were simulated here, as the server does about those in folders. */
  json<Answer>(path: string): Promise<Answer> {
    return this.#ask({ kind: 'ask', path });
  }

  /** The same for requests that are answered in bytes. */
  async bytes(path: string): Promise<ArrayBuffer> {
    return (await this.#ask<Uint8Array<ArrayBuffer>>({ kind: 'ask', path })).buffer;
  }

  #ask<Answer>(wanted: Wanted, { signal, onProgress }: Asking = {}): Promise<Answer> {
    const worker = (this.#worker ??= this.#begin());
    const id = (this.#asked += 1);
    const send = (message: ToWorker): void => worker.postMessage(message, []);
    const over = new AbortController();
    return new Promise<Answer>((resolve, reject) => {
      worker.addEventListener(
        'message',
        ({ data }: MessageEvent<FromWorker>) => {
          if (data.id !== id) return;
          if (data.kind === 'progress') onProgress?.(data.progress);
          else if (data.kind === 'answer') resolve(data.answer as Answer);
          else reject(new Error(data.message));
        },
        over,
      );
      worker.addEventListener(
        'error',
        ({ message }) => {
          // A failed worker no longer responds; the next request starts a new one.
          worker.terminate();
          if (this.#worker === worker) this.#worker = undefined;
          reject(new Error(`The simulator of this page failed: ${message}`));
        },
        over,
      );
      send({ id, ...wanted });
      signal?.addEventListener('abort', () => send({ id, kind: 'cancel' }), over);
      if (signal?.aborted === true) send({ id, kind: 'cancel' });
    }).finally(() => over.abort());
  }

  #begin(): Worker {
    return new Worker(new URL('./worker.ts', import.meta.url), { type: 'module' });
  }
}
