/** Loggers such as that of NestJS colour their lines, wherever these go. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orrery } from '../../end-to-end/orrery-process.ts';
import { folderWith } from '../../support/programs/programs.ts';

test('the terminal and the report show a coloured line without its codes', async () => {
  const folder = folderWith({
    'app.mjs': String.raw`console.log('\x1b[32mis\x1b[39m \x1b[38;5;3mready\x1b[39m');`,
    'log.yaml': JSON.stringify({
      name: 'log',
      roles: { app: { program: './app.mjs' } },
      nodes: { app: 1 },
      expect: [{ sometimes: 'program-log' }],
    }),
  });
  const { stderr } = await orrery(['run', 'log.yaml'], { folder, report: true });

  expect(stderr).toContain('app-00] is ready\n');
  expect(readFileSync(join(folder, 'runs/log/1/report.html'), 'utf8').includes('is ready')).toBe(true);
});
