import { createServer, type AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { multicodec as upgradeStreamName } from '@libp2p/dcutr';
import { expect, it, onTestFinished } from 'vitest';
import { ask } from '../../../../src/live/node/transport/questions.ts';
import { Roster } from '../../../../src/live/node/transport/roster.ts';
import { clockStreamName } from '../../../../src/live/node/transport/wall-clock.ts';
import { LiveNodes, secretOf, withoutAddresses, type LiveNode } from '../../../support/live/live-nodes.ts';
import { RawPeer } from '../../../support/live/raw-peer.ts';

it('joins two nodes that nobody can dial through a third', async () => {
  const nodes = await LiveNodes.of('tcp', 3);
  const relay = await nodes.start(0, { relaying: { serves: true, isServed: false } });
  const hidden = {
    listen: [],
    peers: withoutAddresses(nodes.peers),
    bootstrap: nodes.peers[0]!.addresses,
    relaying: { serves: false, isServed: true },
  };
  const [a, b] = [await nodes.start(1, hidden), await nodes.start(2, hidden)];
  a.send(b.id, 'hello');
  await b.until(() => b.arrived.length === 1);
  b.send(a.id, 'x'.repeat(60_000));
  await a.until(() => a.arrived.length === 1);
  expect(b.transport.addresses.every((address) => address.includes('/p2p-circuit/'))).toBe(true);
  expect(relay.arrived).toEqual([]);
  const blob = a.offer(b.id, new Uint8Array(2_000_000).fill(3));
  await b.transport.fetch(a.id, [blob]);
  await a.transport.close();
  await b.until(() => b.happened.includes(`down ${a.id} closed`));
});

it('leaves the relay as soon as one of two nodes can be dialed, and loses nothing on the way', async () => {
  const nodes = await LiveNodes.of('tcp', 3);
  const limits = { keepAliveMs: 20 };
  const relay = await nodes.start(0, { relaying: { serves: true, isServed: false } });
  const strange = { peers: withoutAddresses(nodes.peers), bootstrap: nodes.peers[0]!.addresses, limits };
  const open = await nodes.start(1, { ...strange, relaying: { serves: false, isServed: false } });
  const hidden = await nodes.start(2, { ...strange, listen: [], relaying: { serves: false, isServed: true } });
  // The one that can be dialed knows nothing but an address behind the relay, and goes on talking while it is left.
  const told = Array.from({ length: 200 }, (_, index) => index);
  for (const index of told) {
    open.send(hidden.id, index);
    await hidden.until(() => hidden.arrived.length > index);
    if (index % 10 === 0) hidden.send(open.id, index);
  }
  while (open.transport.relayed.length + hidden.transport.relayed.filter((peer) => peer !== relay.id).length > 0) {
    await sleep(5);
  }
  await relay.transport.abort();
  open.send(hidden.id, 'directly');
  hidden.send(open.id, 'directly');
  await Promise.all([hidden.until(() => hidden.arrived.length === 201), open.until(() => open.arrived.length === 21)]);
  expect(hidden.arrived.map(({ occurrence }) => occurrence)).toEqual([...told, 200].map((index) => index + 1));
  const heardOf = (node: LiveNode, peer: LiveNode): string[] => node.happened.filter((what) => what.includes(peer.id));
  expect([heardOf(open, hidden), heardOf(hidden, open)]).toEqual([[`up ${hidden.id}`], [`up ${open.id}`]]);
});

it('outlives a peer that wants to be met at a place that is none', async () => {
  const nodes = await LiveNodes.of('tcp', 3);
  await nodes.start(0, { relaying: { serves: true, isServed: false } });
  const hidden = await nodes.start(1, {
    listen: [],
    bootstrap: nodes.peers[0]!.addresses,
    relaying: { serves: false, isServed: true },
  });
  while (hidden.transport.addresses.length === 0) await sleep(5);
  const liar = await RawPeer.of(secretOf(nodes.peers[2]!.id), '127.0.0.1', true);
  onTestFinished(() => liar.stop());
  const connection = await liar.connect(hidden.transport.addresses[0]!);
  // The message CONNECT of DCUtR with one address, behind its length: /ip4/127.0.0.1 with bytes of no protocol after
  // it.
  const stream = await liar.say(
    connection,
    upgradeStreamName,
    Uint8Array.of(11, 8, 100, 18, 7, 4, 127, 0, 0, 1, 255, 255),
  );
  while (stream.status === 'open') await sleep(5);
  expect(await ask(connection, clockStreamName, null, AbortSignal.timeout(120_000))).toEqual(expect.any(Number));
});

it.each([
  ['of the roster', true],
  ['that is a stranger', false],
])('a relay %s is dialed: %s', async (_, isKnown) => {
  const nodes = await LiveNodes.of('tcp', 3);
  const [self, hidden, relay] = nodes.peers;
  let dials = 0;
  const server = createServer((socket) => {
    dials += 1;
    socket.destroy();
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close());
  const { peerId } = [...new Roster(self!.id, [relay!]).peers()][0]!;
  const addresses = [
    `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}/p2p/${peerId.toString()}/p2p-circuit`,
  ];
  const peers = [self!, { ...hidden!, addresses }, ...(isKnown ? [relay!] : [])];
  const limits = isKnown ? {} : { dialTimeoutMs: 1_000 };
  const node = await nodes.start(0, { peers, limits, relaying: { serves: false, isServed: false } });
  node.send(hidden!.id, 'hello');
  await node.until(() => node.happened.length > 0);
  expect([node.happened[0]!.startsWith(`down ${hidden!.id}`), dials > 0]).toEqual([true, isKnown]);
});
