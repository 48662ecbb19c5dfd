/** As committee-disks.test.ts, over many seeds. */
import { expect, it } from 'vitest';
import { shortcomingsOnBrokenDisks } from '../../support/committee/broken-disks.ts';
import { sweep } from '../../support/sampled.ts';
import { seedsFrom } from '../../support/simulations/shipped-scenarios.ts';

const seeds = sweep(seedsFrom(1, 500), { secondsEach: 0.1, secondsMax: 5 });

it.each(seeds)('with broken disks of seed %i a sound majority has a leader', (seed) => {
  expect(shortcomingsOnBrokenDisks(seed)).toEqual([]);
});
