import * as fc from 'fast-check';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { afterWorkingTime, WorkingTimeline } from '../../../src/live/node/working-time.ts';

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

it('a timeline keeps the order of its actions, however late its timer is', async () => {
  const property = fc.property(fc.array(fc.nat(8)), fc.nat(500), (ticks, lateMs) => {
    let stolenMs = 0;
    const timeline = new WorkingTimeline(() => (Date.now() + (stolenMs += lateMs)) * 1_000);
    const planned = ticks.map((tick, index) => ({ at: tick * 7_000, index, isEarly: false }));
    const done: typeof planned = [];
    for (const { at, index } of planned) timeline.at(at, () => done.push({ at, index, isEarly: timeline.now < at }));
    timeline.after(100_000, () => timeline.close());
    timeline.after(0, () => timeline.close())();
    timeline.begin();
    vi.runAllTimers();
    expect(done).toEqual(planned.toSorted((a, b) => a.at - b.at));
  });
  await fc.assert(property);
});
