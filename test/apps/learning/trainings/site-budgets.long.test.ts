/** The privacy limits of deployed sites, through several trainings. */
import { cpSync } from 'node:fs';
import { expect, test } from 'vitest';
import { patients, readingSites, tableSites } from '../../../support/learning/site-project.ts';
import { coordinator, federation, scenarioText } from './federation.ts';

test("each owner's limit decides, charges add up, and the artifact recalls a training without noise", async () => {
  const net = await federation({ ...tableSites, secureAggregation: true }, [40, 60, 90].map(patients));
  const registrar = net.start(coordinator('client'));
  for (const role of ['bootstrap', 'aggregator']) net.start(coordinator(role));
  await registrar.says('listening');
  await net.join(0, '--site', 'rows.csv', '--epsilon-max', 'off');
  await net.join(1, '--site', 'rows.csv', '--epsilon-max', '2.5');
  await net.join(2, '--site', 'rows.csv');
  expect(await net.training('wait')).toMatch(/worker-01 declined: .*adds no noise/u);

  // Each round costs a row one Gaussian mechanism with the multiplier 4: ε = 1.36 for two, and 1.99 for four.
  const fedAvg = { mechanism: 'dp-fedavg', epsilon: 1.5, noiseMultiplier: 8 };
  const sgd = { mechanism: 'dp-sgd', epsilon: 1_000, noiseMultiplier: 4, samplingRate: '100%' };
  net.write('second.yaml', scenarioText({ ...tableSites, privacy: fedAvg }, 3));
  net.write('third.yaml', scenarioText({ ...tableSites, privacy: sgd, localEpochs: 1 }, 3));
  expect(await net.training('submit second.yaml --wait')).not.toContain('declined');
  expect(await net.training('submit third.yaml --wait')).toMatch(/finished[^]*worker-02 declined: .*is spent/u);

  const accountAt = async (site: number) =>
    JSON.parse(await net.done(`privacy spent site-${site}/worker-0${site} --json`)).site;
  expect([await accountAt(0), await accountAt(1), await accountAt(2)]).toMatchObject([
    { spent: expect.closeTo(1.99, 2), limit: null, hasUnnoised: true },
    { spent: expect.closeTo(1.99, 2), limit: { epsilon: 2.5 }, hasUnnoised: false },
    { spent: expect.closeTo(1.36, 2), limit: { epsilon: 1.5 }, hasUnnoised: true },
  ]);
  await net.modelAt(2, 'study-2');
  const folder = 'site-2/worker-02/models/study-2';
  const verified = await net.done(`privacy verify ${folder}/artifact.json --model ${folder}/model.safetensors`);
  expect(verified).toMatch(/ε ≤ 1.35\d at δ = 0.00001 for a person/u);
  expect(verified).toContain('What an earlier training of this network revealed without noise is not protected');
});

test('a late site pays for its own rounds, another base is refused, and a stopped round counts', async () => {
  const own = (digit: string) => ({ count: 9, weight: 1, base: { name: 'table', sha256: digit.repeat(64) } });
  const { trainer } = readingSites;
  const privacy = { mechanism: 'dp-fedavg', epsilon: 1_000, noiseMultiplier: 100, clip: 0.001 };
  const files = { 'own.json': JSON.stringify(own('a')) };
  const net = await federation({ trainer, privacy, rounds: 10_000 }, ['a', 'a', 'b'].map(own), files);
  cpSync(net.at('site-0'), net.at('site-3'), { recursive: true });
  const registrar = net.start(coordinator('client'));
  for (const role of ['bootstrap', 'aggregator']) net.start(coordinator(role));
  await registrar.says('listening');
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
  const spentAt = async (site: number): Promise<number> =>
    JSON.parse(await net.done(`privacy spent site-${site}/worker-0${site} --json`)).site.spent;
  expect(received('artifact').rounds).toBe(received('metrics').round + 1);
  expect(await spentAt(0)).toBeLessThanOrEqual(received('artifact').epsilon);
  expect(await spentAt(3)).toBeLessThan(await spentAt(0));
  expect(await spentAt(3)).toBeGreaterThan(0);
});
