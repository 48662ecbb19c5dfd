/** MOCK_DP under each verb, and the artifacts of runs that repeat, continue or are live. */
import { existsSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { clinic, PrivateProject } from '../../../support/learning/private-project.ts';
import { writeLiveNetwork } from '../../../support/live/live-network-folder.ts';

const mock = { MOCK_DP: '1' };
const mockWords = 'Its model is not private';

function dealtProject(): PrivateProject {
  const project = new PrivateProject();
  // Without timeouts, a slow machine cannot change who takes part in a live round.
  project.write(
    'dealt.yaml',
    clinic({ consent: undefined, roundTimeout: 'off', joinTimeout: 'off', suspectAt: 'off' }),
  );
  return project;
}

test('a run writes its artifact, and MOCK_DP=1 one of the same schema without an ε', async () => {
  const project = dealtProject();
  const run = (out: string, value: string) =>
    project.orrery(`run dealt.yaml --no-report --threads 1 --out ${out}`, { MOCK_DP: value });
  expect((await run('real', '0')).stderr).toMatch(
    /ε ≤ [\d.]+ at δ = 0.00001 for a person, against everyone.*\n.*Not private: a sim/u,
  );
  const { epsilon } = JSON.parse(project.read('real/artifact.json'));
  expect(JSON.parse(await project.output('privacy spent real --json')).workers).toMatchObject([
    { spent: epsilon },
    { charges: 2 },
  ]);
  expect((await run('mock', '1')).stderr).toContain('Its model is not private');
  expect(JSON.parse(project.read('mock/artifact.json'))).toMatchObject({ private: false, epsilon: null });
  expect(project.read('mock/scenario.resolved.yaml')).toContain('mock: true');
  expect(JSON.parse(project.read('mock/verdict.json')).replay).toContain('--set training.privacy.mock=true');
  for (const out of ['real', 'mock']) {
    await project.output(`privacy verify ${out}/artifact.json --model ${out}/model.safetensors --allow-not-private`);
  }
  await project.output('run real/scenario.resolved.yaml --no-report --threads 1 --out again', mock);
  expect(project.read('again/artifact.json')).toBe(project.read('real/artifact.json'));
  await project.output('replay real', mock);
  expect(await run('other', 'yes')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('MOCK_DP: is "yes": write 1'),
  });
});

test('the report states the guarantee, and survives a damaged artifact', async () => {
  const project = dealtProject();
  await project.output('run dealt.yaml --threads 1 --out real');
  expect(project.read('real/report.html')).toMatch(
    /ε ≤ [\d.]+ at δ = 0.00001 for a person.*Not private: a sim.*What this assumes/su,
  );
  project.write(
    'real/artifact.json',
    project.read('real/artifact.json').replace('"private": false', '"private": true'),
  );
  await project.output('report real');
  expect(project.read('real/report.html')).toContain('artifact.json is damaged');
});

test('it changes no scenario without privacy', async () => {
  const project = new PrivateProject();
  project.write('plain.yaml', clinic({ consent: undefined, privacy: undefined }));
  await project.output('run plain.yaml --no-report --out plain', { MOCK_DP: 'yes' });
  expect([project.read('plain/scenario.resolved.yaml').includes('mock'), existsSync('plain/artifact.json')]).toEqual([
    false,
    false,
  ]);
});

test('a hunt and a study run without noise', async () => {
  const project = dealtProject();
  // Only a worker that adds noise is charged, so this hunt is vacuous exactly if its processes got the key.
  project.write('charged.yaml', project.read('dealt.yaml').replace('round-closed', 'budget-charged'));
  const hunt = await project.orrery('hunt charged.yaml --seeds 1..1 --jobs 1', mock);
  expect(hunt).toMatchObject({ exitCode: 23, stderr: expect.stringContaining(mockWords) });
  const grid = { seeds: '1..1', axes: { rounds: { path: 'training.rounds', values: [1] } }, measures: ['accuracy'] };
  project.write('study.yaml', JSON.stringify({ name: 'tiny', about: 'One run.', scenario: 'dealt.yaml', ...grid }));
  const study = await project.orrery('study study.yaml --jobs 1 --out results', mock);
  expect(study).toMatchObject({ exitCode: 0, stderr: expect.stringContaining(mockWords) });
  expect(project.read(`results/${readdirSync('results').find((name) => name.endsWith('.yaml'))}`)).toContain(
    'training.privacy.mock: true',
  );
  project.write('plain.yaml', project.read('dealt.yaml').replace(/"privacy":\{.*?\},/u, ''));
  const values = [
    { label: 'none', set: { 'training.rounds': 1 } },
    {
      label: 'dp',
      set: { 'training.privacy': { mechanism: 'dp-sgd', epsilon: 8 } },
    },
  ];
  project.write(
    'mixed.yaml',
    JSON.stringify({ name: 'mixed', about: 'Two.', scenario: 'plain.yaml', ...grid, axes: { noise: { values } } }),
  );
  expect(await project.refusal('study mixed.yaml', mock)).toContain('in only some cells');
});

test('a deployed node refuses it', async () => {
  const project = new PrivateProject();
  await writeLiveNetwork(project.folder, { settings: { scenario: 'clinic.yaml' } });
  expect(await project.refusal('node --config worker-00.yaml', mock)).toContain(
    'adds no noise, and is only for development',
  );
});

test('a live run says what its artifact does not cover, and a resumed one counts all rounds', async () => {
  const project = dealtProject();
  await project.output('run dealt.yaml --no-report --world memory --out live');
  expect(JSON.parse(project.read('live/artifact.json'))).toMatchObject({
    rounds: 2,
    notPrivateBecause: [expect.stringContaining('dealt')],
    createdAt: expect.not.stringMatching(/^1970/u),
  });
  expect(await project.output('privacy spent live')).toMatch(/worker-01 +2 /u);
  await project.output('run dealt.yaml --no-report --resume live --set training.rounds=3 --out more');
  expect(JSON.parse(project.read('more/artifact.json'))).toMatchObject({
    rounds: 3,
    firstWeights: 'resumed',
    private: false,
  });
});
