/** The scripts in the manual's pages on Sphinx and HTX print what their last comment says. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { repositoryRoot } from '../tidy/sources.ts';

// A checkout has no dist, so this hook leads the scripts' imports to the sources.
const hooks = new URL('../../src/scenario/roles/orrery-imports.ts', import.meta.url);
const preload = `data:text/javascript,${encodeURIComponent(`(await import(${JSON.stringify(hooks)})).resolveOrreryImports()`)}`;

it.each(['reference/systems/mixnet', 'reference/htx'])('docs/%s.md', (page) => {
  const [, script, said] = /```js\n(.*?); \/\/ ([^\n]*)\n```/su.exec(
    readFileSync(join(repositoryRoot, 'docs', `${page}.md`), 'utf8'),
  )!;
  const flags = ['--import', preload, '--input-type=module'];
  expect(execFileSync(process.execPath, flags, { input: script, encoding: 'utf8' }).trim()).toBe(said);
});
