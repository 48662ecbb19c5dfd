/** A stored training at sites may have no record of who contributed, and no sums behind its figures. */
import { expect, test } from 'vitest';
import type { AggregatorContext } from '../../../../src/actors/learning/aggregator/context.ts';
import { haveSitesContributed, listRoundSites } from '../../../../src/actors/learning/aggregator/contributions.ts';
import { makeResult } from '../../../../src/protocols/learning/result/training-result.ts';

const modelNamed = (blob: string) => ({ blob, bytes: 4 });

test.each([
  ['has changed its model', { round: 6, modelBefore: modelNamed('older') }, {}, true],
  ['has skipped all rounds', { round: 6, modelBefore: modelNamed('latest') }, {}, false],
  ['has just been resumed', { round: 6, modelBefore: modelNamed('older') }, { resumed: { round: 6 } }, false],
  ['has not begun', { round: 0, modelBefore: null }, {}, false],
])('a ledger without a lineage that %s', (_, progress, options, isUncounted) => {
  const ledger = { ...progress, model: modelNamed('latest'), workers: [] };
  const leader = { ledger, options: { dataset: 'sites', ...options } } as unknown as AggregatorContext;
  expect(haveSitesContributed(leader)).toBe(isUncounted);
  expect(listRoundSites(leader, [], modelNamed('next')).sites).toEqual(
    isUncounted ? null : { counted: [], failed: [] },
  );
});

test("a stored mean of the scores of the sites' own models is not stated as the score of one model", () => {
  const section = { dataset: 'sites', sites: { format: 'csv' }, model: { name: 'softmax' }, rounds: 3 };
  const way = { key: 'gossip-averaging', hasOwnModels: () => true };
  const evaluation = { round: 3, sites: 2, samples: 40, accuracy: 0.9, loss: 0.3 };
  expect(makeResult({ round: 3, evaluation }, section, way).evaluation).toEqual({
    round: 3,
    sites: 2,
    samples: 40,
    metrics: { meanSiteAccuracy: 0.9, meanSiteLoss: 0.3 },
  });
  const pooled = { round: 3, evaluation, evaluators: ['gossip-learner-00', 'gossip-learner-01'] };
  expect(makeResult(pooled, section, way).evaluation).toEqual(evaluation);
});
