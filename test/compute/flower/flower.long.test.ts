/** Whole trainings with Flower's code, against the server of the real `flwr`. */
import { readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { Project } from '../../deploy/project.ts';
import { orrery, type Ended } from '../../end-to-end/orrery-process.ts';
import { freeRange } from '../../support/ports.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { FlowerProject, named, needs } from './project.ts';

beforeEach((context) => needs(context, 'flwr'));

const numbered = ['0000', '0001'];
const adaptive = {
  trainer: 'flower:messages:client',
  strategy: 'flower:messages:server',
  trainerConfig: { strategy: 'Adaptive' },
};

test('the scenario of the manual runs a project, with a variance of hundreds and a state at each site', async () => {
  const manual = readFileSync(join(repositoryRoot, 'docs/learning/flower-bridge.md'), 'utf8');
  const project = new FlowerProject().withPyproject('messages');
  project.write(
    'small.yaml',
    /```yaml\n([^`]*)```/u.exec(manual)![1]!.replace('my_app.client_app:app', 'messages:client'),
  );
  await project.pass('--set', 'training.trainerConfig={ spread: 2000 }');
  expect(project.differenceFromFlower('spread', named)).toBeLessThan(1e-5);
  expect(project.differenceFromFlower('spreadAndLonger', named)).toBeGreaterThan(1e-3);
  expect((await project.orrery('report', 'run')).exitCode).toBe(0);
  expect(project.read('run/report.html')).toContain('dataset sites, trainer flower:messages:client, rounds 4');
  const rows = project
    .read('run/measures.csv')
    .trim()
    .split('\n')
    .map((line) => line.split(','));
  const column = rows[0]!.indexOf('metrics.calls');
  expect(
    rows
      .slice(1)
      .filter((row) => row[column] !== '')
      .map((row) => Math.round(Number(row[column]))),
  ).toEqual([1, 2, 3, 4]);
});

test('a variance that moves far is averaged as in Flower, by the mean and by a Flower strategy', async () => {
  const trainerConfig = { spread: 1e6 };
  const project = new FlowerProject({ trainer: adaptive.trainer, trainerConfig }).withPyproject('messages');
  await project.pass();
  expect(project.differenceFromFlower('farSpread', named)).toBeLessThan(1e-5);
  await project.pass('--set', 'training.strategy=flower:FedAvg');
  expect(project.differenceFromFlower('farSpread', named)).toBeLessThan(1e-5);
});

test('a project whose strategy is not the mean is not averaged in silence', async () => {
  const { stderr } = await new FlowerProject({ ...adaptive, strategy: undefined }).withPyproject('messages').run();
  expect(stderr).toContain('aggregates with Adaptive: add strategy: flower:messages:server');
});

test('a resumed training continues with the states of strategy and sites', async () => {
  const project = new FlowerProject(adaptive).withPyproject('messages');
  await project.pass('--set', 'training.rounds=2');
  renameSync(join(project.folder, 'run'), join(project.folder, 'half'));
  await project.pass('--set', 'training.resume=half');
  expect(project.differenceFromFlower('adaptive', named)).toBeLessThan(1e-5);
});

test('a forged update reaches the strategy', async () => {
  const wrap = { worker: { count: 1, as: 'sign-flip' } };
  const project = new FlowerProject({ trainer: 'flower:messages:client', strategy: 'flower:FedAvg' }, { wrap });
  await project.withPyproject('messages').pass();
  expect(project.differenceFromFlower('mean', named)).toBeGreaterThan(0.01);
});

test('a PyTorch module with batch normalisation agrees, and loads the result by name', async (context) => {
  needs(context, 'torch');
  needs(context, 'safetensors');
  const project = new FlowerProject({ trainer: 'flower:normalised:client' }).withPyproject('normalised');
  await project.pass();
  const script = `import json
from by_flower import by_flower
model = by_flower("normalised", {})

from safetensors.torch import load_file
from normalised import make_net
from orrery_trainer import load_weights
net = make_net()
net.load_state_dict(load_file("run/model.safetensors"))
twin = load_weights(make_net(), {f"{at:04}": value for at, value in enumerate(net.state_dict().values())})
assert twin[1].num_batches_tracked == 8 and twin[3].bias.equal(net[3].bias)
print(json.dumps([model, list(net.state_dict())]))`;
  const [model, names] = JSON.parse(project.python('-c', script));
  expect(project.differenceFrom(model, names)).toBeLessThan(1e-5);
});

test("deployed without data, a live committee gives a site Flower's model", async () => {
  const patient = { joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };
  const flower = new FlowerProject({ ...adaptive, ...patient }).withPyproject('messages');
  const project = new Project(flower.folder);
  renameSync(project.path('sites'), project.path('far'));
  const said = await project.deploy('systemd', `--set nodes.aggregator=2 --port ${await freeRange(16)}`);
  expect(said).toMatch(/orrery run FOLDER.*Adaptive is told of no failures/su);
  renameSync(project.path('far'), project.path('sites'));
  const installed = [adaptive.trainer, adaptive.strategy].flatMap((code) => ['--trainer', code]);
  const start = (id: string, ...more: readonly string[]): Promise<Ended> =>
    orrery(['node', '--config', `net/127.0.0.1/${id}/node.yaml`, '--control', 'off', ...more], project);
  const nodes = [
    ...['bootstrap-00', 'aggregator-00', 'aggregator-01', 'client-00'].map((id) => start(id)),
    ...[0, 1, 2].map((site) => start(`worker-0${site}`, '--site', `sites/${site}`, ...installed)),
  ];
  expect((await Promise.race(nodes)).stderr).toContain('client-finished');
  const folder = 'net/127.0.0.1/worker-02/data';
  expect(flower.differenceFromFlower('adaptive', named, folder)).toBeLessThan(1e-5);
});

test("a strategy named by its class takes Flower's steps behind masks, after a first round that is skipped", async () => {
  const faults = [
    { id: 'site', at: { observe: 'sum-step-begun', where: { step: 'mask' } }, kill: 'worker-01', restart: '1s' },
  ];
  const strategy = { name: 'flower:FedAvgM', server_momentum: 0.7 };
  const training = { trainer: 'flower:lists:client_fn', strategy, secureAggregation: {}, rounds: 5, batch: 4 };
  const expected = [{ sometimes: 'round-skipped' }, { eventually: 'training finished' }];
  const project = new FlowerProject(training, { faults, expect: expected });
  const said = await project.pass();
  expect(said).toContain('arrays of float64 travel as float32');
  expect(said).toContain('a Flower client has its own loop');
  expect(project.differenceFromFlower('momentum', numbered)).toBeLessThan(1e-5);
});
