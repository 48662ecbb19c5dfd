/** Unchanged Flower code, against the server of the real `flwr`. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FlowerProject, named, needs } from './project.ts';

test("the adapter agrees with Flower's strategies, and names what has no effect", (context) => {
  needs(context, 'flwr');
  expect(new FlowerProject().python('adapter_test.py')).toBe('');
});

test("a strategy with state gives Flower's model, although a leader and a worker are killed", async (context) => {
  needs(context, 'flwr');
  const trainerConfig = { strategy: 'Adaptive' };
  const faults = [
    {
      id: 'leader',
      at: { observe: 'round-proposed', where: { round: 2 } },
      kill: { aggregator: 'leader' },
      restart: '3s',
    },
    { id: 'site', at: { observe: 'round-merging', where: { round: 3 } }, kill: 'worker-01', restart: '1s' },
  ];
  const training = { trainer: 'flower:messages:client', strategy: 'flower:messages:server', trainerConfig };
  const project = new FlowerProject(training, { faults }).withPyproject('messages');
  expect(await project.pass()).toMatch(/orrery run FOLDER.*Adaptive is told of no failures/su);
  expect(project.differenceFromFlower('adaptive', named)).toBeLessThan(1e-5);
  expect((await project.orrery('replay', 'run')).stdout).toContain('verdict=pass');
});

test('a Flower that is too old is refused with the oldest version that works', async (context) => {
  needs(context, 'numpy');
  const project = new FlowerProject({ trainer: 'flower:lists:client', sites: undefined });
  mkdirSync(join(project.folder, 'flwr-1.9.0.dist-info'));
  project.write('flwr-1.9.0.dist-info/METADATA', 'Name: flwr\nVersion: 1.9.0\n');
  expect((await project.run()).stderr).toContain('flwr 1.9.0 is too old. Run pip install "flwr>=1.23"');
});

test.for([
  [{ trainer: 'flower:app; true' }, 'expected flower:MODULE:NAME'],
  [{ dataset: 'csv:table.csv', sites: undefined }, 'a Flower client reads its own data'],
  [{ strategy: 'scaffold' }, 'does not add the terms of scaffold'],
  [{ strategy: 'flower:../server.py' }, 'as in flower:FedAdam'],
  [
    { trainer: undefined, dataset: 'csv:table.csv', sites: undefined, strategy: 'flower:FedAdam' },
    'needs Flower clients',
  ],
] as const)('%j is refused', async ([training, words]) => {
  const project = new FlowerProject({ trainer: 'flower:lists:client', ...training });
  expect((await project.orrery('run', 'small.yaml')).stderr).toContain(words);
});
