/** Tells why fast-check has ended a test early, if the test has found no failing case. */
import type { RunDetails } from 'fast-check';
import { counted } from '../kernel/text/plain-words.ts';
import { warnOnce } from '../kernel/user-code/user-calls.ts';
import { hasFailed } from './check-property.ts';

/** What fast-check does unless a parameter says otherwise. */
const runsByDefault = 100;
const skipsPerRunByDefault = 100;

/** Says that the test ended before it had made all its runs, and why; undefined if it made them. */
export function describeEarlyEnd<Values>(details: RunDetails<Values>): string | undefined {
  const { numRuns = runsByDefault, maxSkipsPerRun = skipsPerRunByDefault } = details.runConfiguration;
  const after = `ended the test after ${details.numRuns} of ${counted(numRuns, 'run')}`;
  if (details.numSkips > numRuns * maxSkipsPerRun) return `the limit on skipped cases \`maxSkipsPerRun\` ${after}`;
  return details.interrupted ? `the time limit \`interruptAfterTimeLimit\` ${after}` : undefined;
}

/** Throws if fast-check has failed a test without a failing case, and warns if a test has passed with fewer runs. */
export function reportEarlyEnd<Values>(details: RunDetails<Values>): void {
  const earlyEnd = describeEarlyEnd(details);
  if (details.failed && earlyEnd === undefined) {
    const cause = details.errorInstance;
    throw new Error(`a plugin of fast-check failed before the first run: ${String(cause)}`, { cause });
  }
  if (hasFailed(details)) throw new Error(`${earlyEnd}, and no run had failed: raise the limit, or lower \`numRuns\``);
  if (earlyEnd !== undefined) warnOnce(earlyEnd);
}

/** Warns of a time limit that was given as a parameter and not taken. Version 5 takes time limits only as plugins. */
export function warnOfIgnoredLimits<Values>(parameters: object, { runConfiguration }: RunDetails<Values>): void {
  for (const name of ['timeout', 'interruptAfterTimeLimit']) {
    if (name in parameters && !(name in runConfiguration)) {
      warnOnce(`fast-check ignores the parameter \`${name}\`: write \`plugins: [fc.${name}(milliseconds)]\``);
    }
  }
}
