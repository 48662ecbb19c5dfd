/** Each kind of data, model, rule and trainer gives a user's own roles the weights that it gives the built-in ones. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { command } from '../../../support/live/live-run.ts';
import { needs, python } from '../../../support/python.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { flatScenario, modelOf, resultOf } from './runs.ts';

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
  return folder;
}

async function train(folder: string, scenario: Record<string, unknown>) {
  const run = await runScenario(scenario, { folder, records: [] });
  expect([run.findings, run.verdict]).toEqual([[], 'pass']);
  return run;
}

const trainer = { model: 'mlp', trainer: `${python} trainer.py` };
const layers = ['dense 6', 'batchnorm', 'relu', 'dense 1'];

test.for([
  ['a model file, and a rule file that reads the last aggregate', { model: './svm.ts', aggregate: './rule.ts' }],
  ['a regression by layers with batch normalisation', { label: 'a', predict: 'numbers', model: { layers } }],
  ['images and a cnn', { dataset: 'numpy:images.npy', label: 'labels.npy', model: 'cnn' }],
  ['a Python trainer', trainer],
] as const)('%s', async ([, training], context) => {
  if ('trainer' in training) needs(context, 'numpy');
  const folder = makeProject();
  const scenario = flatScenario({ nodes: { server: 1, device: 3 }, training: { rounds: 2, ...training } });
  const [file, out] = [join(folder, 'own.yaml'), join(folder, 'run')];
  writeFileSync(file, JSON.stringify(scenario));
  // Only a fresh process shows that a stored run does not depend on the modules that its first run has imported.
  const flags = ['--no-report', '--threads', '1', '--pure', ...('aggregate' in training ? ['--twice'] : [])];
  const { verdict: own } = await command('run', file, '--out', out, ...flags);
  expect([own.findings, own.verdict]).toEqual([[], 'pass']);
  expect((await command('replay', out)).exitCode).toBe(0);

  const builtIn = await train(folder, {
    name: 'built-in',
    nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 },
    training: { ...scenario.training, quorum: '100%' },
    expect: [{ eventually: 'training finished' }],
  });
  expect(own.modelHash).toBe(modelOf(builtIn));

  // Whole models take the job `fit`, and differ only by rounding.
  const whole = await train(folder, { ...scenario, flat: { sendsModels: true } });
  const { evaluation } = JSON.parse(readFileSync(join(out, 'metrics.json'), 'utf8'));
  expect(resultOf(whole).evaluation.loss).toBeCloseTo(evaluation.loss, 4);
});
