/**
 * Bulyan, MDA, MoNNA, Meamed, DnC, FLTrust, SignGuard, CAF, SMEA and pre-aggregation: known vectors, ByzFL's answers,
 * and properties.
 */
import { readFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { seedKey } from '../../../src/kernel/draws.ts';
import { gaussian } from '../../../src/ml/attacks/gaussian.ts';
import { optimised } from '../../../src/ml/attacks/optimised.ts';
import {
  aggregateUpdates,
  aggregationRuleNames,
  leastUpdates,
  type RobustRule,
} from '../../../src/ml/rules/aggregation-rule.ts';
import { bulyan, bulyanSelection } from '../../../src/ml/rules/bulyan.ts';
import { flTrust, trustScores } from '../../../src/ml/rules/fltrust.ts';
import { distanceRows, meanAt, normOf, outlierScores } from '../../../src/ml/rules/geometry.ts';
import { leastDiameterSubset } from '../../../src/ml/rules/minimum-diameter.ts';
import { monna } from '../../../src/ml/rules/monna.ts';
import { bucketMeans, clipAdaptively, mixNeighbours } from '../../../src/ml/rules/pre-aggregation.ts';
import { divideAndConquer } from '../../../src/ml/rules/spectral-rules.ts';
import { streamOf } from '../../../src/ml/streams.ts';
import {
  attackedUpdates,
  drawnUpdates,
  expectNear,
  expectWithin,
  fiveAndTwoLiars,
  threeInARow,
  vectorsOf,
} from './known-vectors.ts';

const stream = (seed = 1) => streamOf(seedKey(seed, 0));
const settings = {
  dncFilter: 1,
  dncCoordinates: 100,
  dncIterations: 1,
  clippingRadius: 1,
  clippingIterations: 1,
  smoothing: 0.1,
  smoothingIterations: 3,
};

/** The rule of a text such as "arc+nnm+median". */
function ruleOf(text: string, byzantine: number): RobustRule {
  const names = text.split('+');
  return {
    ...settings,
    name: names.pop(),
    byzantine,
    preAggregate: names.map((name) => ({ name, size: 2, norm: 1.5 })),
  } as unknown as RobustRule;
}
const run = (text: string, byzantine: number, updates: readonly Float32Array[]): Float32Array =>
  aggregateUpdates(ruleOf(text, byzantine), updates, undefined, { stream: stream(), trusted: 0, root: updates[0] });

describe('known vectors', () => {
  test.each(['mda', 'monna', 'meamed', 'dnc', 'smea', 'nnm+trimmed-mean'])(
    '%s gives the mean of the honest five',
    (name) => {
      expectNear(run(name, 2, fiveAndTwoLiars), [1, 2, 3]);
    },
  );

  test('MoNNA follows the update that it trusts, and by default trusts no outlier', () => {
    expectNear(monna(fiveAndTwoLiars.toReversed(), 2), [1, 2, 3]);
    expectNear(monna(fiveAndTwoLiars, 2, 6), [4.66, -2.8, 5.86]);
  });

  test('NNM and ARC', () => {
    mixNeighbours(fiveAndTwoLiars, 2).forEach((mixed, row) =>
      expectNear(mixed, row < 5 ? [1, 2, 3] : [4.66, -2.8, 5.86]),
    );
    expect(mixNeighbours(threeInARow, 1)).toEqual(vectorsOf([2.5, 3.5, 4.5], [2.5, 3.5, 4.5], [5.5, 6.5, 7.5]));
    const clipped = clipAdaptively(fiveAndTwoLiars, 2);
    expect(clipped.slice(0, 5)).toEqual(fiveAndTwoLiars.slice(0, 5));
    for (const row of clipped.slice(5)) expectNear(row, [2.270095445864, -2.270095445864, 2.270095445864]);
  });

  test('CAF ends although an update without weight lies far along the axis of the others', () => {
    // Scaled by the last update, a step would take about 10⁻¹⁴ of the others' weight.
    const updates = vectorsOf([1e-6], [2e-6], [3e-6], [9e-6], [60]);
    expect(run('caf', 2, updates)[0]).toBeGreaterThan(1e-6);
    expect(run('caf', 2, updates)[0]).toBeLessThan(3e-6);
  });

  test('FLTrust', () => {
    const root = Float32Array.of(1, 2, 3);
    const scores = [1, 0.99859985, 0.99786401, 0.99919113, 0.99926838, 0.3086067, 0.3086067];
    expectNear(new Float32Array(trustScores(fiveAndTwoLiars, root)), scores);
    expectNear(flTrust(fiveAndTwoLiars, root), [1.123158440125, 1.541171232762, 2.905772782963]);
    expectNear(flTrust(vectorsOf([-1, -2, -3], [0, 0, 0]), root), [0, 0, 0]);
  });

  test('Bulyan', () => {
    const line = Array.from({ length: 9 }, (_, i) => [1 + 0.1 * i, 2 - 0.05 * i, 3 + 0.02 * i]);
    const rows = [...line, [100, 100, 100], [-100, 50, 0]];
    expectNear(bulyan(vectorsOf(...rows), 2), [1.4, 1.8, 3.08]);
    // Evenly spaced points tie, and rounding decides the order. As whole numbers they tie exactly, and the lower place
    // wins.
    expect(bulyanSelection(vectorsOf(...rows.map((row) => row.map((value) => Math.round(100 * value)))), 2)).toEqual([
      3, 5, 4, 2, 6, 1, 7,
    ]);
  });

  test('outlier scores are the squared projections on the first principal axis', () => {
    expectNear(new Float32Array(outlierScores(vectorsOf([8, 0], [4, 1], [4, -1], [4, 0]), stream())), [
      9 / 12,
      1 / 12,
      1 / 12,
      1 / 12,
    ]);
  });
});

const recorded = readFileSync(new URL('byzfl-answers.txt', import.meta.url), 'utf8')
  .trim()
  .split(/\n(?=liars)/u);

test.each(recorded.map((text, place) => [place, text] as const))(
  'ByzFL gives the same for set %i (ask-byzfl.py)',
  (_, text) => {
    const [first, ...lines] = text
      .split('\n')
      .map((line) => line.split(' '))
      .map(([name, ...rest]) => [name!, rest.map(Number)] as const);
    const liars = first![1][0]!;
    const updates = vectorsOf(...lines.filter(([name]) => name === 'update').map(([, values]) => values));
    const rehearse = (forged: Float32Array) =>
      run('nnm+trimmed-mean', liars, [...updates, ...Array.from({ length: liars }, () => forged)]);
    expect(lines).toHaveLength(updates.length + 40);
    for (const [name, expected] of lines.slice(updates.length)) {
      const found =
        name === 'optimal-alie' || name === 'optimal-ipm'
          ? optimised(name, updates, 20, rehearse).line.forged
          : run(name, liars, updates);
      expect.soft([...found], name).toEqual(expected.map((value) => expect.closeTo(value, 5)));
    }
  },
);

describe('properties', () => {
  test('MDA finds the least diameter of all subsets', async () => {
    await fc.assert(
      fc.property(drawnUpdates(3), fc.nat(), (updates, drawn) => {
        const [rows, liars] = [distanceRows(updates), drawn % Math.ceil(updates.length / 2)];
        const diameter = (places: number[]) => Math.max(...places.flatMap((a) => places.map((b) => rows[a]![b]!)));
        const all = Array.from({ length: 1 << updates.length }, (_, bits) =>
          [...updates.keys()].filter((place) => (bits >> place) & 1),
        );
        const found = leastDiameterSubset(updates, liars);
        expect(found).toHaveLength(updates.length - liars);
        expect(diameter(found)).toBe(Math.min(...all.filter(({ length }) => length === found.length).map(diameter)));
      }),
      { numRuns: 40 },
    );
  });

  test.each([
    'bulyan',
    'mda',
    'monna',
    'meamed',
    'fltrust',
    'signguard',
    'caf',
    'smea',
    'static-clipping+average',
    'nnm+median',
    'arc+average',
    'bucketing+median',
  ])('liars of any size move %s by no more than a diameter of the honest', async (name) => {
    await fc.assert(
      fc.property(attackedUpdates(11), ({ honest, liars }) => {
        expect(normOf(run(name, liars.length, [...honest, ...liars]))).toBeLessThanOrEqual(
          3 * Math.sqrt(honest[0]!.length),
        );
      }),
      { numRuns: 25 },
    );
  });

  test('CAF drops a near liar although rounding hides it behind two distant ones', () => {
    const values = [...Array.from({ length: 14 }, () => 0), -13_139.628, -2.4817454978980166e38, -2.484318930028528e38];
    const updates = values.map((value) => Float32Array.of(0, value));
    expectNear(run('caf', 3, updates), [0, 0]);
  });

  test.each(aggregationRuleNames.slice(1))(
    '%s after any step keeps what all agree on, of the fewest updates that it serves',
    (name) => {
      for (const steps of ['', 'nnm+', 'arc+', 'static-clipping+', 'bucketing+', 'bucketing+arc+nnm+']) {
        for (const [liars, value] of [
          [0, 0.5],
          [1, 0],
          [2, -0.25],
        ] as const) {
          const updates = Array.from({ length: leastUpdates(ruleOf(steps + name, liars)) }, () =>
            Float32Array.of(value, value),
          );
          expectNear(run(steps + name, liars, updates), [value, value]);
        }
      }
    },
  );

  test('bucketing puts each update into one bucket, by the draws', () => {
    const units = Array.from({ length: 7 }, (_, place) => new Float32Array(7).fill(1, place, place + 1));
    const members = (seed: number) =>
      bucketMeans(units, 3, stream(seed)).map((mean) => [...mean.keys()].filter((at) => mean[at]! > 0));
    expect(members(1).map(({ length }) => length)).toEqual([3, 3, 1]);
    expect(members(1).flat().sort()).toEqual([...units.keys()]);
    expect(members(2)).not.toEqual(members(1));
  });
});

describe('among noisy updates', () => {
  const honest = Array.from({ length: 12 }, (_, seed) => gaussian(1_000, 1, 1, stream(seed)));
  const flipped = honest.slice(0, 4).map((update) => update.map((value) => -value));

  test('DnC finds flipped ones in a tenth of the coordinates, and keeps some where iterations drop all', () => {
    expect(run('dnc', 4, [...flipped, ...honest])).toEqual(meanAt(honest, [...honest.keys()]));
    expectWithin(
      divideAndConquer(honest, { byzantine: 5, dncFilter: 2, dncCoordinates: 2, dncIterations: 20 }, stream()),
      honest,
    );
  });

  test.each([
    ['flipped', -1],
    ['long', 4],
    ['short', 0.05],
  ])('SignGuard gives %s ones no weight', (_, factor) => {
    const marked = honest.slice(0, 4).map((update) => update.map((value) => factor * value).fill(1, 0, 1));
    const result = run('signguard', 4, [...marked, ...honest.map((update) => update.slice().fill(0, 0, 1))]);
    expect(result[0]).toBe(0);
    expect(result.reduce((sum, value) => sum + value) / 1_000).toBeCloseTo(1, 1);
  });
});
