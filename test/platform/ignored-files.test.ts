/** The rules of .gitignore, compared with git's own answers. */
import { execFileSync, spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, parse } from 'node:path';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { IgnoreRules } from '../../src/platform/ignored-files.ts';
import { folderWith } from '../support/programs/programs.ts';

const hasGit = spawnSync('git', ['--version']).status === 0;
const names = ['a.js', 'a.local.js', 'b1.js', '#c', '!d', 'e f', 'é.js', 'a[', 'out', 'A.JS', '...'];
const paths = ['', 'x/', 'x/y/', 'y/x/', 'z/out/'].flatMap((folder) => names.map((name) => folder + name));
const files = Object.fromEntries(paths.map((path) => [path, '']));

function listIgnored(folder: string): string[] {
  const rules = new IgnoreRules();
  return paths.filter((path) => rules.ignores(join(folder, path)));
}

function askGit(cwd: string): string[] {
  const { status, stdout } = spawnSync('git', ['check-ignore', '-z', '--stdin'], { cwd, input: paths.join('\0') });
  expect([0, 1]).toContain(status); // The code is 1 if nothing is ignored.
  return stdout.toString().split('\0').slice(0, -1);
}

function createRepository(more: Record<string, string> = {}): string {
  const cwd = folderWith({ ...files, ...more, '.git/info/exclude': '' });
  execFileSync('git', ['init', '-q'], { cwd });
  execFileSync('git', ['config', 'core.excludesFile', 'of-user'], { cwd });
  execFileSync('git', ['config', 'core.ignoreCase', 'false'], { cwd });
  return cwd;
}

const places = ['.gitignore', 'x/.gitignore', '.git/info/exclude', 'of-user'];
const ruleSets = [
  ['a.js', '/a.js', 'x/a.js', '*.local.*', 'out', 'out/', 'x', '/x/', 'x/*', 'x/**', '**/x/a.js', 'x/**/a.js', '**'],
  ['?.js\né.js', 'b[0-9].js', '[!a]1.js', 'b[[:digit:]].js', '#c', '\\#c', '\\!d', 'e\\ f', 'a.js  ', 'a\\[', 'a**s'],
  ['*.js\n!a.js', 'x/\n!x/a.js', 'x/*\n!x/a.js', '*\n!*/\n!*.js', 'x/**\n!x/y/', '\uFEFFa.js\r\nout\r\n'],
  ['[z-a].js', 'a[', 'a.js\\', '(a.js', '!', '/', '[[:nothing:]].js', '*.JS'],
].flat();

test.skipIf(!hasGit).each(places)('rules in %s mean what they mean to git (needs git)', (place) => {
  const cwd = createRepository({ 'y/.gitignore': '!a.js\nb1.js' });
  for (const rules of ruleSets) {
    writeFileSync(join(cwd, place), rules);
    expect(listIgnored(cwd), rules).toEqual(askGit(cwd));
  }
});

test.skipIf(!hasGit)('a folder that a stronger file includes again keeps the other weaker rules (needs git)', () => {
  const cwd = createRepository({ '.gitignore': 'out/\nb1.js', 'z/.gitignore': '!out/' });
  expect(listIgnored(cwd).filter((path) => path.startsWith('z/'))).toEqual(['z/out/b1.js']);
  expect(listIgnored(cwd)).toEqual(askGit(cwd));
});

test.skipIf(!hasGit)('drawn rules in several files at once mean what they mean to git (needs git)', async () => {
  const cwd = createRepository();
  const step = fc.constantFrom('x', 'y', 'z', 'out', '*', '**', 'a.js', '*.js', '[xy]');
  const steps = fc.array(step, { minLength: 1, maxLength: 3 }).map((all) => all.join('/'));
  const rule = fc.tuple(fc.constantFrom('', '!', '/', '!/'), steps, fc.constantFrom('', '/'));
  const text = fc.array(rule, { maxLength: 3 }).map((rules) => rules.map((parts) => parts.join('')).join('\n'));
  const agreesWithGit = fc.property(fc.tuple(...places.map(() => text)), (texts) => {
    for (const [index, place] of places.entries()) writeFileSync(join(cwd, place), texts[index]!);
    expect(listIgnored(cwd)).toEqual(askGit(cwd));
  });
  await fc.assert(agreesWithGit);
});

test('the root of the file system is not ignored', () => {
  expect(new IgnoreRules().ignores(parse(process.cwd()).root, true)).toBe(false);
});

test('rules need no repository, end at one, and are shared with a worktree', () => {
  const folder = folderWith({
    '.gitignore': '/a.js\nx/a.js',
    'x/.git': 'gitdir: ../main/worktrees/x\n',
    'main/worktrees/x/commondir': '../..\n',
    'main/info/exclude': '/b1.js',
  });
  expect(listIgnored(folder)).toEqual(['a.js', 'x/b1.js']);
});
