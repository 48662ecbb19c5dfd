/** The paces that a run gives to routes that mimic are those of the real shaper. */
import { expect, test } from 'vitest';
import { mimicShaper } from '../../../../src/apps/tunnels/disguise/mimic.ts';
import { carrierNames, type CarrierName } from '../../../../src/protocols/tunnels/tunnel/addresses.ts';
import { mimicPaces, type Pace } from '../../../../src/protocols/tunnels/tunnel/paces.ts';

const sides = ['client', 'server'] as const;
const sessionMs = 600_000;

/** The pace of each side of one pipe that always has data. */
function measure(carrier: CarrierName, ticket: Uint8Array): Pace[] {
  const ends = sides.map((side) => ({
    shaper: mimicShaper(carrier, side, ticket),
    plan: { atMs: Infinity, bytes: 0 },
    sent: { bytes: 0, atMs: 0, squaredGaps: 0 },
  }));

  for (let nowMs = 0; nowMs < sessionMs;) {
    for (const end of ends) {
      const emission = end.plan.atMs === Infinity ? end.shaper.next(1e6, nowMs) : undefined;
      if (emission !== undefined) end.plan = { atMs: nowMs + emission.delayMs, bytes: emission.bytes };
    }

    const [sender, receiver] = ends.toSorted((a, b) => a.plan.atMs - b.plan.atMs);
    const { plan, sent } = sender!;
    nowMs = plan.atMs;
    sent.bytes += plan.bytes;
    sent.squaredGaps += (nowMs - sent.atMs) ** 2;
    sent.atMs = nowMs;
    plan.atMs = Infinity;
    receiver!.shaper.received!(plan.bytes, nowMs);
  }

  // Data that comes at a random moment falls into a gap in proportion to its length, and waits for half of it.
  return ends.map(({ sent }) => ({
    bytesPerSecond: (1_000 * sent.bytes) / sessionMs,
    waitUs: (1_000 * sent.squaredGaps) / (2 * sessionMs),
  }));
}

test.each(carrierNames)('those of %s are within 5 percent of the medians of 41 tickets', (carrier) => {
  const sessions = Array.from({ length: 41 }, (_, ticket) => measure(carrier, Uint8Array.of(ticket)));
  for (const [index, side] of sides.entries()) {
    for (const figure of ['bytesPerSecond', 'waitUs'] as const) {
      const median = sessions.map((paces) => paces[index]![figure]).toSorted((a, b) => a - b)[20]!;
      expect(mimicPaces[carrier][side][figure] / median, `${side} ${figure}`).toBeCloseTo(1, 1);
    }
  }
});
