/** What a hostile peer or path can do to a connection: end it, with a reason. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { encode } from '../../../../src/kernel/codec.ts';
import { concatBytes, fromHex, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { dialConnection } from '../../../../src/protocols/tunnels/htx/connection.ts';
import type { HtxFrame } from '../../../../src/protocols/tunnels/htx/frames.ts';
import { headerOf } from '../../../../src/protocols/tunnels/htx/framing.ts';
import { beginHandshake, readHandshake, writeHandshake } from '../../../../src/protocols/tunnels/htx/handshake.ts';
import { nonceOf } from '../../../../src/protocols/tunnels/htx/key-schedule.ts';
import {
  closeCodes,
  profileNames,
  profiles,
  type CloseReason,
  type ProfileName,
  type WireType,
} from '../../../../src/protocols/tunnels/htx/profiles.ts';
import { lowOrderKeys } from '../../../support/values/low-order-keys.ts';
import { dataFrame, entropy, keyPair, Pair, utf8 } from './pair.ts';

const keyUpdate: HtxFrame = { type: 'keyUpdate' };
const flipped = (bytes: Uint8Array, at: number): Uint8Array =>
  bytes.map((byte, index) => (index === at % bytes.length ? byte ^ 1 : byte));

describe('the handshake', () => {
  test.each([
    ['a man in the middle with a key of its own', { serverName: 'impostor' }],
    ['a server of another profile', { serverProfile: '1.1' }],
  ] as const)('%s cannot answer, and sends nothing', (_, options) => {
    const { client, server } = new Pair('1.2', { ...options, primitives: primitivesNode });
    server.hear(client.drain());
    expect([server.closedFor, server.pipe.length]).toEqual(['handshakeFailed', 0]);
  });

  test('fails if any byte is changed', () => {
    for (const [message, length] of [48, 64, 80].entries()) {
      for (let at = 0; at < length; at += 1) {
        const { client, server } = new Pair('1.1');
        const sides = [client, server, client, server];
        for (let turn = 0; turn < message; turn += 1) sides[turn + 1]!.hear(sides[turn]!.drain());
        expect(sides[message]!.pipe.length).toBe(length);
        sides[message + 1]!.hear(flipped(sides[message]!.drain(), at));
        expect(sides[message + 1]!.events).toEqual([{ type: 'closed', reason: 'handshakeFailed', code: 2 }]);
      }
    }
  });

  test('cannot be replayed to a server', () => {
    const { client, server } = new Pair('1.1', { primitives: primitivesNode });
    const first = client.drain();
    server.hear(first);
    client.hear(server.drain());
    const later = new Pair('1.1', { primitives: primitivesNode, seed: 'later' }).server;
    later.hear(first, client.drain());
    const hasty = new Pair('1.1', { primitives: primitivesNode }).server;
    hasty.hear(concatBytes(first, first));
    expect([later.closedFor, hasty.closedFor]).toEqual(['handshakeFailed', 'handshakeFailed']);
  });

  test('a client that is not listed is told so, and its data is not delivered', () => {
    const pair = new Pair('1.2', { allowed: ['other'] });
    pair.server.hear(pair.client.drain());
    pair.client.hear(pair.server.drain());
    pair.client.take({ type: 'write', stream: 1, bytes: utf8('let me in') });
    expect(pair.settle().server.events).toEqual([{ type: 'closed', reason: 'unknownPeer', code: 9 }]);
    expect(pair.client.events.at(-1)).toEqual({ type: 'closed', reason: 'closedByPeer', code: 9 });
  });

  test("a captive portal's page, a key of low order and impossible limits end it", () => {
    const portal = new Pair('1.1').client;
    portal.hear(utf8('HTTP/1.1 302 Found\r\nLocation: http://portal.example/login\r\nContent-Length: 0\r\n\r\n'));
    expect(portal.closedFor).toBe('handshakeFailed');
    const [primitives, random] = [standInPrimitives, entropy('hostile')];
    const own = keyPair(primitives, 'server');
    expect(dialConnection({ primitives, random, nowUs: 0 }, { profile: '1.1', own }, lowOrderKeys[0]!).connection).toBe(
      null,
    );
    const { client } = new Pair('1.1');
    const { state } = readHandshake(primitives, beginHandshake(primitives, '1.1', own, undefined), client.drain());
    client.hear(writeHandshake(primitives, state, { ...profiles['1.1'].defaults, frameDataBytesMax: 0 }, random).bytes);
    expect(client.closedFor).toBe('handshakeFailed');
  });

  test('is given up in silence', () => {
    expect(new Pair('1.1').server.take({ type: 'close', reason: 'done' })).toMatchObject({
      connection: null,
      bytes: { length: 0 },
    });
  });
});

function expectClosed(pair: Pair, bytes: Uint8Array[], reason: CloseReason): void {
  pair.server.hear(concatBytes(...bytes));
  expect(pair.server.closedFor).toBe(reason);
  expect(pair.settle().client.events.at(-1)).toEqual({
    type: 'closed',
    reason: 'closedByPeer',
    code: closeCodes[reason],
  });
}

test.each<[ProfileName, string, CloseReason]>([
  ['1.1', 'ffffff01', 'frameTooLarge'],
  ['1.1', '00000005', 'unknownFrameType'],
  ['1.1', '00000000ffffffffffffffff', 'malformedFrame'],
  ['1.2', '00fffd00000000010000', 'frameTooLarge'],
  ['1.2', '00001600000000010000', 'malformedFrame'],
  ['1.2', '00001720000000000000', 'unknownFrameType'],
  ['eight-types', 'ffffff0100', 'frameTooLarge'],
  ['eight-types', '0000110100', 'malformedFrame'],
  ['eight-types', '0000ff8080808000', 'malformedFrame'],
  ['eight-types', '0000120008', 'unknownFrameType'],
])('%s: the header %s is %s, before any body', (profile, hex, reason) => {
  expectClosed(new Pair(profile).settle(), [fromHex(hex)], reason);
});

function sealedAs({ client }: Pair, type: WireType, stream: number, payload: Uint8Array): Uint8Array[] {
  const {
    profile,
    sender: { keys },
  } = client.open;
  const header = headerOf(profile, type, stream, payload.length);
  return [header, standInPrimitives.seal('ChaChaPoly', keys.key, nonceOf(keys), header, payload)];
}

test.each<[ProfileName, WireType, number, string]>([
  ['1.1', 'ping', 0, '00'],
  ['1.1', 'window', 0, '00000000'],
  ['1.1', 'keyUpdate', 0, '00'],
  ['1.1', 'close', 0, '000000'],
  ['1.2', 'data', 0, '0000000000000000000000'],
  ['1.2', 'data', 1, '0200000000000000000000'],
  ['1.2', 'data', 1, '0000000000000000000002ff'],
  ['1.2', 'window', 0, '0100000001'],
  ['1.2', 'ping', 1, '0000000000000000'],
  ['eight-types', 'data', 0, 'ff'],
  ['eight-types', 'window', 0, '80000000'],
  ['eight-types', 'ping', 0, '000000000000000000'],
  ['eight-types', 'priority', 1, ''],
  ['eight-types', 'control', 0, '02'],
])('%s: an authentic %s on stream %i with the payload %j is malformed', (profile, type, stream, hex) => {
  const pair = new Pair(profile).settle();
  expectClosed(pair, sealedAs(pair, type, stream, fromHex(hex)), 'malformedFrame');
});

describe.each(profileNames)('%s', (profile) => {
  const data = (stream: number, length: number, offset = 0): HtxFrame =>
    dataFrame(profile, stream, new Uint8Array(length), offset);
  const letter = (index: number): HtxFrame => dataFrame(profile, 1, Uint8Array.of(index), index);

  test.each<[string, HtxFrame[], CloseReason]>([
    ["one byte beyond a stream's window", [data(1, 10), data(1, 1, 10)], 'windowOverflow'],
    ["one byte beyond the connection's window", [data(1, 10), data(3, 6)], 'windowOverflow'],
    ['credit beyond 2³¹ − 1', [{ type: 'window', stream: 0, credit: 0x7fff_ffff }], 'windowOverflow'],
    ['a stream too many', [data(5, 1)], 'tooManyStreams'],
    ['the last stream of all', [data(profiles[profile].streamIdMax, 1)], 'tooManyStreams'],
    ["a stream of the server's that is not open", [data(2, 1)], 'badStream'],
    ['data after the end', [data(1, 0), data(1, 1)], 'badStream'],
  ])('%s', (_, frames, reason) => {
    const pair = new Pair(profile, {
      server: { streamWindowBytes: 10, connectionWindowBytes: 15, streamsMax: 2 },
    }).settle();
    expectClosed(pair, pair.client.forge(frames).frames, reason);
  });

  test('frames that are changed, dropped, repeated, swapped or reflected never deliver other bytes', async () => {
    const frames = [letter(0), letter(1), keyUpdate, letter(2), letter(3), keyUpdate, letter(4)];
    const edit = fc.record({
      kind: fc.constantFrom('flip', 'drop', 'repeat', 'move', 'reflect'),
      at: fc.nat(6),
      to: fc.nat(40),
    });
    await fc.assert(
      fc.property(fc.array(edit, { minLength: 1, maxLength: 3 }), (edits) => {
        const { client, server } = new Pair(profile).settle();
        const wire = client.forge(frames).frames;
        for (const { kind, at, to } of edits.filter((chosen) => chosen.at < wire.length)) {
          const frame = wire[at % wire.length]!;
          if (kind !== 'repeat') wire.splice(at, 1);
          if (kind === 'flip') wire.splice(at, 0, flipped(frame, to));
          else if (kind === 'reflect') wire.splice(at, 0, ...server.forge([letter(9)]).frames);
          else if (kind !== 'drop') wire.splice(to % 7, 0, frame);
        }
        server.hear(...wire);
        expect('0001020304'.startsWith(toHex(server.received(1)))).toBe(true);
      }),
      { numRuns: 200 },
    );
  });

  test('three frames may overtake their KEY_UPDATE, and four may not', () => {
    for (const count of [3, 4]) {
      const { client, server } = new Pair(profile).settle();
      const [first, update, ...rest] = client.forge([letter(0), keyUpdate, ...[1, 2, 3, 4].map(letter)]).frames;
      server.hear(...rest.slice(0, count), first!, update!, ...rest.slice(count));
      expect([toHex(server.received(1)), server.closedFor]).toEqual(
        count === 3 ? ['0001020304', undefined] : ['', 'notAuthentic'],
      );
    }
  });

  test('random bytes and random authentic frames never throw, and leave little state', async () => {
    const bytes = fc.oneof(
      fc.uint8Array({ maxLength: 90, size: 'max' }),
      fc.uint8Array({ maxLength: 30, max: 2, size: 'max' }),
    );
    await fc.assert(
      fc.property(
        fc.array(bytes, { maxLength: 4 }),
        fc.constantFrom(...profiles[profile].types),
        fc.nat(3),
        (parts, type, id) => {
          const [fresh, open, keyed] = [new Pair(profile), new Pair(profile).settle(), new Pair(profile).settle()];
          for (const side of [fresh.client, fresh.server, open.server]) side.hear(...parts);
          keyed.server.hear(...sealedAs(keyed, type, id, parts[0] ?? new Uint8Array(0)));
          expect(
            [fresh.client.events, fresh.server.events, open.server.events.slice(1)]
              .flat()
              .filter((event) => event.type !== 'closed'),
          ).toEqual([]);
          expect(encode([open.server.connection, keyed.server.connection]).length).toBeLessThan(3_000);
        },
      ),
    );
  });
});

test('a frame that arrives byte by byte is kept in a few chunks', () => {
  const { client, server } = new Pair('1.2').settle();
  client.take({ type: 'write', stream: 1, bytes: new Uint8Array(4_000) });
  while (client.pipe.length > 1) server.hear(client.drain(1));
  expect(server.open.unread.chunks.length).toBeLessThanOrEqual(13);
  server.hear(client.drain());
  expect(server.received(1).length).toBe(4_000);
});

test('1.2 refuses a gap in the offsets', () => {
  const pair = new Pair('1.2').settle();
  expectClosed(pair, pair.client.forge([dataFrame('1.2', 1, utf8('x'), 1)]).frames, 'badStream');
});

test.each<[ProfileName, number, number, CloseReason | undefined]>([
  ['1.1', 0, 0, 'oldKeyFrame'],
  ['1.2', 2, 60e6, undefined],
  ['1.2', 3, 0, 'oldKeyFrame'],
  ['1.2', 4, 0, 'notAuthentic'],
  ['eight-types', 0, 2e6, undefined],
  ['eight-types', 0, 2e6 + 1, 'oldKeyFrame'],
  ['eight-types', 1, 0, 'oldKeyFrame'],
])('%s: a frame under the former key, after %i under the new one and %i µs: %s', (profile, count, laterUs, reason) => {
  const pair = new Pair(profile).settle();
  const ping: HtxFrame = { type: 'ping', bytes: new Uint8Array(8) };
  pair.server.hear(...pair.client.forge([keyUpdate, ...Array.from({ length: count }, () => ping)]).frames);
  pair.nowUs = laterUs;
  pair.server.hear(pair.client.forge([ping, dataFrame(profile, 1, utf8('late'))]).frames[1]!);
  expect([pair.server.closedFor, pair.server.received(1).length]).toEqual([reason, reason === undefined ? 4 : 0]);
});

test('eight-types takes ten early key updates, and then one a minute', () => {
  const pair = new Pair('eight-types').settle();
  const { frames } = pair.client.forge(Array.from({ length: 13 }, () => keyUpdate));
  pair.server.hear(...frames.slice(0, 10));
  pair.nowUs = 60e6;
  // The first of these is not early.
  pair.server.hear(...frames.slice(10, 12));
  expect(pair.server.closedFor).toBeUndefined();
  expectClosed(pair, frames.slice(12), 'tooManyKeyUpdates');
});
