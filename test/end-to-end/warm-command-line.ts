/**
 * A command line that stays in one process for all commands of a test file. A new process spends more than half of a
 * short run on loading and optimising its code.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { join, resolve as resolvePath } from 'node:path';
import type { Readable } from 'node:stream';
import { afterAll, assert, onTestFinished } from 'vitest';
import { repositoryRoot } from '../tidy/sources.ts';
import { BackgroundCommand, type BackgroundRequest } from './background-command.ts';
import { environmentOf, type Ended, type orrery, type Start, type Started } from './orrery-process.ts';

/** What warm-process.ts is asked to do. */
export interface WarmRequest {
  readonly words: readonly string[];
  readonly folder: string;
  readonly environment: NodeJS.ProcessEnv;
}

/** Reads the output of one command, and the exit code that ends it. There is none if the process has ended. */
function readCommandOutput(stream: Readable): Promise<{ text: string; exitCode: number | null }> {
  return new Promise((resolve) => {
    let text = '';
    function finish(exitCode: number | null): void {
      stream.off('data', take).off('close', close);
      resolve({ text, exitCode });
    }
    function take(more: string): void {
      const [before, exitCode] = (text + more).split(/\0exit (\d+)\0/u);
      text = before!;
      if (exitCode !== undefined) finish(Number(exitCode));
    }
    const close = (): void => finish(null);
    stream.setEncoding('utf8').on('data', take).on('close', close);
  });
}

export class WarmCommandLine {
  readonly #findCode: () => string;
  #child: ChildProcess | undefined;
  #isBusy = false;
  #lastId = 0;

  /**
   * Call this while tests are collected. `findCode` gives `dist` of an installed package, or `src` of a checkout. By
   * default, the commands run the source of this checkout.
   */
  constructor(findCode = (): string => join(repositoryRoot, 'src')) {
    this.#findCode = findCode;
    afterAll(() => this.#end());
  }

  /** Whether `run` has a command that has not ended. */
  get isBusy(): boolean {
    return this.#isBusy;
  }

  #open(environment: NodeJS.ProcessEnv): ChildProcess {
    if (this.#child?.connected === true) return this.#child;
    this.#child = fork(join(import.meta.dirname, 'warm-process.ts'), [this.#findCode()], {
      cwd: tmpdir(), // The test may be in a folder that it will remove.
      env: environment,
      execArgv: [],
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    });
    for (const emitter of [this.#child, this.#child.stderr!]) emitter.setMaxListeners(0);
    return this.#child;
  }

  /**
   * Starts a command that goes on beside all others, such as a live node. The end of the test interrupts it. It has no
   * working folder: the path after `--config` is taken from `folder`, and all other paths must be absolute.
   */
  start({ words, folder, environment }: WarmRequest): Started {
    const [host, id] = [this.#open(environment), ++this.#lastId];
    const command = new BackgroundCommand(host, id);
    const closed = once(command, 'close');
    const placed = words.map((word, at) => (words[at - 1] === '--config' ? resolvePath(folder, word) : word));
    host.send({ id, words: placed, environment } satisfies BackgroundRequest);
    onTestFinished(async () => {
      command.kill();
      await closed;
    });
    return command;
  }

  async run(request: WarmRequest): Promise<Ended> {
    if (this.#isBusy) await this.#end(); // The command of an earlier test has not ended in time.
    const child = this.#open(request.environment);
    this.#isBusy = true;
    child.send(request);
    const [stdout, stderr] = await Promise.all([readCommandOutput(child.stdout!), readCommandOutput(child.stderr!)]);
    this.#isBusy = false;
    if (stdout.exitCode === null) this.#child = undefined;
    return { exitCode: stdout.exitCode, stdout: stdout.text, stderr: stderr.text };
  }

  /** The process must end by itself, so a command that leaves a timer or a socket behind is noticed. */
  async #end(): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    this.#child = undefined;
    assert.isTrue(child.connected, 'the shared process has ended before its time');
    const exited = new Promise((resolve) => child.once('exit', resolve));
    if (this.#isBusy) child.kill('SIGKILL');
    else child.disconnect();
    const exitCode = await exited;
    if (!this.#isBusy) assert.equal(exitCode, 0);
  }
}

/**
 * Returns a substitute for `orrery` that runs all commands of a test file in one process of an installed package. Call
 * this while tests are collected. All commands must name the same release, and must not overlap.
 */
export function shareProcessInFile(): typeof orrery {
  let code = '';
  const commandLine = new WarmCommandLine(() => code);
  return (words, surroundings) => {
    code = join(surroundings.release!, 'dist');
    return commandLine.run({ words, folder: surroundings.folder, environment: environmentOf(surroundings) });
  };
}

/**
 * Returns a substitute for `startOrrery` whose live nodes share one process, by default one of the checkout. Call this
 * while tests are collected. Such a node cannot be killed, and only the path after `--config` may be relative.
 */
export function shareProcessForNodes(commandLine = new WarmCommandLine()): Start {
  return (words, surroundings) =>
    commandLine.start({ words, folder: surroundings.folder, environment: environmentOf(surroundings) });
}
