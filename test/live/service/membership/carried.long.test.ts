/** Sites that join a deployed federation through a tunnel. */
import { existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { patiently } from '../../../support/patience.ts';
import { freeRange } from '../../../support/ports.ts';
import { project } from './network.ts';

const nodes = { bootstrap: 1, aggregator: 1, client: 1, worker: 1 };
const plain = {
  name: 'first',
  nodes,
  training: { model: 'bowl', rounds: 2, quorum: '100%', roundTimeout: 'off', joinTimeout: 'off' },
  expect: [{ eventually: 'training finished' }],
};
const hubNodes = ['aggregator-00', 'bootstrap-00', 'client-00'];

async function carriedProject(over: 'a real route' | 'a gateway') {
  const routes = over === 'a gateway' ? [] : [{ name: 'web', address: `h2://127.0.0.1:${await freeRange(1)}/feed` }];
  const made = await project(
    JSON.stringify({
      ...plain,
      nodes: { ...nodes, 'tunnel-client': 1, 'tunnel-server': 1, ...(over === 'a gateway' && { gateway: 1 }) },
      machines: [
        ['worker-00', 'tunnel-client-00'],
        [...hubNodes, 'tunnel-server-00'],
      ],
      carry: [{ nodes: 'worker', over: 'tunnels' }],
      tunnels: { routes, giveUpAfter: '1m' },
    }),
  );
  writeFileSync(made.at('plain.yaml'), JSON.stringify({ ...plain, name: 'second' }));
  return made;
}

const first = 'live/invitations/worker-00.invitation';
const join = (invitation: string, folder: string): string => `node join ${invitation} --config ${folder}/node.yaml`;

test.each(['a real route', 'a gateway'] as const)('over %s, a site joins, is removed and joins again', async (over) => {
  const { at, port, read, deploy, done, refused, start } = await carriedProject(over);
  await done(`${deploy} --invite worker`);
  expect(await refused(join(first, 'a'))).toContain('did not answer the invitation of worker-00');

  const hub = start('live/127.0.0.1/aggregator-00');
  await hub.says('is ready for training 1');
  await hub.says('tunnel-server-started');
  const entrance = over === 'a gateway' ? start('live/127.0.0.1/gateway-00') : hub;
  await entrance.says('listening on');
  const joined = await done(join(first, 'a'));
  await entrance.says('worker-00 has joined');
  expect(await done(join(first, 'a'))).toBe(joined);
  expect(await refused(join(first, 'b'))).toContain('was already used');

  // Without its route, the site does not fall back on the roster's addresses.
  renameSync(at('a/roster.route.json'), at('aside.json'));
  expect(await start('a').ended).toContain('roster.route.json: cannot be read');
  renameSync(at('aside.json'), at('a/roster.route.json'));
  const site = start('a');
  await done('node training wait --config live');
  await done('backup a/node.yaml --out saved');
  await site.stop();
  rmSync(at('a/worker-00'), { recursive: true });
  await done('restore saved a/node.yaml');

  await done(`node invite worker --control 127.0.0.1:${port + 4} --token-file live/keys/control.token`);
  await entrance.says('worker-01 is invited');
  expect(await refused(join('worker-01.invitation', 'a'))).toContain('is still a member');
  expect(await done('node remove worker-00 --config live')).toContain('rest of its machine: tunnel-client-00');
  expect(await start('a').ended).toContain('worker-00 was removed from the network');
  expect(await done(join('worker-01.invitation', 'a'))).toContain('keeps its settings');

  // The scenario counts neither of these sites.
  await done('node invite worker --direct --config live');
  await done(join('worker-02.invitation', 'c'));
  expect(existsSync(at('c/roster.route.json'))).toBe(false);
  const sites = [start('a'), start('c')];
  expect(await done('node training submit plain.yaml --wait --config live')).toContain(
    '1 tunnel-client, 1 tunnel-server, 2 workers',
  );
  for (const one of sites) await one.says('takes part in training 2');
  const models = ['a/worker-00', 'c/worker-02'].map((folder) => `${folder}/models/second/model.safetensors`);
  await expect.poll(() => models.map(at).every(existsSync), patiently).toBe(true);
  expect(read(models[0]!)).toBe(read(models[1]!));
  expect(sites[0]!.log()).not.toMatch(/tunnel-client-01 connected to (?!gateway)/u);

  expect(await refused('node invite aggregator --config live')).toContain('no carrier to reach worker-00');
  expect(await refused('node invite tunnel-client --config live')).toContain('it is part of tunnels');
  expect(await refused('node remove aggregator-00 --config live')).toContain('cannot be removed');
  expect(await done(deploy)).toContain('Kept the signed roster');
  expect(await refused(`${deploy} --set carry=[]`)).toContain('has worker-00 with a carrier');
});

test('a carried deployment gets a signed roster, and its site keeps its machine', async () => {
  const { deploy, done, start } = await carriedProject('a real route');
  await done(deploy);
  await done(`${deploy} --invite worker`);
  const site = start('live/127.0.0.1/tunnel-client-00');
  await start('live/127.0.0.1/aggregator-00').says('listening on');
  await done('node training wait --config live');
  await done('node remove worker-00 --config live');
  expect(await site.ended).toContain('worker-00 was removed from the network');
});

test('on a machine without a carrier, a further role plays in each training, and no training adds a carrier', async () => {
  const further = { roles: { hub: './roles.ts' }, nodes: { ...nodes, hub: 1 }, machines: [[...hubNodes, 'hub-00']] };
  const { deploy, done, refused, start } = await project(JSON.stringify({ ...plain, ...further }));
  await done(`${deploy} --invite worker`);
  const machine = start('live/127.0.0.1/aggregator-00');
  await machine.says('listening on');
  await machine.says('is ready for training 1');
  await done(`${join(first, 'a')} --scenario net.yaml`);
  start('a');
  expect(await done('node training submit net.yaml --wait --config live')).toContain("of the scenario's machines");
  expect(machine.log()).toMatch(/"hub-00".*takes part in training 2/u);

  const carried = (await carriedProject('a gateway')).at('net.yaml');
  expect(await refused(`node training submit ${carried} --config live`)).toContain('a training cannot add one');
});

test('join refuses a route that is damaged, or names a path or another role', async () => {
  const { at, read, deploy, done, refused } = await carriedProject('a real route');
  await done(`${deploy} --invite worker`);
  expect(await refused(`${join(first, 'a')} --listen /ip4/127.0.0.1/tcp/1`)).toContain('leave out --listen');

  const invitation = JSON.parse(read(first));
  for (const [change, words] of [
    [{ certificates: [{ name: '../tunnel.crt', text: '' }] }, 'route.certificates.0.name'],
    [{ roles: {} }, 'route.roles'],
    [{ nodes: { worker: 1 } }, 'has no route from worker-00 to client-00'],
    [{ carry: [] }, 'has no route from worker-00 to client-00'],
    [{ carry: [{ ...invitation.route.carry[0], over: 'roles' }] }, 'has no route from worker-00 to client-00'],
    [{ section: { policy: 'none' } }, 'the invitation: tunnels.policy'],
  ] as const) {
    writeFileSync(at('bad.invitation'), JSON.stringify({ ...invitation, route: { ...invitation.route, ...change } }));
    expect(await refused(join('bad.invitation', 'a'))).toContain(words);
  }
});
