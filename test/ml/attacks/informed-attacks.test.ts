/** Min-Max, Min-Sum, mimic, Fang and the optimised attacks: known vectors, and the conditions that define them. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { seedKey } from '../../../src/kernel/draws.ts';
import type { Attack } from '../../../src/ml/attacks/attack.ts';
import { forgeUpdate, type Knowledge } from '../../../src/ml/attacks/forge.ts';
import { gaussian } from '../../../src/ml/attacks/gaussian.ts';
import { meanOf } from '../../../src/ml/attacks/honest-moments.ts';
import { distanceRows, sumOf } from '../../../src/ml/rules/geometry.ts';
import { krum } from '../../../src/ml/rules/krum.ts';
import { meanAroundMedian } from '../../../src/ml/rules/meamed.ts';
import { mixNeighbours } from '../../../src/ml/rules/pre-aggregation.ts';
import { trimmedMean } from '../../../src/ml/rules/trimmed-mean.ts';
import { streamOf } from '../../../src/ml/streams.ts';
import { squaredDistancesFrom } from '../../../src/ml/vector-arithmetic.ts';
import { expectNear, expectWithin, honestFive, vectorsOf } from '../rules/known-vectors.ts';

const known: Knowledge = {
  dimensions: 3,
  own: null,
  honest: honestFive,
  workers: 7,
  liars: 2,
  seed: 1,
  worker: 'worker-05',
  round: 1,
};
const forge = (attack: Attack, change: Partial<Knowledge> = {}) => forgeUpdate(attack, { ...known, ...change });
const noisy = fc
  .nat()
  .map((seed) => Array.from({ length: 8 }, (_, row) => gaussian(100, 0.1, 1, streamOf(seedKey(seed + row, 0)))));

test.each([
  ['min-max', 'std', 1.2649110641],
  ['min-max', 'unit', 0.3741657387],
  ['min-max', 'sign', 0.2],
  ['min-sum', 'std', 1.2649110641],
  ['min-sum', 'unit', 0.3464101615],
  ['min-sum', 'sign', 0.2],
] as const)('%s along %s has γ = %d, and always meets its bound exactly', async (name, perturbation, gamma) => {
  const expected = [1, 2, 3].map(
    (mean) => mean - gamma * { std: 0.158113883, unit: mean / Math.sqrt(14), sign: 1 }[perturbation],
  );
  expectNear(forge({ name, perturbation }).update, expected);
  expectNear(forge({ name, perturbation }, { honest: vectorsOf([1, 0], [1, 0]) }).update, [1, 0]);
  const measure = name === 'min-sum' ? sumOf : (row: Float64Array) => Math.max(...row);
  await fc.assert(
    fc.property(noisy, (honest) => {
      const distances = squaredDistancesFrom(
        new Float64Array(forge({ name, perturbation }, { honest }).update),
        honest,
      );
      expect(measure(distances) / Math.max(...distanceRows(honest).map(measure))).toBeCloseTo(1, 5);
    }),
    { numRuns: 10 },
  );
});

test('optimised ALIE against NNM and the trimmed mean', () => {
  const rehearse = (forged: Float32Array) => trimmedMean(mixNeighbours([...honestFive, forged, forged], 2), 2);
  const { update, weakenings } = forge({ name: 'optimal-alie', evaluations: 20, search: 'line' }, { rehearse });
  expect(weakenings).toMatchObject([{ cause: 'missed optimum' }]);
  expectNear(update, [1.458991159, 2.458991159, 3.458991159]);
});

test('a wide search harms a rule that drops outliers no less than plain ALIE does', async () => {
  await fc.assert(
    fc.property(noisy, (honest) => {
      const rehearse = (forged: Float32Array) => meanAroundMedian([...honest, forged, forged], honest.length - 1);
      const harmOf = (attack: Attack) =>
        squaredDistancesFrom(meanOf(honest), [rehearse(forge(attack, { honest, rehearse }).update)])[0]!;
      expect(harmOf({ name: 'optimal-alie', evaluations: 20, search: 'wide' })).toBeGreaterThanOrEqual(
        harmOf({ name: 'alie', z: -1 }),
      );
    }),
    { numRuns: 5 },
  );
});

test('mimic copies its victim, or the update farthest along the direction of most variance', () => {
  expect(forge({ name: 'mimic', victim: 2 }).update).toEqual(honestFive[2]);
  expect(forge({ name: 'mimic', victim: null }, { honest: vectorsOf([4, 1], [0, 0], [4, -1], [5, 0]) }).victim).toBe(1);
  expect(() => forge({ name: 'mimic', victim: 5 })).toThrow('victim 5 is none of the honest workers 0 to 4');
});

test('Fang against trimming draws within a factor of 2 beyond the honest extreme, for each sign of mean and extreme', () => {
  for (let round = 1; round <= 20; round += 1) {
    const { update } = forge(
      { name: 'fang', against: 'trimmed-mean' },
      { round, honest: vectorsOf([2, -2, -2, 2], [4, 4, -4, -4]) },
    );
    expectWithin(update, vectorsOf([1, -4, -2, 2], [2, -2, -1, 4]));
  }
});

test('Fang against Krum is selected, and twice its λ would not be', async () => {
  await fc.assert(
    fc.property(noisy, (honest) => {
      const { update, weakenings } = forge({ name: 'fang', against: 'krum' }, { honest });
      const twice = update.map((value) => 2 * value);
      expect(weakenings).toEqual([]);
      expect([...update].map(Math.sign)).toEqual([...meanOf(honest)].map((mean) => -Math.sign(mean)));
      expect(krum([...honest, update, update], 2)).toEqual(update);
      expect(krum([...honest, twice, twice], 2)).not.toEqual(twice);
    }),
    { numRuns: 10 },
  );
});

test('an attack beyond the range of a merge is cut to it, which is no weakening', () => {
  const { update, weakenings } = forge({ name: 'ipm', tau: 40 });
  expect(Math.max(...update.map(Math.abs))).toBeCloseTo(64, 4);
  expect(weakenings).toEqual([]);
});
