/** The shipped scenario `invited-hospital`, deployed from the package. */
import { cpSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { openSocketsOf } from '../../../src/platform/open-sockets.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { prepareWarmUsers, type User } from './user.ts';

const createUser = prepareWarmUsers();
const shipped = 'node_modules/orrery/scenarios';

/** No round closes without a site, however slow the machine is. */
const patient = ['quorum=100%', 'roundTimeout=off', 'joinTimeout=off', 'secureAggregation.stepTimeout=10m']
  .map((change) => `--set training.${change}`)
  .join(' ');

async function joinHospital(name: string, invitation: string): Promise<User> {
  const owner = createUser();
  owner.write('patients.csv', owner.read(`${shipped}/data/hospitals/${name}/patients.csv`));
  owner.write('my.invitation', invitation);
  await owner.run('node join my.invitation --site patients.csv --masks required');
  return owner;
}

const has = ({ folder }: User, file: string): boolean => existsSync(join(folder, file));

/** The rounds of a training in which the late hospital has sent a masked update. */
function roundsOf(owner: User, training: number): number[] {
  const file = 'worker-03/releases.jsonl';
  const releases = (has(owner, file) ? owner.read(file) : '')
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
  const updates = releases.filter((one) => one.training === training && one.what.includes('masked update'));
  return [...new Set<number>(updates.map(({ round }) => round))];
}

test('learning: a hospital joins through a tunnel in mid-training, trains twice, and is removed', async () => {
  const coordinator = createUser();
  const ask = (line: string) => coordinator.run(`node ${line} --config net`);
  const routePort = await freeRange(6);
  cpSync(join(coordinator.folder, shipped, 'data/hospitals'), join(coordinator.folder, 'data/hospitals'), {
    recursive: true,
  });
  coordinator.write(
    'study.yaml',
    coordinator.read(`${shipped}/invited-hospital.yaml`).replace(':8443', `:${routePort}`),
  );

  // The first training goes on until it is stopped.
  await coordinator.run(
    `deploy study.yaml --target systemd --out net --port ${routePort + 1} ${patient} --set training.rounds=10000`,
  );
  const hubLine = 'node --config net/127.0.0.1/aggregator-00/node.yaml';
  const hub = coordinator.start(hubLine);
  await hub.waitFor(/listening on/u);
  await hub.waitFor(/is ready for training 1/u);
  for (const [index, name] of ['east', 'north', 'south'].entries()) {
    const site = await joinHospital(name, coordinator.read(`net/invitations/worker-0${index}.invitation`));
    site.startShared('node --config node.yaml');
  }
  await hub.waitFor(/round-closed/u);

  await ask('invite worker');
  const owner = await joinHospital('west', coordinator.read('worker-03.invitation'));
  // The hub pauses while the new process loads, because the others would train on at full speed.
  process.kill(hub.pid, 'SIGSTOP');
  const node = owner.start('node --config node.yaml');
  await node.waitFor(/listening on/u).finally(() => process.kill(hub.pid, 'SIGCONT'));
  await expect.poll(() => roundsOf(owner, 1)[0] ?? 0, patiently).toBeGreaterThan(1);

  process.kill(hub.pid, 'SIGKILL');
  await hub.ended;
  const roundsBefore = roundsOf(owner, 1).length;
  const restarted = coordinator.start(hubLine);
  await expect.poll(() => roundsOf(owner, 1).length, patiently).toBeGreaterThan(roundsBefore + 1);
  await ask('training stop');

  const privacy = JSON.stringify({ mechanism: 'dp-sgd', epsilon: 8, noiseMultiplier: 7, samplingRate: '50%' });
  const second = `--set name=private --set training.rounds=2 --set training.privacy=${privacy}`;
  expect(await ask(`training submit study.yaml ${patient} ${second} --wait`)).not.toContain('declined');
  expect(roundsOf(owner, 2)).toEqual([1, 2]);
  await ask('training fetch');
  const model = 'models/private/model.safetensors';
  await expect.poll(() => has(owner, `worker-03/${model}`), patiently).toBe(true);
  expect(readFileSync(join(owner.folder, 'worker-03', model))).toEqual(readFileSync(join(coordinator.folder, model)));
  expect(openSocketsOf(node.pid).filter(({ remotePort }) => remotePort !== routePort)).toEqual([]);

  await ask('remove worker-03');
  await node.waitFor(/worker-03 was removed from the network/u);
  expect((await node.ended).exitCode).toBe(2);

  // The others go on with the same file, also after a restart between trainings.
  process.kill(restarted.pid, 'SIGKILL');
  await restarted.ended;
  coordinator.startShared(hubLine);
  await vi.waitFor(() => ask('training list'), { ...patiently, interval: 500 });
  await ask(`training submit study.yaml ${patient} ${second} --set name=third --wait`);
  await ask('training fetch');
  expect(has(coordinator, 'models/third/model.safetensors')).toBe(true);
});
