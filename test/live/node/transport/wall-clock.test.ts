import { expect, it } from 'vitest';
import { LiveNodes } from '../../../support/live/live-nodes.ts';
import { patiently } from '../../../support/patience.ts';

it('nodes that connect learn how far their clocks are apart', async () => {
  const nodes = await LiveNodes.of('memory', 2);
  const hourMs = 3_600_000;
  const heard: { readonly by: string; readonly of: string; readonly hours: number }[] = [];
  const clockOf = (by: string, now: () => number) => ({
    now,
    compared: (of: string, aheadMs: number) => void heard.push({ by, of, hours: Math.round(aheadMs / hourMs) }),
  });
  const right = await nodes.start(0, { wallClock: clockOf('right', Date.now) });
  const late = await nodes.start(1, { wallClock: clockOf('late', () => Date.now() - hourMs) });
  right.send(late.id, 'hello');
  await expect.poll(() => heard.length, patiently).toBe(2);
  expect(heard).toEqual(
    expect.arrayContaining([
      { by: 'right', of: late.id, hours: -1 },
      { by: 'late', of: right.id, hours: 1 },
    ]),
  );
});
