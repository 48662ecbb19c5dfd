/** A private swarm that ran under a release (record-deployments.ts) works on with today's code. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { patiently } from '../support/patience.ts';
import { DeployedProject } from './deployed-project.ts';
import { nodeFolders, readReleases, swarmData } from './deployments.ts';

const { north, south } = swarmData;
const nodeFiles = '{swarm,south}/**/{node.yaml,last-policy.json}';

let project: DeployedProject;

/** Each round costs a row one Gaussian mechanism with the multiplier 4: ε = 1.36 for two, and 1.99 for four. */
async function expectSpent(epsilon: number): Promise<void> {
  const account = { spent: expect.closeTo(epsilon, 2), hasUnnoised: false };
  expect(await project.askAccount(north)).toMatchObject({ ...account, limit: { epsilon: 2.1 } });
  expect(await project.askAccount(south)).toMatchObject({ ...account, limit: { epsilon: 3 } });
}

test.each(['e45463cb', '11a91e5c'])(
  'a swarm of %s runs the approved training, and keeps its accounts, logs and policies',
  async (commit) => {
    project = new DeployedProject(commit);
    const recorded = JSON.parse(project.read('swarm.json'));
    const releasedBefore = new Map([north, south].map((data) => [data, readReleases(join(project.folder, data))]));
    await expectSpent(1.36);

    const proxy = await project.relocateBehindProxy(recorded.firstPort, nodeFiles);
    const [northNode, southNode] = await Promise.all(
      nodeFolders.swarm.map((folder) => project.startNode(folder, '--proxy', proxy)),
    );
    expect(await project.run('node training wait --config swarm')).toMatch(/wards-2 +finished, round 2/u);
    for (const data of [north, south]) {
      await expect.poll(() => existsSync(join(project.folder, data, 'models/wards-2')), patiently).toBe(true);
    }
    const secondModel = 'models/wards-2/model.safetensors';
    expect(project.hashFile(`${south}/${secondModel}`)).toBe(project.hashFile(`${north}/${secondModel}`));

    expect(await project.ask('node roster --config swarm')).toMatchObject(recorded.roster);
    await project.run('node training fetch wards --out fetched --config swarm');
    for (const { name, sha256 } of recorded.training.files) expect(project.hashFile(`fetched/${name}`)).toBe(sha256);
    await project.run('privacy verify fetched/artifact.json --model fetched/model.safetensors');

    // The stored approval counts for no third training, and the budget of `north` does not last for one.
    await project.run('node training submit scenarios/swarm.yaml --config swarm');
    await northNode!.says(({ message }) => /^declines training 3 .*is spent/u.test(message));
    await southNode!.says(({ message }) => /training 3 .*waits for this site's owner/u.test(message));

    await expectSpent(1.99);
    // Under privacy each of the 30 rows is held out by its own draw, so the count of training rows varies.
    const added = [1, 2].map((round) => ({ training: 2, what: 'update', round, noise: 'dp-sgd' }));
    for (const [data, before] of releasedBefore) {
      expect(readReleases(join(project.folder, data))).toMatchObject([...before, ...added]);
    }
  },
);

test('a site that has lost its folder is restored from its backup, and starts', async () => {
  project = new DeployedProject('e45463cb');
  const key = project.read(`${south}/identity.pem`);
  rmSync(join(project.folder, south), { recursive: true });
  rmSync(join(project.folder, 'south/roster.json'));
  const { stderr } = await project.orrery('restore backup south/node.yaml');
  expect(stderr).toContain('takes no part until you repeat its later erasures');
  expect(project.read(`${south}/identity.pem`)).toBe(key);

  const proxy = await project.relocateBehindProxy(JSON.parse(project.read('swarm.json')).firstPort, nodeFiles);
  await project.startNode('south', '--proxy', proxy);
});
