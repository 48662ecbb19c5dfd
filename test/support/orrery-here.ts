/**
 * The real command line within this process: the same verbs and the same engine, without the second that
 * another process takes to load them. What belongs to the process itself (its streams, its signals, its
 * exit code) needs `orrery` of end-to-end/orrery-process.ts.
 */
import { onTestFinished } from 'vitest';
import { main } from '../../src/cli/main.ts';
import type { Ended, Surroundings } from '../end-to-end/orrery-process.ts';

/** Runs a verb in its folder, in which the test stays until its end. */
export async function orreryHere(
  parameters: readonly string[],
  { folder, environment = {} }: Pick<Surroundings, 'folder' | 'environment'>,
  interrupted: AbortSignal = new AbortController().signal,
): Promise<Ended> {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  process.chdir(folder);
  let stdout = '';
  let stderr = '';
  const exitCode = await main(parameters, {
    result: (line) => void (stdout += `${line}\n`),
    bytes: async (pieces) => void (stdout += Buffer.concat([...pieces]).toString('latin1')),
    words: (line) => void (stderr += `${line}\n`),
    nowMs: () => performance.now(),
    environment,
    interrupted,
  });
  return { exitCode, stdout, stderr };
}
