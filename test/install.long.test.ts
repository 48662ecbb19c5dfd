/**
 * Orrery installed by npm into an empty folder, as users do it, and the steps of docs/getting-started.md there: from a tarball on the
 * oldest supported Node, and from a git address on the newest. Each is installed once, and its tests share the project.
 *
 * What npm's cache holds is not fetched again; the rest comes from the registry that npm is configured with.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readFileSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { exitCodes } from '../src/cli/exit-codes.ts';
import { repositoryRoot } from './tidy/sources.ts';

/** What npm and git are told: nothing of the npm or the git hook that may have started this test, but whom to trust. */
const ofCallers = /^(?:npm_|GIT_|VITEST|NODE_(?!EXTRA_CA_CERTS))/u;
const environment = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !ofCallers.test(name))),
  npm_config_prefer_offline: 'true', npm_config_audit: 'false', npm_config_fund: 'false', NO_COLOR: '1',
};

const execute = (folder: string, command: string, ...words: string[]) =>
  execFileSync(command, words, { cwd: folder, env: environment, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

function tarball(folder: string): string {
  execute(repositoryRoot, 'npm', 'pack', '--silent', '--pack-destination', folder);
  return join(folder, readdirSync(folder).find((name) => name.endsWith('.tgz'))!);
}

/** A repository of the files as they are now, committed or not. */
function gitAddress(folder: string): string {
  const repository = join(folder, 'orrery');
  const listed = execute(repositoryRoot, 'git', 'ls-files', '-z', '--cached', '--others', '--exclude-standard');
  for (const path of new Set(listed.split('\0').filter((name) => name !== ''))) {
    cpSync(join(repositoryRoot, path), join(repository, path), { errorOnExist: false });
  }
  execute(repository, 'git', 'init', '--quiet');
  execute(repository, 'git', 'add', '--all');
  execute(repository, 'git', '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--quiet', '-m', 'Everything');
  return `git+file://${repository}`;
}

const scratch = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-install-'));
afterAll(() => rmSync(scratch, { recursive: true, force: true }), 300_000);

const nodes = { oldest: '20.19.0', oldestWithoutWarnings: '22.12.0', bundled: process.versions.node, newest: '26.10.0' };
const nodeFolders = new Map([[nodes.bundled, dirname(process.execPath)]]);

/** The environment of a machine with this Node. */
function environmentWith(version: string): NodeJS.ProcessEnv {
  if (!nodeFolders.has(version)) {
    const folder = join(scratch, `node-${version}`);
    mkdirSync(folder);
    writeFileSync(join(folder, 'package.json'), '{ "allowScripts": { "node": true } }\n');
    execute(folder, 'npm', 'install', `node@${version}`);
    nodeFolders.set(version, join(folder, 'node_modules', '.bin'));
  }
  const others = process.env['PATH']!.split(delimiter).filter((folder) => !folder.startsWith(repositoryRoot));
  return { ...environment, PATH: [nodeFolders.get(version), ...others].join(delimiter) };
}

/** Gives a function that runs a command line, checks its exit code, and returns all that it printed. */
const shellIn = (cwd: string, version: string) => (line: string, exitCode = 0): string => {
  const { status, stdout, stderr } = spawnSync(line, { shell: true, cwd, env: environmentWith(version), encoding: 'utf8' });
  expect(status, `${line}\n${stderr}${stdout}`).toBe(exitCode);
  return `${stderr}${stdout}`;
};

/** Unlike npx, which prefers the Node that Orrery brings, this starts on the machine's Node. */
const launcher = 'node_modules/.bin/orrery';

async function expectExplorer(cwd: string, version: string): Promise<void> {
  const ui = spawn(join(cwd, launcher), ['ui', '--port', '0'], { cwd, env: environmentWith(version), stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = once(ui, 'exit');
  try {
    const [line] = await Promise.race([once(createInterface(ui.stdout), 'line'), ended]);
    expect(line).toMatch(/^ui=http:/u);
    const address = String(line).slice('ui='.length);
    expect(await (await fetch(address)).text()).toContain('<script');
    const headers = { authorization: `Bearer ${/token=([\w-]+)/u.exec(address)?.[1]}` };
    expect(await (await fetch(new URL('/api/runs', address), { headers })).text()).toContain('"fail"');
  } finally {
    ui.kill('SIGTERM');
    await ended;
  }
}

const failed = exitCodes.fail;
const guide = readFileSync(join(repositoryRoot, 'docs', 'getting-started.md'), 'utf8');
const blocksOf = (language: string): string[] =>
  Array.from(guide.matchAll(/^```(\w+)\n(.*?)^```/gmsu)).filter((block) => block[1] === language).map((block) => block[2]!);

/** Runs the command of a `console` block of the guide, and looks for each line that it shows; `…` stands for any text. */
function expectAsShown(block: string, shell: ReturnType<typeof shellIn>): void {
  const [command, ...lines] = block.trimEnd().split('\n');
  const printed = shell(command!.slice('$ '.length), /^(?:verdict=fail|hunt=found)/mu.test(block) ? failed : 0);
  for (const part of lines.flatMap((line) => line.split('…'))) expect(printed).toContain(part.trim());
}

function applyFixOfGuide(path: string): void {
  const lines = blocksOf('diff')[0]!.trimEnd().split('\n');
  const without = (sign: string): string => lines.filter((line) => !line.startsWith(sign)).map((line) => line.slice(1)).join('\n');
  writeFileSync(path, readFileSync(path, 'utf8').replace(without('+'), without('-')));
}

describe.each([
  ['a tarball', nodes.oldest, tarball, { template: 'learning', name: 'averaging', cause: 'Update' }],
  ['a git address', nodes.newest, gitAddress, { template: 'raft', name: 'bank', cause: 'Deposit' }],
])('from %s on Node %s', (_, version, sourceIn, { template, name, cause }) => {
  const project = join(scratch, `project-${version}`);
  const shell = shellIn(project, version);
  let [installed, tested] = ['', ''];

  beforeAll(() => {
    mkdirSync(project);
    // Without --prefix, npm would install into a folder above that happens to have a package.json or node_modules.
    installed = shell(`npm install --prefix . "${sourceIn(scratch)}"`);
    shell('npx --no-install orrery init --with-bug');
    shell('npm install');
    // Else npm's scripts and npx would run on the Node that Orrery brings.
    if (version === nodes.newest) rmSync(join(project, 'node_modules', '.bin', 'node'));
    tested = shell('npm run check && npm test');
  }, 1_200_000);

  test('install and init make a project that passes its type check and its tests', () => {
    expect(shell('node --version')).toBe(`v${version}\n`);
    expect(installed.includes('EBADENGINE')).toBe(version === nodes.oldest);
    expect(tested).toContain('pass 2');
  });

  test('run, hunt, shrink, why and ui show the bug as the guide does, and its fix ends it', async () => {
    const blocks = blocksOf('console');
    expect(blocks.map((block) => block.split(/\s/u)[3])).toEqual(['run', 'hunt', 'shrink', 'run', 'why', 'hunt']);
    for (const block of blocks.slice(0, -1)) expectAsShown(block, shell);
    await expectExplorer(project, version);
    applyFixOfGuide(join(project, 'src', 'ids.ts'));
    expectAsShown(blocks.at(-1)!, shell);
  });

  test(`the template ${template} is clean, and its bug is found, shrunk and explained`, () => {
    const [clean, buggy] = [shellIn(join(project, 'clean'), version), shellIn(join(project, 'buggy'), version)];
    shell(`${launcher} init clean --template ${template} && ${launcher} init buggy --template ${template} --with-bug`);
    expect(clean('npm run check && npm test && npm run hunt -- --seeds 1..100')).toContain('hunt=clean');
    expect(buggy('npm run check && npm start')).toContain('verdict=pass');
    const [seed] = /--seed \d+/u.exec(buggy('npm run hunt -- --seeds 1..20', failed))!;
    const shrunk = buggy(`../${launcher} shrink scenarios/${name}.yaml ${seed} --out small.yaml`);
    expect(shrunk).toMatch(/shrink=minimal \S+ faults=\d+\.\.[01] nodes=5\.\.[234] /u);
    expect(buggy(`../${launcher} why small.yaml`)).toContain(cause);
  });

  test.each([nodes.oldestWithoutWarnings, nodes.bundled])('on Node %s npm accepts all engines, and the main job runs', (other) => {
    const there = shellIn(project, other);
    there('npm ci --dry-run --engine-strict');
    const printed = there(`${launcher} run node_modules/orrery/scenarios/kill-five-workers.yaml --quiet`);
    expect(printed).toMatch(/^verdict=pass scenario=kill-five-workers /u);
  });

  test('that check of engines does refuse the oldest Node', () => {
    expect(shellIn(project, nodes.oldest)('npm ci --dry-run --engine-strict', 1)).toContain('EBADENGINE');
  });

  test('a copy of an example runs', () => {
    cpSync(join(project, 'node_modules', 'orrery', 'dist', 'examples', 'ring'), join(project, 'ring'), { recursive: true });
    expect(shell('npx --no-install orrery run ring/lossy-ring.yaml --quiet')).toMatch(/^verdict=pass scenario=lossy-ring /u);
  });
});
