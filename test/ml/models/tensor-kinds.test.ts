/** The values that each kind of tensor gets after a step. test/ml/pairs tries them in whole trainings. */
import { expect, test } from 'vitest';
import type { Model } from '../../../src/ml/models/models.ts';
import {
  encodeDifference,
  faultOfTensors,
  namesVariance,
  settleModel,
  untrainedTensorsOf,
} from '../../../src/ml/models/tensor-kinds.ts';

const marks = [
  {},
  { kind: 'frozen' },
  { kind: 'statistic' },
  { kind: 'variance' },
  { kind: 'counter' },
  { sameAs: '0' },
] as const;
const model: Model = {
  name: 'process',
  inputs: 1,
  classes: 1,
  tensors: marks.map((mark, place) => ({ name: String(place), shape: [], ...mark })),
};

test('each kind takes a change in its own way', () => {
  const before = Float32Array.of(1, 1, 1, 1, 1, 1);
  const update = encodeDifference(untrainedTensorsOf(model), Float32Array.of(-3, -3, -3, -3, 999_999.25, 7));
  expect(Math.max(...update)).toBeLessThan(64);
  const after = before.map((value, at) => value + update[at]!);
  expect([...settleModel(model, before, after, () => update)]).toEqual([-2, 1, -2, 0.5, 1_000_000, -2]);
});

test('a name tells a variance from what may be negative', () => {
  const variances = ['bn.running_var', 'movingVariance', 'var', 'variance2'];
  expect([...variances, 'log_var', 'logVar', 'covariance', 'var.mean'].filter(namesVariance)).toEqual(variances);
});

test.each(['missing', 'tied', 'longer'])('a tie to the tensor "%s" is a fault', (sameAs) => {
  expect(
    faultOfTensors([
      { name: 'longer', shape: [3] },
      { name: 'tied', shape: [2], sameAs },
    ]),
  ).toContain('sameAs of "tied"');
});
