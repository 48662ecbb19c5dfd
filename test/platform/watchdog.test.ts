import { describe, expect, test } from 'vitest';
import { runWithTripwires, installTripwires } from '../../src/host/tripwires.ts';
import { computeLargeTask, requireProcessorShare, watched } from '../../src/platform/watchdog.ts';

function endless(): never {
  for (;;);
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

  test('a large task that takes too long aborts its run, and a later endless step is still stuck', () => {
    expect(() => computeLargeTask('train', () => watched(endless, 0.05))).toThrow(/task train took more.*smaller/u);
    expect(() => watched(endless, 0.05)).toThrow('did not end within');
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
