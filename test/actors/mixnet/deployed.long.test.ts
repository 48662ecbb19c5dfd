/** Two owners write to each other through a mixnet of `orrery node` processes on loopback. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { parse } from 'yaml';
import { NodeClient, Refused } from '../../../src/apps/launch/node-client.ts';
import { ended, startOrrery } from '../../end-to-end/orrery-process.ts';
import { patiently } from '../../support/patience.ts';
import { freeRange } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const scenario = `
name: letters
nodes: { mix-directory: 1, mix: 2, mix-client: 2 }
mixnet: { layers: 2, size: 4 KiB, sendEvery: 100ms }
expect:
  - sometimes: mix-message-received
`;

it('a message outlasts a kill of its receiver, and is in no log and no other file than its vault', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'letters.yaml'), scenario);
  const flags = ['--target', 'systemd', '--out', join(folder, 'net'), '--port', String(await freeRange(12))];
  const deploying = startOrrery(['deploy', join(folder, 'letters.yaml'), ...flags], { folder: repositoryRoot });
  expect(await ended(deploying)).toMatchObject({ exitCode: 0 });
  const configOf = (node: string): string => join(folder, 'net', '127.0.0.1', node, 'node.yaml');
  const start = (node: string) => {
    const child = startOrrery(['node', '--config', configOf(node), '--log-level', 'debug'], { folder });
    const end = ended(child);
    const kill = () => (child.kill('SIGKILL'), end);
    onTestFinished(async () => void (await kill()));
    return kill;
  };
  const token = readFileSync(join(folder, 'net', 'keys', 'control.token'), 'utf8').trim();
  const addressOf = (node: string): string => `http://${parse(readFileSync(configOf(node), 'utf8')).control}`;
  const [alice, bob] = ['mix-client-00', 'mix-client-01'].map((node) => new NodeClient(addressOf(node), { token }));
  const kills = ['mix-client-01', 'mix-client-00', 'mix-00', 'mix-01', 'mix-directory-00'].map(start);
  await vi.waitFor(() => Promise.all([alice!.call('receive', {}), bob!.call('receive', {})]), patiently);
  await expect(new NodeClient(addressOf('mix-client-01')).call('receive', {})).rejects.toMatchObject({ status: 401 });
  await expect(alice!.call('send', { to: 'mix-00', text: '' })).rejects.toMatchObject({ declined: 'unknownReceiver' });

  const text = 'meet me at noon '.repeat(1_024);
  // On a busy machine the call may end in doubt. The message arrives all the same.
  const sent = await alice!.call('send', { to: 'mix-client-01', text }).catch((error: unknown) => {
    if (!(error instanceof Refused) || error.status !== 504) throw error;
  });
  const first = async () => (await bob!.call('receive', { waitMs: 1_000 })).messages[0];
  const message = await vi.waitUntil(first, patiently);
  expect(message).toEqual({ id: sent?.id ?? message.id, text: new TextEncoder().encode(text) });

  const logs = [await kills[0]!()];
  kills[0] = start('mix-client-01');
  expect(await vi.waitFor(() => bob!.call('receive', {}), patiently)).toEqual({ messages: [message] });
  logs.push(...(await Promise.all(kills.map((kill) => kill()))));
  const log = logs.map(({ stdout, stderr }) => stdout + stderr).join('');
  const forms = ['meet me', Buffer.from('meet me').toString('hex')];
  const shows = (content: string): boolean => forms.some((form) => content.includes(form));
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const telling = files.filter(({ parentPath, name }) => shows(readFileSync(join(parentPath, name), 'latin1')));
  expect([shows(log), telling.map(({ name }) => name)]).toEqual([false, ['vault']]);
  // Neither client has made up a message.
  expect(log.match(/mix-message-written/gu)).toHaveLength(1);
});
