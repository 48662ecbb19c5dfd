/** Projects of several files print the same under Node and as a bundle. */
import { execFile } from 'node:child_process';
import { realpathSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { findCode } from '../../src/programs/bundle/find.ts';
import { isModule } from '../../src/programs/bundle/prelude.ts';
import { programLimits } from '../../src/programs/limits.ts';
import { folderWith, logOf, runPrograms } from '../support/programs/programs.ts';
import { printedAlone } from './alone.ts';

type Files = Readonly<Record<string, string>>;

const manifest = (fields: object): string => JSON.stringify(fields);
const packages: Files = {
  'node_modules/dual/package.json': manifest({
    exports: { browser: './no.js', module: './no.js', node: { import: './a.mjs', require: './b.cjs' } },
  }),
  'node_modules/dual/a.mjs': "export default 'imported ' + import.meta.url;",
  'node_modules/dual/b.cjs': "module.exports = 'required ' + __dirname + ' ' + !module.parent;",
  'node_modules/old/package.json': manifest({ main: 'main.js', module: 'no.js', sideEffects: false }),
  'node_modules/old/main.js': `/* strict */ 'use strict';
    console.log('effect', __filename, (function () { return this; })());
    try { require('absent'); } catch (error) { console.log(error.code); }
    exports.never = () => [require('absent-too'), import('absent-three')];`,
  'data.json': '{ "a": [1] }',
};

const esm: Files = {
  ...packages,
  'package.json': manifest({ type: 'module', imports: { '#lib': './lib/names.ts' } }),
  'src/main.ts': `#!/usr/bin/env node
    import { createRequire } from 'node:module';
    import dual from 'dual';
    import 'old';
    import data from '../data.json' with { type: 'json' };
    import * as names from '#lib';
    class Fault extends Error { static make(): Fault { return new Fault(); } }
    function helper(): void {}
    const require = createRequire(import.meta.url);
    console.log(dual, data, require('../data.json'), require('dual'), require('node:path').sep);
    console.log(createRequire(import.meta.url)('../data.json').a, require.resolve('old'));
    console.log(import.meta.main, import.meta.url, import.meta.dirname, import.meta.filename === process.argv[1]);
    console.log(import.meta.resolve('./x.txt'), typeof __dirname, process.env.NODE_ENV);
    console.log(Fault.make().constructor.name, helper.name, names.Fault.name, names.helper.name, names.place);
    console.log((await import('../lib/late.js')).default, await import('absent').catch(() => 'absent'));
    try { (Object.freeze({}) as { a: number }).a = 1; } catch (error) { console.log((error as Error).name); }`,
  'lib/names.ts': `export class Fault {} export const helper = (): void => {};
    export const place = [import.meta.main, import.meta.filename];`,
  'lib/late.js': 'export default await Promise.resolve(7);',
};

const commonJs: Files = {
  ...packages,
  'package.json': manifest({}),
  'bin/www': `#!/usr/bin/env node
    implicit = 010;
    with ({ a: 1 }) console.log(a, implicit, this === module.exports);
    Promise.resolve().then(() => console.log('promise'));
    process.nextTick(() => console.log('tick'));
    console.log(require.main === module, module.id, __filename === process.argv[1], __dirname, require('..'));
    console.log(require('dual'), Object.keys(require('old')), require('../data'), require.resolve('../data'));
    console.log(require('../es.mjs').value, require('../routes/' + ['a'][0] + '.js'));
    import('../es.mjs').then(({ value }) => setTimeout(console.log, 1, value));`,
  'index.js': 'module.exports = [require.main === module, require.main.filename, __dirname];',
  'es.mjs': 'export const value = 3;',
  'routes/a.js': "module.exports = 'route';",
};

test.each([
  ['src/main.ts', esm],
  ['bin/www', commonJs],
  ['a.cjs', { 'a.cjs': "import('./b.mjs').then(() => console.log(2));", 'b.mjs': 'console.log(await 1);' }],
])('%s prints what it prints under Node', async (main, files) => {
  const folder = realpathSync(folderWith({ 'package.json': '{}', ...files }));
  const { stdout } = await promisify(execFile)(process.execPath, [main], { cwd: folder, env: {} });
  const words = (text: string): string => text.replaceAll(/\s+/gu, ' ').trim();
  expect(words((await printedAlone(join(folder, main))).join('\n'))).toBe(words(stdout.replaceAll(folder, '/app')));
});

const printedBy = async (files: Files, main = 'main.js'): Promise<string> =>
  (await printedAlone(join(folderWith({ 'package.json': '{}', ...files }), main))).join('\n');

test('TypeScript that is written for CommonJS knows its folder, and that it is the first file', async () => {
  const main = "import { sep } from 'path'; if (require.main === module) console.log(__dirname + sep);";
  expect(await printedBy({ 'src/main.ts': main }, 'src/main.ts')).toBe('/app/src/');
});

test('the folder of a file that asks for it exists', async () => {
  const main = `const fs = require('fs');
    fs.writeFileSync(__dirname + '/../a.txt', 'x');
    console.log(fs.readdirSync('src').join());`;
  expect(await printedBy({ 'src/deep/main.js': main }, 'src/deep/main.js')).toBe('a.txt,deep');
});

test.each([
  ["require('./build/fast.node')", 'node_modules/fast/build/fast.node'],
  ["require('node-gyp-build')(__dirname)", '*.node'],
  ["require('bindings')('fast')", '*.node'],
  ["require(__dirname + '/build/fast.node')", 'fast.node'],
])('the addon of %s may be imported, and a call of it is refused', async (loading, name) => {
  const addon = {
    'node_modules/fast/index.js': `module.exports = ${loading};`,
    'node_modules/fast/build/fast.node': '\0',
  };
  const unused = "const { Peer } = require('fast'); class Own extends Peer {} console.log('loaded');";
  expect(await printedBy({ ...addon, 'main.js': unused })).toBe('loaded');
  for (const use of ['fast.add(1)', 'new fast.add()', 'Buffer.alloc(+fast.add)']) {
    const crash = await printedBy({ ...addon, 'main.js': `const fast = require('fast');\ntry { ${use}; } catch {}` });
    expect(crash).toMatch(
      /does not simulate native addons, such as add of .*, which main.js:2:\d+ uses: use a package/u,
    );
    expect(crash).toContain(name);
  }
  expect(await printedBy({ ...addon, 'main.js': "try { require('fast'); } catch { console.log('slow'); }" })).toBe(
    'slow',
  );
});

test.each([
  ["eval('require')('./b');", /Cannot find module '.\/b' at main.js:1:\d+\n.* name the project's folder/u],
  ["\nimport 'absent';", /^cannot be bundled: Could not resolve "absent" \(main.js:2\): run "npm install"/u],
  ['\nconst = 1;', /^cannot be bundled: .* \(main.js:2\)$/u],
])('%j says what to do', async (main, words) => {
  expect(await printedBy({ 'main.js': main, 'b.js': '' })).toMatch(words);
});

test.each([
  ["require('./index.js'); require('old');", 'module.exports = __dirname;'],
  [
    "import a, * as all from './index.js'; import 'dual'; console.log(a, all); import('./index.js');",
    'export default 1;',
  ],
])('a bundle is the same wherever its project and packages lie: %s', async (main, index) => {
  const own = { 'package.json': '{}', 'main.js': main, 'index.js': index };
  const below = Object.fromEntries(Object.entries(own).map(([name, text]) => [`deep/er/${name}`, text]));
  const linked = folderWith(own);
  symlinkSync(join(folderWith(packages), 'node_modules'), join(linked, 'node_modules'));
  const folders = [folderWith({ ...packages, ...own }), join(folderWith({ ...packages, ...below }), 'deep/er'), linked];
  const found = await Promise.all(folders.map((folder) => findCode(join(folder, 'main.js'), [], new Set())));
  const [first, ...others] = found.map((code) => (typeof code === 'string' ? code : code.bundle));
  expect(first).toMatchObject({ main: '/app/main.js' });
  expect(others).toEqual([first, first]);
});

test('`files` takes what is named, and no secret of a folder', async () => {
  const names = ['a.txt', '.env', 'pub/a/b.html', 'pub/.env', 'pub/tls.key', 'pub/node_modules/c', 'other.txt'];
  const files = { ...Object.fromEntries(names.map((name) => [name, 'x'])), 'package.json': '{}', 'src/main.js': '' };
  const folder = folderWith({ ...files, big: 'x'.repeat(programLimits.dataFileBytesMax + 1) });
  symlinkSync('../other.txt', join(folder, 'pub/link'));
  const given = async (...list: string[]): Promise<unknown> => {
    const code = await findCode(join(folder, 'src/main.js'), list, new Set());
    return typeof code === 'string' ? code : code.bundle.files;
  };
  const x = btoa('x');
  expect(await given('pub', './a.txt', '.env')).toEqual({ '/app/.env': x, '/app/a.txt': x, '/app/pub/a/b.html': x });
  expect(await given('b.txt')).toContain('"b.txt" does not exist: paths begin at');
  expect(await given('../a.txt')).toContain('is outside of the project');
  expect(await given('.')).toContain('is the whole project');
  expect(await given('big')).toContain('over 16 MiB');
  expect(await given('a.txt/b')).toContain('cannot be given its `files`');
});

test('a file with a word of a megabyte, such as inlined WebAssembly, is bundled', async () => {
  const main = `import { createRequire } from 'node:module';
    const require = createRequire(import.meta.url);
    console.log('${'A'.repeat(2 ** 20)}'.length, require('./one.json'));`;
  const folder = folderWith({ 'package.json': '{}', 'main.mjs': main, 'one.json': '1' });
  expect(await printedAlone(join(folder, 'main.mjs'))).toEqual([`${2 ** 20} 1`]);
});

test('a file of the project that `files` does not name is explained', async () => {
  const app = `import { readFileSync } from 'node:fs';
    try { readFileSync('.env'); } catch {}
    setTimeout(() => readFileSync('config.json'), 1);`;
  const run = await runPrograms({ app });
  expect(logOf(run, 'app-00')).toEqual([expect.stringContaining('no file .env: give its values under `env`')]);
  expect(run.findings[0]!.message).toMatch(/ENOENT[^]*that its role names under `files`/u);
});

test('an ES module is known as one after the first working directory is gone', async () => {
  const prelude = new URL('../../src/programs/bundle/prelude.ts', import.meta.url).href;
  const folder = folderWith({
    'first/empty.txt': '',
    'probe.mjs': `import { rmSync } from 'node:fs';
      import { isModule } from '${prelude}';
      await isModule(import.meta.filename);
      process.chdir('..');
      rmSync('first', { recursive: true });
      console.log(await isModule(import.meta.filename));`,
  });
  const { stdout } = await promisify(execFile)(process.execPath, ['../probe.mjs'], { cwd: join(folder, 'first') });
  expect(stdout).toBe('true\n');
});

test('a build that fails for another reason than the file does not make it CommonJS', async () => {
  const folder = folderWith({ 'broken.js': 'export const = 1;', 'server.py': 'print(1)' });
  for (const name of ['broken.js', 'server.py']) expect(await isModule(join(folder, name))).toBe(false);
  await expect(isModule(join(folder, 'gone', 'main.mjs'))).rejects.toThrow(/gone/u);
});

test('a package that falls back on JavaScript does so beside an addon that is only imported', async () => {
  const files = {
    'node_modules/optional/index.js':
      "try { module.exports = require('./a.node').add; } catch { module.exports = () => 'slow'; }",
    'node_modules/optional/a.node': '',
    'node_modules/needed/index.js':
      "try { require('./b.node'); } catch { throw new Error('Cannot find native binding'); }",
    'node_modules/needed/b.node': '',
    'main.js': "const add = require('optional'); require('needed'); console.log(add());",
  };
  expect(await printedBy(files)).toBe('slow');
});

test.each([
  "require('fs').readFileSync(`${__dirname}/data/words.txt`, 'utf8')",
  "require('fs').readdirSync(__dirname + '/data').map(() => 'own').join()",
])('a package of a program file finds its own files by %s', async (code) => {
  const files = {
    'node_modules/reader/index.js': `module.exports = ${code};`,
    'node_modules/reader/data/words.txt': 'own',
  };
  expect(await printedBy({ ...files, 'main.js': "console.log(require('reader'));" })).toBe('own');
});

test("an image has what a program loads, whatever conditions Orrery's own process has", async () => {
  const files = {
    'package.json': '{ "scripts": { "start": "node main.js" } }',
    'node_modules/two/package.json': '{ "exports": { "development": "./loud.js", "default": "./usual.js" } }',
    'node_modules/two/loud.js': '',
    'node_modules/two/usual.js': "module.exports = 'usual';",
    'main.js': "console.log(require('two'));",
    'other.mjs': "import two from 'two'; console.log(two);",
  };
  expect(await printedBy(files, '.')).toBe('usual');
  const importing = { 'package.json': '{ "scripts": { "start": "node other.mjs" } }', 'main.js': '' };
  expect(await printedBy({ ...files, ...importing }, '.')).toBe('usual');
});
