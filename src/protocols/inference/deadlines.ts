/**
 * How long a client waits for a server, from the times that it has measured.
 *
 * Placement predicts the time of a step from a server's measured speed and round trip. The client smooths the ratio of
 * actual to predicted time, and its deviation, as TCP does with round trips (RFC 6298 §2).
 */
import { backOff, type Micros } from '../../kernel/time.ts';

/** `failures` counts dismissals since the server's last result. It gets no new session before `restsUntil`. */
export type Experience = {
  readonly ratio: number;
  readonly deviation: number;
  readonly failures: number;
  readonly restsUntil: Micros;
};

export const noExperience: Experience = { ratio: 1, deviation: 0.5, failures: 0, restsUntil: 0 };

const restUs = 250_000;
const restDoublingsMax = 4;

export const deadlineUs = ({ ratio, deviation }: Experience, expectedUs: Micros, leastUs: Micros): Micros =>
  Math.ceil(Math.max(leastUs, expectedUs * Math.max(2 * ratio, ratio + 4 * deviation)));

export function afterResult(before: Experience, expectedUs: Micros, tookUs: Micros): Experience {
  const error = tookUs / expectedUs - before.ratio;
  const deviation = before.deviation + (Math.abs(error) - before.deviation) / 4;
  return { ...before, ratio: before.ratio + error / 8, deviation, failures: 0 };
}

/**
 * A server that missed its deadline is taken to be that slow. Its next deadline is at least twice as long, so flapping
 * dies out.
 */
export const afterMiss = (before: Experience, expectedUs: Micros, waitedUs: Micros): Experience => ({
  ...before,
  ratio: Math.max(before.ratio, waitedUs / expectedUs),
});

export const afterFailure = (before: Experience, now: Micros): Experience => ({
  ...before,
  failures: before.failures + 1,
  restsUntil: now + backOff(restUs, before.failures, restDoublingsMax),
});
