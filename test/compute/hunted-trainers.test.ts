/** Whatever makes many runs keeps a trainer from the user's files, also if the trainer uses no package of Orrery's. */
import { existsSync, mkdirSync, renameSync, symlinkSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { assertScenario } from 'orrery/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { importsPythonPackage } from '../../src/platform/subprocesses/folder-copy.ts';
import { stopIdlePrograms } from '../../src/platform/subprocesses/program-pool.ts';
import { readingSites, SiteProject } from '../support/learning/site-project.ts';
import { planted, TrainerProject } from '../support/learning/trainer-project.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** The trainer reads a file beside its folder, replaces a checkpoint, removes a note, and leaves two new files. */
const mischief = 'cat ../beside.txt >&2 && echo new > saved/model.txt && rm -f note.txt && touch new.txt ../new.txt';

function makeProject(words: object = {}): TrainerProject {
  const folder = join(temporaryFolder(), 'project');
  mkdirSync(join(folder, 'saved'), { recursive: true });
  const project = new TrainerProject({ trainer: `${mischief} && ${planted()}` }, words, folder);
  for (const name of ['../beside.txt', 'saved/model.txt', 'note.txt']) project.write(name, 'old');
  const study = { name: 'seeds', about: 'Two seeds.', scenario: 'small.yaml', seeds: '1..2', measures: ['loss'] };
  const axes = { rounds: { path: 'training.rounds', values: [1] } };
  project.write('study.yaml', JSON.stringify({ ...study, axes }));
  onTestFinished(stopIdlePrograms);
  return project;
}

function listChanges(project: TrainerProject): string[] {
  const exists = (name: string): boolean => existsSync(join(project.folder, name));
  return [
    ...(project.read('saved/model.txt') === 'old' ? [] : ['saved/model.txt']),
    ...(exists('note.txt') ? [] : ['note.txt']),
    ...['new.txt', '../new.txt'].filter(exists),
  ];
}

const failing = { expect: [{ atEnd: { loss: '<= -1' } }] };

test.each([
  { line: 'hunt small.yaml --seeds 1..2 --jobs 1', words: {} },
  { line: 'study study.yaml --jobs 1', words: {} },
  { line: 'shrink small.yaml --out smaller.yaml', words: failing },
  { line: 'why small.yaml', words: failing },
])('orrery $line changes no file', async ({ line, words }) => {
  const project = makeProject(words);
  const { exitCode, stderr } = await project.orrery(...line.split(' '));
  expect(exitCode, stderr).toBe(0);
  expect(project.starts()).not.toEqual([]);
  expect(listChanges(project)).toEqual([]);
});

test('a property test changes no file', async () => {
  const project = makeProject();
  await assertScenario({ scenario: join(project.folder, 'small.yaml') }, { numRuns: 2 });
  expect(listChanges(project)).toEqual([]);
});

test('a folder that is too large to copy is refused, unless the user allows the writes', async () => {
  const project = makeProject();
  project.write('sparse.bin', '');
  truncateSync(join(project.folder, 'sparse.bin'), 5 * 2 ** 30);
  const hunt = () => project.orrery('hunt', 'small.yaml', '--seeds', '1', '--jobs', '1');
  expect(await hunt()).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('ORRERY_ALLOW_WRITES=1') });
  expect(listChanges(project)).toEqual([]);

  vi.stubEnv('ORRERY_ALLOW_WRITES', '1');
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((await hunt()).exitCode).toBe(0);
  expect(listChanges(project)).toEqual(['saved/model.txt', 'note.txt', 'new.txt', '../new.txt']);
});

test.each(['data/all.bin', 'scans/left/all.nii', 'rows.csv', '.venv/lib/torch.so'])(
  'a large %s is read where it is, and the rest stays protected',
  async (name) => {
    const project = makeProject();
    mkdirSync(dirname(join(project.folder, name)), { recursive: true });
    if (name.startsWith('.venv')) project.write('.venv/pyvenv.cfg', '');
    project.write(name, '');
    truncateSync(join(project.folder, name), 5 * 2 ** 30);
    project.write('small.yaml', project.read('small.yaml').replace('cat ../', `test -s ${name} && cat ../`));
    const { exitCode, stderr } = await project.orrery('hunt', 'small.yaml', '--seeds', '1', '--jobs', '1');
    expect(exitCode, stderr).toBe(0);
    expect(listChanges(project)).toEqual([]);
  },
);

test.each([false, true])('a trainer reads its site in the copy; the sites are behind a link: %s', async (isLinked) => {
  const site = { count: 20, weight: 1 };
  const trainer = `touch new.txt && ${readingSites.trainer}`;
  const project = new SiteProject({ ...readingSites, trainer, rounds: 1 }, [site, site]);
  onTestFinished(stopIdlePrograms);
  if (isLinked) {
    const elsewhere = join(temporaryFolder(), 'sites');
    renameSync(join(project.folder, 'sites'), elsewhere);
    symlinkSync(elsewhere, join(project.folder, 'sites'));
  }
  const { exitCode, stderr } = await project.orrery('hunt', 'small.yaml', '--seeds', '1', '--jobs', '1');
  expect(exitCode, stderr).toBe(0);
  expect(existsSync(join(project.folder, 'sites/site-0/new.txt'))).toBe(false);
});

test.each([
  ['python train.py', 'import os, helper as own', true],
  ['python train.py', 'from saved import tools', true],
  ['python -m train', 'from saved.tools import serve', true],
  ['python train.py', 'import train, numpy', false],
])('%s with "%s" gets the copy of the Python package: %s', (command, code, isImported) => {
  const project = makeProject();
  project.write('train.py', code);
  project.write('helper.py', 'from orrery_trainer import serve');
  project.write('saved/tools.py', 'from helper import serve');
  expect(importsPythonPackage(command, project.folder)).toBe(isImported);
});
