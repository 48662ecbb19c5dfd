import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { floodKinds } from '../../../src/faults/kinds/flood.ts';
import { onlyFlood, serviceOf } from '../../support/live/flooded-runs.ts';

const seeds = fc.integer({ min: 1, max: 1e6 });

describe('a flooded committee', () => {
  it.each(floodKinds)('under %s keeps nineteen twentieths of its service, but not without the guard', async (kind) => {
    await fc.assert(
      fc.property(seeds, async (seed) => {
        const guarded = await serviceOf(seed, onlyFlood(kind));
        const unguarded = await serviceOf(seed, onlyFlood(kind), 'network.guarded=false');
        expect(guarded).toBeGreaterThanOrEqual(0.95);
        expect(unguarded).toBeLessThan(0.95);
      }),
      { numRuns: 2, endOnFailure: true },
    );
  });

  it('cannot withstand more connections than it has the time to refuse', async () => {
    await fc.assert(
      fc.property(seeds, async (seed) => {
        expect(await serviceOf(seed, onlyFlood('dials', [30_000, 8]))).toBeLessThan(0.95);
      }),
      { numRuns: 1, endOnFailure: true },
    );
  });
});
