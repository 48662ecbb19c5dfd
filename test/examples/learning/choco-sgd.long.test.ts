/** CHOCO-SGD agrees with a plain loop, survives kills, and gives the same model over TCP with fewer bytes. */
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { runScenario, searchScenario } from 'orrery/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { decodeDataset } from '../../../src/ml/data/dataset.ts';
import { floatsOfBytes } from '../../../src/ml/floats.ts';
import { samplesOfSteps } from '../../../src/ml/training/training.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { prepareSections } from '../../../src/scenario/prepare.ts';
import { dataOf, distanceOf, weightsOf } from '../../actors/learning/own-roles/runs.ts';
import { command } from '../../support/live/live-run.ts';
import { needs, python } from '../../support/python.ts';
import { copyWithChange, makeExamplesFolder, readQuietScenario, readScenario, shrinkData } from './examples.ts';

const folder = makeExamplesFolder();

const name = 'choco-sgd';
const small = shrinkData(readQuietScenario(name));

test('agrees with its loop, but not with another gamma or k (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  // With two classes, the two rows of weights move equally far, and rounding would decide what top-k keeps.
  const ofRows = join(import.meta.dirname, '../../actors/learning/own-roles');
  const [rounds, batch, rate] = [8, 4, 0.3];
  const compression = { name: 'top-k', keep: '20%', errorFeedback: false };
  const data = { dataset: 'csv:rows.csv', partition: 'dirichlet', alpha: 2 };
  const training = { ...data, model: 'softmax', rounds, batch, rate, localSteps: 1, momentum: 0, compression };
  const run = await runScenario(
    { ...small, roles: { sharer: join(folder, `${name}.ts`) }, training },
    { folder: ofRows },
  );
  expect(run.findings).toEqual([]);

  const blobs = new BlobStore(sha256Node);
  const prepared = prepareSections(
    run.scenario,
    run.registry,
    { files: run.files, gunzip: gunzipSync },
    blobs,
  ).training;
  const shares = Object.values(prepared.ofNodes).map(({ share }) => decodeDataset(blobs.get(share.train), 'a share'));
  const listBatches = (round: number) =>
    shares.map(({ labels }, peer) => [
      ...samplesOfSteps(labels.length, batch, 1, { seed: prepared.seed, round, worker: `worker-0${peer}` }),
    ]);
  const problem = {
    shares: shares.map(({ values, labels }) => ({ x: [...values], y: [...labels] })),
    batches: Array.from({ length: rounds }, (_, step) => listBatches(step + 1)),
    first: [...floatsOfBytes(blobs.get(prepared.firstWeights))],
    rate,
    gamma: 0.5,
    k: 3,
  };
  const input = JSON.stringify([problem, { ...problem, gamma: 0.49 }, { ...problem, k: 4 }]);
  const output = execFileSync(python, [join(import.meta.dirname, 'choco-sgd.py')], { input, encoding: 'utf8' });
  const [ofPaper, ...ofChanged] = JSON.parse(output).map((model) => distanceOf(model, weightsOf(run)));
  expect(ofPaper).toBeLessThan(1e-5);
  expect(Math.min(...ofChanged)).toBeGreaterThan(1e-4);
});

test('passes as it ships', async () => {
  expect(await runScenario(join(folder, `${name}.yaml`))).toMatchObject({ verdict: 'pass', findings: [] });
});

test('misses its bound if it does not train', async () => {
  const set = { 'training.rate': 0, 'training.rounds': 1 };
  const { findings } = await runScenario(readQuietScenario(name), { folder, set });
  expect(findings).toMatchObject([{ class: 'fail', property: expect.stringMatching(/^atEnd /u) }]);
});

test('survives a guided hunt in which all nodes may be killed at once', async () => {
  const scenario = shrinkData(readScenario(name));
  const chaos = { ...scenario.chaos, atOnce: { sharer: 'all' }, together: '30%' };
  const { hunt, failure } = await searchScenario(
    { ...scenario, chaos },
    { folder, runs: 30, set: { 'training.localSteps': 2 } },
  );
  expect({ hunt, message: failure?.message }).toEqual({ hunt: 'clean', message: undefined });
});

const faults = [{ id: 'gap', at: 'round 3', kill: { sharer: 1 }, restart: '1500ms' }];

test('all copies are up to date again after a kill', async () => {
  const run = await runScenario(small, { folder, faults, set: { 'training.rounds': 14 } });
  expect(run.findings).toEqual([]);
  expect(run.execution.bytesByKind['Missed']).toBeGreaterThan(0);
  expect(dataOf(run, 'copied').filter(({ round }) => round === 14)).toHaveLength(18);
});

test('the invariant finds a peer that adds a difference to an old copy', async () => {
  const copy = copyWithChange(name, 'copy.round === round - 1 ?', 'copy.round < round ?');
  const { findings } = await runScenario(small, { folder: copy, faults });
  expect(findings).toMatchObject([{ property: expect.stringContaining("each copy of a peer's model") }]);
});

test('an attack reaches the differences', async () => {
  const attacked = await runScenario({ ...small, wrap: { sharer: { ids: ['sharer-01'], as: 'alie' } } }, { folder });
  expect(attacked.findings).toEqual([]);
  expect(distanceOf(weightsOf(attacked), weightsOf(await runScenario(small, { folder })))).toBeGreaterThan(1e-3);
});

/** A module that makes a node's process append the size of each write to a TCP socket to a file. */
const makeCounter = (file: string) => `
  import { appendFileSync } from 'node:fs';
  import { Socket } from 'node:net';
  const { write } = Socket.prototype;
  Socket.prototype.write = function (chunk, ...rest) {
    if (this.remotePort !== undefined) appendFileSync(${JSON.stringify(file)}, chunk.length + ' ');
    return write.call(this, chunk, ...rest);
  };`;

test('gives the simulated model over TCP, and its sockets carry only the compressed bytes', async () => {
  // No live node may miss a deadline on a busy machine.
  const copy = copyWithChange(name, "wait: withDefault(Duration, '1s')", "wait: withDefault(Duration, '5m')");
  const [file, sizes] = [join(copy, 'small.yaml'), join(copy, 'sizes.txt')];
  const training = { ...small.training, model: 'mlp', hidden: 2_048, rounds: 3, localSteps: 1 };
  writeFileSync(file, JSON.stringify({ ...small, nodes: { sharer: 3 }, training }));
  async function readModel(world: string, ...flags: string[]) {
    const { verdict } = await command(
      'run',
      file,
      '--world',
      world,
      '--out',
      join(copy, world),
      '--no-report',
      ...flags,
    );
    expect([verdict.findings, verdict.verdict]).toEqual([[], 'pass']);
    return readFileSync(join(copy, world, 'model.safetensors'));
  }
  const simulated = await readModel('sim');
  vi.stubEnv('NODE_OPTIONS', `--import=data:text/javascript,${encodeURIComponent(makeCounter(sizes))}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  expect((await readModel('tcp', '--pack', '3')).equals(simulated)).toBe(true);

  const written = readFileSync(sizes, 'utf8')
    .split(' ')
    .reduce((total, size) => total + Number(size), 0);
  // Three peers send to two neighbours in three rounds, and keep a tenth of 14,338 weights.
  const plainBytes = 18 * 4 * 14_338;
  expect(written).toBeGreaterThan(plainBytes / 10);
  expect(written).toBeLessThan(plainBytes / 5);
});
