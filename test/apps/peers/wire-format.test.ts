import { expect, it } from 'vitest';
import { PeerFormat } from '../../../src/apps/peers/wire-format.ts';
import { encode } from '../../../src/kernel/codec.ts';
import { OwnFormat } from '../../../src/live/node/websocket/packets.ts';
import { LiveNode } from '../../support/live/live-nodes.ts';

const ownFormat = (): OwnFormat => new OwnFormat([{ name: 'echo', version: 1 }], 1_000);
const hello = '{"type":"handshake","payload":{"identity":7,"version":"\\ud800","challenge":[]}}';
const container = (...rest: number[]): Uint8Array => Uint8Array.from([...Buffer.from('SMSG\u0002'), ...rest]);

it('keeps the key and the counters of a frame off the wire', () => {
  const frame = new LiveNode('peer-00').frame('link', 0);
  const [packet] = new PeerFormat(ownFormat()).write(frame, []);
  expect(ownFormat().read(packet!)).toMatchObject({
    frame: { key: '', incarnation: 0, occurrence: 0, cause: 0, bytes: frame.bytes },
  });
});

it('gives mistyped fields of a handshake to the host as empty ones', () => {
  const [key, challenge] = [new Uint8Array(0), new Uint8Array(0)];
  const bytes = encode({ kind: 'CompatibleHello', session: 'compatible', version: '\uFFFD', key, challenge });
  expect(new PeerFormat(ownFormat()).read(hello)).toMatchObject({ frame: { bytes } });
});

it.each([
  ['text that is not JSON', ['{'], 'malformed'],
  ['null', ['null'], 'malformed'],
  ['a message in the clear', [hello, '{"type":"ping"}'], 'malformed'],
  ['an answer to no handshake', ['{"type":"handshake_ack"}'], 'malformed'],
  ['a second handshake', [hello, hello], 'malformed'],
  ['a long handshake', [hello.padEnd(4_097)], 'tooLarge'],
  ['a container before the handshake', [container(0, 0, 0, 0, 1)], 'malformed'],
  ['a truncated container', [hello, container(0, 0)], 'malformed'],
  ['a header beyond the end', [hello, container(255, 255, 255, 255, 1)], 'malformed'],
  ['a container larger than a frame', [hello, Buffer.concat([container()], 70_000)], 'tooLarge'],
])('refuses %s', (_, packets, reason) => {
  const format = new PeerFormat(ownFormat());
  expect(packets.map((packet) => format.read(packet)).at(-1)).toBe(reason);
});
