/** DP-SGD in a PyTorch trainer, beside Opacus's own engine and accountant. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { epsilonOf } from '../../src/protocols/personal-data/budget.ts';
import { patients, SiteProject, tableSites } from '../support/learning/site-project.ts';
import { needs, python, pythonEnvironment, withoutCollection } from '../support/python.ts';

const inBothLoops = (words: string): unknown[] => [expect.stringContaining(words), expect.stringContaining(words)];
const warnings = {
  dropout: [null, null],
  weighted: [null, expect.stringContaining('public_class_weights=True')],
  public: [null, null],
  byHand: inBothLoops('gradient of 0.weight is not the mean'),
  mixing: inBothLoops('mixes examples'),
  sum: inBothLoops('your loss is a sum'),
  variance: inBothLoops('no finite gradient'),
  random: inBothLoops('could not check'),
};

test('clipping, noise, sampling and ε are those of Opacus, and unsound loops are refused', (context) => {
  needs(context, 'opacus');
  const script = join(import.meta.dirname, 'opacus-checks.py');
  const words = ['-B', '-c', `${withoutCollection}; import runpy, sys; runpy.run_path(sys.argv[1])`, script];
  const found = JSON.parse(execFileSync(python, words, { env: pythonEnvironment, encoding: 'utf8', stdio: 'pipe' }));
  expect(Math.max(...found.fromOpacus)).toBeLessThan(1e-5);
  expect(Math.max(...found.weightedFromPyTorch, ...found.singleFromPyTorch)).toBeLessThan(1e-5);
  expect(found.singleAccuracies[0]).toBe(found.singleAccuracies[1]);
  expect(found.undeclaredWeights).toBeLessThan(1e-5);
  expect(found.warnings).toEqual(warnings);
  expect(found.isBatched).toEqual([true, true, false]);
  expect(Math.max(...found.influences)).toBeLessThanOrEqual(2);
  expect(Math.max(...found.persons.drawn)).toBeLessThan(1.001);
  expect(found.persons).toMatchObject({
    withoutRows: [expect.closeTo(0, 3), expect.closeTo(0, 3)],
    alike: [1, 1, 50].map((norms) => expect.closeTo(norms, 2)),
    sampled: [0, 1],
    confirmed: 5,
    reordered: expect.stringContaining('to which persons'),
  });
  for (const { deviation, pOfNormal } of found.noises) {
    expect(Math.abs(deviation - 1)).toBeLessThan(0.01);
    expect(pOfNormal).toBeGreaterThan(0.01);
  }
  expect(found.sampleSizes).toEqual({ mean: expect.closeTo(20, 1), variance: expect.closeTo(16, 0) });
  expect(found).toMatchObject({ sameSecret: 0, otherLoop: expect.closeTo(0, 3), withBase: expect.closeTo(0, 3) });
  expect(found.otherSecret).toBeGreaterThan(1);
  expect(found.reply).toMatchObject({ loss: null, samples: 24, privacy: { steps: 40 } });
  expect(found.reply).not.toHaveProperty('metrics');
  // Opacus adds an error bound of 0.01.
  expect(epsilonOf([found.reply.privacy], 1e-5)).toBeCloseTo(found.epsilon - 0.01, 2);
  const rule = expect.stringContaining('job.batches() once');
  expect(found.refusals).toEqual({
    ownBatches: rule,
    twoPasses: rule,
    earlyEnd: rule,
    byHand: expect.stringContaining('0.bias changed outside of a noisy step'),
    scheduler: expect.stringContaining('settings must stay'),
    base: expect.stringContaining('changed 0.bias, which is part of the base'),
    sigmoid: expect.stringContaining('use BCEWithLogitsLoss'),
    batchNorm: expect.stringContaining('use GroupNorm'),
  });
});

test('a trainer with one output learns behind masks, and is told who added the noise and that its loss is a sum', async (context) => {
  needs(context, 'opacus');
  const privacy = { mechanism: 'dp-sgd', epsilon: 4 };
  const training = {
    trainer: `"${python}" train.py`,
    model: undefined,
    privacy,
    secureAggregation: {},
    siteMetrics: 'shared',
  };
  const project = new SiteProject({ ...tableSites, ...training }, [200, 300, 500].map(patients), {
    expect: [{ eventually: 'training finished' }, { eventually: { accuracy: '>= 0.9' } }],
  });
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  context.onTestFinished(() => write.mockRestore());
  const served = 'lambda job: nn.Linear(job.inputs, 1), loss=nn.BCEWithLogitsLoss(reduction="sum")';
  project.write('train.py', `import orrery_trainer\nfrom torch import nn\norrery_trainer.serve_torch(${served})`);
  const run = await project.run();
  expect(run, run.stderr).toMatchObject({ verdict: 'pass', rounds: 2 });
  expect(write).toHaveBeenCalledWith(expect.stringContaining('warning: your loss is a sum'));
  expect(run.stderr).toContain('The trainer added the noise.');
  expect(project.read('run/artifact.json')).toContain('trainer sampled, clipped and added the noise');
  expect((await project.orrery('privacy', 'spent', 'run')).stdout).toMatch(/worker-02 +2 +ε = 4/u);
});
