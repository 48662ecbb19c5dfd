/** One process of an installed package for the commands of a test file, which then loads and warms up its code once. */
import { fork, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { afterAll } from 'vitest';
import type { Ended, Surroundings } from '../orrery-process.ts';

function nextMessage(child: ChildProcess): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const fail = (code: number | null): void => reject(new Error(`the process of the commands ended with ${code}`));
    child.once('exit', fail).once('message', (message) => {
      child.off('exit', fail);
      resolve(message);
    });
  });
}

/** Returns the function that runs a command. All commands must name the same release, and must not overlap. */
export function shareProcessInFile(): (words: readonly string[], surroundings: Surroundings) => Promise<Ended> {
  let child: ChildProcess | undefined;
  afterAll(async () => {
    if (child?.kill('SIGKILL') === true) await once(child, 'exit');
  });
  return async (words, { folder, release }) => {
    if (child?.connected !== true) {
      const { NODE_OPTIONS: _, ...env } = process.env;
      child = fork(join(import.meta.dirname, 'command-process.ts'), [release!], { env, execArgv: [] });
      await nextMessage(child);
    }
    child.send({ words, folder });
    return (await nextMessage(child)) as Ended;
  };
}
