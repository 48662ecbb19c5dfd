/**
 * Live peers with the handshake `compatible`, against a node that speaks the format of go-p2p and against each other.
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocketServer } from 'ws';
import { plainClient } from '../../support/live/websocket-nodes.ts';
import { ForeignNode } from './foreign-node.ts';
import { eventually, introduce, livePeer, type LivePeer } from './live-peers.ts';

async function compatiblePeer(): Promise<LivePeer> {
  const peer = await livePeer();
  await peer.ask('encryption set --handshake compatible');
  return peer;
}

const call = async ({ invitation }: LivePeer, node = new ForeignNode()): Promise<ForeignNode> =>
  node.attach(await plainClient(`ws://${new URL(invitation).host}/ws`));

/** Returns the node's invitation. */
async function serve(node: ForeignNode, changes = {}): Promise<string> {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0, path: '/ws' });
  onTestFinished(() => server.close());
  await once(
    server.on('connection', (socket) => void node.attach(socket).answer(changes)),
    'listening',
  );
  return `ws://127.0.0.1:${(server.address() as AddressInfo).port}/ws#${node.key.toString('hex')}`;
}

it('answers the handshake, pings and requests of such a node, each once', async () => {
  const [peer, node] = [await compatiblePeer(), new ForeignNode()];
  await peer.ask('key-exchange accept --name rig', node.key.toString('hex'));
  expect(await (await call(peer, node)).greet()).toMatchObject({ accepted: true });
  const ask = async (type: string, payload: unknown, answerType: string, id = randomUUID()): Promise<unknown> => {
    node.send(type, payload, { id });
    const answer = await node.receive(answerType, 'error');
    expect(answer).toMatchObject({ type: answerType, replyTo: id, to: node.identity.id });
    return answer.payload;
  };
  const id = randomUUID();
  expect(await ask('ping', { sentAt: 1_700_000_000_000 }, 'pong', id)).toMatchObject({ sentAt: 1_700_000_000_000 });
  node.send('ping', { sentAt: 1 }, { id });
  node.send('deploy', {});
  expect(await ask('ping', { sentAt: 2 }, 'pong')).toMatchObject({ sentAt: 2 });
  expect(await ask('stop_miner', { minerName: 'training' }, 'error')).toMatchObject({ code: 1002 });
  await peer.ask('work authorize rig');
  expect(await ask('stop_miner', { minerName: 'training' }, 'miner_ack')).toMatchObject({ success: true });
  expect(await ask('start_miner', { minerType: 'xmrig', config: {} }, 'miner_ack')).toMatchObject({ success: false });
  expect(await ask('get_stats', null, 'stats')).toMatchObject({ miners: [] });
  expect(await ask('start_miner', { minerType: 'training', config: {} }, 'miner_ack')).toMatchObject({ success: true });
  expect(await ask('stop_miner', { minerName: 'other' }, 'miner_ack')).toEqual({
    success: false,
    error: expect.stringContaining('miner not found: other'),
  });
  expect(await ask('get_logs', { minerName: 'other' }, 'error')).toMatchObject({ code: 1004 });
  const running = { name: 'training', type: 'training' };
  expect(await ask('get_stats', null, 'stats')).toMatchObject({
    nodeId: peer.fingerprint.replaceAll(' ', ''),
    miners: [running],
  });
  expect(await ask('get_logs', { lines: 1_000 }, 'logs')).toMatchObject({
    lines: expect.arrayContaining([expect.any(String)]),
  });
  node.send('disconnect', { code: 1004, reason: 'server shutdown' });
  await eventually(() => peer.ask('list')).toMatchObject({
    peers: [{ status: 'offline' }],
    refused: { replayed: 1, unknownKind: 1 },
  });
});

it('dials such a node, and matches its replies', async () => {
  const [peer, node] = [await compatiblePeer(), new ForeignNode()];
  expect(await peer.ask('key-exchange start --peer rig', await serve(node))).toMatchObject({ status: 'connected' });
  const exchange = async (words: string, type: string, answerType: string, payload: unknown): Promise<string> => {
    const ended = peer.run(words);
    node.send(answerType, payload, { replyTo: (await node.receive(type)).id });
    return ended.then(({ stdout, stderr }) => stdout + stderr);
  };
  expect(await exchange('work stats --json', 'get_stats', 'stats', { miners: [{}], uptime: 777 })).toMatch(
    /"uptimeSeconds": ?777/u,
  );
  expect(await exchange('work logs rig', 'get_logs', 'logs', { lines: ['share\u001Baccepted'] })).toContain(
    'share accepted',
  );
  expect(await exchange('work start rig', 'start_miner', 'miner_ack', { success: true })).toContain('started');
  expect(await exchange('work stop rig', 'stop_miner', 'miner_ack', { error: 'no such miner' })).toContain(
    'no such miner',
  );
  await peer.ask('disconnect');
  expect((await node.receive('disconnect')).payload).toMatchObject({ code: expect.any(Number) });
});

it('pings such a node, and controls its miners by their names', async () => {
  const [peer, node] = [await compatiblePeer(), new ForeignNode()];
  await peer.ask('key-exchange start --peer rig', await serve(node));
  const exchange = async (words: string, answerType: string, answer: unknown) => {
    const ended = peer.run(words);
    const { id, payload } = await node.receive('get_stats', 'get_logs', 'start_miner', 'stop_miner');
    node.send(answerType, answer, { replyTo: id });
    return { payload, ...(await ended) };
  };
  const statistics = { miners: [{ name: 'old' }], uptime: 1 };
  expect((await exchange('ping rig', 'stats', statistics)).stdout).toMatch(/^state: started\nlatencyMs: [\d.]+\n$/u);
  expect((await exchange('work stats --json', 'stats', statistics)).stdout).toContain('"miners":["old"]');
  expect((await exchange('dataset distribute rig', 'stats', statistics)).stderr).toContain(
    'go-p2p node, which cannot train',
  );
  expect((await exchange('work logs rig', 'logs', { lines: null })).payload).toEqual({ minerName: 'old', lines: 50 });
  for (const [words, payload] of Object.entries({
    'start rig': { minerType: 'training', config: {} },
    'start rig --miner xmrig --profile night': { minerType: 'xmrig', profileId: 'night' },
    'start rig --config {"threads":2}': { minerType: 'training', config: { threads: 2 } },
    'stop rig': { minerName: 'new' },
    'stop rig --miner old': { minerName: 'old' },
  })) {
    const ended = await exchange(`work ${words}`, 'miner_ack', { success: true, minerName: 'new' });
    expect([ended.exitCode, ended.payload]).toEqual([0, payload]);
  }
  expect((await exchange('work logs rig', 'error', { code: 6, message: 'no' })).stderr).toContain('error 1002');
  expect((await peer.run('work start rig --config {')).stderr).toContain('JSON object');
  expect((await peer.run('work stop --miner old')).stderr).toContain('applies only to a peer of go-p2p');
});

it('refuses in that format, and understands a refusal', async () => {
  const peer = await livePeer();
  expect(await (await call(peer)).greet()).toEqual({ accepted: false, reason: 'otherHandshake' });
  await peer.ask('encryption set --handshake compatible');
  expect(await (await call(peer)).greet({ version: '2.0' })).toEqual({
    accepted: false,
    reason: 'incompatible protocol version',
  });
  const identity = { publicKey: Buffer.alloc(32).toString('base64') };
  expect(await (await call(peer)).greet({ identity })).toEqual({ accepted: false, reason: 'badKey' });
  const invitation = await serve(new ForeignNode(), { accepted: false, reason: 'peer not authorized' });
  expect(await peer.run('key-exchange start --peer rig', invitation)).toMatchObject({ exitCode: 3 });
  expect(await peer.ask('list')).toMatchObject({ refused: { refusedByPeer: 1 } });
});

it('lets two of its own peers chat, exchange keys again, and train', async () => {
  const [alice, bob] = [await compatiblePeer(), await compatiblePeer()];
  await introduce(alice, bob, 'bob');
  await bob.ask('work authorize alice');
  await alice.ask('dataset distribute bob');
  await alice.ask('training start --rounds 2');
  await eventually(() => alice.ask('training status')).toMatchObject({ phase: 'finished', workers: ['bob'] });
  const gradient = JSON.stringify(Array.from({ length: 7_850 }, () => 0));
  expect(await bob.ask('gradient submit --gradient', gradient)).toEqual({ round: 3 });
  const { chat } = await alice.ask<{ chat: string }>('chat start bob');
  for (const text of ['in the first session', 'in the second']) {
    await alice.ask('chat send', chat, text);
    await eventually(() => bob.ask('chat receive')).toMatchObject({ messages: [{ text }] });
    expect(await bob.ask('key-exchange start --peer alice')).toMatchObject({ status: 'connected' });
  }
});
