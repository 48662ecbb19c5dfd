/** Trainings on a user's own `Dataset` of PyTorch. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import Papa from 'papaparse';
import { beforeEach, expect, test } from 'vitest';
import { distanceOf, weightsOf } from '../../../actors/learning/own-roles/runs.ts';
import { ResumedProject } from '../../../support/learning/resumed-project.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { needs, python, pythonEnvironment } from '../../../support/python.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const trainer = `"${python}" kinds.py`;

const withStrategy = { trainer: `${trainer} strategy`, strategy: 'trainer' };

let folder: string;

beforeEach((context) => {
  needs(context, 'torch');
  folder = temporaryFolder();
  cpSync(join(import.meta.dirname, 'kinds.py'), join(folder, 'kinds.py'));
});

const scenarioOf = (kind: string, training: object = {}, words: object = {}) => ({
  name: 'own',
  nodes: { worker: 3 },
  training: { trainer, dataset: 'trainer', trainerConfig: { kind }, rounds: 2, batch: 8, quorum: '100%', ...training },
  expect: [{ eventually: 'training finished' }],
  ...words,
});

const readTable = (name: string): Record<string, string>[] =>
  Papa.parse(readFileSync(join(folder, name), 'utf8').trim(), { header: true }).data;

async function train(...parts: Parameters<typeof scenarioOf>) {
  const run = await runScenario(scenarioOf(...parts), { folder });
  expect(run.verdict, JSON.stringify([parts, run.findings])).toBe('pass');
  return run;
}

test('each kind of data set is listed, read or refused (needs PyTorch)', () => {
  const script = join(import.meta.dirname, 'listing_test.py');
  const { status, stderr } = spawnSync(python, ['-B', script], { env: pythonEnvironment, encoding: 'utf8' });
  expect(status, stderr).toBe(0);
});

/** The accuracy and the loss of each cell of a study over partitions and strategies. */
async function study(name: string, training: object, byClient: string): Promise<string[][]> {
  const axes = {
    partition: {
      path: 'training.partition',
      values: ['iid', 'shuffled', 'dirichlet', 'similarity', 'sorted', byClient],
    },
    strategy: { path: 'training.strategy', values: ['fedavg', 'trainer'] },
  };
  const words = { name, about: name, scenario: `./${name}.yaml`, axes, seeds: '1..1', measures: ['accuracy', 'loss'] };
  writeFileSync(join(folder, `${name}.yaml`), JSON.stringify(scenarioOf('tensors', training)));
  writeFileSync(join(folder, 'study.yaml'), JSON.stringify(words));
  const ended = await orreryHere(['study', 'study.yaml', '--jobs', '1', '--out', name], { folder });
  expect(ended.exitCode, ended.stderr).toBe(0);
  return readTable(`${name}/runs.csv`).map(({ accuracy, loss }) => [accuracy, loss]);
}

test('under every partition, it scores as the same rows do as arrays (needs PyTorch)', async () => {
  execFileSync(python, ['kinds.py', 'write'], { cwd: folder, env: pythonEnvironment });
  const asArrays = { dataset: 'numpy:rows.npz', features: 'raw', partitionBy: 'clients.npy' };
  const own = await study('own', withStrategy, 'files');
  expect(own).toEqual(
    await study('rows', { ...asArrays, strategy: 'trainer', trainer: `${trainer} strategy rows` }, 'column'),
  );
  expect(new Set(own.map(([, loss]) => loss)).size).toBeGreaterThanOrEqual(6);

  const byColumn = await train('clients', { partition: 'column', partitionBy: 3, seed: 1 });
  expect(byColumn.measures.loss).toBeCloseTo(Number(own.at(-2)[1]), 5);
});

test.for([{}, withStrategy])('no fault changes an augmented training: %# (needs PyTorch)', async (training) => {
  const faults = [
    { id: 'crash', at: { observe: 'round-opened' }, kill: { id: 'worker-01' }, restart: '200ms' },
    { id: 'late', at: '0s', for: '5s', slow: { nodes: { worker: '0..0' }, factor: 50 } },
  ];
  const calm = weightsOf(await train('augmented', training));
  expect(weightsOf(await train('augmented', { ...training, trainerProcesses: 2 }, { faults, seed: 5 }))).toEqual(calm);
});

test('a checkpoint of 0.5.0 gives no score, and the warning names test_dataset (needs PyTorch)', async () => {
  const ofTable = { label: undefined, model: undefined };
  const project = new ResumedProject({ ...scenarioOf('augmented').training, ...ofTable });
  cpSync(join(folder, 'kinds.py'), project.path('kinds.py'));
  await project.run('first', { rounds: 1 });
  await project.run('same', {}, '--resume first');
  expect(project.readJson('same/metrics.json')).toHaveProperty('evaluation');

  project.ageCheckpoint('first');
  await project.run('aged', { heldOutIsNew: true }, '--resume first');
  const { evaluation, warnings } = project.readJson('aged/metrics.json');
  expect(evaluation).toBeUndefined();
  expect(warnings.join()).toMatch(/no held-out score.*give the trainer a test_dataset/u);
});

test('no held-out sample is trained on, and the run replays without its trainer (needs PyTorch)', async () => {
  writeFileSync(join(folder, 'own.yaml'), JSON.stringify(scenarioOf('augmented', { ...withStrategy, seed: 9 })));
  const ran = await orreryHere(['run', 'own.yaml', '--out', 'run', '--no-report'], { folder });
  expect(ran.exitCode, ran.stderr).toBe(0);
  const dealt = readTable('run/dealt-rows.csv');
  const tested = dealt.filter(({ set }) => set === 'test').map(({ index }) => Number(index));
  expect(tested).toHaveLength(24);

  // Only sample i moves the weights of input i. Another seed holds out the same samples.
  const weights = weightsOf(await train('augmented'));
  const unmoved = [...Array(120).keys()].filter((input) => weights[input] === 0);
  expect(unmoved).toEqual(tested);
  expect(distanceOf(weightsOf(await train('unaugmented')), weights)).toBeGreaterThan(0.01);

  writeFileSync(join(folder, 'kinds.py'), '');
  expect((await orreryHere(['replay', 'run'], { folder })).exitCode).toBe(0);
});

test('it serves regression, other ways of training, and flipped labels (needs PyTorch)', async () => {
  const numbers = await train('numbers', { predict: 'numbers', partition: 'sorted', rounds: 8 });
  expect(numbers.measures.accuracy).toBeGreaterThan(0.9);

  const { quorum: _, ...section } = scenarioOf('tensors', { rounds: 6, localSteps: 4 }).training;
  const flat = join(import.meta.dirname, '../../../actors/learning/own-roles/flat.ts');
  for (const words of [
    { nodes: { 'swarm-peer': 3 }, swarm: { ...section, minGroup: 3 } },
    { nodes: { 'gossip-learner': 3 }, 'gossip-averaging': section },
    { nodes: { 'parameter-server': 1, 'async-worker': 3 }, asynchronous: { ...section, buffer: 2 } },
    { nodes: { server: 1, device: 3 }, roles: { server: flat, device: flat }, training: section },
  ]) {
    const run = await runScenario({ name: 'way', expect: [{ atEnd: { accuracy: '>= 0.85' } }], ...words }, { folder });
    expect(run.verdict, JSON.stringify([words.nodes, run.findings])).toBe('pass');
  }

  const wrap = { worker: { as: 'label-flip', count: 2 } };
  expect((await train('tensors', {}, { wrap })).measures.accuracy).toBeLessThan(0.7);
});

test('what would be wrong is refused by its key (needs PyTorch)', async () => {
  await expect(train('', { trainer: `${trainer} rows` })).rejects.toThrow(/dataset=/u);
  await expect(train('tensors', {}, { wrap: { worker: { as: 'backdoor', count: 1 } } })).rejects.toThrow(
    'use label-flip',
  );

  const rare = await runScenario(scenarioOf('rarely augmented'), { folder });
  expect(rare.verdict).toBe('fail');
  expect(JSON.stringify(rare.findings)).toContain('some samples of test_dataset are augmented at random');

  const local = 'local: ({ weights }, { rows }) => ({ weights, loss: rows().x.values[0] })';
  writeFileSync(
    join(folder, 'reads.ts'),
    `import { defineStrategy } from 'orrery/ml';\nexport default defineStrategy({ ${local} });`,
  );
  const { findings } = await runScenario(scenarioOf('tensors', { strategy: './reads.ts' }), { folder });
  expect(JSON.stringify(findings)).toContain('only the trainer has the samples');
});
