/** The order in which people expect numbered names. */
import { compareText } from '../ids.ts';

/** The distinct names in natural order: site-2 before site-10. */
export function inNaturalOrder(names: Iterable<string>): string[] {
  const keyed = [...new Set(names)].map((name) => ({
    name,
    key: name.replaceAll(/\d+/gu, (digits) => digits.padStart(20, '0')),
  }));
  return keyed.sort((a, b) => compareText(a.key, b.key) || compareText(a.name, b.name)).map(({ name }) => name);
}
