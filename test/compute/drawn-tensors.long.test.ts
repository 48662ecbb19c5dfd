/** A model file that is loaded in a fresh process has the score that its training stated, whatever was drawn. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readSafetensors } from '../../src/ml/models/safetensors-reader.ts';
import { SiteProject } from '../support/learning/site-project.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { needs, python, pythonEnvironment } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const storedFolder = join(repositoryRoot, 'test/compatibility/stored/drawn-tensors');

class DrawnProject extends TrainerProject {
  constructor(script: string, training: object = {}) {
    super({ trainer: `"${python}" ${script}`, dataset: 'numpy:rows.npz', quorum: '100%', ...training });
    cpSync(join(import.meta.dirname, 'drawn'), this.folder, { recursive: true });
    cpSync(storedFolder, this.folder, { recursive: true });
    this.python('make_rows.py');
  }

  python(...words: string[]): string {
    return execFileSync(python, ['-B', ...words], {
      cwd: this.folder,
      env: pythonEnvironment,
      encoding: 'utf8',
      stdio: 'pipe',
    });
  }

  load(...words: string[]) {
    return JSON.parse(this.python(...words));
  }

  /** Runs the training, and returns a matcher of the loss that it states. */
  async train(...words: string[]) {
    const run = await this.run(...words);
    if (run.verdict !== 'pass') throw new Error(run.stderr);
    return expect.closeTo(JSON.parse(this.read('run/metrics.json')).evaluation.loss, 4);
  }

  savedNames(): string[] {
    return readSafetensors(readFileSync(join(this.folder, 'run/model.safetensors'))).tensors.map(({ name }) => name);
  }
}

/** Training copies the drawn value that the site has. */
const unseededTrainer = `from orrery_trainer import serve
import numpy as np
metrics = {"loss": 1, "samples": 5}
serve(
    lambda job: {"fixed": np.ones(1), "drawn": np.random.default_rng().random(1), "copy": np.zeros(1)},
    lambda weights, job: ({**weights, "copy": weights["drawn"]}, metrics),
    lambda weights, job: metrics,
    kinds={"fixed": "frozen", "drawn": "frozen"}, base="one",
)`;

/** The stored files show no split, so a score needs the statement that their models have not learned the test rows. */
const withNewRows = { heldOutIsNew: true };

const reported = expect.stringContaining('other_base=True');
const savedArrays = ['head', 'order', 'projection', 'salts.bytes', 'shift'];

test.for([
  ['a simulation with two processes', ['--set', 'training.trainerProcesses=2']],
  ['a live run', ['--world', 'tcp', '--pack', '5']],
] as const)('%s saves the drawn arrays of serve, and no others', async ([, words], context) => {
  needs(context, 'numpy');
  const project = new DrawnProject('array_model.py');
  const loss = await project.train(...words);
  expect(project.savedNames()).toEqual(savedArrays);
  const loaded = project.load('load_arrays.py', 'run/model.safetensors');
  expect(loaded).toEqual({ loss, onRightBase: 'accepted', onOtherBase: reported });
});

test('a file of 0.4.0 that lacks drawn arrays needs other_base, and a training that starts from it recovers the lost arrays', async (context) => {
  needs(context, 'numpy');
  const project = new DrawnProject('array_model.py', withNewRows);
  expect(project.load('load_arrays.py', 'lacking/model.safetensors')).toMatchObject({ onRightBase: reported });
  await project.train('--set', 'training.start=lacking/model.safetensors', '--set', 'training.rate=1e-12');
  const loss = expect.closeTo(JSON.parse(project.read('lacking/metrics.json')).evaluation.loss, 4);
  expect(project.load('load_arrays.py', 'run/model.safetensors')).toMatchObject({ loss, onRightBase: 'accepted' });
});

test('a training of 0.4.0 is resumed with the weights that it had', async (context) => {
  needs(context, 'numpy');
  const project = new DrawnProject('array_model.py', { ...withNewRows, rounds: 3 });
  const uninterrupted = await project.train();
  await project.train('--resume', 'lacking');
  expect(project.savedNames()).toEqual(['head']);
  expect(JSON.parse(project.read('run/metrics.json')).evaluation.loss).toEqual(uninterrupted);
});

test('a file with its drawn arrays starts a training of another seed', async (context) => {
  needs(context, 'numpy');
  const project = new DrawnProject('array_model.py', withNewRows);
  const sets = ['start=whole.safetensors', 'seed=2'].flatMap((key) => ['--set', `training.${key}`]);
  const loss = await project.train(...sets);
  expect(project.load('load_arrays.py', 'run/model.safetensors')).toMatchObject({ loss, onRightBase: 'accepted' });
});

test('sites whose trainers draw without a seed train one model', async (context) => {
  needs(context, 'numpy');
  const training = { trainer: `"${python}" train.py`, sites: { folder: 'sites' }, rounds: 1 };
  const project = new SiteProject(training, [{}, {}]);
  project.write('train.py', unseededTrainer);
  const run = await project.run();
  expect(run, run.stderr).toMatchObject({ verdict: 'pass' });
  const [copy, drawn] = readSafetensors(readFileSync(join(project.folder, 'run/model.safetensors'))).tensors;
  expect([copy.name, drawn.name]).toEqual(['copy', 'drawn']);
  expect(copy.values[0]).toBeCloseTo(drawn.values[0], 4);
});

test('a trainer that cannot start twice still trains, and is told what its file may lack', async (context) => {
  needs(context, 'numpy');
  const project = new DrawnProject('array_model.py');
  project.write('array_model.py', `open("only-once", "x")\n${project.read('array_model.py')}`);
  expect(await project.run()).toMatchObject({
    verdict: 'pass',
    stderr: expect.stringMatching(/may lack frozen tensors that are drawn at random.*FileExistsError/u),
  });
});

test('serve_torch saves drawn parameters, buffers and attributes, and only another base is reported', async (context) => {
  needs(context, 'torch');
  const project = new DrawnProject('torch_model.py');
  const loss = await project.train();
  expect(project.savedNames().filter((name) => !/^(?:norm|up)\./u.test(name))).toEqual([
    'attribute',
    'down.weight',
    'mask.bytes',
    'salts.bytes',
    'transient',
  ]);
  expect(project.load('load_module.py')).toEqual({
    loss,
    reported: ['otherParameter', 'otherBuffer', 'changedAfterLoading'],
  });
});
