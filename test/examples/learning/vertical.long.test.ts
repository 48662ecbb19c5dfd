/** The split network of examples/learning/vertical.ts agrees with a plain loop, and survives kills. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { runScenario, searchScenario } from 'orrery/testing';
import { expect, test } from 'vitest';
import { readSafetensors } from '../../../src/ml/models/safetensors-reader.ts';
import { listBatches } from '../../../src/ml/own-jobs/job-rows.ts';
import { readRowList } from '../../actors/learning/own-roles/parties.ts';
import { distanceOf, modelOf, tensorsIn } from '../../actors/learning/own-roles/runs.ts';
import { Project } from '../../deploy/project.ts';
import { readResults } from '../../live/own-roles/project.ts';
import { needs, python } from '../../support/python.ts';
import { sweep } from '../../support/sampled.ts';
import { seedsFrom } from '../../support/simulations/shipped-scenarios.ts';
import { copyWithChange, makeExamplesFolder, readQuietScenario, readScenario } from './examples.ts';

const folder = makeExamplesFolder();

const small = { rounds: 10, batch: 16, rate: 0.3 };

/** A project with a table of seven columns, all of which decide the label. */
function makeProject(): Project {
  const project = new Project();
  const rows = Array.from({ length: 100 }, (_, row) => {
    const numbers = [1, 2, 3, 4, 5, 6, 7].map((column) => Math.sin(row * column * column + column));
    return [...numbers.map((number) => number.toFixed(4)), Number(numbers.reduce((a, b) => a + b) > 0)].join();
  });
  project.write('table.csv', ['a,b,c,d,e,f,g,label', ...rows].join('\n'));
  return project;
}

function shrink(scenario, changes = {}) {
  const training = { ...scenario.training, dataset: 'csv:table.csv', features: 'raw', hidden: 5, ...small, ...changes };
  return { ...scenario, training, expect: scenario.expect.filter((expectation) => !('atEnd' in expectation)) };
}

/** The example itself is loaded, and only the table is the project's. */
const runSmall = (scenario, project, options = {}) =>
  runScenario({ ...scenario, dataFolder: project.folder }, { folder, ...options });

function nestTensors(file: Uint8Array) {
  const nest = ({ shape: [rows, columns], values }) =>
    columns === undefined
      ? [...values]
      : Array.from({ length: rows }, (_, row) => [...values.subarray(row * columns, (row + 1) * columns)]);
  return Object.fromEntries(readSafetensors(file).tensors.map((tensor) => [tensor.name, nest(tensor)]));
}

test('it agrees with its loop, but not with one whose parties step a round late (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const project = makeProject();
  const quiet = readQuietScenario('vertical');
  const run = await runSmall(shrink(quiet, { clientTest: '10%', publicRows: 5 }), project);
  const untrained = await runSmall(shrink(quiet, { rate: 0, rounds: 1 }), project);
  const lines = readRowList(run).flatMap(({ set, line }) => (set === 'train' ? Number(line) : []));
  const batches = seedsFrom(1, small.rounds).map((round) => {
    const input = { seed: 1, round, tag: '', party: {}, settings: { batch: small.batch, steps: 1 } };
    return [...listBatches(input, lines.length)[0]];
  });
  const first = nestTensors(untrained.execution.outcome.modelFile);
  const problem = { table: project.path('table.csv'), lines, batches, first, parties: 3, rate: small.rate };

  const input = JSON.stringify([problem, { ...problem, lag: true }]);
  const output = execFileSync(python, [join(import.meta.dirname, 'vertical.py')], { input, encoding: 'utf8' });
  const model = tensorsIn(run.execution.outcome.modelFile);
  const [ofPaper, ofChanged] = JSON.parse(output).map((expected) =>
    Math.max(...Object.keys(model).map((name) => distanceOf(expected[name], model[name]))),
  );
  expect(ofPaper).toBeLessThan(1e-6);
  expect(ofChanged).toBeGreaterThan(1e-3);
});

test('it passes as it ships, and misses its bound if it does not train', async () => {
  expect(await runScenario(join(folder, 'vertical.yaml'))).toMatchObject({ verdict: 'pass', findings: [] });
  const set = { 'training.rate': 0, 'training.rounds': 1 };
  const { findings } = await runScenario(readQuietScenario('vertical'), { folder, set });
  expect(findings).toMatchObject([{ class: 'fail', property: expect.stringMatching(/^atEnd /u) }]);
});

test.for(sweep(seedsFrom(1, 20), { secondsEach: 0.5, secondsMax: 1.5 }, 'vertical'))(
  'the faults of seed %i change no bit of the model, and other columns change only its rounding',
  async (seed) => {
    const project = makeProject();
    const changes = { columns: { 'party-00': ['g', 'b'] } };
    const run = await runSmall(shrink(readScenario('vertical'), changes), project, { seed });
    const quiet = await runSmall(shrink(readQuietScenario('vertical'), changes), project);
    expect([run.findings, modelOf(run)]).toEqual([[], modelOf(quiet)]);

    const evenly = await runSmall(shrink(readQuietScenario('vertical')), project);
    const [own, usual] = [quiet, evenly].map(
      ({ execution }) => tensorsIn(execution.outcome.modelFile)['layer1.weight'],
    );
    expect(distanceOf(own, usual)).toBeLessThan(1e-6);
  },
);

async function hunt(from: string) {
  const scenario = { ...shrink(readScenario('vertical')), dataFolder: makeProject().folder };
  const chaos = { ...scenario.chaos, atOnce: { server: 'all', party: 'all' }, together: '30%' };
  return searchScenario({ ...scenario, chaos }, { folder: from, runs: 30 });
}

test('it survives a guided hunt in which all nodes may be killed at once', async () => {
  const { hunt: outcome, failure } = await hunt(folder);
  expect({ outcome, message: failure?.message }).toEqual({ outcome: 'clean', message: undefined });
});

test('the hunt finds a party that forgets its layer', async () => {
  const { failure } = await hunt(
    copyWithChange('vertical', "node.save('trained', node.state)", "node.save('trained', untrained)"),
  );
  expect(failure?.message).toContain('a party keeps each step on which the server has built');
});

test('it gives the simulated model over TCP', async () => {
  const project = makeProject();
  const roles = { server: join(folder, 'vertical.ts'), party: join(folder, 'vertical.ts') };
  project.write('small.yaml', JSON.stringify({ ...shrink(readQuietScenario('vertical')), roles }));
  await project.run('run small.yaml --out sim --no-report');
  await project.run('run small.yaml --world tcp --pack 4 --out tcp --no-report');
  expect(Object.keys(readResults(project, 'sim'))).toContain('model.safetensors');
  expect(readResults(project, 'tcp')).toEqual(readResults(project, 'sim'));
  expect(project.read('tcp/dealt-rows.csv')).toBe(project.read('sim/dealt-rows.csv'));
});
