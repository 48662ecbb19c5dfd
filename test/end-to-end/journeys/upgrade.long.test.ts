/** A federation of version 0.5.0 is upgraded to the package, one node at a time, in the middle of a training. */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NodeClient } from '../../../src/apps/launch/node-client.ts';
import { patients, tableSites } from '../../support/learning/site-project.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { previousRelease } from '../../support/releases/previous-release.ts';
import { sharedInstallation } from '../deployed/packed-package.ts';
import { NodeProcess } from '../node-process.ts';
import { environmentOf } from '../orrery-process.ts';
import { shareProcessForNodes, WarmCommandLine } from '../warm-command-line.ts';
import { User, warmUpPackage } from './user.ts';

// Each version has one process, for its commands and its nodes.
let oldRelease = '';
const old = new WarmCommandLine(() => join(oldRelease, 'src'));
const current = warmUpPackage();

/** No round closes without both sites, so the model after any round is that of a run without faults. */
const scenario = {
  name: 'wards',
  edition: 7,
  nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
  training: {
    ...tableSites,
    dataset: 'sites',
    rounds: 100_000,
    // The defaults of these two follow from `rounds`, which differs in the simulation.
    rateSchedule: 'constant',
    localEpochs: 1,
    quorum: '100%',
    roundTimeout: 'off',
    joinTimeout: 'off',
  },
  expect: [{ eventually: 'training finished' }],
};

const [bootstrap, aggregator, registrar] = ['bootstrap', 'aggregator', 'client'].map(
  (role) => `net/127.0.0.1/${role}-00`,
);

function weightsAt({ folder }: User, path: string): Buffer {
  const file = readFileSync(join(folder, path, 'model.safetensors'));
  return file.subarray(8 + file.readUInt32LE());
}

test('learning: a federation of 0.5.0 is upgraded node by node, and loses no round', async (context) => {
  const user = new User(sharedInstallation(), current);
  const { folder } = user;
  oldRelease = previousRelease(context, '780e25aaf');
  const runOld = async (line: string): Promise<void> => {
    const { exitCode, stderr } = await old.run({
      words: line.split(' '),
      folder,
      environment: environmentOf({ folder }),
    });
    expect(exitCode, stderr).toBe(0);
  };
  const nodes = new Map<string, NodeProcess>();
  const start = async (place: string, version: WarmCommandLine): Promise<void> => {
    const flags = ['--log', 'json'];
    const node = new NodeProcess(folder, `${place}/node`, flags, {}, undefined, shareProcessForNodes(version));
    nodes.set(place, node);
    await node.says(({ message }) => message.startsWith('listening'));
  };

  user.write('wards.yaml', scenario);
  await runOld(`deploy wards.yaml --target systemd --invite worker --out net --port ${await freeRange(12)}`);
  for (const place of [bootstrap!, aggregator!, registrar!]) await start(place, old);
  for (const [index, site] of ['north', 'south'].entries()) {
    for (const path of [site, `sites/${site}`]) mkdirSync(join(folder, path), { recursive: true });
    user.write(`sites/${site}/train.csv`, patients(80 + 40 * index));
    user.write(`sites/${site}/test.csv`, patients(20).replaceAll('.25', '.5'));
    await runOld(
      `node join net/invitations/worker-0${index}.invitation --config ${site}/node.yaml --site sites/${site}`,
    );
    await start(site, old);
  }

  const address = /^control: (.+)$/mu.exec(user.read(`${registrar}/node.yaml`))![1];
  const client = new NodeClient(`http://${address}`, { token: user.read('net/keys/control.token').trim() });
  const first = async () => (await client.call('training.list', {})).trainings[0]!;
  const trainOn = async (): Promise<void> => {
    await expect.poll(async () => (await first()).round, patiently).toBeGreaterThan(0);
    const { round } = await first();
    await expect.poll(async () => (await first()).round, patiently).toBeGreaterThan(round! + 2);
  };

  // So each version follows a registrar of the other, and gets a new roster from it.
  await trainOn();
  for (const place of ['north', registrar!, 'south', aggregator!, bootstrap!]) {
    await nodes.get(place)!.signal('SIGTERM');
    await start(place, current);
    const verdict = await nodes
      .get(place)!
      .says(({ message }) => /^(?:takes part in|declines) training/u.test(message));
    expect(verdict.message).toBe('takes part in training 1 (wards)');
    await trainOn();

    const { node: invited } = await client.call('roster.invite', { role: 'worker' });
    for (const node of nodes.values()) await node.says(({ message }) => message.includes(`${invited} is invited`));
  }

  await user.run('node training stop --config net');
  await user.run('node training submit wards.yaml --set name=next --set training.rounds=2 --wait --config net');
  const { round, declined } = await first();
  expect(declined).toEqual([]);
  await user.run(`run wards.yaml --set training.rounds=${round} --no-report --out simulated`);
  for (const data of ['north/worker-00', 'south/worker-01']) {
    await expect.poll(() => existsSync(join(folder, data, 'models/next')), patiently).toBe(true);
    expect(weightsAt(user, `${data}/models/wards`)).toEqual(weightsAt(user, 'simulated'));
  }
});
