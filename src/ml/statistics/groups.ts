/**
 * Divides a site's values into groups that each have enough persons.
 *
 * The groups depend only on the site's rows and policy. Every histogram is made of whole groups, so no choice of bins,
 * and no difference of two histograms, tells more than the groups do.
 */
import { powerOfTwoBelow } from './moments.ts';

/** The values of some rows, and the number of each row's person. */
export interface PersonalValues {
  readonly values: Float64Array;
  readonly persons: Uint32Array;
}

/** A number of rows, which count as if they all had the value `at`. */
export type Group = { readonly at: number; readonly rows: number };

/** Whether there are at least `least` different persons. */
export function hasPersons(persons: Iterable<number>, least: number): boolean {
  const seen = new Set<number>();
  for (const person of persons) if (seen.add(person).size >= least) return true;
  return least <= 0;
}

export function rowsWhere({ values, persons }: PersonalValues, isTaken: (row: number) => boolean): PersonalValues {
  return { values: values.filter((_, row) => isTaken(row)), persons: persons.filter((_, row) => isTaken(row)) };
}

function sortByValue({ values, persons }: PersonalValues): PersonalValues {
  const order = Uint32Array.from(values.keys()).sort((a, b) => values[a]! - values[b]!);
  return { values: Float64Array.from(order, (row) => values[row]!), persons: order.map((row) => persons[row]!) };
}

type Range = readonly [from: number, to: number];

function firstAtLeast(values: Float64Array, [from, to]: Range, bound: number): number {
  while (from < to) {
    const middle = Math.floor((from + to) / 2);
    if (values[middle]! < bound) from = middle + 1;
    else to = middle;
  }
  return from;
}

/**
 * Halves the line of all numbers again and again, down to intervals of `widthMin`, a power of two. A half with fewer
 * than `groupMin` persons joins the nearest group. The values are finite, and of at least `groupMin` persons.
 */
export function groupsOf(rows: PersonalValues, groupMin: number, widthMin: number): Group[] {
  const { values, persons } = sortByValue(rows);
  const isEnough = (from: number, to: number): boolean => hasPersons(persons.subarray(from, to), Math.max(1, groupMin));
  const groups: Group[] = [];

  /** The interval is centre ± 2 · step. It has the rows `inside`, and `all` adds those that have joined it. */
  function divide(centre: number, step: number, inside: Range, all: Range): void {
    const hasHalves = centre + step > centre && Number.isFinite(Math.abs(centre) + step);
    const isDivisible = hasHalves && 4 * step > widthMin && isEnough(...inside);
    const cut = firstAtLeast(values, inside, centre);
    const hasLower = isDivisible && cut > inside[0] && isEnough(all[0], cut);
    const hasUpper = isDivisible && cut < inside[1] && isEnough(cut, all[1]);

    if (hasLower) divide(centre - step, step / 2, [inside[0], cut], hasUpper ? [all[0], cut] : all);
    if (hasUpper) divide(centre + step, step / 2, [cut, inside[1]], hasLower ? [cut, all[1]] : all);
    if (!hasLower && !hasUpper) groups.push({ at: centre, rows: all[1] - all[0] });
  }

  divide(0, powerOfTwoBelow(Number.MAX_VALUE), [0, values.length], [0, values.length]);
  return groups;
}

/** Counts the rows in each bin. The first and the last bin also take the groups beyond them. */
export function binned(groups: readonly Group[], bins: number, binOf: (value: number) => number): bigint[] {
  const cells = Array<bigint>(bins).fill(0n);
  for (const { at, rows } of groups) cells[clamped(binOf(at), 0, bins - 1)]! += BigInt(rows);
  return cells;
}

export const clamped = (value: number, least: number, most: number): number => Math.max(least, Math.min(most, value));
