/**
 * How every way of training judges a site that it does not hear. Once the site is *silent*, the others go on if they
 * can. Once it is *absent*, they stop if they cannot.
 */
import type { Micros } from '../../../kernel/time.ts';
import { isSuspect, type HeartbeatStatistics, type SuspicionOptions } from '../membership/suspicion.ts';

/** After how long a site is silent, and absent, in the watcher's unit: microseconds, or the periods of its timer. */
export interface SilenceRule {
  readonly silentFrom?: number;
  readonly absentFrom?: number;
  /** A site is also silent once its own pulse makes the silence so unlikely. */
  readonly suspicion?: SuspicionOptions;
}

/** How many heartbeats a peer of gossip or of a swarm may miss. */
export const silentBeatsMax = 3;

const awaitSitesUs = 300_000_000;

/** The rule of a watcher that counts periods, of which a site may miss `periodsMax`. */
export const ruleInPeriods = (periodsMax: number, periodUs: Micros, awaitUs: Micros = awaitSitesUs) => ({
  silentFrom: periodsMax + 1,
  absentFrom: Math.max(periodsMax, Math.ceil(awaitUs / periodUs)) + 1,
});

/** Judges a site that was last heard `length` ago. */
export function judgeSilence(
  rule: SilenceRule,
  length: number,
  pulse?: HeartbeatStatistics,
): 'heard' | 'silent' | 'absent' {
  const { silentFrom = Infinity, absentFrom = Infinity, suspicion } = rule;
  if (length >= absentFrom) return 'absent';
  const isUnlikely = suspicion && pulse && isSuspect(pulse, pulse.heardUs + length, suspicion);
  return length >= silentFrom || isUnlikely ? 'silent' : 'heard';
}
