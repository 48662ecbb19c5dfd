/** A group of live peers, two of which know only the founder. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eventually, filesWith, introduce, livePeer } from './live-peers.ts';

test('the founder introduces the members, and closing clears every folder', async () => {
  const peers = [await livePeer(), await livePeer(), await livePeer()] as const;
  const [alice, bob, carol] = peers;
  await introduce(alice, bob, 'bob');
  await introduce(alice, carol, 'carol');
  const { chat } = await alice.ask<{ chat: string }>('chat start bob carol');
  const holders = () => peers.filter(({ folder }) => readFileSync(join(folder, 'vault')).includes(chat)).length;
  const members = [alice, carol].map(({ fingerprint }) => ({ fingerprint, state: 'joined' }));
  await eventually(() => bob.ask('chat receive')).toMatchObject({ chats: [{ chat, members }] });
  await bob.ask('chat send', chat, 'a planted text');
  for (const peer of [alice, carol]) {
    await eventually(() => peer.ask('chat history')).toMatchObject({ lines: [{ text: 'a planted text' }] });
  }
  expect(holders()).toBe(3);
  await alice.ask('chat close', chat);
  await eventually(holders).toBe(0);
  const logs = JSON.stringify(await Promise.all(peers.map(({ stop }) => stop())));
  for (const trace of ['a planted text', chat]) {
    expect(logs).not.toContain(trace);
    expect(peers.flatMap(({ folder }) => filesWith(folder, trace))).toEqual([]);
  }
});
