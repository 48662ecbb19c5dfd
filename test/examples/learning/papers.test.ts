/** Each example gives the models of its loop in papers.py, which gets only rows and first weights from Orrery. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { decodeDataset } from '../../../src/ml/data/dataset.ts';
import { floatsOfBytes } from '../../../src/ml/floats.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { prepareSections } from '../../../src/scenario/prepare.ts';
import { distanceOf, weightsIn } from '../../actors/learning/own-roles/runs.ts';
import { needs, python } from '../../support/python.ts';
import { makeExamplesFolder, readQuietScenario, shrinkData } from './examples.ts';

const folder = makeExamplesFolder();

const constants = { rounds: 6, rate: 0.3, steps: 3 };

/** A batch holds a whole share, so the order of the rows cannot matter. */
function runWithWholeBatches(name: string, changes = {}) {
  const scenario = shrinkData(readQuietScenario(name));
  const { aggregate: _aggregate, byzantine: _byzantine, localSteps: _localSteps, ...training } = scenario.training;
  const { rounds, rate, steps } = constants;
  // Shares of unequal sizes and labels let a wrong weighting show.
  const partition = name === 'ifca' ? {} : { partition: 'dirichlet', alpha: 1 };
  const settings = { rounds, rate, localEpochs: steps, batch: 1_000, momentum: 0, ...partition, ...changes };
  return runScenario({ ...scenario, training: { ...training, ...settings } }, { folder });
}

function readModels({ execution: { outcome } }) {
  const files = [...(outcome.namedModelFiles ?? []), ...(outcome.modelFile ? [['model', outcome.modelFile]] : [])];
  return Object.fromEntries(files.map(([name, file]) => [name, [...weightsIn(file)]]));
}

function readInputs({ scenario, registry, files }) {
  const blobs = new BlobStore(sha256Node);
  const { training } = prepareSections(scenario, registry, { files, gunzip: gunzipSync }, blobs);
  const rows = Object.values(training.ofNodes).map(({ share }) => decodeDataset(blobs.get(share.train), 'a share'));
  return {
    shares: rows.map(({ values, labels }) => ({ x: [...values], y: [...labels] })),
    first: [[...floatsOfBytes(blobs.get(training.firstWeights))]],
  };
}

/** At a rate of 0, the models of the clusters stay as they were drawn. */
async function readFirstClusters() {
  const models = readModels(await runWithWholeBatches('ifca', { rate: 0, rounds: 1 }));
  return [models['cluster-0'], models['cluster-1']];
}

test.for([
  { name: 'hierarchical', own: { period: 2, edges: 3 }, changed: { period: 3 }, count: 1 },
  { name: 'd-psgd', own: {}, changed: { side: 0.3 }, count: 1 },
  { name: 'push-sum', own: {}, changed: { shortcut: 3 }, count: 1 },
  { name: 'ifca', own: {}, changed: { rate: 0.29 }, count: 2 },
  { name: 'ditto', own: { strength: 0.1 }, changed: { strength: 0.11 }, count: 9 },
])(
  '$name agrees with its loop, but not with $changed (needs NumPy)',
  async ({ name, own, changed, count }, context) => {
    needs(context, 'numpy');
    const run = await runWithWholeBatches(name);
    expect(run.findings).toEqual([]);
    const problem = { algorithm: name, ...readInputs(run), ...constants, ...own };
    if (name === 'ifca') problem.first = await readFirstClusters();

    const input = JSON.stringify([problem, { ...problem, ...changed }]);
    const output = execFileSync(python, [join(import.meta.dirname, 'papers.py')], { input, encoding: 'utf8' });
    const [ofPaper, ofChanged] = JSON.parse(output);
    const models = readModels(run);
    const measureDistance = (expected) =>
      Math.max(...Object.keys(expected).map((model) => distanceOf(expected[model], models[model])));
    expect(Object.keys(ofPaper)).toHaveLength(count);
    expect(measureDistance(ofPaper)).toBeLessThan(1e-5);
    expect(measureDistance(ofChanged)).toBeGreaterThan(1e-4);
  },
);
