/** The search finds deep bugs that a thousand seeds miss. Its budget is in runs, so no timing decides. */
import { expect, test } from 'vitest';
import { GuidedSearch } from '../../../src/analysis/search/search.ts';
import { subjectOf } from './subject.ts';

test.each([
  ['raft/figure-8', 'servers apply the same command at each index'],
  ['vr/truncating-state-transfer', 'replicas execute the same operations'],
])('%s', { timeout: 900_000 }, async (name, property) => {
  const subject = await subjectOf(`test/canaries/published/${name}.yaml`);
  const search = await GuidedSearch.open(subject, { seed: 1, lane: 0 });
  let find;
  while (find === undefined && search.tally().runs < 10_000) find = await search.advance(100);
  expect(find?.finding).toMatchObject({ class: 'fail', property });
  expect(search.tally().unconfirmed).toBe(0);
});
