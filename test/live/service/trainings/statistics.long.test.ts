/** Statistics of deployed sites, before and after a training. */
import { existsSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { patiently } from '../../../support/patience.ts';
import { patients, tableSites } from '../../../support/site-project.ts';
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
