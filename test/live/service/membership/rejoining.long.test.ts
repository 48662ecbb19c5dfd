/** A site joins again in its folder, and keeps its privacy account. */
// This module must run before the imports below.
import '../../../end-to-end/accidents/watch-from-start.ts';
import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { readKey } from '../../../../src/live/node/storage/identity.ts';
import { peekVaultFile, writeVaultFile } from '../../../../src/live/node/storage/vault-file.ts';
import { Rejoining } from '../../../../src/live/service/membership/rejoin.ts';
import { NodeRefused } from '../../../../src/live/service/node-refused.ts';
import { coordinator, federation } from '../../../apps/learning/trainings/federation.ts';
import { simulatedMachine, type Invocation, type Outcome } from '../../../end-to-end/accidents/machines.ts';
import { patients, tableSites } from '../../../support/learning/site-project.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

// Each round costs a row one Gaussian mechanism with the multiplier 4.
const privacy = { mechanism: 'dp-fedavg', epsilon: 1.5, noiseMultiplier: 8 };
const epsilonOfTrainings = { one: 1.36, two: 1.99, three: 2.5 };

async function runningNetwork(roles: readonly string[] = ['bootstrap', 'aggregator']) {
  const net = await federation({ ...tableSites, privacy }, [200, 210, 220].map(patients));
  const registrar = net.start(coordinator('client'));
  for (const role of roles) net.start(coordinator(role));
  await registrar.says('listening');
  return net;
}

const flags = ['--site', 'rows.csv', '--epsilon-max', '3'];

test('the account, the settings and the log outlast a removal and a change of the network', async () => {
  const net = await runningNetwork();
  const joinAtSite = (...words: string[]) => orreryHere(['node', 'join', ...words], { folder: net.at('site-0') });
  const account = async () => JSON.parse(await net.done('privacy spent site-0/worker-00 --json')).site;
  const site = await net.join(0, ...flags);
  for (const index of [1, 2]) await net.join(index, ...flags);
  await net.training('wait');
  await net.modelAt(0, 'study');
  appendFileSync(net.at('site-0/node.yaml'), '# Agreed with our ethics board.\nmasks: required\n');
  const settings = net.read('site-0/node.yaml');

  await net.done('node invite worker --config live');
  const invitation = net.at('worker-03.invitation');
  expect((await joinAtSite(invitation)).stderr).toContain('is in use: stop its node');
  await net.done('node remove worker-00 --config live');
  expect(await site.ended).toContain('orrery node join in the same folder');
  const releases = net.read('site-0/worker-00/releases.jsonl');
  expect(releases).not.toBe('');

  for (let repeats = 0; repeats < 2; repeats += 1) {
    expect(await joinAtSite(invitation)).toMatchObject({ exitCode: 0, stdout: expect.stringContaining('worker-03') });
  }
  expect(net.read('site-0/node.yaml')).toBe(settings.replace('id: worker-00', 'id: worker-03'));
  expect(net.read('site-0/worker-00/releases.jsonl')).toBe(releases);
  expect(await account()).toMatchObject({ spent: expect.closeTo(epsilonOfTrainings.one, 2) });
  const returned = net.start('site-0');
  await returned.says('listening');
  expect(await net.training('submit net.yaml --wait')).not.toContain('declined');
  expect(await account()).toMatchObject({ spent: expect.closeTo(epsilonOfTrainings.two, 2) });
  await net.modelAt(0, 'study-2');

  // The first training of another network follows the second of this one.
  const other = await runningNetwork();
  const otherInvitation = other.at('live/invitations/worker-00.invitation');
  expect((await joinAtSite(otherInvitation)).stderr).toContain('is in use');
  await returned.stop();
  const before = ['node.yaml', 'roster.json'].map((name) => net.read(`site-0/${name}`));
  expect((await joinAtSite(otherInvitation)).stderr).toMatch(/another network: add --leave.*a new budget/su);
  expect(net.read('site-0/node.yaml')).toBe(before[0]);
  expect((await joinAtSite(otherInvitation, '--leave', '--roster', 'roster.json')).stderr).toContain('stays as it is');
  expect(await joinAtSite(otherInvitation, '--leave')).toMatchObject({ exitCode: 0 });
  expect(net.read('site-0/roster.json')).toBe(before[1]);
  net.start('site-0');
  for (const index of [1, 2]) await other.join(index, ...flags);
  expect(await other.training('wait')).not.toContain('declined');
  expect(await account()).toMatchObject({ spent: expect.closeTo(epsilonOfTrainings.three, 1), limit: { epsilon: 3 } });
  expect(await net.modelAt(0, 'study')).toEqual(await other.modelAt(1, 'study'));
  expect(readdirSync(net.at('site-0/worker-00/earlier-memberships'))).toHaveLength(2);

  execFileSync('git', ['init', '--quiet'], { cwd: net.at('.') });
  cpSync(otherInvitation, net.at('site-0/received.invitation'));
  expect(await joinAtSite('received.invitation')).toMatchObject({ exitCode: 0 });
  const unignored = execFileSync('git', ['status', '--short', '--untracked-files=all'], { cwd: net.at('.') });
  expect(String(unignored)).toContain('site-0/node.yaml');
  expect(String(unignored)).not.toMatch(/\.invitation|\.pem|vault/u);
});

test('a site that has lost its key joins again in its folder', async () => {
  const net = await runningNetwork([]);
  const site = await net.join(0, ...flags);
  await site.says('listening');
  await site.stop();
  rmSync(net.at('site-0/worker-00/identity.pem'));
  expect(await net.start('site-0').ended).toContain('runs orrery node join --leave with a new invitation');

  await net.done('node invite worker --config live');
  const line = 'node join worker-03.invitation --config site-0/node.yaml';
  expect(await net.refused(line)).toContain('worker-00, whose key is missing: add --leave');
  expect(await net.done(`${line} --leave`)).toContain('site-0/worker-00');
  await net.start('site-0').says('listening');
});

test.each(['the same', 'another'])('a kill at any write of a join to %s network loses no charge', async (which) => {
  const first = await runningNetwork([]);
  const second = which === 'another' ? await runningNetwork([]) : first;
  const template = first.at('site-0');
  await (await first.join(0, ...flags)).stop();
  await first.done('node remove worker-00 --config live');
  const charges = [{ noiseMultiplier: 4, samplingRate: 1, steps: 2 }];
  const account = { format: 1, limit: null, charges, training: 7, chargesOfTraining: charges };
  writeVaultFile(join(template, 'worker-00'), [{ handle: 'site/account', value: account, keep: 'disk' }]);
  writeFileSync(join(template, 'worker-00/trainings.json'), 'of the earlier id');
  cpSync(join(template, 'roster.json'), join(template, 'worker-00/roster.json'));
  const oldKey = readKey(join(template, 'worker-00/identity.pem'));

  let invitations = 0;
  /** Joins a copy of the site: once into an accident, and once more. Returns whether the accident stopped the first. */
  async function joinTwice(accident: (call: Invocation, archive: string) => Promise<Outcome>): Promise<boolean> {
    const folder = temporaryFolder();
    const data = join(folder, 'worker-00');
    cpSync(template, folder, { recursive: true });
    const file = `${(invitations += 1)}.invitation`;
    await second.done(`node invite worker --config live --out ${file}`);
    const call = { folder, line: `node join ${second.at(file)}${which === 'another' ? ' --leave' : ''}` };
    const { archive } = new Rejoining(data, JSON.parse(second.read(file)));

    const stopped = await accident(call, archive);
    expect(peekVaultFile(data)).toMatchObject([{ value: { charges } }]);

    const repeated = await simulatedMachine(call);
    expect(repeated, repeated.output).toMatchObject({ exitCode: 0 });
    expect(peekVaultFile(data)).toMatchObject([{ value: { charges, training: which === 'another' ? 0 : 7 } }]);
    expect(readKey(join(archive, 'identity.pem'))).toEqual(oldKey);
    expect(readdirSync(archive)).toContain('trainings.json');
    const [, id, key] = /(worker-\d+) has joined with the public key (\w+)/u.exec(repeated.output)!;
    expect(await second.done('node roster --config live')).toMatch(new RegExp(`${id} +member +${key}`, 'u'));
    const settings = readFileSync(join(folder, 'node.yaml'), 'utf8');
    expect(settings).toContain(`id: ${id}`);
    expect(readFileSync(join(folder, /^roster: (.+)$/mu.exec(settings)![1]!), 'utf8')).toContain(key);
    return stopped.exitCode !== 0;
  }

  let change = 0;
  const kill = (call: Invocation) => simulatedMachine({ ...call, accident: { kind: 'kill', change, freeBytes: 0 } });
  while (await joinTwice(kill)) change += 1;
  expect(change).toBeGreaterThan(4);

  // A file cannot take the place of a folder, so the command stops between two renames.
  for (const name of ['identity.pem', 'trainings.json', 'roster.json']) {
    const block = (call: Invocation, archive: string): Promise<Outcome> => {
      mkdirSync(join(archive, name), { recursive: true });
      return simulatedMachine(call).finally(() => rmdirSync(join(archive, name)));
    };
    expect(await joinTwice(block)).toBe(true);
  }

  const stopBeforeLastStep = (call: Invocation): Promise<Outcome> => {
    const finish = vi.spyOn(Rejoining.prototype, 'finish').mockImplementation(() => {
      throw new NodeRefused('killed');
    });
    return simulatedMachine(call).finally(() => finish.mockRestore());
  };
  expect(await joinTwice(stopBeforeLastStep)).toBe(true);
});
