/** Test runners load graceful-fs, whose `closeSync` reads the clock. Orrery's own reads in a step must not trip on it. */
import { expect, test } from 'vitest';
import { orrery } from '../end-to-end/orrery-process.ts';
import { folderWith } from '../support/programs/programs.ts';

const patch = `const fs = require('node:fs'), { closeSync } = fs;
  fs.closeSync = (descriptor) => { closeSync(descriptor); Date.now(); };`;

test.each([
  ['SQLite', {}],
  ['PostgreSQL', { postgres: 1 }],
])('%s starts in a process whose file calls read the clock', async (_, nodes) => {
  const folder = folderWith({
    'patch.cjs': patch,
    'app.mjs': `import { DatabaseSync } from 'node:sqlite'; console.log(new DatabaseSync('a.db').isOpen);`,
    'db.yaml': JSON.stringify({
      name: 'db',
      roles: { app: { program: './app.mjs' } },
      nodes: { app: 1, ...nodes },
      expect: [{ sometimes: 'program-log' }],
      limits: { virtualTime: '2s' },
    }),
  });
  const environment = { NODE_OPTIONS: '--require ./patch.cjs' };
  const { exitCode, stdout, stderr } = await orrery(['run', 'db.yaml'], { folder, environment });

  expect(exitCode, stdout + stderr).toBe(0);
});
