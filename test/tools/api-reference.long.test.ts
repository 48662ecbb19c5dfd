import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const pagesIn = (folder: string): Record<string, string> =>
  Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]));

test('docs/reference/api is what npm run reference writes', () => {
  const folder = temporaryFolder();
  const words = ['run', 'write', '--silent', '--workspace', 'tools/api-reference', '--', '--out', folder];
  const { status, stdout, stderr } = spawnSync('npm', words, { cwd: repositoryRoot, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
  expect(pagesIn(join(repositoryRoot, 'docs/reference/api'))).toEqual(pagesIn(folder));
});
