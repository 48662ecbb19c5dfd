/** Reads the pages of the manual, in a checkout or in an installed package. */
import { existsSync, globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Texts by their paths from `root`. */
export function readPages(root: string): Map<string, string> {
  const paths = globSync('{README,ARCHITECTURE,docs/**/*}.md', { cwd: root }).toSorted();
  return new Map(paths.map((path) => [path, readFileSync(join(root, path), 'utf8')]));
}

/** The cases in further-cases/ that test what a guide describes without an example. */
export const readCases = (name: string): string =>
  readFileSync(join(import.meta.dirname, `further-cases/${name}.md`), 'utf8');

/** A guide, followed by its further cases. */
export const readGuideWithCases = (name: string): string =>
  readFileSync(join(import.meta.dirname, `../../docs/guides/${name}.md`), 'utf8') + readCases(name);

export const proseOf = (text: string): string => text.replaceAll(/^ *```.*?^ *```/gmsu, '');

export function blocksOf(text: string, language: string): string[] {
  return Array.from(text.matchAll(new RegExp(`^\`\`\`${language}\n(.*?)^\`\`\``, 'gmsu')), ([, block]) => block!);
}

/** The arguments of each `npx orrery` command in a block. */
export function commandsOf(block: string): string[][] {
  const lines = block.match(/(?<=^npx orrery )[^#\n]+/gmu) ?? [];
  return lines.map((line) => line.match(/"[^"]*"|\S+/gu)!.map((word) => word.replaceAll('"', '')));
}

/** A link or picture in Markdown, or a picture in HTML, with its path and its anchor. */
const localLink = /(?:\]\(|<(?:img|source) [^>]*?\bsrc(?:set)?=")(?!https?:)([^)\s#"]*)(?:#([^)\s"]+))?/gu;

/** The links of a page that stay in the project, with paths from the root. */
export function linksOf(page: string, text: string): { path: string; anchor: string | undefined }[] {
  return Array.from(proseOf(text).matchAll(localLink), ([, path, anchor]) => ({
    path: path === '' ? page : join(dirname(page), path!),
    anchor,
  }));
}

/** The anchors that GitHub gives to headings, and those that a page sets itself. */
function anchorsOf(text: string): Set<string> {
  const anchors = new Set(text.match(/(?<=<a id=")[^"]+/gu));
  for (const [, heading] of proseOf(text).matchAll(/^#+ (.*)/gmu)) {
    const words = heading!.toLowerCase().replaceAll(/[^\p{L}\p{N} _-]/gu, '');
    const first = words.replaceAll(' ', '-');
    let anchor = first;
    for (let repeat = 1; anchors.has(anchor); repeat++) anchor = `${first}-${repeat}`;
    anchors.add(anchor);
  }
  return anchors;
}

/** The links that lead to no file below `root`, or to no heading. */
export function brokenLinks(root: string, texts: ReadonlyMap<string, string> = readPages(root)): string[] {
  const pages = [...texts];
  const anchors = new Map(pages.map(([path, text]) => [path, anchorsOf(text)]));
  return pages.flatMap(([page, text]) =>
    linksOf(page, text).flatMap(({ path, anchor }) => {
      if (!existsSync(join(root, path))) return [`${page}: ${path}`];
      return anchor === undefined || anchors.get(path)?.has(anchor) ? [] : [`${page}: ${path}#${anchor}`];
    }),
  );
}
