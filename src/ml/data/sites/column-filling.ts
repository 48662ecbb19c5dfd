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
import type { DeclaredColumn } from './declared-columns.ts';
import { countPersons, type Persons, type SplitRules } from './site-split.ts';

export interface FillRules extends Pick<SplitRules, 'policy' | 'protectsRows'> {
  readonly persons: Persons;
}

/** The rows that remain. A column whose gaps are those of few persons drops none. */
export function dropRowsWithGaps(
  rows: readonly number[],
  columns: readonly DeclaredColumn[],
  { policy, protectsRows, persons }: FillRules,
): readonly number[] {
  let kept = rows;
  const unfilled = columns.filter(({ fill }) => fill === undefined);
  // The order of the scenario's columns must not decide.
  for (const { values } of unfilled.toSorted((a, b) => compareText(a.name, b.name))) {
    const hasGap = (row: number): boolean => Number.isNaN(values[row]);
    const isDropped = protectsRows === true || countPersons(kept.filter(hasGap), persons) >= policy.personsMin;
    if (isDropped) kept = kept.filter((row) => !hasGap(row));
  }
  return kept;
}

/** Gives a value to each of the rows that has a gap or a misfit in this feature. */
export function fillFeature(rows: readonly number[], column: DeclaredColumn, rules: FillRules): void {
  const { values, fill } = column;
  const lacking = rows.filter((row) => !Number.isFinite(values[row]));
  if (lacking.length === 0) return;

  // An extreme value for gaps, which the coordinator declares, would set a few persons apart.
  const mayTakeFill = fill !== undefined && countPersons(lacking, rules.persons) >= rules.policy.groupMin;
  const ownValue = (): number => (mayTakeFill ? fill : usualValue(rows, column));
  const value = rules.protectsRows === true ? (fill ?? declaredValue(column)) : ownValue();
  for (const row of lacking) values[row] = value;
}

/** Replaces the values of a feature that too few persons have, and gives the number of changed rows. */
export function mergeRareValues(rows: readonly number[], column: DeclaredColumn, rules: FillRules): number {
  if (rules.protectsRows === true) return 0;
  const { values, categories } = column;
  const usual = categories.length === 0 ? majorityValue(rows, values) : usualValue(rows, column);
  const unusual = rows.filter((row) => values[row] !== usual);
  // Numbers set persons apart if nearly all are equal, as in a column of 0 and 1.
  const rare = rowsOfSmallGroups(unusual, (row) => (categories.length === 0 ? 0 : values[row]!), rules);
  for (const row of rare) values[row] = usual;
  return rare.length;
}

/** The rows of the groups that have fewer persons than the policy's `groupMin`. */
export function rowsOfSmallGroups(
  rows: readonly number[],
  groupOf: (row: number) => number,
  { policy, persons }: FillRules,
): number[] {
  const members = new Map<number, Set<number>>();
  for (const row of rows) {
    const group = members.get(groupOf(row)) ?? new Set();
    if (group.size < policy.groupMin) members.set(groupOf(row), group.add(persons.of(row)));
  }
  return rows.filter((row) => members.get(groupOf(row))!.size < policy.groupMin);
}

/** The value of more than half of the rows, if there is one (the majority vote of Boyer and Moore). */
function majorityValue(rows: readonly number[], values: Float64Array): number {
  let [candidate, lead] = [0, 0];
  for (const row of rows) {
    if (lead === 0) candidate = values[row]!;
    lead += values[row] === candidate ? 1 : -1;
  }
  return candidate;
}

/** The declared mean, or the first category. */
const declaredValue = ({ scale }: DeclaredColumn): number => scale?.mean ?? 0;

/** The median of numbers, or the most common category. */
function usualValue(rows: readonly number[], column: DeclaredColumn): number {
  const known = Float64Array.from(rows, (row) => column.values[row]!).filter((value) => Number.isFinite(value));
  if (known.length === 0) return declaredValue(column);
  if (column.categories.length === 0) return known.sort()[known.length >> 1]!;

  const counts = column.categories.map(() => 0);
  for (const place of known) counts[place]! += 1;
  return counts.indexOf(Math.max(...counts));
}
