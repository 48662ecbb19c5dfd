/**
 * An earlier release, from this repository's history. Its dependencies have the same versions today, so it uses
 * today's.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'vitest';
import { repositoryRoot } from '../../tidy/sources.ts';
import { temporaryFolder } from '../temporary-folder.ts';

const firstCommit = '99579456712e9c51d511080b474a3627087ec1d7';

/**
 * A folder with its `bin`, `src` and `scenarios`, which lasts for one test. Skips the test in a clone without that
 * commit.
 */
export function previousRelease({ skip }: Pick<TestContext, 'skip'>, commit: string = firstCommit): string {
  const git = { cwd: repositoryRoot };
  skip(
    spawnSync('git', ['cat-file', '-e', `${commit}^{commit}`], git).status !== 0,
    `this clone lacks the commit ${commit}`,
  );
  const folder = temporaryFolder();
  const archive = join(folder, 'release.tar');
  execFileSync(
    'git',
    ['archive', '--output', archive, commit, 'bin', 'src', 'scenarios', 'reports', 'package.json'],
    git,
  );
  execFileSync('tar', ['-xf', archive], { cwd: folder });
  symlinkSync(join(repositoryRoot, 'node_modules'), join(folder, 'node_modules'), 'dir');
  return folder;
}
