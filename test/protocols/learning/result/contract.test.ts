/** What every way of training states of its model, compared with what this file computes from the saved model. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { describeResult } from '../../../../src/protocols/learning/result/description.ts';
import type { TrainingResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { listWarnings } from '../../../../src/protocols/learning/result/warnings.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { readingSites, SiteProject } from '../../../support/learning/site-project.ts';
import {
  classification,
  makeRows,
  regression,
  trainedRows,
  ways,
  writeTable,
  type Way,
} from '../../../support/learning/unequal-sites.ts';
import { needs, python } from '../../../support/python.ts';
import { heldOut, near, readTensor, rescore, rescoreRegression, sites, sum } from './rescoring.ts';

const [rounds, swarm, , gossip] = ways;
const classifier = { ...classification, model: { layers: ['dense 3'] } };
const regressor = { ...regression, model: { layers: ['dense 1'] } };

/**
 * Each site adds 1 to a weight of its own, so the model shows their shares. The sites of `config.failing` fail. With
 * `config.from`, they do so from that round on, and only on real rows: made-up ones hold whole numbers.
 */
const markingTrainer = `
import { readSync, writeFileSync } from 'node:fs';
const say = (head) => writeFileSync(1, JSON.stringify(head) + '\\n');
const byte = Buffer.alloc(1);
const read = () => (readSync(0, byte) === 0 ? process.exit(0) : byte[0]);
say({ orrery: 1 });
for (;;) {
  let line = '';
  while (!line.endsWith('\\n')) line += String.fromCharCode(read());
  const { id, call, bytes = 0, worker = '', config, round, localSteps: steps } = JSON.parse(line);
  const body = Buffer.alloc(Math.max(16, bytes));
  for (let at = 0; at < bytes; ) at += readSync(0, body, at, bytes - at);
  const site = Number(worker.slice(-1));
  const weights = Float32Array.from([0, 1, 2, 3], (at) => call === 'train' ? body.readFloatLE(4 * at) + (at === site) : 0);
  const isDue = () => !config.from || (round >= config.from && [16, 20].some((at) => body.readFloatLE(at) % 1));
  if (call === 'evaluate') say({ id, loss: 1, accuracy: site === 2 ? 0.25 : 0.5 });
  else if (call === 'train' && config.failing.includes(site) && isDue()) say({ id, error: 'planted' });
  else {
    say({ id, bytes: 16, loss: 1, steps, tensors: [{ name: 'w', shape: [4] }] });
    writeFileSync(1, weights);
  }
}`;
const marking = (failing: string, from = 0) => ({
  ...classification,
  trainer: readingSites.trainer,
  trainerConfig: { failing, from },
});

function prepare({ key, role, servers }: Way, section: object, words: object = {}, files: Record<string, string> = {}) {
  const project = new SiteProject({}, []);
  for (const site of sites) {
    for (const part of ['train', 'test'] as const) {
      project.write(`sites/s${site}/${part}.csv`, writeTable(makeRows(site, part)));
    }
  }
  for (const [name, text] of Object.entries({ 'reading.mjs': markingTrainer, ...files })) project.write(name, text);
  const scenario = {
    name: 'sites',
    nodes: { ...servers, [role]: 4 },
    [key]: { rounds: 6, ...section },
    limits: { virtualTime: '30m' },
    expect: [{ sometimes: 'round-opened' }],
    ...words,
  };
  return { project, scenario };
}

async function train(...given: Parameters<typeof prepare>) {
  const { project, scenario } = prepare(...given);
  const run = await runScenario(scenario, { folder: project.folder });
  const { result, modelFile } = run.execution.outcome;
  return { ...run, result: result?.document as TrainingResult, file: Buffer.from(modelFile ?? []) };
}

/** Masks hide each site's share. */
const unmasked = { secureAggregation: 'off' };

describe.each(ways)('$key', (way) => {
  const nameOf = (site: number): string => `${way.role}-0${site}`;

  test.each([
    ['without faults', []],
    ['after a restart', [{ id: 'crash', at: 'round 3', kill: { id: nameOf(1) }, restart: '100ms' }]],
  ])('states the figures of its classifier on all rows, %s', async (_, faults) => {
    const { result, file, measures, findings } = await train(way, classifier, { faults, network: { latency: '50ms' } });
    const figures = rescore(file);
    expect(findings).toEqual([]);
    expect(result).toMatchObject({ round: 6, hasMoved: true, evaluation: figures });
    expect(measures).toMatchObject({ accuracy: figures.accuracy, loss: figures.loss });
  });

  test.each([1, 2, 3])('states the figures of the sites that it names, under the chaos of seed %i', async (seed) => {
    const kinds = ['kill', 'powerOff', 'pause', 'partition', 'link', 'disk', 'compute'];
    const chaos = {
      until: '15s',
      strikes: '4..12',
      lasting: '100ms..8s',
      kinds,
      atOnce: { ...way.servers, [way.role]: 2 },
      at: ['site-evaluated', 'model-received'],
    };
    const words = { seed, chaos, network: { latency: '150ms' }, disk: { save: '100ms' } };
    const { result, file, findings } = await train(way, classifier, words);
    expect(findings).toEqual([]);
    expect(result.evaluation).toMatchObject(
      rescore(file, heldOut(sites.filter((site) => result.sites![site]!.isEvaluated))),
    );
  });

  test('states the R² of all rows', async () => {
    const { result, file, measures } = await train(way, regressor);
    expect(result.evaluation).toMatchObject(rescoreRegression(file));
    expect(measures['accuracy']).toEqual(rescoreRegression(file).accuracy);
  });

  test.each(['', '2'])('states the shares that are in the weights, if the sites [%s] fail', async (failing) => {
    const { result, file } = await train(way, {
      ...marking(failing),
      ...unmasked,
      ...(way === swarm && { outerMomentum: 0 }),
    });
    const weights = readTensor(file, 'w');
    const shares = weights.map((weight) => expect.closeTo(weight / sum(weights), 4));
    expect(result.sites!.map(({ share }) => share)).toEqual(shares);
    expect(result.evaluation).toMatchObject({ sites: 4, samples: heldOut().length });
    expect(String(result.warnings)).not.toContain('disagree');
    const named = (result.warnings ?? []).filter((warning) => warning.includes('in no round'));
    expect(named).toEqual(Array.from(failing, (site) => expect.stringMatching(`-0${site} .*its training failed`)));
  });

  test.each([4, 5])('names a site that never came, with draws %i', async (draws) => {
    const faults = [{ id: 'absent', at: '16ms', kill: { id: nameOf(3) } }];
    const { result, file } = await train(way, classifier, { draws, faults, network: { latency: '50ms' } });
    expect(result.sites!.map((site) => site.rounds > 0)).toEqual([true, true, true, false]);
    expect(result.warnings![0]).toContain(`${nameOf(3)} counted in no round`);
    if (draws === 4) return;
    expect(result.evaluation).toMatchObject(rescore(file, heldOut([0, 1, 2])));
    expect(result.warnings).toContain(`The figures lack the held-out rows of "${nameOf(3)}".`);
  });

  test('does not pass if every site fails', async () => {
    const { findings } = await train(way, marking('0123'));
    expect(findings).toMatchObject([
      { class: 'fail', message: expect.stringMatching(/no site contributed.*planted/u) },
    ]);
  });

  test('says that the weights have not moved', async () => {
    const { result } = await train(way, { ...classifier, rate: 0, rounds: 2 });
    expect(result.hasMoved).toBe(false);
    expect(result.warnings![0]).toContain('have not moved');
  });

  test('keeps the counts of classes at a site that forbids them, or has a small class', async () => {
    const policies = { 'sites/s0/policy.yaml': 'metrics: [loss, accuracy]', 'sites/s1/policy.yaml': 'groupMin: 5' };
    const { result, file } = await train(way, { ...classifier, rounds: 2 }, {}, policies);
    const { classes: ofClasses, trivial } = rescore(file, heldOut([2, 3]));
    expect(result.evaluation).toMatchObject({ ...rescore(file), classes: ofClasses, trivial });
    expect(result.note).toContain('Recall covers 220 of 360 rows');
    expect(result.note).not.toContain('trainer');

    const known = Math.max(...result.evaluation!.classes!.map(({ samples }) => samples));
    const range = [known, known + 140].map((rows) => (rows / 360).toFixed(3)).join(' to ');
    expect(describeResult(result).sentences[0]).toContain(`: ${range}, as the classes of 140 rows are withheld`);
  });
});

test.each([
  [0.4, ['The model is no better than the trivial predictor.']],
  [0.41, []],
])('an accuracy of %d is compared with the least trivial score that withheld classes allow', (accuracy, warnings) => {
  const evaluation = { round: 1, sites: 2, samples: 100, accuracy, trivial: { accuracy: 0.8, samples: 50 } };
  expect(listWarnings({ format: 1, round: 1, evaluation }, { key: 'swarm', selectsSites: false })).toEqual(warnings);
});

test.each([
  [false, '3 of 4 workers'],
  [true, '1 of 4 workers'],
])('with a selection (%s), a dealt worker that counted little is named only for a reason', (selectsSites, named) => {
  const workers = [
    { site: 'often', rounds: 9, share: 0.9 },
    { site: 'once', rounds: 1, share: 0.001 },
    { site: 'never', rounds: 0, share: 0 },
    { site: 'empty', rounds: 0, share: 0, reason: 'it was dealt no rows' },
  ];
  const result = { format: 1, round: 9, sites: workers } as const;
  const warnings = listWarnings(result, { key: 'training', selectsSites, isDealt: true });
  expect(warnings).toEqual([expect.stringMatching(`^${named} .*"empty"`)]);
});

test('a swarm whose sites all fail later says that it stopped early', async () => {
  const { result } = await train(swarm, marking('0123', 3));
  expect(result.warnings!.at(-1)).toMatch(/stopped early, after 2 rounds: .*its training failed/u);
  expect(result.note).toContain('a trainer that gives its outputs');
});

describe('behind masks', () => {
  const masked = { secureAggregation: { protocol: 'secagg' }, siteMetrics: 'local' };
  const policy = { 'sites/policy.yaml': 'masks: required' };

  test.each([4, 5])('a training in which all sites fail stops in its first round, with draws %i', async (draws) => {
    const { observations, file, verdict } = await train(
      rounds,
      { ...marking('0123', 1), ...masked },
      { draws },
      policy,
    );
    const ends = observations.filter(({ kind }) => kind === 'training-stopped' || kind === 'training-finished');
    expect(ends).toMatchObject([{ data: { round: 0, reason: expect.stringContaining('no site contributed') } }]);
    expect(observations.filter(({ kind }) => kind === 'failure-hidden')).toHaveLength(4);
    expect([verdict, file.length]).toEqual(['fail', 0]);
  });

  test('only a run sees that one site fails, and no share is stated', async () => {
    const { result, observations } = await train(rounds, { ...marking('1', 1), ...masked, rounds: 2 }, {}, policy);
    expect(result.sites).toEqual([2, 0, 2, 2].map((count, site) => ({ site: `worker-0${site}`, rounds: count })));
    const told = observations.find(({ kind }) => kind === 'model-received')!.data['lineage'];
    expect(told).toEqual({
      hasMoved: true,
      sites: sites.map((site) => ({ site: `worker-0${site}`, rounds: 2, weight: 0.5 })),
    });
  });

  test.each([4, 5])('a short training in which all sites fail openly is not finished, with draws %i', async (draws) => {
    const { observations } = await train(rounds, { ...marking('0123'), ...masked, rounds: 2 }, { draws });
    const ends = observations.filter(({ kind }) => kind === 'training-stopped' || kind === 'training-finished');
    expect(ends).toMatchObject([{ data: { reason: expect.stringContaining('4 of 4 workers cannot train') } }]);
  });

  test('the result tells if all sites fail from a later round on', async () => {
    const { observations, result } = await train(rounds, { ...marking('0123', 2), ...masked, rounds: 3 }, {}, policy);
    const told = observations.find(({ kind }) => kind === 'model-received')!.data['lineage'];
    expect(told).toMatchObject({ sites: sites.map(() => ({ rounds: 1 })) });
    expect(result.warnings![0]).toContain('Sites counted in only 1 of 3 rounds');
  });

  const noised = { ...masked, privacy: { mechanism: 'dp-fedavg', epsilon: 8, noiseMultiplier: 3 }, rounds: 2 };

  test('a model of noise alone does not pass', async () => {
    const { findings, observations, result } = await train(rounds, { ...marking('0123', 1), ...noised });
    expect(result.note).toContain('nodes cannot tell whether any site contributed');
    expect(findings).toMatchObject([{ property: 'something was learned' }]);
    expect(observations.filter(({ kind }) => kind === 'update-refused')).toEqual([]);
  });

  test.each([
    ['dp-fedavg', noised],
    ['required masks', masked],
  ])('under %s, trainers that fail on any rows stop the training at no cost', async (_, section) => {
    const { observations, verdict } = await train(rounds, { ...marking('0123'), ...section }, {}, policy);
    const seen = observations.filter(({ kind }) => /^(?:training-(?:stopped|finished)|budget-charged)$/u.test(kind));
    expect(seen).toMatchObject([{ data: { round: 0, reason: expect.stringContaining('made-up rows') } }]);
    expect(verdict).toBe('fail');
  });

  test('under dp-fedavg, nodes name one such site, and the others go on', async () => {
    const { observations, verdict } = await train(rounds, { ...marking('1'), ...noised });
    const told = observations.find(({ kind }) => kind === 'model-received')!.data['lineage'];
    const failed = { rounds: 0, reason: expect.stringContaining('fail') };
    expect(told).toMatchObject({ sites: [{ rounds: 2 }, failed, { rounds: 2 }, { rounds: 2 }] });
    const charged = observations.filter(({ kind }) => kind === 'budget-charged').map(({ node }) => node);
    expect([verdict, charged.length, charged.includes('worker-01')]).toEqual(['pass', 6, false]);
  });
});

test('trainers that read their own data pool their R² (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const code = `
import numpy as np
from orrery_trainer import score_regression, serve
def evaluate(weights, job):
    u, amount = np.loadtxt("test.csv", delimiter=",", skiprows=1, usecols=(0, 3)).T
    return score_regression(amount, u)
first = {"0.weight": np.array([[1.0, 0.0]]), "0.bias": np.zeros(1)}
serve(lambda job: first, lambda weights, job: (weights, {"loss": 1, "samples": 20}), evaluate)`;
  const section = { ...readingSites, dataset: 'sites', trainer: `"${python}" own.py`, rounds: 1 };
  const { result, file } = await train(rounds, section, {}, { 'own.py': code });
  expect(result.evaluation).toMatchObject(rescoreRegression(file));

  const withoutSums = code.replace('score_regression(amount, u)', '{"loss": 1, "accuracy": 0.5, "samples": 20}');
  expect((await train(rounds, section, {}, { 'own.py': withoutSums })).result.note).toContain('not the R² of all rows');
});

test.each([
  ['training finished', []],
  ['model-received', []],
  ['a bootstrap returned', ['something was learned']],
  ['training finished early', ['something was learned']],
])('if every site fails, breaks: %s leaves the findings %j', async (breaks, properties) => {
  const { findings } = await train(rounds, marking('0123'), { expect: [{ sometimes: 'round-opened' }, { breaks }] });
  expect(findings.map(({ property }) => property)).toEqual(properties);
});

test.each([
  [{ 'sites/rules.yaml': '{}', 'policy.yaml': '{}' }, 'the defaults apply. A policy belongs in sites/policy.yaml'],
  [{ 'sites/s1/policy.yaml': '{}' }, 'Site policies: sites/s1/policy.yaml. The defaults apply to s0, s2, s3.'],
  [{ 'sites/policy.yaml': '{}', 'sites/s1/policy.yml': '{}' }, 'policies: sites/policy.yaml, sites/s1/policy.yml.\n'],
  [{ 'sites/policy.yaml': '' }, 'needs the folder sites, which has an invalid policy'],
])('a run names the policies in use, given %j', async (files, line) => {
  const { project, scenario } = prepare(gossip, { ...classifier, rounds: 1 }, {}, files);
  project.write('sites.yaml', JSON.stringify(scenario));
  const { stdout, stderr } = await project.orrery('run', 'sites.yaml', '--out', 'run', '--no-report', '--threads', '1');
  expect((stdout + stderr).replaceAll('\\', '/')).toContain(line);
});

test('a committee keeps its count when all members restart', async () => {
  const faults = [{ id: 'crash', at: 'round 12', kill: { aggregator: 3 }, restart: '1s' }];
  const nodes = { ...rounds.servers, aggregator: 3, worker: 4 };
  const { result, file } = await train(
    rounds,
    { ...classifier, ...unmasked, rounds: 14, quorum: '100%' },
    { nodes, faults },
  );
  expect(result.sites).toMatchObject(trainedRows.map((rows) => ({ rounds: 14, share: near(rows / sum(trainedRows)) })));
  expect(result.evaluation).toMatchObject(rescore(file));
});

test("a regression has no pooled R² if a policy keeps the targets' sums", async () => {
  const { result } = await train(rounds, regressor, {}, { 'sites/s0/policy.yaml': 'metrics: [loss, accuracy]' });
  expect(result.evaluation).not.toHaveProperty('accuracy');
  expect(result.note).toContain('allow trivial');
});

describe.each(ways)('$key on a data set that is dealt', (way) => {
  const files = { 'all.csv': writeTable(makeRows(2, 'train')), 'held.csv': writeTable(heldOut()) };
  const table = { dataset: 'csv:all.csv', testData: 'held.csv', features: 'raw', sites: undefined };
  const labelled = { ...table, label: 'kind', ignore: ['amount'], partition: 'dirichlet' };

  test('states the figures of its classifier, and names a worker that died', async () => {
    const faults = [{ id: 'loss', at: 'round 2', kill: { id: `${way.role}-03` } }];
    const words = { faults, network: { latency: '50ms' } };
    const { result, file, measures } = await train(way, { ...classifier, ...labelled }, words, files);
    const figures = rescore(file);
    const classes = figures.classes.toSorted((a, b) => String(a.class).localeCompare(String(b.class)));
    expect(result).toMatchObject({ round: 6, hasMoved: true, evaluation: { ...figures, classes } });
    expect(measures).toMatchObject({ accuracy: figures.accuracy, loss: figures.loss });
    expect(result.warnings).toContain(
      `1 of 4 workers counted in far fewer rounds than the others, or had a far smaller share: "${way.role}-03".`,
    );
  });

  test('states the R² of weights that have not moved', async () => {
    const numbers = { label: 'amount', ignore: ['kind'], predict: 'numbers', targets: 'raw', rate: 0, rounds: 2 };
    const { result, file } = await train(way, { ...regressor, ...table, ...numbers }, {}, files);
    expect(result).toMatchObject({ hasMoved: false, evaluation: rescoreRegression(file) });
  });

  test('states the shares that are in the weights', async () => {
    const section = { ...marking('2'), ...labelled, batch: 64, ...(way === swarm && { outerMomentum: 0 }) };
    const { result, file } = await train(way, section, {}, files);
    const weights = readTensor(file, 'w');
    const shares = weights.map((weight) => expect.closeTo(weight / sum(weights), 4));
    expect(result.sites!.flatMap(({ share }) => share ?? [])).toEqual(way === gossip ? [] : shares);
    expect(result.sites!.map((one) => one.rounds > 0)).toEqual([true, true, false, true]);
  });

  test('does not pass if every training fails', async () => {
    const { findings } = await train(way, { ...marking('0123'), ...labelled, rounds: 2 }, {}, files);
    expect(findings[0]).toMatchObject({ property: 'something was learned' });
  });
});

test('the summary, the report and metrics.json state each training of a queue by itself', async () => {
  const operate = [
    { id: 'next', node: 'client-00', name: 'training.submit', input: { set: ['name=next', 'training.rounds=2'] } },
  ];
  const { project, scenario } = prepare(rounds, classifier, { invite: 'worker', operate });
  project.write('sites.yaml', JSON.stringify(scenario));
  const { stdout, stderr } = await project.orrery('run', 'sites.yaml', '--out', 'run', '--threads', '1');

  for (const folder of ['run', 'run/trained-models/first', 'run/trained-models/next']) {
    const { evaluation } = JSON.parse(project.read(`${folder}/metrics.json`)) as TrainingResult;
    expect(evaluation).toMatchObject(rescore(readFileSync(join(project.folder, folder, 'model.safetensors'))));
    const sentence = `On 360 held-out rows of 4 sites: accuracy ${evaluation!.accuracy!.toFixed(3)} (always`;
    expect(folder === 'run' ? project.read('run/report.html') : stdout + stderr).toContain(sentence);
  }
  expect(stdout + stderr).toMatch(/ 1 +worker-00 +6 +60 [^]* 2 +worker-00 +2 +60 /u);
});
