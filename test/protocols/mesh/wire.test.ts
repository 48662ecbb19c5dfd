/** The bytes of the mesh: packets, fragments and filters. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { fromHex, toHex } from '../../../src/kernel/encoding/bytes.ts';
import { bounds, frameBytesMax } from '../../../src/protocols/mesh/bounds.ts';
import {
  buildFilter,
  decodeGolombRice,
  encodeGolombRice,
  filterKey,
  readFilter,
} from '../../../src/protocols/mesh/filter.ts';
import { assemble, framesOf, type Assembled } from '../../../src/protocols/mesh/fragments.ts';
import {
  decodePacket,
  encodePacket,
  packetId,
  packetOf,
  packetTypes,
  shortDigest,
  signedBytes,
  type Packet,
} from '../../../src/protocols/mesh/packet.ts';

const bytesOf = (length: number) => fc.uint8Array({ minLength: length, maxLength: length });
const peer = bytesOf(8).map(toHex);
const packets: fc.Arbitrary<Packet> = fc
  .record({
    version: fc.constantFrom(1, 2),
    type: fc.nat(255),
    ttl: fc.nat(255),
    timestampMs: fc.maxSafeNat(),
    isResponse: fc.boolean(),
    sender: peer,
    recipient: fc.option(peer),
    route: fc.array(peer, { maxLength: 3 }),
    payload: fc.uint8Array({ maxLength: 600, size: 'max' }),
    signature: fc.option(bytesOf(64)),
  })
  .map((packet) => ({ ...packet, route: packet.version === 1 ? [] : packet.route }));
const [ann, bob] = ['a1a2a3a4a5a6a7a8', 'b1b2b3b4b5b6b7b8'];
const sample = packetOf(packetTypes.post, ann, 0x0102030405, fromHex('cafe'), { ttl: 7 });

describe('a packet', () => {
  it('has the layout of BitChat in both versions', () => {
    expect(toHex(encodePacket(sample))).toBe(`010207 0000000102030405 00 0002 ${ann} cafe`.replaceAll(' ', ''));
    const routed = {
      ...sample,
      version: 2,
      recipient: bob,
      route: [ann],
      isResponse: true,
      signature: new Uint8Array(64),
    } as const;
    const expected = `020207 0000000102030405 1b 00000002 ${ann} ${bob} 01 ${ann} cafe ${'00'.repeat(64)}`;
    expect(toHex(encodePacket(routed))).toBe(expected.replaceAll(' ', ''));
  });

  it('is read as it was written, padded or not', async () => {
    await fc.assert(
      fc.property(packets, fc.constantFrom('padded', 'bare'), (packet, padding) => {
        expect(decodePacket(encodePacket(packet, padding))).toEqual(packet);
      }),
    );
  });

  it.each([
    [0, 256],
    [234, 256],
    [235, 512],
    [491, 513],
    [747, 1_024],
  ])('with a payload of %i bytes is padded to %i', (payload, size) => {
    expect(encodePacket({ ...sample, payload: new Uint8Array(payload) }, 'padded')).toHaveLength(size);
  });

  it('keeps its id and its signed bytes when a relay changes the TTL, and only then', () => {
    const relayed = { ...sample, ttl: 2, isResponse: true };
    expect([packetId(relayed), signedBytes(relayed)]).toEqual([packetId(sample), signedBytes(sample)]);
    expect(packetId({ ...sample, signature: new Uint8Array(64) })).not.toBe(packetId(sample));
    expect(signedBytes({ ...sample, timestampMs: 1 })).not.toEqual(signedBytes(sample));
  });

  it.each([
    [0, 3, 'unknownVersion'],
    [11, 0x04, 'compressed'],
    [11, 0x08, 'badHeader'],
    [11, 0x80, 'badHeader'],
    [3, 1, 'badHeader'],
    [13, 3, 'truncated'],
    [11, 0x02, 'truncated'],
    [13, 1, 'badPadding'],
  ])('whose byte %i is %i is refused as %s', (at, byte, reason) => {
    expect(decodePacket(encodePacket(sample).with(at, byte))).toBe(reason);
  });

  it('that is cut short is refused', async () => {
    await fc.assert(
      fc.property(packets, fc.nat(), (packet, cut) => {
        const bytes = encodePacket(packet);
        expect(decodePacket(bytes.subarray(0, cut % bytes.length))).toBeTypeOf('string');
      }),
    );
  });
});

describe('fragments', () => {
  const payloadsOf = (packet: Packet) => framesOf(packet).map((frame) => (decodePacket(frame) as Packet).payload);
  const long = (length: number, timestampMs = 0): Packet => ({
    ...sample,
    timestampMs,
    payload: Uint8Array.from({ length }, (_, at) => at),
  });

  it('fit a frame, and give the packet back in any order', async () => {
    const shuffled = fc.integer({ min: 491, max: 17_000 }).chain((length) => {
      const payloads = payloadsOf(long(length));
      return fc.tuple(fc.constant(long(length)), fc.shuffledSubarray(payloads, { minLength: payloads.length }));
    });
    await fc.assert(
      fc.property(shuffled, ([packet, payloads]) => {
        expect(Math.max(...framesOf(packet).map(({ length }) => length))).toBeLessThanOrEqual(frameBytesMax);
        let state: Assembled = { assemblies: [] };
        for (const payload of [payloads[0]!, ...payloads]) state = assemble(state.assemblies, payload, 0);
        expect([state.assemblies, toHex(state.whole!)]).toEqual([[], toHex(encodePacket(packet))]);
      }),
      { numRuns: 20 },
    );
  });

  it('are given up when they are too many or too old', () => {
    let state: Assembled = { assemblies: [] };
    for (let number = 0; number <= bounds.assemblies; number += 1) {
      state = assemble(state.assemblies, payloadsOf(long(600, number))[0]!, 0);
    }
    expect([state.assemblies.length, state.refusal]).toEqual([bounds.assemblies, 'tooManyAssemblies']);
    const second = payloadsOf(long(600, 1))[1]!;
    expect(assemble(state.assemblies, second, 29_000_000).whole).toBeDefined();
    expect(assemble(state.assemblies, second, 30_000_000).whole).toBeUndefined();
  });

  it('are refused with an impossible index or total', () => {
    const [first, second] = payloadsOf(long(600));
    const { assemblies } = assemble([], first!, 0);
    for (const bad of [second!.with(9, 2), second!.with(11, 3), second!.with(10, 1), second!.subarray(0, 13)]) {
      expect(assemble(assemblies, bad, 0)).toEqual({ assemblies, refusal: 'badFragment' });
    }
  });
});

/** SipHash-2-4 (Aumasson and Bernstein, 2012), by which BIP 158 places its items. */
function sipHash(key: Buffer, data: Buffer): bigint {
  const [k0, k1] = [key.readBigUInt64LE(0), key.readBigUInt64LE(8)];
  const v = BigUint64Array.of(
    k0 ^ 0x736f6d6570736575n,
    k1 ^ 0x646f72616e646f6dn,
    k0 ^ 0x6c7967656e657261n,
    k1 ^ 0x7465646279746573n,
  );
  const rotated = (word: bigint, bits: bigint): bigint => (word << bits) | (word >> (64n - bits));
  const rounds = (count: number): void => {
    for (let round = 0; round < count; round += 1) {
      for (const [sum, other, bits, turn] of [
        [0, 1, 13n, 32n],
        [2, 3, 16n, 0n],
        [0, 3, 21n, 0n],
        [2, 1, 17n, 32n],
      ] as const) {
        v[sum]! += v[other]!;
        v[other] = rotated(v[other]!, bits) ^ v[sum]!;
        v[sum] = rotated(v[sum]!, turn);
      }
    }
  };
  const padded = Buffer.concat([data, Buffer.alloc(7 - (data.length % 8)), Buffer.of(data.length)]);
  for (let at = 0; at < padded.length; at += 8) {
    v[3]! ^= padded.readBigUInt64LE(at);
    rounds(2);
    v[0]! ^= padded.readBigUInt64LE(at);
  }
  v[2]! ^= 0xffn;
  rounds(4);
  return v.reduce((all, word) => all ^ word);
}

describe('a Golomb–Rice coded set', () => {
  // Blocks 0 and 2 of BIP 158's test vectors: block hash, the block's one script, and its filter.
  it.each([
    [
      '000000000933ea01ad0ee984209779baaec3ced90fa3f408719526f8d77f4943',
      '4104678afdb0fe5548271967f1a67130b7105cd6a828e03909a67962e0ea1' +
        'f61deb649f6bc3f4cef38c4f35504e51ec112de5c384df7ba0b8d578a4c702b6bf11d5fac',
      '019dfca8',
    ],
    [
      '000000006c02c8ea6e4ff69651f7fcde348fb9d557a06e6957b65552002a7820',
      '21038a7f6ef1c8ca0c588aa53fa860128077c9e6c11e6830f4d7ee4e763a56b7718fac',
      '0174a170',
    ],
  ])('gives the published filter of the block %s', (block, script, filter) => {
    const place = (sipHash(Buffer.from(fromHex(block).toReversed()), Buffer.from(script, 'hex')) * 784_931n) >> 64n;
    expect(`01${toHex(encodeGolombRice([Number(place)], 19))}`).toBe(filter);
  });

  it('reads the ten items of the published filter of block 49291, and writes the same bytes', () => {
    const code = fromHex('fbc2920af1b027f31f87b592276eb4c32094bb4d3697021b4c6380');
    const places = decodeGolombRice(code, 10, 19)!;
    expect(places.at(-1)).toBeLessThan(10 * 784_931);
    expect(encodeGolombRice(places, 19)).toEqual(code);
    expect(decodeGolombRice(code, 11, 19)).toBeUndefined();
  });

  it('holds every key', async () => {
    await fc.assert(
      fc.property(fc.array(fc.maxSafeNat(), { size: 'medium' }), fc.maxSafeNat(), (keys, salt) =>
        keys.every(readFilter(buildFilter(keys, salt), salt)!),
      ),
    );
  });

  it('holds one other key in 1,024, a different one with each salt, in under 12 bits a key', async () => {
    const keys = Array.from({ length: 500 }, (_, number) => filterKey(shortDigest(Uint8Array.of(number, number >> 8))));
    await fc.assert(
      fc.property(fc.nat(), (salt) => {
        const [first, second] = [salt, salt + 1].map((one) => readFilter(buildFilter(keys, one), one)!);
        const wrong = Array.from({ length: 102_400 }, (_, key) => key).filter(first!);
        expect(Math.abs(wrong.length - 100)).toBeLessThan(65); // 6.5 standard deviations
        expect(wrong.filter(second!).length).toBeLessThan(8);
        expect(buildFilter(keys, salt).length * 8).toBeLessThan(12 * keys.length);
      }),
      { numRuns: 3 },
    );
  });

  it.each(['', '00', 'ffff', '0001ffffffff'])('is not read from "%s"', (hex) =>
    expect(readFilter(fromHex(hex), 0)).toBeUndefined(),
  );
});
