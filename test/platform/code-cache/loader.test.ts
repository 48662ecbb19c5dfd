/** The loader in a small installation of its own. Node's loader, which runs when the cache is off, is the reference. */
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  cpSync,
  globSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { checkWith } from '../../support/platform.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

function installation(files: Record<string, string>, cache = temporaryFolder()) {
  const folder = temporaryFolder();
  const write = (path: string, text: string): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  };
  cpSync(join(repositoryRoot, 'src/platform/code-cache'), join(folder, 'src/platform/code-cache'), { recursive: true });
  symlinkSync(join(repositoryRoot, 'node_modules'), join(folder, 'node_modules'));
  for (const [path, text] of Object.entries({ 'package.json': '{ "type": "module" }', ...files })) write(path, text);
  const run = (variables = {}): string => {
    const options = { cwd: folder, env: { NODE_COMPILE_CACHE: cache, ...variables }, encoding: 'utf8' } as const;
    const { stdout, stderr } = spawnSync(
      process.execPath,
      ['--import=./src/platform/code-cache/loader.ts', 'user.js'],
      options,
    );
    return (stdout + stderr).trim();
  };
  const entries = (): string[] => globSync(join(cache, 'orrery-code-*/*/!(origin)'));
  return { folder, cache, write, run, entries };
}

const oneValue = { 'src/a.js': 'export const a = 1;', 'user.js': "import { a } from './src/a.js'; console.log(a);" };

test('modules behave as under Node: at the first start, and from the store', () => {
  const { run, entries } = installation({
    'src/forms.ts': `import path, { sep as slash, type ParsedPath } from 'node:path';
      import * as once from './once.js'
      export { /** {@link once} */ once as whole };
      export { token as renamed } from './once.js';
      export * as space from './once.js';
      export const { a, b: [c] } = { a: 1, b: [2] }, d: string = "import('x'); export { y } 🪐";
      export class Sep { same = path.sep === slash; }
      export const later = () => import('./once.js');
      export const meta = [import.meta.url, import.meta.filename, import.meta.dirname, typeof this];
      export function place(): string { return /forms.ts:\\d+:\\d+/u.exec(new Error().stack)[0]; }`,
    'src/once.js': 'console.log("evaluated"); export const token = {};',
    'src/variable.js': 'export let n = 0; export const add = () => n++;',
    'src/reads.js': "import { n, add } from './variable.js'; add(); export const seen = n;",
    'src/even.js': "import { odd } from './odd.js'; export const even = (n) => n === 0 || odd(n - 1);",
    'src/odd.js': "import { even } from './even.js'; export const odd = (n) => n !== 0 && even(n - 1);",
    'src/waits.js': "export * from './once.js'; export default await 7;",
    'src/above.js': "import seven, { token } from './waits.js'; export const above = [seven, token];",
    'src/throws.js': 'console.log("thrown once"); throw new RangeError();',
    'src/misspelt.js': "import { token, tokn as other } from './once.js';",
    'src/wrong.js': 'export const = ;',
    'src/tries.js': 'export const tries = (name) => import(`./${name}.js`).catch((error) => error.code ?? error.name);',
    'user.js': `import * as forms from './src/forms.ts';
      import { token } from './src/once.js';
      import { seen } from './src/reads.js';
      import { even } from './src/even.js';
      import { above } from './src/above.js';
      import { tries } from './src/tries.js';
      console.log(JSON.stringify(forms), new forms.Sep(), forms.place(), seen, even(4), above);
      console.log(new Set([token, forms.renamed, forms.whole.token, forms.space.token, (await forms.later()).token, above[1]]).size);
      for (const name of ['throws', 'throws', 'wrong', 'misspelt', 'missing']) console.log(await tries(name));`,
  });
  const expected = run({ NODE_DISABLE_COMPILE_CACHE: '1' });
  expect(expected).toMatch(
    / forms\.ts:10:\d+ 1 true .*\n1\nthrown once\n(?:RangeError\n){2}(?:SyntaxError\n){2}ERR_MODULE_NOT_FOUND$/u,
  );
  expect(entries()).toEqual([]);
  expect([run(), run()]).toEqual([expected, expected]);
  expect(
    entries().filter((path) => readFileSync(path, 'latin1').includes('return { __proto__: null, "Sep"')),
  ).toHaveLength(1);
});

test.each([0, 100])('an entry of which only %i bytes were written is made again', (bytes) => {
  const { run, entries } = installation(oneValue);
  run();
  for (const path of entries()) truncateSync(path, bytes);
  expect(run()).toBe('1');
  expect(entries().map((path) => statSync(path).size > bytes)).toEqual([true, true]);
});

test('an edit takes effect, even with the size and time of before', () => {
  const { folder, run, write } = installation(oneValue);
  for (const value of ['1', '2']) {
    write('src/a.js', `export const a = ${value};`);
    utimesSync(join(folder, 'src/a.js'), 0, 0);
    expect(run()).toBe(value);
  }
});

test('entries that are damaged, or that others could write, are made again', () => {
  const { run, entries } = installation(oneValue);
  run();
  expect(entries()).toHaveLength(2);
  for (const path of entries()) writeFileSync(path, readFileSync(path).fill(0x20, 100, 160));
  expect(run()).toBe('1');
  checkWith('fileModes', () => {
    for (const path of entries()) chmodSync(path, 0o666);
    expect(run()).toBe('1');
    expect(entries().map((path) => statSync(path).mode & 0o777)).toEqual([0o600, 0o600]);
  });
});

test('runs without a store where its folder cannot be made, or is open to others', () => {
  const { folder, cache, run, entries } = installation(oneValue);
  expect(run({ NODE_COMPILE_CACHE: join(folder, 'user.js') })).toBe('1');
  checkWith('fileModes', () => {
    const open = join(cache, `orrery-code-${process.geteuid!()}`);
    mkdirSync(open);
    chmodSync(open, 0o777);
    expect([run(), entries()]).toEqual(['1', []]);
  });
});

test('a new installation removes the entries of one that is gone', () => {
  const first = installation(oneValue);
  first.run();
  const before = first.entries();
  rmSync(first.folder, { recursive: true });
  installation(oneValue, first.cache).run();
  expect(first.entries().map((path) => before.includes(path))).toEqual([false, false]);
});
