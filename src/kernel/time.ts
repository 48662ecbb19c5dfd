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
 * The whole microseconds that a clock counts while `elapsed` true time passes. `ratePpm` is its rate error in parts per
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

const dayMs = 86_400_000;
const pad = (value: number, digits: number): string => String(Math.floor(value)).padStart(digits, '0');

/**
 * Whole milliseconds since 1970 as ISO 8601, in UTC. Such texts are ordered like their times. The date follows
 * H. Hinnant's `civil_from_days`, whose years begin in March.
 */
export function isoTextOf(ms: number): string {
  const days = Math.floor(ms / dayMs);
  const era = Math.floor((days + 719_468) / 146_097);
  const dayOfEra = days + 719_468 - 146_097 * era;
  const year = Math.floor(
    (dayOfEra - Math.floor(dayOfEra / 1_460) + Math.floor(dayOfEra / 36_524) - Math.floor(dayOfEra / 146_096)) / 365,
  );
  const dayOfYear = dayOfEra - (365 * year + Math.floor(year / 4) - Math.floor(year / 100));
  const month = Math.floor((5 * dayOfYear + 2) / 153);
  const day = dayOfYear - Math.floor((153 * month + 2) / 5) + 1;
  const date = [pad(400 * era + year + Number(month > 9), 4), pad(((month + 2) % 12) + 1, 2), pad(day, 2)];

  const msOfDay = ms - dayMs * days;
  const time = [msOfDay / 3_600_000, (msOfDay / 60_000) % 60, (msOfDay / 1_000) % 60].map((part) => pad(part, 2));
  return `${date.join('-')}T${time.join(':')}.${pad(msOfDay % 1_000, 3)}Z`;
}
