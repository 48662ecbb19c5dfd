import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Fault } from '../../../src/faults/faults.ts';
import { floodKinds } from '../../../src/faults/kinds/flood.ts';
import { serviceOf } from '../../support/live/flooded-runs.ts';
import { simulate } from '../../support/simulations/simulate.ts';

describe('all ten floods at once', () => {
  it('leave honest peers 95 % of their service, and less than half without the guard', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 1e6 }), async (seed) => {
        expect(await serviceOf(seed)).toBeGreaterThanOrEqual(0.95);
        expect(await serviceOf(seed, 'network.guarded=false')).toBeLessThan(0.5);
      }),
      { numRuns: 1, endOnFailure: true },
    );
  });

  it('go on alike from a checkpoint', () => {
    const faults = floodKinds.map((kind): Fault => ({
      id: kind,
      drawn: false,
      trigger: { kind: 'time', atUs: 0 },
      effect: {
        kind: 'flood',
        who: { kind: 'nodes', nodes: ['aggregator-00'] },
        with: kind,
        perSecond: 300,
        sources: 4,
        forUs: 2_000_000,
      },
    }));
    const simulation = { counts: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }, faults };
    const [whole, resumed] = [simulate(simulation), simulate({ ...simulation, restoreAfter: 250 })];
    expect([resumed.trace, resumed.rejected]).toEqual([whole.trace, whole.rejected]);
    expect(Object.keys(whole.rejected)).toEqual(
      expect.arrayContaining(['greylisted', 'stranger', 'tooLarge', 'badSignature']),
    );
  });
});
