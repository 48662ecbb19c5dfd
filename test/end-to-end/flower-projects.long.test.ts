/** The verbs on a Flower project: its finds, its run folders, and projects that cannot run. */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { insertBefore, mendFlowerProject, writeFlowerProject } from '../support/learning/flower-project.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { patiently } from '../support/patience.ts';
import { needs, python } from '../support/python.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { ended, orrery, startOrrery } from './orrery-process.ts';

let folder: string;
/** Gets the id of each Python that imports the project. */
let pidFile: string;
/** A copy of sdk/python with bytecode. Orrery writes none, so each of the many Pythons would compile it anew. */
let compiledSdk: string;

beforeAll(() => {
  compiledSdk = mkdtempSync(join(tmpdir(), 'orrery-sdk-'));
  cpSync(join(repositoryRoot, 'sdk/python/orrery_trainer'), join(compiledSdk, 'orrery_trainer'), { recursive: true });
  spawnSync(python, ['-m', 'compileall', '-q', '-f', compiledSdk]);
  return () => rmSync(compiledSdk, { recursive: true });
});

beforeEach((context) => {
  needs(context, 'flwr');
  folder = writeFlowerProject(temporaryFolder());
  pidFile = join(temporaryFolder(), 'pids');
  const note = `import os\nwith open("${pidFile}", "a") as file: print(os.getpid(), file=file)\n`;
  insertBefore(folder, 'wards/__init__.py', '', note);
  vi.stubEnv('PYTHONPATH', [compiledSdk, process.env['PYTHONPATH'] ?? []].flat().join(delimiter));
  // The list of runs whose programs may be started again lies in the user's cache, or beside ORRERY_DATA.
  vi.stubEnv('ORRERY_DATA', undefined);
  vi.stubEnv('XDG_CACHE_HOME', join(folder, 'cache'));
});
afterEach(() => void vi.unstubAllEnvs());

/** Runs a command without a report, and in this process unless `start` is `orrery`. */
async function run(line: string, expectedExitCode: number, start: typeof orrery = orreryHere): Promise<string> {
  const words = Array.from(line.matchAll(/'([^']*)'|\S+/gu), ([word, quoted]) => quoted ?? word);
  const flags = words[0] === 'run' && start === orreryHere ? ['--no-report'] : [];
  const { exitCode, stdout, stderr } = await start([...words, ...flags], { folder });
  expect(exitCode, stderr + stdout).toBe(expectedExitCode);
  return stderr + stdout;
}

function plantInClient(statement: string): void {
  mendFlowerProject(folder);
  insertBefore(folder, 'wards/client_app.py', 'means = ', `${statement}\n    `);
}

/** The states of those Pythons that have not ended. */
function listRunning(): string[] {
  const pids = new Set(readFileSync(pidFile, 'utf8').trim().split('\n'));
  const { stdout } = spawnSync('ps', ['-o', 'stat=', '-p', [...pids].join(',')], { encoding: 'utf8' });
  return stdout.split('\n').filter((state) => /^[^Z]/u.test(state));
}

const printedCommand = (verb: string, output: string): string =>
  new RegExp(`npx orrery (${verb}.*)`, 'u').exec(output)![1]!;

test('the printed commands lead from a find to a small scenario, and a copied run starts no Python', async () => {
  const hunted = await run('hunt --search guided --first --runs 100 --jobs 1', 20);
  expect(readdirSync(join(folder, 'hunts/ward-means/corpus'))).toContainEqual(
    expect.stringMatching(/-seed-1-lane-0\.json$/u),
  );

  const failed = await run(`${printedCommand('run', hunted)} --twice --verbose`, 20);
  expect(failed).toContain('The two runs agreed');
  const shrunk = await run(printedCommand('shrink', failed), 0);
  expect(await run(printedCommand('why', shrunk), 0)).toContain('needs 1 of 1 fault');

  const copy = 'runs/ward-means/copy';
  cpSync(join(folder, printedCommand('replay', failed).split(' ')[1]!), join(folder, copy), { recursive: true });
  rmSync(pidFile);
  expect(await run(`replay ${copy}`, 20)).toContain('The replay agreed');
  expect(await run(`why ${copy}`, 0)).toContain('in aggregate_train');
  expect(await run(`shrink ${copy}`, 2)).toContain('is not started without permission');
  expect(existsSync(pidFile)).toBe(false);
});

test('a hunt prints what it has learned in one command, and the short ones take that run', async () => {
  const hunted = await run('hunt . --first --jobs 1', 20);
  expect(hunted.match(/flower\.baseline=/gu)).toHaveLength(1);
  rmSync(join(folder, 'hunts'), { recursive: true });

  expect(await run(printedCommand('run', hunted), 20)).toContain('1 superlink, 3 supernodes, 1 fault');
  await run(printedCommand('shrink', hunted), 0);
  expect(await run(printedCommand('why', hunted), 0)).toMatch(/in aggregate_train.*needs 1 of 1 fault/su);
});

test('why tells the round that depends on the order of replies, and no later one', async () => {
  const weighByPlace = 'kept[0].content["metrics"]["num-examples"] *= 7\n        ';
  insertBefore(folder, 'wards/server_app.py', 'return super()', weighByPlace);
  await run('hunt . --jobs 1 --seeds 1..1 --set flower.config.num-server-rounds=8', 20);

  // On a slow machine, lines of progress precede the explanation, and they name later rounds.
  const explanation = (await run('why', 0)).split(/^WHY /mu)[1];
  expect(explanation).toMatch(/order of replies.*round 1: sends train.*round 1: reply of/su);
  expect(explanation).not.toMatch(/round [2-8]: /u);
});

test('why shows a spare fault that hit, and replay notices a mended project', async () => {
  const faults = [0, 1].map((n) => ({
    id: `f${n}`,
    at: '1s',
    compute: { nodes: { id: `supernode-0${n}` }, fail: '100%' },
    for: '2m',
  }));
  writeFileSync(join(folder, 'two.yaml'), JSON.stringify({ flower: { project: '.' }, faults }));
  await run('run two.yaml', 20);
  expect(await run('why latest', 0)).toMatch(/fault f\d \(not needed\)/u);

  mendFlowerProject(folder);
  const replayed = await run('replay latest', 20);
  expect(replayed).toContain('The project has changed');
  await run(printedCommand('run', replayed), 0);
});

test.each(['--seeds 1..1', '--search guided --first --runs 2'])(
  'a hunt with %s notices too few nodes',
  async (flags) => {
    insertBefore(folder, 'wards/server_app.py', 'fraction_evaluate', 'min_available_nodes=4, ');
    const output = await run(`hunt . ${flags} --jobs 1 --set limits.virtualTime=10m`, 20);
    expect(output).toMatch(/began no round.* 3 SuperNodes online.*without faults: --set nodes\.supernode=N/u);
  },
);

test('a project without a number of nodes gets those that its strategy waits for, in its stored run too', async () => {
  mendFlowerProject(folder);
  insertBefore(folder, 'pyproject.toml', 'options.num-supernodes', '# ');
  insertBefore(folder, 'wards/server_app.py', 'fraction_evaluate', 'min_available_nodes=6, ');
  expect(await run('hunt . --seeds 1..4 --jobs 1', 0)).toContain('6 supernodes are assumed');

  const [trace] = /trace=\w+/u.exec(await run('run .', 0))!;
  expect(await run('run runs/latest/scenario.resolved.yaml', 0)).toContain(trace);
});

test('an app that waits for ever for a restarted node shrinks to one fault', async () => {
  const project = join(import.meta.dirname, '../actors/flower/planted');
  writeFileSync(join(folder, 'hang.yaml'), JSON.stringify({ flower: { project, config: { bug: 'waits for ids' } } }));
  const hunted = await run('hunt hang.yaml --first --jobs 1 --set limits.virtualTime=30m', 20);

  const shrunk = await run(printedCommand('shrink', hunted), 0);
  expect(await run(printedCommand('why', shrunk), 0)).toMatch(/waits at app\.py.*needs 1 of 1 fault/su);
});

test.each(['run . --twice', 'hunt . --seeds 1..2 --jobs 1'])(
  '%s reports a result that depends on the process',
  async (line) => {
    plantInClient('import os; rows += os.getpid() / 1e7');
    expect(await run(line, 24)).toMatch(/=nondeterministic/u);
  },
);

test.each([
  ['--seeds 1..2', 'os.abort()', /stopped early.*SIGABRT at wards\/client_app\.py:11/su],
  ['--search guided --runs 2', 'os._exit(3)', /ended with code 3/u],
])('with %s, a crash by %s is named, and ends only its own scenario', async (flags, crash, message) => {
  const mark = `${pidFile}.sound`;
  plantInClient(`import os; ${crash} if context.node_config["dies"] else open("${mark}", "w").close()`);
  writeFileSync(join(folder, 'dying.yaml'), 'flower: { project: ., nodeConfig: { dies: true } }');
  writeFileSync(join(folder, 'sound.yaml'), 'flower: { project: ., nodeConfig: { dies: false } }');

  const output = await run(`hunt dying.yaml sound.yaml ${flags} --jobs 1 --set nodes.supernode=2`, 20);
  expect(output).toMatch(message);
  expect(existsSync(mark)).toBe(true);
  expect(output).toMatch(/3 rounds took .* so faults end after \dm/u);
});

const absentPackage = ['import absent_package', /absent_package.*pip install/su] as const;
const absentName = ['from numpy import absent_name', /absent_name.*client_app\.py", line 5/su] as const;

// Both kinds of hunt refuse a project in the same code, so each gets one of the failing imports.
describe.each([
  { line: 'run .', imports: [absentPackage, absentName], exitCodeOfCrash: 21, start: orrery },
  { line: 'hunt . --jobs 1', imports: [absentPackage], exitCodeOfCrash: 20, start: orreryHere },
  { line: 'hunt . --search guided --jobs 1', imports: [absentName], exitCodeOfCrash: 20, start: orreryHere },
])('$line', ({ line, imports, exitCodeOfCrash, start }) => {
  const small = '--set flower.timeout=3s --set nodes.supernode=2 --set flower.config.num-server-rounds=1';

  test('without Python', async () => {
    vi.stubEnv('ORRERY_PYTHON', 'python0');
    expect(await run(line, 2)).toContain('there is no Python "python0": install');
  });

  test.each(imports)('with %s', async (statement, message) => {
    insertBefore(folder, 'wards/client_app.py', 'app = ', `${statement}\n`);
    expect(await run(line, 2)).toMatch(message);
    await expect.poll(listRunning, patiently).toEqual([]);
  });

  test.each([
    ['import os; os.kill(os.getpid(), 9)', /Python was ended by SIGKILL.*memory/su],
    ['bytearray(2**60)', /MemoryError at wards.client_app\.py:11.*lacks\s+memory.*=aborted/su],
  ])('with %s', async (statement, message) => {
    plantInClient(statement);
    expect(await run(`${line} ${small}`, 26)).toMatch(message);
    await expect.poll(listRunning, patiently).toEqual([]);
  });

  test('with an endless loop', async () => {
    plantInClient('while True: rows = rows');
    const output = await run(`${line} ${small}`, exitCodeOfCrash, start);
    expect(output).toMatch(/still running.*client_app\.py:11.*flower\.timeout/su);
    await expect.poll(listRunning, patiently).toEqual([]);
  });

  test('with Ctrl-C during an endless loop', async () => {
    plantInClient(`while True: open("${pidFile}.looping", "w").close()`);
    const child = startOrrery(line.split(' '), { folder });
    const end = ended(child);
    await expect.poll(() => existsSync(`${pidFile}.looping`), patiently).toBe(true);
    expect(listRunning()).not.toEqual([]);

    child.kill('SIGINT');
    expect((await end).exitCode).toBe(130);
    await expect.poll(listRunning, patiently).toEqual([]);
  });
});

test('a hunt is clean after a full disk, a failed download and changed data, and names rounds without faults', async () => {
  const data = join(temporaryFolder(), 'seconds');
  const download = `import time, urllib.request; time.sleep(int(urllib.request.urlopen("file://${data}").read()))`;
  plantInClient(`import os\n    if "FULL" in os.environ: raise OSError(28, "")\n    ${download}`);

  vi.stubEnv('FULL', '1');
  const aborted = await run('hunt . --seeds 1..3 --jobs 1', 26);
  expect(aborted).toMatch(/free some space.*hunt=aborted .* runs=1 known=0 failed=0/su);
  expect(await run('shrink pyproject.toml', 26)).toContain('shrink=aborted');
  vi.stubEnv('FULL', undefined);

  // With another seed, this result cannot replace the aborted one in the ledger.
  const { stdout, stderr } = await orreryHere('hunt --seeds 2..2 --jobs 1'.split(' '), { folder });
  expect(stderr + stdout).toContain('through no simulated fault');

  writeFileSync(data, '1');
  const clean = await run('hunt . --seeds 1..15 --jobs 1', 0);
  expect(clean).toContain('runs=15 known=0');
  expect(clean).not.toContain('reached by a fault');

  writeFileSync(data, '2');
  expect(await run('hunt . --seeds 1..1 --jobs 1 --again', 0)).toMatch(/never +.*reached by a fault: rounds 2\.\.3/u);
});

test('the results of an aborted hunt mask a credential', async () => {
  insertBefore(folder, 'pyproject.toml', 'num-server-rounds', 'api-token = "open-sesame-4711"\n');
  plantInClient('raise MemoryError(context.run_config["api-token"])');
  await run('hunt . --jobs 1 --out results', 26);
  const results = readFileSync(join(folder, 'results/hunt.json'), 'utf8');
  expect(results).toContain('MemoryError');
  expect(results).not.toContain('open-sesame');
});
