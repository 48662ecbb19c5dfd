/** The attacks on updates that are made here, where it is known what they contain. */
import { describe, expect, it } from 'vitest';
import { selectSamples, type Dataset } from '../../../src/ml/data/dataset.ts';
import { drawDigits } from '../../../src/ml/data/digits.ts';
import { dot, errorsUnder, rowsOf, unitsOf, type View } from '../../../src/ml/leakage/first-layer.ts';
import { bestMatches, reconstruct } from '../../../src/ml/leakage/inversion.ts';
import { measureLeakage } from '../../../src/ml/leakage/leakage.ts';
import { commonBasis, membershipLeak, membershipScores } from '../../../src/ml/leakage/membership.ts';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import { networkOf, type Network } from '../../../src/ml/models/network.ts';
import { trainNetwork } from '../../../src/ml/training/training.ts';

const { train, test } = drawDigits(1, 400, 300);
const softmax = networkOf({ name: 'softmax', inputs: 784, classes: 10 });
const mlp = networkOf({ name: 'mlp', inputs: 784, hidden: 16, classes: 10 });
const shardOf = (first: number, count: number): Dataset =>
  selectSamples(
    train,
    Array.from({ length: count }, (_, row) => first + row),
  );

function viewOf(network: Network, shard: Dataset, more: { epochs?: number; momentum?: number } = {}): View {
  const weights = firstWeights(network.model, 1);
  const options = { seed: 1, worker: 'worker-00', round: 1, epochs: 1, batch: 32, rate: 0.1, momentum: 0, ...more };
  const trained = trainNetwork(network, weights, shard, options).weights;
  return {
    weights: new Float64Array(weights),
    update: new Float64Array(trained).map((value, index) => value - weights[index]!),
  };
}

describe.each([
  ['softmax', softmax],
  ['mlp', mlp],
] as const)('an update of %s from one row', (_, network) => {
  const shard = shardOf(7, 1);
  const [row] = rowsOf(shard, [0]);

  it.each([{}, { epochs: 3, momentum: 0.9 }])('gives every pixel back, with %o', (options) => {
    const guesses = reconstruct(network, viewOf(network, shard, options).update);
    const pixelsOf = (guess: Float64Array) =>
      Array.from(guess, (value) => Math.abs(Math.round(255 * (value * train.deviation + train.mean))));
    expect(guesses.length).toBeGreaterThan(3);
    for (const guess of guesses) expect(pixelsOf(guess)).toEqual([...train.pixels.subarray(7 * 784, 8 * 784)]);
  });

  it('is the gradient that the membership attack computes', () => {
    const view = viewOf(network, shard);
    const errors = errorsUnder(network, view.weights)(row!);
    for (const [index, { bias }] of unitsOf(network.dense[0]!, view.update).entries()) {
      expect(bias).toBeCloseTo(-0.1 * errors[index]!, 6);
    }
    expect(membershipScores(network, [view], [row!], [])[0]).toBeCloseTo(1, 6);
  });
});

describe('the scores of membership', () => {
  it('are those of the ROC curve, where a tie counts half', () => {
    expect(membershipLeak([3, 4], [1, 2])).toEqual({ auc: 1, tpr: 1, advantage: 1 });
    expect(membershipLeak([1, 2], [3, 4])).toEqual({ auc: 0, tpr: 0, advantage: 0 });
    expect(membershipLeak([1, 1], [1, 1, 1])).toEqual({ auc: 0.5, tpr: 0, advantage: 0 });
    expect(membershipLeak([4, 2], [2, 1])).toEqual({ auc: 0.875, tpr: 0.5, advantage: 0.5 });
  });

  it('allow one false positive in a hundred', () => {
    expect(
      membershipLeak(
        [99.5, 98.5, 97.5, 0],
        Array.from({ length: 100 }, (_, score) => score),
      ).tpr,
    ).toBe(0.5);
  });
});

it('the common directions are orthonormal, and a repeated row adds none', () => {
  const basis = commonBasis(rowsOf(test, [0, 1, 1, 2, 3]), 4);
  expect(basis).toHaveLength(3);
  for (const a of basis) for (const b of basis) expect(dot(a, b)).toBeCloseTo(Number(a === b), 9);
});

it('a match ignores brightness, contrast and sign', () => {
  const row = Float64Array.of(1, 2, 4, 8);
  expect(bestMatches([Float64Array.of(5, 5, 5, 5), row.map((value) => 3 - 2 * value)], [row])[0]).toBeCloseTo(1, 12);
  expect(bestMatches([], [row])).toEqual([0]);
});

describe('what leaks', () => {
  const victims = (rows: number, count: number, trainedOn: number) =>
    Array.from({ length: count }, (_, index) => ({
      shard: shardOf(index * rows, rows),
      views: [viewOf(softmax, shardOf(trainedOn + index * rows, rows))],
    }));

  it('is the membership of nearly every row that made the update', () => {
    const { auc, tpr, rows } = measureLeakage(softmax, victims(20, 10, 0), test)!;
    expect(rows).toBe(200);
    expect(auc).toBeGreaterThan(0.98);
    expect(tpr).toBeGreaterThan(0.8);
  });

  // The AUC of 200 against 200 guesses has a standard deviation of 0.03.
  it('is nothing if other rows with the same labels made it', () => {
    const { auc, recovered, similarity, control } = measureLeakage(softmax, victims(20, 10, 200), test)!;
    expect(Math.abs(auc - 0.5)).toBeLessThan(0.09);
    expect(recovered).toBe(0);
    expect(Math.abs(similarity - control)).toBeLessThan(0.03);
  });

  it('is every image of workers with one row, which public images only resemble', () => {
    const { recovered, similarity, baseline, control } = measureLeakage(softmax, victims(1, 10, 0), test)!;
    expect(recovered).toBe(1);
    expect(similarity).toBeCloseTo(1, 6);
    expect(Math.max(baseline, control)).toBeLessThan(0.6);
  });

  it('is nothing in an update of zeros, and unknown without strangers', () => {
    const [
      {
        shard,
        views: [view],
      },
    ] = victims(10, 1, 0) as [ReturnType<typeof victims>[number]];
    const zeros = [{ shard, views: [{ ...view!, update: view!.update.map(() => 0) }] }];
    expect(measureLeakage(softmax, zeros, selectSamples(test, [0, 1, 2]))).toMatchObject({
      auc: 0.5,
      tpr: 0,
      similarity: 0,
      rows: 2,
    });
    expect(measureLeakage(softmax, zeros, selectSamples(test, [0]))).toBeNull();
  });
});
