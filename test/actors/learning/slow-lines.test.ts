/** Trainings over lines on which a model takes long: they are delayed, and nothing else happens to them. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import {
  attendances,
  expectOneModelARound,
  expectPassing,
  fault,
  atMs,
  nodes,
} from '../../support/learning/training-stories.ts';
import { wideArea } from '../../support/simulations/simulate.ts';

const rounds = 4;
const patient = { rounds, roundTimeout: 'off', joinTimeout: 'off' };

describe('over lines of any width', () => {
  it('each model and each update travels once, and the training takes the time of its bytes', async () => {
    const line = fc.record({
      seed: fc.integer({ min: 1, max: 1_000_000 }),
      dimensions: fc.integer({ min: 5_000, max: 30_000 }),
      /** Seconds that a model takes. */
      transfer: fc.double({ min: 0.05, max: 12, noNaN: true }),
      loss: fc.constantFrom(0, 0.02),
      worker: fc.integer({ min: 2, max: 5 }),
    });
    await fc.assert(
      fc.property(line, ({ seed, dimensions, transfer, loss, worker }) => {
        const modelBytes = 4 * dimensions;
        const network = { ...wideArea.network, loss, bandwidthBitsPerSecond: (8 * modelBytes) / transfer };
        const run = expectPassing({
          seed,
          counts: { bootstrap: 1, aggregator: 1, worker, client: 1 },
          sections: { training: { ...patient, dimensions } },
          environment: { ...wideArea, network },
          virtualTimeMaxUs: 3_600_000_000,
        });
        expect(attendances(run)).toEqual(Array.from({ length: rounds }, () => worker));
        expect(run.of('worker-suspected')).toEqual([]);
        const needed = rounds * worker * modelBytes;
        const sent = (kind: string) => run.bytesByKind[kind]! / needed;
        expect(sent('RoundOpened')).toBeLessThan(1.1);
        expect(sent('UpdateSubmitted')).toBeLessThan(1.3);
        // All models leave by one line, and all updates come by one; the client has the model as well, and losses cost
        // time.
        const neededUs = rounds * (worker + 1) * transfer * 1_000_000;
        expect(run.virtualUs).toBeLessThan(1.5 * neededUs + 10_000_000);
      }),
      { numRuns: 10 },
    );
  });

  it('a committee keeps its leader while sums and models fill the lines between its members', () => {
    const between = nodes('aggregator', 3);
    const slow = fault(atMs(1_500), {
      kind: 'link',
      from: between,
      to: between,
      link: { bandwidthBitsPerSecond: 80_000 },
    });
    const run = expectPassing({
      counts: { bootstrap: 1, aggregator: 3, worker: 6, client: 1 },
      sections: { training: { ...patient, dimensions: 7_000 } },
      faults: [slow],
      virtualTimeMaxUs: 600_000_000,
    });
    expectOneModelARound(run, rounds);
    expect(run.of('leader-elected')).toHaveLength(1);
    expect(run.of('aggregator-suspected')).toEqual([]);
    expect(run.bytesByKind['RoundOpened']! / (rounds * 6 * 28_000)).toBeLessThan(1.1);
  });
});
