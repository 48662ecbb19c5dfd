/** The privacy limits of deployed sites, through several trainings. */
import { expect, test } from 'vitest';
import { patients, tableSites } from '../../../support/site-project.ts';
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
  expect(verified).toMatch(/ε ≤ 1.35\d at δ = 0.00001 for one row in this training/u);
  expect(verified).toContain('What an earlier training of this network revealed without noise is not protected');
});
