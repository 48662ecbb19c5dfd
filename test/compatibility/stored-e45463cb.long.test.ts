/** The service and the Flower app of a user of commit e45463cb work, and what that commit wrote for them opens. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { readHunts } from '../../src/report/hunt/recent.ts';
import { needs } from '../support/python.ts';
import { expectWholeRun, ReleaseProject } from './release-project.ts';
import { expectSameVerdict } from './stored-run.ts';

const bug = 'ValueError at app.py:13';

let project: ReleaseProject;

beforeEach(() => void (project = new ReleaseProject('e45463cb')));

describe('without the sources and without Python', () => {
  beforeEach(() => {
    for (const path of ['shop', 'means', 'node_modules/pg']) rmSync(join(project.folder, path), { recursive: true });
    project.environment['ORRERY_PYTHON'] = join(project.folder, 'no-python');
  });

  test.each(['payments', 'calm', 'find'])('runs/%s opens whole', (name) => expectWholeRun(project, `runs/${name}`));

  test('the Flower hunt is listed, and its ledger gives its 4 runs', async () => {
    const scenario = { name: 'means', runs: 4, failures: [{ firstSeed: 1, message: expect.stringContaining(bug) }] };
    expect(readHunts(project.folder, [])).toMatchObject([{ seeds: '1..4', scenarios: [scenario] }]);
    expect(await project.countLedgerRuns('hunts')).toBe(4);
  });
});

test('the service passes again, and the scenario of its run gives the same faults', async () => {
  await project.run('run scenarios/payments.yaml --no-report --quiet --out today');
  await expectSameVerdict(project, 'runs/payments');
  expect(project.readVerdict('again').faultHits).toEqual(project.readVerdict('runs/payments').faultHits);
});

describe('with Flower', () => {
  beforeEach((context) => needs(context, 'flwr'));

  test('the app computes its result again', async () => {
    await project.run('run scenarios/calm.yaml --no-report --quiet --out again');
    // Each of two rounds halves the distance from 0 to the mean of 4 and 8.
    for (const run of ['runs/calm', 'again']) expect(project.read(`${run}/project-output/mean.txt`)).toBe('4.5');
  });

  test('the scenario of the stored find fails again, and is explained', async () => {
    const explanation = await project.run('why runs/find/scenario.resolved.yaml');
    expect(explanation).toContain(`the ServerApp raises ${bug}`);
    expect(explanation).toContain('fault chaos-compute-01');
  });

  test("`why` alone explains the hunt's failure", async () => {
    const { stdout, stderr } = await project.orrery('why');
    expect(stderr).toContain('Using the failure of the latest hunt: means/pyproject.toml --seed 1');
    expect(stdout).toContain(`the ServerApp raises ${bug}`);
  });

  test('the hunt goes on in its ledger, and finds the same', async () => {
    const { stdout } = await project.orrery('hunt means --seeds 1..2 --jobs 1 --json');
    expect(JSON.parse(stdout)).toMatchObject({ hunt: 'found', failed: 2, distinct: 1 });
    // A row counts only for the code that made it, so the four earlier ones stay beside the new ones.
    expect(await project.countLedgerRuns('hunts')).toBe(6);
  });
});
