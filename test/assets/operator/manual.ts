/** The examples of a page of the manual. */
import { readFileSync } from 'node:fs';
import { findSection } from '../../docs/sections.ts';

export const pageOf = (name: string): string =>
  readFileSync(new URL(`../../../docs/operate/${name}.md`, import.meta.url), 'utf8');

/** Chooses a part of a page. */
type Part = (page: string) => string;

/** The section under a heading, with its subsections. */
export const sectionOf =
  (heading: string): Part =>
  (page) =>
    findSection(page, heading);

/** The page without that section. */
export const allBut =
  (heading: string): Part =>
  (page) =>
    page.replace(sectionOf(heading)(page), '');

export const blocksOf = (name: string, language: string, part: Part = (page) => page): string[] =>
  Array.from(
    part(pageOf(name)).matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'gmsu')),
    ([, block]) => block!,
  );

/** The words of each command. */
export const commandsOf = (name: string, part?: Part): string[][] =>
  blocksOf(name, 'sh', part)
    .join('')
    .replaceAll('\\\n', ' ')
    .trim()
    .split('\n')
    .map((line) => line.match(/"[^"]*"|\S+/gu)!.map((word) => word.replaceAll('"', '')));
