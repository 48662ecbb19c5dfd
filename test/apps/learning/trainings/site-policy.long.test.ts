/** The policies of live sites, by the commands that their owners use. */
import { existsSync, mkdirSync, rmSync } from 'node:fs';
import { expect, test } from 'vitest';
import { patients, readingSites, tableSites } from '../../../support/learning/site-project.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';
import { coordinator, federation, scenarioText } from './federation.ts';

async function running(...given: Parameters<typeof federation>) {
  const net = await federation(...given);
  const registrar = net.start(coordinator('client'));
  for (const role of ['bootstrap', 'aggregator']) net.start(coordinator(role));
  await registrar.says('listening');
  const releasesOf = (index: number) => {
    const path = `site-${index}/worker-0${index}/releases.jsonl`;
    const lines = existsSync(net.at(path)) ? net.read(path).trim().split('\n') : [];
    return lines.map((line) => JSON.parse(line));
  };
  return { ...net, releasesOf };
}

test('an owner approves one training and declines the next, and its log has what left', async () => {
  const net = await running(tableSites, [patients(60), patients(40)]);
  const asOwner = (line: string) => orreryHere(`node training ${line}`.split(' '), { folder: net.at('site-0') });
  const request = async () => (await asOwner('approve')).stdout;
  net.write('site-0/policy.yaml', 'approval: required\nmetrics: [accuracy]\n');
  const site = await net.join(0, '--site', 'rows.csv');
  await net.join(1, '--site', 'rows.csv');

  await site.says("training 1 (study) waits for this site's owner");
  expect(await request()).toMatch(/^Training 1 \(study\) waits.*label: outcome.*48 samples for training/su);
  expect(await request()).not.toMatch(/already taken|brings code/u);
  expect(await request()).toContain('\nUpdates are masked: aggregators see only sums over at least 2 sites');
  await site.says('Updates are masked');
  await expect.poll(() => net.training('list'), patiently).toBe('1  study  preparing, waits for worker-00\n');
  expect(net.releasesOf(0)).toEqual([]);
  expect((await asOwner('approve 2')).stderr).toContain('the training that waits at worker-00 is 1 (study)');
  expect((await asOwner('approve study')).stdout).toBe('Training 1 (study) is approved.\n');
  expect(await net.training('wait')).toContain('finished, round 2');

  const common = { time: expect.stringMatching(/^\d{4}-/u), training: 1, to: 'aggregator-00' };
  const update = { ...common, what: 'masked update', noise: 'none', bytes: 104, sha256: expect.any(String) };
  const metrics = {
    ...common,
    what: 'metrics',
    testSamples: 12,
    figures: { accuracy: expect.any(Number) },
    sums: { isRegression: false },
  };
  expect(net.releasesOf(0).toSorted((a, b) => a.round - b.round || a.what.localeCompare(b.what))).toEqual(
    [1, 2].flatMap((round) => [update, metrics].map((release) => ({ ...release, round }))),
  );
  await net.training('fetch');
  const { evaluation } = JSON.parse(net.read('models/study/metrics.json'));
  expect(evaluation).toMatchObject({ sites: 2, samples: 12 + 8 });
  // The pooled loss is that of the other site alone.
  expect(evaluation.loss).toBeCloseTo(net.releasesOf(1).findLast(({ what }) => what === 'metrics').figures.loss, 12);

  // That the site lacks a column is not told without the owner either.
  await net.training('submit net.yaml --set training.sites.columns.dose=number --set training.compression=int8');
  await expect.poll(request, patiently).toMatch(/Training 2 \(study-2\) waits.*lacks the column "dose"/su);
  expect(await request()).toContain('\nUpdates are not masked, because masks do not cancel under training.compression');
  await asOwner('decline 2');
  await expect.poll(() => net.training('list'), patiently).toMatch(/worker-00 declined: its owner has declined it/u);
  expect(net.releasesOf(0).slice(4)).toMatchObject([{ training: 2, what: 'refusal', to: 'client-00' }]);
  expect((await asOwner('approve')).stderr).toContain('no training waits for approval');
});

test('a site that names a trainer runs a built-in model only once its policy lists it', async () => {
  const { trainer } = readingSites;
  const net = await running(tableSites, [60, 40, 50].map(patients));
  await net.join(0, '--site', '.', '--trainer', trainer);
  for (const index of [1, 2]) await net.join(index, '--site', '.');
  expect(await net.training('wait')).toContain('worker-00 declined: it does not allow the built-in model softmax');

  net.write('site-0/policy.yaml', 'models: [softmax]\ncolumn: [age]');
  const declined = await net.training('submit net.yaml --wait');
  expect(declined).toMatch(/worker-00 declined: the policy of worker-00 cannot be read\n/u);

  net.write('site-0/policy.yaml', 'models: [softmax]');
  expect(await net.training('submit net.yaml --wait')).not.toContain('declined');
  expect(net.releasesOf(0).filter(({ what }) => what === 'masked update')).toMatchObject([
    { training: 3 },
    { training: 3 },
  ]);

  // A trainer could read the site's files in a training without sites too.
  net.write('other.yaml', scenarioText({ dataset: 'digits', model: 'bowl', rounds: 1 }, 3));
  expect(await net.training('submit other.yaml --wait')).toContain(
    'worker-00 has a policy, which needs dataset: sites',
  );
});

test('an invited site declines while its policy is gone, or its log cannot be written', async () => {
  const net = await running(tableSites, [60, 40, 50].map(patients));
  const log = net.at('site-0/worker-00/releases.jsonl');
  net.write('site-0/policy.yaml', 'metrics: [accuracy]');
  const site = await net.join(0, '--site', 'rows.csv');
  for (const index of [1, 2]) await net.join(index, '--site', 'rows.csv');
  expect(await net.training('wait')).not.toContain('declined');

  rmSync(net.at('site-0/policy.yaml'));
  expect(await net.training('submit net.yaml --wait')).toContain('declined: the policy of worker-00 cannot be read\n');
  await site.says('now finds no policy');
  expect(net.releasesOf(0).filter(({ training }) => training === 2)).toMatchObject([{ what: 'refusal' }]);

  rmSync(net.at('site-0/worker-00/last-policy.json'));
  rmSync(log);
  mkdirSync(log);
  expect(await net.training('submit net.yaml --wait')).toContain('declined: it cannot write its log of releases\n');
  await site.says('releases.jsonl is a folder');

  rmSync(log, { recursive: true });
  expect(await net.training('submit net.yaml --wait')).not.toContain('declined');
  expect(net.releasesOf(0).filter(({ what }) => what === 'masked update')).toMatchObject([
    { training: 4 },
    { training: 4 },
  ]);
});
