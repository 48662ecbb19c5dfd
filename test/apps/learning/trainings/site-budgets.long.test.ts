/** What deployed sites allow and pay, through several trainings and statistics. */
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { patients, readingSites, SiteProject, tableSites } from '../../../support/learning/site-project.ts';
import { patiently } from '../../../support/patience.ts';
import { needs, python } from '../../../support/python.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { coordinator, federation, scenarioText } from './federation.ts';

type Network = Awaited<ReturnType<typeof federation>>;

async function startCoordinator(net: Network): Promise<void> {
  const registrar = net.start(coordinator('client'));
  for (const role of ['bootstrap', 'aggregator']) net.start(coordinator(role));
  await registrar.says('listening');
}

const readAccount = async (net: Network, site: number) =>
  JSON.parse(await net.done(`privacy spent site-${site}/worker-0${site} --json`)).site;

function submit(net: Network, training: object, flags = ''): Promise<string> {
  net.write('next.yaml', scenarioText({ ...tableSites, ...training }, 3));
  return net.training(`submit next.yaml --wait ${flags}`.trim());
}

/** The first training looks at the columns, the second trains behind masks, and the third measures the AUC. */
async function expectWorkWithoutNoise(net: Network): Promise<void> {
  // The ages are 31.25 to 70.25, equally often.
  const looked = await net.training('wait');
  expect(looked).toMatch(/worker-02 declined: .*adds no noise/u);
  expect(looked).toMatch(/Statistics of 2 sites:[^]*age +200 +0 +50.75 +11.5724 +28 ▂█{9}▆ 72/u);
  expect(looked).toContain('age: { mean: 50.8, deviation: 11.6 }');

  await net.training('fetch --out looked');
  expect(readdirSync(net.at('looked'))).toEqual(['statistics.json', 'statistics.txt']);
  for (const site of [0, 2]) {
    const file = `site-${site}/worker-0${site}/models/study/statistics.json`;
    await expect.poll(() => existsSync(net.at(file)), patiently).toBe(true);
    expect(net.read(file)).toBe(net.read('looked/statistics.json'));
  }

  expect(await submit(net, { secureAggregation: true })).toMatch(/worker-02 declined: .*adds no noise/u);
  await net.training('fetch --out trained');
  const measure = '--set training.statistics=auc --set training.start=trained/model.safetensors';
  expect(await submit(net, {}, measure)).toMatch(/rows of 2 sites:[^]*ill +\d+ +\d+ +(1|0.99)/u);
}

test("each owner's limit decides on statistics and trainings, charges add up, and the artifact recalls work without noise", async () => {
  const unscaled = { ...tableSites.sites, columns: { ...tableSites.sites.columns, age: 'number' } };
  const look = { label: 'outcome', sites: unscaled, statistics: 'columns', rounds: undefined };
  const net = await federation(look, [80, 120, 160].map(patients));
  await startCoordinator(net);
  await net.join(0, '--site', 'rows.csv', '--epsilon-max', 'off');
  await net.join(1, '--site', 'rows.csv');
  await net.join(2, '--site', 'rows.csv', '--epsilon-max', '4');
  await expectWorkWithoutNoise(net);

  // Each round costs a row one Gaussian mechanism with the multiplier 4: ε = 1.36 for two, and 1.99 for four.
  const fedAvg = { mechanism: 'dp-fedavg', epsilon: 1.5, noiseMultiplier: 8 };
  const sgd = { mechanism: 'dp-sgd', epsilon: 1_000, noiseMultiplier: 4, samplingRate: '100%' };
  expect(await submit(net, { privacy: fedAvg })).not.toContain('declined');
  expect(await submit(net, { privacy: sgd, localEpochs: 1 })).toMatch(/finished[^]*worker-01 declined: .*is spent/u);
  expect([await readAccount(net, 0), await readAccount(net, 1), await readAccount(net, 2)]).toMatchObject([
    { spent: expect.closeTo(1.99, 2), limit: null, hasUnnoised: true },
    { spent: expect.closeTo(1.36, 2), limit: { epsilon: 1.5 }, hasUnnoised: true },
    { spent: expect.closeTo(1.99, 2), limit: { epsilon: 4 }, hasUnnoised: false },
  ]);

  // Statistics of ε = 2.5 are a Gaussian mechanism with the multiplier 1.63. By Rényi divergences, all five cost 3.6.
  const noisy = { privacy: { mechanism: 'dp-sgd', epsilon: 2.5 } };
  expect(await submit(net, noisy, '--set training.statistics=columns')).toMatch(
    /worker-01 declined: .*is spent[^]*Statistics of 2 sites:[^]*These figures are noisy, for ε ≤ 2.5/u,
  );
  expect(await readAccount(net, 2)).toMatchObject({ spent: expect.closeTo(3.6, 1), hasUnnoised: false });

  await net.modelAt(1, 'study-4');
  const folder = 'site-1/worker-01/models/study-4';
  const verified = await net.done(`privacy verify ${folder}/artifact.json --model ${folder}/model.safetensors`);
  expect(verified).toMatch(/ε ≤ 1.35\d at δ = 0.00001 for a person/u);
  expect(verified).toContain('What an earlier training of this network revealed without noise is not protected');
});

/** Its score is the age, if the site's copy of the script has `predict`. */
const trainerText = (predict: string): string => `
import sys; sys.dont_write_bytecode = True; sys.path.insert(0, ${JSON.stringify(join(repositoryRoot, 'sdk/python'))})
import numpy as np
from orrery_trainer import serve
serve(lambda job: {"w": np.ones(1), "fixed": np.ones(1)}, lambda weights, job: ({"w": weights["w"]}, {"loss": 1}),
      lambda weights, job: {"loss": 1}, kinds={"fixed": "frozen"}, base="one", predict=${predict})`;

test("a trainer's model has an AUC at the sites that allow statistics and can predict", async (context) => {
  needs(context, 'numpy');
  const trainer = `"${python}" train.py`;
  const predicting = trainerText('lambda weights, job: job.x[:, :1] * weights["fixed"] * [0, 1]');
  const training = { ...tableSites, model: undefined, trainer, quorum: '60%' };
  const earlier = new SiteProject(training, [patients(80)]);
  earlier.write('train.py', predicting);
  const { execution } = await runScenario(JSON.parse(scenarioText(training, 1)), { folder: earlier.folder });

  const files = { 'train.py': predicting, 'model.safetensors': execution.outcome.modelFile! };
  const measure = { ...training, statistics: 'auc', start: 'model.safetensors' };
  const net = await federation(measure, [80, 120, 160, 200, 240].map(patients), files);
  await startCoordinator(net);
  const sites = [];
  for (const site of [0, 1, 2, 3, 4]) {
    net.write(`site-${site}/train.py`, site === 3 ? trainerText('None') : predicting);
    if (site < 4) net.write(`site-${site}/policy.yaml`, 'models: [statistics]');
    sites.push(await net.join(site, '--site', 'rows.csv', '--trainer', trainer));
  }
  const measured = await net.training('wait');
  expect(measured).toMatch(/worker-04 declined: .*model statistics[^]*rows of 3 sites:[^]*ill +\d+ +\d+ +(1|0.99)/u);
  await sites[3]!.says('give serve a function predict');
});

test('a late site pays for its own rounds, another base is refused, and a stopped round counts', async () => {
  const own = (digit: string) => ({ count: 9, weight: 1, base: { name: 'table', sha256: digit.repeat(64) } });
  const { trainer } = readingSites;
  const privacy = { mechanism: 'dp-fedavg', epsilon: 1_000, noiseMultiplier: 100, clip: 0.001 };
  const files = { 'own.json': JSON.stringify(own('a')) };
  const net = await federation({ trainer, privacy, rounds: 10_000 }, ['a', 'a', 'b'].map(own), files);
  cpSync(net.at('site-0'), net.at('site-3'), { recursive: true });
  await startCoordinator(net);
  const flags = ['--site', 'own.json', '--trainer', trainer];
  for (const site of [0, 1]) await net.join(site, ...flags);
  await (await net.join(2, ...flags)).says('another base');
  await net.reachesRound(1, 3);
  await net.done('node invite worker --config live');
  cpSync(net.at('worker-03.invitation'), net.at('live/invitations/worker-03.invitation'));
  await (await net.join(3, ...flags)).says('update-masked');
  await net.training('stop');
  await net.modelAt(3, 'study');

  const received = (name: string) => JSON.parse(net.read(`site-3/worker-03/models/study/${name}.json`));
  const spentAt = async (site: number): Promise<number> => (await readAccount(net, site)).spent;
  expect(received('artifact').rounds).toBe(received('metrics').round + 1);
  expect(await spentAt(0)).toBeLessThanOrEqual(received('artifact').epsilon);
  expect(await spentAt(3)).toBeLessThan(await spentAt(0));
  expect(await spentAt(3)).toBeGreaterThan(0);
});
