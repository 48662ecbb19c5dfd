/** A run folder holds no ignored file that its run did not read, names the others, and replays without its project. */
import { cpSync, mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orrery, verdictLineOf } from '../end-to-end/orrery-process.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { folderWith } from '../support/programs/programs.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { trustRuns } from '../support/trust-runs.ts';
import { filesWith } from '../support/values/secret-search.ts';
import { repositoryRoot } from '../tidy/sources.ts';

type Files = Readonly<Record<string, string>>;

const unread = 'never-looked-at';
const scenarioWith = (words: string): string =>
  `name: s\nroles: { app: { ${words} } }\nnodes: { app: 1 }\nexpect: [{ sometimes: program-exited }]`;
const common: Files = {
  '.gitignore': 'local/\ndist\nnode_modules\n.env',
  'package.json': '{}',
  's.yaml': scenarioWith('program: ./main.js, env: { MODE: a }'),
  'local/a.js': "'use strict'; console.log('loaded a', new Error().stack, (function () { return this; })());",
  'local/b.js': `console.log(\`loaded b\n// ${unread}\`, 'rare');`,
};
const image = "const name = './local/' + process.env.MODE; require(name);";
const script = "if (process.env.MODE === 'b') require('./local/b.js'); else require('./local/a.js');";
const built = Array.from({ length: 30 }, (_, index) => `dist/part${index}/index.js`);

async function run(folder: string, command = orreryHere) {
  const { stdout, stderr } = await command(['run', 's.yaml', '--no-report', '--out', 'run'], { folder });
  expect(stdout, stderr).not.toContain('verdict=invalid');
  expect(filesWith(join(folder, 'run'), Buffer.from(unread))).toEqual([]);
  return { line: verdictLineOf(stdout), stderr, named: /git ignores, .*: (.*)\.\n/u.exec(stderr)?.[1] };
}

function copyRun(folder: string): string {
  trustRuns();
  const elsewhere = temporaryFolder();
  cpSync(join(folder, 'run'), join(elsewhere, 'run'), { recursive: true });
  return elsewhere;
}

test.each<[string, Files, string | undefined]>([
  ['an image that loads none', { 'main.js': 'if (process.env.X) require(process.env.X);' }, undefined],
  ['an image', { 'main.js': image, 'local/secrets.js': `// ${unread}`, 'local/bad.ts': `a ${unread}(` }, 'local/a.js'],
  ['a branch of a script', { 'main.js': script }, 'local/a.js'],
  [
    'a pattern of a script',
    {
      'main.js': "require('./local/' + process.env.MODE + '.js'); exports.f = () => require('./local/é.json');",
      'local/é.json': `"${unread}"`,
    },
    'local/a.js',
  ],
  [
    'ES modules',
    {
      'package.json': '{ "type": "module" }',
      'main.js': "import './local/a.js'; await (process.env.X ? import('./local/b.js') : import('./local/c.ts'));",
      'local/b.js': `export function get() { return '${unread}'; } export const b = await get();`,
      'local/c.ts': 'export const c: number = Date.now();',
    },
    'local/a.js, local/c.ts',
  ],
  [
    'files that are listed, read and changed',
    {
      's.yaml': scenarioWith('program: ./main.js, files: [local, .env]'),
      '.env': `A=${unread}`,
      'local/log': 'first line',
      'main.js': `const fs = require('fs');
        console.log(fs.readdirSync('local'), fs.statSync('local/b.js').size, fs.readFileSync('local/a.js'));
        fs.appendFileSync('local/log', 'more');`,
    },
    'local/a.js, local/log',
  ],
  [
    'TypeScript in an image',
    {
      'main.js': `${image} require(name + '2.ts');`,
      'local/a2.ts': 'console.log(2 as number)',
      'local/c.ts': `f('${unread}')`,
    },
    'local/a.js, local/a2.ts',
  ],
  [
    'a project that Orrery builds',
    {
      's.yaml': scenarioWith('program: ., env: { MODE: a }'),
      'package.json': '{ "scripts": { "start": "tsc && node dist/main.js" } }',
      'tsconfig.json':
        '{ "compilerOptions": { "module": "commonjs", "rootDir": "src", "outDir": "dist" }, "include": ["src"] }',
      'src/main.ts': image,
      'src/local/a.ts': 'export const a = 1;',
      'src/local/b.ts': `export const b = '${unread}';`,
      'dist/stale.js': `// ${unread}`,
    },
    'src/local/a.ts',
  ],
  [
    'the output of a build, and a package',
    {
      ...Object.fromEntries(built.map((name) => [name, "require('p');"])),
      'node_modules/p/index.js': '',
      'main.js': `for (const name of ${JSON.stringify(built)}) require(__dirname + '/' + name);`,
    },
    '30 files in dist/',
  ],
])('%s', async (_, files, expected) => {
  const folder = folderWith({ ...common, ...files });
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  symlinkSync(join(repositoryRoot, 'node_modules/typescript'), join(folder, 'node_modules/typescript'));
  const { line, stderr, named } = await run(folder);
  expect([line['verdict'], named], stderr).toEqual(['pass', expected]);

  const same = { verdict: 'pass', trace: line['trace'], id: line['id'] };
  const replayed = await orreryHere(['replay', 'run'], { folder: copyRun(folder) });
  expect(verdictLineOf(replayed.stdout), replayed.stderr).toMatchObject(same);

  rmSync(join(folder, '.gitignore'));
  expect(verdictLineOf((await orreryHere(['run', 's.yaml', '--no-report'], { folder })).stdout)).toMatchObject(same);
});

test.each([image, script])('a variant of %s takes an unread file from the project, or says why not', async (main) => {
  const scenario = common['s.yaml']!.replace('program-exited', 'rare');
  const folder = folderWith({ ...common, 'main.js': main, 's.yaml': scenario });
  await run(folder);

  const variant = ['run', 'run/scenario.resolved.yaml', '--no-report', '--set', 'roles.app.env.MODE=b'];
  expect((await orreryHere(variant, { folder })).stderr).toMatch(/VACUOUS[^]*reveal them: local\/b\.js\./u);
  expect((await orreryHere(variant, { folder: copyRun(folder) })).stderr).toMatch(/folder lacks \S*local\/b\.js/u);
});

test('a role keeps the ignored files that it has imported or read', async () => {
  const folder = folderWith({
    ...common,
    'package.json': '{ "type": "module" }',
    's.yaml': 'name: s\nroles: { app: ./app.js }\nnodes: { app: 1 }\nexpect: [{ sometimes: began }]',
    'local/a.txt': 'a',
    'local/b.txt': unread,
    'app.js': `import { readFileSync } from 'node:fs';
      import { protocol, role } from ${JSON.stringify(join(repositoryRoot, 'src/index.ts'))};
      const [a, b] = [new URL('./local/a.txt', import.meta.url), new URL('./local/b.txt', import.meta.url)];
      await (readFileSync(a).length > 1 ? import('./local/b.js') : import('./local/a.js'));
      export default role('app', {
        protocol: protocol('p', { messages: {}, observations: { began: {} } }),
        state: {}, start: (node) => node.observe('began', {}),
      });`,
  });
  const { line, named, stderr } = await run(folder, orrery);
  expect([line['verdict'], named], stderr).toEqual(['pass', 'local/a.js, local/a.txt']);
  expect(
    (await orrery(['replay', 'run'], { folder: copyRun(folder), environment: { ORRERY_TRUST_RUN: '1' } })).stderr,
  ).toContain('The replay agreed');
});
