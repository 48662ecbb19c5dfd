/** The programs of a user of commit 25e50ced work, and what that commit wrote for them (recordings.ts) opens. */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { expectWholeRun, ReleaseProject } from './release-project.ts';

let project: ReleaseProject;

beforeEach(() => void (project = new ReleaseProject('25e50ced')));

test('tests of a Node program and of an embedded node pass', () => {
  expect(project.runTests('test/embedded.ts', 'test/store.ts')).toContain('# pass 2\n# fail 0\n');
});

test.each(['listener', 'svm', 'store'])('runs/%s opens whole', (name) => expectWholeRun(project, `runs/${name}`));

test('a training resumes, and ends with the model of one that was never stopped', async () => {
  const line = 'run scenarios/svm.yaml --set training.rounds=3 --no-report --quiet';
  await project.run(`${line} --resume runs/svm --out resumed`);
  await project.run(`${line} --out whole`);
  expect(project.readVerdict('resumed').modelHash).toBe(project.readVerdict('whole').modelHash);
  expect(project.readVerdict('resumed').modelHash).not.toBe(project.readVerdict('runs/svm').modelHash);
});

test('a model is checked again into the folder of its earlier result', async () => {
  expect(await project.run('check src/clock.ts --out checked')).toContain('check=pass model=clock unique=12');
  expect(existsSync(join(project.folder, 'checked.before'))).toBe(false);
});

test("a copy that report keeps in a run's folder neither stops the next run nor is lost by it", async () => {
  const { trace } = project.readVerdict('runs/listener');
  writeFileSync(join(project.folder, 'runs/listener/report.html'), 'mine');
  await project.run('report runs/listener');
  const { stderr } = await project.orrery('run scenarios/listener.yaml --no-report --out runs/listener');
  expect(stderr).toContain('The earlier content of runs/listener is in runs/listener-kept.');
  expect(project.read('runs/listener-kept/report.html.before')).toBe('mine');
  expect(project.readVerdict('runs/listener-kept').trace).toBe(trace);
});

test('the ledger of hunts gives its 6 runs', async () => {
  expect(await project.countLedgerRuns('hunts')).toBe(6);
});

test('a guided hunt goes on from its corpus, and its find still fails', async () => {
  const find = await project.orrery('run hunts/hasty/found/no-id-is-granted-twice-1.yaml --no-report --quiet --json');
  expect(JSON.parse(find.stdout)).toMatchObject({
    verdict: 'fail',
    findings: [{ property: 'no id is granted twice' }],
  });
  const before = JSON.parse(project.read('hunts/hasty/hunt.json'));
  const { stdout, stderr } = await project.orrery(
    'hunt scenarios/hasty.yaml --search guided --runs 20 --jobs 1 --json',
  );
  const after = JSON.parse(stdout);
  expect(after, stderr).toMatchObject({ hunt: 'found', distinct: 1 });
  expect(after.known, 'runs that repeated the corpus').toBeGreaterThan(0);
  expect(after.situations).toBeGreaterThanOrEqual(before.situations);
});
