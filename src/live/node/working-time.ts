/**
 * Measures the time in which nodes could work, for the faults of a live run.
 *
 * On a busy machine, or while one long step blocks this process, nodes make no progress, and a disk that is
 * full for 300 ms might then affect no save. So the clock is sampled at short intervals, and each interval
 * counts only up to a limit: a fault that should last for some steps of a node does so on every machine.
 */
import type { Micros } from '../../kernel/time.ts';

const lookMs = 20;
/** Maximum time that one interval counts: timers of an idle machine are a few milliseconds late. */
const countedUsMax = 25_000;

/** Calls `action` once after the given working time. The returned function cancels it. */
export function afterWorkingTime(delayUs: Micros, now: () => Micros, action: () => void): () => void {
  let leftUs = delayUs;
  let lookedAt = now();
  let timer: ReturnType<typeof setTimeout>;
  const look = (): void => {
    const at = now();
    leftUs -= Math.min(at - lookedAt, countedUsMax);
    lookedAt = at;
    if (leftUs > 0) wait();
    else action();
  };
  const wait = (): void => {
    timer = setTimeout(look, Math.max(0, Math.min(lookMs, Math.ceil(leftUs / 1_000))));
  };
  wait();
  return () => clearTimeout(timer);
}
