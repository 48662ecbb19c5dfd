/** The rules of .gitignore, compared with git's own answers. */
import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { IgnoreRules } from '../../src/platform/ignored-files.ts';
import { folderWith } from '../support/programs/programs.ts';

const hasGit = spawnSync('git', ['--version']).status === 0;
const names = ['a.js', 'a.local.js', 'b1.js', '#c', '!d', 'e f', 'é.js', 'a[', 'out'];
const paths = ['', 'x/', 'x/y/', 'y/x/', 'z/out/'].flatMap((folder) => names.map((name) => folder + name));
const files = Object.fromEntries(paths.map((path) => [path, '']));

function listIgnored(folder: string): string[] {
  const rules = new IgnoreRules();
  return paths.filter((path) => rules.ignores(join(folder, path)));
}

const ruleSets = [
  ['a.js', '/a.js', 'x/a.js', '*.local.*', 'out', 'out/', 'x', '/x/', 'x/*', 'x/**', '**/x/a.js', 'x/**/a.js', '**'],
  ['?.js\né.js', 'b[0-9].js', '[!a]1.js', 'b[[:digit:]].js', '#c', '\\#c', '\\!d', 'e\\ f', 'a.js  ', 'a\\[', 'a**s'],
  ['*.js\n!a.js', 'x/\n!x/a.js', 'x/*\n!x/a.js', '*\n!*/\n!*.js', 'x/**\n!x/y/', '\uFEFFa.js\r\nout\r\n'],
].flat();

test.skipIf(!hasGit).each(['.gitignore', 'x/.gitignore', '.git/info/exclude', 'of-user'])(
  'rules in %s mean what they mean to git (needs git)',
  (place) => {
    const cwd = folderWith({ ...files, 'y/.gitignore': '!a.js\nb1.js', '.git/info/exclude': '' });
    execFileSync('git', ['init', '-q'], { cwd });
    execFileSync('git', ['config', 'core.excludesFile', 'of-user'], { cwd });
    for (const rules of ruleSets) {
      writeFileSync(join(cwd, place), rules);
      const answer = execFileSync('git', ['check-ignore', '-z', '--stdin'], { cwd, input: paths.join('\0') });
      expect(listIgnored(cwd), rules).toEqual(answer.toString().split('\0').slice(0, -1));
    }
  },
);

test('rules need no repository, end at one, and are shared with a worktree', () => {
  const folder = folderWith({
    '.gitignore': '/a.js\nx/a.js',
    'x/.git': 'gitdir: ../main/worktrees/x\n',
    'main/worktrees/x/commondir': '../..\n',
    'main/info/exclude': '/b1.js',
  });
  expect(listIgnored(folder)).toEqual(['a.js', 'x/b1.js']);
});
