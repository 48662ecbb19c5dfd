import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { expect, test } from 'vitest';
import { fitOf, type Internals } from '../../../src/programs/runtime/fit.ts';
import { realBinding } from '../../../src/programs/runtime/internals.ts';
import { folderWith } from '../../support/programs/programs.ts';

const alone = join(import.meta.dirname, '../alone.ts');
const node: Internals = { major: 26, binding: realBinding, hasModule: () => true, prepare: () => undefined };

test.each([
  [{ major: 24 }, 'on this Node 24, because it is too old: run Orrery with an official build of Node 26'],
  [
    { binding: (name: string) => (name === 'errors' ? {} : realBinding(name)) },
    'lacks errors.setPrepareStackTraceCallback',
  ],
  [{ hasModule: (id: string) => id !== 'internal/timers' }, 'it lacks the module internal/timers'],
])('a Node that does not fit is refused (%#)', (change, words) => {
  expect(fitOf({ ...node, ...change }).refusal).toContain(words);
});

test('a Node that was not tested gets a warning', () => {
  expect(fitOf(node)).toEqual({});
  expect(fitOf({ ...node, major: 27 })).toEqual({ warning: expect.stringContaining('not tested on Node 27') });
});

test('a Node whose inspector is forbidden is refused', async () => {
  const flags = ['--permission', '--allow-fs-read=*', '--allow-worker', '--allow-child-process'];
  const { stdout } = await promisify(execFile)(process.execPath, [...flags, alone, 'app.mjs']);
  expect(stdout).toContain('because its internals cannot be read through the inspector');
});

test('programs run in a worker thread, and take it for the main one', async () => {
  const file = join(
    folderWith({ 'app.mjs': `console.log((await import('node:worker_threads')).isMainThread)` }),
    'app.mjs',
  );
  const code = `import(${JSON.stringify(alone)}).then(async ({ printedAlone }) =>
    require('node:worker_threads').parentPort.postMessage(await printedAlone(${JSON.stringify(file)})));`;
  const worker = new Worker(code, { eval: true, execArgv: [] });
  const [lines] = await once(worker, 'message');
  await worker.terminate();
  expect(lines).toEqual(['true']);
});
