import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import {
  isUnderWay,
  lostWithLink,
  paceAfter,
  retransmissionTimeoutUs,
  sentNow,
  type TransferPace,
} from '../../../../src/protocols/learning/training/transfers.ts';

const bytes = fc.integer({ min: 1, max: 100_000_000 });
const tookUs = fc.integer({ min: 1_000, max: 600_000_000 });
const second = 1_000_000;

describe('the time-out of a transfer', () => {
  it('outlasts transfers that all take the same time', async () => {
    await fc.assert(
      fc.property(bytes, tookUs, fc.integer({ min: 1, max: 30 }), (length, each, count) => {
        let pace: TransferPace | null = null;
        for (let transfer = 0; transfer < count; transfer += 1) pace = paceAfter(pace, sentNow(null, length, 0), each);
        expect(retransmissionTimeoutUs({ bytes: length, tries: 1 }, pace, 0)).toBeGreaterThanOrEqual(each - 1);
        expect(retransmissionTimeoutUs({ bytes: length, tries: 1 }, pace, 0)).toBeLessThanOrEqual(3 * each + 1);
      }),
    );
  });

  it('grows with the length', async () => {
    await fc.assert(
      fc.property(bytes, tookUs, fc.integer({ min: 1, max: 50 }), (length, each, factor) => {
        const pace = paceAfter(null, sentNow(null, length, 0), each);
        expect(retransmissionTimeoutUs({ bytes: length * factor, tries: 1 }, pace, 0)).toBeGreaterThanOrEqual(
          each * factor,
        );
      }),
    );
  });

  it('doubles with each repetition, which follow each other less and less often', () => {
    const patience = (tries: number) => retransmissionTimeoutUs({ bytes: 8_000, tries }, null, 0) / second;
    expect([1, 2, 3, 4, 5, 6].map(patience)).toEqual([1, 2, 4, 8, 16, 16]);
  });

  it('of a line that nobody knows is that of 64 kbit/s, and ten seconds at most', () => {
    expect(retransmissionTimeoutUs({ bytes: 28_000, tries: 1 }, null, 0)).toBe(3.5 * second);
    expect(retransmissionTimeoutUs({ bytes: 13_000_000, tries: 1 }, null, 0)).toBe(10 * second);
    expect(retransmissionTimeoutUs({ bytes: 8_000, tries: 1 }, null, 2 * second)).toBe(2 * second);
  });

  it('counts from the first copy, which is the one that a stream delivers', () => {
    const again = sentNow(sentNow(null, 100, 0), 100, 3 * second);
    expect(again).toMatchObject({ firstUs: 0, latestUs: 3 * second, tries: 2 });
    expect(paceAfter(null, again, 5 * second).smoothedUs).toBe(5 * second);
  });

  it('counts anew after a break, however long the link was gone', () => {
    const again = sentNow(lostWithLink(sentNow(null, 100, 0)), 100, 600 * second);
    expect(again).toMatchObject({ firstUs: 600 * second, tries: 2 });
    expect(paceAfter(null, again, 601 * second).smoothedUs).toBe(second);
  });

  it('of a model does not follow from a share that took far longer', () => {
    const ofShare = paceAfter(null, sentNow(null, 10_000_000, 0), 300 * second);
    const ofModel = paceAfter(ofShare, sentNow(null, 30_000, 0), second);
    expect(retransmissionTimeoutUs({ bytes: 30_000, tries: 1 }, ofModel, 0)).toBe(3 * second);
  });

  it('is over at once where the link is gone', () => {
    const transfer = sentNow(null, 80_000, 0);
    expect(isUnderWay(transfer, null, 0, second)).toBe(true);
    expect(isUnderWay(lostWithLink(transfer), null, 0, second)).toBe(false);
    expect(isUnderWay(lostWithLink(transfer), null, 2 * second, second)).toBe(true);
    expect(isUnderWay(null, null, second, 0)).toBe(false);
  });
});
