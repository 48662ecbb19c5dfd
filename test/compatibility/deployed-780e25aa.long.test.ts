/**
 * Trainings that commit 780e25aa began and stopped halfway (record-deployments.ts) go on with today's code. Each must end
 * as a copy of it ended under that commit, although its scenario leaves the rounds, the strategy and the like unwritten.
 */
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import type { NodeProcess } from '../end-to-end/node-process.ts';
import type { Start } from '../end-to-end/orrery-process.ts';
import { shareProcessForNodes } from '../end-to-end/warm-command-line.ts';
import { patiently } from '../support/patience.ts';
import { DeployedProject } from './deployed-project.ts';
import { findNodes, findSites, listReleasedFigures, readReleases } from './deployments.ts';

const start = shareProcessForNodes();

/** Starts nodes in a process whose clock begins at this moment. */
function startAt(moment: string): Start {
  const shift = `const{now}=Date;Date.now=()=>now()-${Date.now() - Date.parse(moment)}`;
  const environment = { NODE_OPTIONS: `--import=data:text/javascript,${shift}` };
  const startShared = shareProcessForNodes();
  return (words, surroundings) => startShared(words, { ...surroundings, environment });
}

/** The consent of the recorded market job has ended on 2027-01-06. */
const startWithinConsent = startAt('2027-01-05T14:00:00Z');

let project: DeployedProject;

beforeEach(() => void (project = new DeployedProject('780e25aa', start)));

const readRecorded = (name: string) => JSON.parse(project.read(`nets/${name}.json`));

/** Starts all nodes of a network on free ports, and gives them by their folders. */
async function startNetwork(name: string): Promise<Map<string, NodeProcess>> {
  const { firstPort } = readRecorded(name);
  const files = `nets/${name}/**/{node.yaml,last-policy.json,last-site.json}`;
  const flags = ['--journal', 'off'];
  if (name === 'invited') flags.push('--proxy', await project.relocateBehindProxy(firstPort, files));
  else await project.relocate(firstPort, files.replace('{', '{roster.json,'));

  const folders = findNodes(project.folder, `nets/${name}`);
  return new Map(await Promise.all(folders.map(async (one) => [one, await project.startNode(one, ...flags)] as const)));
}

/**
 * A site releases the figures that it began with. The one addition is that exact metrics always come with the counts
 * behind the recall of each class, which editions 1 to 4 left out. A private site now holds out other rows, so it states
 * its count of persons in place of a noised score.
 */
function listAllowedFigures(recorded: readonly string[]): string[] {
  const counts = ['classRows', 'isRegression', 'recall.correct', 'recall.rows'].map((name) => `metrics.sums.${name}`);
  const unscored = recorded
    .filter((name) => !name.startsWith('noised scores.scores'))
    .map((name) => name.replace('noised scores', 'count of persons'));
  return [...new Set([...unscored, ...(recorded.includes('metrics.figures.accuracy') ? counts : [])])].toSorted();
}

/** Lets a training of two sites go on, and compares its end with the recorded one. */
async function expectRecordedEnd(name: string): Promise<Map<string, NodeProcess>> {
  const { stopped, end } = readRecorded(name);
  const sites = findSites(project.folder, `nets/${name}`);
  const readLogs = () => sites.map((data) => readReleases(join(project.folder, data)));
  const logsBefore = readLogs();
  for (const [index, data] of sites.entries()) {
    expect(stopped[index].round, 'the training was stopped early').toBeLessThan(end.round - 4);
    expect(await project.askAccount(data)).toMatchObject(stopped[index].account);
  }

  const nodes = await startNetwork(name);
  for (const [index, data] of sites.entries()) {
    const [, node] = [...nodes].find(([folder]) => data.startsWith(`${folder}/`))!;
    // FedBuff's weights depend on the order in which updates arrive, and private ones on secret noise.
    const weights = /fedbuff|private/u.test(name) ? {} : { weights: end.weights };
    const received = await node.says(({ message }) => message === 'model-received');
    expect(received).toMatchObject({ run: end.network, data: { round: end.round, ...weights } });
    await node.says(({ message }) => /^the (?:finished model|model of training 2) is in/u.test(message));
    expect(await project.askAccount(data)).toMatchObject(end.sites[index].account);
    expect(listReleasedFigures(join(project.folder, data))).toEqual(listAllowedFigures(end.sites[index].figures));
  }

  for (const [index, log] of readLogs().entries()) {
    const before = logsBefore[index]!;
    expect(log.slice(0, before.length)).toEqual(before);
    const firstUpdate = log.slice(before.length).find(({ what }) => what === 'update')!;
    expect(firstUpdate.round, 'the training has not begun anew').toBeGreaterThanOrEqual(stopped[index].round - 1);
  }
  return nodes;
}

test.each(['rounds-unmarked', 'rounds-5', 'rounds-6', 'rounds-7', 'private-4', 'private-6', 'swarm-5'])(
  'the training %s goes on',
  async (name) => void (await expectRecordedEnd(name)),
);

test("nodes whose own configuration names the user's scenario, which has no edition, go on", async () => {
  await expectRecordedEnd('by-hand');
});

test('a submitted training without an edition goes on at invited sites, under the approval that it had', async () => {
  await expectRecordedEnd('invited');
  expect(await project.run('node training wait --config nets/invited')).toMatch(/submitted +finished, round 20/u);
});

test('FedBuff of edition 4 goes on with buffers of ten updates', async () => {
  const server = (await expectRecordedEnd('fedbuff-4')).get('nets/fedbuff-4/127.0.0.1/parameter-server-00')!;
  const last = await server.says(({ message, data }) => message === 'buffer-applied' && data!['round'] === 20);
  expect(last.data!['updates']).toHaveLength(10);
});

test.each([
  ['rounds-unmarked', 'as it is'],
  ['rounds-6', 'as it is'],
  ['rounds-5', 'without its edition'],
  ['private-4', 'without its edition'],
  ['rounds-7', 'without its edition'],
])('the training %s goes on after its scenario was deployed again %s', async (name, form) => {
  const file = `trainings/${name}.yaml`;
  if (form !== 'as it is') project.edit(file, (text) => text.replace(/^(?:edition|draws): \d\n/mu, ''));
  await project.run(`deploy ${file} --target systemd --out nets/${name} --port ${readRecorded(name).firstPort}`);
  await expectRecordedEnd(name);
});

test('a posted job on two providers goes on under its terms, and ends with the same model', async () => {
  project = new DeployedProject('780e25aa', startWithinConsent);
  const { stopped, end } = readRecorded('market-4');
  expect(stopped.done, 'the job was stopped early').toBeLessThan(end.done);
  await startNetwork('market-4');
  const line = 'market jobs wards --net nets/market-4';
  await expect.poll(() => project.orrery(line), patiently).toMatchObject({ exitCode: 0 });

  await project.run('market model wards --out now.safetensors --net nets/market-4 --timeout 400');
  expect(project.readTensors('now.safetensors')).toEqual(project.readTensors('job.safetensors'));
  const { job, done, totalReward, model } = end;
  expect(await project.ask(line)).toMatchObject({ status: 'settled', job, done, totalReward, model });
});
