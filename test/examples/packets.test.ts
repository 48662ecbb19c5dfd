/** The scripts in the manual's pages on Sphinx and HTX print what their last comment says. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { exportOfOrrery } from '../../src/scenario/roles/moved-modules.ts';
import { repositoryRoot } from '../tidy/sources.ts';

it.each(['systems/mixnet/sphinx', 'systems/tunnels/htx'])('docs/%s.md', (page) => {
  const [, script, said] = /```js\n(.*?); \/\/ ([^\n]*)\n```/su.exec(
    readFileSync(join(repositoryRoot, 'docs', `${page}.md`), 'utf8'),
  )!;
  const input = script!.replaceAll(/(?<=')orrery\/.*?(?=')/gu, (name) => exportOfOrrery(name)!);
  expect(execFileSync(process.execPath, ['--input-type=module'], { input, encoding: 'utf8' }).trim()).toBe(said);
});
