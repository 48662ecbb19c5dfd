/** The registrar's key is replaced in a running network, by the commands of docs/operate/runbook.md. */
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { coordinator, federation } from '../../../apps/learning/trainings/federation.ts';
import { commandsOf, sectionOf } from '../../../assets/operator/manual.ts';
import { patients, tableSites } from '../../../support/learning/site-project.ts';
import { project } from './network.ts';

const [prepare, replace, removeToken, deployAgain, listRoster, listTrainings, inviteAgain] = commandsOf(
  'runbook',
  sectionOf('A lost or stolen key of the registrar'),
).map((words) => words.slice(1).join(' ').replace('--config net', '--config live')) as [
  string,
  string,
  string,
  string,
  string,
  string,
  string,
];

const replaced = 'the registrar has replaced its key';

test('a lost key and folder are replaced during a training, and sites follow that were down or restored', async () => {
  const net = await federation({ ...tableSites, rounds: 100_000 }, [40, 50, 60].map(patients));
  const { at, done, refused, start } = net;
  const [bootstrap, aggregator, registrar] = ['bootstrap', 'aggregator', 'client'].map((role) =>
    start(coordinator(role)),
  );
  await registrar!.says('listening');
  const sites = [];
  for (const index of [0, 1, 2]) sites.push(await net.join(index, '--site', 'rows.csv'));
  await net.reachesRound(1, 2);
  await done('backup site-2/node.yaml --out before-preparing');
  expect(await refused(replace)).toContain('recovery.pem');
  expect(await refused('node key prepare live/keys/client-00.pem --config live')).toContain('is the key of a node');
  expect(await done(prepare)).toBe(await done(prepare));
  expect(await refused('node key prepare other.pem --config live')).toContain('has spare keys already');
  expect(existsSync(at('other.pem'))).toBe(false);
  await done('node invite worker --config live');
  for (const node of [bootstrap!, aggregator!, ...sites]) await node.says('worker-03 is invited');
  expect(await refused(replace)).toContain('is in use');

  await Promise.all([registrar!.stop(), sites[1]!.stop(), sites[2]!.stop()]);
  for (const lost of ['live/keys/client-00.pem', `${coordinator('client')}/data`, 'site-2/worker-02']) {
    rmSync(at(lost), { recursive: true });
  }
  expect(await refused('node key replace live/keys/bootstrap-00.pem --config live')).toContain(
    'not those of this recovery key',
  );
  expect(await done(replace)).toMatch(/from version 1000001.*worker-02.*worker-03 have expired/su);
  start(coordinator('client'));
  for (const node of [bootstrap!, aggregator!, sites[0]!]) await node.says(replaced);
  await done('restore before-preparing site-2/node.yaml');
  for (const site of ['site-1', 'site-2']) await start(site).says(replaced);

  // Every round needs all three sites.
  const { round } = (await net.listed(1))!;
  await net.reachesRound(1, (round ?? 0) + 3);
  await net.training('stop study');
  await net.training('submit net.yaml --set name=second --set training.rounds=2 --wait');
  expect(await net.modelAt(2, 'second')).toEqual(await net.modelAt(0, 'second'));
  expect((await Promise.all([listRoster, listTrainings].map(done))).join()).toMatch(
    /15 spare keys left.*worker-03 +expired +when the registrar's key was replaced.*second/su,
  );

  expect(await refused('node join worker-03.invitation --config old/node.yaml')).toContain('has replaced its key');
  await done(inviteAgain);
  const misnamed = { ...JSON.parse(net.read('again.invitation')), firstKey: 'ab'.repeat(32) };
  writeFileSync(at('misnamed.invitation'), JSON.stringify(misnamed), { mode: 0o600 });
  expect(await refused('node join misnamed.invitation --config late/node.yaml')).toContain('of another network');
  expect(await done('node join again.invitation --config late/node.yaml')).toContain('worker-03 has joined');
  await done('backup live --out after');
  const roster = net.read('live/127.0.0.1/roster.json');
  const token = net.read('live/127.0.0.1/control.token');
  rmSync(at(removeToken.replace('net/', 'live/')));
  expect(deployAgain).toMatch(/^deploy /u);
  await done(`${net.deploy} --invite worker`);
  expect(net.read('live/127.0.0.1/control.token')).not.toBe(token);
  expect(net.read('live/127.0.0.1/roster.json')).toBe(roster);
});

test('a thief that runs the registrar loses the network, and what it has signed can be taken back', async () => {
  const { at, done, deploy, start, port, read } = await project(undefined, 'calling-hubs.ts');
  await done(`${deploy} --invite site`);
  const [registrar, hub] = [start('live/127.0.0.1/hub-00'), start('live/127.0.0.1/hub-01')];
  await registrar.says('listening');
  await done('node join live/invitations/site-00.invitation --scenario net.yaml --config site/node.yaml');
  const site = start('site');
  await done(prepare);
  const { version } = JSON.parse(read('live/127.0.0.1/hub-00/data/roster.json'));
  for (const node of [hub, site]) await node.says(`has version ${version} of the roster`);
  await registrar.stop();
  cpSync(at('live/127.0.0.1/hub-00/data/roster.json'), at('trusted.json'));

  // The thief runs a copy of the deployment on ports of its own. It dials the other hub, and invites an accomplice.
  cpSync(at('live'), at('stolen'), { recursive: true });
  const settings = at('stolen/127.0.0.1/hub-00/node.yaml');
  const ownPorts = new Set(
    readFileSync(settings, 'utf8')
      .match(/^(?:listen|control):[^]*?\d{4,5}/gmu)!
      .map((text) => /\d+$/u.exec(text)![0]),
  );
  let moved = readFileSync(settings, 'utf8');
  for (const [index, own] of [...ownPorts].entries()) moved = moved.replaceAll(own, String(port + 10 + index));
  writeFileSync(settings, moved);
  const thief = start('stolen/127.0.0.1/hub-00');
  await thief.says('listening');
  await done('node invite site --out accomplice.invitation --config stolen');
  for (const node of [hub, site]) await node.says('site-02 is invited');

  await done(`${replace} --from trusted.json`);
  const successor = start('live/127.0.0.1/hub-00');
  for (const node of [hub, site]) await node.says('has taken back: site-02 is invited');
  await done('node remove site-00 --config stolen');
  // The thief goes on dialling with the old key.
  await hub.says('turned away: stranger');
  await done('node invite site-01 --out honest.invitation --config live');
  for (const node of [hub, site]) await node.says('has version 1000002 of the roster');
  expect(await done(`node roster --config live`)).toMatch(/site-00 +member/u);

  // The registrar has signed this site in, but its answer is lost.
  const joinLate = 'node join honest.invitation --scenario net.yaml --config late/node.yaml';
  await done(joinLate);
  for (const file of ['late/node.yaml', 'late/roster.json']) rmSync(at(file));

  // A site that reaches only the registrar, and has missed two keys.
  await Promise.all([hub, thief, site, successor].map((node) => node.stop()));
  await done(replace);
  expect(await done(replace)).toContain('from version 3000001');
  start('live/127.0.0.1/hub-00');
  await start('site').says('has version 3000001 of the roster');

  cpSync(at('live/127.0.0.1/roster.json'), at('late/roster.json'));
  expect(await done(joinLate)).toContain('site-01 has joined');
});
