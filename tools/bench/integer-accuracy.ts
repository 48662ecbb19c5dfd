/**
 * What the contracts `softmax` and `mlp` learn beside the float models, on each built-in data set whose files are in a
 * data folder.
 */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { featuresPerSample, type DatasetSplit } from '../../src/ml/data/dataset.ts';
import { datasets, type DatasetDefinition } from '../../src/ml/data/datasets.ts';
import { firstWeights } from '../../src/ml/models/first-weights.ts';
import { networkOf } from '../../src/ml/models/network.ts';
import { evaluateNetwork } from '../../src/ml/training/evaluation.ts';
import { trainNetwork } from '../../src/ml/training/training.ts';
import { gunzipData } from '../../src/platform/gunzip.ts';
import { accuracyOf, jobDefaults, makeJob } from '../../src/protocols/market/work-proof/kinds.ts';
import { stateAfter } from '../../src/protocols/market/work-proof/training.ts';
import { dataFoldersOf, splitFolders } from '../../src/scenario/data/data-folders.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const epochs = bySize(16, 1);
type Kind = 'softmax' | 'mlp';

function splitOf({ files: names, load }: DatasetDefinition): DatasetSplit | undefined {
  const files = new Map(
    names.flatMap((name) => {
      const path = splitFolders(dataFoldersOf(process.env))
        .map((folder) => join(folder, name))
        .find((one) => existsSync(one));
      return path === undefined ? [] : [[name, new Uint8Array(readFileSync(path))] as const];
    }),
  );
  return files.size < names.length ? undefined : load({ files, gunzip: gunzipData, seed: 1 });
}

function inIntegers(kind: Kind, { train, test }: DatasetSplit, seed: number): number {
  const { work, state } = makeJob(kind, { seed, data: train });
  return accuracyOf(stateAfter(work, state, { first: 0, steps: epochs * work.batches.length }), test)!;
}

function inFloats(kind: Kind, { train, test }: DatasetSplit, seed: number): number {
  const { batch, hidden, rate } = jobDefaults;
  const shape = { inputs: featuresPerSample(train), classes: train.classes };
  const model = kind === 'mlp' ? { name: kind, hidden, ...shape } : { name: kind, ...shape };
  const options = { seed, worker: 'worker-00', round: 1, epochs, batch, rate, momentum: 0 };
  const { weights } = trainNetwork(networkOf(model), firstWeights(model, seed), train, options);
  return evaluateNetwork(networkOf(model), weights, test).accuracy;
}

/** Each repetition has its own seed for the first weights and the order of the samples. */
export function integerAccuracyFigures(repeat: number): readonly Figure[] {
  return firstIfTiny(datasets).flatMap((dataset) => {
    const split = splitOf(dataset);
    if (split === undefined) return [];
    const ways = Object.entries({ integers: inIntegers, floats: inFloats });
    return (['softmax', 'mlp'] as const).flatMap((kind) =>
      ways.map(([way, learn]) => ({
        name: 'integer-accuracy',
        what: `${dataset.name}, ${kind} in ${way}`,
        unit: '%',
        digits: 1,
        spread: spreadOf(Array.from({ length: repeat }, (_, index) => 100 * learn(kind, split, index + 1))),
      })),
    );
  });
}
