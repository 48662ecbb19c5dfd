/**
 * Commands that run until they are stopped, such as `orrery node`, in the test's own process. A process of its own
 * costs a node about two seconds of loading and warming up. What must be killed, or measured, still needs one.
 */
import { assert, onTestFinished, vi } from 'vitest';
import { main } from '../../../src/cli/main.ts';
import type { LoggedLine } from '../../end-to-end/node-process.ts';
import type { Ended } from '../../end-to-end/orrery-process.ts';
import { patiently } from '../patience.ts';

export class CommandHere {
  readonly ended: Promise<Ended>;
  readonly #interruption = new AbortController();
  stdout = '';
  stderr = '';
  hasEnded = false;

  /** Paths among the words must be absolute. `run` may be the command line of another release. */
  constructor(words: readonly string[], run: typeof main = main) {
    this.ended = run(words, {
      result: (line) => void (this.stdout += `${line}\n`),
      bytes: () => Promise.reject(new Error('the command was not expected to print bytes')),
      words: (line) => void (this.stderr += `${line}\n`),
      nowMs: () => performance.now(),
      environment: {},
      interrupted: this.#interruption.signal,
    }).then((exitCode) => {
      this.hasEnded = true;
      return { exitCode, stdout: this.stdout, stderr: this.stderr };
    });
    onTestFinished(async () => void (await this.stop()));
  }

  /** Interrupts the command as SIGTERM does. */
  stop(): Promise<Ended> {
    this.#interruption.abort();
    return this.ended;
  }

  /** Waits for a text on standard error, and fails if the command ends without it. */
  async waitFor(text: string): Promise<void> {
    await vi.waitUntil(() => this.hasEnded || this.stderr.includes(text), patiently);
    assert.ok(this.stderr.includes(text), `the command ended before it said "${text}":\n${this.stderr}`);
  }
}

/** `orrery node`, with a log in JSON. */
export class NodeHere extends CommandHere {
  constructor(config: string, flags: readonly string[] = [], run?: typeof main) {
    super(['node', '--config', config, ...flags], run);
  }

  get lines(): LoggedLine[] {
    const lines = this.stderr.split('\n').filter((line) => line.startsWith('{'));
    return lines.map((line) => JSON.parse(line) as LoggedLine);
  }

  /** Waits for a line that fits, and fails if the node ends without one. */
  async says(fits: (line: LoggedLine) => boolean): Promise<void> {
    await vi.waitUntil(() => this.hasEnded || this.lines.some(fits), patiently);
    assert.ok(this.lines.some(fits), `the node ended before it said so:\n${this.stderr}`);
  }
}
