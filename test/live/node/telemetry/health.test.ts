/** What the health of a node is made of. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { FolderProbe } from '../../../../src/live/node/telemetry/folder-probe.ts';
import { Progress } from '../../../../src/live/node/telemetry/progress.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

it('a node is stuck when inputs wait behind one step, and not when they wait behind many', () => {
  const progress = new Progress();
  const busy = [0, 20_000, 40_000, 60_000].map((ms, steps) => progress.stuckMs(7, steps, ms));
  expect(busy.some(Progress.isStuck)).toBe(false);
  expect(Progress.isStuck(progress.stuckMs(7, 3, 89_999))).toBe(false);
  expect(Progress.isStuck(progress.stuckMs(9, 3, 90_000))).toBe(true);
  expect(progress.stuckMs(0, 3, 95_000)).toBe(0);
});

it('a folder that takes nothing is told in words', () => {
  const folder = temporaryFolder();
  expect(new FolderProbe(folder).refusal()).toBe(undefined);
  expect(new FolderProbe(join(folder, 'gone')).refusal()).toMatch(/^cannot write .*gone.*: it does not exist$/u);
});
