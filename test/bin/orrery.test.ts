/**
 * The launcher, tried as an older Node starts it: same arguments, streams, exit code and signals.
 *
 * Each test copies the launcher into a folder of its own, beside a small command line that says what
 * it was given. The older Node is whatever the machine has besides ours; without one, those tests
 * are skipped.
 */
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, globSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { preloadFlag } from '../support/fake-runtime.ts';
import { skipWithout } from '../support/platform.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const commandLine = `
export async function main(argv) {
  if (argv[0] === 'wait') {
    process.on('SIGINT', () => { process.stdout.write('interrupted '); clearInterval(timer); process.exitCode = 130; });
    const timer = setInterval(() => {}, 1000);
    process.stdout.write('ready ');
    return 0;
  }
  if (argv[0] === 'die') process.kill(process.pid, 'SIGKILL');
  process.stdout.write(JSON.stringify({ argv, version: process.versions.node, from: import.meta.url }));
  return Number(argv.at(-1));
}
`;

const oldNode = findOldNode();
const noOldNode = 'this machine has no Node older than 26';
let folder = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'orrery-launcher-'));
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

/** A Node from PATH that is too old for Orrery. */
function findOldNode(): string | undefined {
  for (const place of (process.env['PATH'] ?? '').split(delimiter)) {
    const node = join(place, 'node');
    if (!existsSync(node)) continue;
    const major = Number.parseInt(execFileSync(node, ['--version'], { encoding: 'utf8' }).slice(1), 10);
    if (major < 26) return node;
  }
  return undefined;
}

/** Lays out an Orrery under `root`, a checkout or an installed package, and names its launcher. */
function layOut(root: string, built: boolean): string {
  const code = join(root, built ? 'dist' : 'src', 'cli');
  mkdirSync(code, { recursive: true });
  cpSync(join(repositoryRoot, 'bin'), join(root, 'bin'), { recursive: true });
  writeFileSync(join(root, 'package.json'), '{ "type": "module" }');
  writeFileSync(join(code, built ? 'main.js' : 'main.ts'), commandLine);
  const cache = join(code, '..', 'platform', 'code-cache');
  mkdirSync(cache, { recursive: true });
  writeFileSync(join(cache, built ? 'loader.js' : 'loader.ts'), 'export const importModule = (url) => import(url);');
  return join(root, 'bin', 'orrery.mjs');
}

function linkBundledNode(): void {
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  for (const path of globSync('node_modules/node-*{x64,arm64}', { cwd: repositoryRoot })) {
    symlinkSync(join(repositoryRoot, path), join(folder, path));
  }
}

describe('under a Node that is new enough', () => {
  test('a script imports the entry points in a checkout that was never built', () => {
    cpSync(join(repositoryRoot, 'bin'), join(folder, 'bin'), { recursive: true });
    symlinkSync(join(repositoryRoot, 'src'), join(folder, 'src'), 'junction');
    writeFileSync(join(folder, 'script.mjs'), "import { role } from 'orrery'; console.log(typeof role);");
    const printed = execFileSync(process.execPath, ['bin/orrery-node.mjs', 'script.mjs'], { cwd: folder });
    expect(printed.toString()).toBe('function\n');
  });

  test('a package that was installed without being built says so', () => {
    const root = join(folder, 'node_modules', 'orrery');
    const launcher = layOut(root, true);
    rmSync(join(root, 'dist'), { recursive: true });
    const { status, stderr } = spawnSync(process.execPath, [launcher, '--help'], { encoding: 'utf8' });
    expect(stderr).toMatch(/^This copy of Orrery was installed without being built: .*--ignore-scripts\.\n$/u);
    expect(status).toBe(2);
  });

  test('the command line of the checkout runs in the same process', () => {
    const launcher = layOut(folder, false);
    const result = spawnSync(process.execPath, [launcher, 'a b', '7'], { encoding: 'utf8' });
    const told = JSON.parse(result.stdout) as { argv: string[]; from: string };
    expect({ status: result.status, argv: told.argv }).toEqual({ status: 7, argv: ['a b', '7'] });
    expect(told.from).toMatch(/\/src\/cli\/main\.ts$/u);
  });

  test('an installed package runs what was built, even where sources lie beside it', () => {
    const root = join(folder, 'node_modules', 'orrery');
    layOut(root, true);
    mkdirSync(join(root, 'src', 'cli'), { recursive: true });
    writeFileSync(join(root, 'src', 'cli', 'main.ts'), 'throw new Error("the sources were read");');
    const result = spawnSync(process.execPath, [join(root, 'bin', 'orrery.mjs'), '0'], { encoding: 'utf8' });
    expect({ status: result.status, stderr: result.stderr }).toEqual({ status: 0, stderr: '' });
  });
});

describe('under another runtime or installer', () => {
  const asBun = "process.versions.bun = '1.5.0';";
  const asDeno = (state: string) =>
    `process.versions.deno = '2.9.6'; globalThis.Deno = { permissions: { querySync: () => ({ state: '${state}' }) } };`;
  const asYarn = (api: string) => `process.getBuiltinModule('node:module').findPnpApi = () => ${api};`;
  const start = (fake: string, ...words: string[]) =>
    spawnSync(process.execPath, [preloadFlag(fake), ...words], { encoding: 'utf8' });

  function expectRefusal({ status, stdout, stderr }: ReturnType<typeof start>, remedy: string): void {
    expect({ status, stdout }).toEqual({ status: 2, stdout: '' });
    expect(stderr.split('\n')).toEqual([expect.stringContaining(remedy), '']);
  }

  test.each([
    ['Bun', asBun],
    ['Deno', asDeno('granted')],
  ])('%s hands both commands to the bundled Node, without its own flags', (_, fake) => {
    const launcher = layOut(folder, false);
    linkBundledNode();
    const exitUnlessNode = 'if (process.versions.bun ?? process.versions.deno) process.exit(1);';
    writeFileSync(join(folder, 'src/cli/main.ts'), exitUnlessNode + commandLine);
    expect(start(fake, launcher, '23').status).toBe(23);
    const asked = start(
      fake,
      join(folder, 'bin/orrery-node.mjs'),
      '-p',
      'process.versions.bun ?? process.versions.deno',
    );
    expect(asked.stdout).toBe('undefined\n');
  });

  test.each([
    ['Bun without a bundled Node', asBun, 'this is Bun 1.5.0: install it from https://nodejs.org and use "npx orrery"'],
    ['Deno without permissions', asDeno('prompt'), 'use "deno run -A"'],
    ["Yarn's Plug'n'Play", asYarn('({})'), 'run "yarn config set nodeLinker node-modules"'],
  ])('%s gets one line with the remedy', (_, fake, remedy) => {
    expectRefusal(start(fake, layOut(folder, false), '0'), remedy);
  });

  test('a copy that Yarn did not install runs in a script of Yarn', () => {
    expect(start(asYarn('null'), layOut(folder, false), '23').status).toBe(23);
  });

  test('a missing dependency gets one line with the remedy', () => {
    const launcher = layOut(folder, false);
    writeFileSync(join(folder, 'src/cli/main.ts'), "import 'commander';");
    expectRefusal(start('', launcher), 'needs the package commander, which is not installed: run "npm install"');
  });

  test('a bundled Node that the system cannot start gets one line with the remedy', () => {
    skipWithout('linux');
    const launcher = layOut(folder, false);
    const bundled = join(folder, 'node_modules', `node-linux-${process.arch}`);
    mkdirSync(bundled, { recursive: true });
    writeFileSync(join(bundled, 'package.json'), '{ "version": "26.0.0", "bin": { "node": "node" } }');
    // Its interpreter is missing, as the loader of glibc is on Alpine.
    writeFileSync(join(bundled, 'node'), '#!/absent\n', { mode: 0o755 });
    expectRefusal(start(asBun, launcher), 'install Node 26 or later for this system');
  });
});

describe('under an older Node', () => {
  beforeEach(() => skipWithout('signals'));

  test('the same command runs under the bundled one, also when that is hoisted', ({ skip }) => {
    skip(oldNode === undefined, noOldNode);
    const launcher = layOut(join(folder, 'node_modules', 'orrery'), true);
    linkBundledNode();
    const result = spawnSync(oldNode!, [launcher, '--flag', 'ünïcode', '23'], { encoding: 'utf8' });
    const told = JSON.parse(result.stdout) as { argv: string[]; version: string };
    expect(told.argv).toEqual(['--flag', 'ünïcode', '23']);
    expect(told.version).toMatch(/^26\./u);
    expect(result.status).toBe(23);
  });

  test('orrery-node is the bundled one', ({ skip }) => {
    skip(oldNode === undefined, noOldNode);
    layOut(folder, false);
    linkBundledNode();
    const words = [join(folder, 'bin', 'orrery-node.mjs'), '-e', 'process.exit(parseInt(process.versions.node))'];
    expect(spawnSync(oldNode!, words).status).toBe(26);
  });

  test('a signal reaches the command line, which decides what it means', async ({ skip }) => {
    skip(oldNode === undefined, noOldNode);
    const launcher = layOut(folder, false);
    linkBundledNode();
    const child = spawn(oldNode!, [launcher, 'wait'], { stdio: ['ignore', 'pipe', 'inherit'] });
    let output = '';
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      if (output === '') child.kill('SIGINT');
      output += text;
    });
    const code = await new Promise((resolve) => child.on('close', resolve));
    expect({ code, output }).toEqual({ code: 130, output: 'ready interrupted ' });
  });

  test('a command line that a signal ended is reported as ended by it', ({ skip }) => {
    skip(oldNode === undefined, noOldNode);
    const launcher = layOut(folder, false);
    linkBundledNode();
    expect(spawnSync(oldNode!, [launcher, 'die']).signal).toBe('SIGKILL');
  });

  test('SIGKILL ends the command line too, which hears nothing of it', async ({ skip }) => {
    skip(oldNode === undefined, noOldNode);
    const launcher = layOut(folder, false);
    linkBundledNode();
    const child = spawn(oldNode!, [launcher, 'wait'], { stdio: ['ignore', 'pipe', 'inherit'] });
    child.stdout.once('data', () => child.kill('SIGKILL'));
    // The pipe is closed when both processes are gone, since the command line holds it as well.
    expect(await once(child, 'close')).toEqual([null, 'SIGKILL']);
  });

  test('without a bundled Node it says in one sentence what to install', ({ skip }) => {
    skip(oldNode === undefined, noOldNode);
    const result = spawnSync(oldNode!, [layOut(folder, false), '--help'], { encoding: 'utf8' });
    expect({ status: result.status, stdout: result.stdout }).toEqual({ status: 2, stdout: '' });
    expect(result.stderr).toMatch(/^Orrery needs Node 26 or later and this is v\d+\.\d+\.\d+: install it[^\n]*\n$/u);
  });
});
