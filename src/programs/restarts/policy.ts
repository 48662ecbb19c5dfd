/** The restart policy of a program: how long it waits after an exit, and which exits make a crash loop. Pure. */
import { present } from '../../kernel/assert.ts';
import { dimensions, readQuantity } from '../../kernel/text/units.ts';
import { backOff, microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { RestartPolicy } from '../../kernel/user-code/program-chart.ts';
import type { ProgramOptions } from '../program.ts';

/** Failures in a row that no fault explains. */
export type Streak = {
  readonly failures: number;
  /** The time of the first one. */
  readonly sinceUs: Micros;
  /** The longest time for which one of these processes ran. */
  readonly longestUs: Micros;
};

/** The fewest failures of a crash loop: systemd's `StartLimitBurst`. */
export const loopFailuresMin = 5;
/** A process that has run this long has come up: supervisord's `startsecs`. */
export const startedUs: Micros = microsPerSecond;
/** A process that has run this long resets the back-off, as under Docker. */
export const stableUs: Micros = 10 * microsPerSecond;

const readDuration = (text: string): Micros => present(readQuantity(text, dimensions.duration), `the time ${text}`);

/** Reads a `restart` that the scenario's schema has accepted. Undefined if the program is never restarted. */
export function readRestartPolicy({ restart = 'no' }: ProgramOptions): RestartPolicy | undefined {
  const words = typeof restart === 'string' ? { policy: restart } : restart;
  if (words.policy === 'no') return undefined;

  const rangeUs = (words.backOff ?? '100ms..10s').split('..').map(readDuration);
  return {
    isAlways: words.policy !== 'on-failure',
    backOffUsMin: Math.min(...rangeUs),
    backOffUsMax: Math.max(...rangeUs),
    loopUs: readDuration(words.crashLoopAfter ?? '30s'),
    loopAtEndUs: readDuration(words.crashLoopAfter ?? '5s'),
  };
}

/** The wait before a restart that follows `retries` others in a row. */
export function backOffUsOf({ backOffUsMin, backOffUsMax }: RestartPolicy, retries: number): Micros {
  return Math.min(backOffUsMax, backOff(backOffUsMin, retries));
}

/**
 * Adds a failure to a streak. A process that ran much longer than the earlier ones had recovered, so it begins a new
 * streak. A fixed bound would miss a program that always gives up after a long time-out.
 */
export function extendStreak(streak: Streak | null, nowUs: Micros, ranUs: Micros): Streak {
  if (streak === null || ranUs > 2 * streak.longestUs + stableUs) {
    return { failures: 1, sinceUs: nowUs, longestUs: ranUs };
  }
  return { ...streak, failures: streak.failures + 1, longestUs: Math.max(streak.longestUs, ranUs) };
}
