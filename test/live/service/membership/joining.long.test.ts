/** Sites join and leave a running network, by the commands that their owners use. */
// This module must run before the imports below.
import '../../../end-to-end/accidents/watch-from-start.ts';
import { cpSync, existsSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { ControlClient } from '../../../../src/apps/launch/node-client.ts';
import { peerOfEntry } from '../../../../src/authoring/protocols/roster/signed-roster.ts';
import { fromHex } from '../../../../src/kernel/encoding/bytes.ts';
import { startTransport } from '../../../../src/live/node/transport/start-transport.ts';
import { simulatedMachine } from '../../../end-to-end/accidents/machines.ts';
import { LiveNode } from '../../../support/live/live-nodes.ts';
import { patiently } from '../../../support/patience.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { project } from './network.ts';
import { hub } from './roles.ts';

const [registrarAt, otherAt] = ['live/127.0.0.1/hub-00', 'live/127.0.0.1/hub-01'];
const joining = (invitation: string, place: string): string =>
  `node join ${invitation}.invitation --scenario net.yaml --config ${place}/node.yaml`;

async function running() {
  const made = await project();
  await made.done(`${made.deploy} --invite site`);
  const registrar = made.start(registrarAt);
  await registrar.says('listening');
  const client = new ControlClient(`http://127.0.0.1:${made.port + 3}`, { operations: hub.operations! });
  const otherSees = async (view: object): Promise<void> => {
    await expect.poll(() => client.call('view', {}), patiently).toMatchObject(view);
  };
  return { ...made, registrar, otherSees };
}

test('running nodes admit an unforeseen site and cut off a removed one, and a node that was down catches up', async () => {
  const { done, start, registrar, otherSees, at } = await running();
  expect(readdirSync(at('live/keys')).filter((name) => name.endsWith('.pem'))).toEqual(['hub-00.pem', 'hub-01.pem']);
  const other = start(otherAt);
  await otherSees({ version: 1 });
  await done(joining('live/invitations/site-00', 'a'));
  await done('node invite site --config live');
  expect(statSync(at('site-02.invitation')).mode & 0o077).toBe(0);
  await done(joining('site-02', 'c'));
  const [first, late] = [start('a'), start('c')];
  await otherSees({ version: 4, nodes: ['hub-00', 'hub-01', 'site-00', 'site-02'], heard: ['site-00', 'site-02'] });

  await other.stop();
  await done('node remove site-00 --config live');
  expect(await first.ended).toContain('site-00 was removed from the network');
  await registrar.says('refuses site-00, which was removed');
  expect(await done('node roster --config live')).toMatch(
    /version 5.*site-00 +removed.*site-01 +invited.*site-02 +member/su,
  );

  // The news comes from a site that nobody can dial.
  await late.says('site-00 is removed');
  await registrar.stop();
  start(otherAt);
  await otherSees({ version: 5, removed: ['site-00'] });
  expect(await start('a').ended).toContain('site-00 was removed from the network');
  await otherSees({ heard: ['site-02'] });
});

test('an invitation admits one key, until it expires or is withdrawn, and joining can be repeated', async () => {
  const { done, refused, registrar, at, read } = await running();
  const line = joining('live/invitations/site-00', 'a');
  expect(await refused('node join live/invitations/site-00.invitation')).toContain('add --scenario FILE');
  expect(existsSync(at('site-00/identity.pem'))).toBe(true);
  const welcome = await done(line);
  rmSync(at('a/node.yaml'));
  expect(await done(`${line} --listen /ip4/127.0.0.1/tcp/9`)).toContain('the roster keeps the addresses');
  for (const lost of ['a/node.yaml', 'a/roster.json']) rmSync(at(lost));
  expect(await done(line)).toBe(welcome);
  expect(await done(line)).toBe(welcome);
  expect(await refused(joining('live/invitations/site-00', 'b'))).toContain('invitation of site-00 was already used');
  expect(existsSync(at('b/node.yaml'))).toBe(false);
  expect(existsSync(at('b/site-00'))).toBe(false);
  expect(await refused('node join live/invitations/site-00.invitation')).toContain('already used');
  expect(existsSync(at('site-00/identity.pem'))).toBe(true);
  expect(await refused(joining('live/invitations/site-01', 'a'))).toContain('site-00, which is still a member');
  expect(await refused(`${line} --log json`)).toContain('a/node.yaml exists with other settings');
  expect(await refused(`node join live/invitations/site-01.invitation --config ${registrarAt}/node.yaml`)).toContain(
    'which cannot become site-01',
  );

  writeFileSync(at('site-02.invitation'), 'mine');
  expect(await refused('node invite site --config live')).toContain('orrery node invite site-02 --out');
  expect(read('site-02.invitation')).toBe('mine');

  await done('node invite site-01 --valid 1s --config live');
  await expect.poll(() => done('node roster --config live'), patiently).toMatch(/site-01 +expired/u);
  // The registrar decides, whatever the file says.
  writeFileSync(at('site-01.invitation'), read('site-01.invitation').replace(/"expires": "2/u, '"expires": "3'));
  expect(await refused(joining('site-01', 'b'))).toContain('or has expired');
  expect(existsSync(at('b/site-01'))).toBe(false);
  await done('node remove site-01 --config live');
  expect(await refused(joining('site-01', 'b'))).toContain('withdrawn');

  expect(await refused('node invite hub --config live')).toContain('does not handle rosterChanged');
  expect(await refused('node remove hub-00 --config live')).toContain('it is the registrar');
  expect(await refused('node remove site-00 --config live --id x')).toContain('--id does not apply');
  expect(registrar.log()).not.toContain(JSON.parse(read('site-01.invitation')).secret);
});

test('a folder without its key keeps its role, also with --leave', async () => {
  const { start, refused, registrar, at, read } = await running();
  const other = start(otherAt);
  await other.says('listening');
  await Promise.all([registrar.stop(), other.stop()]);
  writeFileSync(at('hub.invitation'), read('live/invitations/site-00.invitation').replace('site-00', 'hub-02'));

  for (const [place, invitation] of [
    [otherAt, 'live/invitations/site-00'],
    [registrarAt, 'hub'],
  ]) {
    rmSync(at(`${place}/data/identity.pem`));
    const line = `node join ${invitation}.invitation --config ${place}/node.yaml --leave`;
    expect(await refused(line)).toContain('which cannot become');
  }
});

test('join does not dial with the key of a running node', async () => {
  const { done, refused, start, registrar, at } = await running();
  const line = joining('live/invitations/site-00', 'a');
  const welcome = await done(line);
  await start('a').says('listening');
  // Any dial would fail from now on.
  await registrar.stop();

  rmSync(at('a/roster.json'));
  expect(await done(line)).toBe(welcome);
  expect(existsSync(at('a/roster.json'))).toBe(true);
  expect(await refused(joining('live/invitations/site-01', 'a'))).toContain('is in use: stop its node');
});

test('a refused handshake is no proof of a removal', async () => {
  const { done, refused, start, registrar, at } = await running();
  await registrar.stop();
  cpSync(at(`${registrarAt}/data`), at('before'), { recursive: true });
  const later = start(registrarAt);
  await later.says('listening');
  await done(joining('live/invitations/site-00', 'a'));

  // With its earlier folder, the registrar does not know the site's key.
  await later.stop();
  rmSync(at(`${registrarAt}/data`), { recursive: true });
  cpSync(at('before'), at(`${registrarAt}/data`), { recursive: true });
  await start(registrarAt).says('listening');
  const line = joining('live/invitations/site-01', 'a');
  expect(await refused(line)).toContain('has not confirmed: add --leave');
  expect(await done(`${line} --leave`)).toContain('site-01 has joined');
});

test('a backup has the roster, and a restored registrar takes up the removals that came after it', async () => {
  const { done, start, registrar, otherSees, at, read } = await running();
  await done(joining('live/invitations/site-00', 'a'));
  await done('backup live --node hub-00 --out saved');
  const other = start(otherAt);
  await done('node remove site-00 --config live');
  await otherSees({ removed: ['site-00'] });
  await Promise.all([registrar.stop(), other.stop()]);

  cpSync(at('a/roster.json'), at(`${registrarAt}/data/roster.json`));
  expect(await start(registrarAt).ended).toContain('is rolled back from version 3 to 2');
  rmSync(at(`${registrarAt}/data`), { recursive: true });
  await done('restore saved live --node hub-00');
  expect(read(`${registrarAt}/data/roster.json`)).toBe(read('a/roster.json'));
  await start(registrarAt).says('listening');
  await done(joining('live/invitations/site-01', 'b'));
  start(otherAt);
  await otherSees({ nodes: ['hub-00', 'hub-01', 'site-01'], removed: ['site-00'] });
});

test('deploy signs an existing roster with its keys, and never signs again', async () => {
  const { done, refused, deploy, read, at } = await project();
  const roster = (): string => read('live/127.0.0.1/roster.json');
  await done(`${deploy} --set nodes.site=1`);
  const { nodes } = JSON.parse(roster());
  await done(`${deploy} --invite site`);
  const signed = roster();
  expect(JSON.parse(signed)).toMatchObject({ format: 2, nodes: [...nodes, { id: 'site-01', invitation: {} }] });
  rmSync(at('live/invitations/site-01.invitation'));
  for (const again of [deploy, `${deploy} --invite site`]) {
    expect(await done(again)).toContain('Kept the signed roster');
  }
  expect(await refused(`${deploy} --set nodes.site=3`)).toContain('use orrery node invite');
  expect(await refused(`${deploy} --host 127.0.0.2`)).toContain('--host and --port as before');
  expect(await refused(`${deploy}2 --invite sight`)).toContain('expected hub, site');
  expect(roster()).toBe(signed);
});

test('a join that is killed at any write can be repeated', async () => {
  const { done, at } = await running();
  for (let change = 0; ; change += 1) {
    const folder = temporaryFolder();
    await done(`node invite site --config live --out ${change}.invitation`);
    const line = `node join ${at(`${change}.invitation`)} --scenario ${at('net.yaml')}`;
    const killed = await simulatedMachine({ folder, line, accident: { kind: 'kill', change, freeBytes: 0 } });
    expect(await simulatedMachine({ folder, line })).toMatchObject({ exitCode: 0 });
    if (killed.exitCode === 0) break;
  }
  expect(await done('node roster --config live')).toMatch(/site-08 +member/u);
});

test('the key of an invitation gets no roster, and no connection once it is used, withdrawn or expired', async () => {
  const { read, done } = await running();
  async function askWith(file: string): Promise<unknown> {
    const { node, secret, registrar } = JSON.parse(read(`${file}.invitation`));
    const { options, happened } = new LiveNode(node);
    const peers = [peerOfEntry(registrar)];
    const guest = await startTransport({ ...options, secret: fromHex(secret), peers, medium: 'tcp', listen: [] });
    onTestFinished(() => guest.abort());
    return guest.ask('hub-00', 'roster', { version: 0, signature: '' }).catch(() => ({ links: happened }));
  }
  const [used, withdrawn] = ['live/invitations/site-00', 'live/invitations/site-01'];
  expect(await askWith(used)).toEqual({ refused: 'the application of site-00 is malformed' });

  await done(joining(used, 'a'));
  await done('node remove site-01 --config live');
  await done('node invite site --valid 1s --config live');
  await expect.poll(() => done('node roster --config live'), patiently).toMatch(/site-02 +expired/u);
  for (const file of [used, withdrawn, 'site-02']) expect(await askWith(file)).toEqual({ links: [] });
  await done('node remove site-00 --config live');
  expect(await askWith(used)).toEqual({ links: [] });
});
