/** A deployment of sites is made without data, and only its workers read data or start the trainer. */
import { readdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freeRange } from '../support/ports.ts';
import { patients, readingSites, SiteProject, tableSites } from '../support/site-project.ts';
import { Project } from './project.ts';

const host = 'net/127.0.0.1';

async function deployed(training: object, sites: readonly (string | object)[]): Promise<Project> {
  const patient = { joinTimeout: 'off', roundTimeout: 'off', suspectAt: 'off' };
  const project = new Project(new SiteProject({ ...training, ...patient }, sites).folder);
  renameSync(project.path('sites'), project.path('far'));
  await project.deploy('systemd', `--set nodes.aggregator=1 --port ${await freeRange(12)}`);
  return project;
}

const command = (id: string, more: string = ''): string => `node --config ${host}/${id}/node.yaml --control off${more}`;

/** Runs all nodes until the client has finished, and gives the aggregator's model file. */
async function train(project: Project, sites: readonly string[]): Promise<Buffer> {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const workers = sites.map((site, index) => command(`worker-0${index}`, ` --site ${site}`));
  const commands = [command('bootstrap-00'), command('aggregator-00'), ...workers, command('client-00')];
  const nodes = commands.map((words) => project.orrery(words, stop.signal));
  const first = await Promise.race(nodes);
  expect(first.code, first.stderr).toBe(0);
  stop.abort();
  await Promise.all(nodes);
  return readFileSync(filesOf(project).find((path) => /aggregator-00.*\/model\.safetensors$/u.test(path))!);
}

const filesOf = (project: Project): string[] =>
  readdirSync(project.path('net'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

it('live sites give the model of the simulator, and no row reaches the disk of any node', async () => {
  const sites = [patients(40), patients(90)];
  const project = await deployed(tableSites, sites);
  const model = await train(project, ['far/site-0', 'far/site-1/rows.csv']);
  const simulated = new SiteProject(tableSites, sites);
  await simulated.run();
  expect(model.subarray(-4).readFloatLE()).toBe(simulated.lastWeight());
  const encodedRow = Buffer.from(Float32Array.of(-1.175, 1).buffer);
  const hasRows = (path: string): boolean => ['well,38.25', encodedRow].some((row) => readFileSync(path).includes(row));
  expect(filesOf(project).filter(hasRows)).toEqual([]);
});

it('a site without data, or with other columns, does not start', async () => {
  const project = await deployed(tableSites, [patients(9).replace('age', 'years')]);
  expect(await project.load('worker-00')).toContain('worker-00 is refused: it has no data');
  const { stderr } = await project.orrery(command('worker-00', ' --site far/site-0'));
  expect(stderr).toMatch(/worker-00 is refused: its table lacks the column "age"\n.*"years"/u);
});

it('only workers start a trainer, each in its own site, and one with another model is refused', async () => {
  const project = await deployed(readingSites, [
    { count: 3_000_000, weight: 1 },
    { count: 1_000_000, weight: 5 },
  ]);
  expect(await project.load('aggregator-00')).toMatchObject({ program: undefined });
  expect((await train(project, ['far/site-0', 'far/site-1/own.json'])).subarray(-4).readFloatLE()).toBe(2);
  project.write('far/site-0/own.json', '{ "tensor": "other" }');
  const { stderr } = await project.orrery(command('worker-00', ' --site far/site-0'));
  expect(stderr).toContain('its trainer has another model, without w of the shape [1]');
});
