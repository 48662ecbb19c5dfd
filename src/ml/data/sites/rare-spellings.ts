/**
 * Merges spellings of a category that too few persons at a site have.
 *
 * By declaring them, a scenario can distinguish NA from other missing values, and 1.0 from 1. If only one person had
 * such a spelling, the results with and without the declaration would differ by that person. So a rare spelling is read
 * as if it were not declared.
 */
import { alikeAmong, categoryKey } from '../table/category-names.ts';
import { isMissing } from '../table/values.ts';
import type { Persons } from './site-split.ts';
import type { SiteColumn } from './site-table.ts';

interface SpellingRules {
  readonly persons: Persons;
  readonly groupMin: number;
  /** Whether the files tell gaps from texts, so that NA is never a gap. */
  readonly isTyped: boolean;
}

/** Changes the values of `column`. */
export function mergeRareSpellings(column: SiteColumn, declared: readonly string[], rules: SpellingRules): void {
  const { categories, values } = column;
  const splitKeys = new Set(alikeAmong(declared).map(categoryKey));
  const marksGap = (name: string): boolean => !rules.isTyped && isMissing(name);
  if (splitKeys.size === 0 && !declared.some(marksGap)) return;

  const members = categories.map(() => new Set<number>());
  for (const [row, place] of values.entries()) members[place]?.add(rules.persons.of(row));
  const rarestFirst = [...categories.keys()].toSorted((a, b) => members[a]!.size - members[b]!.size);
  const usual = new Map(rarestFirst.map((place) => [categoryKey(categories[place]!), place]));
  const merged = categories.map((name, place) => {
    if (members[place]!.size >= rules.groupMin) return place;
    if (marksGap(name)) return Number.NaN;
    return splitKeys.has(categoryKey(name)) ? usual.get(categoryKey(name))! : place;
  });
  values.set(values.map((place) => merged[place] ?? Number.NaN));
}
