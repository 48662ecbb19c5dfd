/** The two properties of a delivered model, and the table that compares it with a site's own. */
import { expect, it } from 'vitest';
import {
  everySiteServed,
  modelReceived,
  onlyFinalModel,
  tabulateComparisons,
} from '../../../../src/protocols/learning/training/site-delivery.ts';

function observeAll(property, observations) {
  const state = property.start();
  return observations.map((observation) => property.observe(state, { sequence: 0, at: 0, data: {}, ...observation }));
}

const closed = (round: number, weights: string) => ({ kind: 'round-closed', data: { round, weights } });
const received = (round: number, weights: string) => ({ kind: 'model-received', data: { round, weights } });

it.each([
  [
    'the last model, also after repeated commits',
    [closed(2, 'b'), closed(1, 'a'), received(2, 'b'), closed(2, 'b')],
    -1,
  ],
  ['an earlier model', [closed(1, 'a'), closed(2, 'b'), received(1, 'a')], 2],
  ['other weights', [closed(1, 'a'), received(1, 'b')], 1],
  ['the same weights under another round', [closed(1, 'a'), received(2, 'a')], 1],
  ['a model before a further round', [closed(1, 'a'), received(1, 'a'), closed(2, 'b')], 2],
])('the property of the final model judges a site that receives %s', (_, observations, firstViolation) => {
  expect(observeAll(onlyFinalModel, observations).findIndex(({ holds }) => !holds)).toBe(firstViolation);
});

/** Each word is an observation about the site b. The committee makes those that begin with "worker". */
function judgeSecondSite(words: string, role: string) {
  const observations = words.split(' ').map((word) => {
    const [kind, reason] = word.split(':');
    const isOfCommittee = kind.startsWith('worker') || kind === 'site-refused';
    const reporter = kind === 'site-refused' ? role : 'aggregator';
    return isOfCommittee
      ? { kind, node: 'c', role: reporter, data: { worker: 'b', reason } }
      : { kind, node: 'b', role };
  });
  const served = { kind: 'model-received', node: 'a', role };
  const outcomes = observeAll(everySiteServed, [served, ...observations, { kind: 'world-run-ended', role: 'world' }]);
  expect(outcomes.slice(0, -1).some(({ holds }) => holds)).toBe(false);
  return outcomes.at(-1).holds || outcomes.at(-1).because.replace('no model has reached ', '');
}

it.each([
  ['worker', 'worker-admitted model-received worker-removed:lost', true],
  ['worker', 'worker-admitted worker-removed:left', true],
  ['worker', 'world-restored world-left', true],
  ['worker', 'worker-admitted', 'b'],
  ['worker', 'worker-admitted world-left', 'b'],
  ['worker', 'world-restored', 'b (absent)'],
  ['worker', 'worker-admitted worker-removed:lost', 'b (refused)'],
  ['worker', 'site-refused worker-removed:left worker-admitted', 'b (refused)'],
  ['worker', 'site-left world-left', 'b (refused)'],
  ['gossip-learner', 'world-restored', 'b'],
  ['gossip-learner', 'world-restored world-left', true],
  ['gossip-learner', 'world-restored site-refused', 'b (refused)'],
])('whether every site has the model is judged at the end: a %s after %s gives %s', (role, words, expected) => {
  expect(judgeSecondSite(words, role)).toBe(expected);
});

it('a run in which no site has received a model does not pass', () => {
  expect(observeAll(everySiteServed, [{ kind: 'world-run-ended', role: 'world' }])[0].holds).toBe(false);
});

it('a received model is observed with its best weights and the reason of its stop', () => {
  const model = {
    round: 5,
    weights: { blob: 'last' },
    best: { round: 3, weights: { blob: 'best' } },
    stopped: 'asked',
  };
  expect(modelReceived(model).data).toEqual({
    round: 5,
    weights: 'last',
    best: 'best',
    bestRound: 3,
    stopped: 'asked',
  });
});

it('the verdict on joining stands beside the personal model if there is one, and else beside the federated one', () => {
  const figures = { federated: { accuracy: 0.123456, loss: 1 }, alone: { loss: 2 } };
  const table = tabulateComparisons([
    ['a', { samples: 7, figures, joining: 'paid', isRegression: true }],
    ['b', { whyNot: 'too few rows' }],
    ['c', { samples: 8, figures: { ...figures, personal: { loss: 3 } }, joining: 'unclear' }],
  ]);
  expect(table.columns).toEqual(['site', 'rows', 'model', 'loss', 'R²', 'joining']);
  expect(table.rows).toEqual([
    ['a', 7, 'federated', 1, 0.1235, 'paid'],
    ['a', 7, 'alone', 2, null, ''],
    ['c', 8, 'federated', 1, 0.1235, ''],
    ['c', 8, 'personal', 3, null, 'unclear'],
    ['c', 8, 'alone', 2, null, ''],
  ]);
});
