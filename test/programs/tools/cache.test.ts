/** A kept bundle is used until anything that it depends on changes. */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { stampOfInputs } from '../../../src/programs/bundle/stamps.ts';
import { folderWith } from '../../support/programs.ts';

const inputs = ['app/src/main.ts', 'app/src/lib/part.js', 'node_modules/one/index.js', 'store/two@1/index.js'];

function project(): string {
  const folder = folderWith({
    ...Object.fromEntries(inputs.map((name) => [name, 'first'])),
    'app/tsconfig.json': '{ "extends": "../base.json" }',
    'base.json': '{}',
    'node_modules/one/package.json': '{}',
    'node_modules/@scope/a/index.js': '',
  });
  symlinkSync('../store/two@1', join(folder, 'node_modules/two'));
  return folder;
}

const stampOf = (folder: string): string => stampOfInputs(inputs.map((name) => join(folder, name)));

function changesWith(name: string): boolean {
  const folder = project();
  const before = stampOf(folder);
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), name.includes('node_modules') ? 'longer text' : 'other');
  return stampOf(folder) !== before;
}

test.each([
  ...inputs,
  'app/src/lib/part.ts',
  'app/package.json',
  'app/tsconfig.json',
  'base.json',
  'node_modules/one/package.json',
  'node_modules/new/index.js',
  'node_modules/@scope/b/index.js',
  'app/node_modules/one/index.js',
  'node_modules/one/node_modules/nested/index.js',
])('writing %s changes the stamp', (name) => {
  expect(changesWith(name)).toBe(true);
});

test.each(['app/src/runs/a/1/verdict.json', 'app/src/small.yaml', 'node_modules/.cache/x'])(
  'writing %s does not',
  (name) => {
    expect(changesWith(name)).toBe(false);
  },
);

test('a link to another version of a package changes the stamp', () => {
  const folder = project();
  const before = stampOf(folder);
  rmSync(join(folder, 'node_modules/two'));
  symlinkSync('../store/two@2', join(folder, 'node_modules/two'));
  expect(stampOf(folder)).not.toBe(before);
});
