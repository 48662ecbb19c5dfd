/** The engine of a process that is never idle, as a live node's is not. */
import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';

/**
 * Needs three million objects for a moment, and few ones after that, but always others; says how many MiB it had then
 * and has later.
 */
const busy = `
  import { mock } from 'node:test';
  import { spareMemory } from '${new URL('../../../../src/live/service/start/spare-memory.ts', import.meta.url).href}';
  mock.timers.enable();
  spareMemory();
  const memory = () => process.memoryUsage.rss() / 2 ** 20;
  let many = Array.from({ length: 3_000_000 }, (_, made) => ({ made }));
  const then = memory();
  many = undefined;
  mock.timers.tick(300_000);
  const few = [];
  for (let made = 0; made < 20_000_000; made += 1) few[made % 100_000] = { made };
  console.log(JSON.stringify([then, memory()]));
  process.exit();
`;

test('a process that is never idle gives back in five minutes what it needed for a moment', () => {
  const words = execFileSync(process.execPath, ['--max-semi-space-size=2', '--input-type=module', '--eval', busy], {
    encoding: 'utf8',
  });
  const [then, later] = JSON.parse(words) as [number, number];
  expect(later).toBeLessThan(0.6 * then);
});
