/** `localSteps` at a trainer that reads its own data, and so must choose its batches itself. */
import { expect, test } from 'vitest';
import { readingSites, SiteProject } from '../support/learning/site-project.ts';
import { needs, python } from '../support/python.ts';

function swarmOf(trainer: string, sites: readonly object[]): SiteProject {
  const steps = { rounds: 1, localSteps: 3, batch: 8, outerRate: 1, outerMomentum: 0 };
  return new SiteProject({}, sites, {
    training: undefined,
    nodes: { 'swarm-peer': sites.length },
    swarm: { dataset: 'sites', ...readingSites, trainer, ...steps },
    expect: [{ sometimes: 'swarm-stepped' }, { eventually: 'the swarm finished' }],
  });
}

/** Its one weight counts the distinct rows of each batch. */
const countingTrainer = `
import json, numpy, orrery_trainer
count = json.load(open("own.json"))["count"]
def train(weights, job):
    seen = sum(len(set(rows)) for rows in job.batches(numpy.arange(count)))
    return {"w": weights["w"] + seen}, {"loss": None, "samples": count}
orrery_trainer.serve(lambda job: {"w": numpy.zeros(1)}, train, lambda weights, job: {"loss": None, "samples": 0})`;

test('job.batches gives that many full batches, and the site counts by its rows (needs NumPy)', async (context) => {
  needs(context, 'numpy');
  const project = swarmOf(`"${python}" train.py`, [{ count: 6 }, { count: 18 }]);
  project.write('train.py', countingTrainer);
  const run = await project.run();
  expect(run.verdict, run.stderr).toBe('pass');
  expect(project.lastWeight()).toBe((6 * (3 * 6) + 18 * (3 * 8)) / 24);
});

test('a trainer that takes other steps is told so', async () => {
  const project = swarmOf(readingSites.trainer, [
    { count: 6, weight: 1 },
    { count: 18, weight: 1 },
  ]);
  project.write('reading.mjs', project.read('reading.mjs').replace('tensors:', 'steps: 7, tensors:'));
  const { stderr } = await project.run();
  expect(stderr).toContain('reported 7 steps, and localSteps is 3');
  expect(stderr).toContain('it stopped');
});
