/** What an image holds, how it starts, and how it is kept. */
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { findCode, type ProgramCode } from '../../../src/programs/bundle/find.ts';
import { programLimits } from '../../../src/programs/limits.ts';
import { isImage } from '../../../src/programs/program.ts';
import { verdictLineOf } from '../../end-to-end/orrery-process.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { capturePrinted } from '../../support/printed.ts';
import { folderWith, logOf, runPrograms } from '../../support/programs/programs.ts';
import { storedProject } from '../../support/releases/stored-project.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { trustRuns } from '../../support/trust-runs.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { printedAlone } from '../alone.ts';
import { computedImport } from '../ways.ts';
import { decoratedPattern, decoratedProject, type Files } from './projects.ts';

const printedBy = async (...path: string[]): Promise<string> => (await printedAlone(join(...path))).join('\n');
const codeOf = async (program: string): Promise<ProgramCode> => (await findCode(program, [], new Set())) as ProgramCode;

function link(folder: string, name: string, target: string): void {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  symlinkSync(target, join(folder, name));
}

const scenarioWith = (words: string): string =>
  `name: s\nroles: { app: { ${words} } }\nnodes: { app: 1 }\nexpect: [{ sometimes: program-exited }]`;

async function run(folder: string, file = 's.yaml') {
  const { stdout, stderr } = await orreryHere(['run', file, '--no-report', '--out', 'run'], { folder });
  return { line: verdictLineOf(stdout), words: stderr.replaceAll(/\s+/gu, ' ') };
}

const listing: Files = {
  'package.json': '{}',
  'index.js': "for (const name of require('fs').readdirSync('routes')) require(__dirname + '/routes/' + name);",
  'routes/a.js': "console.log('a');",
  's.yaml': scenarioWith('program: .'),
};

test.each([
  "require('fs'); // require(name)",
  'console.log(\'use require() or require("fs")\');',
  'class Keys { import(key) {} require(name) {} }; new Keys().require(1);',
  '(function (require) { require(process.title); })(String);',
  "require('module').createRequire(__filename)('fs');",
])('%s stays one script', async (main) => {
  expect(isImage((await codeOf(join(folderWith({ 'main.js': main }), 'main.js'))).bundle)).toBe(false);
});

function projectWithScripts(scripts: object): string {
  const folder = folderWith({
    'package.json': JSON.stringify({ version: '1.2.3', scripts }),
    'server.js': 'console.log(process.argv.slice(2).join("|"), process.env.MODE, globalThis.first);',
    'first.js': 'globalThis.first = "preloaded";',
    'typed.ts': "import { Size } from './size'; console.log(Size.Big, __dirname);",
    'src/version.ts': 'console.log(process.env.npm_package_version, __dirname);',
    'by-path.js': "require('first'); require('./server');",
    'size.ts': 'export enum Size { Big = 9 }',
    'node_modules/tool/package.json': '{ "bin": { "serve": "cli.js" } }',
    'node_modules/tool/cli.js': "require(process.cwd() + '/server.js');",
    'node_modules/.bin/serve': 'a wrapper, as pnpm writes it',
  });
  link(folder, 'node_modules/.bin/linked', '../tool/cli.js');
  return folder;
}

test.each([
  [{}, ' undefined undefined'],
  [{ start: 'MODE=x node -r ./first server "a b" c' }, 'a b|c x preloaded'],
  [{ start: 'rm -rf dist && npm run go', go: 'node --import=./first.js server.js' }, ' undefined preloaded'],
  [{ start: 'cross-env MODE=y serve a' }, 'a y undefined'],
  [{ start: 'MODE=x NODE_OPTIONS="-r ./first" echo hi && node server' }, ' undefined undefined'],
  [{ start: 'MODE=x npm run go', go: 'MODE=y node server' }, ' y undefined'],
  [{ start: 'NODE_OPTIONS=" -r  ./first" node -r ./server first' }, ' undefined preloaded'],
  [{ start: 'NODE_PATH=. node by-path' }, ' undefined preloaded'],
  [{ start: 'nodemon --watch first.js server.js a -e js b' }, 'a|b undefined undefined'],
  [{ start: 'tsx watch src/version.ts' }, '1.2.3 /app/src'],
  [{ start: 'KEY=sesame$1 node server' }, 'does not follow $ in the script "start":'],
  [{ start: 'tsx typed.ts' }, '9 /app'],
  [{ start: 'node server.js | grep a' }, 'does not follow | in the script'],
  [{ start: 'node --frozen-intrinsics server.js' }, 'the option --frozen-intrinsics'],
  [{ start: 'npm start' }, 'calls itself'],
  [{ start: 'absent' }, 'no installed package offers'],
  [{ start: 'node dist/main' }, 'starts dist/main, which does not exist'],
  [{ start: 'tsc && node dist/main' }, 'tsc, which is not installed'],
])('a project with the scripts %j', async (scripts, words) => {
  expect(await printedBy(projectWithScripts(scripts))).toContain(words);
});

test.each(['serve', './node_modules/.bin/linked', './node_modules/tool/cli.js'])(
  'the command %s runs',
  async (name) => {
    const folder = projectWithScripts({});
    writeFileSync(join(folder, 's.yaml'), scenarioWith(`program: ${name}, args: [one, two]`));
    expect((await run(folder)).line['verdict']).toBe('pass');
    expect(readFileSync(join(folder, 'run/observations'), 'latin1')).toContain('one|two');
  },
);

test.each(['src/main.ts', '.'])("%s gets decorator metadata from the project's compiler", async (program) => {
  const folder = folderWith({ ...decoratedProject, 'package.json': '{ "scripts": { "start": "nest start" } }' });
  expect(await printedBy(folder, program)).toMatch(program === '.' ? /not installed: run "npm/u : /Error: last/u);
  expect(await printedBy(folder, program)).not.toContain('paramtypes');

  link(folder, 'node_modules/typescript', join(repositoryRoot, 'node_modules/typescript'));
  const before = readdirSync(folder);
  expect(await printedBy(folder, program)).toMatch(decoratedPattern);
  expect(readdirSync(folder)).toEqual(before);

  writeFileSync(join(folder, 'src/store.ts'), 'export const = 1;');
  // A script does not need the broken file, so it runs with a warning.
  const told = program === '.' ? await printedBy(folder) : (await codeOf(join(folder, program))).warnings?.join();
  expect(told).toMatch(/cannot be compiled: .*src\/store.ts/u);
});

test.each([
  '{ // "extends": "./earlier.json",\n "extends": "./base.json", }',
  '\ufeff{ "extends": ".\\\\base" }',
  '{ "ts-node": { "compilerOptions": { "emitDecoratorMetadata": false } }, "extends": ["./base.json"] }',
  '{ "files": [], "references": [{ "path": "./base.json" }] }',
])('the tsconfig.json %j asks for decorator metadata', async (config) => {
  const folder = folderWith({ ...decoratedProject, 'tsconfig.json': config, 'main.ts': '@((c) => c) class A {}' });
  expect((await codeOf(join(folder, 'main.ts'))).warnings).toEqual([expect.stringContaining('emitDecoratorMetadata')]);
});

test('decorators are not compiled without the options that tsconfig.json extends', async () => {
  const folder = folderWith({ ...decoratedProject, 'main.ts': '@((c) => c) class A {}' });
  rmSync(join(folder, 'base.json'));
  expect(await printedBy(join(folder, 'main.ts'))).toMatch(/tsconfig\.json cannot be read.*base\.json/u);
});

test.each([
  ['./script.ts', 'script.ts', false, 'npm install --save-dev typescript'],
  ['.', 'image.ts', false, 'npm install --save-dev typescript'],
  ['./outside.ts', 'outside.ts', true, 'add the file to `include`'],
])('%s runs without decorator metadata, and gets a warning', async (program, main, hasCompiler, advice) => {
  const folder = folderWith({
    ...decoratedProject,
    'package.json': JSON.stringify({ main }),
    [main]: '@((made) => console.log(made.name)) class Service {}',
  });
  if (hasCompiler) link(folder, 'node_modules/typescript', join(repositoryRoot, 'node_modules/typescript'));
  const printed = capturePrinted();
  expect(await printedBy(folder, program)).toBe('Service');
  expect(printed()).toMatch(new RegExp(`warning: .* without emitDecoratorMetadata in ${main}.*${advice}`, 'u'));
});

test.each(['module', undefined])(
  "tsc's output for CommonJS does not break an ES module of the type %s",
  async (type) => {
    const folder = folderWith({
      ...decoratedProject,
      'package.json': JSON.stringify({ type }),
      'tsconfig.json': decoratedProject['tsconfig.json']!.replace('nodenext', 'commonjs'),
      'src/main.ts': `await import.meta.url; ${decoratedProject['src/main.ts']}`,
    });
    link(folder, 'node_modules/typescript', join(repositoryRoot, 'node_modules/typescript'));
    expect(await printedBy(folder, 'src/main.ts')).toMatch(decoratedPattern);
  },
);

test('a file whose image could not await an import runs as a script, with a warning', async () => {
  const files = { 'late.mjs': 'export default await 7;' };
  const main = `import n from './late.mjs'; console.log(n); ${computedImport}`;
  const file = join(folderWith({ ...files, 'package.json': '{}', 'main.ts': main }), 'main.ts');
  const printed = capturePrinted();
  expect(await printedBy(file)).toBe('7');
  expect(printed()).toMatch(/runs as one script.*a top-level `await`/u);
});

test('a source outside of rootDir is not compiled into the project', async () => {
  const folder = folderWith({
    'package.json': '{ "scripts": { "start": "tsc && node dist/main" } }',
    'tsconfig.json': '{ "compilerOptions": { "rootDir": "src", "outDir": "dist" } }',
    'src/main.ts': 'console.log(__filename);',
    'tool.config.ts': 'export default 1;',
  });
  link(folder, 'node_modules/typescript', join(repositoryRoot, 'node_modules/typescript'));
  const before = readdirSync(folder);
  expect(await printedBy(folder)).toBe('/app/dist/main.js');
  expect(readdirSync(folder)).toEqual(before);
});

test('a build is refused if it lacks the options that tsconfig.json extends', async () => {
  const folder = folderWith({ ...decoratedProject, 'package.json': '{ "scripts": { "start": "nest start" } }' });
  link(folder, 'node_modules/typescript', join(repositoryRoot, 'node_modules/typescript'));
  rmSync(join(folder, 'base.json'));
  expect(await printedBy(folder)).toMatch(/^cannot be compiled: .*base\.json/u);
});

test.each<Files>([
  { 'scripts/seed.ts': 'await 1;' },
  { 'vitest.config.ts': 'export default import.meta.url;' },
  { 'public/page.js': '', 'public/page.js.map': '{ "version": 3, "sour' },
])('the unused files %j change nothing', async (unused) => {
  const files = {
    'package.json': '{ "main": "src/main.ts" }',
    'src/main.ts': 'export default console.log(__dirname);',
  };
  expect(await printedBy(folderWith({ ...files, ...unused }))).toBe('/app/src');
});

test('a module that cannot be compiled matters only if it is loaded', async () => {
  const files = { ...listing, 'index.js': `try { ${listing['index.js']} } catch {}` };
  expect(await printedBy(folderWith({ ...files, 'b.ts': 'const = 1' }))).toBe('a');
  expect(await printedBy(folderWith({ ...files, 'routes/b.ts': 'const = 1' }))).toContain(
    'uncompiled file /app/routes',
  );
});

test.each(['b.cjs', 'b.mjs'])('a syntax error in %s names its line', async (name) => {
  expect(await printedBy(folderWith({ ...listing, [`routes/${name}`]: '\nconst = 1;' }))).toContain(`${name}:2`);
});

test('only a file of no declared format, and with the syntax of an ES module, is required as one', async () => {
  const exporting = 'export const n = 1;';
  const cases: Record<string, [code: string, printed: string]> = {
    'exporting.js': [exporting, '1'],
    'exporting.cjs': [exporting, "SyntaxError: Unexpected token 'export'"],
    'importing.cjs': ["import 'fs';", 'SyntaxError: Cannot use import statement outside a module'],
    'typed/exporting.js': [exporting, "SyntaxError: Unexpected token 'export'"],
    // As an ES module, it would already fail at `with`.
    'sloppy.js': ['with ({}) {} const = 1;', "SyntaxError: Unexpected token '='"],
  };
  const folder = folderWith({
    ...Object.fromEntries(Object.entries(cases).map(([name, [code]]) => [name, code])),
    'package.json': '{}',
    'typed/package.json': '{ "type": "commonjs" }',
    'index.js': `for (const name of ${JSON.stringify(Object.keys(cases))}) {
      try { console.log(require(__dirname + '/' + name).n); } catch (error) { console.log(String(error)); }
    }`,
  });
  expect(await printedAlone(folder)).toEqual(Object.values(cases).map(([, printed]) => printed));
});

test('linked packages load, as pnpm and workspaces install them', async () => {
  const folder = folderWith({
    'apps/api/package.json': '{}',
    'apps/api/index.js': "console.log(require('a'), require('shared'), require('a') === require('shared').a);",
    'libs/shared/package.json': '{}',
    'libs/shared/index.js': "exports.a = require('a');",
    'node_modules/.pnpm/a@1/node_modules/a/package.json': '{}',
    'node_modules/.pnpm/a@1/node_modules/a/index.js': "module.exports = [require('b')];",
    'node_modules/.pnpm/b@1/node_modules/b/index.js': 'module.exports = 2;',
  });
  for (const user of ['apps/api', 'libs/shared']) {
    link(folder, `${user}/node_modules/a`, '../../../node_modules/.pnpm/a@1/node_modules/a');
  }
  link(folder, 'node_modules/.pnpm/a@1/node_modules/b', '../../b@1/node_modules/b');
  link(folder, 'node_modules/shared', '../libs/shared');
  expect(await printedBy(folder, 'apps/api')).toBe('[ 2 ] { a: [ 2 ] } true');
});

test('an installed package that the image lacks is refused, with advice that works', async () => {
  const folder = folderWith({
    ...listing,
    'index.js': "try { require(['ra', 're'].join('')); } catch {}",
    'node_modules/rare/package.json': '{}',
    'node_modules/rare/index.js': "try { require('fs').rmSync(__filename); } catch ({ code }) { console.log(code); }",
    'mended.yaml': scenarioWith('program: ., files: [node_modules/rare]'),
  });
  expect(await printedBy(folder)).toMatch(/index.js:1:\d+ uses: .* add node_modules\/rare to `files`/u);
  expect((await run(folder, 'mended.yaml')).line['verdict']).toBe('pass');
  expect(readFileSync(join(folder, 'run/observations'), 'latin1')).toContain('EROFS');
});

test('a project with too many modules says so, and loads what `files` names', async () => {
  const { ownModulesMax } = programLimits;
  Object.assign(programLimits, { ownModulesMax: 1 });
  onTestFinished(() => void Object.assign(programLimits, { ownModulesMax }));
  expect(await printedBy(folderWith(listing))).toMatch(/ENOENT[^]*the project has over/u);
  const { line } = await run(folderWith({ ...listing, 's.yaml': scenarioWith('program: ., files: [routes]') }));
  expect(line['verdict']).toBe('pass');
});

test('a kept image follows new, edited and removed modules', async () => {
  const folder = folderWith(listing);
  // The image of a file that was just written is not kept.
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2100-01-01') });
  onTestFinished(() => void vi.useRealTimers());
  expect(await printedBy(folder)).toBe('a');

  mkdirSync(join(folder, 'routes/b'));
  for (const word of ['new', 'edited']) {
    writeFileSync(join(folder, 'routes/b/index.js'), `console.log('${word}');`);
    expect(await printedBy(folder)).toBe(`a\n${word}`);
  }
  rmSync(join(folder, 'routes/a.js'));
  expect(await printedBy(folder)).toBe('edited');

  writeFileSync(join(folder, 'routes/b/index.js'), "console.log(require('../../data/word.json'));");
  expect(await printedBy(folder)).toContain('Cannot find module');
  mkdirSync(join(folder, 'data'));
  writeFileSync(join(folder, 'data/word.json'), '"added"');
  expect(await printedBy(folder)).toBe('added');
});

test("a run replays and is explained without its project, and holds none of the project's data", async () => {
  const data = {
    '.env': 'sesame',
    'config.json': '"sesame"',
    'routes/tls.key': 'sesame',
    '.npmrc': 'sesame',
    'ecosystem.config.js': '"sesame"',
  };
  const late = 'type A = 1;\n\nsetTimeout(() => {\n  throw new Error("late");\n}, 5);';
  const files = { ...listing, ...data, 'routes/tokens/index.ts': late };
  const [folder, elsewhere] = [folderWith(files), temporaryFolder()];
  const { line, words } = await run(folder);
  expect(words).toContain('late at routes/tokens/index.ts:4:9');
  expect((await codeOf(folder)).digest).toBe((await codeOf(folderWith(files))).digest);

  cpSync(join(folder, 'run'), join(elsewhere, 'deep/moved'), { recursive: true });
  const [stored] = readdirSync(join(folder, 'run/programs'));
  expect(readFileSync(join(folder, 'run/programs', stored!), 'utf8')).not.toMatch(
    /sesame|npmrc|\.env|config\.json|tls\.key/u,
  );
  trustRuns();
  const replayed = await orreryHere(['replay', 'deep/moved'], { folder: elsewhere });
  expect(verdictLineOf(replayed.stdout)).toMatchObject({ trace: line['trace'], id: line['id'] });
  const { stdout, stderr } = await orreryHere(['why', 'deep/moved'], { folder: elsewhere });
  expect(stdout + stderr).toContain('routes/tokens/index.ts:3');
});

test.each(['secrets.js', 'credentials/db.js'])('an image with %s is not stored', async (name) => {
  const folder = folderWith({ ...listing, [name]: '' });
  expect((await run(folder)).words).toContain(`${name}, whose name suggests a secret`);
  expect(existsSync(join(folder, 'run/programs'))).toBe(false);
});

test.each([
  ["exports.table = { name: 'api_keys', columns: ['id', 'createdAt'] };", true],
  ["exports.table = { sk_live_51Habc: 'admin' };", false],
  ["exports.table = { partner: 'correct-horse-battery' };", false],
  ["exports.table = { apiKey: 'letmein' };", false],
  ["exports.all = ['letmein'];", false],
])('an image whose apiKeys.js says %s is stored: %s', async (text, isStored) => {
  const folder = folderWith({ ...listing, 'apiKeys.js': text });
  expect((await run(folder)).words.includes('If that file holds no secret, rename it')).toBe(!isStored);
  expect(existsSync(join(folder, 'run/programs'))).toBe(isStored);
});

test('a later process finds what the first found, and prints the same', async () => {
  const folder = folderWith({
    ...listing,
    'index.js': "process.on('warning', console.log); console.log(require('a').default);",
    'node_modules/a/package.json': '{ "type": "module" }',
    'node_modules/a/index.js': "export { default } from 'b';",
    'node_modules/b/package.json': '{ "type": "module" }',
    'node_modules/b/index.js': "export { default } from './inner.cjs';",
    'node_modules/b/inner.cjs': "module.exports = require('c');",
    'node_modules/c/package.json': '{ "main": "outdated" }',
    'node_modules/c/index.js': "module.exports = 'found';",
  });
  const ran = await runPrograms({}, { roles: { app: { program: folder } }, nodes: { app: 2 } });
  expect([logOf(ran, 'app-00'), logOf(ran, 'app-01')]).toEqual([['found'], ['found']]);
});

test('a bundle of format 4 runs', async () => {
  expect(await printedBy(storedProject(), 'programs/file-actions.bundle')).toBe('false db:80');
});

test('a bundle of format 3 runs', async () => {
  expect(await printedBy(storedProject(), 'programs/steps.bundle')).toBe('migrated /app/api 80');
});

test('a bundle of format 2 runs', async () => {
  const folder = storedProject();
  expect((await run(folder, 'programs/listing.yaml')).line['verdict']).toBe('pass');
  expect(readFileSync(join(folder, 'run/observations'), 'latin1')).toContain('hello, stored image');
});
