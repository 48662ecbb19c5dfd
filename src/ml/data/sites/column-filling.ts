/**
 * Fills the gaps and misfits of a site's table, so that no choice of columns and categories singles out a few persons.
 * A *gap* is a missing value (NaN), and a *misfit* is a value that does not fit its column (Infinity).
 *
 * The coordinator declares the columns. If a single gap dropped its row, the trainings with and without that column
 * would differ by one person. If a single person had a category, the update's weights for that category would reveal
 * that person. So rows are dropped only for the gaps of many persons, and a value that very few persons have is
 * replaced by the column's typical value.
 *
 * The noise of DP-SGD protects against all this, but only if each row is treated independently of the other rows.
 */
import { compareText } from '../../../kernel/ids.ts';
import type { Split } from '../splits.ts';
import { finiteValuesOf } from '../table/scale-check.ts';
import type { DeclaredColumn } from './declared-columns.ts';
import type { SitePolicy } from './site-policy.ts';
import { countPersons, type Persons } from './site-split.ts';

export interface FillRules {
  readonly policy: SitePolicy;
  readonly persons: Persons;
  /** Set if noise protects each row. The treatment of a row must then not depend on the other rows. */
  readonly treatsRowsSingly?: boolean | undefined;
}

/**
 * Returns the rows that remain. A column drops no rows if only a few persons have gaps in it, unless
 * `treatsRowsSingly`.
 */
export function dropRowsWithGaps(
  rows: readonly number[],
  columns: readonly DeclaredColumn[],
  { policy, treatsRowsSingly, persons }: FillRules,
): readonly number[] {
  let keptRows = rows;
  const unfilled = columns.filter(({ fill }) => fill === undefined);
  // Sort by name, so that the result does not depend on the order of the scenario's columns.
  for (const { values } of unfilled.toSorted((a, b) => compareText(a.name, b.name))) {
    const hasGap = (row: number): boolean => Number.isNaN(values[row]);
    if (!values.includes(Number.NaN)) continue;
    const isDropped = treatsRowsSingly === true || countPersons(keptRows.filter(hasGap), persons) >= policy.personsMin;
    if (isDropped) keptRows = keptRows.filter((row) => !hasGap(row));
  }
  return keptRows;
}

/**
 * Replaces gaps, misfits and rare values in the features of the split's rows. Returns the columns that had rare values.
 */
export function fillFeatures(columns: readonly DeclaredColumn[], split: Split, rules: FillRules): string[] {
  const withRareValues: string[] = [];
  for (const column of columns.filter(({ isLearned, prose }) => !isLearned && prose === undefined)) {
    if (rules.treatsRowsSingly === true) {
      fillAsDeclared(column);
      continue;
    }
    // Rare values are merged first. Otherwise filled gaps could make a rare group look large enough.
    if (mergeRareValues(column, split, rules)) withRareValues.push(column.name);
    fillFromSite(column, split, rules);
  }
  return withRareValues;
}

function fillAsDeclared({ values, fill, scale }: DeclaredColumn): void {
  values.set(values.map((value) => (Number.isFinite(value) ? value : (fill ?? scale.mean))));
}

/**
 * Fills gaps and misfits with the site's typical value. The declared value for gaps may be extreme, so it is used only
 * for the gaps of many persons.
 */
function fillFromSite(column: DeclaredColumn, { train, test }: Split, { policy, persons }: FillRules): void {
  const { values, fill } = column;
  if (values.every((value) => Number.isFinite(value))) return;
  const typical = typicalValue(train, column);
  for (const rows of [train, test]) {
    const gaps = rows.filter((row) => Number.isNaN(values[row]));
    const gapFill = countPersons(gaps, persons) >= policy.groupMin ? (fill ?? typical) : typical;
    for (const row of gaps) values[row] = gapFill;
    for (const row of rows) if (values[row] === Infinity) values[row] = typical;
  }
}

/** Replaces the values that too few persons have by the typical value. Returns whether any value was replaced. */
function mergeRareValues(column: DeclaredColumn, split: Split, rules: FillRules): boolean {
  const { values, categories } = column;
  const hasValue = (row: number): boolean => Number.isFinite(values[row]);
  const rowsWithValue = (rows: readonly number[]): readonly number[] =>
    rows.every(hasValue) ? rows : rows.filter(hasValue);
  const train = rowsWithValue(split.train);
  const test = rowsWithValue(split.test);
  const typical = categories.length === 0 ? majorityValue(train, values) : typicalValue(train, column);

  // In a numeric column, a value singles out persons if nearly all other values are equal, as in a column of 0 and 1.
  const groupOf = (row: number): number => (categories.length === 0 ? Number(values[row] !== typical) : values[row]!);
  const rareRows = rowsOfSmallGroups({ train, test }, groupOf, rules).filter((row) => values[row] !== typical);
  for (const row of rareRows) values[row] = typical;
  return rareRows.length > 0;
}

/**
 * The rows of the groups that have fewer persons than the policy's `groupMin`. Held-out rows stay if their group is
 * large in either part, or a small test set would lose much of what it measures.
 */
export function rowsOfSmallGroups(
  { train, test }: Split,
  groupOf: (row: number) => number,
  rules: FillRules,
): number[] {
  const largeTrainGroups = largeGroups(train, groupOf, rules);
  const largeTestGroups = largeGroups(test, groupOf, rules);
  const isSmall = (row: number): boolean => !largeTrainGroups.has(groupOf(row));
  return [...train.filter(isSmall), ...test.filter((row) => isSmall(row) && !largeTestGroups.has(groupOf(row)))];
}

function largeGroups(
  rows: readonly number[],
  groupOf: (row: number) => number,
  { policy, persons }: FillRules,
): Set<number> {
  const members = new Map<number, Set<number>>();
  for (const row of rows) {
    const group = members.get(groupOf(row)) ?? new Set();
    if (group.size < policy.groupMin) members.set(groupOf(row), group.add(persons.of(row)));
  }
  return new Set([...members].filter(([, group]) => group.size >= policy.groupMin).map(([group]) => group));
}

/** The value of more than half of the rows, if such a value exists (the majority vote of Boyer and Moore). */
function majorityValue(rows: readonly number[], values: Float64Array): number {
  let candidate = 0;
  let lead = 0;
  for (const row of rows) {
    if (lead === 0) candidate = values[row]!;
    lead += values[row] === candidate ? 1 : -1;
  }
  return candidate;
}

/** The median of numbers, or the most common category. */
function typicalValue(rows: readonly number[], column: DeclaredColumn): number {
  const finiteValues = finiteValuesOf(new Float64Array(rows).map((row) => column.values[row]!));
  if (finiteValues.length === 0) return column.scale.mean;
  if (column.categories.length === 0) return finiteValues.sort()[finiteValues.length >> 1]!;

  const counts = column.categories.map(() => 0);
  for (const place of finiteValues) counts[place]! += 1;
  return counts.indexOf(Math.max(...counts));
}
