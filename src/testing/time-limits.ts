/** Tells what the time limits of fast-check have done to a test that found no failing case. */
import type { RunDetails } from 'fast-check';
import { counted } from '../kernel/text/plain-words.ts';
import { warnOnce } from '../kernel/user-code/user-calls.ts';
import { fc } from './fast-check.ts';

/** The number of runs that fast-check makes unless it is given one. */
const runsByDefault = 100;

/** Says that a time limit ended the test before it had made all its runs; undefined if none did. */
export function describeEarlyEnd<Values>(details: RunDetails<Values>): string | undefined {
  const { numRuns = runsByDefault, interruptAfterTimeLimit, skipAllAfterTimeLimit } = details.runConfiguration;
  const after = `ended the test after ${details.numRuns} of ${counted(numRuns, 'run')}`;
  if (details.interrupted) {
    // The plugin of the same name does not show its limit.
    const limit = interruptAfterTimeLimit === undefined ? '' : ` of ${interruptAfterTimeLimit} ms`;
    return `the time limit \`interruptAfterTimeLimit\`${limit} ${after}`;
  }
  if (skipAllAfterTimeLimit === undefined || !details.failed) return undefined;
  return `the time limit \`skipAllAfterTimeLimit\` of ${skipAllAfterTimeLimit} ms ${after}`;
}

/** Throws if fast-check has failed a test without a failing case, and warns if a test has passed with fewer runs. */
export function reportEarlyEnd<Values>(details: RunDetails<Values>): void {
  const earlyEnd = describeEarlyEnd(details);
  if (details.failed && earlyEnd === undefined) {
    throw new Error(fc.defaultReportMessage(details) ?? 'the property failed before its first run');
  }
  if (details.failed) throw new Error(`${earlyEnd}, and no run had failed: raise the limit, or lower \`numRuns\``);
  if (earlyEnd !== undefined) warnOnce(earlyEnd);
}
