/**
 * Time is counted in whole microseconds, as plain numbers.
 *
 * Integers add exactly and compare exactly, so two machines never disagree about which of two
 * events came first. 2^53 µs are 285 years. Names end in their unit: `delayUs`, `timeoutMs`.
 */
import { InvariantViolation } from './assert.ts';

/** A point or span of time in whole microseconds. */
export type Micros = number;

export const microsPerMs = 1_000;
export const microsPerSecond = 1_000_000;

/** Converts milliseconds (fractions allowed) to whole microseconds. */
export function fromMs(ms: number): Micros {
  const us = Math.round(ms * microsPerMs);
  if (!Number.isSafeInteger(us) || us < 0) {
    throw new InvariantViolation(`a span of ${ms} ms cannot be counted in microseconds`);
  }
  return us;
}

/**
 * A time that was read from a Float64Array, as a small integer where it is one. Otherwise the engine would allocate a
 * box for it in every object that ever holds a time.
 */
export const unboxed = (us: Micros): Micros => ((us | 0) === us ? us | 0 : us);

/** Writes a time as decimal seconds with six digits, for lines that are compared as text. */
export function toSecondsText(us: Micros): string {
  const seconds = Math.floor(us / microsPerSecond);
  return `${seconds}.${String(us % microsPerSecond).padStart(6, '0')}`;
}

/**
 * Integer that is `offset + elapsed · rate`, where `ratePpm` is a clock's rate error in parts per
 * million: a drifting clock of +100 ppm gains 100 µs each second.
 */
export function scaleByPpm(elapsed: Micros, ratePpm: number): Micros {
  return ratePpm === 0 ? elapsed : elapsed + Math.floor((elapsed * ratePpm) / 1_000_000);
}

/** How much true time must pass until a clock of `ratePpm` has counted `span`, at least 0. */
export function unscaleByPpm(span: Micros, ratePpm: number): Micros {
  return Math.ceil((span * 1_000_000) / (1_000_000 + ratePpm));
}

/**
 * Exponential back-off: `firstWait`, in any unit, doubled once for each retry, but at most `doublingsMax` times, which
 * must not exceed 30. Doubling is exact in floating point. A caller that needs jitter draws it under its own label.
 */
export function backOff(firstWait: number, retries: number, doublingsMax = 30): number {
  return firstWait * (1 << Math.max(0, Math.min(retries, doublingsMax)));
}
