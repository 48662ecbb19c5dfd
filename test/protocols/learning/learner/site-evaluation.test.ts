/** A site groups its scores only for the models that the scenario's text allows. */
import { expect, test } from 'vitest';
import { evaluateAtSite, firstSiteState } from '../../../../src/actors/asynchronous/worker-site.ts';
import { siteEvaluationCommand } from '../../../../src/protocols/learning/learner/site-evaluation.ts';
import { contradictedProtection } from '../../../../src/protocols/learning/training/summary-check.ts';

const written = { dataset: 'sites', figures: 'all', rounds: 3 };
const stopping = { earlyStopping: { patience: 2 } };

test.each([
  [{}, [3]],
  [stopping, [1, 2, 3]],
])('with %j, a site groups the scores of the rounds %j', (more, wanted) => {
  const site = { self: 'worker-00', host: {}, options: { ...written, ...more, site: { test: 'rows' } } };
  const isGrouped = (round) => 'groupMin' in siteEvaluationCommand(site, 'k', { round, weights: 'w' }).input;
  expect([1, 2, 3, 4, 5].filter(isGrouped)).toEqual(wanted);
});

test('a FedBuff site groups the scores of only one last model', () => {
  const options = { ...written, sites: { format: 'csv' }, site: { test: 'rows' } };
  const state = { self: 'async-worker-00', options, site: firstSiteState };
  const step = { state, commands: [], set: (changes) => Object.assign(state, changes) };
  for (const blob of ['a', 'b', 'a']) {
    evaluateAtSite(step, { message: { version: 3, weights: { blob } } });
    step.set({ site: { ...state.site, evaluation: null } });
  }
  expect(step.commands.map(({ input }) => 'groupMin' in input)).toEqual([true, false, true]);
});

test.each([
  [{}, stopping, 'earlyStopping'],
  [stopping, { rounds: 1000 }, 'rounds'],
  [stopping, {}, undefined],
])('a scenario with %j, whose summary has %j, is contradicted in %s', (more, changes, key) => {
  const raw = { ...written, ...more };
  expect(contradictedProtection(raw, { ...raw, ...changes }, () => ({}))).toBe(key);
});
