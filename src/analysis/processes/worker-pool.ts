/**
 * Executes runs in a pool of processes, each of which takes one run after another.
 *
 * It uses processes rather than threads because a run can bring down its whole process: by exhausting memory, in a
 * native library, or with a step that never ends. Such a run is reported as lost with a reason, its process is
 * replaced, and the others continue. Results do not depend on which process executes which run. Work is pulled from a
 * source one run at a time, so the source may be endless or remote.
 */
import type { ChildProcess } from 'node:child_process';
import { finished } from 'node:stream';
import { assert } from '../../kernel/assert.ts';
import { guardProcess } from '../../platform/guard.ts';
import { forkOwn, ownModule } from '../../platform/own-processes.ts';
import { stopIdlePrograms } from '../../platform/programs/program-pool.ts';
import { forwardLogs } from '../../platform/user-logs.ts';
import type { FromProcess, ProcessSetup, RunFigures, RunOrder, ToProcess } from './process-messages.ts';

/** A completed run. */
export interface MadeRun {
  readonly figures: RunFigures;
  /** The run's id where its process resolved it, else null. */
  readonly id: string | null;
}

/** A run without a result, and why, as the end of a sentence that begins with "its process". */
export interface LostRun {
  readonly lost: string;
  readonly wallSeconds: number;
}

/** A run to execute, and the callback that gets its figures. */
export interface OrderedRun {
  readonly order: RunOrder;
  readonly ended: (outcome: MadeRun | LostRun) => void | Promise<void>;
}

/** Hands out runs one by one; undefined when there are no more. */
export type TakeRun = () => OrderedRun | undefined | Promise<OrderedRun | undefined>;

export interface MakingOptions {
  /** Number of concurrent processes. */
  readonly jobs: number;
  readonly setup: ProcessSetup;
  /** Wall time after which a run counts as hung. */
  readonly timeMsMax: number;
  /** Heap of one process. */
  readonly memoryMebibytes: number;
  /** Ends every process at once. */
  readonly signal: AbortSignal;
}

/**
 * Executes runs until the source is exhausted or the signal aborts. Rethrows errors of the source and of `ended`
 * callbacks.
 */
export async function makeRuns(take: TakeRun, options: MakingOptions): Promise<void> {
  void stopIdlePrograms(); // Planning may have started one; each worker process starts its own.
  const stop = new AbortController();
  const signal = AbortSignal.any([options.signal, stop.signal]);
  const workers = Array.from({ length: options.jobs }, () => new PoolWorker({ ...options, signal }));
  const ends = await Promise.allSettled(
    workers.map((worker) =>
      worker.serve(take).catch((error: unknown) => {
        // An error of one worker ends the others too, which then leave no process behind.
        stop.abort();
        throw error;
      }),
    ),
  );
  const failed = ends.find((end) => end.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
}

const entry = ownModule('./run-process', import.meta.url);

/** Wall time in which a process must be ready for its first run: far more than slow machines need. */
const startMsMax = 120_000;

/**
 * Semi-space size of the young generation. Most objects of a run are short-lived; with V8's 16 MiB a run costs 10 %
 * more.
 */
const youngMebibytes = 32;

/** Number of characters kept from the end of a process's standard error. */
const wordsMax = 2_000;

const isOver = ({ exitCode, signalCode }: ChildProcess): boolean => exitCode !== null || signalCode !== null;

/** One process at a time, and its replacements. */
class PoolWorker {
  readonly #options: MakingOptions;
  #process: ChildProcess | undefined;
  #words = '';

  constructor(options: MakingOptions) {
    this.#options = options;
  }

  async serve(take: TakeRun): Promise<void> {
    const { signal } = this.#options;
    try {
      for (let run = await take(); run !== undefined && !signal.aborted; run = await take()) {
        const outcome = await this.#make(run.order);
        if (outcome !== 'aborted') await run.ended(outcome);
      }
    } finally {
      await this.#end();
    }
  }

  /** Executes one run. The process is kept only if it answers. The time limit starts when the process is ready. */
  async #make(order: RunOrder): Promise<MadeRun | LostRun | 'aborted'> {
    const { setup, timeMsMax } = this.#options;
    if (this.#process === undefined) {
      this.#process = this.#start();
      const ready = await this.#ask(this.#process, setup, startMsMax);
      if (ready === 'aborted' || 'lost' in ready) {
        await this.#kill();
        return ready;
      }
    }
    const outcome = await this.#ask(this.#process, { kind: 'run', order }, timeMsMax);
    if (outcome === 'aborted' || 'lost' in outcome) {
      await this.#kill();
      return outcome;
    }
    assert(outcome.kind === 'ended', 'a process answers a run with its figures');
    return { figures: outcome.figures, id: outcome.id };
  }

  /** Sends a message to the process and waits for its answer, its exit, the timeout or the abort signal. */
  async #ask(child: ChildProcess, question: ToProcess, timeMsMax: number): Promise<FromProcess | LostRun | 'aborted'> {
    const { signal } = this.#options;
    if (signal.aborted) return 'aborted';
    const from = performance.now();
    let clean = (): void => {};
    const outcome = await new Promise<FromProcess | LostRun | 'aborted'>((settle) => {
      const lose = (lost: string): void => settle({ lost, wallSeconds: (performance.now() - from) / 1_000 });
      const hung = setTimeout(() => lose(`did not end within ${timeMsMax / 1_000} s`), timeMsMax);
      const aborted = (): void => settle('aborted');
      const answered = (answer: FromProcess): void => settle(answer);
      const exited = (code: number | null, by: NodeJS.Signals | null): void => {
        // Its last output may not have been read yet.
        finished(child.stderr!, () => lose(this.#deathWords(code, by)));
      };
      const failed = (error: Error): void => lose(`could not be reached: ${error.message}`);
      child.once('message', answered).once('exit', exited).once('error', failed);
      signal.addEventListener('abort', aborted, { once: true });
      clean = () => {
        clearTimeout(hung);
        signal.removeEventListener('abort', aborted);
        child.off('message', answered).off('exit', exited).off('error', failed);
      };
      child.send(question, (error) => {
        // If the process exited after its previous answer, no further `exit` event will come.
        if (error === null) return;
        if (isOver(child)) exited(child.exitCode, child.signalCode);
        else failed(error);
      });
    });
    clean();
    return outcome;
  }

  #start(): ChildProcess {
    const { memoryMebibytes } = this.#options;
    const child = forkOwn(entry, [], {
      execArgv: [`--max-old-space-size=${memoryMebibytes}`, `--max-semi-space-size=${youngMebibytes}`],
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    child.on('exit', guardProcess(child.pid));
    this.#words = '';
    forwardLogs(child);
    child
      .stderr!.setEncoding('utf8')
      .on('data', (text: string) => (this.#words = (this.#words + text).slice(-wordsMax)));
    // Without a listener, an error between two runs would end this process.
    child.on('error', () => {});
    return child;
  }

  #deathWords(code: number | null, by: NodeJS.Signals | null): string {
    if (this.#words.includes('heap out of memory')) {
      return `ran out of memory: its heap has ${this.#options.memoryMebibytes} MiB`;
    }
    const last = this.#words.trim().split('\n')[0] ?? '';
    const how = by === null ? `ended with code ${code}` : `was ended by ${by}`;
    return last === '' ? how : `${how}: ${last}`;
  }

  async #kill(): Promise<void> {
    const child = this.#process;
    this.#process = undefined;
    if (child === undefined || isOver(child)) return;
    const ended = new Promise((settle) => child.once('exit', settle));
    child.kill('SIGKILL');
    await ended;
  }

  /** Disconnects from the process, which then ends by itself. */
  async #end(): Promise<void> {
    const child = this.#process;
    if (child === undefined || !child.connected) return;
    const ended = new Promise((settle) => child.once('exit', settle));
    child.disconnect();
    await ended;
  }
}
