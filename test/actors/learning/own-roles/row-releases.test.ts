/** Which jobs of a user's roles may read a site's rows, and what a role learns of those rows. */
import { expect, it } from 'vitest';
import { hideRows } from '../../../../src/actors/learning/own-roles/guarded-learner.ts';
import { scoringAtSite, scoringOnDealtRows } from '../../../../src/actors/learning/own-roles/guarded-scoring.ts';
import { releaseFigures, whyNoOwnJob } from '../../../../src/actors/learning/own-roles/row-releases.ts';
import { Step } from '../../../../src/kernel/step.ts';
import { defaultPolicy } from '../../../../src/ml/data/sites/site-policy.ts';

const weights = { blob: 'w', bytes: 8 };
const privacy = { mechanism: 'dp-sgd' };
const site = { train: { blob: 'rows' }, test: { blob: 'held out' }, samples: 30, testSamples: 20 };
const trainingWith = (changes = {}) => ({
  dataset: 'sites',
  sites: { samplesMax: 99 },
  site,
  policy: { ...defaultPolicy, jobs: ['listed'] },
  predictors: ['listed', 'unlisted'],
  learners: { role: 'clinic', count: 2 },
  firstWeights: weights,
  rounds: 9,
  ...changes,
});

function nodeWith(changes = {}) {
  const self = 'clinic-00';
  const step = new Step({ self, ...hideRows({ training: trainingWith(changes) }, { self, config: {} }) }, {});
  return { step, training: step.state.options.training };
}

it("a role sees the number of its site's rows, but neither the rows nor the policy", () => {
  const { training } = nodeWith({ share: { train: site.train }, namesPersons: true });
  expect(training.samples).toBe(30);
  for (const key of ['site', 'share', 'policy', 'namesPersons']) expect(training).not.toHaveProperty(key);
});

const fewHeldOut = { site: { ...site, keepsTestFigures: true } };

it.each([
  ['listed', 'heldOut', {}, 'it may'],
  ['listed', 'train', fewHeldOut, 'it may'],
  ['listed', 'heldOut', fewHeldOut, 'fewer persons'],
  ['unlisted', 'train', {}, 'does not allow'],
  ['listed', 'train', { policy: undefined }, 'does not allow'],
  ['listed', 'train', { privacy }, 'adds no noise'],
  ['listed', 'train', { site: { refused: 'no table' } }, 'no table'],
])(
  'the job %s may read the rows "%s" only with the consent of the policy, and without privacy',
  (job, on, changes, reason) => {
    expect(whyNoOwnJob(trainingWith(changes), job, on) ?? 'it may').toContain(reason);
  },
);

it('under privacy, no figure without noise is released', () => {
  const measured = { training: { samples: 30, loss: 2 } };
  expect(releaseFigures(nodeWith(), 1, measured)).toHaveProperty('training');
  expect(releaseFigures(nodeWith({ privacy, siteMetrics: 'shared' }), 1, measured)).toEqual({});
});

it.each([
  ['would have no noise', scoringAtSite.evaluate, { privacy }, { on: 'train' }],
  [
    'would have no noise',
    scoringOnDealtRows.evaluate,
    { privacy, dataset: 'digits', sites: undefined },
    { on: 'heldOut' },
  ],
  ['is no predictor', scoringAtSite.evaluate, {}, { on: 'heldOut', predict: { job: 'other' } }],
  ['does not allow', scoringAtSite.evaluate, {}, { on: 'heldOut', predict: { job: 'unlisted' } }],
  ['is no predictor', scoringAtSite.deliver, {}, { predict: { job: 'other' } }],
  ['does not allow', scoringAtSite.deliver, {}, { personal: true, predict: { job: 'unlisted' } }],
  ['does not allow', scoringAtSite.deliver, { trainerJobs: ['unlisted'] }, { predict: { job: 'unlisted' } }],
  ['fewer persons', scoringAtSite.deliver, fewHeldOut, { personal: true, predict: { job: 'listed' } }],
])(
  'a job that is refused with "%s" reads no rows, and gives the role only that reason',
  (reason, kind, changes, fields) => {
    const node = nodeWith(changes);
    const request = { round: 1, weights, ...fields };
    expect(kind.begin(node, request, 'k')).toBe(false);
    expect(JSON.stringify(kind.plan(node, request))).not.toMatch(/"rows"|held out/u);
    expect(JSON.stringify(kind.end(node, request, { accuracy: 0.5 }))).toContain(reason);
  },
);

it.each([scoringAtSite.evaluate, scoringAtSite.deliver])(
  'the failure of a predictor does not tell the role what it quotes of a row',
  (kind) => {
    const ending = kind.fail(
      nodeWith(),
      { round: 1, weights, on: 'heldOut', personal: true, predict: { job: 'listed' } },
      'Ada is ill',
    );
    expect(JSON.stringify(ending)).toContain('its log says why');
    expect(JSON.stringify(ending)).not.toContain('Ada');
  },
);
