/** What a client has measured of a route, and the time-outs that follow from it. */
import { backOff, type Micros } from '../../../kernel/time.ts';

export type Quality = {
  /** The smoothed round trip and its variation (RFC 6298, section 2); null before the first. */
  readonly rttUs: Micros | null;
  readonly variationUs: Micros;
  /**
   * The smoothed round trip, without the samples taken under load. Routes are compared by this value, because otherwise
   * the route in use would always look worst.
   */
  readonly quietRttUs: Micros | null;
  /** The longest recent round trip. It fades with each shorter one. */
  readonly longestUs: Micros;
  /** A moving share of the probes and dials that failed. */
  readonly loss: number;
};

export const unmeasured: Quality = { rttUs: null, variationUs: 0, quietRttUs: null, longestUs: 0, loss: 0 };

const updateMovingAverage = (before: Micros | null, sample: Micros): Micros =>
  Math.round(before === null ? sample : before + (sample - before) / 8);

/**
 * Adds a measured round trip. It enters the averages with at most `countsUpToUs`, so that one long silence does not
 * raise the time-out for a long time.
 */
export function withRoundTrip(quality: Quality, tookUs: Micros, isQuiet: boolean, countsUpToUs = Infinity): Quality {
  const { rttUs, variationUs, quietRttUs, longestUs, loss } = quality;
  const sampleUs = Math.min(tookUs, countsUpToUs);
  return {
    rttUs: updateMovingAverage(rttUs, sampleUs),
    variationUs: Math.round(
      rttUs === null ? sampleUs / 2 : variationUs + (Math.abs(rttUs - sampleUs) - variationUs) / 4,
    ),
    quietRttUs: isQuiet ? updateMovingAverage(quietRttUs, sampleUs) : quietRttUs,
    longestUs: Math.max(tookUs, Math.floor(longestUs * 0.99)),
    loss: loss < 0.001 ? 0 : loss * 0.95,
  };
}

export const withFailure = (quality: Quality): Quality => ({ ...quality, loss: quality.loss + (1 - quality.loss) / 4 });

/** How long a probe may take. The margin is at least half a round trip, because a steady route has no variation. */
export function silenceAfterUs({ rttUs, variationUs }: Quality, floorUs: Micros): Micros {
  const rtt = rttUs ?? 0;
  return Math.max(floorUs, rtt + Math.max(4 * variationUs, Math.ceil(rtt / 2)));
}

/** Failures double the waits of a route at most this often. */
const doublingsMax = 5;

/**
 * How long a silent link stays open. On a narrow route a probe waits behind data, and looks like silence. With a fixed
 * time, the client would close each link before a large piece has crossed it.
 */
export const patienceUs = ({ longestUs }: Quality, giveUpAfterUs: Micros, failures: number): Micros =>
  Math.max(backOff(giveUpAfterUs, failures, doublingsMax), 2 * longestUs);

/**
 * The wait after this many failures in a row. `chance` is in [0, 1) and adds up to a half, so that clients do not
 * return together.
 */
export const backOffUs = (retryAfterUs: Micros, failures: number, chance: number): Micros =>
  Math.round(backOff(retryAfterUs, failures - 1, doublingsMax) * (1 + chance / 2));
