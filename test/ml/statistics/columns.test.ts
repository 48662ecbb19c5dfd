/** Statistics of columns are exact, and no choice of the coordinator sets one person apart. */
import { describe, expect, test } from 'vitest';
import type { ColumnValues, Minimums } from '../../../src/ml/statistics/columns.ts';
import { groupsOf } from '../../../src/ml/statistics/groups.ts';
import { momentsOf } from '../../../src/ml/statistics/moments.ts';
import { emptyTally, personUnit } from '../../../src/ml/statistics/tallies.ts';
import { randomInt } from '../../support/random.ts';
import {
  statedEpsilon,
  answerToForged,
  columnOf,
  jobOfColumn,
  normal,
  pooled,
  pooledSums,
  unguarded,
  usual,
} from './pooling.ts';

const times = <Item>(length: number, make: (at: number) => Item): Item[] => Array.from({ length }, (_, at) => make(at));
const sumOf = (numbers: readonly number[]): number => numbers.reduce((sum, one) => sum + one, 0);
const columnIn = (...job: Parameters<typeof jobOfColumn>) => pooled(jobOfColumn(...job)).columns[0];

describe('numbers', () => {
  test.each([
    [0, 1],
    [-7, 2 ** -1_000],
    [2 ** 50, 1],
    [2 ** 40, 2 ** -30],
    [0, 2 ** 1_012],
  ])('whole numbers from %d on, times %d, have their exact mean and deviation', (offset, unit) => {
    const sites = [30, 200, 11].map((rows, site) => times(rows, () => 100 * site + randomInt(1_000)));
    const all = sites.flat();
    const mean = sumOf(all) / all.length;
    const deviation = Math.sqrt(sumOf(all.map((value) => (value - mean) ** 2)) / (all.length - 1));

    const found = columnIn(sites.map((values) => columnOf([...values.map((value) => (offset + value) * unit), NaN])));
    expect(found).toMatchObject({ sites: 3, count: 241, gaps: 3 });
    expect(found.mean / unit / (offset + mean)).toBeCloseTo(1, 11);
    expect(found.deviation / unit / deviation).toBeCloseTo(1, 11);
    expect(found.histogram.below + sumOf(found.histogram.counts) + found.histogram.above).toBe(241);
  });

  test.each([0, 5, -0.1, Number.MAX_VALUE, Number.MIN_VALUE])('a column of %d alone has one bin', (value) => {
    const { mean, deviation, histogram } = columnIn([12, 20].map((rows) => columnOf(times(rows, () => value))));
    expect([mean, deviation, histogram.counts]).toEqual([value, 0, [32]]);
    expect(histogram.edges[0] <= value && value <= histogram.edges[1]).toBe(true);
  });

  test('a histogram is exact but for the rows of sparse bins', () => {
    const sites = times(4, () => times(500, () => 80 + 12 * normal()));
    for (const minimums of [unguarded, usual]) {
      const { edges, counts } = columnIn(
        sites.map((values) => columnOf(values)),
        {},
        minimums,
      ).histogram;
      const inBin = (bin: number): number[] =>
        sites.map((values) => values.filter((value) => value >= edges[bin] && value < edges[bin + 1]).length);
      const ofFullBins = (bin: number): number => sumOf(inBin(bin).filter((rows) => rows >= minimums.groupMin));

      expect(edges[1] - edges[0]).toBe(4);
      expect(sumOf(counts)).toBe(2_000);
      expect(counts.filter((count: number, bin: number) => count < ofFullBins(bin))).toEqual([]);
    }
  });

  test('every group has enough persons, however many rows one of them has', () => {
    for (let trial = 0; trial < 200; trial += 1) {
      const rowsEach = 1 + randomInt(5);
      const ofPersons = times(3 + randomInt(30), () => Math.round(normal() ** 3 * 8));
      const values = ofPersons.flatMap((value) => times(rowsEach, () => value));
      const groups = groupsOf(
        columnOf(
          values,
          times(values.length, (row) => Math.floor(row / rowsEach)),
        ),
        3,
        1,
      );
      expect(sumOf(groups.map(({ rows }) => rows))).toBe(values.length);
      expect(Math.min(...groups.map(({ rows }) => rows))).toBeGreaterThanOrEqual(3 * rowsEach);
    }
  });

  test('many rows of too few persons contribute nothing, and a note says so', () => {
    const few = columnOf(
      times(90, () => 1e6),
      times(90, (row) => row % 9),
    );
    const { columns, notes } = pooled(jobOfColumn([few, columnOf(times(11, (row) => row))]));
    expect(columns[0]).toMatchObject({ sites: 1, count: 11, gaps: 0, mean: 5 });
    expect(notes[0]).toBe('x leaves out 1 site, where too few persons have a value.');
  });

  test.each([
    ['all others are 0', times(19, () => 0)],
    ['the counts show all others', times(19, (row) => row % 3)],
  ])('the mean does not give away the one rare dose where %s, unless the policy allows it', (_, others) => {
    const doses = columnOf([...others, 37.25]);
    expect(columnIn([doses]).mean * 20 - sumOf(others)).toBeCloseTo(0);
    expect(columnIn([doses], {}, unguarded).mean * 20 - sumOf(others)).toBeCloseTo(37.25);
  });
});

/** Forges narrow grids all over a site's values, and gives each step by which the count of rows below an edge grows. */
function stepsFoundByForgedGrids(minimums: Minimums): number[] {
  const job = jobOfColumn([columnOf([...times(40, (row) => 30 + row + row / 64), 103.5])], {}, minimums);
  const below = new Set([0]);
  for (let centre = 0; centre < 130; centre += 4) {
    const tally = { ...emptyTally, ...momentsOf(Float64Array.of(centre - 0.25, centre, centre + 0.25)) };
    const { cells } = answerToForged(job, { sites: [1n, 0n], variance: 0n, tallies: [tally] }).tallies[0]!;
    let rows = 0;
    for (const cell of cells) below.add((rows += Number(cell)));
  }
  const counts = [...below].sort((a, b) => a - b);
  return counts.slice(1).map((count, at) => count - counts[at]!);
}

test('the difference of any two histograms has whole groups, and without the policy it has single persons', () => {
  expect(Math.min(...stepsFoundByForgedGrids(usual))).toBeGreaterThanOrEqual(3);
  expect(stepsFoundByForgedGrids(usual).length).toBeGreaterThan(5);
  expect(Math.min(...stepsFoundByForgedGrids(unguarded))).toBe(1);
});

test('the second sum repeats no figure of the first', () => {
  const job = jobOfColumn([columnOf(times(20, (row) => row))]);
  const [{ cells: _, ...figures }] = answerToForged(job, pooledSums(job)).tallies as [typeof emptyTally];
  expect(Object.values(figures)).toEqual([0n, 0n, 0n, 0n, 0n]);
});

describe('categories', () => {
  /** The counts of the declared categories, and then of all others. The site has a letter for each person. */
  function countsOf(letters: string, declared: string, minimums: Minimums = usual): number[] {
    const own = [...new Set(letters)];
    const cellOf = own.map((letter) => (declared.includes(letter) ? declared.indexOf(letter) : declared.length));
    const site: ColumnValues = { ...columnOf([...letters].map((letter) => own.indexOf(letter))), cellOf };
    const { categories, other } = columnIn([site], { categories: [...declared] }, minimums);
    return [...categories.map(({ count }: { count: number }) => count), other];
  }

  test('rare ones count with undeclared ones', () => {
    expect(countsOf('aaaaabbbbcccxxy', 'abx')).toEqual([5, 4, 0, 6]);
  });

  test('no declaration finds the one person of a category, unless the policy allows it', () => {
    const letters = 'aaaaaabbbbcccz';
    expect(['ab', 'abc', 'abcz', 'bz'].map((declared) => countsOf(letters, declared))).toEqual([
      [7, 4, 3],
      [7, 4, 3, 0],
      [7, 4, 3, 0, 0],
      [4, 0, 10],
    ]);
    expect(countsOf(letters, 'bz', unguarded)).toEqual([4, 1, 9]);
  });
});

describe('with noise', () => {
  const scale = { mean: 50, deviation: 10 };
  const figuresOf = (site: ColumnValues, declared: object, noiseMultiplier: number): number[] => {
    const job = jobOfColumn([site], declared, { personsMin: 0, groupMin: 3 });
    const { count, gaps, sum, squares, cells } = pooledSums(job, { noiseMultiplier }).tallies[0]!;
    return [count, gaps, sum, squares, ...cells].map((figure) => Number(figure) / personUnit);
  };
  const ages = times(400, (row) => 30 + (row % 41));

  test.each([scale, { mean: 1e308, deviation: 1e-308 }, { mean: -1e308, deviation: 1e308 }])(
    'no person moves the sums by more than the sensitivity of 2, at the scale %j',
    (declared) => {
      const without = figuresOf(columnOf(ages), { scale: declared }, 0);
      for (const own of [[1e308], [-1e308, NaN], times(50, () => 1e9), [20, 80, Infinity]]) {
        const site = columnOf([...ages, ...own], [...ages.keys(), ...own.map(() => 400)]);
        const moved = Math.hypot(...figuresOf(site, { scale: declared }, 0).map((one, at) => one - without[at]!));
        expect(moved).toBeLessThanOrEqual(2);
        expect(moved).toBeGreaterThan(0.5);
      }
    },
  );

  test.each([
    [5, 10],
    [0.01, 3],
  ])('the multiplier %d gives every sum the deviation %d, which the result states', (noiseMultiplier, deviation) => {
    const exact = figuresOf(columnOf(ages), { scale }, 0);
    const errors = times(100, () =>
      figuresOf(columnOf(ages), { scale }, noiseMultiplier).map((one, at) => one - exact[at]!),
    );
    expect(Math.hypot(...errors.flat()) / Math.sqrt(2_000) / deviation).toBeCloseTo(1, 0.7);
    expect(exact.filter((_, at) => errors.every((error) => error[at] === 0))).toEqual([]);

    const { variance } = pooledSums(jobOfColumn([columnOf(ages), columnOf(ages)], { scale }), { noiseMultiplier });
    expect(Number(variance) / personUnit).toBeCloseTo(2 * deviation ** 2);
  });

  test('a site that has paid twice around a reset raises the stated ε', () => {
    const noise = { mechanism: 'dp-sgd', noiseMultiplier: 4, samplingRate: 1, steps: 1 };
    const job = jobOfColumn([columnOf(ages)], { scale });
    const stated = [0, 1, 2].map((steps) => statedEpsilon(job, { ...noise, epsilon: 1, delta: 1e-5 }, steps));
    expect(stated).toEqual([1, 1, expect.closeTo(1.36, 1)]);
  });

  test('the figures before noise are those of the column', () => {
    const [found] = pooled(jobOfColumn([columnOf([...ages.slice(0, 41), NaN])], { scale }), {
      noiseMultiplier: 0,
    }).columns;
    expect(found).toMatchObject({ count: 41, gaps: 1, mean: expect.closeTo(50), deviation: expect.closeTo(11.832) });
    expect(found.histogram).toMatchObject({ edges: times(10, (at) => 30 + 5 * at), counts: [...times(8, () => 5), 1] });
  });

  test('a site sends no bounded sums without noise, and none at a sampling rate that it does not apply', () => {
    const job = jobOfColumn([columnOf(ages)], { scale });
    expect(() => pooledSums(job)).toThrow('other statistics');
    expect(() => pooledSums({ ...job, model: { ...job.model, isNoised: false } })).toThrow('other statistics');
    expect(() => pooledSums(job, { noiseMultiplier: 1, samplingRate: 0.01 })).toThrow('take all rows');
  });
});
