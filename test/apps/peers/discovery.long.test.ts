/** Live peers on loopback find each other through seeds. */
import { once } from 'node:events';
import { expect, test } from 'vitest';
import { readSettings } from '../../../src/apps/peers/folder.ts';
import type { NodeStatus, PeerList } from '../../../src/apps/peers/views.ts';
import { ended, startOrrery } from '../../end-to-end/orrery-process.ts';
import { freePort } from '../../support/ports.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { command, eventually, livePeer, onLoopback, type LivePeer } from './live-peers.ts';

type Peer = Pick<LivePeer, 'run' | 'ask'>;

const freePlace = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
const statusOf = (peer: Peer): Promise<NodeStatus> => peer.ask<NodeStatus>('status');
const connectedSeeds = async (peer: Peer) => (await statusOf(peer)).seeds?.filter((one) => one.connected).length;

/** Each start has a new port. */
async function peerProcess(folder: string, ...flags: string[]) {
  const place = await freePlace();
  const child = startOrrery(['peer', 'start', '--data', folder, '--listen', place, ...flags], {
    folder: temporaryFolder(),
  });
  const end = ended(child);
  expect(await Promise.race([once(child.stdout!, 'data'), end])).toEqual([expect.stringContaining('invitation=')]);

  const run: Peer['run'] = (words, ...more) => command(folder, ['peer', ...words.split(' '), ...more]).ended;
  const ask: Peer['ask'] = async (words, ...more) => JSON.parse((await run(words, ...more, '--json')).stdout);
  const kill = (): typeof end => {
    child.kill('SIGKILL');
    return end;
  };
  return { ...(await statusOf({ run, ask })), address: `ws://${place}/ws`, folder, run, ask, kill };
}

/** The peer's address may not have reached a seed yet. */
const find = (seeker: Peer, key: string): Promise<void> =>
  eventually(async () => (await seeker.run('key-exchange start --peer alice --key', key)).stdout).toContain(
    'awaitingAcceptance',
  );

test('peers that know one seed each meet, and talk on after one has moved and its seed has died', async () => {
  const alone = await peerProcess(temporaryFolder(), '--seed', await freePlace());
  await alone.kill();
  const second = await peerProcess(temporaryFolder(), '--seed', await freePlace(), '--discover', alone.seed!);
  const first = await peerProcess(alone.folder, '--discover', second.seed!);
  const alice = await peerProcess(temporaryFolder(), '--discover', first.seed!);
  const bob = await peerProcess(temporaryFolder(), '--discover', second.seed!);

  await find(bob, alice.key);
  expect(await alice.ask('list')).toMatchObject({ peers: [], requests: [{ key: bob.key }] });
  expect(await first.ask('list')).toMatchObject({ peers: [], requests: [] });
  await alice.ask('key-exchange accept --name bob', bob.fingerprint);

  await eventually(() => connectedSeeds(alice)).toBe(2);
  expect((await alice.kill()).stderr).toContain('Discovery is on');
  await first.kill();
  const moved = await peerProcess(alice.folder);

  const { chat } = await bob.ask<{ chat: string }>('chat start alice');
  await bob.ask('chat send', chat, 'found you');
  await eventually(async () => (await moved.run('chat history')).stdout).toContain('found you');
  await moved.ask('chat send', chat, 'so you did');
  await eventually(async () => (await bob.run('chat history')).stdout).toContain('so you did');
  expect((await bob.ask<PeerList>('list')).peers).toMatchObject([{ name: 'alice', address: moved.address }]);
});

async function startSeed() {
  const place = await freePlace();
  const peer = await livePeer(temporaryFolder(), '--seed', place);
  const { seed, key } = await statusOf(peer);
  return { ...peer, place, key, flags: ['--discover', seed!] };
}

test('a peer is found only while its owner has discovery on, and a waiting chat does not accept the finder', async () => {
  const seed = await startSeed();
  const alice = await livePeer();
  const { key } = await statusOf(alice);
  expect((await seed.run('key-exchange start --peer alice --key', key)).stderr).toContain('(notFound)');
  expect((await alice.run('key-exchange start --key', seed.key)).stderr).toContain('(noAddress)');
  await alice.stop();

  const chat = command(alice.folder, ['chat', ...onLoopback, ...seed.flags]);
  await eventually(() => chat.said.stderr).toContain('Waiting.');
  await find(seed, key);
  await eventually(() => chat.said.stderr).toMatch(/A stranger asks|Accepted/u);
  expect(await alice.ask('list')).toMatchObject({ peers: [] });
  await chat.stop();

  expect(await statusOf(await livePeer(alice.folder, '--discover', 'off'))).not.toHaveProperty('seeds');
  expect(readSettings(alice.folder)).not.toHaveProperty('discovery');
});

test('no connection to a seed goes around a proxy', async () => {
  const seed = await startSeed();
  const bob = await livePeer(temporaryFolder(), ...seed.flags);
  await find(bob, seed.key);

  const deadProxy = `socks5://${await freePlace()}`;
  await bob.ask('proxy set', deadProxy);
  await eventually(async () => (await bob.run('list')).stdout).toContain('proxyUnreachable');
  expect(await connectedSeeds(bob)).toBe(0);
  expect((await seed.run('proxy set', deadProxy)).stderr).toContain('around its proxy');
});

test('a seed whose port is taken says so, and stores nothing', async () => {
  const [{ place }, folder] = [await startSeed(), temporaryFolder()];
  const { exitCode, stderr } = await command(folder, ['peer', 'start', ...onLoopback, '--seed', place]).ended;
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining('choose another with --seed')]);
  expect(readSettings(folder)).toBeUndefined();
});
