/** The limits of a connection hold for a member, a guest and a stranger. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { Connection, Stream } from '@libp2p/interface';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import { blobStreamName } from '../../../../src/live/node/transport/blob-exchange.ts';
import { memberBufferLimits, outsiderBufferLimits } from '../../../../src/live/node/transport/buffers.ts';
import type { ChangingRoster } from '../../../../src/live/node/transport/changing-roster.ts';
import { directoryStreamName } from '../../../../src/live/node/transport/directory.ts';
import { encodeEnvelope } from '../../../../src/live/node/transport/envelope.ts';
import { joinPieces, resume } from '../../../../src/live/node/transport/framing.ts';
import { handshakeBytesMax, withHandshakeLimit } from '../../../../src/live/node/transport/handshake-bytes.ts';
import { ask } from '../../../../src/live/node/transport/questions.ts';
import { clockStreamName } from '../../../../src/live/node/transport/wall-clock.ts';
import { LiveNode, LiveNodes, secretOf } from '../../../support/live/live-nodes.ts';
import { portOf } from '../../../support/live/loopback-proxy.ts';
import { RawPeer } from '../../../support/live/raw-peer.ts';
import { patienceMs, patiently } from '../../../support/patience.ts';
import { addressOf, keyOf, opening } from '../open/open-nodes.ts';

const mebibyte = 1_024 * 1_024;
const limitsOf = { member: memberBufferLimits, guest: outsiderBufferLimits, stranger: outsiderBufferLimits };
type Standing = keyof typeof limitsOf;

/** A node with an honest member, and a connection to it from a peer that keeps to no rule. */
async function meet(standing: Standing) {
  const nodes = await LiveNodes.of('tcp', 4);
  const [peers, guest] = [nodes.peers.slice(0, 3), nodes.peers[3]!];
  const changing: ChangingRoster = {
    registrar: peers[0]!.id,
    peersMax: 4,
    peers: () => peers,
    guests: () => [guest],
    onChange: () => () => {},
    linked: () => {},
    answer: async () => 'welcome',
  };
  // An unfinished request that times out frees its memory, which on a busy machine would never reach the limit.
  const limits = { questionTimeoutMs: patienceMs };
  const node = await nodes.start(0, { peers, changing, limits, open: standing === 'stranger' ? opening : undefined });
  const honest = await nodes.start(1, { peers });

  const secrets = { member: secretOf(peers[2]!.id), guest: secretOf(guest.id), stranger: keyOf().secret };
  const peer = await RawPeer.of(secrets[standing]);
  onTestFinished(() => peer.stop());
  const connection = await peer.connect(addressOf(node));

  const expectCutOff = async (reason: string): Promise<void> => {
    await vi.waitUntil(() => connection.status !== 'open', patiently);
    expect(node.happened.find((what) => what.startsWith('turned away'))).toMatch(new RegExp(` ${reason}$`, 'u'));
    honest.send(node.id, 'still served');
    await node.until(() => node.arrived.some(({ from }) => from === honest.id));
  };
  return { node, peer, connection, expectCutOff };
}

function dataHeader(streamNumber: number, length: number): Buffer {
  const header = Buffer.alloc(12);
  header.writeUInt32BE(streamNumber, 4);
  header.writeUInt32BE(length, 8);
  return header;
}

/** Writes past the peer's own multiplexer. */
const sendRaw = (connection: Connection, bytes: Uint8Array): void => Reflect.get(connection, 'muxer').send(bytes);

/** Resolves once the node has read all that was sent before. */
const roundTrip = (connection: Connection) =>
  ask(connection, '/orrery/ask/roster/1', null, AbortSignal.timeout(120_000));

describe.each(['member', 'guest', 'stranger'] as const)('a %s', (standing) => {
  const { windowBytesMax } = limitsOf[standing];

  it('may send a frame as long as a window, and is cut off at the header of a longer one', async () => {
    const { connection, expectCutOff } = await meet(standing);
    sendRaw(connection, Buffer.concat([dataHeader(99, windowBytesMax), Buffer.alloc(windowBytesMax)]));
    await roundTrip(connection);

    sendRaw(connection, dataHeader(99, windowBytesMax + 1));
    await expectCutOff('tooLarge');
  });

  it('is cut off for unfinished requests in frames of one byte, which take far more memory than bytes', async () => {
    const { peer, connection, expectCutOff } = await meet(standing);
    const lengthPrefix = joinPieces([new Uint8Array(65_536)]).subarray(0, 4);
    const open = (): Promise<Stream> => peer.say(connection, directoryStreamName, lengthPrefix);
    for (const stream of await Promise.all(Array.from({ length: 6 }, open))) {
      const frame = Buffer.concat([dataHeader(Number(stream.id), 1), Buffer.alloc(1)]);
      sendRaw(connection, Buffer.alloc(60_000 * frame.length, frame));
    }
    await expectCutOff('flood');
  });
});

it('keeps only the latest four connections of a guest', async () => {
  const { node, connection } = await meet('guest');
  const later: Connection[] = [];
  for (let count = 0; count < 4; count += 1) {
    const peer = await RawPeer.of(secretOf('peer-03'));
    onTestFinished(() => peer.stop());
    later.push(await peer.connect(addressOf(node)));
    expect(await roundTrip(later.at(-1)!)).toBe('welcome');
  }
  await expect(roundTrip(connection)).rejects.toThrow(Error);
  expect(await roundTrip(later[0]!)).toBe('welcome');
});

it('cuts off a member that leaves more and more reset streams behind a frame that waits', async () => {
  // It takes many seconds to send as much as the real limit.
  const real = { ...memberBufferLimits };
  Object.assign(memberBufferLimits, { heldBytesMax: 8 * mebibyte });
  onTestFinished(() => void Object.assign(memberBufferLimits, real));
  const { node, peer, connection, expectCutOff } = await meet('member');
  const released = Promise.withResolvers<void>();
  onTestFinished(() => released.resolve());
  node.taking = async ({ from }) => (from === 'peer-02' ? released.promise : undefined);

  const envelope = encodeEnvelope(node.frame(node.id, new Uint8Array(60_000)));
  const frames = joinPieces(Array.from({ length: 16 }, () => envelope));
  let sentBytes = 0;
  const leaveStreams = async (): Promise<void> => {
    for (; sentBytes < 2 * memberBufferLimits.heldBytesMax; sentBytes += frames.length) {
      const stream = await peer.say(
        connection,
        '/orrery/echo/1',
        sentBytes === 0 ? frames.subarray(0, 200_000) : frames,
      );
      while (stream.writeBufferLength > 0 && stream.status === 'open') await nextTurn();
      await roundTrip(connection);
      stream.abort(new Error('the next one follows'));
    }
  };
  await expect(leaveStreams()).rejects.toThrow(Error);
  await expectCutOff('flood');
  expect(sentBytes).toBeLessThan(memberBufferLimits.heldBytesMax + 4 * mebibyte);
});

it('ends a handshake that is longer than any honest one', async () => {
  const node = await (await LiveNodes.of('tcp', 1)).start(0);
  const socket = connect(portOf(addressOf(node)), '127.0.0.1').on('error', () => {});
  onTestFinished(() => void socket.destroy());

  // Each line proposes a protocol, which the node declines before it reads the next one.
  let answeredBytes = 0;
  socket.on('data', ({ length }) => (answeredBytes += length));
  const [proposal, answer] = [`\u0064/${'x'.repeat(98)}\n`, '\u0003na\n'];
  socket.write(proposal.repeat(4_000));
  await once(socket, 'close').catch(() => {});
  expect((answeredBytes / answer.length) * proposal.length).toBeLessThanOrEqual(handshakeBytesMax);
});

it('ends a large message that is announced and never sent', async () => {
  const nodes = await LiveNodes.of('tcp', 2);
  const ended = Promise.withResolvers<string>();
  const node = await nodes.start(0, {
    limits: { blobTimeoutMs: 0 },
    events: {
      ...new LiveNode('peer-00').options.events,
      withRoom: (_peer, _bytes, _gone, receive) => receive().then(() => true),
      linkDown: (_peer, reason) => ended.resolve(reason),
    },
  });
  const peer = await RawPeer.of(secretOf('peer-01'));
  onTestFinished(() => peer.stop());
  await peer.say(await peer.connect(addressOf(node)), '/orrery/echo/1', joinPieces([Uint8Array.of(0, 0, 0, 0, 0, 9)]));
  expect(await ended.promise).toBe('stalled');
});

it('keeps the window of a stream closed when its reader pauses it again while it resumes', async () => {
  const node = await (await LiveNodes.of('tcp', 2)).start(0);
  const peer = await RawPeer.of(secretOf('peer-01'));
  onTestFinished(() => peer.stop());
  const connection = await peer.connect(addressOf(node));
  await node.until(() => node.happened.length > 0);
  const settle = async (): Promise<void> => {
    for (let trips = 0; trips < 20; trips += 1) {
      await ask(connection, clockStreamName, null, AbortSignal.timeout(120_000));
    }
  };

  const blob = node.offer('peer-01', new Uint8Array(3 * mebibyte));
  const stream = await peer.say(connection, blobStreamName, joinPieces([encode(blob)]));
  stream.addEventListener('message', () => stream.pause());
  await settle();
  expect(stream.readBufferLength).toBeGreaterThan(0);
  resume(stream);
  await settle();
  expect(stream.readBufferLength).toBeLessThanOrEqual(mebibyte);
});

it('a relay takes no more from a sender than its windows hold while the receiver does not read', async () => {
  const nodes = await LiveNodes.of('tcp', 3);
  const relay = await nodes.start(0, { relaying: { serves: true, isServed: false } });
  const hidden = await nodes.start(1, {
    listen: [],
    bootstrap: nodes.peers[0]!.addresses,
    relaying: { serves: false, isServed: true },
  });
  await vi.waitUntil(() => hidden.transport.addresses.length > 0, patiently);
  const sender = await RawPeer.of(secretOf('peer-02'), '127.0.0.1', true);
  onTestFinished(() => sender.stop());
  const toRelay = await sender.connect(addressOf(relay));
  const relayed = await sender.connect(addressOf(hidden));
  const circuit = toRelay.streams.find(({ protocol }) => protocol.endsWith('/hop'))!;

  hidden.transport.pause();
  const frame = Buffer.concat([dataHeader(99, 250_000), Buffer.alloc(250_000)]);
  const isStuck = async (): Promise<boolean> => {
    for (let trips = 0; trips < 20 && circuit.writeBufferLength > 0; trips += 1) {
      await ask(toRelay, clockStreamName, null, AbortSignal.timeout(120_000));
    }
    return circuit.writeBufferLength > 0;
  };
  let sentBytes = 0;
  for (; sentBytes < 16 * mebibyte && !(await isStuck()); sentBytes += frame.length) sendRaw(relayed, frame);
  expect(sentBytes).toBeLessThan(4 * mebibyte);

  hidden.transport.resume();
  expect(await ask(relayed, clockStreamName, null, AbortSignal.timeout(120_000))).toEqual(expect.any(Number));
});

it.each([
  'denyInboundConnection',
  'denyOutboundConnection',
  'denyInboundUpgradedConnection',
  'denyOutboundUpgradedConnection',
] as const)('the limit of a handshake keeps the answer of %s', (hook) => {
  const connection = { onData: () => {} };
  const given = hook === 'denyInboundConnection' ? [connection] : ['peer', connection];
  const deny = vi.fn<() => boolean>(() => true);

  expect(Reflect.apply(withHandshakeLimit({ [hook]: deny })[hook]!, undefined, given)).toBe(true);
  expect(deny).toHaveBeenCalledWith(...given);
});
