import { execFile } from 'node:child_process';
import { Session } from 'node:inspector';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { watched } from '../../../src/platform/watchdog.ts';
import { folderWith, runPrograms } from '../../support/programs/programs.ts';

const endlessChain = '(async function again() { const own = Array(20); await null; await again(); return own; })();';

test('an endless step that allocates is reported before it exhausts the heap, and Orrery goes on', async () => {
  const programs = {
    'chain.mjs': endlessChain,
    'loop.mjs': 'for (let list; ; ) list = { list, numbers: [1, 2, 3] };',
    'plain.mjs': 'console.log(1);',
  };
  const folder = folderWith(programs);
  const files = Object.keys(programs).map((name) => join(folder, name));
  const given = ['--max-old-space-size=400', join(import.meta.dirname, 'stuck.ts'), '6', ...files];
  const { stdout } = await promisify(execFile)(process.execPath, given);
  expect(stdout.trimEnd().split('\n')).toEqual([
    'a step did not end within 6 s: the loop itself, at chain.mjs:1',
    'a step did not end within 6 s: the loop itself, at loop.mjs:1',
    'the step ended',
  ]);
});

test('the line of a step is named even if the step fills the heap before the profiler has many samples', async () => {
  const file = join(folderWith({ 'chain.mjs': endlessChain }), 'chain.mjs');
  // The second flag gives the profiler a tenth of its usual samples, as a much faster machine would.
  const flags = ['--max-old-space-size=400', '--cpu-profiler-sampling-interval=10000'];
  const given = [...flags, join(import.meta.dirname, 'stuck.ts'), '6', file];
  const { stdout } = await promisify(execFile)(process.execPath, given);
  expect(stdout.trimEnd()).toBe('a step did not end within 6 s: the loop itself, at chain.mjs:1');
});

test('a step that was paused for filling the heap is reported as stuck, and not as an overloaded machine', async () => {
  const file = join(folderWith({ 'chain.mjs': endlessChain }), 'chain.mjs');
  // Only the full limit of 30 s makes the watchdog ask how much of a processor the step got.
  const given = ['--max-old-space-size=400', join(import.meta.dirname, 'stuck.ts'), '30', file];
  const { stdout } = await promisify(execFile)(process.execPath, given);
  expect(stdout.trimEnd()).toBe('a step did not end within 30 s: the loop itself, at chain.mjs:1');
});

test('the processes of earlier starts are freed long before they fill the heap of a lane', async () => {
  // Each start holds about 9 MiB, and only the last two are still needed.
  const source = 'globalThis.rows = Array.from({ length: 200_000 }, (_, id) => ({ id })); setTimeout(() => {}, 1000);';
  const file = join(folderWith({ 'app.mjs': source }), 'app.mjs');
  // Whether V8's own collections free those processes depends on timing, so the second flag puts them off.
  const flags = ['--max-old-space-size=640', '--initial-old-space-size=600'];
  const given = [...flags, join(import.meta.dirname, 'many-starts.ts'), '60', file];
  const { stdout } = await promisify(execFile)(process.execPath, given);
  expect(Number.parseFloat(stdout)).toBeLessThan(340);
});

/** Until the test ends, what is to be watched for the usual 30 s gets a watchdog of `secondsMax` instead. */
function shortenWatchdog(secondsMax: number): void {
  const { post } = Session.prototype;
  const spy = vi.spyOn(Session.prototype, 'post').mockImplementation(function (this: Session, ...given) {
    if (given[1]?.timeout !== 30_000) return post.apply(this, given);
    return watched(Reflect.get(globalThis, Symbol.for('orrery.watched')), secondsMax);
  });
  onTestFinished(() => spy.mockRestore());
}

test('a run with a step that never ends is a crash, which names the node and the line', async () => {
  // The first start of a program is slow, and must not be taken for a stuck step.
  expect((await runPrograms({ app: 'setTimeout(() => console.log(1), 1000);' })).verdict).toBe('pass');
  shortenWatchdog(10);
  const { verdict, findings } = await runPrograms({ app: 'setTimeout(() => {\n  for (;;);\n}, 1000);' });
  expect([verdict, findings[0]!.node]).toEqual(['crash', 'app-00']);
  expect(findings[0]!.message).toMatch(/^a step did not end within 10 s: app-00 .*, at app\.ts:[12]$/u);
});
