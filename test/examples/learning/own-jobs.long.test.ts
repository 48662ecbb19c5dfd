/** The examples with jobs of their own agree with PyTorch, survive kills, and give the same model over TCP. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { runScenario, searchScenario } from 'orrery/testing';
import { describe, expect, test } from 'vitest';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { decodeDataset } from '../../../src/ml/data/dataset.ts';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { samplesOfSteps } from '../../../src/ml/training/training.ts';
import { addVersion } from '../../../src/platform/model-version.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { prepareSections } from '../../../src/scenario/prepare.ts';
import { distanceOf, tensorsIn } from '../../actors/learning/own-roles/runs.ts';
import { command } from '../../support/live/live-run.ts';
import { needs, python } from '../../support/python.ts';
import { copyWithChange, makeExamplesFolder, readQuietScenario, readScenario, shrinkData } from './examples.ts';

const folder = makeExamplesFolder();

const constants = { rounds: 3, localSteps: 3, batch: 16, rate: 0.1 };

/** The scenario with the Python of the tests. */
function withPython(scenario) {
  const { trainer } = scenario.training;
  return {
    ...scenario,
    training: { ...scenario.training, ...(trainer && { trainer: trainer.replace('python3', python) }) },
  };
}

/** A short training on a small table, whose shares differ in size and labels. */
function shorten(scenario) {
  const small = withPython(shrinkData(scenario));
  return { ...small, training: { ...small.training, ...constants, partition: 'dirichlet', alpha: 1 } };
}

/** The rows of each device. They do not depend on the protocol, so the cheapest one deals them. */
async function readShares({ nodes, training }) {
  const { trainer: _trainer, hidden: _hidden, ...data } = training;
  const words = {
    ...shorten(readQuietScenario('scaffold')),
    nodes,
    training: { ...data, model: 'softmax', rounds: 1 },
  };
  const { scenario, registry, files } = await runScenario(words, { folder });
  const blobs = new BlobStore(sha256Node);
  const { ofNodes, seed, momentum } = prepareSections(
    scenario,
    registry,
    { files, gunzip: gunzipSync },
    blobs,
  ).training;
  return {
    seed,
    momentum,
    shares: Object.values(ofNodes).map(({ share }) => decodeDataset(blobs.get(share.train), 'a share')),
  };
}

/** At a rate of 0, a model stays at its first weights. */
async function readFirstWeights(scenario) {
  const { execution } = await runScenario(scenario, { folder, set: { 'training.rate': 0, 'training.rounds': 1 } });
  const { tensors } = readSafetensors(
    execution.outcome.modelFile ?? execution.outcome.namedModelFiles.get('device-00'),
  );
  return tensors
    .filter(({ name }) => !name.startsWith('predictor/'))
    .map((one) => ({ ...one, values: [...one.values] }));
}

/** What the loop of a paper gets from Orrery: rows, their batches, and the first weights. */
async function readProblem(name: string, scenario) {
  const { shares, seed, momentum } = await readShares(scenario);
  const listBatches = (rows: number, device: number, round: number) => {
    const size = Math.min(constants.batch, rows);
    const key = { seed, round, worker: `worker-0${device}`, ...(name === 'split' && { tag: `0 ${round} ${device}` }) };
    const order = [...samplesOfSteps(rows, size, constants.localSteps, key)];
    return Array.from({ length: constants.localSteps }, (_, step) => order.slice(step * size, (step + 1) * size));
  };
  return {
    algorithm: name,
    ...constants,
    momentum,
    shares: shares.map(({ values, labels }) => ({ x: [...values], y: [...labels] })),
    batches: shares.map(({ labels }, device) => [1, 2, 3].map((round) => listBatches(labels.length, device, round))),
    first: await readFirstWeights(scenario),
  };
}

const names = ['scaffold', 'moon', 'split', 'fedproto'];
const shortRuns = new Map<string, ReturnType<typeof runScenario>>();

/** The simulated run with which both the paper's loop and the live run are compared. */
function runShort(name: string) {
  if (!shortRuns.has(name)) shortRuns.set(name, runScenario(shorten(readQuietScenario(name)), { folder }));
  return shortRuns.get(name)!;
}

/** By example, the models of its loop and of a slightly changed one. One process spares three imports of PyTorch. */
async function runLoops() {
  const problems: object[] = [];
  for (const name of names) {
    const problem = await readProblem(name, shorten(readQuietScenario(name)));
    problems.push(...[1, 1.1].map((strength) => ({ ...problem, strength })));
  }
  const input = JSON.stringify(problems);
  const output = execFileSync(python, [join(import.meta.dirname, 'own-jobs-papers.py')], {
    input,
    encoding: 'utf8',
    maxBuffer: Infinity,
  });
  const models = JSON.parse(output);
  return Object.fromEntries(names.map((name, index) => [name, models.slice(2 * index, 2 * index + 2)]));
}

let loops: ReturnType<typeof runLoops> | undefined;

describe.for(names)('%s', (name) => {
  const isInPython = name === 'fedproto';
  const needing = isInPython ? ' (needs PyTorch)' : '';
  const requirePython = (context) => isInPython && needs(context, 'torch');

  test('agrees with its loop, but not with a slightly changed one (needs PyTorch)', async (context) => {
    needs(context, 'torch');
    const run = await runShort(name);
    expect(run.findings).toEqual([]);
    const ofLoops = await (loops ??= runLoops());

    const { modelFile, namedModelFiles } = run.execution.outcome;
    const readTensors = (model: string) => tensorsIn(model === 'model' ? modelFile : namedModelFiles.get(model));
    const measureDistance = (models) =>
      Math.max(
        ...Object.entries(models).flatMap(([model, tensors]) =>
          Object.entries(tensors).map(([tensor, values]) => distanceOf(values, readTensors(model)[tensor])),
        ),
      );
    const [ofPaper, ofChanged] = ofLoops[name].map(measureDistance);
    expect(ofPaper).toBeLessThan(2e-6);
    expect(ofChanged).toBeGreaterThan(2e-5);
  });

  test(`passes as it ships, and misses its bound if it does not train${needing}`, async (context) => {
    requirePython(context);
    expect(await runScenario(withPython(readScenario(name)), { folder })).toMatchObject({
      verdict: 'pass',
      findings: [],
    });
    const set = { 'training.rate': 0, 'training.rounds': 1 };
    const { findings } = await runScenario(withPython(readQuietScenario(name)), { folder, set });
    expect(findings).toMatchObject([{ class: 'fail', property: expect.stringMatching(/^atEnd /u) }]);
  });

  // All but split learning train a round again after a restart. That is why their examples are strategies.
  test(`is judged by the laws in a guided hunt in which all nodes may be killed at once${needing}`, async (context) => {
    requirePython(context);
    const scenario = shorten(readScenario(name));
    const chaos = { ...scenario.chaos, until: '2s', atOnce: { server: 'all', device: 'all' }, together: '30%' };
    const { hunt, failure } = await searchScenario({ ...scenario, chaos }, { folder, runs: 40 });
    const found = ['found', expect.stringContaining('no state is ahead of its model')];
    expect([hunt, failure?.message]).toEqual(name === 'split' ? ['clean', undefined] : found);
  });

  test(`gives the simulated model over TCP${needing}`, async (context) => {
    requirePython(context);
    // No live node may miss a deadline on a busy machine.
    const copy = copyWithChange(name, "wait: withDefault(Duration, '1s')", "wait: withDefault(Duration, '5m')");
    const scenario = shorten(readQuietScenario(name));
    const [file, out] = [join(copy, 'small.yaml'), join(copy, 'tcp')];
    writeFileSync(file, JSON.stringify(scenario));
    // The last node has a process of its own, unless that would start PyTorch once more.
    const pack = String(scenario.nodes.device + (isInPython ? 1 : 0));
    const { verdict } = await command('run', file, '--world', 'tcp', '--pack', pack, '--out', out, '--no-report');
    expect([verdict.findings, verdict.verdict]).toEqual([[], 'pass']);

    const { findings, execution } = await runShort(name);
    const { modelFile, namedModelFiles } = execution.outcome;
    expect(findings).toEqual([]);
    expect(readFileSync(join(out, isInPython ? 'trained-models/device-01.safetensors' : 'model.safetensors'))).toEqual(
      Buffer.from(addVersion(isInPython ? namedModelFiles.get('device-01') : modelFile)),
    );
  });
});
