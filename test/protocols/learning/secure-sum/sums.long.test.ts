import * as fc from 'fast-check';
import { describe, it } from 'vitest';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import { expectExact, scattered, seeds } from './dropouts.ts';
import { Parties, protocols, stages, workers } from './parties.ts';

describe.each(protocols)('%s', (protocol) => {
  it.each(stages)('sums exactly when 5 of 40 drop out at %s', async (stage) => {
    await fc.assert(
      fc.property(seeds, fc.shuffledSubarray(workers(40), { minLength: 5, maxLength: 5 }), (seed, five) => {
        expectExact(new Parties({ protocol }, 40, { seed }), { [stage]: five });
      }),
      { numRuns: 4, endOnFailure: true },
    );
  });

  it('sums 40 long vectors exactly with real cryptography', async () => {
    await fc.assert(
      fc.property(seeds, scattered(5), (seed, drops) => {
        expectExact(new Parties({ protocol }, 40, { seed, primitives: primitivesNode, length: 10_001 }), drops);
      }),
      { numRuns: 1, endOnFailure: true },
    );
  });
});

it('LightSecAgg with (N, U, T) = (40, 27, 13) survives 13 dropouts at any steps', async () => {
  await fc.assert(
    fc.property(seeds, scattered(13), fc.integer({ min: 1, max: 700 }), (seed, drops, length) => {
      expectExact(new Parties({ protocol: 'lightsecagg', threshold: 27, colluders: 13 }, 40, { seed, length }), drops);
    }),
    { numRuns: 12, endOnFailure: true },
  );
});
