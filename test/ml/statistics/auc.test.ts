/** The pooled AUC is that of all rows together, and its histograms set no person apart. */
import { expect, test } from 'vitest';
import { rowsIn } from '../../../src/ml/statistics/auc.ts';
import { jobOfScores, normal, pooled, pooledSums, unguarded, type ScoredRow } from './pooling.ts';

/** Each site shifts its scores, so the mean of the sites' AUCs is well above the pooled one. */
function sitesOf(rows: number, classes: number, transform = (logit: number): number => logit): ScoredRow[][] {
  return [0, 1, 2, 3].map((site) =>
    Array.from({ length: rows }, (_, row) => {
      const label = row % classes;
      const logitOf = (at: number): number => normal() + (at === label ? 1.5 : 0) + (at === 0 ? site - 1.5 : 0);
      return { label, logits: Array.from({ length: classes }, (_one, at) => Math.fround(transform(logitOf(at)))) };
    }),
  );
}

/** By comparing all pairs. */
function exactAuc(rows: readonly ScoredRow[], chosen: number): number {
  const scoreOf = ({ logits }: ScoredRow): number =>
    -Math.log(logits.reduce((sum, logit, at) => sum + (at === chosen ? 0 : Math.exp(logit - logits[chosen]!)), 0));
  const [inside, outside] = [true, false].map((side) =>
    rows.filter(({ label }) => (label === chosen) === side).map(scoreOf),
  );
  const wins = inside!.flatMap((one) => outside!.map((other) => (1 + Math.sign(one - other)) / 2));
  return wins.reduce((sum, win) => sum + win) / wins.length;
}

test.each([
  ['usual scores', (logit: number) => logit],
  ['an untrained model', (logit: number) => logit / 300],
  ['an overconfident model', (logit: number) => logit * 12],
  ['few different scores', Math.round],
  ['one score for all', () => 0],
])('with %s, the AUC is within 0.005', (_, transform) => {
  const sites = sitesOf(150, 2, transform);
  const { auc, classes } = pooled(jobOfScores(sites));
  expect(Math.abs(auc - exactAuc(sites.flat(), 1))).toBeLessThan(0.005);
  expect(classes).toMatchObject([{ name: 'b', positives: 300, negatives: 300 }]);
  expect([classes[0].roc[0], classes[0].roc.at(-1)]).toEqual([
    [0, 0],
    [1, 1],
  ]);
});

test('each of several classes is compared with the rest', () => {
  const sites = sitesOf(180, 3);
  const { auc, classes } = pooled(jobOfScores(sites));
  const exact = [0, 1, 2].map((chosen) => exactAuc(sites.flat(), chosen));
  expect(classes.map((one: { auc: number }) => one.auc)).toEqual(exact.map((area) => expect.closeTo(area, 2)));
  expect(auc).toBeCloseTo((exact[0]! + exact[1]! + exact[2]!) / 3, 2);
});

test('a model that sets one person apart gets no cell of that person, unless the policy allows it', () => {
  const rows = sitesOf(40, 2)[0]!.with(1, { label: 1, logits: [0, 100] });
  const filledCells = (...policy: [] | [typeof unguarded]): number[] =>
    pooledSums(jobOfScores([rows], false, ...policy)).tallies.flatMap(({ cells }) => cells.map(Number).filter(Boolean));
  expect(Math.min(...filledCells())).toBeGreaterThanOrEqual(3);
  expect(Math.min(...filledCells(unguarded))).toBe(1);
});

test('a class of two persons is in no histogram, not even among the others', () => {
  const rows = sitesOf(30, 3)[0]!.filter(({ label }, row) => label !== 2 || row < 6);
  expect(pooledSums(jobOfScores([rows])).tallies.map(rowsIn)).toEqual([10, 10, 10, 10, 0, 20]);
  expect(pooled(jobOfScores([rows])).notes[0]).toMatch(/^c has no rows from 1 site/u);
});

test('outputs that overflow refuse nothing', () => {
  const job = jobOfScores([sitesOf(40, 2)[0]!.with(0, { label: 0, logits: [3e38, -3e38] })]);
  expect(pooled(job).classes).toMatchObject([{ positives: 20, negatives: 20 }]);
});

test('with noise, the AUC scatters around the true one by the stated deviation', () => {
  const sites = sitesOf(300, 2);
  const job = jobOfScores(sites, true);
  const noiseless = pooled(job, { noiseMultiplier: 0 }).auc;
  expect(Math.abs(noiseless - exactAuc(sites.flat(), 1))).toBeLessThan(0.02);

  const noisy = Array.from({ length: 100 }, () => pooled(job, { noiseMultiplier: 4 }).classes[0]);
  const inDeviations = noisy.map(({ auc, deviation }) => (auc - noiseless) / deviation);
  expect(Math.hypot(...inDeviations) / 10).toBeCloseTo(1, 0.2);
});
