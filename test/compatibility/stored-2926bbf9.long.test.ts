/** The own learning roles, the sites and the trainer of a user of commit 2926bbf9 work, and its files open. */
import { spawnSync } from 'node:child_process';
import { copyFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { freeRange } from '../support/ports.ts';
import { needs, python } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { DeployedProject } from './deployed-project.ts';
import { nodeFolders, portCount } from './deployments.ts';
import { expectWholeRun } from './release-project.ts';
import { expectSameVerdict } from './stored-run.ts';

const bug = 'a round counts only its own updates';

let project: DeployedProject;

beforeEach(() => void (project = new DeployedProject('2926bbf9')));

describe("without the roles' sources", () => {
  beforeEach(() => rmSync(join(project.folder, 'src'), { recursive: true }));

  test.each(['hostile', 'sites', 'trainer'])('runs/%s opens whole', (name) => expectWholeRun(project, `runs/${name}`));
});

test.each(['hostile', 'sites'])('the scenario of runs/%s gives the same model again', async (name) => {
  await expectSameVerdict(project, `runs/${name}`);
  expect(project.readTensors('again/model.safetensors')).toEqual(project.readTensors(`runs/${name}/model.safetensors`));
});

test("the model of the user's own roles predicts with the accuracy of its run", async () => {
  const table = 'scenarios/sites/south/rows.csv';
  const readRows = (text: string): string[][] =>
    text
      .trimEnd()
      .split('\n')
      .slice(1)
      .map((line) => line.split(','));
  const outcomes = readRows(project.read(table)).map((cells) => cells[2]);
  const predictions = readRows(await project.run(`data predict runs/hostile/model.safetensors ${table}`));
  const right = predictions.filter(([, prediction], row) => prediction === outcomes[row]);
  expect(right.length / outcomes.length).toBe(0.8375);
});

test("the trainer's model loads onto its base, and has the accuracy of its run (needs PyTorch)", (context) => {
  needs(context, 'torch');
  const words = ['scenarios/score.py', 'runs/trainer/model.safetensors', 'scenarios/sites/south/rows.csv'];
  const env = { ...process.env, PYTHONPATH: join(repositoryRoot, 'sdk/python') };
  const scored = spawnSync(python, words, { cwd: project.folder, env, encoding: 'utf8' });
  expect(scored).toMatchObject({ stderr: '', stdout: '0.85\n' });
});

test('the study goes on in its ledger', async () => {
  expect(await project.run('study rules.yaml --jobs 1 --quiet')).toContain('runs=4 failed=0');
  // A row counts only for the code that made it, so the four earlier ones stay beside the new ones.
  expect(await project.countLedgerRuns('studies')).toBe(8);
});

test('the find of the guided hunt still fails, and the hunt goes on from its corpus', async () => {
  const findFile = `hunts/careless/found/${bug.replaceAll(' ', '-')}-1.yaml`;
  const find = await project.orrery(`run ${findFile} --no-report --quiet --json`);
  expect(JSON.parse(find.stdout)).toMatchObject({ verdict: 'fail', findings: [{ property: bug }] });

  const hunt = await project.orrery('hunt scenarios/careless.yaml --search guided --runs 10 --jobs 1 --json');
  const result = JSON.parse(hunt.stdout);
  expect(result, hunt.stderr).toMatchObject({ hunt: 'found' });
  expect(hunt.stderr).toContain(`An earlier find still fails: ${findFile}`);
  expect(result.known, 'runs that repeated the corpus').toBeGreaterThan(0);
});

test.for(['keep their shares', 'are deployed again'])(
  'own roles that were stopped after round 2 %s, and end with the simulated models',
  async (way) => {
    const { server, devices } = nodeFolders;
    const readKeys = (): string[] => [server, ...devices].map((folder) => project.read(`${folder}/data/identity.pem`));
    const keys = readKeys();
    // A repeated deploy would keep the addresses of a roster that was changed.
    const moved = way === 'are deployed again' ? 'node.yaml' : '{node.yaml,roster.json}';
    await project.relocate(JSON.parse(project.read('learners.json')).firstPort, `learners/**/${moved}`);
    for (const folder of [server, ...devices]) {
      const share = `${basename(folder)}.share`;
      copyFileSync(join(project.folder, 'shares', share), join(project.folder, folder, share));
    }
    if (way === 'are deployed again') {
      const flags = `--target systemd --out learners --port ${await freeRange(portCount)} --set averaging.haltAt=2`;
      await project.run(`deploy scenarios/devices.yaml ${flags}`);
    } else {
      // A node may be the only one that still has its rows.
      rmSync(join(project.folder, 'scenarios/sites'), { recursive: true });
    }
    expect(readKeys()).toEqual(keys);

    const deviceNodes = await Promise.all(devices.map((folder) => project.startNode(folder)));
    const serverNode = await project.startNode(server);
    expect(await serverNode.says(({ message }) => message === 'began')).toMatchObject({ data: { round: 2 } });
    expect(await serverNode.exited).toBe(0);
    expect(project.readTensors(`${server}/data/model.safetensors`)).toEqual(
      project.readTensors('runs/devices/model.safetensors'),
    );

    for (const [index, node] of deviceNodes.entries()) {
      expect(await node.signal('SIGTERM')).toBe(0);
      const personal = `trained-models/device-0${index}.safetensors`;
      expect(project.readTensors(`${devices[index]}/data/${personal}`)).toEqual(
        project.readTensors(`runs/devices/${personal}`),
      );
    }
  },
);
