/**
 * Computes what a site releases of a column: counts and moments for a first sum over all sites, and a histogram for a
 * second sum.
 */
import type { StatisticsColumn } from '../models/models.ts';
import { binned, clamped, groupsOf, hasPersons, rowsWhere, type Group, type PersonalValues } from './groups.ts';
import { deviationOf, meanOf, momentsOf, powerOfTwoBelow, type Moments } from './moments.ts';
import type { BoundedTally } from './noise.ts';
import { binCounts, emptyTally, type Tally } from './tallies.ts';

/** The minimum numbers of persons that a site's policy demands. */
export type Minimums = { readonly personsMin: number; readonly groupMin: number };

/** A site's values of one column. A value that is not finite is a gap. */
export interface ColumnValues extends PersonalValues {
  /**
   * For a categorical column, whose `values` are the site's own numbers of categories: the tally's cell for each such
   * number.
   */
  readonly cellOf?: readonly number[];
}

/** The column's tally in the first sum, and the groups for the second. */
export interface ColumnSummary {
  readonly tally: Tally;
  readonly groups: readonly Group[];
}

/** The values that enough persons have, the most frequent first. */
function commonValues({ values, persons }: PersonalValues, groupMin: number): Set<number> {
  const common = [...Map.groupBy(persons, (_, row) => values[row]!)].filter(([, holders]) =>
    hasPersons(holders, groupMin),
  );
  return new Set(common.sort(([, a], [, b]) => b.length - a.length).map(([value]) => value));
}

/**
 * If too few persons have rare values, replaces these values by the most frequent value. Otherwise the sum of a column,
 * minus the values that its counts reveal, could be one person's value.
 */
function withoutLoneValues(rows: PersonalValues, groupMin: number): PersonalValues {
  const common = commonValues(rows, groupMin);
  const [mostFrequent] = common;
  const personsWithRareValues = rows.persons.filter((_, row) => !common.has(rows.values[row]!));

  if (mostFrequent === undefined || hasPersons(personsWithRareValues, groupMin)) return rows;
  return { ...rows, values: rows.values.map((value) => (common.has(value) ? value : mostFrequent)) };
}

function summaryOfNumbers(rows: PersonalValues, groupMin: number): ColumnSummary {
  const moments = momentsOf(rows.values);

  // Half the width of the bins of `gridOf`, so that groups fit into the bins even if other sites' values spread less.
  const widthMin = powerOfTwoBelow((deviationOf(moments) ?? 0) / 4);
  return { tally: { ...emptyTally, ...moments }, groups: groupsOf(rows, groupMin, widthMin) };
}

/**
 * The count of each category. Rare categories go into the last cell with the undeclared categories, even if they are
 * declared.
 */
function categoryCells(rows: PersonalValues, cellOf: readonly number[], cells: number, groupMin: number): bigint[] {
  const common = commonValues(rows, groupMin);
  const counts = Array<number>(cells).fill(0);
  for (const value of rows.values) counts[common.has(value) ? cellOf[value]! : cells - 1]! += 1;
  return counts.map(BigInt);
}

/** Summarizes a site's column. A column in which too few persons have a value contributes nothing. */
export function summarize(column: StatisticsColumn, columnValues: ColumnValues, minimums: Minimums): ColumnSummary {
  const { personsMin, groupMin } = minimums;
  const rowsWithValue = rowsWhere(columnValues, (row) => Number.isFinite(columnValues.values[row]));
  if (!hasPersons(rowsWithValue.persons, Math.max(1, personsMin, groupMin))) return { tally: emptyTally, groups: [] };

  const rows = withoutLoneValues(rowsWithValue, groupMin);
  const counts = {
    sites: 1n,
    count: BigInt(rows.values.length),
    gaps: BigInt(columnValues.values.length - rows.values.length),
  };
  if (column.categories !== undefined) {
    const cells = categoryCells(rows, columnValues.cellOf!, column.categories.length + 1, groupMin);
    return { tally: { ...emptyTally, ...counts, cells }, groups: [] };
  }

  const { tally, groups } = summaryOfNumbers(rows, groupMin);
  return { tally: { ...tally, ...counts }, groups };
}

/** Bin i of a histogram begins at (first + i) · width. */
export interface Grid {
  readonly first: number;
  readonly width: number;
}

/** The bins around the mean of all sites. Their width is a power of two, from a quarter to half of the deviation. */
export function gridOf(pooled: Moments): Grid {
  const mean = meanOf(pooled) ?? 0;
  const deviation = deviationOf(pooled) ?? 0;

  // The numbers of the bins must be exact.
  const widthMin = Math.abs(mean) / 1e15;
  const width = powerOfTwoBelow(Math.max(widthMin, deviation / 2 || Math.abs(mean) / 8 || 1));
  return { first: Math.floor(mean / width) - binCounts.exact.column / 2, width };
}

/** The site's tally in the second sum. */
export function histogramTally(groups: readonly Group[], pooled: Moments): Tally {
  const { first, width } = gridOf(pooled);
  return { ...emptyTally, cells: binned(groups, binCounts.exact.column, (at) => Math.floor(at / width) - first) };
}

/** With noise, a value counts as if it were at most this many declared deviations from the declared mean. */
export const deviationsMax = 4;

/** The column's sums before noise is added. `shares` come from `sharesOf`. Numbers count in units of their bound. */
export function boundedTally(column: StatisticsColumn, columnValues: ColumnValues, shares: Float64Array): BoundedTally {
  const { categories, scale = { mean: 0, deviation: 1 } } = column;
  const bins = categories === undefined ? binCounts.noised.column : categories.length + 1;
  const cells = Array<number>(bins).fill(0);

  // A row adds to the count and to one cell, and a number also to both moments.
  const tally = { count: 0, gaps: 0, sum: 0, squares: 0, cells, squaredNormMax: categories === undefined ? 4 : 2 };
  for (const [row, value] of columnValues.values.entries()) {
    const share = shares[row]!;
    tally[Number.isFinite(value) ? 'count' : 'gaps'] += share;
    if (!Number.isFinite(value)) continue;

    if (categories !== undefined) {
      cells[columnValues.cellOf![value]!]! += share;
      continue;
    }

    const bounded = clamped((value - scale.mean) / scale.deviation / deviationsMax, -1, 1);
    tally.sum += Math.trunc(share * bounded);
    tally.squares += Math.trunc(share * bounded * bounded);
    cells[Math.min(bins - 1, Math.floor(((bounded + 1) * bins) / 2))]! += share;
  }
  return tally;
}
