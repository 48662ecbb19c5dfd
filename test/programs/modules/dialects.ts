/** Programs whose imports need more than Node: tsx runs them, or they run as one script. */
import type { Files } from './projects.ts';

/** The `type` of a package.json. */
export const packageTypes = ['module', 'commonjs', undefined] as const;
type PackageType = (typeof packageTypes)[number];

interface Dialect {
  /** The first file is named `main`, with some extension. */
  readonly files: Files;
  readonly prints: string;
  /** The types of package in which it runs, and those in which tsx runs it too. The default of each is all. */
  readonly types?: readonly PackageType[];
  readonly tsx?: readonly PackageType[];
}

const notModule = ['commonjs', undefined] as const;

/** Every program has these files. */
export const commonFiles: Files = {
  'tsconfig.json': '{ "compilerOptions": { "paths": { "@/*": ["./lib/*"], "shadowed": ["./lib/one.ts"] } } }',
  'data.json': '{ "port": 80, "a-b": 2 }',
  'lib/one.ts': 'export const one: number = 1; export default "first"; export interface Shape {}',
  'lib/index.ts': "export * from './one';",
  'node_modules/opaque/index.js':
    'module.exports = Object.assign(Object.create({ z: 0 }), { a: 1, b: 2, c: 3, d: 4 });',
  'node_modules/opaque/package.json': '{}',
  'node_modules/opaque/deep.js': "module.exports = 'deep';",
  'node_modules/built/index.js': "exports.__esModule = true; exports.default = 'inner'; exports.named = 5;",
};

const json = `import data, { port } from './data.json';
  import * as all from './data.json';
  import('./data.json').then((late) => console.log(data.port, port, all['a-b'], late.port, late.default.port));`;

export const dialects: Readonly<Record<string, Dialect>> = {
  JSON: { files: { 'main.ts': json }, prints: '80 80 2 80 80' },
  'JSON in JavaScript': { files: { 'main.js': json }, prints: '80 80 2 80 80' },
  'JSON with attributes, and without an extension': {
    files: {
      'main.ts': `import data from './data.json' with { type: 'json' };
        import { port } from './other';
        import('./data.json', { with: { type: 'json' } }).then((late) => console.log(data.port, port, late.default.port));`,
      'other.ts': "export { port } from './data';",
    },
    prints: '80 80 80',
  },
  'a name of JSON with an attribute': {
    files: { 'main.ts': "import { port } from './data.json' with { type: 'json' }; console.log(port);" },
    prints: '80',
  },
  'assertions and decorators in JavaScript': {
    files: {
      'main.js':
        "import data from './data.json' assert { type: 'json' }; import A from './a.js'; console.log(data.port, A.n);",
      'a.js': 'const mark = (made) => { made.n = 1; };\n@mark\nclass A {}\nexport default A;',
    },
    prints: '80 1',
    tsx: notModule,
  },
  'names by the rules of TypeScript': {
    files: {
      'main.ts': `import a from './lib/one'; import b from './lib/one.js'; import c from '@/one'; import d from 'shadowed';
        import { one } from './lib'; import deep from 'opaque/deep'; import data from './data';
        import m from './m.mjs'; import { folder } from './c.cjs';
        import('./lib/one').then((late) => console.log(a, b, c, d, one, deep, data, m, folder, late.default));`,
      'data.ts': "export default 'typed';",
      'm.mts': "export default 'm';",
      'c.cts': 'export const folder: string = __dirname;',
      'node_modules/shadowed/index.js': "module.exports = 'package';",
    },
    prints: 'first first first first 1 deep typed m /app first',
  },
  'computed names': {
    files: {
      'main.ts': `const names = ['./lib/one', './lib/one.js', './lib', '@/one'];
        Promise.all(names.map((name) => import(name))).then((all) => console.log(all.map((m) => m.one).join(), all[0].default));`,
    },
    prints: '1,1,1,1 first',
  },
  'names in templates': {
    files: {
      'main.ts': `const name = String('one');
        Promise.all([import(\`./lib/\${name}.js\`), import(\`./lib/\${name}\`)]).then(([a, b]) => console.log(a.one, b.one));`,
    },
    prints: '1 1',
  },
  'a computed name without its extension': {
    files: { 'main.ts': "import('./lib/' + String('one')).then(({ one }) => console.log(one));" },
    prints: '1',
  },
  'types, enums and namespaces': {
    files: {
      'main.ts': `import { Shape } from './lib/one'; import type { Absent } from 'absent'; import { Size, Space } from './kinds';
        class Box { constructor(readonly shape: Shape) {} }
        { using box = { [Symbol.dispose]: () => console.log(Size.Big, Space.n, new Box(3).shape) }; }`,
      'kinds.ts':
        "export const enum Size { Big = 9 } export namespace Space { export const n = 2; } export type * from 'x';",
    },
    prints: '9 2 3',
  },
  're-exports of types': {
    files: {
      'main.ts': "import { one, Form } from './outer'; console.log(one as Form);",
      'outer.ts': "export { Shape as Form, one, Id } from './inner';",
      'inner.ts': "import { Shape, one } from './lib'; export { Shape, one }; export { Id } from './types';",
      'types.ts': 'export type Id = string;',
    },
    prints: '1',
    tsx: notModule,
  },
  'names of CommonJS that Node cannot detect': {
    files: {
      'main.ts': `import { a, z } from 'opaque'; import * as all from 'opaque'; import { c } from './star';
        import('opaque').then(({ d }) => console.log(z, a, all.b, c, d));`,
      'star.ts': "export * from 'opaque';",
    },
    prints: '0 1 2 3 4',
    tsx: [],
  },
  'the default of compiled CommonJS': {
    files: {
      'main.ts': `import inner, { named } from 'built'; import whole from 'opaque'; import { n } from './old';
        import('built').then((late) => console.log(inner, named, whole.a, n, late.default, import.meta.url));`,
      'old.ts': 'export = { n: 6 };',
    },
    prints: 'inner 5 1 6 inner file:///app/main.ts',
    types: notModule,
  },
  'variables of CommonJS beside imports': {
    files: {
      'main.ts': `import { url } from './meta'; import deep = require('opaque/deep');
        console.log(url, __dirname, __filename, require('./lib/one').one, deep, require.main === module);`,
      'meta.ts': 'export const url = import.meta.url + __dirname;',
    },
    prints: 'file:///app/meta.ts/app /app /app/main.ts 1 deep true',
    tsx: notModule,
  },
  '`require` in an ES module': {
    files: { 'main.mjs': "console.log(require('./data.json').port);" },
    prints: '80',
    types: [undefined],
    tsx: [],
  },
  'an indented top-level await': {
    files: {
      'main.ts': "import { n } from './late'; console.log(n);",
      'late.ts': 'export let n = 0;\nif (n === 0) {\n  n = await 7;\n}',
    },
    prints: '7',
    types: ['module', undefined],
    tsx: ['module'],
  },
  'packages that were written for bundlers': {
    files: {
      'main.ts': "import { sum } from 'loose'; import { typed } from 'typed'; console.log(sum, typed);",
      'node_modules/loose/package.json': '{ "type": "module", "exports": "./index.js", "n": 2 }',
      'node_modules/loose/index.js': "export * from './sum';",
      'node_modules/loose/sum.js': "import own from './package.json'; export const sum = own.n + 1;",
      'node_modules/typed/package.json': '{ "main": "index.ts" }',
      'node_modules/typed/index.ts': "export { typed } from './part';",
      'node_modules/typed/part.ts': 'export const typed: number = 4;',
    },
    prints: '3 4',
  },
  'sloppy CommonJS below an ES module': {
    files: { 'main.ts': "import './sloppy.cjs';", 'sloppy.cjs': 'with ({ a: 010 }) console.log(a);' },
    prints: '8',
  },
  JSX: {
    files: {
      'main.ts': "import page from './page.js'; console.log(page);",
      'page.tsx': '/** @jsx String */ export default <b />;',
    },
    prints: 'b',
  },
};
