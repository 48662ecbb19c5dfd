/** A private swarm that one site founds and the others join by invitation, deployed from the package. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { patiently } from '../../support/patience.ts';
import { freePort, freeRange } from '../../support/ports.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();

/** Two peers make a group, so the founder can be missed. */
const orchards = {
  name: 'orchards',
  nodes: { 'swarm-peer': 3 },
  invite: 'swarm-peer',
  swarm: {
    dataset: 'sites',
    label: 'fruit',
    sites: { classes: ['sour', 'sweet'], columns: { sugar: { mean: 10, deviation: 3 } } },
    model: 'softmax',
    rounds: 30,
    localSteps: 1,
    rate: 0.05,
    linger: '3s',
    privacy: { mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 3, samplingRate: '50%' },
    siteMetrics: 'local',
  },
  expect: [{ eventually: 'every site has the model' }],
};

function createSite(index: number): User {
  const site = createUser();
  const sugars = Array.from({ length: 60 + 10 * index }, (_, row) => 5 + ((row * 37 + index) % 100) / 10);
  site.write('fruit.csv', ['sugar,fruit', ...sugars.map((one) => `${one},${one > 10 ? 'sweet' : 'sour'}`)].join('\n'));
  return site;
}

async function joinSwarm(site: User, invitation: string, flags: string = '') {
  site.write('my.invitation', invitation);
  await site.run(`node join my.invitation --site fruit.csv --listen /ip4/127.0.0.1/tcp/${await freePort()}${flags}`);
  return site.startShared('node --config node.yaml');
}

/** Waits for the folder of a training, verifies its artifact, and gives its model. */
async function verifyModel(site: User, folder: string): Promise<Buffer> {
  await vi.waitUntil(() => existsSync(join(site.folder, folder)), patiently);
  await site.run(`privacy verify ${folder}/artifact.json --model ${folder}/model.safetensors`);
  return readFileSync(join(site.folder, folder, 'model.safetensors'));
}

test('learning: invited sites train privately without a server, also while the founder is down', async () => {
  const [founder, first, second, late] = [0, 1, 2, 3].map(createSite) as [User, User, User, User];
  const ask = (line: string, exitCode?: number) => founder.run(`node ${line} --config net`, exitCode);
  const config = 'net/127.0.0.1/swarm-peer-00/node.yaml';
  founder.write('orchards.yaml', orchards);
  await founder.run(`deploy orchards.yaml --target systemd --out net --port ${await freeRange(2)}`);
  const founding = founder.start(`node --config ${config} --site fruit.csv`);
  await founding.waitFor(/listening on/u);
  await founding.waitFor(/is ready for training 1/u);

  // The training waits for every site, and so for the approval that one policy asks for.
  second.write('policy.yaml', { approval: 'required' });
  const firstNode = await joinSwarm(first, founder.read('net/invitations/swarm-peer-01.invitation'));
  const secondNode = await joinSwarm(second, founder.read('net/invitations/swarm-peer-02.invitation'));
  await secondNode.waitFor(/waits for this site's owner/u);
  expect(await ask('training list')).toMatch(/preparing, waits for .*swarm-peer-02/u);
  await second.run('node training approve 1');

  await Promise.all([firstNode, secondNode].map((node) => node.waitFor(/swarm-stepped/u)));
  process.kill(founding.pid, 'SIGKILL');
  await Promise.all([firstNode, secondNode].map((node) => node.waitFor(/has finished training 1/u)));
  const restarted = founder.startShared(['node', '--config', config, '--site', join(founder.folder, 'fruit.csv')]);
  await restarted.waitFor(/listening on/u);
  await ask('training wait');
  await vi.waitFor(() => ask('training fetch'), { ...patiently, interval: 500 });
  expect(await verifyModel(founder, 'models/orchards')).toEqual(
    await verifyModel(first, 'swarm-peer-01/models/orchards'),
  );

  // A site that the scenario did not count takes the place of a removed one.
  await ask('remove swarm-peer-02');
  expect((await secondNode.ended).exitCode).toBe(2);
  await ask('invite swarm-peer');
  const lateNode = await joinSwarm(late, founder.read('swarm-peer-03.invitation'), ' --epsilon-max 8');
  await lateNode.waitFor(/the model of training 1 is in/u);

  // No site that has a budget trains without noise.
  const submit =
    'training submit orchards.yaml --wait --set swarm.rounds=2 --set swarm.minGroup=3 --set swarm.slack=2m';
  expect(await ask(`${submit} --set swarm.privacy=off`, 20)).toMatch(/swarm-peer-03 declined: .*noise/u);

  expect(await ask(`${submit} --set name=again`)).toContain('finished, round 2');
  await ask('training fetch');
  expect(await verifyModel(late, 'swarm-peer-03/models/again')).toEqual(await verifyModel(founder, 'models/again'));
  expect(late.read('swarm-peer-03/releases.jsonl')).toContain('"training":3,"what":"update"');
});
