/** A command that goes on beside others in the process of a warm command line, such as a live node. */
import type { ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { PassThrough } from 'node:stream';
import { assert } from 'vitest';

/** Starts a command beside the others. Without `words`, it interrupts the command that has this id. */
export interface BackgroundRequest {
  readonly id: number;
  readonly words?: readonly string[];
  readonly environment?: NodeJS.ProcessEnv;
}

/** More output of such a command, or its end. */
export interface BackgroundNews {
  readonly id: number;
  readonly stdout?: string;
  readonly stderr?: string;
  readonly exitCode?: number;
}

/** Looks like a child process to the test, so that `NodeProcess` and `RunningCommand` can watch it. */
export class BackgroundCommand extends EventEmitter {
  readonly stdout: PassThrough = new PassThrough().resume();
  readonly stderr: PassThrough = new PassThrough().resume();
  exitCode: number | null = null;
  readonly #host: ChildProcess;
  readonly #id: number;

  constructor(host: ChildProcess, id: number) {
    super();
    this.#host = host;
    this.#id = id;

    // The reason why the whole process has died is in its own output.
    let lastWords = '';
    const remember = (text: string): void => void (lastWords = (lastWords + text).slice(-4_000));
    const finish = async (exitCode: number): Promise<void> => {
      host.off('message', take).off('close', die).stderr!.off('data', remember);
      await Promise.all([this.stdout, this.stderr].map((stream) => once(stream.end(), 'end')));
      this.exitCode = exitCode;
      this.emit('close', exitCode);
    };
    const take = (news: BackgroundNews): void => {
      if (news.id !== id) return;
      for (const name of ['stdout', 'stderr'] as const) if (news[name] !== undefined) this[name].write(news[name]);
      if (news.exitCode !== undefined) void finish(news.exitCode);
    };
    const die = (): void => take({ id, stderr: `The shared process has ended.\n${lastWords}\n`, exitCode: 1 });
    host.on('message', take).on('close', die).stderr!.on('data', remember);
  }

  /** Does what SIGTERM does to a process of its own. */
  kill(signal: NodeJS.Signals | number = 'SIGTERM'): boolean {
    assert.equal(signal, 'SIGTERM', 'a command that shares its process can only be interrupted');
    return this.#host.connected && this.#host.send({ id: this.#id } satisfies BackgroundRequest);
  }
}
