/**
 * Chooses the subject of `shrink`, `why`, `replay` and `report` when the command names none.
 *
 * A hunt writes no run folders, so it stores the arguments of its first failure in hunts/latest-failure.json.
 */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { shellWord } from '../kernel/plain-words.ts';
import type { HuntResults } from '../report/hunt/results.ts';
import { latestPath, runFiles } from '../run/folder/place.ts';
import { parseVerdictFile } from '../run/folder/verdict-file.ts';
import { onlyScenario, scenarioFile } from './scenario-names.ts';
import type { RunFlags } from './surroundings.ts';
import type { Terminal } from './terminal.ts';

const failurePath = join('hunts', 'latest-failure.json');
const HuntFailure = Schema.Struct({ file: Schema.String, seed: Schema.Int, set: Schema.Array(Schema.String) });
type HuntFailure = typeof HuntFailure.Type;

/** Stores the first failure of a hunt; a hunt without one removes the stored one. */
export function storeHuntFailure({ plan, tallies }: HuntResults): void {
  const [failure] = plan.scenarios.flatMap(({ file, overrides, namesSeed }, index) =>
    tallies[index]!.failures.filter(({ verdict }) => verdict !== 'lost').map(({ firstSeed: seed }): HuntFailure =>
      ({ file, seed, set: namesSeed ? [...overrides, `seed=${seed}`] : overrides })));
  try {
    rmSync(failurePath, { force: true });
    if (failure !== undefined) writeFileSync(failurePath, `${JSON.stringify(failure)}\n`, { flag: 'wx' });
  } catch {
    // With --ledger there may be no writable folder `hunts`. The hunt prints the full commands in any case.
  }
}

/** The failure of the latest hunt; undefined if there is none, its file is damaged, or its scenario is gone. */
export function huntFailure(): HuntFailure | undefined {
  try {
    const failure = Schema.decodeUnknownSync(HuntFailure)(JSON.parse(readFileSync(failurePath, 'utf8')));
    return existsSync(failure.file) ? failure : undefined;
  } catch {
    return undefined;
  }
}

/** The arguments that select a failure. */
export function failureArguments({ file, seed, set }: HuntFailure): string {
  return [file, '--seed', String(seed), ...set.flatMap((override) => ['--set', override])].map(shellWord).join(' ');
}

function latestRunFailedAfterHunt(): boolean {
  const path = join(latestPath('.'), runFiles.verdict);
  if (!existsSync(path) || statSync(path).mtimeMs < statSync(failurePath).mtimeMs) return false;
  const parsed = parseVerdictFile(readFileSync(path, 'utf8'));
  return !('verdict' in parsed) || !['pass', 'interrupted'].includes(parsed.verdict.verdict);
}

/**
 * The run or scenario that a command is about, with the flags that select it. Without an argument, `shrink` and `why` take the
 * newer failure of the latest run and the latest hunt; `replay` takes the latest run if there is one.
 */
export async function subjectOf<Flags extends Pick<RunFlags, 'seed' | 'set' | 'quiet'>>(
  verb: 'shrink' | 'why' | 'replay', argument: string | undefined, flags: Flags, terminal: Terminal,
): Promise<readonly [run: string, flags: Flags]> {
  if (argument !== undefined) return [argument === 'latest' || existsSync(argument) ? argument : await scenarioFile(argument, true), flags];
  if (flags.seed !== undefined || flags.set.length > 0) return [await onlyScenario(verb, terminal), flags];
  const failure = huntFailure();
  if (failure === undefined || latestRunFailedAfterHunt()) return ['latest', flags];
  const takesRun = verb === 'replay' && existsSync(latestPath('.'));
  const start = takesRun
    ? 'Using the latest run. For the failure of the latest hunt: npx orrery replay'
    : 'Using the failure of the latest hunt:';
  if (flags.quiet !== true) terminal.words(`${start} ${failureArguments(failure)}`);
  return takesRun ? ['latest', flags] : [failure.file, { ...flags, seed: failure.seed, set: failure.set }];
}
