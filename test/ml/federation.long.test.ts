import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { findDataset } from '../../src/ml/data/datasets.ts';
import { runFederation } from './federation.ts';

const folder = process.env['ORRERY_DATA'];

/** Forty workers have twenty rounds to pass the goal, as in the main scenario, but without the network. */
function expectToPass(name: string, goal: number): void {
  const seed = 1;
  const dataset = findDataset(name)!;
  const files = new Map(dataset.files.map((file) => [file, new Uint8Array(readFileSync(join(folder ?? '', file)))]));
  const data = dataset.load({ files, gunzip: (bytes) => gunzipSync(bytes), seed });
  const model = { name: 'mlp', inputs: 784, hidden: 100, classes: 10 } as const;
  const { accuracies } = runFederation({ model, data, seed, workers: 40, rounds: 20, goal });
  expect(accuracies.at(-1)).toBeGreaterThan(goal);
}

test('digits: forty workers pass 95 % within twenty rounds', () => {
  expectToPass('digits', 0.95);
});

const present = folder !== undefined && findDataset('mnist')!.files.every((file) => existsSync(join(folder, file)));

test.skipIf(!present)('MNIST: forty workers pass 90 % within twenty rounds (needs files of ORRERY_DATA)', () => {
  expectToPass('mnist', 0.9);
});
