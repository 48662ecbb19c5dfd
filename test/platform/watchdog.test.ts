import { Script } from 'node:vm';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { TaskLimit, TaskRequest } from '../../src/host/task-runner.ts';
import { runWithTripwires, installTripwires } from '../../src/host/tripwires.ts';
import { requireProcessorShare, stuckStep, watched, withTimeLimit } from '../../src/platform/watchdog.ts';

function endless(): never {
  for (;;);
}

const ready = { ready: () => Promise.resolve() };
const requestOf = (work: number, limit: TaskLimit) => ({
  task: { name: 'fit', work: () => work, run: () => null } as never,
  input: null,
  asker: { node: 'worker-01', ...limit },
});

function spin(ms: number): void {
  for (const start = performance.now(); performance.now() - start < ms;);
}

/** The limit under which a task is computed that takes `taskMs`, and is asked for `waitMs` into a slice. */
async function limitOf(request: TaskRequest, { taskMs = 0, waitMs = 0 } = {}): Promise<number> {
  let secondsMax = 0;
  const answer = () => {
    spin(taskMs);
    secondsMax = stuckStep.secondsMax;
    return { result: null };
  };
  const job = withTimeLimit({ ...ready, answer }, request, false);
  // A guided search asks for the promise within its slice.
  await watched(() => {
    spin(waitMs);
    return job.answer() ?? job.ready();
  });
  return secondsMax;
}

describe('the watchdog', () => {
  test('gives back what the slice gave, and lets its errors through', () => {
    expect(watched(() => 42)).toBe(42);
    expect(() =>
      watched(() => {
        throw new RangeError('mine');
      }),
    ).toThrow(RangeError);
  });

  test('slices start no thread of node:vm, unlike a limit within another and a long limit', () => {
    const starts = vi.spyOn(Script.prototype, 'runInThisContext');
    onTestFinished(() => starts.mockRestore());
    for (let slice = 0; slice < 100; slice += 1) watched(() => slice);
    expect(() => watched(endless, 0.05)).toThrow('a step did not end within 0.05 s');
    expect(starts).toHaveBeenCalledTimes(0);
    expect([watched(() => watched(() => 1)), watched(() => 2, 120)]).toEqual([1, 2]);
    expect(starts).toHaveBeenCalledTimes(2);
  });

  test('of two nested limits, the one that is due first stops its code', () => {
    expect(() => watched(() => watched(endless, 20), 0.05)).toThrow('within 0.05 s');
    expect(() => watched(() => watched(endless, 0.06), 20)).toThrow('within 0.06 s');
  });

  test('an endless task is named, and a later endless step is still stuck', () => {
    const job = withTimeLimit(
      { ...ready, answer: endless },
      requestOf(1, { hasOwnCode: true, timeoutUs: 50_000 }),
      true,
    );
    expect(() => job.answer()).toThrow(
      'the task fit of worker-01 did not end within 0.05 s. If that is no endless loop, raise limits.taskTimeout',
    );
    expect(() => watched(endless, 0.05)).toThrow('a step did not end within');
  });

  test('the limit of a task grows with its work, and only the code of a user has one', async () => {
    const large = requestOf(1e10, { hasOwnCode: true });
    expect([await limitOf(large), await limitOf(large)]).toEqual([120 + 1_000, 120 + 1_000]);
    expect(await limitOf(requestOf(1e10, {}))).toBe(0);
  });

  test('a task that is new or was slow, or comes late in its slice, gets its whole limit', async () => {
    const slow = requestOf(1, { hasOwnCode: true });
    expect([await limitOf(slow, { taskMs: 1_010 }), await limitOf(slow), await limitOf(slow)]).toEqual([120, 120, 120]);
    const quick = requestOf(1, { hasOwnCode: true });
    expect([await limitOf(quick), await limitOf(quick, { waitMs: 1_010 })]).toEqual([120, 120]);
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
