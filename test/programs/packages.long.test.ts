/** Published packages run unmodified: alone as under real Node, and as networks under faults. */
import { execFile } from 'node:child_process';
import { readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { runScenario } from '../../src/testing/testing.ts';
import { orrery, verdictLineOf } from '../end-to-end/orrery-process.ts';
import { folderWith } from '../support/programs/programs.ts';
import { installPackages, packagesFolder } from '../support/programs/published-packages.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { printedAlone } from './alone.ts';

beforeAll(installPackages);

const jobsFolder = join(packagesFolder, 'jobs');
const jobs = readdirSync(jobsFolder);
const networkOf = (name: string): string => join(packagesFolder, 'networks', `${name}.yaml`);

async function outputOf(given: string[], cwd: string): Promise<string> {
  return (await promisify(execFile)(process.execPath, given, { cwd, env: { TZ: 'UTC', LC_ALL: 'en_US.UTF-8' } }))
    .stdout;
}

describe('a job alone', () => {
  let simulated: Promise<string> | undefined;

  test.each(jobs)('%s prints the same as over real sockets', async (name) => {
    simulated ??= outputOf([join(import.meta.dirname, 'alone.ts'), ...jobs], jobsFolder);
    const real = (await outputOf([join(jobsFolder, name)], temporaryFolder())).split('\n').slice(0, -1);
    expect(real.length).toBeGreaterThan(4);
    expect(JSON.parse(await simulated)[name]).toEqual(real);
  });
});

test.each([
  ["{ target: 'pino-pretty' }", /^\{"level":30.*"msg":"hello"\}$/u],
  ["{ target: 'pino/file', options: { destination: 'log' } }", /worker threads/u],
])("pino's transport %s needs a thread only if it does more than print", async (transport, pattern) => {
  const main = `require('pino')({ transport: ${transport} }).info('hello');`;
  const folder = folderWith({ 'package.json': '{}', 'index.js': main });
  symlinkSync(join(packagesFolder, 'node_modules'), join(folder, 'node_modules'));
  expect((await printedAlone(folder)).join()).toMatch(pattern);
});

/** How many nodes report a result, and the count in each. */
const networks = [
  { name: 'shop', nodes: 2, count: 30 },
  { name: 'feed', nodes: 3, count: 100 },
  { name: 'chat', nodes: 3, count: 60 },
  { name: 'yjs', nodes: 4, count: 120 },
  { name: 'kad-dht', nodes: 3, count: 3 },
];

test.each(networks)('$name does its job under faults, and a second process repeats it', async (network) => {
  const { findings, observations, trace } = await runScenario(networkOf(network.name), { records: ['result'] });
  expect(findings).toEqual([]);
  const results = observations.map(({ data }) => data);
  expect(results).toEqual(Array.from({ length: network.nodes }, () => ({ ...results[0], count: network.count })));

  const surroundings = { folder: temporaryFolder() };
  const { stdout, stderr } = await orrery(['run', networkOf(network.name)], surroundings);
  expect(verdictLineOf(stdout), stderr).toMatchObject({ verdict: 'pass', scenario: network.name, trace });
});

// The benchmark `libp2p-programs` has all sixteen peers.
test('eight peers of gossipsub lose each other and recover', async () => {
  const { findings, observations } = await runScenario(networkOf('gossipsub'), {
    records: ['status'],
    set: { 'nodes.peer': 8 },
  });
  expect(findings).toEqual([]);
  const silent = observations.map(({ at, node, data }) => ({ at, node, count: (data['silent'] as string[]).length }));
  const cutOff = silent.findLast(({ at, node }) => node === 'peer-00' && at < 40_000_000)!;
  expect(cutOff.count).toBeGreaterThanOrEqual(3);
  expect(new Set(silent.filter(({ at }) => at >= 70_000_000).map(({ node }) => node)).size).toBe(8);
});
