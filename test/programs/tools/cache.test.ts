/** A kept bundle is used until anything that it depends on changes. */
import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { bundleOf } from '../../../src/programs/bundle/cache.ts';
import { stampOfInputs } from '../../../src/programs/bundle/stamps.ts';
import { folderWith } from '../../support/programs/programs.ts';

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

test.each([
  ['try { require("./local/config"); } catch {}', 'local/config.js'],
  ['exports.load = () => import("./local");', 'local/index.js'],
  ['exports.load = (name) => require(`./routes/${name}.js`);', 'routes/admin/users.js'],
])('%s finds a file that appears in a new folder', async (code, name) => {
  const folder = folderWith({ 'main.cjs': code, 'routes/home.js': '' });
  const codeNow = async (): Promise<string> => JSON.stringify(await bundleOf(join(folder, 'main.cjs'), new Set()));
  // The bundle of a file that was just written is not kept.
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2100-01-01') });
  onTestFinished(() => void vi.useRealTimers());
  expect(await codeNow()).toContain('/app/main.cjs');
  mkdirSync(dirname(join(folder, name)));
  writeFileSync(join(folder, name), 'exports.word = "newcomer";');
  expect(await codeNow()).toContain('newcomer');
});

test('a link to another version of a package changes the stamp', () => {
  const folder = project();
  const before = stampOf(folder);
  rmSync(join(folder, 'node_modules/two'));
  symlinkSync('../store/two@2', join(folder, 'node_modules/two'));
  expect(stampOf(folder)).not.toBe(before);
});
