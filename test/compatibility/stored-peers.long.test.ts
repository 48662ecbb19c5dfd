/**
 * What two live peers of commit b9f0e03 left (stored/peers): contacts, an open chat and a training. Their keys serve
 * this test only.
 */
import { chmodSync, cpSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eventually, livePeer } from '../apps/peers/live-peers.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

function storedPeer(name: string) {
  const folder = temporaryFolder();
  cpSync(join(import.meta.dirname, 'stored', 'peers', name), folder, { recursive: true });
  // Git does not keep permissions.
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    chmodSync(join(folder, entry.name), entry.isFile() ? 0o600 : 0o700);
  }
  return livePeer(folder);
}

test('stored peers keep their keys and work, and their ratchet goes on', async () => {
  const [alice, bob] = [await storedPeer('alice'), await storedPeer('bob')];
  expect(alice.fingerprint).toBe('c395 0d49 c421 65a3 4b66 3509 7d0c 8d63');
  expect(await alice.ask('training status')).toMatchObject({
    phase: 'finished',
    curve: [{}, {}, { loss: 0.8173567587417637 }],
  });
  expect(await bob.ask('work status')).toMatchObject({
    authorized: ['alice'],
    bundles: [{ name: 'shard-0', bytes: 2048 }],
  });
  await eventually(() => alice.ask('chat history')).toMatchObject({ lines: [{ text: 'stored and unread' }] });

  await alice.ask('key-exchange start --peer bob', bob.invitation);
  await alice.ask('chat send 2c19ece88adb9fcf', 'read at last');
  await eventually(() => bob.ask('chat history')).toMatchObject({ lines: [{ text: 'read at last' }] });
});
