/** The training and the service of a user of commit 11a91e5c work, and what that commit wrote for them opens. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { readHunts } from '../../src/report/hunt/recent.ts';
import { expectWholeRun, ReleaseProject } from './release-project.ts';

const bug = 'the counter is too low';

let project: ReleaseProject;

beforeEach(() => void (project = new ReleaseProject('11a91e5c')));

describe("without the service's sources", () => {
  beforeEach(() => {
    for (const path of ['tally', 'node_modules/pg']) rmSync(join(project.folder, path), { recursive: true });
  });

  test.each(['rounds', 'tally'])('runs/%s replays, and has a report', (name) =>
    expectWholeRun(project, `runs/${name}`),
  );

  test('the hunts are listed, and their ledger gives their runs', async () => {
    const scenarios = readHunts(project.folder, []).flatMap((hunt) => hunt.scenarios);
    expect(scenarios.toSorted((a, b) => a.runs - b.runs)).toMatchObject([
      { name: 'tally', runs: 1, failures: [{ firstSeed: 1, message: expect.stringContaining(bug) }] },
      { name: 'rounds', runs: 3, failures: [] },
    ]);
    expect(await project.countLedgerRuns('hunts')).toBe(4);
  });
});

test('the training gives the same trace and the same result again', async () => {
  await project.run('run rounds.yaml --no-report --quiet --out again');
  const { trace, modelHash } = project.readVerdict('runs/rounds');
  expect(project.readVerdict('again')).toMatchObject({ verdict: 'pass', trace, modelHash });
  expect(project.read('again/metrics.json')).toBe(project.read('runs/rounds/metrics.json'));
});

test('the service loses the same update again', async () => {
  await project.orrery('run scenarios/tally.yaml --no-report --quiet --out again');
  const { findings, operations } = project.readVerdict('runs/tally');
  const failure = { at: findings[0]!.at, message: expect.stringContaining(bug) };
  expect(project.readVerdict('again')).toMatchObject({ verdict: 'fail', operations, findings: [failure] });
});

test("`why` alone explains the hunt's failure", async () => {
  const { stdout, stderr } = await project.orrery('why');
  expect(stderr).toContain('Using the failure of the latest hunt: scenarios/tally.yaml --seed 1');
  expect(stdout).toContain(bug);
});

test('the hunt goes on in its ledger, and finds the same', async () => {
  const { stdout } = await project.orrery('hunt scenarios/tally.yaml --seeds 1..1 --jobs 1 --json');
  expect(JSON.parse(stdout)).toMatchObject({ hunt: 'found', failed: 1, distinct: 1 });
  // A row counts only for the code that made it, so the four earlier ones stay beside the new one.
  expect(await project.countLedgerRuns('hunts')).toBe(5);
});
