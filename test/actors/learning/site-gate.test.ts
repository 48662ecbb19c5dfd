/** What a site's policy lets out of a simulated training. */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readingSites, SiteProject } from '../../support/learning/site-project.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { overflowing } from './coordinator-keys.ts';
import { rowsOfSite, siteProject, stepsOfSite } from './site-releases.ts';

test('the worker sends only through its step, which applies the gate', () => {
  const folder = join(repositoryRoot, 'src/actors/learning/worker');
  const files = [...readdirSync(folder), '../worker.ts'];
  const otherSend = /(?<!\bstep\.)\bsend\(|type: 'send'|\bnew (?:Copying)?Step\b/u;
  const senders = files.filter((name) => otherSend.test(readFileSync(join(folder, name), 'utf8')));
  expect(senders).toEqual(['step.ts']);
});

const reportsOf = (sent: { kind: string; purpose?: string; report?: object }[]) =>
  sent.filter(({ purpose, kind }) => kind === 'SiteReported' && purpose === 'evaluate').map(({ report }) => report);

test('only listed metrics leave, each release is observed, and a stored run keeps its policies', async () => {
  const project = siteProject({ selection: { by: 'oort', workers: 3 } }, 'metrics: [accuracy]');
  const { verdict, trace } = await project.run();
  const { sent, released } = await stepsOfSite(project);
  expect(verdict).toBe('pass');
  const accuracy = expect.any(Number);
  expect(reportsOf(sent)).toEqual([
    { test: { samples: 12, accuracy, metrics: {}, isNamed: true, sums: { isRegression: false } } },
  ]);

  const { update, ...submitted } = sent.find(({ kind }) => kind === 'UpdateSubmitted');
  expect(submitted).toEqual({ kind: 'UpdateSubmitted', round: 1, samples: 48 });
  expect((await project.events('lossRms')).join()).toMatch(/"from":"worker-01"/u);
  expect(released).toEqual([
    {
      what: 'update',
      round: 1,
      to: 'aggregator-00',
      samples: 48,
      noise: 'none',
      sha256: update.blob,
      bytes: update.bytes,
    },
    {
      what: 'metrics',
      round: 1,
      to: 'aggregator-00',
      testSamples: 12,
      figures: { accuracy },
      sums: { isRegression: false },
    },
  ]);

  rmSync(join(project.folder, 'sites'), { recursive: true });
  expect(JSON.parse((await project.orrery('replay', 'run', '--json')).stdout).trace).toBe(trace);
});

test.each([
  [undefined, ['training']],
  ['personsMin: 4', ['test', 'training']],
])('with the policy %j, a test file of four rows lets out %j', async (policy, parts) => {
  const project = siteProject({}, policy);
  project.write('sites/site-0/test.csv', rowsOfSite(false).split('\n').slice(0, 5).join('\n'));
  const { stderr } = await project.run();
  expect(Object.keys(reportsOf((await stepsOfSite(project)).sent)[0]!).sort()).toEqual(parts);
  expect(stderr.includes('It holds out 4 persons, and personsMin is 5')).toBe(policy === undefined);
});

test.each([
  ['models: [mlp]', 'it does not allow the built-in model softmax'],
  ['columns: [age, outcome]', 'its policy does not allow the columns "ward"'],
  ['files: [export.csv]', 'its policy allows no file of this format'],
  ['masks: required', 'its policy requires masks'],
  ['epsilonMax: 3', 'its policy has a privacy limit'],
  ['personsMin: 61', 'too few of its rows fit the scenario for its policy'],
])('a site with %s releases only its refusal, and the others go on', async (policy, reason) => {
  const project = siteProject(policy.startsWith('masks') ? { secureAggregation: 'off' } : {}, policy);
  expect(await project.run()).toMatchObject({ verdict: 'pass', rounds: 1 });
  const { released, tasks } = await stepsOfSite(project);
  expect(new Set(released.map(({ what }) => what))).toEqual(new Set(['refusal']));
  expect([released[0].reason, tasks]).toEqual([expect.stringContaining(reason), []]);
});

test("a policy's epsilonMax ends a site's rounds before the scenario's budget does", async () => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 100, noiseMultiplier: 4, samplingRate: '100%' };
  const project = siteProject({ privacy, rounds: 6, localEpochs: 1, quorum: '50%' }, 'epsilonMax: 1.5');
  expect(await project.run()).toMatchObject({ rounds: 6 });
  const { released } = await stepsOfSite(project);
  expect(released.filter(({ what }) => what === 'masked update').map(({ round }) => round)).toEqual([1, 2]);
  expect(released.findLast(({ reason }) => reason !== undefined).reason).toContain('budget for all trainings is spent');
});

test('a policy beside the sites holds for those without their own, and a mistake in one is shown', async () => {
  const project = siteProject({}, '# Nothing but the defaults.\n');
  project.write('sites/policy.yaml', 'heldOut: 50%');
  const { stderr } = await project.run('--set', 'training.sites.heldOut=1%');
  expect(stderr.match(/\d+(?= for testing)/gu)).toEqual(['12', '30', '30']);
  expect(stderr).toContain('heldOut has no effect, because each site chooses its own');

  project.write('sites/policy.yaml', 'persons: patient');
  const refused = await project.orrery('run', 'small.yaml');
  expect([refused.exitCode, refused.stderr]).toEqual([2, expect.stringMatching(/policy\.yaml:1:1.*mean "person"/u)]);
});

test('a trainer that reads its own data is held to a policy by its counts, and warned of without one', async () => {
  const sites = [2, 2, 20, 20].map((count, weight) => ({ count, weight }));
  const project = new SiteProject(readingSites, sites);
  project.write('sites/site-0/policy.yaml', '{}');
  project.write('sites/site-2/policy.yaml', 'trainers: [python train.py]');
  project.write('sites/site-3/policy.yaml', 'person: id');
  const { stderr } = await project.run();
  expect(project.lastWeight()).toBeCloseTo((2 * 1 + 20 * 3) / 22, 5);
  expect(stderr).toContain('worker-00 is left out, because it has fewer samples than its policy requires');
  expect(stderr).toContain('worker-02 is left out, because its policy does not allow the trainer');
  expect(stderr).toContain('these keys of its policy have no effect: person');
  expect((await project.events('site-too-small')).join()).toMatch(/worker-01 counts 2 samples.*a deployed site would/u);
  // The trainer evaluates on one sample.
  const pooled = JSON.parse((await project.events('evaluation-committed')).at(-1)!);
  expect(JSON.stringify(pooled.observations)).toMatch(/"sites":1\b/u);
});

test('the summary of a run names a site whose training fails', async () => {
  const project = siteProject({ ...overflowing, quorum: '50%' }, undefined, true);
  const { stderr } = await project.orrery('run', 'small.yaml', '--threads', '1');
  expect(stderr).toContain('worker-00 gave a round no update, because its training failed');
});
