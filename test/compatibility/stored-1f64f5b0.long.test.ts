/** The programs of a user of commit 1f64f5b0 work, and what that commit wrote for them (recordings.ts) opens. */
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { lightClient } from '../../src/actors/chain/light-client.ts';
import { sponsor } from '../../src/actors/chain/sponsor.ts';
import { requester } from '../../src/actors/market/requester.ts';
import type { RoleDefinition } from '../../src/authoring/actors/define.ts';
import type { ValueMap } from '../../src/kernel/codec.ts';
import { limits } from '../../src/kernel/limits.ts';
import { SqliteRecords } from '../../src/live/node/storage/records.ts';
import { readHunts } from '../../src/report/hunt/recent.ts';
import { actorHarness } from '../../src/testing/actor-harness.ts';
import { trustRuns } from '../support/trust-runs.ts';
import { expectWholeRun, ReleaseProject } from './release-project.ts';
import { expectOpenRun, expectReadableRun, expectSameVerdict } from './stored-run.ts';

let project: ReleaseProject;

beforeEach(() => void (project = new ReleaseProject('1f64f5b0')));

test("tests of roles that import 'orrery' and 'orrery/testing' pass", () => {
  expect(project.runTests('test/averaging.ts', 'test/ids.ts', 'test/bank.ts')).toContain('# pass 6\n# fail 0\n');
});

describe('a run folder', () => {
  test.each(['hasty', 'live', 'trainer'])('runs/%s opens whole', (name) => expectWholeRun(project, `runs/${name}`));

  test('whose copy of a role has a deep import is read, and runs again when that import is upgraded', async () => {
    await expectReadableRun(project, 'runs/resumed');
    trustRuns(); // The project's own copy of the role is upgraded, so it differs from the run's.
    const { stderr } = await project.orrery('replay runs/resumed --quiet');
    expect(stderr).toContain('imports "orrery/protocols/training/model", which is not a public module');
    copyFileSync(join(project.folder, 'src/linear-svm.ts'), join(project.folder, 'runs/resumed/roles/linear-svm.ts'));
    await expectOpenRun(project, 'runs/resumed');
    await expectSameVerdict(project, 'runs/resumed');
  });

  test.each([
    ['sites.yaml --resume runs/sites --set training.rounds=5', 'runs/resumed'],
    ['sites.yaml --resume runs/sites/checkpoints/2', 'runs/sites'],
    ['trainer.yaml', 'runs/trainer'],
  ])('run %s ends with the model of %s', async (words, stored) => {
    expect(await project.orrery(`run scenarios/${words} --no-report --quiet --out again`)).toMatchObject({
      exitCode: 0,
    });
    expect(project.readVerdict('again').modelHash).toBe(project.readVerdict(stored).modelHash);
  });
});

test.each([
  ['hunts', 6],
  ['studies', 4],
])('the ledger of %s gives its %d runs', async (name, count) => {
  expect(await project.countLedgerRuns(name)).toBe(count);
});

test('a hunt is listed, and its failure is the subject of a command that names none', async () => {
  const hunt = { seeds: '1..6', scenarios: [{ file: join(project.folder, 'scenarios/hasty.yaml'), runs: 6 }] };
  expect(readHunts(project.folder, [join(project.folder, 'hunts', 'found', 'hunt.json')])).toMatchObject([hunt, hunt]);
  const { exitCode, stderr } = await project.orrery('why');
  expect(stderr).toContain('Using the failure of the latest hunt: scenarios/hasty.yaml --seed 3');
  expect(exitCode).toBe(0);
});

describe('the records of a live node', () => {
  /** Starts a role on what its first node left in a run of a scenario. */
  function restart(role: RoleDefinition, scenario: string) {
    const file = join(project.folder, scenario, 'nodes', `${role.name}-00`, 'records.sqlite');
    const store = new SqliteRecords(file, { bytesMax: limits.diskBytesMax, hasLived: true });
    const revisions = Object.entries(store.restore(() => {}).records as Record<string, { value: ValueMap }>);
    store.close();
    const records = Object.fromEntries(revisions.map(([key, { value }]) => [key, value]));
    const written = parse(project.read(`scenarios/${scenario}.yaml`));
    const keys = [...role.protocols, role].flatMap(({ section }) => section?.key ?? []);
    const sections = Object.fromEntries(keys.map((key) => [key, written[key]]));
    return { records, context: actorHarness(role, { nodes: written.nodes, sections, records }).context };
  }

  test('give a light client its latest checkpoint', () => {
    const { records, context } = restart(lightClient, 'sponsored');
    const height = Math.max(...[0, 1].map((turn) => Number(records[`checkpoint/${turn}`]!['height'])));
    expect(height).toBeGreaterThan(0);
    expect(context).toMatchObject({ follower: { trusted: { height } } });
  });

  test('give a sponsor its last model', () => {
    const models = expect.arrayContaining([expect.objectContaining({ round: 2 })]);
    expect(restart(sponsor, 'sponsored').context).toMatchObject({ parts: { sponsoring: { models } } });
  });

  test("give a market's party the items of its open job", () => {
    const { records, context } = restart(requester, 'market');
    const { job, label, value } = records['market/item/0']!;
    const items = { [String(label)]: { value, isSaved: true } };
    expect(context).toMatchObject({ parts: { party: { folders: { [String(job)]: { items } } } } });
  });
});
