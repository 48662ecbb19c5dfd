/** The parent's handle on one process of a live run: the messages in both directions, and how the process ended. */
import type { ChildProcess } from 'node:child_process';
import type { NodeId } from '../../kernel/ids.ts';
import {
  createAbort,
  findAbort,
  findTroubleBehindDeath,
  RunAborted,
  type AbortCode,
} from '../../kernel/verdicts/aborts.ts';
import { nodeEnvironment } from '../../live/service/configuration/node-environment.ts';
import { lastLinesMax, withLastLines } from '../../live/service/monitoring/last-lines.ts';
import { guardProcess } from '../../platform/guard.ts';
import { forkOwn, ownModule } from '../../platform/own-processes.ts';
import { forwardLogs } from '../../platform/user-logs.ts';
import { isWindows } from '../../platform/user-shell.ts';
import type { FromNodeProcess, ToNodeProcess } from './process-messages.ts';

/** The end of what a process wrote, kept to be shown when it fails. */
const bytesMax = 8_192;

/** How long a process may take to exit before it is killed. */
const leaveMsMax = 8_000;

export interface ChildEvents {
  readonly said: (message: Extract<FromNodeProcess, { kind: 'report' }>) => void;
  readonly measured?: (message: Extract<FromNodeProcess, { kind: 'measured' }>) => void;
  /** The process ended unexpectedly; the error says how, with its last lines of output. */
  readonly died: (error: Error) => void;
}

/** One node needs only a small young generation: measured, a process takes a quarter less memory and no more time. */
const lean = ['--max-semi-space-size=2'];

function errorOf({ words, abort }: Extract<FromNodeProcess, { kind: 'done' }>): Error | undefined {
  if (abort !== undefined) return new RunAborted(abort);
  return words === '' ? undefined : new Error(words);
}

export class NodeChild {
  readonly #process: ChildProcess;
  readonly #ready = Promise.withResolvers<void>();
  readonly #closed = Promise.withResolvers<void>();
  readonly #answers = new Map<NodeId, (error: Error | undefined) => void>();
  #isReady = false;
  #mayEnd = false;
  #isDark = false;
  /** How it ended; undefined while it runs. */
  #end: Error | undefined;
  #output = '';

  constructor(setting: Omit<Extract<ToNodeProcess, { kind: 'host' }>, 'kind'>, events: ChildEvents) {
    const entry = ownModule('./node-process', import.meta.url);
    this.#process = forkOwn(entry, [], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      execArgv: [...process.execArgv, ...lean],
      env: { ...nodeEnvironment, ...process.env },
    });
    // The child detects its parent's exit by itself, unless it is stopped or still loading its code.
    this.#process.on('exit', guardProcess(this.#process.pid));
    for (const stream of [this.#process.stdout, this.#process.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.#output = (this.#output + text).slice(-bytesMax);
      });
    }
    forwardLogs(this.#process);
    // Only at `close` have all its output and reports arrived; at `exit` some may be in transit.
    this.#process.on('close', (code, signal) =>
      this.#over(
        `its process ended with ${signal ?? `code ${code}`}`,
        findTroubleBehindDeath(signal, this.#output),
        events,
      ),
    );
    // Errors from sending to an exiting process are ignored, as `close` says more. A process that never started has no
    // exit to report.
    this.#process.on('error', (error) => {
      if (this.#process.pid !== undefined) return;
      this.#over(`its process could not be started: ${error.message}`, findAbort(error)?.code, events);
    });
    this.#ready.promise.catch(() => {}); // Callers that wait get the error; there may be none yet.
    this.#process.on('message', (message: FromNodeProcess) => {
      if (message.kind === 'ready') this.#begun();
      else if (message.kind === 'report') events.said(message);
      else if (message.kind === 'measured') events.measured?.(message);
      else this.#answers.get(message.node)?.(errorOf(message));
    });
    this.tell({ kind: 'host', ...setting });
  }

  #begun(): void {
    this.#isReady = true;
    this.#ready.resolve();
  }

  #over(how: string, trouble: AbortCode | undefined, { died }: ChildEvents): void {
    if (this.#end !== undefined) return;
    const written = this.#output.trim();
    const words = withLastLines(how, written === '' ? [] : written.split('\n').slice(-lastLinesMax));
    const error = (this.#end = trouble === undefined ? new Error(words) : new RunAborted(createAbort(trouble, how)));
    this.#closed.resolve();
    this.#ready.reject(error);
    for (const answer of this.#answers.values()) answer(error);
    if (!this.#mayEnd) died(error);
  }

  tell(message: ToNodeProcess): void {
    if (this.#process.connected) this.#process.send(message);
  }

  /** Asks the process to start, kill or stop a node. Rejects with the reason if that fails. */
  async ask(message: Extract<ToNodeProcess, { kind: 'start' | 'kill' | 'stop' }>): Promise<void> {
    await this.#ready.promise;
    const error =
      this.#end ??
      (await new Promise<Error | undefined>((answer) => {
        this.#answers.set(message.node, answer);
        this.tell(message);
      }));
    this.#answers.delete(message.node);
    if (error !== undefined) throw error;
  }

  signal(name: 'SIGSTOP' | 'SIGCONT'): void {
    this.#process.kill(name);
  }

  /** Simulates a power failure: it sends nothing more, and its connections are not closed. */
  darken(): void {
    this.#isDark = true;
    this.signal('SIGSTOP');
  }

  /** Ends it at once. */
  async kill(): Promise<void> {
    this.#mayEnd = true;
    this.#process.kill('SIGKILL');
    await this.#closed.promise;
  }

  /** Asks the process to exit gracefully, and kills it if it does not. */
  async leave(): Promise<void> {
    this.#mayEnd = true;
    // A process that is still loading its code has no node that could lose anything, and one without power must not
    // wake up for this.
    if (!this.#isReady || this.#isDark) return this.kill();
    // A stopped process handles no messages. Windows stops none, and throws at the name of this signal.
    if (!isWindows()) this.signal('SIGCONT');
    this.tell({ kind: 'leave' });
    const late = setTimeout(() => this.#process.kill('SIGKILL'), leaveMsMax);
    await this.#closed.promise;
    clearTimeout(late);
  }
}
