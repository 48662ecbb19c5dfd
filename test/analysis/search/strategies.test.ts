/** How a search divides its work, and what each part is good for. */
import { expect, test } from 'vitest';
import { boundsOf } from '../../../src/analysis/search/bounds.ts';
import { GuidedSearch } from '../../../src/analysis/search/search.ts';
import { strategies, StrategyScheduler, type Strategy } from '../../../src/analysis/search/strategies.ts';
import { searchScenario } from '../../../src/testing/search-scenario.ts';
import { subjectOf, subjectOfText } from './subject.ts';
import { till } from './till.ts';

/** The runs that each strategy gets of 2,000, if only one meets new situations. */
function divideRuns(fruitful: Strategy | undefined, prefersWholeRuns = false): Record<string, number> {
  const scheduler = new StrategyScheduler();
  scheduler.prefersWholeRuns = prefersWholeRuns;
  for (let run = 0; run < 2_000; run += 1) {
    const strategy = scheduler.choose();
    scheduler.addRun(strategy, 200, strategy === fruitful ? 1 : 0);
  }
  return Object.fromEntries(Object.entries(scheduler.tally()).map(([name, { runs }]) => [name, runs]));
}

test.each(strategies.slice(1))('%s get more work for new situations, and no strategy starves', (strategy) => {
  const runs = divideRuns(strategy);
  expect(runs[strategy]).toBeGreaterThan(1.15 * divideRuns(undefined)[strategy]!);
  expect(Math.min(...Object.values(runs))).toBeGreaterThan(20);
});

test('branches get most of the work, unless only the end of a run shows anything', () => {
  expect(divideRuns(undefined)['branches']).toBeGreaterThan(1_000);
  expect(divideRuns(undefined, true)['branches']).toBeLessThan(500);
});

const textOf = (chaos: string): string => `name: till
nodes: { till: 3 }
workload: { clients: 1, every: 500ms, until: 4s }
chaos: { until: 4s, atOnce: { till: all }, ${chaos} }
`;

test('dense seeds draw the number of faults, unless the file limits it', async () => {
  const countFaults = async (chaos: string): Promise<number[]> => {
    const { root, registry } = await subjectOfText(textOf(chaos), [till]);
    const { denseOf } = boundsOf(root, registry);
    return [1, 2, 3, 4, 5, 6, 7, 8].map((seed) => denseOf(seed).faults.length);
  };
  const counts = await countFaults('kinds: [link]');
  expect(Math.min(...counts)).toBeGreaterThanOrEqual(12);
  expect(Math.max(...counts)).toBeGreaterThan(1.5 * Math.min(...counts));
  expect(new Set(await countFaults('kinds: [link], strikes: 1..3'))).toEqual(new Set([3]));
});

test('a search with a budget in runs repeats exactly', async () => {
  const search = () => searchScenario(textOf('kinds: [kill, disk]'), { roles: [till], runs: 40 });
  const first = await search();
  expect(first.situations).toBeGreaterThan(10);
  expect(await search()).toEqual(first);
});

test('a file with final checks and no `always` gets more of its runs to the end', async () => {
  const countWholeRuns = async (...more: string[]): Promise<number> => {
    const settings = ['outbox.bug=none', 'chaos.until=2s', 'limits.virtualTime=4s', 'finally.settle=1s', ...more];
    const subject = await subjectOf('test/canaries/small/outbox/forgotten-gap.yaml', settings);
    const search = await GuidedSearch.open(subject, { seed: 1, lane: 0 });
    while (search.tally().runs < 40) await search.advance(40 - search.tally().runs);
    return search.tally().wholeRuns;
  };
  expect(await countWholeRuns('expect=[sometimes: booked]')).toBeGreaterThan(1.2 * (await countWholeRuns()));
});
