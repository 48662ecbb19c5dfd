/** What a live site keeps to itself of a training: its comparison and its personal model. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { wages, wageShape, wageTraining } from '../../../support/learning/wage-sites.ts';
import { coordinator, federation } from './federation.ts';

test('sites get their own results beside the model', async () => {
  const sites = { ...wageShape, asFeature: true };
  const training = {
    ...wageTraining,
    sites,
    momentum: 0,
    personal: ['layer1.bias'],
    trainAlone: 'auto',
  };
  const net = await federation(training, [wages(100, -2), wages(100, 2)]);
  const others = ['client', 'bootstrap', 'aggregator'].map((role) => net.start(coordinator(role)));
  await others[0]!.says('listening');
  const first = await net.join(0, '--site', 'rows.csv');
  await first.says('is ready for training 1');
  // A new export of the same rows changes nothing.
  net.write('site-0/rows.csv', wages(100, -2));
  const second = await net.join(1, '--site', 'rows.csv');
  await net.training('wait');

  await second.says("on this site's 20 held-out rows, the loss is");
  expect(first.log() + second.log()).not.toContain('has changed');
  await net.modelAt(1, 'study');
  const folder = 'site-1/worker-01/models/study';
  const own = ['comparison.json', 'metrics.json', 'model.safetensors', 'personal-model.safetensors'];
  expect(readdirSync(net.at(folder))).toEqual(own);
  const { figures } = JSON.parse(net.read(`${folder}/comparison.json`));
  expect(figures.personal.loss).toBeLessThan(0.3);
  net.write('new.csv', 'a,b,c,d,e,f\n1,0,0,0,0,0\n');
  const predicted = await net.done(`data predict ${folder}/personal-model.safetensors new.csv --site worker-01`);
  expect(Number(predicted.trim().split(',').at(-1))).toBeCloseTo(3, 0);

  await net.training('fetch');
  expect(readdirSync(net.at('models/study'))).toEqual(['metrics.json', 'model.safetensors']);
  const released = net.read('site-1/worker-01/releases.jsonl') + net.read('models/study/metrics.json');
  const heard = [released, JSON.stringify(await net.listed(1)), ...others.map((node) => node.log())].join();
  expect(heard).toContain(String(figures.federated.loss));
  for (const { loss } of [figures.alone, figures.personal]) expect(heard).not.toContain(String(loss));

  // A private training without personal layers leaves no file of the one before, and its artifact verifies.
  const keys = ['name=private', 'training.personal=[]', 'training.privacy={"mechanism":"dp-sgd","epsilon":8}'];
  await net.training(`submit net.yaml --wait ${keys.map((key) => `--set ${key}`).join(' ')}`);
  await net.modelAt(1, 'private');
  const later = 'site-1/worker-01/models/private';
  expect(readdirSync(net.at(later))).toEqual(['artifact.json', 'comparison.json', 'metrics.json', 'model.safetensors']);
  const verified = await net.done(`privacy verify ${later}/artifact.json --model ${later}/model.safetensors`);
  expect(verified).toContain('the model is its own');
});

test('a site whose rows change during a training leaves it, and the others go on', async () => {
  const tables = [-2, 0, 2].map((shift) => wages(100, shift));
  const net = await federation({ ...wageTraining, sites: wageShape, rounds: 30 }, tables);
  const [client] = ['client', 'bootstrap', 'aggregator'].map((role) => net.start(coordinator(role)));
  await client.says('listening');
  const first = await net.join(0, '--site', 'rows.csv');
  await first.says('is ready for training 1');
  net.write('site-0/rows.csv', wages(80, -2));
  for (const site of [1, 2]) await net.join(site, '--site', 'rows.csv');
  await net.training('wait');

  await first.says('rows.csv has changed or is gone since this site read it');
  await net.modelAt(1, 'study');
  const updatesOf = (site: number): number =>
    net.read(`site-${site}/worker-0${site}/releases.jsonl`).split('masked update').length - 1;
  expect(updatesOf(0)).toBeLessThan(updatesOf(1));
  expect(updatesOf(1)).toBeGreaterThanOrEqual(30);
});
