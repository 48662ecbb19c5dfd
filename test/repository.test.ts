/** Files that repeat the version of package.json, and the marks of generated files. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { version } from '../src/platform/version.ts';
import { repositoryRoot } from './tidy/sources.ts';

const read = (path: string): string => readFileSync(join(repositoryRoot, path), 'utf8');
const listFiles = (...patterns: string[]): string[] =>
  execFileSync('git', ['ls-files', '--', ...patterns], { cwd: repositoryRoot, encoding: 'utf8' })
    .trimEnd()
    .split('\n');

test.each([
  ['CHANGELOG.md', /^## (?!Unreleased)(\S+)/mu],
  ['sdk/python/pyproject.toml', /^version = "(.*)"/mu],
  ['sdk/python/client/pyproject.toml', /^version = "(.*)"/mu],
])('the first version in %s is that of package.json', (path, pattern) => {
  expect(pattern.exec(read(path))?.[1]).toBe(version());
});

/** Generated files that need not say so in their first lines. */
const withoutNotice = [
  '*package-lock.json',
  'scenario.schema.json',
  'schemas/*-api.v1.json',
  'schemas/events.v1.json',
  'sdk/python/client/orrery_client/api.py',
  'docs/gallery',
  'docs/reference',
  ':!docs/reference/programs.md',
  ':!docs/reference/consents.md',
  ':!docs/reference/htx.md',
  ':!docs/reference/invitations.md',
  ':!docs/reference/systems',
  ':!docs/reference/topics',
];

function hasNotice(path: string): boolean {
  if (!existsSync(join(repositoryRoot, path))) return false;
  return /\b(?:generated|written) .*npm run /iu.test(read(path).split('\n', 3).join('\n'));
}

test('.gitattributes marks the generated files, and no others', ({ skip }) => {
  skip(!existsSync(join(repositoryRoot, '.git')), 'needs a git checkout');
  const generated = [...listFiles(...withoutNotice), ...listFiles('src', 'sdk', 'page', 'docs').filter(hasNotice)];
  expect(generated).toContain('src/cli/system-verbs.ts');
  expect(listFiles(':(attr:linguist-generated)').toSorted()).toEqual([...new Set(generated)].toSorted());
});

test('npm and pip both install every module of the trainer SDK', () => {
  const find = (patterns: string[]) => globSync(patterns, { cwd: repositoryRoot });
  const modules = find(['sdk/python/orrery_trainer/**/*.py']);
  const { files } = JSON.parse(read('package.json')) as { files: string[] };
  expect(find(files.filter((pattern) => pattern.startsWith('sdk/')))).toEqual(expect.arrayContaining(modules));
  for (const name of new Set(modules.map((file) => file.split(/[\\/]/u).slice(2, -1).join('.')))) {
    expect(read('sdk/python/pyproject.toml')).toContain(`"${name}"`);
  }
});
