/** The search finds the bugs of test/canaries/small, and raises no alarm on their twins. Its budget is in runs. */
import { expect, test } from 'vitest';
import { GuidedSearch } from '../../../src/analysis/search/search.ts';
import type { Find } from '../../../src/analysis/search/types.ts';
import { smallBugs } from '../../support/bugs/published-bugs.ts';
import { sampled } from '../../support/sampled.ts';
import { subjectOf } from './subject.ts';

async function findFailure(file: string, overrides: readonly string[], runsMax: number): Promise<Find | undefined> {
  const search = await GuidedSearch.open(await subjectOf(file, overrides), { seed: 1, lane: 0 });
  let find: Find | undefined;
  while (find === undefined && search.tally().runs < runsMax) {
    find = await search.advance(runsMax - search.tally().runs);
  }
  expect(search.tally().unconfirmed).toBe(0);
  return find;
}

test.each(sampled(smallBugs(), 3))('$name', async ({ file, healthy }) => {
  expect(['fail', 'stalled']).toContain((await findFailure(file, [], 3_000))?.verdict);
  expect((await findFailure(file, [healthy], 100))?.finding).toBeUndefined();
});
