/** Roles, programs and trainers on a machine in trouble, and the files of a hunted trainer. */
import { existsSync, mkdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { mischief, writeScenario } from '../analysis/hunt/hunts.ts';
import { planted, TrainerProject } from '../support/learning/trainer-project.ts';
import { needs, python } from '../support/python.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { orrery } from './orrery-process.ts';

async function run(folder: string, line: string, expectedExitCode: number, environment = {}): Promise<string> {
  const { exitCode, stdout, stderr } = await orrery(line.split(' '), { folder, environment });
  expect(exitCode, stderr + stdout).toBe(expectedExitCode);
  return (stderr + stdout).replaceAll(/\s+/gu, ' ');
}

test.each([
  ['allocate', 'run', /lacks memory.*verdict=aborted/u],
  ['fill', 'shrink', /free some space.*shrink=aborted/u],
  ['fill', 'hunt --jobs 1', /free some space.*hunt=aborted .* runs=1 known=0 failed=0/u],
  ['allocate', 'hunt --jobs 1 --search guided', /lacks memory.*hunt=aborted .* failed=0/u],
])('a role that cannot %s aborts %s', async (deed, line, words) => {
  const folder = temporaryFolder();
  writeScenario(folder, { ...mischief, mischief: { deed } });
  expect(await run(folder, `${line} mischief.yaml`, 26)).toMatch(words);
});

test('a program that gets no memory is an error for CI, and has written no real file', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'notes.txt'), 'old');
  const write = `require('fs').writeFileSync(require('path').resolve('notes.txt'), 'new')`;
  writeFileSync(
    join(folder, 'app.cjs'),
    `${write}; throw new RangeError('WebAssembly.Memory(): could not allocate memory');`,
  );
  const words = { roles: { app: { program: 'app.cjs' } }, nodes: { app: 1 }, expect: [{ sometimes: 'program-log' }] };
  writeScenario(folder, { name: 'app', ...words }, 'app.yaml');

  await run(folder, 'hunt app.yaml --jobs 1 --junit junit.xml', 26);
  expect(readFileSync(join(folder, 'junit.xml'), 'utf8')).toMatch(/failures="0" errors="1".*lacks memory/su);
  expect(readFileSync(join(folder, 'notes.txt'), 'utf8')).toBe('old');
});

test('a violation from before the trouble is kept', async () => {
  const folder = temporaryFolder();
  const fail = `throw new RangeError('WebAssembly.Memory(): could not allocate memory')`;
  writeFileSync(join(folder, 'app.cjs'), `setTimeout(() => { ${fail} }, 1000);`);
  writeFileSync(join(folder, 'early.cjs'), `throw new Error('early');`);
  const roles = { app: { program: 'app.cjs' }, early: { program: 'early.cjs', restart: 'always' } };
  const words = {
    roles,
    nodes: { app: 1, early: 1 },
    expect: [{ always: 'no program crashes' }, { sometimes: 'program-log' }],
  };
  writeScenario(folder, { name: 'app', ...words }, 'app.yaml');

  expect(await run(folder, 'run app.yaml --out run --no-report', 26)).toMatch(
    /the run violated ".*no program crashes/u,
  );
  const verdict: unknown = JSON.parse(readFileSync(join(folder, 'run/verdict.json'), 'utf8'));
  expect(verdict).toMatchObject({ findings: [{ class: 'aborted' }, { class: 'fail' }] });
});

test('a trainer that dies for lack of memory aborts a hunt, and a run that then fails', async () => {
  const expectations = [{ sometimes: { attendance: '>= 2' } }];
  const project = new TrainerProject({ trainer: planted('4 die'), rounds: 1 }, { expect: expectations });
  expect(await project.run()).toMatchObject({ verdict: 'aborted', partial: true });
  expect(await run(project.folder, 'hunt small.yaml --jobs 1', 26)).toContain('lacks memory');
});

test('a hunted Python trainer writes into a copy, and stops where it leaves that', async (context) => {
  needs(context, 'numpy');
  const top = temporaryFolder();
  for (const name of ['project', 'results']) mkdirSync(join(top, name));
  const project = new TrainerProject({ trainer: `${python} train.py`, rounds: 1 }, {}, join(top, 'project'));
  const files = ['best.pt', 'beside.pt', '../results/last.pt'];
  for (const file of [...files, '../results/large']) project.write(file, 'old');
  truncateSync(join(top, 'results/large'), 2 ** 27);
  const writes = `
    Path("best.pt").write_text("new")
    Path(__file__).resolve().with_name("beside.pt").write_text("new")
    Path("../results/last.pt").resolve().write_text("new")
    sqlite3.connect("../results/runs.db").execute("create table if not exists runs (n)")
    os.system(os.environ.get("COMMAND", ""))`;
  const plain = readFileSync(join(import.meta.dirname, '../../scenarios/trainers/numpy_softmax.py'), 'utf8');
  const imports = 'import os, sqlite3\nfrom pathlib import Path\n';
  project.write('train.py', imports + plain.replace('def train(w, job):', `$&${writes}`));

  await run(project.folder, 'hunt small.yaml --seeds 1..2 --jobs 1', 0);
  expect(files.map((file) => project.read(file))).toEqual(['old', 'old', 'old']);
  expect(existsSync(join(top, 'results/runs.db'))).toBe(false);

  const environment = { COMMAND: 'echo > ../results/large' };
  const stopped = await run(project.folder, 'hunt small.yaml --seeds 3..9 --jobs 1', 26, environment);
  expect(stopped).toMatch(/results\/large has changed.* runs=1 /u);

  expect(await project.run()).toMatchObject({ verdict: 'pass' });
  expect(files.map((file) => project.read(file))).toEqual(['new', 'new', 'new']);
});
