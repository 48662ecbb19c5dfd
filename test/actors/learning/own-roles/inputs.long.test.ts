/** Each kind of data, model, rule and trainer gives a user's own roles the weights that it gives the built-in ones. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { command } from '../../../support/live/live-run.ts';
import { needs, python } from '../../../support/python.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { flatScenario } from './runs.ts';

const files = {
  'svm.ts': 'examples/own-model/linear-svm.ts',
  'trainer.py': 'scenarios/trainers/numpy_softmax.py',
  'rows.csv': 'test/actors/learning/own-roles/rows.csv',
};

const ownRule = `export const aggregate = (updates, { lastAggregate }) =>
  updates[0].map((_, at) => (updates[1][at] + updates[2][at]) / 2 + 0.5 * (lastAggregate?.[at] ?? 0));`;

/** Grey images of 16 × 16 pixels, as a NumPy file. Those of the second class have a brighter upper half. */
function writeImages(folder: string): void {
  const npy = (type: string, shape: string, bytes: number[]) => {
    const header = `{'descr': '${type}', 'fortran_order': False, 'shape': (${shape}), }`.padEnd(117) + '\n';
    return Buffer.concat([Buffer.from('\x93NUMPY\x01\x00\x76\x00', 'latin1'), Buffer.from(header), Buffer.from(bytes)]);
  };
  const labels = Array.from({ length: 70 }, (_, image) => image % 2);
  const pixels = labels.flatMap((label, image) =>
    Array.from({ length: 256 }, (_, at) => ((at * 37 + image * 101) % 128) + (at < 128 ? 120 * label : 0)),
  );
  writeFileSync(join(folder, 'images.npy'), npy('|u1', '70, 16, 16', pixels));
  writeFileSync(join(folder, 'labels.npy'), npy('|u1', '70,', labels));
}

function makeProject(): string {
  const folder = temporaryFolder();
  for (const [name, path] of Object.entries(files)) copyFileSync(join(repositoryRoot, path), join(folder, name));
  writeFileSync(join(folder, 'rule.ts'), ownRule);
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
  writeImages(folder);
  mkdirSync(join(folder, 'runs'));
  return folder;
}

async function train(folder: string, name: string, scenario: object, ...flags: string[]) {
  const [file, out] = [join(folder, `${name}.yaml`), join(folder, 'runs', name)];
  writeFileSync(file, JSON.stringify(scenario));
  const { verdict } = await command('run', file, '--out', out, '--no-report', ...flags);
  expect([verdict.findings, verdict.verdict]).toEqual([[], 'pass']);
  return { out, hash: verdict.modelHash };
}

const trainer = { model: 'mlp', trainer: `${python} trainer.py` };

test.for([
  ['a model file', { model: './svm.ts' }],
  ['a rule file that reads the last aggregate', { aggregate: './rule.ts' }],
  ['a regression', { label: 'a', predict: 'numbers' }],
  ['images and a cnn', { dataset: 'numpy:images.npy', label: 'labels.npy', model: 'cnn' }],
  ['layers with batch normalisation', { model: { layers: ['dense 6', 'batchnorm', 'relu', 'dense 3'] } }],
  ['a Python trainer', trainer],
] as const)('%s', async ([, training], context) => {
  if ('trainer' in training) needs(context, 'numpy');
  const folder = makeProject();
  const scenario = flatScenario({ training });
  const own = await train(folder, 'own', scenario, '--twice', '--pure');
  const builtIn = await train(folder, 'built-in', {
    name: 'built-in',
    edition: 6,
    nodes: { bootstrap: 1, aggregator: 1, worker: 7, client: 1 },
    training: { ...scenario.training, quorum: '100%' },
    expect: [{ eventually: 'training finished' }],
  });
  expect(own.hash).toBe(builtIn.hash);
  expect((await command('replay', own.out)).exitCode).toBe(0);

  // Whole models take the job `fit`, and differ only by rounding.
  const whole = await train(folder, 'whole', { ...scenario, flat: { sendsModels: true } });
  const lossOf = ({ out }) => JSON.parse(readFileSync(join(out, 'metrics.json'), 'utf8')).evaluation.loss;
  expect(lossOf(whole)).toBeCloseTo(lossOf(own), 4);
});
