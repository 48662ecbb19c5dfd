/**
 * Fills a site's gaps and misfits, so that no choice of columns and categories sets a few persons apart.
 *
 * The coordinator declares the columns. If a single gap dropped its row, the trainings with and without that column
 * would differ by one person. If a single person had a category, the update's weights for it would be that person's.
 * So rows are dropped only for the gaps of many persons, and a value that very few have becomes the usual one.
 *
 * DP-SGD covers all this by its noise, but only if each row is treated without regard to the others.
 */
import { compareText } from '../../../kernel/ids.ts';
import type { Split } from '../splits.ts';
import type { DeclaredColumn } from './declared-columns.ts';
import type { SitePolicy } from './site-policy.ts';
import { countPersons, type Persons } from './site-split.ts';

export interface FillRules {
  readonly policy: SitePolicy;
  readonly persons: Persons;
  /** Set where noise protects each row. What becomes of a row must then not depend on the others. */
  readonly treatsRowsSingly?: boolean | undefined;
}

/** The rows that remain. A column whose gaps are those of few persons drops none. */
export function dropRowsWithGaps(
  rows: readonly number[],
  columns: readonly DeclaredColumn[],
  { policy, treatsRowsSingly, persons }: FillRules,
): readonly number[] {
  let kept = rows;
  const unfilled = columns.filter(({ fill }) => fill === undefined);
  // The order of the scenario's columns must not decide.
  for (const { values } of unfilled.toSorted((a, b) => compareText(a.name, b.name))) {
    const hasGap = (row: number): boolean => Number.isNaN(values[row]);
    const isDropped = treatsRowsSingly === true || countPersons(kept.filter(hasGap), persons) >= policy.personsMin;
    if (isDropped) kept = kept.filter((row) => !hasGap(row));
  }
  return kept;
}

/** Changes the features of the split's rows until all fit. Gives the names of those that had rare values. */
export function fillFeatures(columns: readonly DeclaredColumn[], split: Split, rules: FillRules): string[] {
  const withRareValues: string[] = [];
  for (const column of columns.filter(({ isLearned, prose }) => !isLearned && prose === undefined)) {
    if (rules.treatsRowsSingly === true) {
      fillAsDeclared(column);
      continue;
    }
    // Rare values go first, or filled gaps could make a group of them large enough.
    if (mergeRareValues(column, split, rules)) withRareValues.push(column.name);
    fillFromSite(column, split, rules);
  }
  return withRareValues;
}

function fillAsDeclared({ values, fill, scale }: DeclaredColumn): void {
  values.set(values.map((value) => (Number.isFinite(value) ? value : (fill ?? scale.mean))));
}

/** The declared value for gaps may be extreme, so it goes to no misfit, and not to the gaps of a few persons. */
function fillFromSite(column: DeclaredColumn, { train, test }: Split, { policy, persons }: FillRules): void {
  const { values, fill } = column;
  if (values.every((value) => Number.isFinite(value))) return;
  const usual = usualValue(train, column);
  for (const rows of [train, test]) {
    const gaps = rows.filter((row) => Number.isNaN(values[row]));
    const gapFill = countPersons(gaps, persons) >= policy.groupMin ? (fill ?? usual) : usual;
    for (const row of gaps) values[row] = gapFill;
    for (const row of rows) if (values[row] === Infinity) values[row] = usual;
  }
}

/** Gives whether any value was replaced. */
function mergeRareValues(column: DeclaredColumn, split: Split, rules: FillRules): boolean {
  const { values, categories } = column;
  const known = (rows: readonly number[]): number[] => rows.filter((row) => Number.isFinite(values[row]));
  const train = known(split.train);
  const test = known(split.test);
  const usual = categories.length === 0 ? majorityValue(train, values) : usualValue(train, column);

  // Numbers set persons apart if nearly all are equal, as in a column of 0 and 1.
  const groupOf = (row: number): number => (categories.length === 0 ? Number(values[row] !== usual) : values[row]!);
  const rare = rowsOfSmallGroups({ train, test }, groupOf, rules).filter((row) => values[row] !== usual);
  for (const row of rare) values[row] = usual;
  return rare.length > 0;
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

/** The value of more than half of the rows, if there is one (the majority vote of Boyer and Moore). */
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
function usualValue(rows: readonly number[], column: DeclaredColumn): number {
  const known = Float64Array.from(rows, (row) => column.values[row]!).filter((value) => Number.isFinite(value));
  if (known.length === 0) return column.scale.mean;
  if (column.categories.length === 0) return known.sort()[known.length >> 1]!;

  const counts = column.categories.map(() => 0);
  for (const place of known) counts[place]! += 1;
  return counts.indexOf(Math.max(...counts));
}
