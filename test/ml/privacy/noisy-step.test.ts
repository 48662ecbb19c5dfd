/** The size of a step of DP-SGD and of its noise. On rows of zeros, only the two biases of a softmax have a gradient. */
import { expect, test } from 'vitest';
import { seedKey } from '../../../src/kernel/draws.ts';
import { trainPrivately } from '../../../src/ml/privacy/dp-sgd.ts';
import { streamOf } from '../../../src/ml/streams.ts';

const inputs = 1_000;
const model = { name: 'softmax', inputs, classes: 2 };
const data = {
  channels: 1,
  height: 1,
  width: inputs,
  classes: 2,
  values: new Float32Array(5 * inputs),
  labels: new Uint8Array(5),
};

function train(settings) {
  const privacy = { clip: 0.5, samplingRate: 0.5, steps: 1, rowsOfPersons: [1, 1, 1, 2], ...settings };
  return trainPrivately(model, new Float32Array(2 * inputs + 2), data, { rate: 1, momentum: 0 }, privacy);
}

test('the clipped sum is divided by the expected number of persons, although all four are drawn', () => {
  const { weights, loss, accuracy } = train({ noiseMultiplier: 0, entropy: (bytes) => new Uint8Array(bytes) });
  // A gradient of (−1/2, 1/2) is clipped to the norm 1/2.
  const step = (4 * (0.5 / Math.SQRT2)) / 2;
  expect([weights[0], weights[1], loss, accuracy]).toEqual([expect.closeTo(step, 5), expect.closeTo(-step, 5), 0, 0]);
});

test('each step adds fresh noise of the multiplier times the clipping norm to every weight', () => {
  const random = streamOf(seedKey(1, 0));
  const { weights } = train({
    noiseMultiplier: 2,
    steps: 4,
    entropy: (bytes) => new Uint8Array(bytes).map(() => 256 * random()),
  });
  // Four steps have the deviation √4 · 2 · 0.5 / 2 = 1. The standard error of its estimate is 0.016.
  expect(Math.hypot(...weights.subarray(2)) / Math.sqrt(2 * inputs)).toBeCloseTo(1, 1);
});
