/**
 * Matches the cells of a table with declared categories. Letter case and the way in which a number is written tell two
 * categories apart only if both are declared.
 */
import { categoryText, visibleText } from './values.ts';

const isTruth = (name: string): boolean => /^(?:true|false)$/iu.test(name);

/** Equal for the ways to write one category: Yes, yes and "yes.", or 1 and 1.0. */
export const categoryKey = (name: string): string =>
  categoryText(name, 'point')
    .toLowerCase()
    .replace(/(?<=\p{L})\.$/u, '');

/** Tells a from A, and the code 250.1 from 250.10. pandas writes True, R writes TRUE, and Parquet gives true. */
export const exactKey = (name: string): string => (isTruth(name) ? name.toLowerCase() : visibleText(name));

/** The categories that only their spelling tells from another one. */
export function alikeAmong(categories: readonly string[]): string[] {
  return [...Map.groupBy(categories, categoryKey).values()].filter(({ length }) => length > 1).flat();
}

/** Finds a name's place by its spelling, or else by its value if only one category has that. */
export function categoryFinder(categories: readonly string[]): (name: string) => number | undefined {
  const bySpelling = new Map(categories.map((category, place) => [exactKey(category), place]));
  const byValue = new Map(categories.map((category, place) => [categoryKey(category), place]));
  for (const category of alikeAmong(categories)) byValue.delete(categoryKey(category));
  return (name) => bySpelling.get(exactKey(name)) ?? byValue.get(categoryKey(name));
}
