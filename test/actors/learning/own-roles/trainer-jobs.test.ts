/** A job of the user's own may be a function of a Python trainer. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Schema } from 'orrery';
import { deliver, job, Tensors, train, Vector } from 'orrery/ml';
import { expect, test } from 'vitest';
import { needs, python } from '../../../support/python.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { first, runOwnJobs, tensorsIn } from './runs.ts';

const words = { training: { model: undefined, trainer: `${python} trainer-jobs.py`, batch: 50 } };
const Batches = Schema.Array(Schema.Array(Schema.Finite));

test('it gets the batches of a job in TypeScript, and its tensors reach a model file (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const inspect = job('inspected', {
    on: 'train',
    takes: { weights: Vector, factor: Schema.Finite },
    gives: { rows: Batches, part: Tensors, loss: Schema.Finite },
    run: 'inspect_rows',
  });
  const list = job('listed', {
    on: 'train',
    gives: { rows: Batches },
    run: (_, { batches }) => ({ rows: Array.from(batches(), ({ indices }) => indices) }),
  });
  const rebuild = job('rebuilt', {
    takes: { part: Tensors },
    gives: { weights: Vector, draw: Schema.Finite },
    run: 'without_rows',
  });
  const linear = job('linear', { takes: { weights: Vector }, gives: 'outputs', run: 'linear' });
  const on = {
    listed: (_, node) => inspect(node, { round: 1, weights: first(node), factor: 100 }),
    inspected: ({ part }, node) => rebuild(node, { round: 1, part }),
    rebuilt: ({ weights }, node) => deliver(node, { round: 1, predict: linear({ weights }) }),
  };
  const jobs = [inspect, list, rebuild, linear];
  const { run, events } = await runOwnJobs({ jobs, start: (node) => list(node, { round: 1 }), on, count: 4 }, words);
  const [listed, inspected, , delivered] = events;
  expect(run.findings).toEqual([]);
  expect(inspected).toMatchObject({
    rows: listed.rows,
    loss: 0.5,
    part: { shapes: { one: [], w: [3, 4], y: [50] }, integers: ['y'] },
  });
  expect(delivered.loss).toBeGreaterThan(1);
  const { modelFile } = run.execution.outcome;
  expect(tensorsIn(modelFile).w.map(Math.round)).toEqual([...Array(12).keys()]);

  const path = join(temporaryFolder(), 'model.safetensors');
  writeFileSync(path, modelFile);
  const script = `import sys; from orrery_trainer import TrainedModel
model = TrainedModel(sys.argv[1])
print(model.predictor["name"], model.predictor["given"]["weights"]["w"].shape)
try: model.outputs(None, [])
except ValueError as error: print(error)`;
  const env = { ...process.env, PYTHONPATH: join(repositoryRoot, 'sdk/python') };
  const printed = execFileSync(python, ['-B', '-c', script, path], { env, encoding: 'utf8' });
  expect(printed).toMatch(/^linear \(3, 4\)\n.*scored by the predictor linear/u);
});

test('its mistakes are named with their lines (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const names = ['raises', 'diverges', 'takes_more', 'missing'];
  const jobs = names.map((name) => job(name, { gives: { part: Tensors }, run: name }));
  const start = (node) => {
    for (const begin of jobs) begin(node, { round: 1 });
  };
  const { events } = await runOwnJobs({ jobs, start, count: names.length }, words);
  expect(Object.fromEntries(events.map(({ job: name, reason }) => [name, reason]))).toEqual({
    raises: expect.stringMatching(/ValueError: cannot reshape .* \(trainer-jobs\.py:36\)/u),
    diverges: expect.stringMatching(/^trainer-jobs\.py:39: the job diverges returned NaN in part\.h/u),
    takes_more: expect.stringContaining(
      'trainer-jobs.py:43: takes_more must take the job and its fields, as in def takes_more(job)',
    ),
    missing: expect.stringContaining('the trainer has no job missing'),
  });
});

test('a scenario without a trainer is refused', async () => {
  const own = job('own', { gives: {}, run: 'own' });
  const started = runOwnJobs({ jobs: [own], start: (node) => own(node, { round: 1 }) });
  await expect(started).rejects.toThrow('is a function of the trainer: name the program that serves it');
});

test('a trainer that counts other rows than it was dealt is refused (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const start = (node) => train(node, { round: 1, weights: first(node) });
  const { events } = await runOwnJobs({ jobs: [], start }, words);
  expect(events).toMatchObject([
    { type: 'jobFailed', reason: expect.stringContaining('reported 900 samples, and was given 168 rows') },
  ]);
});
