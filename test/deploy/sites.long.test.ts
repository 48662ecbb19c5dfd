/** A deployment of sites is made without data, and only its workers read data or start the trainer. */
import { readdirSync, readFileSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { patients, readingSites, SiteProject, tableSites } from '../support/learning/site-project.ts';
import { freeRange } from '../support/ports.ts';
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

/** Runs all nodes until the client has finished, and gives the last weight and the logs. */
async function train(project: Project, sites: readonly string[]): Promise<{ weight: number; logs: string[] }> {
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const workers = sites.map((site, index) => command(`worker-0${index}`, ` --site ${site}`));
  const commands = [command('bootstrap-00'), command('aggregator-00'), ...workers, command('client-00')];
  const nodes = commands.map((words) => project.orrery(words, stop.signal));
  const first = await Promise.race(nodes);
  expect(first.stderr).toContain('client-finished');
  stop.abort();
  const logs = (await Promise.all(nodes)).map(({ stderr }) => stderr);
  const model = readFileSync(filesOf(project).find((path) => /aggregator-00.*\/model\.safetensors$/u.test(path))!);
  return { weight: model.subarray(-4).readFloatLE(), logs };
}

const filesOf = (project: Project): string[] =>
  readdirSync(project.path('net'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name));

it('live sites give the model of the simulator, and no row reaches the disk of any node', async () => {
  const sites = [patients(40), patients(90)];
  const project = await deployed(tableSites, sites);
  const { weight } = await train(project, ['far/site-0', 'far/site-1/rows.csv']);
  const simulated = new SiteProject(tableSites, sites);
  await simulated.run();
  expect(weight).toBe(simulated.lastWeight());
  const encodedRow = Buffer.from(Float32Array.of(-1.175, 1).buffer);
  const hasRows = (path: string): boolean => ['well,38.25', encodedRow].some((row) => readFileSync(path).includes(row));
  expect(filesOf(project).filter(hasRows)).toEqual([]);
});

it('a site without data does not start, and the others go on without one that has other columns', async () => {
  const project = await deployed(tableSites, [patients(9).replace('age', 'years'), patients(9), patients(9)]);
  expect(await project.load('worker-00')).toContain('worker-00 has no data');
  const [, ofAggregator, ofSite] = (await train(project, ['far/site-0', 'far/site-1', 'far/site-2'])).logs;
  expect(ofAggregator).toContain('worker-00 is left out, because its table lacks the column');
  expect(ofAggregator).not.toContain('years');
  expect(ofSite).toContain('years');
});

it('only workers start a trainer, each in its own site, and one with another model is refused', async () => {
  const sites = [{ count: 3_000_000, weight: 1 }, { count: 1_000_000, weight: 5 }, { tensor: 'other' }];
  const project = await deployed(readingSites, sites);
  expect(await project.load('aggregator-00')).toMatchObject({ program: undefined });
  for (const id of ['worker-00', 'worker-01', 'worker-02']) {
    const config = `${host}/${id}/node.yaml`;
    project.write(config, `${project.read(config)}trainer: ${readingSites.trainer}\n`);
  }
  const { weight, logs } = await train(project, ['far/site-0', 'far/site-1/own.json', 'far/site-2']);
  expect(weight).toBe(2);
  expect(logs[1]).toContain('worker-02 is left out, because its trainer has another model, without w of the shape [1]');
});
