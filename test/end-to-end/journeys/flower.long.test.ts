/** From a Flower project with a bug to its explanation, with the commands of the README, and to a clean hunt. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { posixShellWord } from '../../../src/kernel/text/plain-words.ts';
import { findMissingLines, readHead } from '../../docs/examples.ts';
import { blocksOf } from '../../docs/pages.ts';
import { insertBefore, mendFlowerProject, writeFlowerProject } from '../../support/learning/flower-project.ts';
import { needs, python } from '../../support/python.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { prepareUsers } from './user.ts';

const newUser = prepareUsers();

function newFlowerUser(): ReturnType<typeof newUser> {
  const user = newUser();
  writeFlowerProject(user.folder);
  mkdirSync(join(user.folder, '.venv/bin'), { recursive: true });
  writeFileSync(join(user.folder, '.venv/bin/python'), `#!/bin/sh\nexec ${posixShellWord(python)} "$@"\n`, {
    mode: 0o755,
  });
  return user;
}

test('flower: a hunt finds the bug of a project, why explains it, and the mended project is clean', async (context) => {
  needs(context, 'flwr');
  const user = newFlowerUser();
  const commands = blocksOf(readFileSync(join(repositoryRoot, 'README.md'), 'utf8'), 'sh').find((block) =>
    block.includes('hunt .'),
  )!;
  const [hunt, why] = commands.match(/(?<=^npx orrery ).*?(?= *#|$)/gmu)!;

  expect(await user.run(`${hunt} --jobs 1`, 20)).toContain('Message content is None');
  const explanation = await user.run(why!);
  expect(explanation).toContain('File "wards/server_app.py", line 13, in aggregate_train');
  expect(explanation).toContain('round 1: sends train to');
  expect(explanation).toMatch(/round \d: error \d \([A-Z_]+\) for supernode-0\d/u);
  expect(explanation).not.toMatch(/heartbeat|FlowerP/u);

  mendFlowerProject(user.folder);
  expect(await user.run('hunt . --seeds 1..20 --jobs 1')).toContain('hunt=clean scenario=ward-means runs=20 ');
  await user.run('run .');
  expect(user.read('runs/latest/report.html')).toContain('train.loss');
  expect(user.read('runs/latest/project-output/means.npz')).toContain('arr_0.npy');
});

test('flower: a hunt finds a wrong mean that raises nothing, and the find is explained and shrunk', async (context) => {
  needs(context, 'flwr');
  const user = newFlowerUser();
  mendFlowerProject(user.folder);
  const reuseReplies = 'self.last = kept = [*kept, *getattr(self, "last", [])][:3]\n        ';
  insertBefore(user.folder, 'wards/server_app.py', 'return super()', reuseReplies);

  const guide = readFileSync(join(repositoryRoot, 'docs/start/from-flower.md'), 'utf8');
  const { commands, shown } = readHead(guide);
  // The first command installs the package.
  const [, hunt, why] = commands.map(({ line }) => line.replace('npx orrery ', ''));
  const { exitCode, stdout, stderr } = await user.start(`${hunt} --jobs 1`).ended;
  expect([exitCode, findMissingLines(shown, stderr + stdout)], stderr).toEqual([20, []]);
  const explanation = await user.run(why!);
  // The weights come from NumPy's random numbers.
  const story = /^WHY .*?(?=```)/msu.exec(guide)![0].replaceAll(/weight \d|\b\d\.\d+/gu, '…');
  expect(findMissingLines(story.split('\n'), explanation), explanation).toEqual([]);

  await user.run('shrink');
  expect(await user.run('run runs/ward-means/2.shrunk.yaml --no-report', 20)).toContain('verdict=fail');
});

test('pytest fails with the explanation, and passes for the mended project', (context) => {
  needs(context, 'flwr');
  needs(context, 'pytest');
  const user = newUser();
  writeFlowerProject(join(user.folder, 'wrong'));
  mendFlowerProject(writeFlowerProject(join(user.folder, 'mended')));
  const lines = [
    'from orrery_trainer.testing import hunt',
    'def test_wrong(): hunt("wrong", nodes=2, config={"num-server-rounds": 2})',
    'def test_mended(tmp_path): assert hunt("mended", runs=10, out=tmp_path)["runs"] == 10',
    'def test_missing(): hunt("missing")',
  ];
  user.write('test_faults.py', lines.join('\n'));

  const env = { PATH: process.env['PATH'], HOME: user.folder, PYTHONPATH: 'node_modules/orrery/sdk/python' };
  const { stdout } = spawnSync(python, ['-m', 'pytest', 'test_faults.py'], { cwd: user.folder, env, encoding: 'utf8' });
  expect(stdout).toContain('test_faults.py F.F');
  expect(stdout).toContain('File "wards/server_app.py", line 13, in aggregate_train');
  expect(stdout).toContain('sends train to 2 nodes');
  expect(stdout).toMatch(/HuntNotRun: .*missing: does not exist/u);
});
