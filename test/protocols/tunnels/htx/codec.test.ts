/** The frames and key schedules of HTX: the published vector, the layouts, and any chunking. */
import { createHmac, hkdfSync } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { primitivesPure } from '../../../../src/crypto/primitives-pure.ts';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { concatBytes, fromHex, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { append, emptyQueue, peek, skip } from '../../../../src/protocols/tunnels/htx/byte-queue.ts';
import { leb128, leb128At, quicVarint, quicVarintAt } from '../../../../src/protocols/tunnels/htx/fields.ts';
import { frameOf, hasFrame, payloadOf, type HtxFrame } from '../../../../src/protocols/tunnels/htx/frames.ts';
import { headerOf, takeFrame } from '../../../../src/protocols/tunnels/htx/framing.ts';
import { firstKeys, nextKeys, nonceOf } from '../../../../src/protocols/tunnels/htx/key-schedule.ts';
import {
  profileNames,
  profiles,
  Violation,
  type ProfileName,
  type WireType,
} from '../../../../src/protocols/tunnels/htx/profiles.ts';
import { open, receiverOf, seal, senderOf } from '../../../../src/protocols/tunnels/htx/sealing.ts';
import { dataFrame, Pair, utf8 } from './pair.ts';

const exporter = fromHex('8b1a9953c4611296a827abf8c47804d77f02b27a3b2e5c5ed1fba6b9b5d80752');
const transcript = new Uint8Array(32).fill(7);

// Appendix C of "Betanet Protocol Version 1.2": README.md of github.com/ravendevteam/alternet at 754bf4a, under the
// Unlicense.
describe.each([
  ['pure', primitivesPure],
  ['native', primitivesNode],
] as const)("the draft's vector, %s", (_, primitives) => {
  const { client } = firstKeys(primitives, '1.2', exporter);
  const sealing = { primitives, profile: '1.2', transcript, nowUs: 0 } as const;
  const frame = dataFrame('1.2', 3, utf8('Hello, Betanet 1.2!'));
  const wire =
    '0000350000000003000026d3fd26498a080a4e63b0c892e5fecdd95bcb6ea4d1148d1c49c66eca925c4805d0d8854469f948e2b08d56e4a3';

  test('C.1: the keys', () => {
    expect([client.secret, client.key, nonceOf(client)].map(toHex)).toEqual([
      '114572d3dfdf0e268fc1547659fde69bd1f21c59e5655cc182f78dd8b6f8a7fb',
      '743dc35fbdfe9f893161f6272858a4c4558a9faddc9a3980218d05367ea6b7bf',
      'ec8decc0494bc6b8acfc0dd5',
    ]);
  });

  test('C.2: the frame, written and read', () => {
    const output: Uint8Array[] = [];
    seal(sealing, senderOf(client, 0), frame, output);
    expect(toHex(concatBytes(...output))).toBe(wire);
    const taken = takeFrame('1.2', append(emptyQueue, fromHex(wire)), 100)!;
    expect(open(sealing, receiverOf(client, 0), taken.frame).frames).toEqual([frame]);
  });
});

test('the key schedules follow their formulas, computed by node:crypto', () => {
  const hmac = (key: Uint8Array, ...parts: Uint8Array[]) =>
    createHmac('sha256', key)
      .update(concatBytes(...parts))
      .digest();
  const hkdf = (key: Uint8Array, salt: string, info: Uint8Array | '', bytes: number) =>
    toHex(new Uint8Array(hkdfSync('sha256', key, salt, info, bytes)));
  const info = concatBytes(fromHex('004012'), utf8('tls13 htx inner v1'), fromHex('00'));
  const { client, server } = firstKeys(primitivesPure, '1.1', exporter);
  expect(toHex(client.key)).toBe(toHex(hmac(exporter, info, fromHex('01'))));
  expect(toHex(server.key)).toBe(toHex(hmac(exporter, client.key, info, fromHex('02'))));
  expect(toHex(client.salt)).toBe(hkdf(client.key, 'ns', '', 12));
  expect(toHex(nextKeys(primitivesPure, '1.1', client, transcript).key)).toBe(
    hkdf(client.key, 'next', transcript, 64).slice(0, 64),
  );
  const draft = firstKeys(primitivesPure, '1.2', exporter).client;
  expect(toHex(nextKeys(primitivesPure, '1.2', draft, transcript).secret)).toBe(
    toHex(hmac(draft.secret, utf8('betanet next\u0001'))),
  );
  expect(toHex(nonceOf({ ...draft, frames: 0x01_0000_0102 }))).toBe('ee8cecc0484bc6b8acfc0dd5');
});

test.each([
  [37, '25'],
  [15_293, '7bbd'],
  [494_878_333, '9d7f3e7d'],
  [0xffff_ffff, 'c0000000ffffffff'],
])('QUIC varint %i', (value, hex) => {
  // The first three are from RFC 9000, A.1.
  expect(toHex(new Uint8Array(quicVarint(value)))).toBe(hex);
  expect(quicVarintAt(fromHex(hex), 0)).toEqual({ value, end: hex.length / 2 });
});

test.each([
  [127, '7f'],
  [128, '8001'],
  [624_485, 'e58e26'],
  [0x0fff_ffff, 'ffffff7f'],
])('LEB128 %i', (value, hex) => {
  expect(toHex(new Uint8Array(leb128(value)))).toBe(hex);
  expect(leb128At(fromHex(hex), 0)).toEqual({ value, end: hex.length / 2 });
});

test.each<[ProfileName, WireType, number, string]>([
  ['1.1', 'data', 16_384, '0000050080004000'],
  ['1.1', 'ping', 0, '00000501'],
  ['1.1', 'close', 0, '00000502'],
  ['1.1', 'keyUpdate', 0, '00000503'],
  ['1.1', 'window', 1, '0000050401'],
  ['1.2', 'window', 1, '00001c01000000010000'],
  ['1.2', 'ping', 0, '00001c02000000000000'],
  ['1.2', 'keyUpdate', 0, '00001c03000000000000'],
  ['1.2', 'close', 0, '00001c04000000000000'],
  ...(['data', 'window', 'keyUpdate', 'ping', 'priority', 'padding', 'ticket', 'control'] as const).map(
    (type, code): [ProfileName, WireType, number, string] => ['eight-types', type, 300, `000018ac020${code}`],
  ),
])('%s: the header of %s', (profile, type, stream, hex) => {
  expect(toHex(headerOf(profile, type, stream, 5))).toBe(hex);
});

function anyFrame(profile: ProfileName): fc.Arbitrary<HtxFrame> {
  const stream = fc.oneof(
    fc.integer({ min: 1, max: 200 }),
    fc.bigInt(1n, BigInt(profiles[profile].streamIdMax)).map(Number),
  );
  const bytes = fc.uint8Array({ maxLength: 300, size: 'medium' });
  const is = <Type extends string>(type: Type) => fc.constant(type);
  return fc
    .oneof(
      profile === '1.2'
        ? fc.record({ type: is('data'), stream, bytes, fin: fc.boolean(), offset: fc.maxSafeNat() })
        : fc.tuple(stream, bytes).map((parts) => dataFrame(profile, ...parts)),
      fc.record({ type: is('window'), stream: fc.oneof(fc.constant(0), stream), credit: fc.integer({ min: 1 }) }),
      fc.record({ type: is('priority'), stream, weight: fc.nat(255) }),
      fc.record({
        type: is('ping'),
        bytes: fc.uint8Array({ minLength: profile === 'eight-types' ? 0 : 8, maxLength: 8 }),
      }),
      fc.record({ type: fc.constantFrom('ticket', 'control'), bytes }),
      fc.record({ type: is('padding'), length: fc.nat(300) }),
      fc.record({ type: is('keyUpdate') }),
      fc.record({ type: is('close'), code: fc.nat(0xffff), reason: bytes }),
    )
    .filter(({ type }) => hasFrame(profile, type));
}

describe.each(profileNames)('%s', (profile) => {
  test('any frames come back, however their bytes are cut', async () => {
    const { client, server } = new Pair(profile).settle();
    const cuts = fc.array(fc.integer({ min: 1, max: 80 }), { minLength: 1 });
    await fc.assert(
      fc.property(fc.array(anyFrame(profile), { maxLength: 9 }), cuts, (frames, sizes) => {
        const wire = concatBytes(...client.forge(frames).frames);
        const found: HtxFrame[] = [];
        let { receiver, unread } = server.open;
        for (let at = 0, index = 0; at < wire.length; index += 1) {
          unread = append(unread, wire.subarray(at, (at += sizes[index % sizes.length]!)));
          for (
            let taken = takeFrame(profile, unread, 400);
            taken !== undefined;
            taken = takeFrame(profile, unread, 400)
          ) {
            const opened = open({ ...server.open, primitives: standInPrimitives, nowUs: 0 }, receiver, taken.frame);
            [receiver, unread] = [opened.receiver, taken.rest];
            found.push(...opened.frames);
          }
        }
        expect(found).toEqual(frames);
        expect(unread.length).toBe(0);
      }),
    );
  });

  test('any payload is refused, or is the only encoding of its frame', async () => {
    const bytes = fc.uint8Array({ maxLength: 13, max: 2, size: 'max' });
    await fc.assert(
      fc.property(
        fc.record({ type: fc.constantFrom(...profiles[profile].types), stream: fc.nat(1), bytes }),
        (payload) => {
          let frame: HtxFrame;
          try {
            frame = frameOf(profile, payload);
          } catch (error) {
            return error instanceof Violation && error.reason === 'malformedFrame';
          }
          const isRounded = frame.type === 'data' && !Number.isSafeInteger(frame.offset ?? 0);
          return frame.type === 'padding' || isRounded || isDeepStrictEqual(payloadOf(profile, frame), { ...payload });
        },
      ),
      { numRuns: 500 },
    );
  });
});

test('a queue gives back its bytes, and has few chunks', async () => {
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.uint8Array({ maxLength: 40 }), fc.nat(30)), { size: 'medium' }), (steps) => {
      let [queue, model]: [typeof emptyQueue, Uint8Array] = [emptyQueue, new Uint8Array(0)];
      for (const step of steps) {
        queue = typeof step === 'number' ? skip(queue, step) : append(queue, step);
        model = typeof step === 'number' ? model.subarray(step) : concatBytes(model, step);
        if (queue.length !== model.length || queue.chunks.length > Math.log2(queue.length + 1) + 2) return false;
      }
      return toHex(peek(queue, Infinity)) === toHex(model);
    }),
  );
});
