/** A verb that goes on until it is ended, such as `market join`. */
import { once } from 'node:events';
import { assert, onTestFinished, vi } from 'vitest';
import { main } from '../../../../src/cli/main.ts';
import { startOrrery, type Surroundings } from '../../../end-to-end/orrery-process.ts';
import { patiently } from '../../../support/patience.ts';

class Output {
  text = '';
  hasEnded = false;

  /** Waits for a match, and gives its groups. It fails if the verb ends before. */
  async says(pattern: RegExp): Promise<string[]> {
    await vi.waitUntil(() => pattern.test(this.text) || this.hasEnded, patiently);
    assert.match(this.text, pattern, this.text);
    return pattern.exec(this.text)!.slice(1);
  }
}

/** Runs the verb in a process that the test can kill. */
export function startProcess(words: readonly string[], surroundings: Surroundings) {
  const output = new Output();
  const child = startOrrery(words, surroundings).on('close', () => (output.hasEnded = true));
  for (const stream of [child.stdout!, child.stderr!]) stream.on('data', (text) => (output.text += text));
  return { says: output.says.bind(output), kill: () => (child.kill('SIGKILL'), once(child, 'exit')) };
}

/** Runs the verb in the test's process, which costs much less. `stop` interrupts it. */
export function startHere(words: readonly string[]) {
  const output = new Output();
  const stopping = new AbortController();
  const write = (line: string): void => void (output.text += `${line}\n`);
  const ended = main(words, {
    result: write,
    words: write,
    bytes: async () => {},
    nowMs: () => performance.now(),
    environment: {},
    interrupted: stopping.signal,
  }).finally(() => (output.hasEnded = true));
  const stop = async (): Promise<void> => {
    stopping.abort();
    await ended;
  };
  onTestFinished(stop);
  return { says: output.says.bind(output), stop };
}
