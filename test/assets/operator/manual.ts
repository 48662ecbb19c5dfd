/** The examples of a page of the manual. */
import { readFileSync } from 'node:fs';

export const pageOf = (name: string): string =>
  readFileSync(new URL(`../../../docs/operate/${name}.md`, import.meta.url), 'utf8');

export const blocksOf = (name: string, language: string): string[] =>
  Array.from(pageOf(name).matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'gmsu')), ([, block]) => block!);

/** The words of each command. */
export const commandsOf = (name: string): string[][] =>
  blocksOf(name, 'sh')
    .join('')
    .replaceAll('\\\n', ' ')
    .trim()
    .split('\n')
    .map((line) => line.match(/"[^"]*"|\S+/gu)!.map((word) => word.replaceAll('"', '')));
