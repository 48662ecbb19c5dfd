import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { afterWorkingTime } from '../../../src/live/node/working-time.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/**
 * Waits for 300 ms while each look at the clock is so late, and says how long that took and how many looks there were.
 */
async function waited(lateMs: number): Promise<{ readonly milliseconds: number; readonly looks: number }> {
  const action = vi.fn<() => void>();
  let [stolenMs, looks] = [0, 0];
  const now = (): number => {
    looks += 1;
    stolenMs += lateMs;
    return (Date.now() + stolenMs) * 1_000;
  };
  const begun = Date.now();
  afterWorkingTime(300_000, now, action);
  while (action.mock.calls.length === 0) await vi.advanceTimersByTimeAsync(1);
  return { milliseconds: Date.now() - begun + stolenMs, looks };
}

it('is real time where looks at the clock come when they are due', async () => {
  expect((await waited(0)).milliseconds).toBe(300);
});

it('leaves nodes their turns where a machine has no time for them', async () => {
  const { milliseconds, looks } = await waited(500);
  expect(looks).toBeGreaterThan(10);
  expect(milliseconds).toBeGreaterThan(5_000);
});

it('can be called off', async () => {
  const action = vi.fn<() => void>();
  afterWorkingTime(10_000, () => Date.now() * 1_000, action)();
  await vi.advanceTimersByTimeAsync(1_000);
  expect(action).not.toHaveBeenCalled();
});
