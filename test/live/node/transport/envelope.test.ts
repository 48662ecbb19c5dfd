import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { decodeEnvelope, encodeEnvelope } from '../../../../src/live/node/transport/envelope.ts';

const count = fc.maxSafeNat();
const frames = fc.record(
  {
    incarnation: count,
    key: fc.string({ unit: 'grapheme' }),
    occurrence: count,
    cause: count,
    bytes: fc.uint8Array({ maxLength: 300 }),
    signature: fc.constant('ab'.repeat(64)),
  },
  { requiredKeys: ['incarnation', 'key', 'occurrence', 'cause', 'bytes'], noNullPrototype: true },
);

describe('an envelope', () => {
  it('says what was put into it', async () => {
    await fc.assert(
      fc.property(frames, (frame) => {
        expect(decodeEnvelope(encodeEnvelope(frame))).toEqual(frame);
      }),
    );
  });

  it('has one way of being written', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 60 }), (bytes) => {
        const frame = decodeEnvelope(bytes);
        expect(frame === undefined ? bytes : encodeEnvelope(frame)).toEqual(bytes);
      }),
    );
  });

  it('gives other words or none when a byte is flipped, and never an error', async () => {
    await fc.assert(
      fc.property(frames, fc.nat(), fc.integer({ min: 1, max: 255 }), (frame, at, change) => {
        const envelope = encodeEnvelope(frame);
        envelope[at % envelope.length]! ^= change;
        expect(decodeEnvelope(envelope)).not.toEqual(frame);
      }),
    );
  });
});
