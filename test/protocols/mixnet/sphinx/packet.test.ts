import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ActRefused } from '../../../../src/crypto/acts.ts';
import { primitivesPure } from '../../../../src/crypto/primitives-pure.ts';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { concatBytes, fromHex, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { primitivesSodium } from '../../../../src/platform/sodium.ts';
import { readCommands } from '../../../../src/protocols/mixnet/sphinx/commands.ts';
import { commandBytes, geometryOf } from '../../../../src/protocols/mixnet/sphinx/geometry.ts';
import type { Hop } from '../../../../src/protocols/mixnet/sphinx/header.ts';
import { decryptBlock, encryptBlock } from '../../../../src/protocols/mixnet/sphinx/lioness.ts';
import {
  makeReplyBlock,
  openReply,
  unwrap,
  wrap,
  wrapReply,
  type Unwrapped,
} from '../../../../src/protocols/mixnet/sphinx/packet.ts';

const seeds = fc.uint8Array({ minLength: 32, maxLength: 32 });
const flipped = (bytes: Uint8Array, bit: number) => bytes.with(bit >> 3, bytes[bit >> 3]! ^ (1 << (bit & 7)));

function randomOf(seed: Uint8Array) {
  let key = seed;
  return (bytes: number) => primitivesNode.keystream((key = primitivesNode.hash('SHA256', key)), bytes);
}

const kinds = (['nike', 'kem'] as const).flatMap((format) => [
  { format, name: 'real', sender: primitivesNode, mixes: primitivesSodium()! },
  { format, name: 'stand-in', sender: standInPrimitives, mixes: standInPrimitives },
]);

function network(
  kind: (typeof kinds)[number],
  seed: Uint8Array,
  length = 3,
  { hops = length, payloadBytes = 64, isReply = false } = {},
) {
  const { format, sender, mixes } = kind;
  const random = randomOf(seed);
  const geometry = geometryOf({ format, hops, payloadBytes });
  const secrets = Array.from({ length }, () => random(32));
  const end = { recipient: random(32), ...(isReply ? { replyId: random(16) } : {}) };
  const path: Hop[] = secrets.map((secret, index) => ({
    id: random(32),
    publicKey: sender.publicKey(secret),
    delay: 2 ** 32 - 1 - index,
    ...(index === length - 1 ? end : {}),
  }));
  function travel(first: Uint8Array) {
    const steps: Unwrapped[] = [];
    for (const secret of secrets) {
      const last = steps.at(-1);
      steps.push(unwrap(mixes, geometry, secret, last?.kind === 'forward' ? last.packet : first));
    }
    return steps;
  }
  return { random, geometry, secrets, path, end, payload: random(payloadBytes), travel };
}

const shapes = [seeds, fc.integer({ min: 1, max: 6 }), fc.nat(3), fc.integer({ min: 32, max: 2_500 })] as const;
const few = { numRuns: 20 };

describe.each(kinds)('$format with $name primitives', (kind) => {
  const { sender, mixes } = kind;
  it('tells each mix its own hop, in packets of one size', async () => {
    await fc.assert(
      fc.property(...shapes, (seed, length, spare, payloadBytes) => {
        const { random, geometry, path, end, payload, travel } = network(kind, seed, length, {
          hops: length + spare,
          payloadBytes,
        });
        const packet = wrap(sender, geometry, path, payload, random);
        const steps = travel(packet);
        const packets = [packet, ...steps.flatMap((step) => (step.kind === 'forward' ? [step.packet] : []))];
        expect(steps.map(({ delay }) => delay)).toEqual(path.map(({ delay }) => delay));
        expect(steps.slice(0, -1)).toMatchObject(path.slice(1).map(({ id }) => ({ kind: 'forward', next: id })));
        expect(steps.at(-1)).toMatchObject({ kind: 'deliver', payload, ...end });
        expect(packets.map((one) => one.length)).toEqual(path.map(() => geometry.packetBytes));
        // No eight bytes in a row connect two links.
        const windows = packets.flatMap((one) =>
          Array.from({ length: one.length - 7 }, (_, at) => toHex(one.subarray(at, at + 8))),
        );
        expect(new Set(windows).size).toBe(windows.length);
      }),
      few,
    );
  });

  it('carries a reply that only the maker of the block opens', async () => {
    await fc.assert(
      fc.property(...shapes, (seed, length, spare, payloadBytes) => {
        const { random, geometry, path, end, payload, travel } = network(kind, seed, length, {
          hops: length + spare,
          payloadBytes,
          isReply: true,
        });
        const { block, keys } = makeReplyBlock(sender, geometry, path, random);
        const { first, packet } = wrapReply(sender, geometry, block, payload);
        const last = travel(packet).at(-1)!;
        expect([first, block.length, packet.length]).toEqual([
          path[0]!.id,
          geometry.replyBlockBytes,
          geometry.packetBytes,
        ]);
        expect(last).toMatchObject({ kind: 'reply', ...end });
        const sealed = last.kind === 'reply' ? last.payload : payload;
        expect(openReply(sender, geometry, keys, sealed)).toEqual(payload);
        expect(() => openReply(sender, geometry, makeReplyBlock(sender, geometry, path, random).keys, sealed)).toThrow(
          'badPayload',
        );
        expect(() => openReply(sender, geometry, keys, flipped(sealed, 8 * sealed.length - 1))).toThrow('badPayload');
        // A second use of the block is a replay to every mix.
        const again = wrapReply(sender, geometry, block, random(payloadBytes)).packet;
        expect(travel(again).map(({ tag }) => tag)).toEqual(travel(packet).map(({ tag }) => tag));
      }),
      few,
    );
  });

  it('refuses a tagged header at once, and a tagged payload at the end', async () => {
    await fc.assert(
      fc.property(seeds, fc.nat(), (seed, place) => {
        const { random, geometry, secrets, path, payload, travel } = network(kind, seed);
        const packet = wrap(sender, geometry, path, payload, random);
        const bit = place % (8 * packet.length);
        const first = () => unwrap(mixes, geometry, secrets[0]!, flipped(packet, bit));
        const isInHeader = bit < 8 * geometry.headerBytes;
        expect(isInHeader ? first : () => travel(flipped(packet, bit))).toThrow(
          isInHeader ? /badVersion|badMac/u : 'badPayload',
        );
        // A replay with another payload is still a replay.
        expect(unwrap(mixes, geometry, secrets[0]!, flipped(packet, 8 * packet.length - 1)).tag).toEqual(
          travel(packet)[0]!.tag,
        );
      }),
    );
  });

  it('gives other packets other tags, and refuses other keys and lengths', async () => {
    await fc.assert(
      fc.property(seeds, (seed) => {
        const { random, geometry, secrets, path, payload, travel } = network(kind, seed);
        const [packet, other] = [
          wrap(sender, geometry, path, payload, random),
          wrap(sender, geometry, path, payload, random),
        ];
        const before = packet.slice();
        expect(new Set([...travel(packet), ...travel(other)].map(({ tag }) => toHex(tag))).size).toBe(6);
        expect(packet).toEqual(before);
        const attempt =
          (bytes: Uint8Array, secret = secrets[0]!) =>
          () =>
            unwrap(mixes, geometry, secret, bytes);
        expect(attempt(packet, secrets[1])).toThrow('badMac');
        expect(attempt(packet.slice().fill(0, 2, 34))).toThrow('badKey');
        // X25519 ignores this bit, so only the MAC keeps it from marking a packet.
        expect(attempt(flipped(packet, 8 * 34 - 1))).toThrow('badMac');
        for (const wrong of [new Uint8Array(0), packet.subarray(1), concatBytes(packet, Uint8Array.of(0))]) {
          expect(attempt(wrong)).toThrow('badLength');
          expect(() => wrapReply(sender, geometry, wrong, payload)).toThrow('badLength');
          expect(() => openReply(sender, geometry, random(128), wrong)).toThrow('badLength');
        }
      }),
      { numRuns: 3 },
    );
  });
});

const [next, recipient, replyId] = [`01${'aa'.repeat(64)}`, `02${'bb'.repeat(32)}`, `03${'cc'.repeat(16)}`];
it.each(
  Object.entries({
    'an unknown command': '7f',
    'a repeated command': '80000000018000000002',
    'a command that overruns its hop': recipient + next,
    'bytes after the last command': `${recipient}0001`,
    'a reply that goes on': next + replyId,
  }),
)('refuses %s', (_, commands) => {
  expect(() => readCommands(fromHex(commands.padEnd(4 * commandBytes, '0')))).toThrow(new ActRefused('badCommands'));
});

// The digests are those of commit e3e424ab, so nodes of both versions understand each other.
it.for([
  ['nike', '6d82a875e1ff3940a20cb357597a6c8777249c44b61bd69e794410207672d91b'],
  ['kem', '12723c3cb0c78b6678ebd6c3aebc50407d90f5fc6e19e90b7c9fb01db10e5f34'],
] as const)('a forwarded packet of %s has the same bytes with every library', ([format, digest]) => {
  for (const primitives of [primitivesPure, primitivesNode, primitivesSodium()!]) {
    const random = randomOf(new Uint8Array(32));
    const geometry = geometryOf({ format, hops: 3, payloadBytes: 1_024 });
    const secrets = [random(32), random(32)];
    const path = secrets.map((secret) => ({ id: random(32), publicKey: primitives.publicKey(secret), delay: 50 }));
    const step = unwrap(primitives, geometry, secrets[0]!, wrap(primitives, geometry, path, random(1_024), random));
    const parts = step.kind === 'forward' ? [step.tag, step.next, step.packet] : [];
    expect([step.delay, toHex(primitives.hash('SHA256', concatBytes(...parts)))]).toEqual([50, digest]);
  }
});

it('LIONESS spreads a changed bit over its whole block, both ways', async () => {
  await fc.assert(
    fc.property(seeds, fc.nat(8 * 512 - 1), (seed, bit) => {
      const random = randomOf(seed);
      const [key, block] = [random(64), random(512)];
      for (const apply of [encryptBlock, decryptBlock]) {
        const [one, other] = [block.slice(), flipped(block, bit)];
        for (const each of [one, other]) apply(primitivesNode, key, each);
        for (let at = 0; at < 512; at += 8) {
          expect(toHex(one.subarray(at, at + 8))).not.toBe(toHex(other.subarray(at, at + 8)));
        }
      }
    }),
    { numRuns: 30 },
  );
});

it('says what is wrong with a geometry or a hop', () => {
  const words = { format: 'kem', hops: 1, payloadBytes: 32 } as const;
  expect(() => geometryOf({ ...words, format: 'nkie' as 'nike' })).toThrow('nike or kem');
  expect(() => geometryOf({ ...words, hops: 17 })).toThrow('1 to 16 hops');
  expect(() => geometryOf({ ...words, payloadBytes: 31 })).toThrow('32 to 61440 bytes');
  const bytes = new Uint8Array(32);
  expect(() =>
    wrap(standInPrimitives, geometryOf(words), [{ publicKey: bytes } as Hop], bytes, randomOf(bytes)),
  ).toThrow('has an id');
});
