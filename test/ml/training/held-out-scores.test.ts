import * as Schema from 'effect/Schema';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encode } from '../../../src/kernel/codec.ts';
import { scoreHeldOut } from '../../../src/ml/training/held-out-scores.ts';
import { areSumsPossible, HeldOutSums, joinSums } from '../../../src/ml/training/held-out-sums.ts';
import { computeAuc, groupsMax, traceCalibration, traceRocCurve } from '../../../src/ml/training/score-groups.ts';
import {
  binPredictions,
  compareAllPairs,
  computeBinnedError,
  computeBrier,
} from '../../support/learning/probability-figures.ts';

type Row = { readonly label: number; readonly logOdds: number; readonly person?: number };

const sigmoid = (logOdds: number): number => 1 / (1 + Math.exp(-logOdds));
const predictions = (rows: readonly Row[]) =>
  rows.map(({ label, logOdds }) => ({ label, probability: sigmoid(Math.fround(logOdds)) }));

function score(rows: readonly Row[], groupMin = 1, outputsOf = ({ logOdds }: Row) => [0, logOdds], stated = {}) {
  const data = {
    classes: 2,
    labels: Uint8Array.from(rows, ({ label }) => label),
    owners: Uint32Array.from(rows, ({ person }, row) => person ?? row),
  };
  const outputs = Float32Array.from(rows.flatMap(outputsOf));
  return scoreHeldOut(data as never, stated, () => outputs, { wantsAllFigures: true, groupMin });
}

const poolSites = (sites: readonly Row[][], groupMin: number) =>
  joinSums(sites.map((rows) => score(rows, groupMin).sums)).scoreGroups!;

/** There are few different scores, so that many are tied. */
const anyRow = fc.record({
  label: fc.integer({ min: 0, max: 1 }),
  logOdds: fc.integer({ min: -12, max: 12 }).map((step) => step * 0.375),
});
const hasBothClasses = (rows: readonly Row[]): boolean => new Set(rows.map(({ label }) => label)).size === 2;

/** Labels follow the probabilities, and each site has its own `centre` of scores. */
function makeSite(site: number, rows: number, centre: number, spread: number): Row[] {
  const uniform = (row: number, step: number): number => ((row + 1 + 1_000 * site) * step) % 1;
  return Array.from({ length: rows }, (_, row) => {
    const logOdds = centre + spread * (uniform(row, Math.SQRT2) + uniform(row, Math.PI) - 1);
    return { logOdds, label: Number(uniform(row, Math.E) < sigmoid(logOdds)) };
  });
}

test("a site's own figures are exact, whatever its groupMin", async () => {
  const check = (rows: Row[]): void => {
    const auc = expect.closeTo(compareAllPairs(predictions(rows)), 12);
    expect(score(rows, 5).probabilities).toEqual({
      ...(hasBothClasses(rows) && { auc }),
      brier: expect.closeTo(computeBrier(predictions(rows)), 12),
      calibrationError: expect.closeTo(computeBinnedError(predictions(rows)), 12),
    });
  };
  await fc.assert(fc.property(fc.array(anyRow, { minLength: 1, maxLength: 30, size: 'max' }), check), { numRuns: 40 });
});

test('with groupMin 1, the pooled figures are those of all rows, however sites are divided among members', async () => {
  const members = fc.array(fc.array(fc.array(anyRow, { minLength: 1 }), { minLength: 1, maxLength: 3 }), {
    minLength: 1,
    maxLength: 3,
  });
  const check = (all: Row[][][]): void => {
    const rows = all.flat(2);
    fc.pre(hasBothClasses(rows));
    const groups = joinSums(
      all.map((sites) => ({ isRegression: false, scoreGroups: poolSites(sites, 1) })),
    ).scoreGroups!;
    const auc = compareAllPairs(predictions(rows));
    expect([groups.sites, computeAuc(groups)]).toEqual([all.flat().length, expect.closeTo(auc, 12)]);
    expect(traceCalibration(groups)).toEqual(
      binPredictions(predictions(rows)).map((bin) => ({ ...bin, predicted: expect.closeTo(bin.predicted, 9) })),
    );

    const { falsePositiveRates: x, truePositiveRates: y } = traceRocCurve(groups);
    const area = x.slice(1).reduce((sum, right, at) => sum + ((right - x[at]!) * (y[at]! + y[at + 1]!)) / 2, 0);
    expect(area).toBeCloseTo(auc, 12);
  };
  await fc.assert(fc.property(members, check), { numRuns: 30 });
});

test.each([
  ['small sites', 60, 0, 4],
  ['large sites', 400, 0, 4],
  ['a rare class', 400, -3, 2],
  ['a model that hardly differs from a constant', 100, 0, 0.01],
])('groups of three persons keep the AUC of %s within 0.005', (_, rows, centre, spread) => {
  const sites = [0, 1, 2, 3].map((site) => makeSite(site, rows, centre + (spread * (site - 1.5)) / 4, spread));
  const groups = poolSites(sites, 3);
  expect(Math.abs(computeAuc(groups)! - compareAllPairs(predictions(sites.flat())))).toBeLessThan(0.005);
  expect(Math.max(groups.negatives.length, groups.positives.length)).toBeLessThanOrEqual(groupsMax);
  expect(encode(groups as never).length).toBeLessThan(2_500);
});

test('the three positives of each small site do not make a weak model seem strong', () => {
  const sites = Array.from({ length: 8 }, (_, site) => [
    ...makeSite(site, 30, -2, 3).map((row) => ({ ...row, label: 0 })),
    ...[-4, -1.5, 1].map((logOdds) => ({ label: 1, logOdds: logOdds + site / 16 })),
  ]);
  expect(Math.abs(computeAuc(poolSites(sites, 3))! - compareAllPairs(predictions(sites.flat())))).toBeLessThan(0.005);
});

test('a group of two persons has no deviation, which would give both scores', () => {
  const pair = [1, 2].map((logOdds) => ({ label: 1, logOdds }));
  expect(score(pair, 2).sums.scoreGroups!.positives).toEqual([[1.5 * 65_536, 2, 0]]);
});

test('equal rows of different sites stay tied, although a rare score joins their group', () => {
  const alike = (label: number, count: number, logOdds: number): Row[] =>
    Array.from({ length: count }, () => ({ label, logOdds }));
  const sites = [[...alike(1, 50, 2), ...alike(1, 1, -3)], alike(0, 50, 2)];
  expect(computeAuc(poolSites(sites, 3))).toBe(0.5);
});

test('a small tie does not absorb a rare score, and the other sites show where its rows lie', () => {
  const alike = (label: number, count: number, logOdds: number): Row[] =>
    Array.from({ length: count }, () => ({ label, logOdds }));
  const sites = [
    [...alike(1, 4, 2), ...alike(1, 1, -1)],
    [...alike(0, 5, 2), ...alike(0, 5, -1)],
  ];
  const groups = poolSites(sites, 3);
  // Of 50 pairs, 20 are wins and 25 are ties.
  expect([groups.positives.length, computeAuc(groups)]).toEqual([1, 0.65]);
  expect(traceCalibration(groups).map(({ observed }) => observed)).toEqual([1 / 6, 4 / 9]);
});

test('no group has fewer persons than groupMin, or the score of a single person', () => {
  // The visits of a person have one class and nearly one score, so three rows could all be of one person.
  // Three persons take at least six rows: the last visit of one, four of the next, and the first of a third.
  const visits = Array.from({ length: 14 * 4 }, (_, row) => {
    const person = Math.floor(row / 4);
    return { person, label: person % 2, logOdds: person / 2 - 3 + (row % 4) / 64 };
  });
  const { negatives, positives } = score(visits, 3).sums.scoreGroups!;
  expect([negatives, positives].map((groups) => groups.map(([, rows]) => rows))).toEqual([
    [9, 8, 11],
    [9, 8, 11],
  ]);
  const own = new Set(visits.map(({ logOdds }) => logOdds * 65_536));
  expect([...negatives, ...positives].filter(([place]) => own.has(place))).toEqual([]);
});

test('outputs that are probabilities give the same figures as their logits', () => {
  const rows = makeSite(0, 50, 0, 3);
  const { auc, brier } = score(rows).probabilities!;
  expect(score(rows, 1, ({ logOdds }) => [sigmoid(-logOdds), sigmoid(logOdds)]).probabilities).toMatchObject({
    auc,
    brier: expect.closeTo(brier!, 6),
  });
});

test.each([
  ['the largest logits', ({ label }: Row) => (label === 1 ? [-3e38, 3e38] : [3e38, -3e38])],
  ['probabilities of 0 and 1', ({ label }: Row) => [1 - label, label]],
])('%s give sums that a message can hold', (_, outputsOf) => {
  const { sums, probabilities } = score(makeSite(0, 20, 0, 1), 3, outputsOf);
  expect(Schema.is(HeldOutSums)(sums)).toBe(true);
  expect(probabilities).toEqual({ auc: 1, brier: 0, calibrationError: expect.closeTo(0, 12) });
});

test.each([
  ['are not finite', () => [0, Number.NaN], {}],
  ['contradict the accuracy', ({ label }: Row) => [label, 0.25], { accuracy: 1 }],
])('outputs that %s give a reason instead of figures', (reason, outputsOf, stated) => {
  expect(score(makeSite(0, 20, 0, 1), 1, outputsOf, stated)).toEqual({
    sums: { isRegression: false, classRows: expect.anything() },
    whyUnscored: expect.stringContaining(reason),
  });
});

test.each([{ sites: 2 }, { wins: 1_000 }, { positives: [[0, 99, 0]] }])('a site cannot claim groups with %j', (lie) => {
  const { sums } = score(makeSite(0, 20, 0, 1));
  const forged = { ...sums, scoreGroups: { ...sums.scoreGroups!, ...lie } } as HeldOutSums;
  expect([areSumsPossible(sums, 20), areSumsPossible(forged, 20)]).toEqual([true, false]);
});
