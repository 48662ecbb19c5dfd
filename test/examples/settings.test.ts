/** The files of examples/settings are valid, have no key without effect, and do what they expect. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { readStudy } from '../../src/analysis/study/study-file.ts';
import { readNodeConfiguration } from '../../src/live/service/configuration/node-configuration.ts';
import { runScenario, scenarioOf } from '../../src/testing/run-scenario.ts';
import { needs, python } from '../support/python.ts';
import { sampled } from '../support/sampled.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const folder = join(repositoryRoot, 'examples', 'settings');
const study = 'rules-against-attacks.yaml';
const flowerApp = join('flower', 'regression.yaml');
const pythonTrainer = 'python-trainer.yaml';
const ownersTrainer = 'clinics-with-a-trainer.yaml';
const scenarios = globSync('**/*.yaml', { cwd: folder, exclude: ['nodes', study] }).sort();
const withoutPython = scenarios.filter((file) => ![flowerApp, pythonTrainer, ownersTrainer].includes(file));

test.each(scenarios)('%s has no key without effect', async (file) => {
  expect((await scenarioOf(join(folder, file))).idleKeys).toEqual([]);
});

test.each(sampled(withoutPython, 8))('%s passes', async (file) => {
  expect(await runScenario(join(folder, file))).toMatchObject({ verdict: 'pass', findings: [] });
});

test.for([
  { file: pythonTrainer, library: 'numpy', set: { 'training.trainer': `${python} softmax.py` } },
  { file: ownersTrainer, library: 'opacus', set: { 'owner.trainer': `${python} linear.py` } },
  { file: flowerApp, library: 'flwr', set: {} },
])('$file passes (needs $library)', async ({ file, library, set }, context) => {
  needs(context, library);
  expect(await runScenario(join(folder, file), { set })).toMatchObject({ verdict: 'pass', findings: [] });
});

test('every value of the study gives a scenario without a key that has no effect', async () => {
  const read = await readStudy({ file: join(folder, study), overrides: [], grid: 'full' });
  expect(read).toMatchObject({ kind: 'read' });
  const { scenario, axes } = parse(readFileSync(join(folder, study), 'utf8'));
  for (const { set } of [...axes.rule.values, ...axes.attack.values]) {
    expect((await scenarioOf(join(folder, scenario), { set })).idleKeys).toEqual([]);
  }
});

test.each(globSync('nodes/*.yaml', { cwd: folder }))('%s is the configuration of a node', async (file) => {
  const read = await readNodeConfiguration({ file: join(folder, file), flags: {}, environment: {}, hostname: 'here' });
  expect(read).toMatchObject({ kind: 'read' });
});
