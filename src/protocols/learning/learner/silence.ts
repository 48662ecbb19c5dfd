/**
 * Judges a site by how long no message has come from it. Federated rounds, swarms, FedBuff and gossip share this rule.
 *
 * A site is *heard* while its latest message is recent. It then becomes *silent*, and the other nodes go on without it
 * if they can. Later it becomes *absent*, and the other nodes stop if they cannot go on without it.
 */
import type { Micros } from '../../../kernel/time.ts';
import { isSuspect, type HeartbeatStatistics, type SuspicionOptions } from '../membership/suspicion.ts';

/**
 * After how long a site counts as silent, and as absent. The unit is the watcher's: microseconds, or periods of its
 * timer.
 */
export interface SilenceRule {
  readonly silentFrom?: number;
  readonly absentFrom?: number;
  /** With this, a site also counts as silent once the silence is improbable, given the intervals of its heartbeats. */
  readonly suspicion?: SuspicionOptions;
}

export type Presence = 'heard' | 'silent' | 'absent';

/** How many heartbeats a peer of gossip or of a swarm may miss. */
export const silentBeatsMax = 3;

const awaitSitesUs = 300_000_000;

/** The rule of a watcher that counts periods, of which a site may miss `periodsMax`. */
export const ruleInPeriods = (periodsMax: number, periodUs: Micros, awaitUs: Micros = awaitSitesUs) => ({
  silentFrom: periodsMax + 1,
  absentFrom: Math.max(periodsMax, Math.ceil(awaitUs / periodUs)) + 1,
});

/** Judges a site whose latest message came `length` ago. `pulse` describes the intervals between its heartbeats. */
export function judgeSilence(rule: SilenceRule, length: number, pulse?: HeartbeatStatistics): Presence {
  const { silentFrom = Infinity, absentFrom = Infinity, suspicion } = rule;
  if (length >= absentFrom) return 'absent';
  const isUnlikely = suspicion && pulse && isSuspect(pulse, pulse.heardUs + length, suspicion);
  return length >= silentFrom || isUnlikely ? 'silent' : 'heard';
}
