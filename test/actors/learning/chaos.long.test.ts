/**
 * A committee of five under the chaos of many seeds: nothing is violated, every round closes, and every training ends.
 */
import { expect, test } from 'vitest';
import { runChaos, shortcomingsOf } from '../../support/committee/chaos-run.ts';
import { sweep } from '../../support/sampled.ts';
import { seedsFrom } from '../../support/simulations/shipped-scenarios.ts';

const seedsOfSums = sweep(seedsFrom(1, 500), { secondsEach: 0.15, secondsMax: 7.5 });
const seedsOfClipping = sweep(seedsFrom(1, 200), { secondsEach: 0.15, secondsMax: 3 });

test.each(seedsOfSums)('chaos with seed %i violates nothing, and every round closes', (seed) => {
  expect(shortcomingsOf(runChaos(seed))).toEqual([]);
});

// Its updates travel by name and are asked for, and it looks at the model before the last.
test.each(seedsOfClipping)('chaos with seed %i harms no rule that is no sum', (seed) => {
  expect(shortcomingsOf(runChaos(seed, {}, 'centered-clipping'))).toEqual([]);
});
