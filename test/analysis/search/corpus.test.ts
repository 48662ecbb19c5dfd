/** A search repeats with its seed, and goes on from a stored corpus. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { GuidedSearch } from '../../../src/analysis/search/search.ts';
import { subjectOf } from './subject.ts';

const subject = await subjectOf('test/canaries/split-brain/split-brain.yaml');
const stored = readFileSync('test/compatibility/stored/split-brain.corpus', 'utf8');
const open = (options: object) => GuidedSearch.open(subject, { seed: 1, lane: 0, ...options });

async function searched(options: object, runsAtOnce: number): Promise<GuidedSearch> {
  const search = await open(options);
  while (search.tally().runs < 12) await search.advance(Math.min(runsAtOnce, 12 - search.tally().runs));
  return search;
}

test('the seed alone decides a search', async () => {
  const corpus = (await searched({}, 1)).corpus();
  expect((await searched({}, 12)).corpus()).toBe(corpus);
  expect((await searched({ seed: 2 }, 12)).corpus()).not.toBe(corpus);
});

test('a corpus of format 1 is taken as it is, and repeated by other code', async () => {
  expect((await open({ corpora: [stored] })).tally().situations).toBe(JSON.parse(stored).body.situations.length);
  expect((await searched({ corpora: [stored], version: 'later' }, 12)).tally().resumedRuns).toBeGreaterThan(0);
});

test.each(['', '[]', stored.slice(0, -9), stored.replace('"runs":', '"runs":1')])('damaged corpus %#', async (text) => {
  await expect(open({ corpora: [text] })).rejects.toThrow('the corpus is damaged');
});
