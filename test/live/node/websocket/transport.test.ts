import { once } from 'node:events';
import { connect } from 'node:net';
import { describe, expect, it } from 'vitest';
import { announcedLink } from '../../../../src/kernel/network/address-ranges.ts';
import type { BlobRef } from '../../../../src/kernel/storage/blobs.ts';
import { Callers, callersMax } from '../../../../src/live/node/websocket/callers.ts';
import { urlOf } from '../../../../src/live/node/websocket/dial.ts';
import { defaultWebSocketLimits } from '../../../../src/live/node/websocket/options.ts';
import { pieceBytes } from '../../../../src/live/node/websocket/packets.ts';
import { saidTo } from '../../../support/live/transport-contract.ts';
import { plainClient, socketNode } from '../../../support/live/websocket-nodes.ts';

const firstCaller = '127.0.0.1#1';

describe('before the upgrade', () => {
  it('admits programs and local pages at its path only', async () => {
    const node = await socketNode();
    for (const origin of ['http://localhost:3000', 'http://127.0.0.1', 'http://[::1]:1']) {
      await plainClient(node.url, { origin });
    }
    for (const origin of ['http://localhost.example', 'null']) {
      await expect(plainClient(node.url, { origin })).rejects.toThrow('403');
    }
    await expect(plainClient(`${node.url}x`)).rejects.toThrow('404');
    expect((await fetch(node.url.replace('ws', 'http'))).status).toBe(426);
    expect(node.happened.slice(3)).toEqual([
      'counted origin',
      'counted origin',
      'counted malformed',
      'counted malformed',
    ]);
  });

  it('answers 503 at the cap, still dials, and admits again when a caller has left', async () => {
    const [node, other] = [await socketNode({ limits: { connectionsMax: 2 } }), await socketNode()];
    const [first] = [await plainClient(node.url), await plainClient(node.url)];
    await expect(plainClient(node.url)).rejects.toThrow('503');
    other.send(node.url, 0);
    await other.hears(`down ${node.url} full`);
    first.close();
    await node.hears(`down ${firstCaller} closed`);
    await plainClient(node.url);
    node.send(other.url, 0);
    await other.until(() => other.arrived.length === 1);
  });

  it.each(['127.0.0.1', 'localhost'])('dials the announced host %s only for a peer met on loopback', async (host) => {
    const [node, other] = [await socketNode(), await socketNode()];
    const fromOutside = announcedLink(`${host}:${other.port}`, 'public');
    node.send(fromOutside, 0);
    await node.hears(`down ${fromOutside} localAddress`);
    expect(other.happened).toEqual([]);
    node.send(announcedLink(`${host}:${other.port}`, 'loopback'), 0);
    await other.until(() => other.arrived.length === 1);
  });

  it('ends a request that never completes', async () => {
    const node = await socketNode({ limits: { handshakeTimeoutMs: 20 } });
    expect(String(await once(connect(node.port, '127.0.0.1'), 'data'))).toContain('408');
    expect(node.happened).toEqual(['counted handshake']);
  });

  it('bans an address that keeps breaking the rules, for a time', async () => {
    let now = 0;
    const node = await socketNode({ now: () => now, limits: { offencesOfAddress: { perSecond: 0.1, burst: 1 } } });
    for (const number of [1, 2]) {
      (await plainClient(node.url)).send('garbage');
      await node.hears(`down 127.0.0.1#${number} malformed`);
    }
    now = 59_999;
    await expect(plainClient(node.url)).rejects.toThrow(/hang up|ECONNRESET|EPIPE/u);
    expect(node.happened.at(-1)).toBe('counted banned');
    now = 60_000;
    await plainClient(node.url);
  });

  it('limits the connections of an address in number and rate, and remembers a bounded number of addresses', () => {
    const limits = {
      ...defaultWebSocketLimits,
      connectionsOfAddressMax: 1,
      connectionsOfAddress: { perSecond: 1, burst: 3 },
    };
    const callers = new Callers(limits, () => 0);
    const [busy, idle] = [callers.of('192.0.2.1'), callers.of('192.0.2.2')];
    expect([busy.enter(), busy.enter()]).toEqual([undefined, 'flood']);
    expect([1, 2, 3, 4].map(() => idle.enter() ?? idle.leave())).toEqual([undefined, undefined, undefined, 'flood']);
    for (let index = 0; index < callersMax; index += 1) callers.of(`${index}`);
    expect([callers.of('192.0.2.1') === busy, callers.of('192.0.2.2') === idle]).toEqual([true, false]);
  });
});

describe('a connection', () => {
  it.each([
    ['malformed', [new Uint8Array(0)]],
    ['malformed', [Uint8Array.of(1, 200, 3)]],
    ['malformed', [Uint8Array.of(2, 0)]],
    ['tooLarge', [new Uint8Array(1_048_577)]],
    ['tooLarge', Array.from({ length: 257 }, () => Uint8Array.of(3))],
    ['tooLarge', Array.from({ length: 65 }, () => new Uint8Array(pieceBytes + 1).fill(2))],
  ])('ends as %s at bad input %#, and others go on', async (reason, packets) => {
    const [node, other] = [await socketNode(), await socketNode()];
    const client = await plainClient(node.url);
    other.send(node.url, 'before');
    for (const packet of packets) client.send(packet);
    await node.hears(`down ${firstCaller} ${reason}`);
    other.send(node.url, 'after');
    await node.until(() => node.arrived.length === 2);
    expect(node.happened.filter((what) => what.startsWith('counted'))).toEqual([`counted ${reason}`]);
  });

  it('tells both ends of another version', async () => {
    const [node, newer] = [await socketNode(), await socketNode({ protocols: [{ name: 'echo', version: 2 }] })];
    newer.send(node.url, 0);
    await newer.hears(`down ${node.url} version`);
    expect([node.arrived, node.happened.slice(1)]).toEqual([[], ['counted version', `down ${firstCaller} version`]]);
  });

  it('is read no faster than its rate', async () => {
    const node = await socketNode({ limits: { framesOfConnection: { perSecond: 0.0001, burst: 3 } } });
    const [fast, other] = [await socketNode(), await socketNode()];
    for (const value of [0, 1, 2, 3, 4]) fast.send(node.url, value);
    await fast.transport.close();
    other.send(node.url, 'other');
    await node.until(() => saidTo(node).includes('other'));
    expect(saidTo(node)).toEqual([0, 1, 2, 'other']);
  });

  it('ends if the role never answers it', async () => {
    const node = await socketNode({ limits: { handshakeTimeoutMs: 100 } });
    // On a busy machine the same deadline may already end the request.
    while (node.happened.every((what) => !what.startsWith('up'))) await plainClient(node.url).catch(() => {});
    await node.hears(`down ${firstCaller} handshake`);
    expect(node.transport.connected).toEqual([]);
  });

  it('pings, answers pings, and ends at a flood of them', async () => {
    const node = await socketNode({ now: () => 0, limits: { keepAliveMs: 20 } });
    const client = await plainClient(node.url);
    await once(client, 'ping');
    client.ping('echo');
    expect(String(await once(client, 'pong'))).toBe('echo');
    for (let count = 0; count < 1_000; count += 1) client.ping();
    await node.hears(`down ${firstCaller} flood`);
  });

  it('ends when its peer reads nothing', async () => {
    const node = await socketNode({ limits: { stallLimitMs: 50 } });
    (await plainClient(node.url)).pause();
    const blob = node.blobs.put(new Uint8Array(1_000_000));
    for (let count = 0; count < 200; count += 1) node.send(firstCaller, blob);
    await node.hears(`down ${firstCaller} stalled`);
    node.send(firstCaller, 0);
    expect(node.happened.at(-1)).toBe('refused unknownPeer');
  });

  it('is closed by the role with a last frame, which never dials', async () => {
    const [node, other] = [
      await socketNode({ isLast: ({ message }) => message['value'] === 'bye' }),
      await socketNode(),
    ];
    for (const value of ['bye', 'hello']) node.send(other.url, value);
    await node.hears(`up ${other.url}`);
    node.send(other.url, 'bye');
    await other.hears(`down ${firstCaller} closed`);
    expect([saidTo(other), node.transport.connected]).toEqual([['hello', 'bye'], []]);
  });
});

describe('blobs', () => {
  it('come in pieces with their frames, in both directions at once', async () => {
    const limits = { messageBytesMax: pieceBytes + 1 };
    const [a, b] = [await socketNode({ limits }), await socketNode({ limits })];
    a.send(b.url, []);
    await b.until(() => b.arrived.length === 1);
    const sizes = [0, 3, pieceBytes, pieceBytes + 1, 3_000_000];
    await Promise.all(
      (
        [
          [a, b, b.url],
          [b, a, firstCaller],
        ] as const
      ).map(async ([sender, receiver, link], index) => {
        receiver.taking = ({ from }) => receiver.transport.fetch(from, saidTo(receiver).at(-1) as BlobRef[]);
        const refs = sizes.map((size) => sender.blobs.put(new Uint8Array(size).fill(index)));
        for (const value of [refs.slice(2), refs.slice(0, 2), []]) sender.send(link, value);
        await receiver.until(() => receiver.arrived.length === 4 - index);
        expect(refs.filter((ref) => !receiver.blobs.has(ref))).toEqual([]);
      }),
    );
  });

  it('cannot be requested by name, and have a limit', async () => {
    const [a, b] = [await socketNode({ limits: { blobBytesMax: 10 } }), await socketNode()];
    a.send(b.url, a.blobs.put(new Uint8Array(11)));
    expect(a.happened).toEqual(['refused tooLarge']);
    a.send(b.url, 0);
    await a.hears(`up ${b.url}`);
    await expect(a.transport.fetch(b.url, [b.blobs.put(Uint8Array.of(1))])).rejects.toThrow(
      'did not come with its frame',
    );
  });
});

it('reads addresses', () => {
  const read = (...links: string[]): unknown[] => links.map((link) => urlOf(link)?.href);
  expect(read('a.test:9091', '[::1]:1', 'ws://a.test/other')).toEqual([
    'ws://a.test:9091/ws',
    'ws://[::1]:1/ws',
    'ws://a.test/other',
  ]);
  const invalid = read(
    'peer-01',
    firstCaller,
    'ws+unix:/a',
    'http://a.test',
    'ws://u:p@a.test',
    'a.test:0',
    `${'a'.repeat(256)}:1`,
  );
  expect(new Set(invalid)).toEqual(new Set([undefined]));
});
