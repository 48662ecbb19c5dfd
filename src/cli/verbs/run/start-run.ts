/** The start of `orrery run`: finds the file, and runs it as a scenario or as a model, once or after every change. */
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { onlyScenario, scenarioFile } from '../../../terminal/scenario-names.ts';
import type { RunFlags, Surroundings } from '../../../terminal/surroundings.ts';
import { endInvalid } from './end-run.ts';

/** Returns the exit code. Throws `CommandRefused`. */
export async function startRun(
  argument: string | undefined,
  flags: RunFlags,
  surroundings: Surroundings,
): Promise<number> {
  const { terminal, observer } = surroundings;
  let file: string;
  try {
    file = argument === undefined ? await onlyScenario('run', terminal) : await scenarioFile(argument);
  } catch (error) {
    if (argument === undefined || !(error instanceof CommandRefused)) throw error;
    return endInvalid({ file: argument, flags, terminal }, undefined, [`orrery: ${error.message}`]);
  }
  // A process with an observer is one run of a watcher.
  if (flags.watch === true && observer === undefined) {
    const { watch } = await import('../../watch/watch.ts');
    return watch(file, flags, terminal);
  }
  if (/\.[cm]?[jt]s$/u.test(file) || flags.path !== undefined || flags.budget !== undefined) {
    const { runModel } = await import('../check/run-model.ts');
    return runModel(file, flags, surroundings);
  }
  const { runScenario } = await import('./run.ts');
  return runScenario(file, flags, surroundings);
}
