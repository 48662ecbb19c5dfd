/**
 * Decides whether a series is flat.
 *
 * The first quarter of a soak is its warm-up. The rest is cut into eight windows, each represented by its median, so
 * that faults and bursts of load do not count. The slope is the median of the slopes between all pairs of windows (P.
 * K. Sen, "Estimates of the Regression Coefficient Based on Kendall's Tau", JASA 63, 1968), and the test of H. B. Mann
 * ("Nonparametric Tests Against Trend", Econometrica 13, 1945) tells a rise from noise.
 */
import { median } from 'd3-array';
import type { Micros } from '../../kernel/time.ts';

export const warmUpShare = 0.25;
export const windowCount = 8;

/**
 * A process of a shorter soak is still compiling code and filling caches. Such a soak is never flat, and fails only by
 * gross growth.
 */
export const conclusiveUs: Micros = 30 * 60_000_000;
export const shortSoakFactor = 5;

/** Rising minus falling pairs among eight windows that chance reaches in 3.1 % of all orders. */
const significantScore = 16;

export type Point = readonly [at: Micros, value: number];

/** Growth is tolerated up to the larger of a share of the first window and an amount. */
export interface Tolerance {
  readonly share: number;
  readonly amount: number;
}

export interface Trend {
  /** `unclear`: beyond the tolerance, but no steady rise. */
  readonly outcome: 'flat' | 'grows' | 'unclear';
  /** The medians of the windows. */
  readonly windows: readonly number[];
  readonly growth: number;
  readonly tolerated: number;
}

export const windowUsOf = (durationUs: Micros): Micros => (durationUs * (1 - warmUpShare)) / windowCount;

/** Negative during the warm-up. `at` counts from the beginning of the soak. */
export function windowOf(at: Micros, durationUs: Micros): number {
  return Math.min(windowCount - 1, Math.floor((at - durationUs * warmUpShare) / windowUsOf(durationUs)));
}

/** The median of each window; undefined if one has fewer than `samplesMin`. */
export function windowsOf(points: readonly Point[], durationUs: Micros, samplesMin: number = 1): number[] | undefined {
  const windows = Array.from({ length: windowCount }, (): number[] => []);
  for (const [at, value] of points) windows[windowOf(at, durationUs)]?.push(value);
  return windows.every(({ length }) => length >= samplesMin) ? windows.map((values) => median(values)!) : undefined;
}

export function trendOf(windows: readonly number[], { share, amount }: Tolerance, durationUs: Micros): Trend {
  const slopes = windows.flatMap((later, to) =>
    windows.slice(0, to).map((earlier, from) => (later - earlier) / (to - from)),
  );
  // The robust slope would ignore a rise that begins late, so the last window is also compared with the others.
  const growth = Math.max(median(slopes)! * windowCount, windows.at(-1)! - median(windows)!);
  const tolerated = Math.max(share * windows[0]!, amount) * (durationUs < conclusiveUs ? shortSoakFactor : 1);
  const isSteady = slopes.reduce((score, slope) => score + Math.sign(slope), 0) >= significantScore;
  return { outcome: growth <= tolerated ? 'flat' : isSteady ? 'grows' : 'unclear', windows, growth, tolerated };
}
