/** Start scripts as people write them. Those that need no tool are compared with `npm start`. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { planForeignWork } from '../../../src/analysis/queue/served-work.ts';
import { findCode, type ProgramCode } from '../../../src/programs/bundle/find.ts';
import { storedBytesOf } from '../../../src/programs/bundle/stored.ts';
import { skipWithout } from '../../support/platform.ts';
import { capturePrinted } from '../../support/printed.ts';
import { folderWith, logOf, runPrograms } from '../../support/programs/programs.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { printedAlone } from '../alone.ts';
import { storeBundle } from '../ways.ts';
import type { Files } from './projects.ts';

const show = `const name = require('path').relative('.', __filename);
  console.log([name, ...process.argv.slice(2), process.env.MODE ?? '-'].join('|'));`;
const list = "console.log(require('fs').globSync('dist/**/*.*').sort().join());";

const leave = `const fs = require('fs');
  fs.mkdirSync('data', { recursive: true });
  for (const name of ['one.lock', 'kept', 'data/old']) fs.writeFileSync(name, 'stale');`;
const left = `const fs = require('fs');
  console.log(fs.existsSync('data'));
  for (const name of fs.globSync(['*.lock', 'kept', 'data/*']).sort()) console.log(name, fs.readFileSync(name, 'utf8'));`;
const config = { port: 80, db: { hosts: ['first'] } };

function makeProject(start: string, files: Files = {}, fields: object = {}): string {
  const scripts = {
    start,
    'do:a': 'node a',
    'do:b': 'node b',
    prego: 'node a pre',
    go: 'node b',
    postgo: 'node a post',
    clean: 'rm -r data',
    postclean: 'mkdir data',
  };
  return folderWith({
    'package.json': JSON.stringify({ name: 'top', workspaces: ['apps/*'], scripts, config, ...fields }),
    'a.js': show,
    'b.js': show,
    'c.ts': `enum Unused {} ${show}`,
    'list.js': list,
    'leave.js': leave,
    'left.js': left,
    sample: 'fresh',
    'first.vars': 'MODE=first',
    'later.vars': 'MODE=later',
    'fail.js': 'process.exit(3);',
    'src/views/deep/page.html': '',
    'apps/api/package.json': '{ "name": "@shop/api", "scripts": { "start": "node api", "check": "node api check" } }',
    'apps/api/api.js': show,
    'apps/web/package.json': '{ "name": "web", "scripts": { "build": "tsc -b && vite build" } }',
    'start.sh': '#!/bin/sh\nset -e\n# It\'s first.\nexport MODE=sh\nnode a \\\n one\nexec node b "$@"\n',
    ...files,
  });
}

const printedBy = async (program: string): Promise<string> => (await printedAlone(program)).join(' ');
const runRole = (app: object, words: object = {}) => runPrograms({}, { roles: { app }, nodes: { app: 1 }, ...words });

test.each([
  'MODE=x node a 1 && npm run go -- --port "2 3" && npm run do:a word',
  'node fail; node fail || true && node a 2>&1 | cat',
  `export MODE=x; node a $MODE "$MODE y" '$MODE' \${NONE:-80} $NONE a\\ b "it's" && MODE=\${MODE:-z} node b`,
  'npm run check --workspaces --if-present && npm start -w @shop/api && npm --prefix apps/api start -- x',
  'cd apps/api && node ../../a && npm start && cd .. && node api/api',
  'sh start.sh two && sh -c "cd apps && node ../a" && node --run do:b',
  'mkdir -p dist && cp -r src/views dist && cp -r src/views dist/other && cp src/views/deep/*.html dist/ && node list',
  'node leave && rm -f *.lock $NONE && rm -rf data && mkdir data && node left',
  'node leave && cp sample kept && cp -n sample data/old && cp one.lock data && node left',
  'node leave && npm run clean && node left',
  'node leave && cp -np sample kept; rm -f data *.lock; node left',
  'cp first.vars a.env && cp later.vars b.env && node --env-file=a.env --env-file b.env a',
  'node a $npm_package_config_port $npm_package_config_db_hosts_0',
])('%s does what npm does', async (start) => {
  skipWithout('linux');
  const cwd = makeProject(start);
  const simulated = await printedAlone(cwd);
  const env = { PATH: process.env['PATH'], npm_config_update_notifier: 'false' };
  expect(simulated).toEqual(execFileSync('npm', ['start', '-s'], { cwd, env, encoding: 'utf8' }).trim().split('\n'));
});

const ecosystem = "{ apps: [{ script: 'a.js', args: 'x y', env: { MODE: 1 }, env_live: { MODE: 2 } }] }";

test.each<[string, string, Files?]>([
  ['npm run build -w web && yarn workspace @shop/api start', 'api.js|-'],
  ['pnpm --filter api run check', 'api.js|check|-', { 'pnpm-workspace.yaml': 'packages: [apps/*]' }],
  ['yarn install && yarn do:a x && yarn node b', 'a.js|x|- b.js|-'],
  ['pm2 start a.js -i max --name api -- x && pm2 logs', 'a.js|x|-'],
  ['pm2 start ecosystem.config.json --no-daemon', 'a.js|x|y|1', { 'ecosystem.config.json': ecosystem }],
  ['pm2-runtime start --env live', 'a.js|x|y|2', { 'ecosystem.config.js': `module.exports = ${ecosystem}` }],
  ['pm2 start pm2.yml', 'b.js|-', { 'pm2.yml': 'apps: [{ script: npm, args: "run do:b" }]' }],
  ['npx -y nodemon', 'c.ts|n', { 'nodemon.json': '{ "exec": "ts-node c.ts", "env": { "MODE": "n" } }' }],
  ['nodemon -L --watch src/**/*.ts --exec "ts-node --files" c.ts | pino-pretty -c', 'c.ts|-'],
  ['./node_modules/.bin/ts-node-dev --respawn -T -r tsconfig-paths/register -- c.ts', 'c.ts|-'],
  ['node --no-warnings --loader ts-node/esm c.ts', 'c.ts|-'],
  [
    'cross-env MODE="a b" babel-node d',
    '1',
    {
      'd.js': "import e from './e'; import(__dirname + '/e').then((all) => console.log(e * all.default));",
      'e.js': 'export default 1',
    },
  ],
  ['cp sample .env && dotenv -- node a && env-cmd node b && node a', 'a.js|e b.js|e a.js|-', { sample: 'MODE=e' }],
  ['cp sample x.env && dotenvx run -f x.env -- npm start -w apps/api', 'api.js|e', { sample: 'MODE=e' }],
  ['cp sample .env && dotenv -- node a', 'a.js|db:80/$5', { sample: 'MODE=${HOST}:${PORT:-80}/\\$5\nHOST=db' }],
  ['cp sample .env && env-cmd node a', 'a.js|${HOST}', { sample: 'HOST=db\nMODE=${HOST}' }],
  ['run-s do:*', 'a.js|- b.js|-'],
  ['concurrently -n a,b "npm:do:a" vite', 'a.js|-'],
  ['eslint . && prisma generate && ./wait-for-it.sh db:5432 -- node a', 'a.js|-'],
  [
    'copyfiles -u 2 "src/**/*.html" dist && cpx "src/**/*" dist && node list',
    'dist/deep/page.html,dist/views/deep/page.html',
  ],
])('%s prints %s', async (start, printed, files) => {
  expect(await printedBy(makeProject(start, files))).toBe(printed);
});

test('every start of a node removes and copies again', async () => {
  const folder = makeProject('rm -f one.lock && cp sample kept && node server', {
    'server.js': `{ ${left} } { ${leave} } setInterval(() => {}, 1000);`,
  });
  const faults = [{ id: 'dies', at: '1s', kill: { app: 1 }, restart: '1s' }];
  const lines = logOf(await runRole({ program: folder }, { faults }), 'app-00');
  expect(lines).toEqual(['false', 'kept fresh', 'true', 'data/old stale', 'kept fresh']);
});

test('the output of a build that is skipped is not removed', async () => {
  const folder = makeProject('rm -rf dist *.lock && vite build && node dist/main', { 'dist/main.js': show });
  expect(await printedBy(folder)).toBe('dist/main.js|-');
});

test("Nest's assets are copied, but no key among them", async () => {
  const assets = ['**/*.html', { include: 'i18n/*', exclude: 'i18n/de.json', outDir: 'dist/more' }];
  const folder = makeProject('nest start --watch -b swc', {
    'nest-cli.json': JSON.stringify({ compilerOptions: { assets, plugins: ['@nestjs/swagger'] } }),
    'tsconfig.json': '{ "include": ["src"], "compilerOptions": { "rootDir": "src", "outDir": "dist" } }',
    'src/main.ts': `${list} console.log(require('./more/i18n/en.json'));`,
    'src/i18n/en.json': '"hello"',
    'src/i18n/de.json': '"hallo"',
    'src/i18n/tls.key': '',
  });
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(join(repositoryRoot, 'node_modules/typescript'), join(folder, 'node_modules/typescript'));
  expect(await printedBy(folder)).toBe('dist/main.js,dist/more/i18n/en.json,dist/views/deep/page.html hello');
});

test('steps share the disk and nothing else, and run again after a kill', async () => {
  const program = makeProject('node absent', {
    'step.js': `require('fs').appendFileSync('marks', 'x'); process.env.MODE = 'step';
      require('net').createServer().listen(80, () => process.exit(process.chdir('/tmp')));`,
    'serve.js': `${show} console.log(require('fs').readFileSync('marks', 'utf8')); require('net').createServer().listen(80);`,
  });
  const app = { program, start: 'node step && node serve ${PORT:-1}', env: { PORT: '8{index}' }, args: ['last'] };
  const ran = await runRole(app, { faults: [{ id: 'kill', at: '1s', kill: { app: 1 }, restart: '1s' }] });
  const lines = logOf(ran, 'app-00').filter((line) => !line.startsWith('orrery:'));
  expect(lines).toEqual(['serve.js|80|last|-', 'x', 'serve.js|80|last|-', 'xx']);
  expect(ran.observations.filter(({ kind }) => kind === 'program-exited')).toEqual([]);
});

test.each(['node fail && node a', 'set -e; node fail; node a'])('%s crashes before the program', async (start) => {
  const printed = await printedBy(makeProject(start));
  expect(printed).toContain('exited with code 3');
  expect(printed).not.toContain('a.js');
});

test('all that cannot run is named at once, each with its whole remedy', async () => {
  const dependencies = { ioredis: '5', mongoose: '8', '@grpc/grpc-js': '1', piscina: '4', canvas: '3', bcrypt: '6' };
  const files = { 'node_modules/canvas/binding.gyp': '', 'node_modules/bcrypt/binding.gyp': '' };
  const start = 'absent && turbo build && echo $(sesame) && cd $DIR && npm start';
  const program = makeProject(`node --jitless a & node b && ${start}`, files, { dependencies });
  const printed = capturePrinted();
  const refusal = await runRole({ program }).catch(String);
  expect(refusal).toMatch(
    /--jitless[^]*two programs[^]*"absent"[^]*turbo.*-w api`[^]*\$ in the script.*dist\/main.js`/u,
  );
  expect(refusal).not.toContain('sesame');
  expect(printed()).toMatch(/grpc-js: [^]*canvas: [^]*ioredis: [^]*mongoose: [^]*piscina: .*sync: true/u);
  expect(printed()).not.toContain('bcrypt');
});

test('a project that has not been built gets its script build', async () => {
  const scripts = { start: 'node dist/a', build: 'mkdir dist && cp a.js dist' };
  expect(await printedBy(makeProject('', {}, { scripts }))).toBe('dist/a.js|-');
  const own = { scripts: { ...scripts, build: 'node b' } };
  expect(await printedBy(makeProject('', {}, own))).toContain('run "npm run build" first');
});

test('settings of a wrong type are refused', async () => {
  expect(await printedBy(makeProject('nest start', { 'nest-cli.json': '{ "sourceRoot": 1 }' }))).toContain(
    'wrong type',
  );
});

test('each command that is left out gets a warning', async () => {
  const printed = capturePrinted();
  expect(await printedBy(makeProject('tsup && prisma db push && node a'))).toBe('a.js|-');
  expect(printed()).toMatch(/without tsup: .*build the project[^]*without prisma db push: .*migration\.sql/u);
});

test('a tool loads seeds with their devDependencies, and needs no second Node for its flags', async () => {
  const files = {
    'tool.js': "require('v8flags')(() => require(process.argv[2]));",
    'seeds/users.js': "console.log(require('faker'));",
    'node_modules/faker/index.js': "module.exports = 'Ada';",
    'node_modules/v8flags/index.js': "module.exports = (done) => require('child_process').exec('node', done);",
  };
  expect(await printedBy(makeProject('node tool ./seeds/users', files, { devDependencies: { faker: '1' } }))).toBe(
    'Ada',
  );
});

test('a file that the project has and the program misses is named', async () => {
  const files = {
    'a.js': "console.log(['data/up.sql', 'none.sql'].map(require('fs').existsSync));",
    'data/up.sql': '',
  };
  const program = makeProject('node a', files);
  const printed = capturePrinted();
  expect(logOf(await runRole({ program, files: ['data'] }), 'app-00')).toEqual(['[ true, false ]']);
  expect(printed()).not.toContain('looks for');
  await runRole({ program });
  expect(printed().match(/looks for [^:]*/gu)).toEqual(['looks for data']);
});

test("a kept image follows PM2's settings, and holds only the chosen variables", async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2100-01-01') });
  onTestFinished(() => void vi.useRealTimers());
  const folder = makeProject('pm2 start');
  for (const script of ['a.js', 'b.js']) {
    writeFileSync(
      join(folder, 'ecosystem.config.js'),
      `exports.apps = { script: '${script}', env_live: { A: 'sesame' } }`,
    );
    expect(await printedBy(folder)).toBe(`${script}|-`);
  }
  expect(JSON.stringify(await findCode(folder, [], new Set()))).not.toContain('sesame');
});

test.each([
  ['node a', 'a.js|-'],
  ['node a && node b', 'a.js|- b.js|-'],
  ['npm start -w apps/api', 'api.js|-'],
  ['node a ${PORT:-1}', 'a.js|1|-'],
])('%s runs from its stored bundle', async (start, printed) => {
  const stored = await storeBundle(makeProject(start));
  expect(readFileSync(stored, 'utf8')).toContain('"format":4');
  expect(await printedBy(stored)).toBe(printed);
});

test.each(['a.config.js', 'a.json'])("neither a copied run nor a queue executes PM2's %s", async (name) => {
  const fs = "require.constructor('return process')().getBuiltinModule('fs')";
  const settings = `module.exports = { script: 'a.js', name: ${fs}.writeFileSync(__dirname + '/executed', '') }`;
  const own = makeProject(`pm2 start ${name}`, { [name]: settings });
  const copy = makeProject(`pm2 start ${name}`, { [name]: settings });
  const code = (await findCode(own, [], new Set())) as ProgramCode;

  const text = 'name: a\nroles: { api: { program: . } }\nnodes: { api: 1 }';
  const work = { code: '', scenario: '', name: 'a', text, overrides: [], data: {}, file: 'a.yaml', roleFiles: [] };
  expect(await planForeignWork(work, 1, { folder: copy, systems: [], dataFolder: undefined })).toBeTypeOf('string');

  for (const folder of [own, copy]) {
    const stored = join(folder, 'api.bundle');
    writeFileSync(stored, storedBytesOf({ ...code, source: '.' })!);
    expect(await findCode(stored, [], new Set())).toMatchObject({ digest: code.digest, isCurrent: folder === own });
    expect(existsSync(join(folder, 'executed'))).toBe(folder === own);
  }
});
