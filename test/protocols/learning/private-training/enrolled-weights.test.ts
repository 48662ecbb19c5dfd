/** The weights of sites with enrolled rows. test/end-to-end/deployed compares whole trainings with their simulation. */
import { expect, test } from 'vitest';
import { makeNodeId } from '../../../../src/kernel/ids.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { enrolledWeightOf } from '../../../../src/protocols/learning/private-training/enrolled-weights.ts';
import {
  trainingOptionsOf,
  trainingSection,
  type TrainingConfig,
} from '../../../../src/protocols/learning/training/options.ts';
import { privacy, publicTable } from '../../../support/learning/private-project.ts';
import { countsOf } from '../../../support/learning/private-stories.ts';
import { decodeSection } from '../../../support/simulations/simulate.ts';

const files = new Map([['public.csv', new TextEncoder().encode(publicTable)]]);

function prepared(words: object): TrainingConfig {
  const section = { dataset: 'csv:public.csv', model: 'softmax', consent: { rows: 'enrolled' }, ...words };
  return trainingOptionsOf({
    training: decodeSection(trainingSection, section, countsOf(3), new BlobStore(sha256Node), files),
  });
}

function declaring(...rows: number[]): object {
  const rowsAt = Object.fromEntries(rows.map((count, index) => [makeNodeId('worker', index), count]));
  return { consent: { rows: 'enrolled', rowsAt } };
}

test.for([
  { words: {}, rows: [200, 4, 1], weights: [200, 4, 1] },
  { words: { secureAggregation: {} }, rows: [200, 4, 1], weights: [200, 4, 1] },
  { words: { privacy }, rows: [200, 4, 1], weights: [200, 4, 1] },
  { words: {}, rows: [1e6, 43_691, 43_689], weights: [43_690, 43_690, 43_689] },
  { words: declaring(131_000, 70, 1), rows: [131_000, 60, 9], weights: [131_000, 60, 1] },
  { words: declaring(800_000, 200_000, 1), rows: [800_000, 200_000, 1], weights: [100_000, 25_000, 1] },
])('sites of $rows rows weigh $weights with $words', ({ words, rows, weights }) => {
  const { enrolledWeights } = prepared(words);
  expect(rows.map((count, index) => enrolledWeightOf(enrolledWeights!, makeNodeId('worker', index), count))).toEqual(
    weights,
  );
});

test('under DP-FedAvg all sites weigh the same', () => {
  const { enrolledWeights, samplesEach } = prepared({
    privacy: { mechanism: 'dp-fedavg', epsilon: 100, noiseMultiplier: 2 },
  });
  expect([enrolledWeights, samplesEach]).toEqual([undefined, 1]);
});

test('SCAFFOLD gets the declared total, or else the share of selected workers', () => {
  const words = { strategy: 'scaffold', selection: { workers: 2 } };
  const { samples, share } = prepared({ ...words, ...declaring(200, 4, 1) }).strategy!;
  expect([samples, share]).toEqual([205, undefined]);
  expect(prepared(words).strategy!.share).toBe(2 / 3);
});

test('under DP-SGD, SCAFFOLD does not divide persons by declared rows', () => {
  const noise = { mechanism: 'dp-sgd', epsilon: 99, noiseMultiplier: 5, samplingRate: '100%' };
  expect(prepared({ strategy: 'scaffold', privacy: noise, ...declaring(200, 4, 1) }).strategy!.share).toBe(1);
});

test('rows are declared for every worker and no other', () => {
  expect(() => prepared(declaring(1, 2))).toThrow('lacks worker-02');
  expect(() => prepared(declaring(1, 2, 3, 4))).toThrow('no such worker');
});
