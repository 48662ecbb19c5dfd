/** Which scores, warnings and verdicts the result of a training gets. */
import { expect, it } from 'vitest';
import { deviceFailed } from '../../../../src/kernel/node/tasks.ts';
import { learningOutcome } from '../../../../src/protocols/learning/own-roles/result.ts';
import { DealtWatch, replaceScores } from '../../../../src/protocols/learning/result/dealt-watch.ts';
import { listWarnings } from '../../../../src/protocols/learning/result/warnings.ts';
import { replaceFigures } from '../../../../src/protocols/learning/result/watch.ts';
import { observed } from '../../../support/recorded-steps.ts';

const latest = { accuracy: 0.1, loss: 9, epsilon: 2 };
const section = { model: { name: 'bowl', dimensions: 1 }, train: null, test: null, rounds: 2 };

function endAfter(watch, history, model: string | null = null) {
  for (const observation of history) watch.observe(observation);
  return watch.end(model, latest, () => undefined);
}

const dealtResult = (history, model?) => endAfter(new DealtWatch(section, { key: 'training' }), history, model);
const failed = (changes = {}, node = 'worker-00') =>
  observed(node, 'task-failed', { task: 'learning/train', reason: 'NaN', ...changes });
const closed = (attendance: number, honest = true) =>
  observed('aggregator-00', 'round-closed', { round: 1, attendance }, honest);
const [masked, hidden] = ['update-masked', 'failure-hidden'].map((kind) => observed('worker-00', kind, { round: 1 }));
const finished = observed('gossip-learner-00', 'round-finished', { round: 1 });

it.each([
  ['a failure and an empty round', true, [failed(), closed(0)]],
  ['a failure and one round with an update', false, [failed(), closed(1), closed(0)]],
  ["a failure and an adversary's round", true, [failed(), closed(1, false)]],
  ['the failure of a device', false, [failed({ reason: deviceFailed })]],
  ['the failure of another task', false, [failed({ task: 'learning/evaluate' })]],
  ['only skipped rounds', true, [observed('gossip-learner-00', 'round-skipped', { reason: 'too few' })]],
  ['masked updates that all hide a failure', true, [failed(), hidden, masked, closed(1)]],
  ['one masked update that hides none', false, [failed(), hidden, masked, masked, closed(2)]],
  ['a failed round of gossip', true, [failed({}, finished.node), finished]],
  ['a failed round of gossip and a sound one', false, [failed({}, finished.node), finished, finished]],
])('after %s, that the training is fruitless is %s', (_, isFruitless, history) => {
  expect('whyFruitless' in dealtResult(history)).toBe(isFruitless);
});

const evaluated = (round: number, weights: string, accuracy: number, honest = true) =>
  observed('peer-00', 'round-evaluated', { round, weights, accuracy, loss: 1 }, honest);
const evaluations = [
  evaluated(1, 'x', 0.2),
  evaluated(2, 'x', 0.7),
  evaluated(2, 'y', 0.8),
  evaluated(1, 'x', 0.3),
  evaluated(3, 'x', 1, false),
];
const ownSection = {
  ...section,
  ofNodes: {},
  learners: { count: 1 },
  firstWeights: { blob: 'first' },
  aggregate: { name: 'mean' },
};
const ownResult = (history, model?, changes = {}) =>
  endAfter(learningOutcome.result.watch({ ...ownSection, ...changes }), history, model);

it.each([
  ['built-in', dealtResult],
  ['own', ownResult],
])("with %s roles, a model has an honest node's scores of that model in the last round", (_, resultOf) => {
  expect(resultOf(evaluations, 'x').measures).toEqual({ accuracy: 0.7, loss: 1, epsilon: 2 });
  expect(resultOf(evaluations, 'y').measures).toEqual({ accuracy: 0.8, loss: 1, epsilon: 2 });
});

it('a delivered model never keeps a score of another model', () => {
  expect(replaceScores(latest, undefined).measures).toEqual({ epsilon: 2 });
  expect(replaceScores(latest, { accuracy: 0.5 }).measures).toEqual({ accuracy: 0.5, epsilon: 2 });
  const figures = { loss: 1, metrics: { f1: 0.4 } };
  expect(replaceFigures({ ...latest, 'metrics.auc': 0.9 }, figures)).toEqual({
    epsilon: 2,
    loss: 1,
    'metrics.f1': 0.4,
  });
});

it("a robust rule that the user's roles never apply is reported, unless a merge has failed", () => {
  const unusedAfter = (history) => ownResult(history, null, { aggregate: { name: 'median' } }).unusedRule;
  const failure = (job) => observed('peer-00', 'job-failed', { job, round: 1, reason: 'too few' });
  expect([unusedAfter([]), unusedAfter([failure('train')]), unusedAfter([failure('merge')])]).toEqual([
    'median',
    'median',
    undefined,
  ]);
  expect(ownResult([]).unusedRule).toBeUndefined();
});

const sitesWith = (last) => [
  { site: 'a', rounds: 10 },
  { site: 'b', rounds: 10 },
  { site: 'c', rounds: 10, ...last },
];

it.each([
  ['a site in half of the rounds', { sites: sitesWith({ rounds: 5 }) }, {}, []],
  ['a site in fewer', { sites: sitesWith({ rounds: 4 }) }, {}, ['c counted in only 4 of 10 rounds']],
  ['a site that was seldom selected', { sites: sitesWith({ rounds: 4 }) }, { selectsSites: true }, []],
  ['a site in no round', { sites: sitesWith({ rounds: 0 }) }, { selectsSites: true }, ['c counted in no round']],
  ['a share just above 4% of an equal one', { sites: sitesWith({ share: 0.014 }) }, {}, []],
  ['a share just below that', { sites: sitesWith({ share: 0.013 }) }, {}, ['c has a share of only 1.3%']],
  ['masks and an empty round', { round: 11 }, { isMasked: true }, ['only 10 of 11 rounds']],
  ['masks and a resumed round', { round: 11, resumedRounds: 1 }, { isMasked: true }, []],
  ['masks and sites that missed different rounds', { round: 11 }, { isMasked: true, totalWeight: 11 }, []],
  ['weights that have not moved', { hasMoved: false }, {}, ['have not moved']],
  ['a site without scores', { sites: sitesWith({ isEvaluated: false }) }, {}, ['held-out rows of "c"']],
  [
    'a class that is never found',
    {
      evaluation: {
        classes: [
          { class: 'ill', recall: 0 },
          { class: 'well', recall: 0.1 },
        ],
      },
    },
    {},
    ['row of "ill".'],
  ],
])('a result with %s has just the warnings that it deserves', (_, result, training, parts) => {
  const warnings = listWarnings(
    { round: 10, sites: sitesWith({}), ...result },
    { key: 'training', selectsSites: false, ...training },
  );
  expect(warnings).toEqual(parts.map((part) => expect.stringContaining(part)));
});
