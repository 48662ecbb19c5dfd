/**
 * Removes from a bundle and its source map the path prefixes that lead to packages outside the project, because they
 * differ between machines.
 */
import { outsidePattern, withoutOutside } from './project.ts';

/** The bundler names each file in a comment, and in the name of its wrapper. */
const namedPattern = new RegExp(`^( *(?:// |(?:async )?"))${outsidePattern}`, 'u');

/** Source maps write a number in digits of five bits, the lowest first. The sixth bit says that another follows. */
const digits = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/';
const secondColumnPattern = /(?<=^[^,]*,)[g-z\d+/]*[A-Za-f]/u;

const numberIn = (text: string): number =>
  [...text].reduceRight((sum, digit) => sum * 32 + (digits.indexOf(digit) % 32), 0);
const digitsOf = (number: number): string =>
  number < 32 ? digits[number]! : digits[32 + (number % 32)]! + digitsOf(Math.floor(number / 32));

/** A wrapper's first segment is before its name, and the others count from there. The lowest bit is the sign. */
const shortened = (segments: string, letters: number): string =>
  segments.replace(secondColumnPattern, (column) => digitsOf(Math.max(0, numberIn(column) - 2 * letters)));

export function placeless(code: string, mapText: string): { readonly code: string; readonly map: string } {
  const map = JSON.parse(mapText) as { readonly sources: string[]; readonly mappings: string };
  const mappings = map.mappings.split(';');
  const lines = code.split('\n').map((line, index) => {
    const shorter = line.replace(namedPattern, '$1');
    const segments = mappings[index];
    if (shorter !== line && segments !== undefined) mappings[index] = shortened(segments, line.length - shorter.length);
    return shorter;
  });
  const sources = map.sources.map(withoutOutside);
  return { code: lines.join('\n'), map: JSON.stringify({ ...map, sources, mappings: mappings.join(';') }) };
}
