/** The command line of a release's checkout, as processes below the working folder. */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { EventEmitter, on, once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { patienceMs } from '../support/patience.ts';

/** Runs commands, and keeps track of those that go on. */
export class Release {
  readonly #launcher: string;
  readonly #running = new Set<ChildProcess>();
  readonly #lines = new EventEmitter<{ line: [string] }>();

  constructor(checkout: string) {
    this.#launcher = join(checkout, 'bin', 'orrery.mjs');
  }

  /** Runs a command that must succeed, and gives its output. */
  async run(line: string, folder: string = '.'): Promise<string> {
    const words = [this.#launcher, ...line.split(' ')];
    return (await promisify(execFile)(process.execPath, words, { cwd: folder })).stdout;
  }

  /** Gives what a command prints with `--json`. */
  async ask(line: string): Promise<unknown> {
    return JSON.parse(await this.run(`${line} --json`));
  }

  /** Starts a command that runs until `stop`, and waits until its output matches. */
  async start(line: string, ready: RegExp): Promise<void> {
    const child = spawn(process.execPath, [this.#launcher, ...line.split(' ')]);
    this.#running.add(child.on('exit', () => this.#running.delete(child)));
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
    createInterface(child.stderr).on('line', (text) => this.#lines.emit('line', text));
    await waitUntil(() => ready.test(output) || !this.#running.has(child));
    if (!this.#running.has(child)) throw new Error(`orrery ${line} has ended: ${output}`);
  }

  /** Gives the next lines that match in the logs of the started commands, as soon as there are so many. */
  async hear(pattern: RegExp, count: number = 1): Promise<string[]> {
    const heard: string[] = [];
    for await (const [line] of on(this.#lines, 'line', { signal: AbortSignal.timeout(patienceMs) })) {
      if (pattern.test(line) && heard.push(line) === count) break;
    }
    return heard;
  }

  /** Stops all that was started, or the commands that contain `text`, as a service manager would. */
  async stop(text: string = ''): Promise<void> {
    const children = [...this.#running].filter(({ spawnargs }) => spawnargs.join(' ').includes(text));
    await Promise.all(children.map((child) => (child.kill('SIGTERM'), once(child, 'exit'))));
  }
}

/** Polls for a condition, outside of a test. */
export async function waitUntil(holds: () => boolean | Promise<boolean>): Promise<void> {
  for (const untilMs = performance.now() + patienceMs; !(await holds()); await sleep(200)) {
    if (performance.now() > untilMs) throw new Error(`this never held: ${String(holds)}`);
  }
}
