import { describe, expect, test } from 'vitest';
import type { TaskLimit } from '../../src/host/task-runner.ts';
import { runWithTripwires, installTripwires } from '../../src/host/tripwires.ts';
import { requireProcessorShare, stuckStep, watched, withTimeLimit } from '../../src/platform/watchdog.ts';

function endless(): never {
  for (;;);
}

const ready = { ready: () => Promise.resolve() };
const requestOf = (work: number, limit: TaskLimit) => ({
  task: { name: 'fit', work: () => work } as never,
  input: null,
  asker: { node: 'worker-01', ...limit },
});

describe('the watchdog', () => {
  test('gives back what the slice gave, and lets its errors through', () => {
    expect(watched(() => 42)).toBe(42);
    expect(() =>
      watched(() => {
        throw new RangeError('mine');
      }),
    ).toThrow(RangeError);
  });

  test('a short task shares the limit of its slice, and a later endless step is still stuck', () => {
    const job = withTimeLimit({ ...ready, answer: endless }, requestOf(1, { hasOwnCode: true }), true);
    expect(() => watched(() => job.answer(), 0.05)).toThrow(
      'the task fit of worker-01 did not end within 0.05 s. If that is no endless loop, raise limits.taskTimeout',
    );
    expect(() => watched(endless, 0.05)).toThrow('a step did not end within');
  });

  test('a long task is computed outside of its slice, under a limit that grows with its work', async () => {
    const seenLimits: number[] = [];
    const answer = () => ({ result: seenLimits.push(stuckStep.secondsMax) });
    const job = withTimeLimit({ ...ready, answer }, requestOf(1e10, { hasOwnCode: true }), false);
    expect(watched(() => job.answer())).toBeUndefined();
    await job.ready();
    expect(seenLimits).toEqual([120 + 1_000]);
  });

  test('a step that hardly got a processor aborts its run, unlike a blocked or an endless one', () => {
    expect(() => requireProcessorShare(4, 30)).toThrow(/only 4\.0 s of a processor in 30 s.*overloaded/u);
    for (const usedSeconds of [0.02, 12, 30]) expect(() => requireProcessorShare(usedSeconds, 30)).not.toThrow();
  });

  test('a step that never ends is named by node, role and event, and the wires are free again', () => {
    installTripwires();
    const stuck = (): unknown => runWithTripwires({ node: 'worker-03', role: 'worker', event: 'RoundOpened' }, endless);
    expect(() => watched(stuck, 0.05)).toThrow(
      /did not end within 0.05 s: worker-03 \(role worker\) on the event RoundOpened/u,
    );
    expect(() => performance.now()).not.toThrow();
  });
});
