/** Statistics of deployed sites, before and after a training. */
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { patients, tableSites } from '../../../support/learning/site-project.ts';
import { patiently } from '../../../support/patience.ts';
import { needs, python } from '../../../support/python.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { coordinator, federation, scenarioText } from './federation.ts';

test('a coordinator looks at the columns, trains, and measures the AUC, as far as each budget allows', async () => {
  const unscaled = { ...tableSites.sites, columns: { ...tableSites.sites.columns, age: 'number' } };
  const look = { label: 'outcome', sites: unscaled, statistics: 'columns', rounds: undefined };
  const net = await federation(look, [80, 120, 160].map(patients));
  const registrar = net.start(coordinator('client'));
  for (const role of ['bootstrap', 'aggregator']) net.start(coordinator(role));
  await registrar.says('listening');
  for (const site of [0, 1]) await net.join(site, '--site', 'rows.csv', '--epsilon-max', 'off');
  await net.join(2, '--site', 'rows.csv', '--epsilon-max', '3');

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

  net.write('train.yaml', scenarioText(tableSites, 3));
  await net.training('submit train.yaml --wait');
  await net.training('fetch --out trained');
  const measure = '--set training.statistics=auc --set training.start=trained/model.safetensors';
  expect(await net.training(`submit train.yaml --wait ${measure}`)).toMatch(
    /rows of 2 sites:[^]*ill +\d+ +\d+ +(1|0.99)/u,
  );

  net.write('noisy.yaml', scenarioText({ ...tableSites, privacy: { mechanism: 'dp-sgd', epsilon: 2.5 } }, 3));
  const noisy = (): Promise<string> => net.training('submit noisy.yaml --wait --set training.statistics=columns');
  expect(await noisy()).toMatch(/Statistics of 3 sites:[^]*These figures are noisy, for ε ≤ 2.5/u);
  const { site: account } = JSON.parse(await net.done('privacy spent site-2/worker-02 --json'));
  expect(account).toMatchObject({ spent: expect.closeTo(2.5, 1), hasUnnoised: false });
  expect(await noisy()).toMatch(/worker-02 declined: .*is spent[^]*Statistics of 2 sites/u);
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
  const net = await federation(training, [80, 120, 160, 200, 240].map(patients), { 'train.py': predicting });
  const registrar = net.start(coordinator('client'));
  for (const role of ['bootstrap', 'aggregator']) net.start(coordinator(role));
  await registrar.says('listening');
  const sites = [];
  for (const site of [0, 1, 2, 3, 4]) {
    net.write(`site-${site}/train.py`, site === 3 ? trainerText('None') : predicting);
    if (site < 4) net.write(`site-${site}/policy.yaml`, 'models: [statistics]');
    sites.push(await net.join(site, '--site', 'rows.csv', '--trainer', trainer));
  }
  await net.training('wait');
  await net.training('fetch --out trained');

  net.write('train.yaml', scenarioText(training, 5));
  const measure = '--set training.statistics=auc --set training.start=trained/model.safetensors';
  const measured = await net.training(`submit train.yaml --wait ${measure}`);
  expect(measured).toMatch(/worker-04 declined: .*model statistics[^]*rows of 3 sites:[^]*ill +\d+ +\d+ +(1|0.99)/u);
  await sites[3]!.says('give serve a function predict');
});
