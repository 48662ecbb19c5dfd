/** The entry points that need a recent Node name the remedy on a runtime that lacks one of its functions. */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { preloadFlag } from '../support/fake-runtime.ts';
import { repositoryRoot } from '../tidy/sources.ts';

test.each([
  ['src/testing/testing.ts', 'flushCompileCache', 'deno', 'Deno 9.9.9'],
  ['src/live.ts', 'registerHooks', 'bun', 'Bun 9.9.9'],
])('%s without %s names the remedy, and no stack', (entry, missing, runtime, shown) => {
  const fake = `delete process.getBuiltinModule('node:module').${missing}; process.versions.${runtime} = '9.9.9';`;
  const words = [preloadFlag(fake), join(repositoryRoot, entry)];
  const { status, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
  expect(stderr).toContain(
    `needs Node 26 or later and this is ${shown}: start your program with "npx orrery-node FILE"`,
  );
  expect(stderr).not.toMatch(/^\s+at /mu);
  expect(status).toBe(1);
});
