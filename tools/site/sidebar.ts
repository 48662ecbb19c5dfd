/** Derives the site's sidebar from the manual's index, so that the pages are listed in one place only. */

import { posix } from 'node:path';
import { proseOf } from '../../test/docs/pages.ts';

/** The page whose sections and links make the sidebar. */
export const indexPage = 'docs/README.md';

export interface SidebarLink {
  readonly text: string;
  /** From the repository's root. */
  readonly path: string;
  readonly anchor: string | undefined;
}

/** The links of one line of the index. In a table, the first cell is their label. */
export interface SidebarGroup {
  readonly label: string | undefined;
  readonly links: readonly SidebarLink[];
}

export interface SidebarSection {
  readonly title: string;
  /** Empty if the section introduces no page, as the glossary. The sidebar then links to the section itself. */
  readonly groups: readonly SidebarGroup[];
}

const linkPattern = /\[([^\]]+)\]\((?!https?:|#)([^)\s#]+)(?:#([^)\s]+))?\)/gu;

const plainText = (markdown: string): string => markdown.replaceAll(/[`*]/gu, '').replaceAll(/\s+/gu, ' ').trim();

/** One section for each second-level heading of the index. */
export function readSidebar(index: string): SidebarSection[] {
  const listed = new Set<string>();
  const sections: SidebarSection[] = [];
  for (const section of proseOf(index).split(/^## /mu).slice(1)) {
    // The text of a link may continue on the next line.
    const [title, ...lines] = section.replaceAll(linkPattern, (link) => link.replaceAll('\n', ' ')).split('\n');
    const groups = lines.map(readGroup).filter(({ links }) => links.length > 0);
    const paths = groups.flatMap(({ links }) => links.map(({ path }) => path));
    const introducesPage = paths.some((path) => !listed.has(path));
    sections.push({ title: plainText(title!), groups: introducesPage ? groups : [] });
    for (const path of paths) listed.add(path);
  }
  return sections;
}

function readGroup(line: string): SidebarGroup {
  const links = Array.from(line.matchAll(linkPattern), ([, text, path, anchor]) => ({
    text: plainText(text!),
    path: posix.join(posix.dirname(indexPage), path!).replace(/\/$/u, ''),
    anchor,
  }));
  const firstCell = /^\|([^|]*)\|/u.exec(line)?.[1] ?? '';
  const isLabel = /\p{L}/u.test(firstCell) && !firstCell.includes('](');
  return { label: isLabel ? plainText(firstCell) : undefined, links };
}
