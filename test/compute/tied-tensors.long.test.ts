/** Tied tensors of PyTorch travel once, and train as in a plain loop. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deliver, job, Vector } from 'orrery/ml';
import { beforeEach, expect, test } from 'vitest';
import { first, runOwnJobs, tensorsIn } from '../actors/learning/own-roles/runs.ts';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { needs, python, pythonEnvironment } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';

beforeEach((context) => needs(context, 'torch'));

const trainer = `"${python}" net.py`;
const blockNames = ['0.bias', '0.weight', '1.bias', '1.running_mean', '1.running_var', '1.weight'];
const sourceNames = [...blockNames.map((name) => `block.${name}`), 'calls', 'first.weight'];

class TiedProject extends TrainerProject {
  constructor(training: object = {}) {
    super({ trainer, quorum: '100%', ...training });
    cpSync(join(import.meta.dirname, 'tied'), this.folder, { recursive: true });
    // Orrery 0.5.0 has trained net.py for two rounds.
    cpSync(join(repositoryRoot, 'test/compatibility/stored/tied-tensors'), join(this.folder, 'earlier'), {
      recursive: true,
    });
  }

  async train(out: string, ...words: string[]): Promise<string[]> {
    const { stdout, stderr } = await this.orrery('run', 'small.yaml', '--out', out, '--no-report', ...words);
    if (!stdout.includes('verdict=pass')) throw new Error(stdout + stderr);
    return Object.keys(tensorsIn(readFileSync(join(this.folder, out, 'model.safetensors'))));
  }
}

/** Compares the model in each folder with a plain loop of so many steps. */
function expectPlain(project: TiedProject, stepsByFolder: Record<string, number>): void {
  const words = Object.entries(stepsByFolder).map(([folder, steps]) => `${folder}/model.safetensors:${steps}`);
  const printed = execFileSync(python, ['-B', 'compare.py', ...words], {
    cwd: project.folder,
    env: pythonEnvironment,
    encoding: 'utf8',
  });
  expect(JSON.parse(printed)).toEqual(words.map(() => expect.closeTo(0, 4)));
}

test('a training has each tensor once, and one of 0.5.0 goes on with all names (needs PyTorch)', async () => {
  const project = new TiedProject();
  expect(await project.train('new')).toEqual(sourceNames);
  expect(await project.train('started', '--set', 'training.start=earlier/model.safetensors')).toEqual(sourceNames);
  const resumed = await project.train('resumed', '--resume', 'earlier', '--set', 'training.rounds=3');
  expect(resumed).toEqual(expect.arrayContaining(['again.0.weight', 'row', 'same.weight', 'turned.weight']));
  expectPlain(project, { new: 2, earlier: 2, started: 4, resumed: 3 });
});

test('a Flower client gets a tied array under each key, which travels once (needs PyTorch and flwr)', async (context) => {
  needs(context, 'flwr');
  const project = new TiedProject({ trainer: 'flower:client:Client', dataset: 'sites', sites: { folder: 'sites' } });
  for (const site of ['a', 'b']) cpSync(join(project.folder, 'table.csv'), join(project.folder, `sites/${site}/t.csv`));
  // Flower's code gets arrays, so only those with the same shape and order of values can stand for each other.
  const names = [...sourceNames, 'block.1.num_batches_tracked', 'row', 'turned.weight'];
  expect(await project.train('run')).toEqual(names.toSorted());
  expectPlain(project, { run: 2 });
});

test('a job returns a tied module or its state, and normalises one row as in evaluation (needs PyTorch)', async () => {
  const project = new TiedProject();
  const takes = { weights: Vector };
  const learn = job('learned', { takes, gives: takes, run: 'learn' });
  const fromOneRow = job('normalised', { takes, gives: {}, run: 'learn_from_one_row' });
  const learned = ({ round, weights }, node) => {
    if (round === 1) return learn(node, { round: 2, weights });
    deliver(node, { round, weights });
    return fromOneRow(node, { round, weights });
  };
  const start = (node) => learn(node, { round: 1, weights: first(node) });
  const parts = { jobs: [learn, fromOneRow], start, on: { learned }, count: 4 };
  const training = { model: undefined, trainer, dataset: 'csv:table.csv' };
  const { run, events } = await runOwnJobs(parts, { training }, project.folder);
  expect(events.filter(({ type }) => type === 'jobFailed')).toEqual([]);
  expect(events.map(({ type }) => type)).toContain('normalised');

  const { modelFile } = run.execution.outcome;
  expect(Object.keys(tensorsIn(modelFile))).toEqual(sourceNames);
  writeFileSync(join(project.folder, 'model.safetensors'), modelFile);
  expectPlain(project, { '.': 2 });
});
