/**
 * Delays of the timers that roles arm: periods, and waits between repeated requests.
 *
 * Options hold microseconds or null for what is off; charts count milliseconds. A timer that is off
 * is armed beyond the end of every run rather than left out, so that one chart serves both.
 */
import { uniform, type Dice } from '../../kernel/draws.ts';
import { buggify } from '../../kernel/node/buggify.ts';
import { backOff, type Micros } from '../../kernel/time.ts';

/**
 * 23 days: the longest delay that fits the 2^31 ms of ordinary timers, with some margin. A run lasts at most ten days
 * (limits.virtualTimeUsMax), so that this is beyond its end even by a clock that runs at double speed.
 */
const neverMs = 2_000_000_000;
/** Waits double at most this often: a peer that was away for long is found again within one such wait. */
const doublingsMax = 2;

/** A period, or one of the equal parts of it, in milliseconds. */
export function periodMs(duration: Micros | null, parts = 1): number {
  return duration === null ? neverMs : duration / 1_000 / parts;
}

/** The factor by which a delay shrinks when its buggify point fires. */
const buggifiedFactor = 8;

/** A wait that is much shorter where the buggify point fires; one that is off stays off. */
export function perhapsSooner(delayMs: number, dice: Dice, point: string): number {
  return delayMs < neverMs && buggify(dice, point) ? delayMs / buggifiedFactor : delayMs;
}

/** A wait that is doubled where the buggify point fires. The caller must ensure that other nodes wait that long. */
export function perhapsLater(delayMs: number, dice: Dice, point: string): number {
  return delayMs < neverMs && buggify(dice, point) ? delayMs * 2 : delayMs;
}

/**
 * The wait before try number `attempt` + 1 (attempts count from 1): doubled each time, up to a bound, and with up to 50
 * % of random jitter added, so that nodes that failed together do not all try at once.
 */
export function retryDelayMs(retryAfter: Micros | null, attempt: number, dice: Dice): number {
  if (retryAfter === null) return neverMs;
  return backOff(retryAfter / 1_000, attempt - 1, doublingsMax) * (1 + 0.5 * uniform(dice, 'retry'));
}
