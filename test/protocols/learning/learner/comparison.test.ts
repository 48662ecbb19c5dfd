/** Each simulated site compares the finished model with one of its own rows alone, and keeps that to itself. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { buffered, gossiping, runSites } from '../../../support/learning/learner-sites.ts';
import { patients, readingSites, SiteProject, tableSites } from '../../../support/learning/site-project.ts';
import { linearTrainer, wages, wageShape, wageTraining } from '../../../support/learning/wage-sites.ts';

const inRounds = { strategy: 'fedavg', localEpochs: 2, momentum: 0 };

function projectOf(training: object, sites: readonly (string | object)[], words: object = {}) {
  const nodes = { bootstrap: 1, aggregator: 1, worker: sites.length, client: 1 };
  const project = new SiteProject({ ...wageTraining, ...inRounds, ...training }, sites, { nodes, ...words });
  project.write('linear.mjs', linearTrainer);
  const comparisonAt = (index: number, below = '') =>
    JSON.parse(project.read(`run/trained-models/${below}worker-0${index}/comparison.json`));
  const sent = async () => JSON.stringify((await project.events('"sent"')).map((line) => JSON.parse(line).sent));
  return Object.assign(project, { comparisonAt, sent });
}

/** The mean squared error of a model's file on a table, through the command that a user predicts with. */
async function lossOfFile(project: SiteProject, model: string, table: string): Promise<number> {
  const { stdout } = await project.orrery('data', 'predict', model, table, '--keep', 'wage');
  const rows = stdout.trim().split('\n').slice(1);
  const errors = rows.map((line) => line.split(',').map(Number)).map(([, wage, predicted]) => wage! - predicted!);
  return errors.reduce((sum, error) => sum + error * error, 0) / errors.length;
}

test('joining pays for a small site, not for one that differs, and no other node hears of it', async () => {
  const project = projectOf({}, [wages(400), wages(7), wages(40, 3)]);
  project.write('sites/site-1/test.csv', wages(60));
  const { stdout, stderr } = await project.orrery('run', 'small.yaml', '--out', 'run', '--threads', '1');
  expect(stdout + stderr).toMatch(/worker-02 +8 +federated .* did not pay\n.*worker-02 +8 +alone .*sites.asFeature/su);

  expect(project.read('run/report.html')).toMatch(/Did joining pay\?.*did not pay/su);

  const small = project.comparisonAt(1);
  expect(small).toMatchObject({ format: 1, round: 6, samples: 60, joining: 'paid' });
  expect(small.summary).toMatch(/^Joining paid: on this site's 60 held-out rows, the loss is/u);
  const ofFile = await lossOfFile(project, 'run/model.safetensors', 'sites/site-1/test.csv');
  expect(small.figures.federated.loss).toBeCloseTo(ofFile, 4);

  // The noise has a variance of 1/12. An R² is not cut off at 0.
  expect(project.comparisonAt(0).figures.alone.loss).toBeLessThan(0.1);
  expect(project.comparisonAt(2).figures.federated.accuracy).toBeLessThan(-1);
  const heard = (await project.sent()) + project.read('run/metrics.json');
  expect(heard).toContain(String(small.figures.federated.loss));
  expect(heard).not.toContain(String(small.figures.alone.loss));
  expect(heard).not.toMatch(/alone|paid/u);
});

test('like sites with many rows show no clear difference', async () => {
  const project = projectOf({}, [wages(300), wages(301)]);
  await project.run();
  expect(project.comparisonAt(0).joining).toBe('unclear');
});

test('only the figures that a policy names leave, and the log of releases has them', async () => {
  const project = projectOf({}, [wages(60), wages(70)]);
  project.write('sites/site-0/policy.yaml', 'metrics: [loss, alone.loss]');
  await project.run();
  const { loss, accuracy } = project.comparisonAt(0).figures.alone;
  expect(JSON.parse(project.read('run/metrics.json')).evaluation.metrics['alone.loss']).toBeCloseTo(loss, 12);
  expect((await project.events('site-released')).join()).toContain(`"alone.loss":${loss}`);
  expect(await project.sent()).not.toContain(String(accuracy));
  expect(await project.sent()).not.toContain(String(project.comparisonAt(1).figures.alone.loss));
  expect(await project.events('"site-compared"')).toHaveLength(2);

  await project.run('--set', 'training.siteMetrics=local');
  expect(await project.sent()).not.toContain('alone');
});

test('both models get an AUC and a calibration, which leave only where a class is not small', async () => {
  const project = projectOf(tableSites, [patients(100), patients(100)]);
  project.write('sites/site-1/test.csv', [patients(1), ...Array(8).fill('f,well,35'), 'm,ill,70'].join('\n'));
  project.write('sites/policy.yaml', 'metrics: [loss, alone.auc, alone.calibrationError]');
  await project.run();
  const all = { auc: 1, brier: expect.any(Number), calibrationError: expect.any(Number) };
  expect(project.comparisonAt(1).figures).toMatchObject({ federated: all, alone: all });
  const reports = (await project.events('alone.auc')).filter((line) => line.includes('"SiteReported"'));
  expect(reports.map((line) => JSON.parse(line).node)).not.toContain('worker-01');
  expect(JSON.parse(project.read('run/metrics.json')).evaluation.metrics).toEqual({ 'alone.auc': 1 });
});

test('a site gets a whole model with its personal layers, which is the one that it compares', async () => {
  const project = projectOf({ personal: ['layer1.bias'] }, [wages(100, -2), wages(100, 2)]);
  project.write('sites/site-1/test.csv', wages(30, 2));
  await project.run();
  const { figures } = project.comparisonAt(1);
  const lossOf = (model: string) => lossOfFile(project, `run/${model}.safetensors`, 'sites/site-1/test.csv');
  expect(await lossOf('trained-models/worker-01/personal-model')).toBeCloseTo(figures.personal.loss, 4);
  expect(figures.personal.loss).toBeLessThan(0.15);
  expect(await lossOf('model')).toBeGreaterThan(2);
  expect(await lossOf('trained-models/worker-00/personal-model')).toBeGreaterThan(10);
  expect(project.read('run/trained-models/worker-01/personal-model.safetensors')).not.toContain('orrery.privacy');
});

test('trainAlone: never gives the personal model, and no comparison', async () => {
  const project = projectOf({ personal: ['layer1.bias'], trainAlone: 'never' }, [wages(40), wages(50)]);
  await project.run();
  const has = (name: string) => existsSync(join(project.folder, 'run/trained-models/worker-00', name));
  expect([has('personal-model.safetensors'), has('comparison.json')]).toEqual([true, false]);
});

test('each training of a network leaves the files of its sites', async () => {
  const operate = [{ node: 'client-00', name: 'training.submit', input: { set: ['name=second'] } }];
  const project = projectOf({ personal: ['layer1.bias'] }, [wages(40), wages(50)], { invite: 'worker', operate });
  expect(await project.run()).toMatchObject({ verdict: 'pass' });
  for (const name of ['first', 'second']) {
    expect(project.comparisonAt(0, `${name}/`).figures).toHaveProperty('personal');
    expect(project.read(`run/trained-models/${name}/worker-00/personal-model.safetensors`)).toContain('layer1.bias');
  }
});

test.each([
  { earlyStopping: { metric: 'loss', target: 100 } },
  { privacy: { mechanism: 'dp-sgd', epsilon: 3 }, batch: undefined },
  { secureAggregation: {} },
])('the model alone is as good with %j', async (training) => {
  const project = projectOf(training, [wages(200), wages(210), wages(220)]);
  await project.run();
  expect(project.comparisonAt(0).figures.alone.loss).toBeLessThan(0.11);
  expect(project.comparisonAt(0).round).toBe(JSON.parse(project.read('run/metrics.json')).round);
});

test('the training waits for a site whose comparison outlasts a time-out', async () => {
  const faults = [{ id: 'slow', at: '0s', slow: { nodes: { worker: 1 }, factor: 1_000 } }];
  const project = projectOf({ rounds: 1, model: 'mlp', hidden: 500, rate: 0.001 }, [wages(200), wages(210)], {
    faults,
  });
  expect(await project.run()).toMatchObject({ verdict: 'pass' });
  expect([0, 1].map((index) => project.comparisonAt(index).samples)).toEqual([40, 42]);
  expect(await project.events('delivery-overdue')).toEqual([]);
});

const byTrainer = (words = '') => ({
  model: undefined,
  trainer: `exec "${process.execPath}" linear.mjs ${words}`.trim(),
});

test("a user's trainer is trained well alone, although the federation hardly trains it", async () => {
  const project = projectOf({ ...byTrainer(), rounds: 1, rate: 0.0001 }, [wages(200), wages(210)]);
  await project.run();
  const { figures, joining } = project.comparisonAt(0);
  expect(figures.alone.loss).toBeLessThan(0.11);
  expect(joining).toBe('did not pay');
});

test("a trainer that fails alone costs the site's evaluation nothing, and its error stays there", async () => {
  const project = projectOf({ ...byTrainer('broken'), rounds: 1 }, [wages(100), wages(100, 1)]);
  project.write('sites/policy.yaml', 'metrics: [loss, alone.loss]');
  expect(await project.run()).toMatchObject({ verdict: 'pass' });
  expect(project.comparisonAt(0).whyNot).toContain('cannot fit Jane Doe');
  expect(JSON.parse(project.read('run/metrics.json')).evaluation.sites).toBe(2);
  expect(await project.sent()).not.toContain('Jane');
});

test.each([
  [{ sites: { ...wageShape, heldOut: '0%' } }, wages(60), 'it holds out no rows'],
  [{ ...readingSites, model: undefined }, { count: 9, weight: 1 }, 'its trainer reads the data itself'],
  [{ model: 'mlp', hidden: 10_000, rounds: 1, rate: 1e-6, localEpochs: 1 }, wages(5_000), 'needs trainAlone: always'],
])('a site is told why it has no comparison: %#', async (training, site, words) => {
  const project = projectOf(training, [site]);
  const { stdout, stderr } = await project.orrery('run', 'small.yaml', '--out', 'run', '--no-report');
  expect(project.comparisonAt(0).summary).toContain(words);
  expect(stdout + stderr).toContain(words);
});

test('trainAlone: never compares nothing', async () => {
  const project = projectOf({ trainAlone: 'never' }, [wages(40)]);
  await project.run();
  expect(await project.events('site-compared')).toEqual([]);
});

const swarming = { key: 'swarm', role: 'swarm-peer', servers: {}, own: {} };

test.each([buffered, gossiping, swarming])('sites compare their last model in the section $key', async (way) => {
  const section = { ...wageTraining, label: undefined, localSteps: 10 };
  const policy = 'metrics: [loss, alone.loss]';
  const { of, models } = await runSites(way, [wages(200), wages(210, 3)], section, {}, policy);
  const compared = [0, 1].map((index) => of('site-compared', index).map(({ data }) => data));
  expect(compared).toMatchObject(models.map(({ weights }) => [{ weights, joining: 'did not pay' }]));
  const [first, second] = compared.map(([one]) => one.figures.alone.loss);
  expect(Math.max(first, second)).toBeLessThan(0.11);
  expect(models[0].evaluation.metrics['alone.loss']).toBeCloseTo((40 * first + 42 * second) / 82, 9);
});

test.each([buffered, gossiping])('a private model is compared once, and still gets its score, in $key', async (way) => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 8 };
  const section = { ...wageTraining, label: undefined, batch: undefined, privacy };
  const { of, models } = await runSites(way, [wages(400), wages(410)], section);
  // Each row is held out by its own hash, so their number is only near a fifth.
  const samples = expect.toSatisfy((rows: number) => rows > 55 && rows < 105);
  expect(of('site-compared', 0).map(({ data }) => data)).toMatchObject([{ weights: models[0].weights, samples }]);
  expect(of('site-compared', 0)[0].data.figures.alone.loss).toBeLessThan(0.11);
  expect(models[0].evaluation.sites).toBe(2);
});

test('without federated rounds too, a site is told why it has no comparison', async () => {
  const section = { ...wageTraining, label: undefined };
  const { lastOfEach } = await runSites(buffered, [wages(12), wages(50)], section);
  expect(lastOfEach('site-compared')).toMatchObject([{ whyNot: 'it holds out no rows' }, { samples: 10 }]);
});
