/** A resumed private training states the ε of all its rounds, or none. */
import { readFileSync, statSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { readMetadata } from '../../../../src/protocols/learning/training/provenance.ts';
import { epsilonOf } from '../../../../src/protocols/personal-data/budget.ts';
import { atSites, ResumedProject } from '../../../support/learning/resumed-project.ts';
import { checkWith } from '../../../support/platform.ts';

const sgd = { mechanism: 'dp-sgd', epsilon: 50, noiseMultiplier: 1.5, samplingRate: '20%' };
const fedAvg = { mechanism: 'dp-fedavg', epsilon: 50, noiseMultiplier: 3 };
const costOfSgd = (rounds: number): number =>
  epsilonOf([{ samplingRate: 0.2, noiseMultiplier: 1.5, steps: 5 * rounds }], 1e-5);

const verify = (project: ResumedProject, run: string): Promise<string> =>
  project.output(`privacy verify ${run}/artifact.json --model ${run}/model.safetensors --allow-not-private`);

test.each([
  ['dp-sgd', { privacy: sgd }],
  ['dp-sgd at sites', { ...atSites, privacy: sgd }],
  ['dp-fedavg', { privacy: fedAvg }],
  ['dp-fedavg at sites', { ...atSites, privacy: fedAvg }],
])('under %s, three parts state what one run of all rounds states', async (_, training) => {
  const project = new ResumedProject({ ...training, saveEvery: 1 });
  await project.run('whole', { rounds: 4 });
  await project.run('second', { rounds: 3 }, '--resume whole/checkpoints/2');
  const printed = await project.run('third', { rounds: 4 }, '--resume second');

  const { rounds, epsilon } = project.readJson('whole/artifact.json');
  expect(project.readJson('third/artifact.json')).toMatchObject({ rounds, epsilon, firstWeights: 'resumed' });
  expect(printed).toContain(`epsilon ${epsilon.toFixed(3)}`);
  expect(await verify(project, 'third')).not.toContain('accounted for');
});

test('rounds with other settings are composed, and the artifact lets a reader compute that', async () => {
  const project = new ResumedProject({ privacy: sgd });
  await project.run('first', { rounds: 3 });
  const privacy = { ...sgd, noiseMultiplier: 3, samplingRate: '50%' };
  await project.run('second', { rounds: 6, privacy }, '--resume first');

  const { rounds, epsilon, guarantees } = project.readJson('second/artifact.json');
  expect(rounds).toBe(6);
  // The RDPAccountant of Opacus gives this ε for the same history.
  expect(epsilon).toBeCloseTo(3.8991, 3);
  expect(guarantees[0].assumes.filter((words: string) => words.startsWith('steps'))).toEqual([
    'steps = 6 of the Gaussian mechanism, with noiseMultiplier = 3 and samplingRate = 0.5',
    'steps = 15 of the Gaussian mechanism, with noiseMultiplier = 1.5 and samplingRate = 0.2',
  ]);
  expect(await verify(project, 'second')).toContain('Recomputed from its 21 steps');
});

test('a round that a worker has paid for twice counts twice', async () => {
  const project = new ResumedProject({ privacy: sgd });
  const crash = { id: 'a', at: { observe: 'budget-charged', after: '1us' }, kill: { worker: 'all' }, restart: '1ms' };
  await project.run('first', { rounds: 2, quorum: '100%' }, '', { faults: [crash] });
  expect(project.readJson('first/artifact.json').rounds).toBe(3);
  await project.run('second', { rounds: 3, quorum: '100%' }, '--resume first');
  expect(project.readJson('second/artifact.json')).toMatchObject({ rounds: 4, epsilon: costOfSgd(4) });
});

describe.each([
  ['dealt rows', {}],
  ['sites', atSites],
])('the budget of %s covers all parts', (_, data) => {
  test('workers stop where they stop in one run', async () => {
    const project = new ResumedProject({ ...data, privacy: { ...sgd, epsilon: costOfSgd(3) + 0.01 } });
    await project.run('first', { rounds: 2 });
    await project.attempt('second', { rounds: 6 }, '--resume first');
    expect(project.readJson('second/artifact.json')).toMatchObject({ rounds: 3, epsilon: costOfSgd(3) });

    const { exitCode, stderr } = await project.attempt('third', { rounds: 6 }, '--resume second');
    expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/privacy\.epsilon.*earlier run's 3 rounds cost/su)]);
  });

  test('a default noise stays in an unfinished training, and is planned for the rest of a higher budget', async () => {
    const privacy = { mechanism: 'dp-sgd', epsilon: 2, samplingRate: '100%' };
    const project = new ResumedProject({ ...data, privacy, saveEvery: 1 });
    await project.run('first', { rounds: 2 });
    await project.run('again', { rounds: 2 }, '--resume first/checkpoints/1');
    const { epsilon, noiseMultiplier } = project.readJson('first/artifact.json');
    expect(project.readJson('again/artifact.json')).toMatchObject({ rounds: 2, epsilon, noiseMultiplier });

    expect(await project.attempt('never', { rounds: 4 }, '--resume first')).toMatchObject({ exitCode: 2 });
    await project.run('longer', { rounds: 4, privacy: { ...privacy, epsilon: 2.5 } }, '--resume first');
    const longer = project.readJson('longer/artifact.json');
    const charges = [noiseMultiplier, longer.noiseMultiplier].map((noise) => ({
      samplingRate: 1,
      noiseMultiplier: noise,
      steps: 2,
    }));
    expect(longer).toMatchObject({ rounds: 4, epsilon: expect.closeTo(epsilonOf(charges, 1e-5), 9) });
    expect(longer.epsilon).toBeCloseTo(2.5, 2);
  });
});

test.each([
  ['had no noise', { privacy: undefined }, {}, '--resume first'],
  ['had mock noise', { privacy: { ...sgd, mock: true } }, {}, '--resume first'],
  ['had another mechanism', { privacy: fedAvg }, {}, '--resume first'],
  ['had other persons', {}, { consent: { rowsPerPerson: 2 } }, '--resume first'],
  ['had no column of persons', { ignore: ['b'] }, { person: 'b' }, '--resume first'],
  ['gives only its weights', {}, { start: 'first/model.safetensors' }, ''],
  ['gives only its weights, and had no noise', { privacy: undefined }, { start: 'first/model.safetensors' }, ''],
])('no ε is stated after a run on the same rows that %s, nor after a further resume', async (_, before, now, flags) => {
  const project = new ResumedProject({ privacy: sgd });
  await project.run('first', { rounds: 1, ...before });
  const printed = await project.run('second', { rounds: 2, ...now }, flags);
  await project.run('third', { rounds: 3, ...now }, '--resume second');

  expect(printed.split('happened:')[1]).not.toMatch(/ε ≤|· epsilon/u);
  for (const run of ['second', 'third']) {
    expect(project.readJson(`${run}/artifact.json`)).toMatchObject({ private: false, epsilon: null, guarantees: [] });
    expect(await verify(project, run)).toContain('accounted for');
  }
});

test('weights from other rows leave the ε to the new training', async () => {
  const project = new ResumedProject({ privacy: sgd });
  await project.run('first', { rounds: 1, privacy: undefined, dataset: 'csv:sites/site-1/rows.csv' });
  await project.run('second', { rounds: 1, start: 'first/model.safetensors' });
  expect(project.readJson('second/artifact.json').epsilon).toBe(costOfSgd(1));
});

test('a checkpoint that has no count of its payments takes that of its artifact', async () => {
  const project = new ResumedProject({ privacy: sgd });
  await project.run('first', { rounds: 2 });
  project.ageCheckpoint('first');
  project.write('first/artifact.json', JSON.stringify({ ...project.readJson('first/artifact.json'), rounds: 3 }));
  await project.run('second', { rounds: 3 }, '--resume first');
  expect(project.readJson('second/artifact.json')).toMatchObject({ rounds: 4, epsilon: costOfSgd(4) });
});

test.each([
  ['dp-sgd', { privacy: { ...sgd, epsilon: 1_000, noiseMultiplier: 1_000, samplingRate: '100%' } }],
  ['dp-fedavg', { privacy: { ...fedAvg, noiseMultiplier: 100, clip: 0.01 }, rate: 0 }],
])('under %s, a resumed simulation does not add the noise of its first round again', async (_, training) => {
  const project = new ResumedProject({ ...training, momentum: 0 });
  const readWeights = (run: string): Float32Array =>
    new Float32Array(Uint8Array.from(readFileSync(project.path(`${run}/model.safetensors`)).subarray(-24)).buffer);
  await project.run('1', { rounds: 1 });
  for (const round of [2, 3]) await project.run(`${round}`, { rounds: round }, `--resume ${round - 1}`);

  const [first, second, third] = ['1', '2', '3'].map(readWeights) as [Float32Array, Float32Array, Float32Array];
  const move = second.map((weight, place) => weight - first[place]!);
  const difference = third.map((weight, place) => weight - second[place]! - move[place]!);
  expect(Math.hypot(...difference)).toBeGreaterThan(0.2 * Math.hypot(...move));
});

test('every model file of a simulation says that it is not private, and only its user may read it', async () => {
  const project = new ResumedProject({ ...atSites, privacy: sgd, saveEvery: 1 });
  expect(await project.run('run', { rounds: 1 })).toContain(
    "Not private: a simulated run's noise follows from its seed",
  );
  for (const name of ['run/model.safetensors', 'run/checkpoints/1/model.safetensors']) {
    expect(readMetadata(readFileSync(project.path(name)))!['orrery.notPrivate']).toContain('follows from its seed');
    checkWith('fileModes', () => expect(statSync(project.path(name)).mode & 0o077).toBe(0));
  }
  expect(await project.orrery('privacy verify run/artifact.json')).toMatchObject({
    exitCode: 20,
    stderr: expect.stringContaining('--allow-not-private'),
  });
});

test('simulated statistics say that their noise follows from the seed', async () => {
  const project = new ResumedProject({ ...atSites, privacy: { mechanism: 'dp-sgd', epsilon: 2 } });
  await project.run('run', { statistics: 'columns', model: undefined, localEpochs: undefined });
  expect(project.readJson('run/statistics.json').notes).toContainEqual(
    expect.stringMatching(/^Not private: a simulated/u),
  );
});
