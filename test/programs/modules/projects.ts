/** Small projects that load modules in ways which one script cannot follow. Each prints what it finds. */

/** The texts of a project's files, by name. */
export type Files = Readonly<Record<string, string>>;

const packages: Files = {
  'package.json': '{ "dependencies": { "driver-a": "1" }, "imports": { "#one": "./routes/one.js" } }',
  'node_modules/driver-a/package.json': '{ "exports": { "import": "./a.mjs", "require": "./a.cjs" } }',
  'node_modules/driver-a/a.mjs': "export default 'imported driver';",
  'node_modules/driver-a/a.cjs': "module.exports = 'required driver';",
  'node_modules/lister/package.json': '{ "main": "lib", "version": "1.2.3" }',
  'node_modules/lister/lib/index.js': `const fs = require('fs');
    exports.all = (folder) => fs.readdirSync(folder).map((name) => require(folder + '/' + name));
    exports.own = () => [exports.all(__dirname + '/dialects'), fs.readFileSync(__dirname + '/../up.sql', 'utf8')];`,
  'node_modules/lister/lib/dialects/x.js': "module.exports = 'dialect x';",
  'node_modules/lister/up.sql': 'create table',
  'routes/one.js': "exports.name = 'one';",
  'routes/two.mjs': "export default 'two'; export let count = 0; export const add = () => count++;",
};

const computed = `const fs = require('fs');
  const codeOf = (work) => { try { work(); } catch (error) { return [error instanceof Error, error.code]; } };
  for (const name of fs.globSync('routes/*').sort()) console.log(require('./' + name), require.resolve('./' + name));
  console.log(require(['driver', 'a'].join('-')), require('#' + 'one'), require.main === module, module.id);
  for (const name of ['./absent', 'absent', 'driver-a/a.cjs', 'node:absent']) console.log(codeOf(() => require(name)));
  console.log(module.children.map(({ id }) => id).join(), require.resolve('./one', { paths: [__dirname + '/routes'] }));
  for (const value of [1, 2]) {
    fs.writeFileSync('made.js', 'module.exports = ' + value);
    console.log(require('./made.js'));
    delete require.cache[require.resolve('./made.js')];
  }
  fs.rmSync('made.js');`;

const patched = `const Module = require('module');
  for (const [holder, key] of [[Module, '_load'], [Module, '_resolveFilename'], [Module.prototype, 'require']]) {
    const original = holder[key];
    holder[key] = function (name, ...rest) {
      console.log(key, name);
      return original.call(this, name === '@alias' ? './routes/one' : name, ...rest);
    };
  }
  const { _compile } = Module.prototype;
  Module.prototype._compile = function (code, ...rest) { return _compile.call(this, code.replace('one', '1'), ...rest); };
  require('lister');
  console.log(require('@alias'));
  require.extensions['.txt'] = (module, path) => (module.exports = require('fs').readFileSync(path, 'utf8'));
  require.cache[require.resolve('driver-a')] = { loaded: true, exports: 'mock' };
  console.log(require('./a.txt'), require('driver-a'));`;

const imports = `import fs, { readFile } from 'node:fs';
  import { createRequire, registerHooks, syncBuiltinESMExports } from 'node:module';
  import { add, count } from './routes/two.mjs';
  Promise.resolve().then(() => console.log('promise'));
  process.nextTick(() => console.log('tick'));
  await new Promise((done) => setTimeout(done, 1));
  const load = (name) => import(name).catch((error) => [error instanceof Error, error.name, error.code]);
  const names = ['./routes/one.js', './routes/two.mjs?again', 'driver-a', 'lister', './routes', './routes/one', 'absent'];
  for (const name of [...names, 'data:text/javascript,export default 1']) console.log(await load(name));
  for (const name of fs.readdirSync('odd')) console.log(name, await Promise.all([1, 2].map(() => load('./odd/' + name))));
  add();
  console.log(count, import.meta.main, import.meta.url, import.meta.dirname, import.meta.resolve('./absent.js'));
  console.log(createRequire(import.meta.url)(names[2]));
  try { createRequire(import.meta.url)('./odd/waits.mjs'); } catch (error) { console.log(error.code); }
  fs.readFile = 'patched';
  syncBuiltinESMExports();
  registerHooks({ resolve: (name, context, next) => next(name === 'virtual' ? 'driver-a' : name, context) });
  console.log(readFile, await load('virtual'));`;

const oddModules: Files = {
  'odd/waits.mjs': 'export default await new Promise((done) => setTimeout(done, 1, 7));',
  'odd/rejects.mjs': 'await new Promise((done) => setTimeout(done, 1)); throw new RangeError();',
  'odd/throws.mjs': 'throw new TypeError();',
  'odd/broken.mjs': 'export const = 1;',
  'odd/unlinked.mjs': "import { absent } from '../routes/one.js';",
  'odd/early.mjs': "import { late as early } from './early.mjs'; export const late = early;",
  'odd/typed.mts': 'export const size: number = 3;',
};

/** The first file of each is named `main`, with some extension. */
export const loadingProjects: Readonly<Record<string, Files>> = {
  'computed paths': { ...packages, 'main.js': computed },
  'a package that lists folders': {
    ...packages,
    'main.js': "const { all, own } = require('lister'); console.log(all(__dirname + '/routes'), own());",
  },
  'patches of require': { ...packages, 'main.js': patched, 'a.txt': 'text' },
  'ES modules': { ...packages, ...oddModules, 'main.mjs': imports },
  createRequire: {
    ...packages,
    'main.mjs': `import { createRequire } from 'module';
      const load = createRequire(import.meta.url);
      for (const name of ['./routes/one.js']) console.log(load(name));`,
  },
  'require.resolve': { ...packages, 'main.js': "for (const name of ['lister']) console.log(require.resolve(name));" },
  'require as a value': { ...packages, 'main.js': "console.log(['./routes/one.js'].map(require));" },
  'a required ES module runs no microtask': {
    ...packages,
    'main.js':
      "queueMicrotask(() => console.log(2)); for (const n of ['./routes/two.mjs']) console.log(require(n).count);",
  },
};

/** It prints the types of a constructor's parameters, and then throws in line 7. */
export const decoratedProject: Files = {
  'package.json': '{}',
  'base.json': '{ "compilerOptions": { "experimentalDecorators": true, "emitDecoratorMetadata": true } }',
  'tsconfig.json': `{ "extends": "./base.json", "include": ["src"], "compilerOptions": {
    // "emitDecoratorMetadata": false,
    "target": "es2022", "module": "nodenext", "rootDir": "src", "outDir": "dist", "types": [],
    "paths": { "@/*": ["./src/*"] } } }`,
  'src/store.ts': 'export class Store {} export interface Shape {}',
  'src/main.ts': `import { Store, type Shape } from '@/store';
    (Reflect as any).metadata = (key, types) => () => types.map && console.log(key, types.map((t) => t.name).join());
    const injectable = (_: unknown) => {};
    @injectable
    class Service { constructor(store: Store, size: number, shape: Shape) {} }
    type Unused = 1;
    throw new Error('last');`,
};

/** What it prints with metadata. */
export const decoratedPattern = /^crash: uncaught Error: last at src\/main.ts:7:[^]*paramtypes Store,Number,Object$/u;
