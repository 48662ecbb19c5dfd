/** Writes hellos, packets and capture files for tests. */
import { createCipheriv } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { bytesOfHex } from '../../../src/apps/tunnels/capture/loose-bytes.ts';
import { tcpFlags, type Endpoint } from '../../../src/apps/tunnels/capture/packets.ts';
import { initialKeys } from '../../../src/apps/tunnels/capture/quic-initial.ts';

export const hex = (text: string): Buffer => Buffer.from(text.replaceAll(' ', ''), 'hex');
export const uint = (length: number, value: number): Buffer => hex(value.toString(16).padStart(length * 2, '0'));
export const joined = (...parts: readonly Uint8Array[]): Buffer => Buffer.concat(parts);
export const vector = (lengthBytes: number, ...parts: readonly Uint8Array[]): Buffer =>
  joined(uint(lengthBytes, joined(...parts).length), ...parts);
export const streamOf = (...chunks: readonly Uint8Array[]): Readable => Readable.from(chunks);

/** The first bytes that a real browser sent. */
export const browserBytes = (file: string): Buffer =>
  bytesOfHex(readFileSync(new URL(`../../apps/tunnels/capture/hellos/${file}`, import.meta.url), 'utf8'));

export interface HelloFields {
  readonly version?: number;
  readonly ciphers?: readonly number[];
  readonly extensions?: readonly number[];
  readonly versions?: readonly number[];
  readonly groups?: readonly number[];
  readonly algorithms?: readonly number[];
  readonly alpn?: readonly string[];
  readonly serverName?: string;
  readonly randomByte?: number;
}

/** A ClientHello as a handshake message. `extensions` decides which of the other lists are sent. */
export function helloMessage(fields: HelloFields = {}): Buffer {
  const {
    version = 0x303,
    ciphers = [0x1301],
    extensions = [0, 16, 43],
    versions = [0x304],
    groups = [],
    algorithms = [],
  } = fields;
  const list = (lengthBytes: number, values: readonly number[]): Buffer =>
    vector(lengthBytes, ...values.map((value) => uint(2, value)));
  const contents: Record<number, Buffer> = {
    0: vector(2, uint(1, 0), vector(2, Buffer.from(fields.serverName ?? 'example.org', 'latin1'))),
    10: list(2, groups),
    11: hex('0100'),
    13: list(2, algorithms),
    43: list(1, versions),
    16: vector(2, ...(fields.alpn ?? ['h2']).map((name) => vector(1, Buffer.from(name, 'latin1')))),
  };
  const written = extensions.map((type) => joined(uint(2, type), vector(2, contents[type] ?? hex(''))));
  const head = [uint(2, version), Buffer.alloc(32, fields.randomByte), hex('00'), list(2, ciphers), hex('0100')];
  return joined(hex('01'), vector(3, ...head, ...(extensions.length === 0 ? [] : [vector(2, ...written)])));
}

export function serverHelloMessage(version: number): Buffer {
  const extensions = version === 0x304 ? hex('0006 002b 0002 0304') : hex('');
  return joined(hex('02'), vector(3, hex('0303'), Buffer.alloc(32), hex('00 1301 00'), extensions));
}

export const record = (fragment: Uint8Array, type = 22): Buffer =>
  joined(uint(1, type), hex('0303'), vector(2, fragment));

const varint = (value: number): Buffer => uint(2, 0x4000 + value);
export const cryptoFrame = (offset: number, bytes: Uint8Array): Buffer =>
  joined(hex('06'), varint(offset), varint(bytes.length), bytes);

export interface InitialFields {
  readonly version?: number;
  readonly side?: 'client' | 'server';
  /** The connection id of the keys, and that of the header if it is another one. */
  readonly id?: string;
  readonly headerId?: string;
  readonly number?: number;
}

/** A protected Initial packet of QUIC (RFC 9001 §5.3, §5.4). */
export function initialPacket(frames: Buffer, fields: InitialFields = {}): Buffer {
  const { version = 1, side = 'client', id = '8394c8f03e515708', headerId = id, number = 2 } = fields;
  const { key, iv, hp } = initialKeys(version, hex(id), side);
  const first = version === 1 ? 0xc3 : 0xd3;
  const middle = joined(uint(4, version), vector(1, hex(headerId)), hex('00 00'), varint(frames.length + 20));
  const masked = (bytes: Buffer, mask: Uint8Array): Uint8Array => bytes.map((byte, index) => byte ^ mask[index]!);
  const cipher = createCipheriv('aes-128-gcm', key, masked(iv, uint(12, number))).setAAD(
    joined(uint(1, first), middle, uint(4, number)),
  );
  const sealed = joined(cipher.update(frames), cipher.final(), cipher.getAuthTag());
  const mask = createCipheriv('aes-128-ecb', hp, null).update(sealed.subarray(0, 16));
  return joined(uint(1, first ^ (mask[0]! & 15)), middle, masked(uint(4, number), mask.subarray(1)), sealed);
}

/** An IP packet with its time. */
export interface Timed {
  readonly timeMs: number;
  readonly bytes: Buffer;
}

/** An IPv6 address is written as its 32 digits. */
function ipPacket(from: Endpoint, to: Endpoint, protocol: number, rest: Buffer): Buffer {
  const carried = joined(uint(2, from.port), uint(2, to.port), rest);
  if (!from.address.includes('.')) {
    return joined(
      hex('60000000'),
      uint(2, carried.length),
      uint(1, protocol),
      hex(`40 ${from.address} ${to.address}`),
      carried,
    );
  }
  const addresses = Uint8Array.from(`${from.address}.${to.address}`.split('.'), Number);
  return joined(
    hex('4500'),
    uint(2, 20 + carried.length),
    hex('0000 4000 40'),
    uint(1, protocol),
    hex('0000'),
    addresses,
    carried,
  );
}

export const tcpPacket = (
  from: Endpoint,
  to: Endpoint,
  sequence: number,
  payload: Uint8Array,
  flags: number = tcpFlags.ack,
): Buffer =>
  ipPacket(
    from,
    to,
    6,
    joined(uint(4, sequence >>> 0), hex('00000000 50'), uint(1, flags), hex('ffff 0000 0000'), payload),
  );

export const udpPacket = (from: Endpoint, to: Endpoint, payload: Uint8Array): Buffer =>
  ipPacket(from, to, 17, joined(uint(2, 8 + payload.length), hex('0000'), payload));

/** Adds a TCP connection to `packets`, and returns what adds its segments. */
export function tcpConnection(packets: Timed[], client: Endpoint, server: Endpoint, startMs: number) {
  const next = { client: 1, server: 1 };
  packets.push({ timeMs: startMs, bytes: tcpPacket(client, server, 0, hex(''), tcpFlags.syn) });
  packets.push({ timeMs: startMs, bytes: tcpPacket(server, client, 0, hex(''), tcpFlags.syn | tcpFlags.ack) });
  return (side: 'client' | 'server', timeMs: number, payload: Uint8Array): void => {
    const [from, to] = side === 'client' ? [client, server] : [server, client];
    for (let at = 0; at < payload.length; at += 1_448) {
      packets.push({ timeMs, bytes: tcpPacket(from, to, next[side] + at, payload.subarray(at, at + 1_448)) });
    }
    next[side] += payload.length;
  };
}

const ordered =
  (isLittle: boolean) =>
  (length: number, value: number): Buffer =>
    Buffer.from(isLittle ? uint(length, value).toReversed() : uint(length, value));

export function pcapOf(packets: readonly Timed[], { linkType = 101, isLittle = true, isNano = false } = {}): Buffer {
  const field = ordered(isLittle);
  const header = [
    field(4, isNano ? 0xa1b23c4d : 0xa1b2c3d4),
    field(2, 2),
    field(2, 4),
    field(8, 0),
    field(4, 262_144),
    field(4, linkType),
  ];
  return Buffer.concat([
    ...header,
    ...packets.flatMap(({ timeMs, bytes }) => {
      const time = [field(4, Math.floor(timeMs / 1000)), field(4, Math.floor((timeMs % 1000) * (isNano ? 1e6 : 1e3)))];
      return [...time, field(4, bytes.length), field(4, bytes.length), bytes];
    }),
  ]);
}

/** One section of pcapng. Its packets are of the second interface, whose clock ticks 1,024 times a second. */
export function pcapngOf(packets: readonly Timed[], { linkType = 101, isLittle = true } = {}): Buffer {
  const field = ordered(isLittle);
  const block = (type: number, ...parts: Buffer[]): Buffer => {
    const body = joined(...parts, Buffer.alloc(-joined(...parts).length & 3));
    return joined(field(4, type), field(4, body.length + 12), body, field(4, body.length + 12));
  };
  return joined(
    block(0x0a0d0d0a, field(4, 0x1a2b3c4d), field(2, 1), field(2, 0), Buffer.alloc(8, 0xff)),
    block(1, field(2, 147), field(6, 0)),
    block(1, field(2, linkType), field(6, 0), field(2, 9), field(2, 1), hex('8a000000')),
    block(4, field(4, 0)),
    ...packets.map(({ timeMs, bytes }) =>
      block(
        6,
        field(4, 1),
        field(4, 0),
        field(4, Math.round(timeMs * 1.024)),
        field(4, bytes.length),
        field(4, bytes.length),
        bytes,
      ),
    ),
  );
}
