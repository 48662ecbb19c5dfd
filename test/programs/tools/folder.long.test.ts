/** A run folder holds its programs, and a run's id names them. */
import { cpSync, globSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orrery, verdictIn, verdictLineOf } from '../../end-to-end/orrery-process.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { counterProject, edit, fixCounter } from './project.ts';

async function run(folder: string, ...words: string[]) {
  const ended = await orreryHere(['run', '--no-report', ...words], { folder });
  return { ...ended, line: verdictLineOf(ended.stdout) };
}

test('the id changes with a file of the program, a package and the options, and not with the place', async () => {
  const folder = counterProject();
  const idOf = async (at: string) => (await run(at, 'counter.yaml', '--set', 'limits.virtualTime=200ms')).line['id'];
  const ids = [await idOf(folder)];
  expect(await idOf(counterProject())).toBe(ids[0]);
  for (const [name, from, to] of [
    ['pause.ts', 'done, ms', 'done, ms + 1'],
    ['node_modules/stride/index.js', '1', '2'],
    ['counter.yaml', "'300'", "'301'"],
  ] as const) {
    edit(folder, name, from, to);
    ids.push(await idOf(folder));
  }
  expect(new Set(ids).size).toBe(4);
});

test('a run replays after its project was fixed, and says how to use the fix', async () => {
  const folder = counterProject();
  const first = await run(folder, 'counter.yaml', '--out', 'run');
  expect(first.line['verdict']).toBe('crash');
  expect(verdictIn(join(folder, 'run'))['node']).toBe(process.version);
  expect((await orreryHere(['replay', 'run'], { folder })).stderr).not.toContain('bundles');
  fixCounter(folder);
  const replayed = await orreryHere(['replay', 'run'], { folder });
  expect(verdictLineOf(replayed.stdout)).toMatchObject({ trace: first.line['trace'], id: first.line['id'] });
  expect(replayed.stderr).toContain('These programs are the bundles that the run was made with, in run: server.');
  const [, file, setting] = /To use them: npx orrery run (\S+) '?([^']+?)'?\n/u.exec(replayed.stderr)!;
  expect((await run(folder, file!, setting!)).line['verdict']).toBe('pass');
});

test('a shrunk scenario names the source, so that the fix makes it pass; no file shows a path with options', async () => {
  const folder = counterProject();
  await orreryHere(['run', 'counter.yaml', '--out', 'run'], { folder });
  const { stderr } = await orreryHere(['shrink', 'run', '--out', 'small.yaml'], { folder });
  expect(readFileSync(join(folder, 'small.yaml'), 'utf8'), stderr).toContain('program: ./server.ts');
  const files = globSync('**', { cwd: folder }).filter((name) => statSync(join(folder, name)).isFile());
  expect(files.filter((name) => readFileSync(join(folder, name)).includes('?program='))).toEqual([]);
  fixCounter(folder);
  expect((await run(folder, 'small.yaml', '--set', 'limits.virtualTime=4s')).line['verdict']).toBe('pass');
});

test('a bundle with a file that may be secret stays out of the folder', async () => {
  const folder = counterProject();
  writeFileSync(join(folder, 'secrets.json'), '"hunter2"');
  edit(folder, 'server.ts', 'let served', "import key from './secrets.json';\nglobalThis.key = key;\nlet served");
  const { stderr } = await run(folder, 'counter.yaml', '--out', 'run');
  expect(stderr).toContain('will lack: server.ts (it contains secrets.json, whose name suggests a secret)');
  expect(globSync('run/programs/*', { cwd: folder })).toEqual([expect.stringContaining('client.ts')]);
  expect((await orreryHere(['replay', 'run'], { folder })).stderr).toContain('The replay agreed');
});

test('a replay on another Node says so, and does not call a difference nondeterministic', async () => {
  const folder = counterProject();
  await run(folder, 'counter.yaml', '--out', 'run');
  edit(folder, 'run/verdict.json', process.version, 'v23.1.0');
  const words = `the programs of this run were on Node v23.1.0, and this is Node ${process.version}`;
  expect((await orreryHere(['replay', 'run'], { folder })).stderr).toContain(words);
  edit(folder, 'run/scenario.resolved.yaml', '"300"', '"310"');
  const { exitCode, stderr } = await orreryHere(['replay', 'run'], { folder });
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('INVALID  counter, seed 1')]);
  expect(stderr).toContain(`${words}, whose library may differ: the traces differ`);
});

test('an upgrade starts another file with the same options, and its run is stored too', async () => {
  const folder = counterProject();
  renameSync(join(folder, 'server.ts'), join(folder, 'old.ts'));
  cpSync(join(folder, 'old.ts'), join(folder, 'server.ts'));
  fixCounter(folder);
  edit(folder, 'server.ts', "'listening <b>now</b>'", "'version 2 waits ' + process.env.PAUSE_MS");
  edit(folder, 'counter.yaml', './server.ts', './old.ts');
  const fault = 'faults=[{ id: roll, at: 50ms, upgrade: { nodes: { server: 1 }, to: ./server.ts, down: 10ms } }]';
  const { line, stderr } = await run(folder, 'counter.yaml', '--out', 'run', '--set', fault);
  expect(line['verdict'], stderr).toBe('pass');
  expect(readFileSync(join(folder, 'run/observations')).includes('version 2 waits 300')).toBe(true);
  for (const name of ['old.ts', 'server.ts']) rmSync(join(folder, name));
  expect((await orreryHere(['replay', 'run'], { folder })).stderr).toContain('The replay agreed');
});

test.each([
  ['exists only in the simulator', ['run', 'counter.yaml', '--world', 'memory']],
  ['exists only in the simulator', ['run', 'counter.yaml', '--world', 'tcp']],
  ['exists only in the simulator', ['soak', 'counter.yaml', '--for', '10m']],
  ['exists only in the simulator', ['deploy', 'counter.yaml', '--target', 'compose', '--out', 'out']],
  ['the workers of a queue do not run', ['deploy', 'counter.yaml', '--target', 'kubernetes-job', '--out', 'out']],
  ['hunt without a queue', ['hunt', 'counter.yaml', '--queue', 'pglite:queue']],
  ['use `orrery hunt --search guided`', ['check', 'counter.yaml']],
  ['a program has none', ['hunt', 'counter.yaml', '--mutate', 'server']],
  ['imitate the carrier', ['run', 'counter.yaml', '--set', 'carry=[{ nodes: client, over: tunnels }]']],
  ['a role of their own', ['run', 'counter.yaml', '--set', 'wrap={ server: { count: 1, as: silence } }']],
])('what cannot work is refused with "%s": %j', async (words, command) => {
  const { exitCode, stderr } = await orreryHere(command, { folder: counterProject() });
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(words)]);
  expect(stderr).not.toContain('?program=');
});

test('a run and its replay show each line of the log once', async () => {
  const folder = counterProject();
  for (const command of ['run counter.yaml --out run --no-report', 'replay run']) {
    const { stderr } = await orrery(command.split(' '), { folder });
    expect(stderr.match(/server-00\] listening/gu), command).toHaveLength(1);
  }
});
