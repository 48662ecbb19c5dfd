/** Chooses the subject of `shrink`, `why` and `replay` when the command names none. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { listSetFlags } from '../platform/masking.ts';
import { shellWord } from '../platform/user-shell.ts';
import { huntFailure, type HuntFailure } from '../report/hunt/latest-failure.ts';
import { followLink } from '../run/folder/links.ts';
import { latestPath, runFiles } from '../run/folder/place.ts';
import { parseVerdictFile } from '../run/folder/verdict-file.ts';
import { scenarioArgument } from '../scenario/project-name.ts';
import { onlyScenario, projectFileIn, scenarioFile } from '../terminal/scenario-names.ts';
import type { RunFlags } from '../terminal/surroundings.ts';
import type { Terminal } from '../terminal/terminal.ts';

/** The arguments that select a failure. */
export function failureArguments({ file, seed, set }: HuntFailure): string {
  return [scenarioArgument(file), '--seed', String(seed), ...listSetFlags(set)].map(shellWord).join(' ');
}

function latestRunFailed(): boolean {
  const path = join(followLink(latestPath('.')), runFiles.verdict);
  if (!existsSync(path)) return false;
  const parsed = parseVerdictFile(readFileSync(path, 'utf8'));
  return !('verdict' in parsed) || !['pass', 'aborted', 'interrupted'].includes(parsed.verdict.verdict);
}

/**
 * The run or scenario that a command is about, with the flags that select it. Without an argument, it is the latest
 * run, which scripts rely on. The latest hunt's failure is taken only if there is no run or, for `shrink` and `why`, if
 * that run did not fail.
 */
export async function subjectOf<Flags extends Pick<RunFlags, 'seed' | 'set' | 'quiet'>>(
  verb: 'shrink' | 'why' | 'replay',
  argument: string | undefined,
  flags: Flags,
  terminal: Terminal,
): Promise<readonly [run: string, flags: Flags]> {
  if (argument !== undefined) {
    const isPath = argument === 'latest' || existsSync(followLink(argument));
    // Without these flags a folder is taken as a run, which starts no command.
    const project = flags.seed !== undefined || flags.set.length > 0 ? await projectFileIn(argument) : undefined;
    return [isPath ? (project ?? argument) : await scenarioFile(argument, { mayBeRun: true }), flags];
  }
  if (flags.seed !== undefined || flags.set.length > 0) return [await onlyScenario(verb, terminal), flags];
  const failure = huntFailure();
  if (failure === undefined) return ['latest', flags];
  (await import('../scenario/programs/learn-secrets.ts')).learnFromOverrides(failure.set);
  const takesRun = verb === 'replay' ? existsSync(followLink(latestPath('.'))) : latestRunFailed();
  const start = takesRun
    ? `Using the latest run. For the failure of the latest hunt: npx orrery ${verb}`
    : 'Using the failure of the latest hunt:';
  if (flags.quiet !== true) terminal.words(`${start} ${failureArguments(failure)}`);
  return takesRun ? ['latest', flags] : [failure.file, { ...flags, seed: failure.seed, set: failure.set }];
}
