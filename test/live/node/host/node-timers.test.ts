import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { NodeClock } from '../../../../src/faults/clocks.ts';
import { NodeTimers } from '../../../../src/live/node/host/node-timers.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

test('timers that a busy machine finds due at once ring in the order of their moments, or one would ring that the other stops', () => {
  let now = 0;
  const rung: string[] = [];
  const timers = new NodeTimers(
    new NodeClock(0, 0),
    () => now,
    ({ id }) => void rung.push(id),
  );
  const arm = (id: string, dueMs: number): void =>
    timers.arm({ id, generation: 1, dueMono: dueMs * 1_000, event: id }, null);
  arm('step', 40);
  // The platform counts from another moment here, as it does after a long turn, and has this one first.
  now = 45_000;
  arm('alarm', 60);
  arm('later', 90);
  now = 70_000;
  vi.advanceTimersByTime(20);
  expect(rung).toEqual(['step', 'alarm']);
  now = 90_000;
  vi.advanceTimersByTime(100);
  expect(rung).toEqual(['step', 'alarm', 'later']);
  timers.close();
});
