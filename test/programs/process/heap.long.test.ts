import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { folderWith, runPrograms } from '../../support/programs/programs.ts';

test('an endless step that allocates is reported before it exhausts the heap, and Orrery goes on', async () => {
  const programs = {
    'chain.mjs': '(async function again() { const own = Array(20); await null; await again(); return own; })();',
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

test('a run with a step that never ends is a crash, which names the node and the line', async () => {
  const { verdict, findings } = await runPrograms({ app: 'setTimeout(() => {\n  for (;;);\n}, 1000);' });
  expect([verdict, findings[0]!.node]).toEqual(['crash', 'app-00']);
  expect(findings[0]!.message).toMatch(/^a step did not end within 30 s: app-00 .*, at app\.ts:[12]$/u);
});
