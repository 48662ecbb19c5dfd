/** Several providers against one, on data that the defaults were not tuned on. The manual's table has these figures. */

import { existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { selectSamples } from '../../../../src/ml/data/dataset.ts';
import { drawBetween, streamOf } from '../../../../src/ml/streams.ts';
import { accuracyOn } from '../../../../src/protocols/market/posting/layer-model.ts';
import { makeForm, planTableJob } from '../../../../src/protocols/market/posting/planning.ts';
import {
  averageStates,
  bundleOfPiece,
  placesIn,
  stepsOfPiece,
} from '../../../../src/protocols/market/posting/shards.ts';
import { stateAfter } from '../../../../src/protocols/market/work-proof/training.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';

const imagesFile = 't10k-images-idx3-ubyte.gz';
const dataFolder = process.env['ORRERY_DATA']?.split(delimiter).find((one) => existsSync(join(one, imagesFile)));
const manual = readFileSync(join(repositoryRoot, 'docs/reference/topics/market-jobs.md'), 'utf8');

/** Every fifth image trains the model, and another fifth scores it. */
function readMnist() {
  const pixels = new Uint8Array(gunzipSync(readFileSync(join(dataFolder!, imagesFile))).subarray(16));
  const labels = new Uint8Array(gunzipSync(readFileSync(join(dataFolder!, 't10k-labels-idx1-ubyte.gz'))).subarray(8));
  const all = { channels: 1, height: 28, width: 28, classes: 10, mean: 0.13, deviation: 0.31, pixels, labels };
  const fifth = (first: number) => Uint32Array.from({ length: 2_000 }, (_, index) => 5 * index + first);
  return { train: selectSamples(all, fifth(0)), heldOut: selectSamples(all, fifth(4)) };
}

/** Three arms that wind around each other two and a half times. */
function drawSpirals(rows: number) {
  const stream = streamOf(seedKey(rows, 0));
  const labels = Uint8Array.from({ length: rows }, (_, row) => row % 3);
  const points = Array.from(labels, (arm) => {
    const radius = drawBetween(stream, 0, 2.5);
    const angle = 2 * Math.PI * (radius + arm / 3) + drawBetween(stream, -0.4, 0.4);
    return [radius * Math.cos(angle), radius * Math.sin(angle)];
  });
  return { channels: 1, height: 1, width: 2, classes: 3, labels, values: new Float32Array(points.flat()) };
}

/** Takes the steps of all pieces, and averages each round, as providers and the requester do. */
function trainPost({ train, heldOut }, input: object, tuning: string) {
  const job = planTableJob(train, input, tuning, undefined);
  const { sharding, stepGas, steps } = job;
  let state = sharding ? job.state : stateAfter(job, job.state, { first: 0, steps });
  for (let round = 0; round < (sharding?.rounds ?? 0); round += 1) {
    const results = placesIn(sharding, round).map((place) => {
      const work = { ...bundleOfPiece(job, sharding, place), stepGas };
      return stateAfter(work, state, { first: 0, steps: stepsOfPiece(sharding, place) });
    });
    state = averageStates(results)!;
  }
  return { accuracy: accuracyOn(heldOut, state, makeForm(train, input, null))!, gas: steps * stepGas };
}

function expectMatched(title: string, data: object, layers: unknown[]): void {
  const one = trainPost(data, { layers }, 'matched');
  const several = (tuning: string) => [3, 8].map((providers) => trainPost(data, { layers, providers }, tuning));
  const [scaled, matched] = [several('scaled'), several('matched')];
  for (const { accuracy } of matched) expect(accuracy).toBeGreaterThanOrEqual(one.accuracy - 0.02);
  expect(scaled[1]!.accuracy).toBeLessThan(one.accuracy - 0.02);

  const cells = [
    ...[one, ...scaled].map(({ accuracy }) => accuracy.toFixed(3)),
    ...matched.map(({ accuracy, gas }) => `${accuracy.toFixed(3)} (${(gas / one.gas).toFixed(1)} ×)`),
  ];
  expect(manual.split('\n').find((line) => line.startsWith(`| ${title} |`))).toBe(
    `| ${[title, ...cells].join(' | ')} |`,
  );
}

test('two hidden layers learn spirals on several providers as on one', () => {
  expectMatched(
    'two hidden layers, three spirals',
    { train: drawSpirals(1_500), heldOut: drawSpirals(3_000) },
    [32, 32],
  );
});

test.skipIf(dataFolder === undefined)(
  'a CNN learns on several providers as on one (needs MNIST in ORRERY_DATA)',
  () => {
    expectMatched('a CNN, 2,000 images of MNIST', readMnist(), ['conv 8 5 stride=2', 'relu', 'maxpool 2', 'dense 10']);
  },
);
