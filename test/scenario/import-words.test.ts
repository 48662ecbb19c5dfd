/**
 * Mistakes in role files, each told whole, with its file and line and what to do.
 *
 * Node alone knows how it reads a file, and vitest reads them in its own way, so one process of Node imports them all.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const define = `import { act, defineRole, roleSetup } from '${join(repositoryRoot, 'src/authoring/actors/define.ts')}';\n`;
const parts = "about: '', protocols: [], knows: [], tasks: []";
const chart = (target: string): string =>
  `roleSetup().createMachine({ id: 'mine', initial: 'a', states: { a: { on: { restored: '${target}' } }, b: {} } })`;

/** By file: its text, and what has to be said of it. */
const cases: Readonly<Record<string, readonly [text: string, ...said: string[]]>> = {
  'syntax.ts': ['const a = 1;\nconst b = { x: ;\n', 'cannot be imported: Expression expected (syntax.ts:2)'],
  'plain.js': ['const a = 1;\nconst b = { x: ;\n', "cannot be imported: Unexpected token ';' (plain.js:2)"],
  'through.mjs': ["import './plain.js';\n", "Unexpected token ';' (./plain.js:2)"],
  'target.ts': [
    `${define}export default defineRole({ name: 'mine', ${parts},\n  machine: ${chart('bb')} });\n`,
    "Invalid transition definition for state node 'mine.a': Child state 'bb' does not exist on 'mine' (target.ts:3)",
  ],
  'missing.ts': [
    "const a = 1;\nimport { b } from './othr.ts';\nexport default b;\n",
    'missing.ts:2 imports ./othr.ts, which does not exist; did you mean "./other.ts"?',
  ],
  'ending.ts': [
    "import { b } from './other';\nexport default b;\n",
    'ending.ts:1 imports ./other, which does not exist; did you mean "./other.ts"?',
  ],
  'package.ts': [
    "import { b } from 'no-such-package';\nexport default b;\n",
    'package.ts:1 imports "no-such-package", and no such package is installed: npm install',
  ],
  'other.ts': ['export const other = 1;\n', 'has no role: its default export must come from defineRole'],
  'unexported.ts': [
    "import { b } from './other.ts';\nexport default b;\n",
    "does not provide an export named 'b' (unexported.ts:1)",
  ],
  'enum.ts': [
    'enum Phase { idle }\nexport default Phase;\n',
    'enum is not supported in strip-only mode (enum.ts:1): Node only strips types',
    'object of constants',
  ],
  'namespace.ts': [
    'namespace N { export const x = 1; }\nexport default N;\n',
    '(namespace.ts:1)',
    'a file of their own',
  ],
  'parameter.ts': [
    'class P { constructor(private x: number) {} }\nexport default P;\n',
    '(parameter.ts:1)',
    'declare the field',
  ],
  'throws.ts': [
    "const a = 1;\nthrow new Error('no such luck\\nat all');\n",
    'cannot be imported: no such luck at all (throws.ts:2)',
  ],
  'text.ts': ["throw 'a text';\n", 'cannot be imported: a text'],
  'nothing.ts': ['const a = 1;\n', 'exports nothing: write `export default defineRole({ … })`'],
  'another.ts': [
    `${define}export const one = defineRole({ name: 'one', ${parts}, machine: ${chart('b')} });\n`,
    'exports no role "mine", but "one"',
  ],
  'nameless.ts': [
    `${define}export default defineRole({ ${parts}, machine: ${chart('b')} });\n`,
    'a role has no name: write defineRole',
    '(nameless.ts:2)',
  ],
  'half.ts': [
    `${define}export default defineRole({ name: 'mine', machine: ${chart('b')} });\n`,
    'does not list its protocols',
    '(half.ts:2)',
  ],
  'promise.ts': ['export default (async () => ({}))();\n', 'exports a promise instead of a role'],
  'action.ts': [`${define}\nexport const go = act(async () => ({}));\n`, 'an action is `async`', '(action.ts:3)'],
  'common/role.ts': [
    "import { other } from '../other.ts';\nexport default other;\n",
    '(role.ts:1): it is read as CommonJS; write "type": "module" in',
    'common/package.json',
  ],
  'common/exports.js': ['export default 1;\n', '(exports.js:1): it is read as CommonJS; write "type": "module" in'],
  'common.cts': ['export default 1;\n', 'common.cts is a CommonJS file by its name; name it common.mts'],
  'required.cjs': ['module.exports = 1;\n', 'has no role'],
};

it('say what is wrong, where, and what to write', async () => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'common'));
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(folder, 'common/package.json'), '{ "type": "commonjs" }');
  for (const [file, [text]] of Object.entries(cases)) writeFileSync(join(folder, file), text);
  const folderText = JSON.stringify(`${folder}/`);
  const program = `
    const { importRole } = await import(${JSON.stringify(join(repositoryRoot, 'src/scenario/roles/role-files.ts'))});
    const said = {};
    for (const file of ${JSON.stringify([...Object.keys(cases), 'Syntax.ts'])}) said[file] = await importRole(${folderText} + file, 'mine');
    console.log(JSON.stringify(said));`;
  const flags = ['--no-warnings', '--input-type=module', '--eval', program];
  const { stdout } = await promisify(execFile)(process.execPath, flags, { cwd: folder });
  const said = JSON.parse(stdout) as Record<string, string>;
  const wrong = Object.entries(cases).filter(([file, [, ...words]]) =>
    words.some((part) => !String(said[file]).includes(part)),
  );
  expect(Object.fromEntries(wrong.map(([file]) => [file, said[file]]))).toEqual({});
  expect(said['Syntax.ts']).toBe('does not exist; did you mean syntax.ts?');
});
