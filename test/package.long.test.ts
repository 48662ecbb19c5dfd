/**
 * The package as others get it: packed, unpacked into somebody else's project, and run from there.
 *
 * Dependencies are linked from this checkout; test/install has real installs.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, globSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse } from 'es-module-lexer';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { pageFiles } from '../src/explorer/page-files.ts';
import { hasCompilers } from './api/c/compiler.ts';
import { expectExampleToCarryMessages } from './api/c/example.ts';
import { importPaths } from './compatibility/public-surface.ts';
import { publicValuesProgram } from './compatibility/public-values.ts';
import { brokenLinks, readPages } from './docs/pages.ts';
import { installPackage } from './end-to-end/deployed/packed-package.ts';
import { writeEmbeddingProject } from './support/live/embedding-project.ts';
import { writeLiveNetwork } from './support/live/live-network-folder.ts';
import { writeExamples } from './support/releases/public-names.ts';
import { testSeed } from './support/seed.ts';

const root = fileURLToPath(new URL('..', import.meta.url));
const project = mkdtempSync(join(tmpdir(), 'orrery-project-'));
const installed = join(project, 'node_modules', 'orrery');

/** A role of somebody's own, written against the package's public paths. */
const role = `
import { act, defineProtocol, defineRole, observe, roleSetup, satisfied } from 'orrery';

const ticked = { name: 'a clock ticked', kind: 'sometimes' as const, watches: ['tick'], start: () => null, observe: () => satisfied };
const protocol = defineProtocol({
  name: 'ticking', about: 'Ticks.', version: 1, transport: 'stream', tolerates: { crash: 'all', byzantine: 'all' },
  messages: [], records: { tick: 'a clock ticked' }, invariants: [], phrases: [ticked], measures: [],
});
type Context = { readonly ticks: number };
const tick = act<Context, { type: string }>(({ context }) => ({
  context: { ticks: context.ticks + 1 }, commands: [observe('tick', { ticks: context.ticks + 1 })],
}));
export default defineRole({
  name: 'ticker', about: 'Ticks three times.', protocols: [protocol], knows: [], tasks: [], concludes: true,
  machine: roleSetup<Context, { type: string }>()
    .extend({ guards: { enough: ({ context }) => context.ticks >= 3 }, delays: { second: 1_000 } })
    .createMachine({
      context: { ticks: 0 }, initial: 'ticking',
      states: {
        ticking: { after: { second: [{ guard: 'enough', target: 'done' }, { target: 'ticking', reenter: true, actions: tick }] } },
        done: { type: 'final' },
      },
    }),
});
`;

const scenario = `
name: ticking
about: A clock ticks in somebody else's project.
nodes: { ticker: 2 }
roles: { ticker: ./ticker.ts }
expect:
  - sometimes: a clock ticked
`;

/** A test of the same role, as its author would write it; plain Node runs it, since any test runner may. */
const propertyTest = `
import * as fc from 'fast-check';
import { actorHarness, assertScenario, checkLinearizable, historyOf, runScenario, valuesOf } from 'orrery/testing';
import { Count } from 'orrery';
import ticker from './ticker.ts';

fc.configureGlobal({ seed: ${testSeed} });
await fc.assert(fc.property(valuesOf(Count), (seed) => actorHarness(ticker, { seed }).pass(10_000).finished));
await assertScenario({ scenario: 'ticking.yaml', faults: { kinds: ['pause'], nodes: ['ticker-00'], untilMs: 500 } }, { numRuns: 3 });
const run = await runScenario('ticking.yaml', { roles: [ticker] });
const history = historyOf(run.observations, ({ kind, node }) =>
  (kind === 'tick' ? { kind: 'invoke', client: node, operation: 'tick' } : undefined));
const clock = { start: 0, apply: (state: number) => ({ state: state + 1, result: state }), key: String, sameResult: Object.is };
const { verdict } = checkLinearizable(history.slice(0, 1), clock);
console.log([run.verdict, run.observations.filter(({ kind }) => kind === 'tick').length, verdict].join(' '));
`;

/** Starts a node, asks it for its status, and stops it. */
const liveProgram = `
import { NodeClient } from 'orrery/client';
import { runNode } from 'orrery/live';

const stop = new AbortController();
const address = Promise.withResolvers<string>();
const write = (line: string): void => {
  const found = /metrics at (\\S+)/u.exec(line)?.[1];
  if (found !== undefined) address.resolve(found);
};
const flags = { control: '127.0.0.1:0', log: 'text', logLevel: 'info' };
const running = runNode({ config: process.argv[2], flags, write, signal: stop.signal });
const { role } = await new NodeClient(await address.promise).status();
stop.abort();
console.log(role, (await running).how);
`;

/** A module that takes every public name, types too, from its entry point. */
function publicImports(): string {
  const statements = Object.entries(importPaths()).map(([path, names], index) => {
    const renamed = names.map((name) => `${name} as ${name}_${index}`);
    return `export type { ${renamed.join(', ')} } from '${path}';`;
  });
  return statements.join('\n');
}

describe('the packed package', () => {
  beforeAll(() => {
    installPackage(project, ['@types/node', 'fast-check', 'vitest']);
    writeFileSync(join(project, 'package.json'), '{ "name": "somebody", "type": "module" }\n');
    writeFileSync(join(project, 'ticker.ts'), role);
    writeFileSync(join(project, 'ticking.yaml'), scenario);
    writeFileSync(join(project, 'ticker.test.ts'), propertyTest);
    cpSync(join(root, 'scenarios'), join(project, 'scenarios'), { recursive: true });
  });

  afterAll(() => rmSync(project, { recursive: true, force: true }));

  test('holds built code and no sources, tests or machine paths', () => {
    const held = ['LICENSE', 'README.md', 'assets', 'bin', 'dist', 'package.json', 'scenarios'];
    expect(readdirSync(installed)).toEqual(expect.arrayContaining(held));
    expect(readdirSync(installed)).not.toContain('src');
    expect(readdirSync(installed)).not.toContain('test');
  });

  test('brings its documents, with all that they show or link', () => {
    expect([...readPages(installed).keys()]).toEqual([...readPages(root).keys()]);
    expect(brokenLinks(installed)).toEqual([]);
  });

  test('can load every package that its code imports, with the exports that the package has in a checkout', () => {
    const files = globSync('dist/**/*.js', { cwd: installed, exclude: ['dist/{node_modules,page,pages}'] });
    const imports = files.flatMap((file) => parse(readFileSync(join(installed, file), 'utf8'))[0]);
    const isOther = /^(?:\.|node:|orrery|effect|@matrixai)/u;
    const names = [...new Set(imports.flatMap(({ specifier }) => specifier ?? []))].filter(
      (name) => !isOther.test(name),
    );
    const script = `for (const name of ${JSON.stringify(names)}) {
      console.log(name, Object.keys(await import(name)).filter((key) => key !== 'module.exports').join());
    }`;
    const { stdout, stderr } = plainNode(script, join(installed, 'dist'));
    expect(stdout, stderr).toBe(plainNode(script, root).stdout);
    expect(stdout).toMatch(/^libp2p .*createLibp2p/mu);
    expect(stdout.trimEnd().split('\n')).toHaveLength(names.length);
  });

  test('names its bundled libraries, and what they contain, in the SBOM and the notices', () => {
    const read = (name: string): string => readFileSync(join(installed, 'dist', name), 'utf8');
    const { dependencies } = JSON.parse(readFileSync(join(root, 'tools/bundled/package.json'), 'utf8'));
    const components: { purl: string; properties: object[] }[] = JSON.parse(read('sbom.cdx.json')).components;
    for (const name of [...Object.keys(dependencies), 'd3-scale', 'multiformats', 'pg-protocol']) {
      const component = components.find(({ purl }) => decodeURIComponent(purl).startsWith(`pkg:npm/${name}@`));
      expect(component?.properties, name).toContainEqual({ name: 'orrery:bundled-in', value: 'dist/node_modules' });
      expect(read('THIRD-PARTY-NOTICES.txt')).toContain(`\n${name}@`);
    }
  });

  test('gives every public value to `import` and to `require`', () => {
    writeFileSync(join(project, 'public.mjs'), publicValuesProgram(join(installed, 'dist')));
    expect(plainNode("import './public.mjs';")).toMatchObject({ stderr: '', status: 0 });
  });

  test.each(['kernel/time', 'protocols/chain/simplex/rules', 'scenario/load'])('keeps %s private', (module) => {
    expect(existsSync(join(installed, 'dist', `${module}.js`))).toBe(true);
    expect(plainNode(`import 'orrery/${module}';`).stderr).toContain('ERR_PACKAGE_PATH_NOT_EXPORTED');
  });

  test('has the types for all public names, for the examples of its API, and for files of earlier users', () => {
    const folder = join(project, 'typed');
    writeExamples(folder);
    for (const commit of ['1f64f5b0', '25e50ced', '2926bbf9']) {
      cpSync(join(root, 'test/compatibility/stored', commit, 'src'), join(folder, commit), { recursive: true });
    }
    writeFileSync(join(folder, 'public.ts'), publicImports());
    writeFileSync(join(folder, 'live-program.ts'), liveProgram);
    writeEmbeddingProject(folder, 'module');
    const config = {
      extends: join(root, 'tsconfig.json'),
      compilerOptions: { paths: {}, incremental: false, tsBuildInfoFile: null },
      include: ['.'],
    };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config));
    const words = [join(root, 'node_modules/typescript/bin/tsc'), '-p', folder, '--singleThreaded'];
    expect(spawnSync(process.execPath, words, { encoding: 'utf8' })).toMatchObject({ stdout: '', status: 0 });
  });

  test('has types for orrery/ml and orrery/testing that need no skipLibCheck', () => {
    const folder = mkdtempSync(join(project, 'checked-'));
    writeFileSync(
      join(folder, 'main.ts'),
      "export * as ml from 'orrery/ml';\nexport * as testing from 'orrery/testing';\n",
    );
    const compilerOptions = { module: 'nodenext', strict: true, noEmit: true, skipLibCheck: false, types: ['node'] };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
    const words = [join(root, 'node_modules/typescript/bin/tsc'), '-p', folder, '--singleThreaded'];
    expect(spawnSync(process.execPath, words, { encoding: 'utf8' })).toMatchObject({ stdout: '', status: 0 });
  });

  test('runs the examples of its API in plain Node', () => {
    const folder = join(project, 'api');
    const imports = writeExamples(folder).map((file) => `await import('./${file}');`);
    const script = [`(await import('fast-check')).configureGlobal({ seed: ${testSeed} });`, ...imports].join('\n');
    expect(plainNode(script, folder)).toMatchObject({ stderr: '', status: 0 });
  });

  test('lets a program run a live node and ask it', async () => {
    const { folder } = await writeLiveNetwork(mkdtempSync(join(project, 'network-')), {});
    writeFileSync(join(folder, 'program.ts'), liveProgram);
    const ended = spawnSync(process.execPath, ['program.ts', 'bootstrap-00.yaml'], { cwd: folder, encoding: 'utf8' });
    expect(ended.stdout, ended.stderr).toBe('bootstrap stopped\n');
  });

  const tsx = join(root, 'node_modules/tsx/dist/cli.mjs');

  test.for([
    ['node', 'module', ['guest.ts']],
    ['tsx', 'module', [tsx, 'guest.ts']],
    ['tsx', 'commonjs', [tsx, 'main.ts']],
  ] as const)('embeds a node under %s in a project of the type %s, which ends by itself', ([, type, words]) => {
    const ended = spawnSync(process.execPath, words, { cwd: writeEmbeddingProject(project, type), encoding: 'utf8' });
    expect(ended).toMatchObject({ stdout: 'Mars\n', stderr: '', status: 0 });
  });

  test.skipIf(!hasCompilers)('brings a C client whose example sends and receives a message (needs a C compiler)', () =>
    expectExampleToCarryMessages(installed),
  );

  test('embeds nodes under vitest', () => {
    const cwd = writeEmbeddingProject(project, 'module');
    const words = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--testTimeout=0'];
    const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd, encoding: 'utf8' });
    expect(status, stdout + stderr).toBe(0);
  });

  test('embeds one copy of a module, by `require` and `import`', () => {
    const script = "import('orrery').then(({ act }) => console.log(act === require('orrery').act))";
    const cwd = writeEmbeddingProject(project, 'commonjs');
    writeFileSync(join(cwd, 'both.cjs'), script);
    for (const words of [['both.cjs'], [tsx, 'both.cjs']]) {
      expect(spawnSync(process.execPath, words, { cwd, encoding: 'utf8' })).toMatchObject({ stdout: 'true\n' });
    }
  });

  test.for([
    ['orrery', 'effect/Schema'],
    ['effect/Schema', 'orrery'],
  ])('shares Effect with a CommonJS project under tsx that requires %s and then %s', ([first]) => {
    const isShared = "require('orrery').Schema.String === require('effect/Schema').String";
    const cwd = writeEmbeddingProject(project, 'commonjs');
    writeFileSync(join(cwd, 'shared.ts'), `require('${first}'); console.log(${isShared}); require('orrery/live');`);
    const { stdout, stderr } = spawnSync(process.execPath, [tsx, 'shared.ts'], { cwd, encoding: 'utf8' });
    expect(stdout).toBe('true\n');
    expect(stderr).toMatch(first === 'orrery' ? /^$/u : /begin the program with import 'orrery'/u);
  });

  test('checks the model of a built-in system by the name of its example', () => {
    const { stdout, stderr } = run(
      'check',
      'node_modules/orrery/dist/examples/simplex.ts',
      '--states',
      '20',
      '--quiet',
    );
    expect(stdout, stderr).toMatch(/ model=simplex unique=[1-9]/u);
  });

  test('brings examples that run where a user copies them', () => {
    cpSync(join(installed, 'dist', 'examples'), join(project, 'examples'), { recursive: true });
    const ring = run('run', 'examples/ring/lossy-ring.yaml', '--quiet', '--no-report');
    expect(ring.stderr).toBe('');
    expect(ring.stdout).toMatch(/^verdict=pass scenario=lossy-ring /u);
    const paths = run('check', 'examples/two-phase-commit.ts', '--quiet');
    expect(`${paths.stderr}${paths.status}`).toBe('0');
  });

  test('brings examples that run and replay where they are', () => {
    const ring = run('run', 'node_modules/orrery/dist/examples/ring/lossy-ring.yaml', '--quiet', '--no-report');
    expect(ring.stderr).toBe('');
    expect(ring.stdout).toMatch(/^verdict=pass scenario=lossy-ring /u);
    expect(run('replay', '--quiet').status).toBe(0);
  });

  test.each([
    ['explorer', ''],
    ['chat', 'chat'],
  ])('brings the page of the %s built, since a project has no vite', async (_, folder) => {
    const module = (await import(join(installed, 'dist', 'explorer', 'page-files.js'))) as {
      pageFiles: typeof pageFiles;
    };
    const files = await module.pageFiles(folder);
    const page = new TextDecoder().decode(files.get('/index.html')?.bytes);
    const [, script] = /src="\.(\/assets\/[^"]+\.js)"/u.exec(page)!;
    expect(files.get(script!)?.type).toBe('text/javascript; charset=utf-8');
  });

  test('starts a peer that serves its page', async () => {
    const words = [join(installed, 'bin', 'orrery.mjs'), 'peer', 'start', '--data', 'alice', '--listen', '127.0.0.1:0'];
    const peer = spawn(process.execPath, words, { cwd: project, stdio: ['ignore', 'pipe', 'ignore'] });
    const ended = once(peer, 'exit');
    try {
      expect(String(await Promise.race([once(peer.stdout, 'data'), ended]))).toContain('invitation=ws://127.0.0.1:');
      const page = run('peer', 'page', '--data', 'alice').stdout.trim();
      const [, script] = /src="([^"]+)"/u.exec(await (await fetch(page)).text())!;
      expect(await (await fetch(new URL(script!, page))).text()).toContain('Your invitation');
    } finally {
      peer.kill('SIGTERM');
      await ended;
    }
    expect(peer.exitCode).toBe(0);
  });

  test('runs a role and a scenario of the project that installed it', () => {
    const { status, stdout, stderr } = run('run', 'ticking.yaml', '--quiet');
    expect(stderr).toBe('');
    expect(stdout).toMatch(/^verdict=pass scenario=ticking seed=1 world=sim trace=[0-9a-f]{64} /u);
    expect(status).toBe(0);
    // The page is drawn from the packed specifications and the installed bundle of vega.
    const report = readFileSync(join(project, 'runs', 'ticking', '1', 'report.html'), 'utf8');
    expect(report).toContain('id="chart-observations"');
    expect(run('report', 'latest', '--out', 'again.html').status).toBe(0);
    // Made anew it executes no role file, so what the foreign role records goes without its description.
    expect(readFileSync(join(project, 'again.html'), 'utf8')).toContain('id="chart-observations"');
  });

  test('lends its simulator, harness and arbitraries to tests of that project', () => {
    const { status, stdout, stderr } = spawnSync(process.execPath, ['ticker.test.ts'], {
      cwd: project,
      encoding: 'utf8',
    });
    expect(stderr).toBe('');
    expect(stdout).toBe('pass 6 linearizable\n');
    expect(status).toBe(0);
  });

  test('brings a simulator that pages of that project can bundle', async () => {
    const contents =
      "import { BrowserSimulator } from 'orrery/browser/simulator'; import 'orrery/browser/worker'; BrowserSimulator;";
    const { errors, warnings } = await build({
      stdin: { contents, resolveDir: project },
      bundle: true,
      platform: 'browser',
      format: 'esm',
      write: false,
      logLevel: 'silent',
    });
    const own = warnings.filter(({ location }) => location?.file.includes('orrery'));
    expect([...errors, ...own]).toEqual([]);
  });

  test('runs a scenario that ships, with compute threads', () => {
    const shorter = ['training.rounds=3', 'faults.massacre.at=round 2', 'nodes.worker=20'];
    const flags = ['--quiet', '--no-report', ...shorter.flatMap((setting) => ['--set', setting])];
    const { status, stdout } = run('run', 'scenarios/kill-five-workers.yaml', ...flags);
    expect(stdout).toMatch(/^verdict=pass scenario=kill-five-workers /u);
    expect(status).toBe(0);
  });
});

function run(...words: string[]) {
  return spawnSync(process.execPath, [join(installed, 'bin', 'orrery.mjs'), ...words], {
    cwd: project,
    encoding: 'utf8',
  });
}

function plainNode(script: string, folder: string = project) {
  return spawnSync(process.execPath, ['--input-type=module'], { cwd: folder, input: script, encoding: 'utf8' });
}
