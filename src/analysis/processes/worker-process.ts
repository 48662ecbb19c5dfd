/** The parent's side of a worker process: it asks one question at a time, and says why no answer came. */
import type { ChildProcess } from 'node:child_process';
import { finished } from 'node:stream';
import {
  createAbort,
  findAbort,
  findTroubleBehindDeath,
  type Abort,
  type AbortCode,
} from '../../kernel/verdicts/aborts.ts';
import { guardProcess } from '../../platform/guard.ts';
import { forkOwn, wasmFlags } from '../../platform/own-processes.ts';
import { findSharedAnswers } from '../../platform/subprocesses/shared-answers.ts';
import { forwardLogs } from '../../platform/user-logs.ts';

/** A run without a result, and why, as the end of a sentence that begins with "its process". */
export interface LostRun {
  readonly lost: string;
  readonly wallSeconds: number;
  /** Set where the loss says nothing about the scenario. */
  readonly abort?: Abort;
}

/** What a process answers to any question once a run was aborted. */
export interface AbortedAnswer {
  readonly abort: Abort;
}

/** A message to or from a worker process. */
export interface WorkerMessage {
  readonly kind: string;
}

/** What a process is started with. */
export interface WorkerProgram {
  /** A module that calls `answerParent`. */
  readonly entry: URL;
  /** Heap of the process. */
  readonly memoryMebibytes: number;
}

export interface ProcessOptions<Question> {
  readonly program: WorkerProgram;
  /** The first question to each new process. */
  readonly setup: Question;
  /** Ends the process, if it is working. */
  readonly signal: AbortSignal;
}

/** Wall time in which a process must be ready for its first run: far more than slow machines need. */
export const startMsMax = 120_000;

/** How long a process may take for its last answers after it was told to stop. */
const stopMsMax = 10_000;

/**
 * Most objects of a run are short-lived: with V8's semi-space of 16 MiB a run costs 10 % more, and growing to the full
 * size costs about as much in the first seconds. Unlike most flags of V8, these two keep the stored bytecode valid.
 */
const youngGenerationFlags = ['--min-semi-space-size=32', '--max-semi-space-size=32'];

/** Number of characters kept from the end of a process's standard error. */
const wordsMax = 2_000;

const isOver = ({ exitCode, signalCode }: ChildProcess): boolean => exitCode !== null || signalCode !== null;

/** Processes that were started ahead, and that no worker has taken yet. */
const spares = new Map<WorkerProgram, ChildProcess>();

/**
 * Starts a process for the next worker of `program`, so that it loads its modules while the caller is busy. The
 * returned function kills it unless a worker has taken it.
 */
export function startSpare(program: WorkerProgram): () => Promise<void> {
  if (!spares.has(program)) spares.set(program, startProcess(program));
  return () => killProcess(takeSpare(program));
}

function takeSpare(program: WorkerProgram): ChildProcess | undefined {
  const spare = spares.get(program);
  spares.delete(program);
  return spare?.connected === true ? spare : undefined;
}

function startProcess({ entry, memoryMebibytes }: WorkerProgram): ChildProcess {
  const child = forkOwn(entry, [], {
    execArgv: [`--max-old-space-size=${memoryMebibytes}`, ...youngGenerationFlags, ...wasmFlags],
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
  });
  child.on('exit', guardProcess(child.pid));
  forwardLogs(child);
  // Without a listener, an error between two runs would end this process.
  return child.on('error', () => {});
}

async function killProcess(child: ChildProcess | undefined): Promise<void> {
  if (child === undefined || isOver(child)) return;
  const ended = new Promise((settle) => child.once('exit', settle));
  child.kill('SIGKILL');
  await ended;
}

/** One process at a time. A question starts it and sets it up, or replaces one that gave no answer. */
export class WorkerProcess<Question extends WorkerMessage, Answer extends WorkerMessage> {
  readonly #options: ProcessOptions<Question>;
  #process: ChildProcess | undefined;
  #words = '';
  /** When a process that was told to stop is killed. */
  #killAtMs: number | undefined;

  constructor(options: ProcessOptions<Question>) {
    this.#options = options;
  }

  /**
   * Waits for the answer, the exit, the timeout or the abort signal. The process is kept only if it answers, and its
   * set-up does not count towards `timeMsMax`. With `stop`, the signal sends that message, and leaves time to answer.
   */
  async ask(question: Question, timeMsMax: number, stop?: Question): Promise<Answer | LostRun | 'aborted'> {
    if (this.#options.signal.aborted && stop === undefined) return 'aborted';
    let child = this.#process;
    if (child === undefined) {
      child = this.#start();
      this.#process = child;
      const ready = await this.ask({ ...this.#options.setup, sharedAnswers: findSharedAnswers() }, startMsMax);
      if (ready === 'aborted' || 'lost' in ready) return ready;
    }

    const outcome = await this.#answerOf(child, question, timeMsMax, stop);
    if (outcome === 'aborted' || 'lost' in outcome) {
      this.#process = undefined;
      await killProcess(child);
    }
    return outcome;
  }

  async #answerOf(
    child: ChildProcess,
    question: Question,
    timeMsMax: number,
    stop?: Question,
  ): Promise<Answer | LostRun | 'aborted'> {
    const { signal } = this.#options;
    const from = performance.now();
    let clean = (): void => {};
    const outcome = await new Promise<Answer | LostRun | 'aborted'>((settle) => {
      const wallSeconds = (): number => (performance.now() - from) / 1_000;
      const lose = (lost: string, code?: AbortCode): void =>
        settle({ lost, wallSeconds: wallSeconds(), ...(code && { abort: createAbort(code, `its process ${lost}`) }) });
      const hung = setTimeout(() => lose(`did not end within ${timeMsMax / 1_000} s`, 'slowRun'), timeMsMax);
      let stopping: NodeJS.Timeout | undefined;
      const onAbort = (): void => {
        if (stop === undefined) return settle('aborted');
        child.send(stop, () => {});
        this.#killAtMs ??= performance.now() + stopMsMax;
        stopping = setTimeout(() => settle('aborted'), Math.max(0, this.#killAtMs - performance.now()));
      };
      const onAnswer = (answer: Answer | AbortedAnswer): void => {
        if ('kind' in answer) return settle(answer);
        settle({ lost: `aborted the run: ${answer.abort.message}`, wallSeconds: wallSeconds(), abort: answer.abort });
      };
      const onExit = (code: number | null, exitSignal: NodeJS.Signals | null): void => {
        // The process's last output may not have been read yet, so its death is reported when stderr has ended.
        finished(child.stderr!, () =>
          lose(this.#deathWords(code, exitSignal), findTroubleBehindDeath(exitSignal, this.#words)),
        );
      };
      const onError = (error: Error): void => lose(`could not be reached: ${error.message}`, findAbort(error)?.code);
      child.once('message', onAnswer).once('exit', onExit).once('error', onError);
      if (signal.aborted) onAbort();
      else signal.addEventListener('abort', onAbort, { once: true });
      clean = () => {
        clearTimeout(hung);
        clearTimeout(stopping);
        signal.removeEventListener('abort', onAbort);
        child.off('message', onAnswer).off('exit', onExit).off('error', onError);
      };
      child.send(question, (error) => {
        // If the process exited after its previous answer, no further `exit` event will come.
        if (error === null) return;
        if (isOver(child)) onExit(child.exitCode, child.signalCode);
        else onError(error);
      });
    });
    clean();
    return outcome;
  }

  #start(): ChildProcess {
    const child = takeSpare(this.#options.program) ?? startProcess(this.#options.program);
    this.#words = '';
    child
      .stderr!.setEncoding('utf8')
      .on('data', (text: string) => (this.#words = (this.#words + text).slice(-wordsMax)));
    return child;
  }

  #deathWords(code: number | null, exitSignal: NodeJS.Signals | null): string {
    if (this.#words.includes('heap out of memory')) {
      return `ran out of memory: its heap has ${this.#options.program.memoryMebibytes} MiB`;
    }
    const last = this.#words.trim().split('\n')[0] ?? '';
    const how = exitSignal === null ? `ended with code ${code}` : `was ended by ${exitSignal}`;
    return last === '' ? how : `${how}: ${last}`;
  }

  /** Disconnects from the process, which then ends by itself. */
  async end(): Promise<void> {
    const child = this.#process;
    if (child === undefined || !child.connected) return;
    const ended = new Promise((settle) => child.once('exit', settle));
    child.disconnect();
    await ended;
  }
}
