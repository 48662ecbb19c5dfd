/**
 * Searches for the forged updates that harm a scenario's aggregation rule most, before a hunt with `as: any` begins.
 *
 * A forgery that it finds becomes an override of the scenario. Every process, queue and printed command therefore has
 * it, and none repeats the search.
 */
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { startBackends } from '../../compute/backends.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import { RunAborted } from '../../kernel/verdicts/aborts.ts';
import { maskText } from '../../platform/masking.ts';
import { hidingUserLogs } from '../../platform/user-logs.ts';
import { watched } from '../../platform/watchdog.ts';
import { watchRealRounds } from '../../run/worst-case.ts';
import type { Wrap } from '../../scenario/resolved.ts';
import type { WorstCase } from '../../scenario/rule-search.ts';
import type { BaselineOptions } from './baseline.ts';
import type { Planned } from './plan.ts';

/** A forgery may lead a user's rule into a loop that never ends. */
const searchSecondsMax = 300;

const threadCpuUsage = process.threadCpuUsage.bind(process);

function readProcessorSeconds(): number {
  const { user, system } = threadCpuUsage();
  return (user + system) / 1e6;
}

/** The worst case of the scenario's rule under the nodes of `attack`, or the reason why it was not searched. */
export async function searchBeforeHunt(
  { subject: { scenario, registry, files } }: Planned,
  attack: Wrap,
  { signal: interrupted, secondsMax }: Pick<BaselineOptions, 'signal' | 'secondsMax'>,
): Promise<WorstCase | string> {
  await startBackends();
  const signal = AbortSignal.any([interrupted, AbortSignal.timeout(Math.ceil(secondsMax * 1_000))]);
  try {
    return await hidingUserLogs(async () => {
      const watch = await watchRealRounds(scenario, attack, { registry, files, signal });
      if (typeof watch === 'string') return watch;
      if (signal.aborted) return 'the run without attackers has not ended';
      return watched(() => watch.search(readProcessorSeconds), searchSecondsMax);
    });
  } catch (error) {
    // The runs of the hunt report these two themselves.
    if (error instanceof SectionRefused || error instanceof RunAborted) return maskText(error.message);
    if (!(error instanceof InvariantViolation && error.context['limit'] === 'time')) throw error;
    return `the search did not end within ${searchSecondsMax} s, so some forgery may lead the rule into an endless loop`;
  }
}
