/** The training and the service of a user of commit 11a91e5c work, and what that commit wrote for them opens. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { readHunts } from '../../src/report/hunt/recent.ts';
import { expectWholeRun, ReleaseProject } from './release-project.ts';
import { expectSameVerdict } from './stored-run.ts';

const bug = 'the counter is too low';

let project: ReleaseProject;

beforeEach(() => void (project = new ReleaseProject('11a91e5c')));

describe("without the service's sources", () => {
  beforeEach(() => {
    for (const path of ['tally', 'node_modules/pg']) rmSync(join(project.folder, path), { recursive: true });
  });

  test.each(['rounds', 'tally'])('runs/%s opens whole', (name) => expectWholeRun(project, `runs/${name}`));

  test('the hunts are listed, and their ledger gives their runs', async () => {
    const scenarios = readHunts(project.folder, []).flatMap((hunt) => hunt.scenarios);
    expect(scenarios.toSorted((a, b) => a.runs - b.runs)).toMatchObject([
      { name: 'tally', runs: 1, failures: [{ firstSeed: 1, message: expect.stringContaining(bug) }] },
      { name: 'rounds', runs: 3, failures: [] },
    ]);
    expect(await project.countLedgerRuns('hunts')).toBe(4);
  });
});

// Its sites are private, and now hold out other rows, so the weights differ.
test("the scenario of the training's run passes again, and spends the same ε", async () => {
  await expectSameVerdict(project, 'runs/rounds');
  const epsilonOf = (run: string): number => JSON.parse(project.read(`${run}/artifact.json`)).epsilon;
  expect(epsilonOf('again')).toBeCloseTo(epsilonOf('runs/rounds'), 6);
});

test("the scenario of the service's run loses an update again", async () => {
  await expectSameVerdict(project, 'runs/tally');
  expect(project.readVerdict('again').findings).toMatchObject([{ message: expect.stringContaining(bug) }]);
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
