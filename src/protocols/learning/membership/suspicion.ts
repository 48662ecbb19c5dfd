/**
 * How strongly a node's silence suggests that it has failed: the φ accrual failure detector.
 *
 * N. Hayashibara, X. Défago, R. Yared, T. Katayama, "The φ Accrual Failure Detector", SRDS 2004:
 * φ(t) = −log10(1 − F(t)), F being the normal distribution of the times between two beats. φ = 1 errs
 * once in ten times, φ = 2 once in a hundred. The watcher chooses what to do at which φ; nothing here
 * sends, waits or knows the watched node. Times are of the watcher's own monotonic clock.
 */
import { assert } from '../../../kernel/assert.ts';
import type { Micros } from '../../../kernel/time.ts';
import { log10OfUpperTail } from './normal-tail.ts';

/**
 * Heartbeat statistics of one node. The paper keeps a window of recent intervals. A weighted mean and variance are
 * nearly equivalent, have a small constant size (which matters in snapshots where many nodes monitor many others), and
 * follow a change of rate without jumping when a sample leaves the window.
 */
export type HeartbeatStatistics = {
  /** When the latest beat came. */
  readonly heardUs: Micros;
  /** Intervals that were counted. */
  readonly beats: number;
  readonly meanUs: number;
  readonly varianceUs2: number;
};

export interface SuspicionOptions {
  /** The φ from which a node is suspected, above 0. */
  readonly suspectAt: number;
  /** Least standard deviation assumed, at least 1 µs: no source is as regular as it seems. */
  readonly deviationMinUs: Micros;
}

/** Weight of the newest interval, once enough were counted. */
const newestWeight = 1 / 16;
/** The initial estimate has the weight of this many heartbeats, so that the first real one does not dominate. */
const assumedBeats = 4;
/** The initial standard deviation as a share of the expected interval; one half is generous. */
const assumedDeviation = 1 / 2;
/**
 * An interval is capped at this multiple of the mean. An outage says little about a node's heartbeat rate, and counting
 * it in full would delay detecting the next crash. A permanent slowdown is still tracked within a few heartbeats.
 */
const intervalFactorMax = 4;
/** φ is never larger, so that it stays a finite number. */
const phiMax = 1_000;

/** The initial statistics of a node first heard at `nowUs` and expected to send a heartbeat every `expectedEveryUs`. */
export function firstPulse(nowUs: Micros, expectedEveryUs: Micros): HeartbeatStatistics {
  assert(expectedEveryUs > 0, () => `beats are expected at an interval above 0, got ${expectedEveryUs} µs`);
  const deviationUs = expectedEveryUs * assumedDeviation;
  return { heardUs: nowUs, beats: 0, meanUs: expectedEveryUs, varianceUs2: deviationUs * deviationUs };
}

/**
 * The pulse after a beat at `nowUs`, not before the latest one.
 *
 * Exponentially weighted mean and variance as by T. Finch, "Incremental calculation of weighted mean
 * and variance", University of Cambridge 2009. The first weights are 1/5, 1/6, … as for a plain
 * mean over the assumed beats and the real ones.
 */
export function recordHeartbeat(pulse: HeartbeatStatistics, nowUs: Micros): HeartbeatStatistics {
  assert(nowUs >= pulse.heardUs, () => `a beat at ${nowUs} µs came before the latest one at ${pulse.heardUs} µs`);
  const intervalUs = Math.min(nowUs - pulse.heardUs, intervalFactorMax * pulse.meanUs);
  const beats = pulse.beats + 1;
  const weight = Math.max(newestWeight, 1 / (assumedBeats + beats));
  const difference = intervalUs - pulse.meanUs;
  const increment = weight * difference;
  const varianceUs2 = (1 - weight) * (pulse.varianceUs2 + difference * increment);
  return { heardUs: nowUs, beats, meanUs: pulse.meanUs + increment, varianceUs2 };
}

/** φ at `nowUs`, from 0 to 1,000; without a further beat it never falls, up to a rounding of 1e-12. */
export function phiOf(
  pulse: HeartbeatStatistics,
  nowUs: Micros,
  { deviationMinUs }: Pick<SuspicionOptions, 'deviationMinUs'>,
): number {
  assert(deviationMinUs >= 1, () => `a deviation of at least 1 µs is assumed, got ${deviationMinUs}`);
  const deviationUs = Math.max(Math.sqrt(pulse.varianceUs2), deviationMinUs);
  const silentUs = Math.max(0, nowUs - pulse.heardUs);
  return Math.min(phiMax, Math.max(0, -log10OfUpperTail((silentUs - pulse.meanUs) / deviationUs)));
}

/** Whether the node's φ has reached `suspectAt`. */
export function isSuspect(pulse: HeartbeatStatistics, nowUs: Micros, options: SuspicionOptions): boolean {
  // Until the mean interval has passed, φ is at most log10(2), and most nodes that are asked about are in time.
  if (options.suspectAt >= 1 && nowUs - pulse.heardUs <= pulse.meanUs) return false;
  return phiOf(pulse, nowUs, options) >= options.suspectAt;
}

/**
 * How long the watcher itself was paused, given its check period and its previous check at `checkedUs`; 0 if it is on
 * time.
 */
export function watcherPauseUs(checkedUs: Micros, nowUs: Micros, checkEveryUs: Micros): Micros {
  return Math.max(0, nowUs - checkedUs - checkEveryUs);
}

/**
 * Discounts a pause of the watcher, during which it could not receive heartbeats. After any pause the watcher applies
 * this to all pulses before computing φ; otherwise it would suspect all nodes at once. A heartbeat received before the
 * pause was noticed is not moved past `nowUs`.
 */
export function resumeAfterPause(pulse: HeartbeatStatistics, pausedUs: Micros, nowUs: Micros): HeartbeatStatistics {
  return pausedUs <= 0
    ? pulse
    : { ...pulse, heardUs: Math.max(pulse.heardUs, Math.min(nowUs, pulse.heardUs + pausedUs)) };
}
