/** The contract of contract.test.ts for the ways that train on request: jobs, data leases and peers' work. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { usualMarket } from '../../../../src/apps/chain/cli/usual-scenarios.ts';
import { drawDigits } from '../../../../src/ml/data/digits.ts';
import type { TrainingResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { eventually, introduce, livePeer } from '../../../apps/peers/live-peers.ts';
import { orderJob, orderLease } from '../../../support/learning/ordered-work.ts';
import { SiteProject } from '../../../support/learning/site-project.ts';
import { classification, makeRows, regression, writeTable, type Row } from '../../../support/learning/unequal-sites.ts';
import { heldOut, mean, near, predict, readTensor, rescore, sum } from './rescoring.ts';

type Scenario = Record<string, unknown>;

const table = { label: 'kind', ignore: ['amount'] };
const job = (providers: number) => orderJob(table, { layers: ['dense 3'], steps: 52, providers });
const products = [0, 1].map((site) => writeTable(makeRows(site, 'train')));
const shape = { label: 'kind', ...classification.sites };
const lease = (owners: number, terms = {}) => orderLease(products.slice(0, owners), shape, { rounds: 3, ...terms });
const peers = {
  name: 'peers',
  nodes: { peer: 3 },
  peerWork: { rounds: 4, samples: 120 },
  limits: { virtualTime: '20s' },
  expect: [{ sometimes: 'dataset-distributed' }],
};

function prepare(testRows = writeTable(heldOut())): SiteProject {
  const project = new SiteProject({}, []);
  project.write('train.csv', writeTable(makeRows(3, 'train')));
  project.write('test.csv', testRows);
  return project;
}

async function train(scenario: Scenario, { folder } = prepare()) {
  const run = await runScenario(scenario, { folder });
  const { result, modelFile } = run.execution.outcome;
  const dataOf = (wanted: string) => run.observations.flatMap(({ kind, data }) => (kind === wanted ? [data] : []));
  return { ...run, dataOf, result: result?.document as TrainingResult, file: Buffer.from(modelFile ?? []) };
}

/** A table orders its classes by name. */
function rescoreUnordered(file: Buffer, rows?: readonly Row[]) {
  const figures = rescore(file, rows);
  return { ...figures, classes: expect.arrayContaining(figures.classes) };
}

const failing = (nodes: object) => [{ id: 'broken', at: '0s', compute: { nodes, fail: '100%' } }];

describe.each([
  ['a job', job(1), 'jobAccuracy'],
  ['a sharded job', job(3), 'jobAccuracy'],
  ['a lease', lease(1), 'leaseAccuracy'],
  ['a joint lease', lease(2), 'leaseAccuracy'],
])('%s', (_, scenario, measure) => {
  test.each([4, 5])('states the figures of its file, which atEnd reads, with draws %i', async (draws) => {
    const bounds = ['>= 0.5', '>= 0.99'].map((bound) => ({ atEnd: { [measure]: bound } }));
    const { result, file, findings, measures } = await train({ ...scenario, draws, expect: bounds });
    expect(findings).toMatchObject([{ property: expect.stringContaining('0.99') }]);
    expect(result).toMatchObject({ hasMoved: true, evaluation: rescoreUnordered(file) });
    expect(measures[measure]).toEqual(rescore(file).accuracy);
    expect(sum(result.sites!.map(({ share }) => share!))).toEqual(near(1));
  });

  test('neither passes nor pays if nobody can train', async () => {
    const [role, observe] = measure === 'jobAccuracy' ? ['provider', 'lease-begun'] : ['owner', 'data-lease-accepted'];
    const faults = [{ ...failing({ [role]: 'all' })[0], at: { observe } }];
    const words = { faults, operate: scenario.operate.slice(0, -1), limits: { virtualTime: '15s' } };
    const { findings, dataOf, result } = await train({ ...scenario, ...words });
    expect(findings).toMatchObject([{ property: 'something was learned' }]);
    expect([...dataOf('market-paid').filter((paid) => paid['for'] === 'work'), ...dataOf('data-round-paid')]).toEqual(
      [],
    );
    expect(result).toBeUndefined();
  });
});

test.each([
  [
    'a job',
    orderJob({ label: 'amount', ignore: ['kind'], predict: 'numbers', targets: 'raw' }, { layers: ['dense 1'] }),
  ],
  ['a lease', orderLease(products, regression.sites, { rounds: 2, model: { layers: ['dense 1'] } })],
])('%s states the R² of its file', async (_, scenario) => {
  const { result, file } = await train(scenario);
  const centre = mean(heldOut(), ({ amount }) => amount);
  const error = mean(heldOut(), (row) => (predict(file, row)[0]! - row.amount) ** 2);
  const accuracy = near(1 - error / mean(heldOut(), ({ amount }) => (amount - centre) ** 2));
  expect(result.evaluation).toMatchObject({ accuracy, loss: near(error), isRegression: true });
});

test.each([
  ['a sharded job', orderJob(table, { layers: [4_000], steps: 13, providers: 2 })],
  ['a joint lease', orderLease(products, shape, { rounds: 2, model: 'mlp', hidden: 4_000 }, '30s')],
])('%s of 100 kB finishes in the market of chain init, at 100 kbit/s and 600 ms', async (_, scenario) => {
  const { simplex, ledger } = usualMarket;
  const faults = [{ id: 'line', at: '0s', link: { from: 'all', to: 'all', bandwidth: '100kbit/s', delay: '600ms' } }];
  const nodes = { ...scenario.nodes, ...('auditor' in scenario.nodes && { auditor: 3 }) };
  const limits = { ...scenario.limits, virtualTime: '10m' };
  const { result } = await train({ ...scenario, simplex, ledger, chain: {}, nodes, faults, limits });
  expect(result.stopped).toBeUndefined();
  expect(result.sites!.map(({ rounds }) => rounds > 0)).toEqual([true, true]);
});

test('a job names a cheater, and shares its steps among the others', async () => {
  const scenario = job(3);
  const cheating = { strategies: { workers: { lazy: 1 } }, tactics: { patient: false, cautious: false } };
  const faults = [{ id: 'crash', at: { observe: 'lease-revealed' }, kill: { requester: 1 }, restart: '100ms' }];
  const { result } = await train({ ...scenario, faults, market: { ...scenario.market, ...cheating } });
  expect(result.warnings).toContain('provider-02 counted in no round: its leases failed or were undone.');
  expect(sum(result.sites!.map(({ share }) => share!))).toEqual(near(1));
});

test('a joint lease weighs its products by rows, and names one that is left out', async () => {
  const faults = [{ id: 'gone', at: { observe: 'product-offered', after: '1s' }, kill: { id: 'owner-02' } }];
  const { result } = await train({ ...orderLease([...products, products[0]!], shape, { rounds: 2 }), faults });
  expect(result.sites!.map(({ share }) => share)).toEqual([60 / 160, 100 / 160, 0]);
  expect(result.warnings![0]).toMatch(/^p2@owner-02 counted in no round.*noAnswer/u);
});

test('a lease says that its weights have not moved, and why it has no figures', async () => {
  const scenario = { ...lease(1, { rate: 0 }), expect: [{ atEnd: { leaseAccuracy: '>= 0' } }] };
  const { result, findings } = await train(scenario, prepare('u,kind\n1,low\n'));
  expect(result.hasMoved).toBe(false);
  expect(findings).toMatchObject([{ message: expect.stringContaining('no column "v"') }]);
});

test('peers state the figures of their file, and name a worker that fails', async () => {
  const { result, file, measures } = await train({ ...peers, faults: failing({ id: 'peer-02' }) });
  const { pixels, labels, mean: centre, deviation } = drawDigits(1, 120, 30).test;
  const [weights, biases] = [readTensor(file, 'layer1.weight'), readTensor(file, 'layer1.bias')];
  const scored = Array.from(labels, (label, row) => {
    const inputs = Array.from(
      pixels.subarray(784 * row, 784 * (row + 1)),
      (pixel) => (pixel / 255 - centre) / deviation,
    );
    const logits = biases.map((bias, unit) => bias + sum(inputs.map((input, at) => input * weights[784 * unit + at]!)));
    return {
      hit: Number(logits[label] === Math.max(...logits)),
      loss: Math.log(sum(logits.map(Math.exp))) - logits[label]!,
    };
  });
  const accuracy = near(sum(scored.map(({ hit }) => hit)) / 30);
  expect(result.evaluation).toMatchObject({ accuracy, loss: near(sum(scored.map(({ loss }) => loss)) / 30) });
  expect(measures['peerAccuracy']).toEqual(accuracy);
  expect(result.sites).toMatchObject([
    { rounds: 4, share: 0.5 },
    { rounds: 4, share: 0.5 },
    { rounds: 0, share: 0 },
  ]);
  expect(result.warnings![0]).toContain('peer-02 counted in no round');
});

test('peers do not pass if every worker fails', async () => {
  const { findings } = await train({ ...peers, faults: failing({ peer: '1..2' }) });
  expect(findings).toMatchObject([{ property: 'something was learned' }]);
});

test('a live job has its result in the summary, the report and metrics.json', async () => {
  const project = prepare();
  const { network: _, ...scenario } = job(1);
  project.write('job.yaml', JSON.stringify({ ...scenario, limits: { ...scenario.limits, virtualTime: '8m' } }));
  const { stdout, stderr } = await project.orrery(
    'run',
    'job.yaml',
    '--world',
    'memory',
    '--out',
    'run',
    '--threads',
    '1',
  );
  for (const text of [stdout + stderr, project.read('run/report.html')]) {
    expect(text).toContain('On 360 held-out rows:');
  }
  const file = readFileSync(join(project.folder, 'run/model.safetensors'));
  expect(JSON.parse(project.read('run/metrics.json')).evaluation).toMatchObject(rescoreUnordered(file));
});

test('a live peer writes the result beside its model, also after a restart', async () => {
  // All rows of a class are equal, so the stated counts tell which rows were held out.
  const kinds = [0, 1, 2].map((label): Row => ({ u: Math.min(label, 1), v: 2 * Math.min(label, 1), label, amount: 0 }));
  const repeat = (counts: readonly number[]): Row[] => kinds.flatMap((row) => Array<Row>(counts[row.label]!).fill(row));
  const project = prepare(writeTable(repeat([120, 60, 20])));
  const [first, bob] = [await livePeer(), await livePeer()];
  await introduce(first, bob, 'bob');
  await bob.ask('work authorize alice');
  await first.ask('dataset distribute bob --label kind --ignore amount --csv', join(project.folder, 'test.csv'));
  await first.ask('training start --rounds 3');
  await eventually(() => first.ask('training status')).toMatchObject({ phase: 'finished' });
  await first.stop();

  const path = join(project.folder, 'model.safetensors');
  const { stdout } = await (await livePeer(first.folder)).run('model get --out', path);
  expect(stdout).toContain('warning: The model recognises no held-out row of "rare".');
  const { evaluation, sites } = JSON.parse(project.read('metrics.json')) as TrainingResult;
  const counts = classification.sites.classes.map(
    (name) => evaluation!.classes!.find((one) => one.class === name)!.samples,
  );
  expect(evaluation).toMatchObject({ ...rescoreUnordered(readFileSync(path), repeat(counts)), samples: 40 });
  expect(sites).toContainEqual({ site: 'bob', rounds: 3, share: 0.5 });
});
