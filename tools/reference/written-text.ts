/** Reads the pages in which written text and generated text stand together. */
import { existsSync, readFileSync } from 'node:fs';
import { blocks } from './markdown.ts';

const urlOf = (path: string): URL => new URL(`../../${path}`, import.meta.url);

/** The text of a file, by its path from the root. */
export const readText = (path: string): string => readFileSync(urlOf(path), 'utf8');

const boundary = '<!-- `npm run reference` generates the rest of this page. Write above this line. -->';

/** The written beginning of a page, followed by `generated`. A page that does not exist yet begins with `opening`. */
export function replaceGeneratedPart(path: string, opening: string, generated: readonly string[]): string {
  const written = existsSync(urlOf(path)) ? readText(path).split(boundary)[0]!.trimEnd() : opening;
  return `${blocks(written, boundary, ...generated)}\n`;
}
