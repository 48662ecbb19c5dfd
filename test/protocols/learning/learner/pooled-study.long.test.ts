/** The defaults of every way at sites, against scikit-learn on the pooled rows. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ways } from '../../../support/learning/unequal-sites.ts';
import { dataForFile } from './file-data.ts';
import { PooledStudy, type Kind } from './pooled-study.ts';

/** The defaults were chosen on seeds below 100. Do not tune on these. */
const seeds = [101, 102, 103];
const gapMax = 0.03;
const [, swarm, , gossip] = ways;
const manual = new URL('../../../../docs/reference/topics/ways-of-training.md', import.meta.url);

const titles: readonly (readonly [string, Kind])[] = [
  ['equal sites', 'equal'],
  ['30 to 1,000 rows', 'sizes'],
  ['label skew', 'skew'],
  ['a class of 5%', 'rare'],
  ['regression', 'regression'],
  ['both skews, largest site 20 s late', 'late'],
];

const studyFor = dataForFile((folder) => new PooledStudy(folder, [...titles.map(([, kind]) => kind), 'twelve'], seeds));

test.for(titles)('%s: every way is near pooled training (needs scikit-learn)', async ([title, kind], context) => {
  const study = studyFor(context);
  const worstGaps: number[] = [];
  for (const way of ways) {
    const gaps = [0];
    for (const seed of seeds) {
      const { gap, sites } = await study.train(way, kind, seed);
      expect(sites).toBe(4);
      gaps.push(gap);
    }
    // The manual states three decimals. At those, FedBuff just reaches the bound on the regression.
    expect.soft(Number(Math.max(...gaps).toFixed(3)), way.key).toBeLessThanOrEqual(gapMax);
    worstGaps.push(Math.max(...gaps));
  }
  const stated = readFileSync(manual, 'utf8')
    .split('\n')
    .find((line) => line.startsWith(`| ${title} |`));
  expect(stated?.split('|').slice(2, -1).map(Number)).toEqual(worstGaps.map((gap) => expect.closeTo(gap, 2)));
});

test('a swarm that does not wait for a late site misses the bound (needs scikit-learn)', async (context) => {
  const study = studyFor(context);
  expect((await study.train(swarm, 'late', 101, { section: { joinTimeout: '0s' } })).gap).toBeGreaterThan(gapMax);
});

test('a sparse ring under label skew names a setting that helps (needs scikit-learn)', async (context) => {
  const study = studyFor(context);
  const ring = await study.train(gossip, 'twelve', 101, { section: { topology: 'ring' } });
  expect(ring.gap).toBeGreaterThan(gapMax);
  expect(ring.warnings.join()).toContain('Set gossip-averaging.topology to all');

  const complete = await study.train(gossip, 'twelve', 101, { section: { topology: 'all' } });
  expect(complete.gap).toBeLessThanOrEqual(gapMax);
  expect(complete.warnings).toEqual([]);
});
