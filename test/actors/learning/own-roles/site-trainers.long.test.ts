/** Python trainers under a user's own roles at sites. */
import { Schema } from 'orrery';
import { deliver, evaluate, job, train } from 'orrery/ml';
import { expect, test } from 'vitest';
import { needs, python } from '../../../support/python.ts';
import { dataOf } from './runs.ts';
import { outcomesOf, privacy, probeSite } from './site-runs.ts';

const script = `
from orrery_trainer import serve_torch
from torch import nn

def look(job):
    return {"word": "seen"}

def guess(job):
    raise ValueError("the row of Smith is odd")

serve_torch(lambda job=None: nn.Linear(2, 2), jobs=[look, guess])
`;
const files = { 'train.py': script };
const training = { model: undefined, trainer: `${python} train.py`, rounds: 2 };
const trainOnce = (node, weights) => train(node, { round: 1, weights });

test('a PyTorch trainer trains with Opacus until the budget is spent (needs opacus)', async (context) => {
  needs(context, 'opacus');
  const score = (node, weights) => evaluate(node, { round: 2, weights, on: 'heldOut' });
  const steps = [trainOnce, trainOnce, trainOnce, score];
  const { events, run } = await probeSite(steps, { files, training: { ...training, privacy } });
  expect(outcomesOf(events)).toEqual(['trained', 'trained', expect.stringContaining('budget is spent'), 'evaluated']);
  expect(dataOf(run, 'update-released').map(({ isNoised }) => isNoised)).toEqual([true, true]);
  // The count of 40 persons has noise too.
  expect([events[3].loss, events[3].scores.noised.scores.persons]).toEqual([0, expect.closeTo(40, -1)]);
});

test("a trainer's function can read the site's files, so it needs the policy even without rows", async (context) => {
  for (const name of ['torch', 'opacus']) needs(context, name);
  const look = job('looked', { gives: { word: Schema.String }, run: 'look' });
  const probe = (policy: string, more = {}) =>
    probeSite([(node) => look(node, { round: 1 })], {
      files,
      policy,
      jobs: [look],
      training: { ...training, ...more },
    });
  expect(outcomesOf((await probe('{}')).events)).toEqual([expect.stringContaining('does not allow the job looked')]);
  expect((await probe('jobs: [looked]')).events).toMatchObject([{ word: 'seen' }]);
  await expect(probe('jobs: [looked]', { privacy })).rejects.toThrow('the job looked can read rows');
});

test("a trainer's predictor needs the policy for any delivery, and its error stays at the site", async (context) => {
  needs(context, 'torch');
  const guess = job('guess', { gives: 'outputs', run: 'guess' });
  const steps = [(node, weights) => deliver(node, { round: 1, weights, predict: guess({}) })];
  const probe = async (policy: string) =>
    outcomesOf((await probeSite(steps, { files, policy, jobs: [guess], training })).events);
  expect(await probe('{}')).toEqual([expect.stringContaining('does not allow the job guess')]);
  expect(await probe('jobs: [guess]')).toEqual([expect.not.stringContaining('Smith')]);
});
