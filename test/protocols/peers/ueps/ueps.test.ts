import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { concatBytes, equalBytes, fromHex, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode as primitives } from '../../../../src/platform/primitives.ts';
import { dispatch } from '../../../../src/protocols/peers/ueps/dispatcher.ts';
import {
  packetDefaults,
  payloadBytesMax,
  readPacket,
  writePacket,
  type Generation,
  type Packet,
} from '../../../../src/protocols/peers/ueps/packet.ts';

const key = Uint8Array.from({ length: 32 }, (_, index) => index);
const hello = { ...packetDefaults, intent: 0x20, payload: new TextEncoder().encode('hello') };

const knownAnswers = {
  1: '010109020105030105040120050200000620fcac771e22980434bb1b9c5b7060aee88e1bf11144dc5841300b389fe64c4c32ff68656c6c6f',
  2: '010001090200010503000105040001200500020000060020ddb75d9c0fba8b177718592ab51864a57f013e015a926dca10ac48bad0dca8fbff000568656c6c6f',
};

type Field = number[] | 'mac';
const header = [
  [1, 9],
  [2, 5],
  [3, 5],
  [4, 0x20],
  [5, 0, 0],
];

/** A packet of any fields with a right HMAC, in the place of 'mac'. */
function packetOf(generation: Generation, fields: Field[]) {
  const field = ([tag, ...value]: number[]) =>
    Uint8Array.of(tag!, ...(generation === 2 ? [0] : []), value.length, ...value);
  const mac = primitives.mac(
    'SHA256',
    key,
    concatBytes(...fields.filter((one) => one !== 'mac').map(field), hello.payload),
  );
  const payload = generation === 1 ? Uint8Array.of(0xff, ...hello.payload) : field([0xff, ...hello.payload]);
  return concatBytes(...fields.map((one) => field(one === 'mac' ? [6, ...mac] : one)), payload);
}

describe.each([1, 2] as const)('generation %i', (generation) => {
  const read = (bytes: Uint8Array) => readPacket(primitives, key, generation, bytes);
  const write = (packet: Packet) => writePacket(primitives, key, generation, packet);

  test('writes and reads the known answer, and refuses that of the other generation', () => {
    expect(toHex(write(hello))).toBe(knownAnswers[generation]);
    expect(read(fromHex(knownAnswers[generation]))).toEqual(hello);
    expect(read(fromHex(knownAnswers[generation === 1 ? 2 : 1]))).toBeTypeOf('string');
  });

  const byte = fc.nat(255);
  const packets = fc.record({
    currentLayer: byte,
    targetLayer: byte,
    intent: byte,
    threatScore: fc.nat(65_535),
    payload: fc.uint8Array(),
  });
  test('reads what it wrote', async () => {
    await fc.assert(
      fc.property(packets, (packet) => {
        expect(read(write({ version: 9, ...packet }))).toEqual({ version: 9, ...packet });
      }),
    );
  });

  test('carries the largest payload and no more', () => {
    const payload = new Uint8Array(payloadBytesMax[generation]).fill(7);
    const bytes = write({ ...hello, payload });
    expect(equalBytes((read(bytes) as Packet).payload, payload)).toBe(true);
    expect(read(concatBytes(bytes, Uint8Array.of(0)))).toBe(generation === 1 ? 'tooLarge' : 'trailingBytes');
    expect(() => write({ ...hello, payload: new Uint8Array(payload.length + 1) })).toThrow('too large');
  });

  test.each([{ intent: 256 }, { threatScore: 65_536 }, { targetLayer: -1 }, { currentLayer: 0.5 }])(
    'does not write %j',
    (change) => {
      expect(() => write({ ...hello, ...change })).toThrow('does not fit');
    },
  );

  test('refuses every truncation', () => {
    const bytes = write(hello);
    for (let length = 0; length < bytes.length; length += 1) {
      expect(read(bytes.subarray(0, length))).toBe(
        generation === 1 && length >= bytes.length - 5 ? 'badMac' : 'truncated',
      );
    }
  });

  test.each([0, 3, 5, 6])('skips an unknown tag at place %i, and refuses every changed bit', (place) => {
    const bytes = packetOf(generation, [...header, 'mac' as const].toSpliced(place, 0, [0x42, 1, 2, 3]));
    expect(read(bytes)).toEqual(hello);
    for (let bit = 0; bit < bytes.length * 8; bit += 1) {
      expect(read(bytes.with(bit >> 3, bytes[bit >> 3]! ^ (1 << (bit & 7))))).toBeTypeOf('string');
    }
  });

  test.each([
    ...header.flatMap((one, index) => [
      ['emptyTag', [...header.with(index, [one[0]!]), 'mac']],
      ['wrongLength', [...header.with(index, [...one, 0]), 'mac']],
      ['duplicateTag', [...header, one, 'mac']],
      ['missingTag', [...header.toSpliced(index, 1), 'mac']],
      ['unorderedTag', [...header.toSpliced(index, 1), 'mac', one]],
    ]),
    ['duplicateTag', [...header, 'mac', 'mac']],
    ['duplicateTag', [...header, [0, 1], [0, 1], 'mac']],
    ['missingMac', header],
    ['otherVersion', [...header.with(0, [1, 8]), 'mac']],
  ])('refuses as %s: %j', (refusal, fields) => {
    expect(read(packetOf(generation, fields as Field[]))).toBe(refusal);
  });

  test('refuses noise without throwing', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ max: 7, size: 'medium' }), (bytes) => {
        expect(read(concatBytes(bytes, Uint8Array.of(0xff)))).toBeTypeOf('string');
      }),
    );
  });
});

describe('the dispatcher', () => {
  const handlers = Object.fromEntries(['handshake', 'compute', 'rehab', 'custom'].map((name) => [name, () => name]));

  test.each([
    [0x01, 'handshake'],
    [0x20, 'compute'],
    [0x30, 'rehab'],
    [0xff, 'custom'],
  ])('routes intent %i to %s', (intent, name) => {
    for (const threatScore of [0, 50_000]) {
      expect(dispatch({ intent, threatScore }, handlers)).toEqual({ intent: name, result: name });
    }
  });

  test.each([50_001, 65_535])('drops a threat score of %i before it looks at the intent', (threatScore) => {
    for (const intent of [0x20, 0x21]) {
      expect(dispatch({ intent, threatScore }, handlers)).toEqual({ dropped: 'threatScoreExceeded' });
    }
  });

  test('drops an intent that is unknown or has no handler', () => {
    expect(dispatch({ intent: 0x21, threatScore: 0 }, handlers)).toEqual({ dropped: 'unknownIntent' });
    expect(dispatch({ intent: 0x20, threatScore: 0 }, {})).toEqual({ dropped: 'unknownIntent' });
  });
});
