import { connect, createServer } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { encodeEnvelope } from '../../../../src/live/node/transport/envelope.ts';
import { joinPieces } from '../../../../src/live/node/transport/framing.ts';
import { LiveNodes, secretOf, type LiveNode } from '../../../support/live/live-nodes.ts';
import { LoopbackProxy, portOf } from '../../../support/live/loopback-proxy.ts';
import { RawPeer } from '../../../support/live/raw-peer.ts';

async function rawPeer(name: string): Promise<RawPeer> {
  const peer = await RawPeer.of(secretOf(name));
  onTestFinished(() => peer.stop());
  return peer;
}

const addressOf = (node: LiveNode): string => node.transport.addresses[0]!;

describe('the door of a transport', () => {
  it('is shut for keys that are not in the roster', async () => {
    const nodes = await LiveNodes.of('tcp', 1);
    const a = await nodes.start(0);
    const stranger = await rawPeer('stranger-00');
    await stranger.connect(addressOf(a)).catch(() => {});
    await a.until(() => a.happened.length === 1);
    expect(a.happened).toEqual(['turned away somebody stranger']);
  });

  it('gives up whoever proves nothing in time', async () => {
    const nodes = await LiveNodes.of('tcp', 1);
    const a = await nodes.start(0, { limits: { handshakeTimeoutMs: 50 } });
    const socket = connect(portOf(addressOf(a)), '127.0.0.1');
    const closed = new Promise((resolve) => socket.on('error', () => {}).on('close', resolve));
    await closed;
    expect(a.happened).toEqual(['turned away somebody handshake']);
  });

  it('lets only so many connections in from one address, and from one peer', async () => {
    const nodes = await LiveNodes.of('tcp', 3);
    const now = (): number => 0;
    const once = { perSecond: 1, burst: 1 };
    const a = await nodes.start(0, { now, limits: { connectionsOfPeer: once } });
    const b = await nodes.start(1, { now, limits: { connectionsOfAddress: once } });
    const raw = await rawPeer('peer-02');
    for (const node of [a, b]) {
      const first = await raw.connect(addressOf(node));
      await node.until(() => node.happened.length === 1);
      first.abort(new Error('once more'));
      await node.until(() => node.happened.length === 2);
      const second = await raw.connect(addressOf(node)).then(
        () => 'let in',
        () => 'kept out',
      );
      expect(second).toBe('kept out');
      await node.until(() => node.happened.length === 3);
    }
    expect(a.happened[2]).toBe('turned away peer-02 flood');
    expect(b.happened[2]).toBe('turned away somebody flood');
  });

  it.each([
    ['malformed', joinPieces([Uint8Array.of(1, 2, 3)])],
    ['tooLarge', Uint8Array.of(0xff, 0xff, 0xff, 0xff, 0)],
  ])('ends the session of a peer whose frame is %s', async (reason, bytes) => {
    const nodes = await LiveNodes.of('tcp', 2);
    const a = await nodes.start(0);
    const raw = await rawPeer('peer-01');
    const good = encodeEnvelope(a.frame('peer-00', 'hello'));
    await raw.say(await raw.connect(addressOf(a)), '/orrery/echo/1', joinPieces([good]), bytes);
    await a.until(() => a.happened.length === 3);
    expect(a.happened).toEqual(['up peer-01', `turned away peer-01 ${reason}`, 'down peer-01 reset']);
    expect(a.arrived.length).toBe(1);
  });

  it('cuts off a peer that opens streams without end', async () => {
    const nodes = await LiveNodes.of('tcp', 2);
    const a = await nodes.start(0, {
      now: () => 0,
      limits: { streamsOfPeer: { perSecond: 20, burst: 5 }, questionTimeoutMs: 100 },
    });
    const raw = await rawPeer('peer-01');
    const connection = await raw.connect(addressOf(a));
    for (let index = 0; index < 8; index += 1) await raw.say(connection, '/orrery/versions/1').catch(() => {});
    await a.until(() => a.happened.length === 3);
    expect(a.happened).toEqual(['up peer-01', 'turned away peer-01 flood', 'down peer-01 reset']);
  });
});

describe('a peer that is there no more', () => {
  it('is noticed by its silence', async () => {
    const nodes = await LiveNodes.of('tcp', 2);
    const limits = { keepAliveMs: 20, keepAliveTimeoutMs: 1_500 };
    const b = await nodes.start(1);
    const proxy = await LoopbackProxy.to(portOf(addressOf(b)));
    onTestFinished(() => proxy.stop());
    const a = await nodes.start(0, { limits, peers: [{ ...nodes.peers[1]!, addresses: [proxy.address] }] });
    a.send(b.id, 'hello');
    await b.until(() => b.arrived.length === 1);
    proxy.fallSilent();
    await a.until(() => a.happened.length === 2);
    expect(a.happened).toEqual([`up ${b.id}`, `down ${b.id} keepAlive`]);
  });

  it('is silent too where it does not answer the request for a stream', async () => {
    const nodes = await LiveNodes.of('tcp', 2);
    const a = await nodes.start(0, { limits: { questionTimeoutMs: 300 } });
    const b = await nodes.start(1);
    b.send(a.id, 'hello');
    await a.until(() => a.arrived.length === 1);
    b.transport.pause();
    a.send(b.id, 'still there?');
    await a.until(() => a.happened.length === 2);
    b.transport.resume();
    expect(a.happened).toEqual([`up ${b.id}`, `down ${b.id} keepAlive`]);
  });

  it('is no peer that refuses, where its machine takes connections for it', async () => {
    const nodes = await LiveNodes.of('tcp', 2);
    const machine = createServer((socket) => void socket.on('error', () => {}));
    onTestFinished(() => void machine.close());
    await new Promise<void>((resolve) => machine.listen(portOf(nodes.peers[1]!.addresses[0]!), '127.0.0.1', resolve));
    const a = await nodes.start(0, { limits: { dialTimeoutMs: 2_000 } });
    a.send('peer-01', 'hello');
    await a.until(() => a.happened.length === 1);
    expect(a.happened).toEqual(['down peer-01 timeout']);
  });

  it('is replaced when it comes back before its silence was noticed', async () => {
    const nodes = await LiveNodes.of('tcp', 2);
    const b = await nodes.start(1);
    const proxy = await LoopbackProxy.to(portOf(addressOf(b)));
    onTestFinished(() => proxy.stop());
    const a = await nodes.start(0, { peers: [{ ...nodes.peers[1]!, addresses: [proxy.address] }] });
    a.send(b.id, 'hello');
    await b.until(() => b.arrived.length === 1);
    proxy.fallSilent();
    await a.transport.abort();
    const again = await nodes.start(0);
    again.send(b.id, 'hello again');
    await b.until(() => b.arrived.length === 2);
    expect(b.happened).toEqual([`up ${a.id}`, `down ${a.id} replaced`, `up ${a.id}`]);
  });

  it('is given up when it reads nothing for long', async () => {
    let now = 0;
    const nodes = await LiveNodes.of('memory', 2);
    const a = await nodes.start(0, { now: () => now, limits: { sendQueueFramesMax: 10, stallLimitMs: 1_000 } });
    const b = await nodes.start(1);
    b.taking = () => new Promise(() => {});
    a.send(b.id, 'hello');
    await a.until(() => a.happened.includes(`up ${b.id}`));
    // Buffers on the way still make room after the first refusal.
    for (let refusedInTurn = 0; refusedInTurn < 20;) {
      const before = a.happened.length;
      a.send(b.id, 'x'.repeat(60_000));
      refusedInTurn = a.happened.length > before ? refusedInTurn + 1 : 0;
      await new Promise((resolve) => setImmediate(resolve));
    }
    now = 999;
    a.send(b.id, 'too early');
    expect(a.transport.connected).toEqual([b.id]);
    now = 1_000;
    a.send(b.id, 'too late');
    await a.until(() => a.happened.at(-1) === `down ${b.id} stalled`);
  });
});

describe('versions of protocols', () => {
  it('end a link when they differ, and refuse frames that the peer has no protocol for', async () => {
    const nodes = await LiveNodes.of('tcp', 2);
    const a = await nodes.start(0, {
      protocols: [
        { name: 'echo', version: 2 },
        { name: 'gossip', version: 1 },
      ],
    });
    const b = await nodes.start(1);
    a.send(b.id, 'hello?', 'gossip');
    a.send(b.id, 'anybody?', 'gossip');
    await a.until(() => a.happened.length === 3);
    a.send(b.id, 'hello', 'echo');
    await a.until(() => a.happened.length === 4);
    expect(a.happened).toEqual([
      `up ${b.id}`,
      'refused unknownProtocol',
      'refused unknownProtocol',
      `down ${b.id} version`,
    ]);
    await b.until(() => b.happened.length === 3);
    expect(b.happened).toEqual([`up ${a.id}`, `turned away ${a.id} version`, `down ${a.id} reset`]);
  });

  it('are told to people at both ends, with who is behind, and not again at each attempt', async () => {
    const nodes = await LiveNodes.of('tcp', 2);
    const a = await nodes.start(0, { protocols: [{ name: 'echo', version: 2 }] });
    const b = await nodes.start(1);
    for (const attempt of [1, 2, 3]) {
      a.send(b.id, 'hello');
      await a.until(() => a.happened.length === 2 * attempt);
      await b.until(() => b.happened.length === 3 * attempt);
    }
    const words = (theirs: number, ours: number): string =>
      `speaks version ${theirs} of the protocol echo, and this node version ${ours}, so that they cannot work together`;
    expect(a.logged).toEqual([`${b.id} ${words(1, 2)}: upgrade ${b.id}`]);
    expect(b.logged).toEqual([`${a.id} ${words(2, 1)}: upgrade this node`]);
  });
});

describe('a private network', () => {
  it('lets in whoever has its key', async () => {
    const nodes = await LiveNodes.of('tcp', 3);
    const networkKey = new Uint8Array(32).fill(7);
    const a = await nodes.start(0, { networkKey });
    const b = await nodes.start(1, { networkKey });
    const c = await nodes.start(2, { limits: { dialTimeoutMs: 500 } });
    a.send(b.id, 'hello');
    c.send(b.id, 'hello');
    await b.until(() => b.arrived.length === 1);
    await c.until(() => c.happened.length === 1);
    expect(b.arrived.map(({ from }) => from)).toEqual([a.id]);
    expect(c.happened[0]).toMatch(/^down peer-01/u);
  });
});
